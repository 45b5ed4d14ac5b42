#pragma once

#include <string>
#include <string_view>

#include "config/machine.hpp"

namespace duckduckgoose::config {

/// Explains why a shell would fail to run `command`, without quoting its arguments. Empty: no
/// problem was found. With `is_check`, the user might have meant a URL.
[[nodiscard]] std::string validate_command(std::string_view command, bool is_check,
                                           const MachineAccess& machine);

/// True if `command` is certain to fail because a program is missing.
[[nodiscard]] bool lacks_program(std::string_view command, const MachineAccess& machine);

}  // namespace duckduckgoose::config
