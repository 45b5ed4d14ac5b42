#include "os/vip/packet_socket.hpp"

#include <net/ethernet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

namespace duckduckgoose::os {

sockaddr_ll packet_address(int interface, std::uint16_t type) {
  sockaddr_ll place{};
  place.sll_family = AF_PACKET;
  place.sll_protocol = htons(type);
  place.sll_ifindex = interface;
  return place;
}

std::error_code send_frame(Descriptor& packet_socket, int interface, std::uint16_t type,
                           const HardwareAddress& to, std::string_view payload) {
  sockaddr_ll place = packet_address(interface, type);
  place.sll_halen = ETH_ALEN;
  std::ranges::copy(to, std::begin(place.sll_addr));
  if (!packet_socket.is_open())
    packet_socket = Descriptor{socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  const bool is_sent = packet_socket.is_open() &&
                       sendto(packet_socket.get(), payload.data(), payload.size(), MSG_DONTWAIT,
                              reinterpret_cast<const sockaddr*>(&place), sizeof place) >= 0;
  return {is_sent ? 0 : errno, std::generic_category()};
}

}  // namespace duckduckgoose::os
