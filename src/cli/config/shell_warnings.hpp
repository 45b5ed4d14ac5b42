#pragma once

#include <string>
#include <string_view>

#include "cli/config/machine.hpp"

namespace duckduckgoose::cli {

/// Says why a shell would fail to run `command`, as a phrase that does not quote its arguments.
/// Empty: nothing is known to be wrong. With `is_check`, the user might have meant a URL.
[[nodiscard]] std::string flaw_in_command(std::string_view command, bool is_check,
                                          const Machine& machine);

}  // namespace duckduckgoose::cli
