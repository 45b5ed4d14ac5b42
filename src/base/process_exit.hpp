#pragma once

#include <string>

namespace duckduckgoose {

/// The reason why a node did not start or had to end: the exit code of the process, and an error
/// message.
struct ProcessExit {
  int exit_code = 1;  ///< A constant of os/exit_code.hpp, or the exit code of the user's command.
  /// The error message for the user. It names what failed, the value, and what to do. It has
  /// neither the program's name nor a newline.
  std::string message;
  bool operator==(const ProcessExit&) const = default;
};

}  // namespace duckduckgoose
