#include "os/vip/address_routes.hpp"

#include <net/if.h>
#include <sys/socket.h>

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>

/// Source: rtnetlink(7); ip-route(8).
namespace duckduckgoose::os {
namespace {

/// The route metric. It is high enough that the routes of all other addresses take precedence.
constexpr std::uint32_t metric = 4000;

rtmsg head_of(const VirtualAddress& address, std::size_t bits) {
  const auto scope = address.family == AF_INET ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
  return {.rtm_family = static_cast<std::uint8_t>(address.family),
          .rtm_dst_len = static_cast<std::uint8_t>(bits),
          .rtm_src_len = 0,
          .rtm_tos = 0,
          .rtm_table = RT_TABLE_MAIN,
          .rtm_protocol = RTPROT_BOOT,
          .rtm_scope = static_cast<std::uint8_t>(scope),
          .rtm_type = RTN_UNICAST,
          .rtm_flags = 0};
}

/// True if the address has a subnet to route to. False without a prefix, and also for 10.0.0.5/32,
/// whose subnet contains no other address.
bool has_network(const VirtualAddress& address) {
  return address.prefix && std::size_t(*address.prefix) < address.bytes.size() * 8;
}

NetlinkRequest request_for_route(std::uint16_t type, std::uint16_t flags,
                                 const VirtualAddress& address) {
  NetlinkRequest made{type, static_cast<std::uint16_t>(NLM_F_ACK | flags),
                      head_of(address, std::size_t(*address.prefix))};
  made.add(RTA_DST, std::string_view{network_address(address.bytes, *address.prefix)});
  made.add(RTA_OIF, if_nametoindex(address.interface.c_str()));
  made.add(RTA_PRIORITY, metric);
  return made;
}

/// The route to a nearby address that is not on this machine, as other virtual IPs often are.
std::optional<std::string> route_to_neighbour(const VirtualAddress& address) {
  for (int bit = 0; bit < 8; ++bit) {
    std::string neighbour = address.bytes;
    neighbour.back() = static_cast<char>(neighbour.back() ^ (1 << bit));
    rtmsg head = head_of(address, address.bytes.size() * 8);
    head.rtm_scope = RT_SCOPE_UNIVERSE;
    NetlinkRequest question{RTM_GETROUTE, 0, head};
    question.add(RTA_DST, std::string_view{neighbour});
    const auto answer = query(NETLINK_ROUTE, question);
    if (!answer || answer->empty() || answer->front().size() < sizeof head) break;
    std::memcpy(&head, answer->front().data(), sizeof head);
    if (head.rtm_type != RTN_LOCAL) return answer->front();
  }
  return std::nullopt;
}

}  // namespace

bool is_link_local(const VirtualAddress& address) {
  return address.family == AF_INET6 && (address.bytes[0] & 0xff) == 0xfe &&
         (address.bytes[1] & 0xc0) == 0x80;
}

std::string multicast_group(const VirtualAddress& address) {
  return std::string{"\xff\x02\0\0\0\0\0\0\0\0\0\x01\xff", 13} + address.bytes.substr(13);
}

std::string network_address(std::string bytes, int prefix) {
  for (auto bit = static_cast<std::size_t>(prefix); bit < bytes.size() * 8; ++bit) {
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] & ~(0x80 >> (bit % 8)));
  }
  return bytes;
}

/// For IPv6 the kernel keeps the route when the address is removed, so the route needs its own
/// lifetime. Adding the route again resets the lifetime, even though the kernel returns EEXIST.
KernelResponse renew_route(const VirtualAddress& address, std::chrono::seconds lifetime) {
  if (!has_network(address)) return {};
  NetlinkRequest add = request_for_route(RTM_NEWROUTE, NLM_F_CREATE, address);
  add.add(RTA_PREFSRC, std::string_view{address.bytes});
  if (address.family == AF_INET6) {
    add.add(RTA_EXPIRES, static_cast<std::uint32_t>(lifetime.count()));
  }
  return send_change(NETLINK_ROUTE, add);
}

void remove_route(const VirtualAddress& address) {
  if (!has_network(address)) return;
  static_cast<void>(send_change(NETLINK_ROUTE, request_for_route(RTM_DELROUTE, 0, address)));
}

KernelResponse remove_local_route(const VirtualAddress& address) {
  rtmsg head = head_of(address, address.bytes.size() * 8);
  head.rtm_table = RT_TABLE_LOCAL;
  head.rtm_protocol = RTPROT_UNSPEC;
  head.rtm_scope = RT_SCOPE_NOWHERE;
  head.rtm_type = RTN_LOCAL;
  NetlinkRequest remove{RTM_DELROUTE, NLM_F_ACK, head};
  remove.add(RTA_DST, std::string_view{address.bytes});
  remove.add(RTA_OIF, if_nametoindex(address.interface.c_str()));
  return send_change(NETLINK_ROUTE, remove);
}

/// Looks up the route to an adjacent address, because the route to the virtual IP itself is local.
/// If the adjacent address is reached through a gateway, the subnet is not on-link.
unsigned on_link_interface(const VirtualAddress& address) {
  const auto route = route_to_neighbour(address);
  if (!route || !attribute(*route, sizeof(rtmsg), RTA_GATEWAY).empty()) return 0;
  const std::string_view found = attribute(*route, sizeof(rtmsg), RTA_OIF);
  unsigned index = 0;
  if (found.size() == sizeof index) std::memcpy(&index, found.data(), sizeof index);
  return index;
}

}  // namespace duckduckgoose::os
