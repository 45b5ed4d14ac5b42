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
/// 1. begin(): this machine receives nothing for them any more. Now another machine may have them.
/// 2. As soon as another machine says that it has them, or after `timeout`, their connections are
///    reset. If that happened in the first step, a client would dial again while no machine has the
///    address. Its first packet would be lost, and TCP sends the next one only after 1 s.
/// 3. They are removed.
///
/// If no process is left to take the last steps, the kernel removes them at the end of their
/// lifetime. No call waits.
class VipRelease {
 public:
  /// How long the next goose may need until it has the addresses.
  static constexpr Duration timeout = std::chrono::milliseconds{100};
  /// How long the reset may take. A thousand connections take 30 ms, but this process may have to
  /// wait for a core again and again. For IPv4 the reset has no effect any more when the lifetime
  /// of the address is over, after one to two seconds.
  static constexpr Duration reset_time = os::reset_time;
  /// How often resume() is to be called while is_going_on().
  static constexpr Duration every = std::chrono::milliseconds{1};

  explicit VipRelease(std::vector<VirtualAddress> addresses) : addresses_{std::move(addresses)} {}

  /// Takes the first step. False: one of the addresses may still be here, so call it again.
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
