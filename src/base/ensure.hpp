#pragma once

#include <source_location>

namespace duckduckgoose {

/// Aborts the program if `holds` is false, also in release builds. A broken invariant is a bug, and
/// a node that goes on after a bug might lead beside another leader. Prints file, line and function
/// to stderr first.
void ensure(bool holds, std::source_location where = std::source_location::current());

}  // namespace duckduckgoose
