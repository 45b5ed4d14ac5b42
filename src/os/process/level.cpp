#include <algorithm>
#include <array>

#include "os/process/containment.hpp"

namespace duckduckgoose::os {
namespace {

struct Word {
  Level level;
  std::string_view text;
};
constexpr std::array words{Word{Level::sweep, "sweep"}, Word{Level::pid1, "pid1"},
                           Word{Level::cgroup, "cgroup"}, Word{Level::pidns, "pidns"}};

}  // namespace

std::string_view to_text(Level level) {
  return std::ranges::find(words, level, &Word::level)->text;
}

std::optional<Level> parse_level(std::string_view word) {
  const auto* const found = std::ranges::find(words, word, &Word::text);
  return found == words.end() ? std::nullopt : std::optional{found->level};
}

}  // namespace duckduckgoose::os
