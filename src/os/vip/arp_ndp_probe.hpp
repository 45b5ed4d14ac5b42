#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "os/descriptor.hpp"
#include "os/vip/packet_socket.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Uses ARP or NDP to detect other machines on the link that have one of the given IP addresses. A
/// machine announces an address on acquiring it, and in reply to a request. On an interface without
/// a hardware address, the probe detects nothing.
///
/// Destroying a probe blocks for 10 ms or more per interface, so keep it and call listen() again.
class ArpNdpProbe {
 public:
  explicit ArpNdpProbe(std::vector<VirtualAddress> addresses) : addresses_{std::move(addresses)} {}

  /// Starts listening for announcements of the addresses, and discards any earlier ones.
  void listen();

  /// Sends a request for each address to its whole link. Any machine that has the address replies
  /// immediately.
  void send_requests() const;

  /// Another machine's announcement of an address.
  struct Claim {
    std::size_t index = 0;  ///< The position of the address in the constructor's list.
    HardwareAddress sender{};
  };
  /// Returns the announcements that have arrived since the last call or listen(), without blocking.
  [[nodiscard]] std::vector<Claim> read_claims() const;

 private:
  /// Receives the announcements of one address family on one interface.
  struct Receiver {
    std::string interface;
    int family = 0;
    Descriptor socket;

    [[nodiscard]] bool covers(const VirtualAddress& address) const {
      return address.interface == interface && address.family == family;
    }
  };
  [[nodiscard]] Receiver open_receiver(const VirtualAddress& address) const;

  std::vector<VirtualAddress> addresses_;
  std::vector<Receiver> receivers_;
};

}  // namespace duckduckgoose::os
