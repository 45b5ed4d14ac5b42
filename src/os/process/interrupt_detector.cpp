#include "os/process/interrupt_detector.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <string>
#include <string_view>

#include "os/process/command_line.hpp"
#include "os/process/processes.hpp"
#include "os/shared_memory.hpp"

namespace duckduckgoose::os {
namespace {

pollfd watch_signal(int number) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, number);
  // A pending SIGTSTP can vanish before it is read, because SIGCONT discards it.
  return {.fd = signalfd(-1, &set, SFD_NONBLOCK), .events = POLLIN, .revents = 0};
}

/// Takes the pending signal, and returns true if the terminal sent it. A signal from a process,
/// such as `timeout -s INT`, is part of the program's own work.
bool take_terminal_signal(const pollfd& source) {
  signalfd_siginfo signal{};
  return read(source.fd, &signal, sizeof signal) > 0 && signal.ssi_code == SI_KERNEL;
}

/// Sets the flag before it takes SIGINT, so that finish() always sees one of the two.
void handle_terminal_signals(std::atomic<bool>& was_interrupted) {
  std::array sources{watch_signal(SIGINT), watch_signal(SIGTSTP)};
  auto& [ctrl_c, ctrl_z] = sources;
  while (poll(sources.data(), sources.size(), -1) > 0) {
    if (take_terminal_signal(ctrl_z)) kill(0, SIGCONT);
    if (ctrl_c.revents == 0) continue;
    was_interrupted = true;
    was_interrupted = take_terminal_signal(ctrl_c);
    if (was_interrupted) ctrl_c.fd = -1;  // A later SIGINT from a process must not clear the flag.
  }
}

bool has_pending_sigint(pid_t process) {
  constexpr std::string_view key = "ShdPnd:";
  const std::string status = read_pseudo_file(proc_path(process, "status"));
  const std::size_t at = status.find(key);
  return at != std::string::npos &&
         (std::strtoull(&status[at + key.size()], nullptr, 16) & (1U << (SIGINT - 1U))) != 0;
}

}  // namespace

InterruptDetector::InterruptDetector(pid_t group, std::span<char* const> main_args)
    : was_interrupted_{make_shared_memory<std::atomic<bool>>()} {
  const bool has_terminal = Descriptor{open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC)}.is_open();
  if (!has_terminal || !was_interrupted_) return;
  const pid_t parent = getpid();
  sigset_t blocked;
  sigset_t previous;
  sigfillset(&blocked);
  pthread_sigmask(SIG_SETMASK, &blocked, &previous);
  id_ = fork();
  if (id_ == 0) {
    set_bare_title("ddg-terminal", main_args);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    closefrom(0);
    if (getppid() == parent) handle_terminal_signals(*was_interrupted_);
    _exit(0);
  }
  pthread_sigmask(SIG_SETMASK, &previous, nullptr);
  if (id_ < 0) return;
  setpgid(id_, group);
  process_ = open_process(id_);
}

bool InterruptDetector::finish() const {
  if (!process_.is_open()) return false;
  const bool is_pending = has_pending_sigint(id_) && !has_ended(process_);
  const bool was_interrupted = is_pending || *was_interrupted_;
  kill_process(process_);
  return was_interrupted;
}

}  // namespace duckduckgoose::os
