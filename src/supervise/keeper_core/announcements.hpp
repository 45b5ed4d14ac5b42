#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/prng.hpp"
#include "base/types.hpp"

namespace duckduckgoose::keeper {

/// Decides when to announce each virtual IP to the neighbours. All addresses are announced
/// immediately. The repeats are spread out, because a switch that limits the rate of ARP would drop
/// the same part of every burst.
class Announcements {
 public:
  /// Keepers on the same machine need different seeds, so that their announcements drift apart.
  Announcements(std::size_t addresses, std::uint64_t seed) : addresses_(addresses), prng_{seed} {}

  /// Starts over, because the addresses have just become reachable.
  void restart(Instant now) {
    since_ = now;
    std::ranges::fill(addresses_, Progress{.due_at = now});
  }

  /// True if the address at this position must be announced now. Schedules the next announcement.
  [[nodiscard]] bool take_due(std::size_t index, Instant now) {
    Progress& it = addresses_[index];
    if (now < it.due_at) return false;
    if (++it.count >= deadlines.size()) {
      it.due_at = now + interval_max - prng_.up_to(interval_max / 4);
      return true;
    }
    const Duration begin = deadlines.at(it.count - 1);
    const Duration span = deadlines.at(it.count) - begin;
    it.due_at = since_ + begin + span * static_cast<int>(index + 1) / std::ssize(addresses_);
    return true;
  }

  [[nodiscard]] Instant next_at() const {
    Instant next = Instant::max();
    for (const Progress& it : addresses_) next = std::min(next, it.due_at);
    return next;
  }

 private:
  /// The latest times of the first announcements of an address. They are repeated because packets
  /// can be lost, and a switch can be slow to learn which port leads here.
  static constexpr std::array<Duration, 4> deadlines{
      std::chrono::milliseconds{0}, std::chrono::milliseconds{100}, std::chrono::milliseconds{1100},
      std::chrono::milliseconds{3000}};
  /// The longest interval after those. If the previous holder is a paused VM, it can resume at any
  /// time and answer the ARP requests that have queued up. This machine cannot see those replies,
  /// and a router might cache them for hours.
  static constexpr Duration interval_max = std::chrono::seconds{2};

  struct Progress {
    std::size_t count = 0;  ///< The number of announcements since `since_`.
    Instant due_at{};
  };
  std::vector<Progress> addresses_;
  Prng prng_;
  Instant since_;  ///< The time of the last restart().
};

}  // namespace duckduckgoose::keeper
