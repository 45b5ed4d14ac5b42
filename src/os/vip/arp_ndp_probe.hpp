#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// As on Ethernet.
using HardwareAddress = std::array<std::uint8_t, 6>;

/// Hears which other machines of the network say that they have an address. They say so when they
/// get it, and when they are asked. If the interface has no hardware address, this object hears
/// nothing.
class ArpNdpProbe {
 public:
  /// Listens from now on.
  explicit ArpNdpProbe(const VirtualAddress& address);

  /// Asks all machines of the network. A machine that has the address answers at once.
  void ask() const;

  /// Another machine that has said so since the last call. None: no other one. Does not wait.
  [[nodiscard]] std::optional<HardwareAddress> next() const;

 private:
  VirtualAddress address_;
  Descriptor packets_;  ///< Gets only packets in which a machine says that it has the address.
};

}  // namespace duckduckgoose::os
