#include "config/did_you_mean.hpp"

#include <algorithm>
#include <array>

namespace duckduckgoose::config {
namespace {

/// The edit distance: the number of insertions, deletions, substitutions and swaps of adjacent
/// letters needed to turn one word into the other.
std::size_t distance(std::string_view from, std::string_view to) {
  std::vector<std::vector<std::size_t>> cost(from.size() + 1,
                                             std::vector<std::size_t>(to.size() + 1));
  for (std::size_t i = 0; i <= from.size(); ++i) cost[i][0] = i;
  for (std::size_t j = 0; j <= to.size(); ++j) cost[0][j] = j;
  for (std::size_t i = 1; i <= from.size(); ++i) {
    for (std::size_t j = 1; j <= to.size(); ++j) {
      const std::size_t change = from[i - 1] == to[j - 1] ? 0 : 1;
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, cost[i - 1][j - 1] + change});
      if (i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1]) {
        cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
      }
    }
  }
  return cost[from.size()][to.size()];
}

/// These words destroy data or turn off security. They are never suggested, because a user in a
/// hurry types whatever a hint says.
constexpr std::array<std::string_view, 8> never_guessed{
    "remove",     "leave",        "reset", "recover", "--leave-on-stop", "DUCK_LEAVE_ON_STOP",
    "--insecure", "DUCK_INSECURE"};

}  // namespace

std::string_view closest_match(std::string_view word,
                               const std::vector<std::string_view>& candidates) {
  constexpr std::size_t word_bytes_max = 64;
  constexpr std::size_t distance_max = 2;
  std::string_view best;
  std::size_t best_distance = distance_max + 1;
  if (word.size() > word_bytes_max) return best;
  for (const std::string_view candidate : candidates) {
    const std::size_t far = distance(word, candidate);
    // A candidate is a poor guess if at least half of its letters are wrong.
    if (far < best_distance && far * 2 < candidate.size()) {
      best_distance = far;
      best = candidate;
    }
  }
  return std::ranges::find(never_guessed, best) == never_guessed.end() ? best : "";
}

}  // namespace duckduckgoose::config
