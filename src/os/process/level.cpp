#include <algorithm>
#include <array>

#include "os/process/containment.hpp"

namespace duckduckgoose::os {
namespace {

/// Indexed by Level.
constexpr std::array<std::string_view, 4> words{"sweep", "pid1", "cgroup", "pidns"};

}  // namespace

std::string_view to_text(ContainLevel level) { return words.at(static_cast<std::size_t>(level)); }

std::optional<ContainLevel> parse_level(std::string_view word) {
  const auto* const found = std::ranges::find(words, word);
  return found == words.end() ? std::nullopt : std::optional{ContainLevel(found - words.begin())};
}

}  // namespace duckduckgoose::os
