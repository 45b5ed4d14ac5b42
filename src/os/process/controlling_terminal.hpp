#pragma once

#include <sys/types.h>
#include <termios.h>

#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// Lends this process's terminal to a child in another process group. The kernel stops such a child
/// when it uses the terminal, for example to ask for a password. Until that happens the terminal
/// stays with this process's group, which might include a calling script or a pager. Source:
/// credentials(7).
class ControllingTerminal {
 public:
  /// Makes this process ignore SIGTTIN and SIGTTOU, which would stop it while the terminal is lent.
  ControllingTerminal();
  ~ControllingTerminal() { take_back(true); }
  ControllingTerminal(const ControllingTerminal&) = delete;
  ControllingTerminal& operator=(const ControllingTerminal&) = delete;

  [[nodiscard]] bool exists() const { return terminal_.is_open(); }
  void on_child_stopped(pid_t child);
  void on_child_exited(pid_t child, bool was_killed);
  /// Lends the terminal to a stopped child, and resumes that child. Returns true if the child is
  /// still waiting because this process is in the background, in which case call this again soon.
  bool lend();

 private:
  void take_back(bool restores_settings);

  Descriptor terminal_;
  pid_t waiting_ = 0;   ///< The stopped process group. 0: none.
  pid_t borrower_ = 0;  ///< The process group that has the terminal. 0: it is not lent.
  termios settings_{};  ///< The terminal's settings before it was lent.
};

}  // namespace duckduckgoose::os
