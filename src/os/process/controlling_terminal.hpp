#pragma once

#include <sys/types.h>
#include <termios.h>
#include <unistd.h>

#include <optional>
#include <vector>

#include "base/types.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// Undoes Ctrl-Z for the rest of this process's group. This process never stops, so the shell would
/// keep waiting for `only ... | tee log` while the command is blocked on the pipe to a stopped tee.
/// If Ctrl-Z stops a calling script too, the shell does prompt, so the group has to wait for `fg`.
class PipelineResumer {
 public:
  /// This process has received SIGTSTP.
  void on_suspend();
  /// Resumes the group if it was suspended recently. Returns true if it must be called again soon.
  [[nodiscard]] bool resume() const;

 private:
  std::vector<pid_t> groups_;  ///< The process groups to resume.
  Instant until_;              ///< When to stop resuming.
};

/// Lends this process's terminal to a child in another process group. The kernel stops such a child
/// when it uses the terminal, for example to ask for a password. Until that happens the terminal
/// stays with this process's group if that might include a calling script or a pager (see
/// Program::takes_terminal). Source: credentials(7).
class ControllingTerminal {
 public:
  /// Makes this process ignore SIGTTIN and SIGTTOU, which would stop it while the terminal is lent.
  ControllingTerminal();
  ~ControllingTerminal();
  ControllingTerminal(const ControllingTerminal&) = delete;
  ControllingTerminal& operator=(const ControllingTerminal&) = delete;

  [[nodiscard]] bool exists() const { return terminal_.is_open(); }
  void on_interrupt() { interrupt_target_ = interrupt_target_.value_or(getpid()); }
  void on_child_stopped(pid_t child);
  /// `signal` has killed the child. 0: the child has exited by itself.
  void on_child_exited(pid_t child, int signal);
  /// Lends the terminal to a stopped child, and resumes that child. Returns true if the child is
  /// still waiting because this process is in the background, in which case call this again soon.
  bool lend();
  /// If Ctrl-C has reached this process or killed a child, kills this process with SIGINT too. A
  /// shell would otherwise continue its loop or script.
  void forward_interrupt() const;

 private:
  [[nodiscard]] bool is_abandoned() const;

  Descriptor terminal_;
  pid_t stopped_group_ = 0;  ///< The stopped process group. 0: none.
  /// The argument for kill(2) in forward_interrupt(). None: there was no interrupt.
  std::optional<pid_t> interrupt_target_;
  termios settings_{};  ///< The terminal's settings before it was lent.
};

}  // namespace duckduckgoose::os
