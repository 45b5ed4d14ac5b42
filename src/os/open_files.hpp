#pragma once

#include <cstddef>

/// How many files and sockets this process may have open. Source: getrlimit(2).
namespace duckduckgoose::os {

[[nodiscard]] std::size_t open_files_max();

/// Raises the limit of open files to `wanted`, or as far as this user may. Shells often set 1024,
/// because select(2) can handle no more. This program does not use select(2).
void allow_open_files(std::size_t wanted);

}  // namespace duckduckgoose::os
