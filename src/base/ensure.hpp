#pragma once

#include <source_location>

namespace duckduckgoose {

/// If `condition` is false, prints the file, line and function to stderr and aborts, even in
/// release builds. A node that kept running with a broken invariant might cause split brain.
void ensure(bool condition, std::source_location where = std::source_location::current());

}  // namespace duckduckgoose
