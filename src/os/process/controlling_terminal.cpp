#include "os/process/controlling_terminal.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <utility>

namespace duckduckgoose::os {

ControllingTerminal::ControllingTerminal()
    : terminal_{open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC)} {
  for (const int it : {SIGTTIN, SIGTTOU}) std::signal(it, SIG_IGN);
}

/// The signal that stopped the child proves nothing, because su(1) and runuser(1) stop themselves
/// with SIGSTOP when their own child is stopped.
void ControllingTerminal::on_child_stopped(pid_t child) {
  if (const pid_t group = getpgid(child); group > 0 && getsid(child) == getsid(0)) waiting_ = group;
}

/// A program that is killed at a password prompt leaves the echo turned off.
void ControllingTerminal::on_child_exited(pid_t child, bool was_killed) {
  if (child == waiting_) waiting_ = 0;
  if (child == borrower_) take_back(was_killed);
}

bool ControllingTerminal::lend() {
  if (waiting_ == 0) return false;
  const pid_t foreground = tcgetpgrp(terminal_.get());
  if (foreground == getpgrp()) {
    tcgetattr(terminal_.get(), &settings_);
    tcsetpgrp(terminal_.get(), borrower_ = waiting_);
  } else if (foreground > 0 && foreground != waiting_) {
    return true;
  }
  kill(-std::exchange(waiting_, 0), SIGCONT);
  return false;
}

void ControllingTerminal::take_back(bool restores_settings) {
  const pid_t borrower = std::exchange(borrower_, 0);
  if (borrower == 0) return;
  const pid_t foreground = tcgetpgrp(terminal_.get());
  const bool has_shell_taken_it = foreground != borrower && kill(-foreground, 0) == 0;
  if (foreground <= 0 || has_shell_taken_it) return;
  tcsetpgrp(terminal_.get(), getpgrp());
  if (restores_settings) tcsetattr(terminal_.get(), TCSANOW, &settings_);
}

}  // namespace duckduckgoose::os
