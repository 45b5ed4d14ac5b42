#include "os/process/controlling_terminal.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include "os/clock.hpp"
#include "os/process/process_tree.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {

namespace {

/// True if the process neither blocks, ignores nor catches SIGTSTP. Source: proc_pid_status(5).
bool is_stopped_by_ctrl_z(pid_t process) {
  const std::string status = read_pseudo_file(proc_path(process, "status"));
  return std::ranges::all_of(
      std::array{"\nSigBlk:", "\nSigIgn:", "\nSigCgt:"}, [&](std::string_view key) {
        const std::size_t at = status.find(key);
        return at != std::string::npos &&
               (std::strtoull(&status[at + key.size()], nullptr, 16) >> (SIGTSTP - 1) & 1U) == 0;
      });
}

}  // namespace

/// With `use_pty`, sudo runs this process in a new session, and the rest of the pipeline stays in
/// sudo's process group. Source: sudo(8), "Process model".
void PipelineResumer::on_suspend() {
  groups_ = {getpgrp()};
  for (const pid_t it : self_and_ancestors()) {
    const pid_t group = getpgid(it);
    if (read_pseudo_file(proc_path(it, "comm")) == "sudo\n") {
      if (group > 1) groups_.push_back(group);
    } else if (std::ranges::count(groups_, group) > 0 && is_stopped_by_ctrl_z(it)) {
      return groups_.clear();
    }
  }
  // One SIGCONT is not enough, because a pager catches SIGTSTP and stops itself a little later.
  until_ = now() + std::chrono::seconds{1};
}

bool PipelineResumer::resume() const {
  if (groups_.empty() || now() >= until_) return false;
  for (const pid_t it : groups_) kill(it == getpgrp() ? 0 : -it, SIGCONT);
  return true;
}

ControllingTerminal::ControllingTerminal()
    : terminal_{open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC)} {
  for (const int it : {SIGTTIN, SIGTTOU}) std::signal(it, SIG_IGN);
  tcgetattr(terminal_.get(), &settings_);
}

ControllingTerminal::~ControllingTerminal() {
  if (is_abandoned()) tcsetpgrp(terminal_.get(), getpgrp());
}

/// True if the terminal still belongs to a process group that no longer exists.
bool ControllingTerminal::is_abandoned() const {
  const pid_t foreground = tcgetpgrp(terminal_.get());
  return foreground > 1 && kill(-foreground, 0) != 0 && errno == ESRCH;
}

/// The signal that stopped the child proves nothing, because su(1) and runuser(1) stop themselves
/// with SIGSTOP when their own child is stopped.
void ControllingTerminal::on_child_stopped(pid_t child) {
  if (const pid_t group = getpgid(child); group > 0 && getsid(child) == getsid(0))
    stopped_group_ = group;
}

/// A program that is killed at a password prompt leaves the echo turned off.
void ControllingTerminal::on_child_exited(pid_t child, int signal) {
  const bool had_terminal = tcgetpgrp(terminal_.get()) == child;
  if (child == stopped_group_) stopped_group_ = 0;
  // If the child had the terminal, Ctrl-C has not reached the rest of this process's group.
  if (signal == SIGINT && !interrupt_target_) interrupt_target_ = had_terminal ? 0 : getpid();
  if (!had_terminal) return;
  tcsetpgrp(terminal_.get(), getpgrp());
  if (signal != 0) tcsetattr(terminal_.get(), TCSANOW, &settings_);
}

bool ControllingTerminal::lend() {
  if (stopped_group_ == 0) return false;
  const pid_t foreground = tcgetpgrp(terminal_.get());
  if (foreground == getpgrp() || is_abandoned()) {
    tcgetattr(terminal_.get(), &settings_);
    tcsetpgrp(terminal_.get(), stopped_group_);
  } else if (foreground > 0 && foreground != stopped_group_) {
    return true;
  }
  kill(-std::exchange(stopped_group_, 0), SIGCONT);
  return false;
}

/// A caller that has redirected both streams is not interactive, and expects an exit code.
void ControllingTerminal::forward_interrupt() const {
  if (!interrupt_target_ || (isatty(STDIN_FILENO) == 0 && isatty(STDERR_FILENO) == 0)) return;
  sigset_t interrupt;
  sigemptyset(&interrupt);
  sigaddset(&interrupt, SIGINT);
  kill(*interrupt_target_, SIGINT);
  pthread_sigmask(SIG_UNBLOCK, &interrupt, nullptr);
}

}  // namespace duckduckgoose::os
