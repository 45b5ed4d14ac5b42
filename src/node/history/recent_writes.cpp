#include "node/history/recent_writes.hpp"

#include <algorithm>

namespace duckduckgoose::node {

void RecentWrites::add(Instant began, Instant ended) {
  const auto overlaps = [&](const Write& it) { return it.began < ended && began < it.ended; };
  const auto outlasts = [&](const Write& it) { return overlaps(it) && it.took() >= ended - began; };
  if (std::ranges::any_of(writes_, outlasts)) return;
  std::erase_if(writes_, overlaps);
  writes_.insert(std::ranges::upper_bound(writes_, began, {}, &Write::began), Write{began, ended});
  if (writes_.size() > writes_max) writes_.erase(writes_.begin());
}

void RecentWrites::merge(const RecentWrites& other) {
  for (const Write& it : other.writes_) add(it.began, it.ended);
}

wire::Histogram RecentWrites::latency(Instant now) const {
  wire::Histogram all;
  for (const Write& it : writes_) {
    if (now - it.ended < age_max) all.add(it.took());
  }
  return all;
}

}  // namespace duckduckgoose::node
