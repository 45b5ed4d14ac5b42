#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// An Ethernet MAC address.
using HardwareAddress = std::array<std::uint8_t, 6>;

/// Uses ARP or NDP to detect other machines on the link that have a given IP address. A machine
/// announces an address on acquiring it, and in reply to a request. On an interface without a
/// hardware address, the probe detects nothing.
class ArpNdpProbe {
 public:
  /// Starts listening for announcements of the address.
  explicit ArpNdpProbe(const VirtualAddress& address);

  /// Sends a request to the whole link. Any machine that has the address replies immediately.
  void send_request() const;

  /// Returns the MAC address from the next announcement by another machine, without blocking. None:
  /// no more announcements have arrived.
  [[nodiscard]] std::optional<HardwareAddress> next_announcer() const;

 private:
  VirtualAddress address_;
  /// Receives only packets that announce the address.
  Descriptor socket_;
};

}  // namespace duckduckgoose::os
