#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "base/types.hpp"
#include "os/vip/arp_ndp_probe.hpp"
#include "os/vip/connection_reset.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Releases a holder's virtual IPs from this machine, in three steps:
///
/// 1. begin() stops receiving packets for the addresses. Another machine can then take them over.
/// 2. Their TCP connections are reset once another machine announces the addresses, or after
///    `timeout`. Resetting in step 1 would make clients reconnect while no machine has the address.
///    Their SYN would be lost, and TCP retransmits it only after 1 s.
/// 3. The addresses are removed from their interfaces.
///
/// If the process dies before step 3, the kernel removes the addresses when they expire. No method
/// blocks.
class VipRelease {
 public:
  /// How long to wait for the next holder to announce the addresses before resetting the
  /// connections anyway.
  static constexpr Duration timeout = std::chrono::milliseconds{100};
  /// The timeout for resetting the connections. A thousand resets take 30 ms, but this process
  /// might be starved of CPU. For IPv4, resets stop working once the address expires, after 1 to 2
  /// seconds.
  static constexpr Duration reset_timeout = os::reset_timeout;
  /// The interval at which the owner must call resume() while is_in_progress() is true.
  static constexpr Duration poll_interval = std::chrono::milliseconds{1};

  explicit VipRelease(const std::vector<VirtualAddress>& addresses)
      : addresses_{addresses}, probe_{addresses} {}

  /// Stops receiving packets for the addresses. False: at least one address might still be
  /// reachable here, so the caller must retry.
  [[nodiscard]] bool begin(Instant now);

  void resume(Instant now);
  [[nodiscard]] bool is_in_progress() const { return !pending_.empty(); }

  /// Removes the addresses immediately, skipping any remaining steps. False: at least one address
  /// is still present.
  [[nodiscard]] bool finish();

 private:
  struct PendingRelease {
    std::size_t index = 0;    ///< The position of the address in `addresses_`.
    bool is_claimed = false;  ///< Another machine has announced the address.
  };
  /// The three steps, in order.
  enum class Step { closed, resetting, removing };

  void begin_reset_if_due(Instant now);
  void continue_reset(Instant now);

  std::vector<VirtualAddress> addresses_;
  ArpNdpProbe probe_;
  std::vector<PendingRelease> pending_;
  Instant since_;                         ///< When the last of `pending_` was closed.
  std::optional<ConnectionReset> reset_;  ///< Set during Step::resetting.
  Step step_ = Step::closed;              ///< The step that `pending_` has reached.
  std::size_t call_count_ = 0;            ///< How often resume() has had something to do.
};

}  // namespace duckduckgoose::os
