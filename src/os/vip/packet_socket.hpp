#pragma once

#include <linux/if_packet.h>

#include <array>
#include <cstdint>
#include <string_view>
#include <system_error>

#include "os/descriptor.hpp"

/// Raw Ethernet frames. Source: packet(7).
namespace duckduckgoose::os {

/// An Ethernet MAC address.
using HardwareAddress = std::array<std::uint8_t, 6>;

/// Sends an Ethernet frame of this EtherType without blocking, and opens `packet_socket` first if
/// it is closed. Keep the socket: closing it blocks for an RCU grace period, often more than 10 ms,
/// which could make the keeper miss a deadline. It receives nothing.
[[nodiscard]] std::error_code send_frame(Descriptor& packet_socket, int interface,
                                         std::uint16_t type, const HardwareAddress& to,
                                         std::string_view payload);

/// The socket address for frames of this EtherType on the interface with this index.
[[nodiscard]] sockaddr_ll packet_address(int interface, std::uint16_t type);

}  // namespace duckduckgoose::os
