#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// A MAC address, as on Ethernet.
using HardwareAddress = std::array<std::uint8_t, 6>;

/// Finds out by ARP or NDP which other machines of the network have an address. A machine announces
/// an address when it gets it, and when it is asked. If the interface has no hardware address, the
/// probe hears nothing.
class ArpNdpProbe {
 public:
  /// Begins to listen for announcements of the address.
  explicit ArpNdpProbe(const VirtualAddress& address);

  /// Asks all machines of the network. A machine that has the address answers at once.
  void ask() const;

  /// Returns the MAC address in the next received announcement of another machine. None: no further
  /// announcement has arrived. The call does not block.
  [[nodiscard]] std::optional<HardwareAddress> next() const;

 private:
  VirtualAddress address_;
  /// A socket that gets only packets in which a machine announces the address.
  Descriptor packets_;
};

}  // namespace duckduckgoose::os
