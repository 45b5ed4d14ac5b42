#pragma once

#include <cstddef>

/// The limit on open file descriptors. Source: getrlimit(2).
namespace duckduckgoose::os {

[[nodiscard]] std::size_t open_files_max();

/// Raises the open file limit to `wanted`, capped at the hard limit. Shells often set the soft
/// limit to 1024 for the sake of select(2), which we do not use.
void raise_open_files_max(std::size_t wanted);

}  // namespace duckduckgoose::os
