#pragma once

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "os/vip/arp_ndp_probe.hpp"
#include "os/vip/connection_reset.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Takes the addresses of the goose off this machine, in three steps:
///
/// 1. begin() makes this machine stop receiving packets for the addresses. From now on another
///    machine may have them.
/// 2. The TCP connections to the addresses are reset, as soon as another machine announces the
///    addresses, or after `timeout`. After a reset in step 1, a client would reconnect while no
///    machine has the address. Its SYN would be lost, and TCP repeats a SYN only after 1 s.
/// 3. The addresses are removed from their interfaces.
///
/// If the process dies before step 3, the kernel removes the addresses at the end of their
/// lifetime. No method blocks.
class VipRelease {
 public:
  /// The longest wait for the next goose to announce the addresses. After this time the connections
  /// are reset anyway.
  static constexpr Duration timeout = std::chrono::milliseconds{100};
  /// The timeout for resetting the connections. A thousand connections take 30 ms, but this process
  /// may often have to wait for a CPU. For IPv4, resets stop working when the lifetime of the
  /// address ends, after one to two seconds.
  static constexpr Duration reset_time = os::reset_time;
  /// The interval at which the owner must call resume() while is_going_on() is true.
  static constexpr Duration every = std::chrono::milliseconds{1};

  explicit VipRelease(std::vector<VirtualAddress> addresses) : addresses_{std::move(addresses)} {}

  /// Makes this machine stop receiving packets for the addresses. False: an address may still be
  /// reachable here, so the caller must retry.
  [[nodiscard]] bool begin(Instant now);

  void resume(Instant now);
  [[nodiscard]] bool is_going_on() const { return !leaving_.empty(); }

  /// Removes the addresses now, whatever step was reached. False: one of them is still here.
  [[nodiscard]] bool finish();

 private:
  struct Leaving {
    VirtualAddress address;
    Instant since;
    ArpNdpProbe probe;
    std::optional<Instant> reset_since{};
    ConnectionReset reset;
  };
  [[nodiscard]] bool begin(const VirtualAddress& address, Instant now);
  [[nodiscard]] static bool resume(Leaving& it, Instant now, Duration time_to_reset);

  std::vector<VirtualAddress> addresses_;
  std::vector<Leaving> leaving_;
};

}  // namespace duckduckgoose::os
