#pragma once

#include <chrono>
#include <optional>

#include "base/types.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::keeper {

/// Follows the interface of one virtual IP during one turn, and decides when the address must be
/// withheld from it.
///
/// NetworkManager removes all addresses from an interface that has lost carrier. If an address
/// appears before NetworkManager has begun to configure the interface again, it assumes that
/// another program manages the interface, and never restores the machine's own address or routes.
class VipLink {
 public:
  /// Decides whether to withhold the address at the start of a turn.
  void begin_turn(const os::VirtualAddress& address, Instant now, const os::AddressCache& cache);

  /// Decides whether to withhold the address at this renewal.
  void review(const os::VirtualAddress& address, Instant now, const os::AddressCache& cache);
  [[nodiscard]] bool is_withheld() const { return is_withheld_; }

  /// Call this if the kernel has rejected the address. Withholds it and returns true if the link
  /// explains that: IPv6 might be disabled until the interface has been configured again.
  [[nodiscard]] bool excuse_failure(const os::VirtualAddress& address, Instant now);

  /// Looks at the link. Returns true if it has come up since the last look.
  [[nodiscard]] bool poll(const os::VirtualAddress& address, Instant now);
  [[nodiscard]] bool was_down_recently(Instant now) const {
    return down_at_ && now < *down_at_ + reaction_time;
  }

 private:
  /// How long a network manager gets to begin configuring a link that was last seen down.
  static constexpr Duration reaction_time = std::chrono::seconds{3};

  bool is_down_ = false;            ///< The link was down at the last poll().
  std::optional<Instant> down_at_;  ///< When the link was last seen down. None: never.
  bool is_withheld_ = false;
};

}  // namespace duckduckgoose::keeper
