#pragma once

#include <string>

namespace duckduckgoose {

/// Why a node did not start or had to end: what the process should exit with, and one sentence for
/// people.
struct ProcessExit {
  int exit_code = 1;  ///< One of exit_code, or that of the command.
  /// Names what failed, the value and what to do, without a program name and a line end.
  std::string message;
  bool operator==(const ProcessExit&) const = default;
};

}  // namespace duckduckgoose
