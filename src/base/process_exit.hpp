#pragma once

#include <string>

namespace duckduckgoose {

/// Why a node did not start or had to end: what the process should exit with, and one sentence for
/// people.
struct ProcessExit {
  int exit_code = 1;  ///< A constant of os/exit_code.hpp, or the exit code of the user's command.
  /// The error message for the user. It names what failed, the value, and what to do. It has
  /// neither the program's name nor a newline.
  std::string message;
  bool operator==(const ProcessExit&) const = default;
};

}  // namespace duckduckgoose
