#include "node/status/stalls.hpp"

#include <cstdint>

#include "supervise/keeper_core/keeper_core.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::node {

namespace {

/// A single delay may come from the start of the machine, or from a rare event.
constexpr std::uint64_t delays_min = 3;
/// If a core is taken away at a random moment, the next timer of the node is due some time later.
/// So the node sees only a part of the stall, on average half of it.
constexpr int stall_of_delay = 2;

}  // namespace

std::uint64_t count_above(const wire::Histogram& all, std::size_t bound) {
  std::uint64_t count = 0;
  for (std::size_t i = bound + 1; i < all.counts().size(); ++i) count += all.counts().at(i);
  return count;
}

std::optional<std::string> why_too_short(Duration promise, const wire::Histogram& delays) {
  const Duration timeout = keeper::leader_hang_timeout(promise);
  const auto& bounds = wire::Histogram::bounds;
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    if (stall_of_delay * bounds.at(i) < timeout) continue;
    const std::uint64_t count = count_above(delays, i);
    if (count < delays_min) return std::nullopt;
    std::size_t enough = i;
    while (enough + 1 < bounds.size() && count_above(delays, enough) >= delays_min) ++enough;
    return "this node was late by more than " + wire::format_duration(bounds.at(i)) + " " +
           std::to_string(count) +
           " times since its start, because it had no core or waited for its disk. If the promise "
           "is " +
           wire::to_text(promise) +
           ", that may cost a goose its lease, and its keeper may kill it after a silence of " +
           wire::format_duration(timeout) + ": choose at least " +
           wire::to_text(4 * stall_of_delay * bounds.at(enough));
  }
  return std::nullopt;
}

}  // namespace duckduckgoose::node
