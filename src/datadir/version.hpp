#pragma once

#include <string_view>

namespace duckduckgoose::datadir {

/// The version of this program, such as 0.1.0+20261223.145539 (cmake/version.cmake). Nodes write it
/// into their record, send it to their peers, and show it to users.
extern const std::string_view program_version;

}  // namespace duckduckgoose::datadir
