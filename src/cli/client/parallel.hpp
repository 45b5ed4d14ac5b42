#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

namespace duckduckgoose::cli {

/// Calls `ask` for the place of each address, for many at the same time, because each dead machine
/// costs the whole limit. Returns when all calls have returned.
void ask_at_once(const std::vector<std::string>& addresses,
                 const std::function<void(std::size_t)>& ask);

}  // namespace duckduckgoose::cli
