#include "os/vip/arp_ndp_probe.hpp"

#include <ifaddrs.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/in.h>
#include <netinet/ip6.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <vector>

#include "os/process/processes.hpp"
#include "os/vip/address_routes.hpp"

/// Address announcements and probes, using ARP for IPv4 and neighbour discovery for IPv6.
/// Source: packet(7); RFC 5227, sections 2.1.1 and 3; RFC 4861, section 7.2.
namespace duckduckgoose::os {
namespace {

/// Returns the interface's MAC address. None: the interface has no such address, so it does not use
/// address resolution.
std::optional<HardwareAddress> hardware_address(const std::string& interface) {
  const Descriptor any{socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq wanted{};
  std::ranges::copy(interface, wanted.ifr_name);
  if (ioctl(any.get(), SIOCGIFHWADDR, &wanted) != 0) return std::nullopt;
  if (wanted.ifr_hwaddr.sa_family != ARPHRD_ETHER) return std::nullopt;
  HardwareAddress address{};
  std::ranges::copy_n(wanted.ifr_hwaddr.sa_data, address.size(), address.begin());
  return address;
}

/// Checks every interface, because two interfaces on the same network reply for each other's
/// addresses.
bool is_of_this_machine(const HardwareAddress& address) {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return false;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all{first, freeifaddrs};
  for (const ifaddrs* it = first; it != nullptr; it = it->ifa_next) {
    if (it->ifa_addr == nullptr || it->ifa_addr->sa_family != AF_PACKET) continue;
    sockaddr_ll link{};
    std::memcpy(&link, it->ifa_addr, sizeof link);
    if (std::equal(address.begin(), address.end(), std::begin(link.sll_addr))) return true;
  }
  return false;
}

sockaddr_ll place_of(const VirtualAddress& address, std::uint16_t protocol) {
  sockaddr_ll place{};
  place.sll_family = AF_PACKET;
  place.sll_protocol = htons(protocol);
  place.sll_ifindex = static_cast<int>(if_nametoindex(address.interface.c_str()));
  return place;
}

/// Sends an ARP request for the address, with `from` as the sender IP. Announcements are requests
/// too, because Linux ignores an ARP reply that arrives within a second of the previous one.
void send_arp(const VirtualAddress& address, const HardwareAddress& here, const std::string& from) {
  ether_arp arp{};
  arp.arp_hrd = htons(ARPHRD_ETHER);
  arp.arp_pro = htons(ETH_P_IP);
  arp.arp_hln = ETH_ALEN;
  arp.arp_pln = sizeof(in_addr);
  arp.arp_op = htons(ARPOP_REQUEST);
  std::ranges::copy(here, arp.arp_sha);
  std::ranges::copy(from, arp.arp_spa);
  std::ranges::copy(address.bytes, arp.arp_tpa);
  sockaddr_ll all = place_of(address, ETH_P_ARP);
  all.sll_halen = ETH_ALEN;
  std::fill_n(std::begin(all.sll_addr), ETH_ALEN, std::uint8_t{0xff});
  // Closing a packet socket blocks for an RCU grace period, often more than 10 ms, which could make
  // the keeper miss a deadline. This one receives nothing, so it stays open.
  static Descriptor out;
  if (!out.is_open()) out = Descriptor{socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  static_cast<void>(sendto(out.get(), &arp, sizeof arp, MSG_DONTWAIT,
                           reinterpret_cast<const sockaddr*>(&all), sizeof all));
}

/// A neighbour advertisement or solicitation. Both have the same layout.
struct NeighbourMessage {
  nd_neighbor_advert head{};
  nd_opt_hdr option{.nd_opt_type = 0, .nd_opt_len = 1};
  HardwareAddress here{};
};
static_assert(sizeof(NeighbourMessage) == sizeof(nd_neighbor_advert) + 8);

NeighbourMessage message_about(const VirtualAddress& address, const HardwareAddress& here,
                               std::uint8_t type, std::uint8_t option) {
  NeighbourMessage message;
  message.head.nd_na_type = type;
  std::ranges::copy(address.bytes, message.head.nd_na_target.s6_addr);
  message.option.nd_opt_type = option;
  message.here = here;
  return message;
}

/// `from` is the source address. None: the kernel picks one of the interface's addresses.
void send_icmp(const VirtualAddress& address, const NeighbourMessage& message, const in6_addr& to,
               const std::optional<std::string>& from) {
  const Descriptor out{socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6)};
  constexpr int from_this_link = 255;
  constexpr int off = 0;
  setsockopt(out.get(), IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &from_this_link, sizeof from_this_link);
  setsockopt(out.get(), IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &off, sizeof off);
  sockaddr_in6 place{};
  place.sin6_family = AF_INET6;
  // Binding a link-local address requires its interface.
  place.sin6_scope_id = if_nametoindex(address.interface.c_str());
  if (from) {
    std::ranges::copy(*from, place.sin6_addr.s6_addr);
    if (bind(out.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place) != 0) return;
  }
  place.sin6_addr = to;
  static_cast<void>(sendto(out.get(), &message, sizeof message, MSG_DONTWAIT,
                           reinterpret_cast<const sockaddr*>(&place), sizeof place));
}

/// ff02::1, the all-nodes multicast address.
constexpr in6_addr all_nodes{.__in6_u = {{0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}}};

/// A BPF socket filter that accepts a packet only if it contains all the expected values.
class Filter {
 public:
  void expect(std::uint16_t size, std::size_t offset, std::uint32_t value) {
    values_.push_back({size, static_cast<std::uint32_t>(offset), value});
  }
  void expect(std::size_t offset, const std::string& bytes) {
    for (std::size_t i = 0; i < bytes.size(); i += 4) {
      std::uint32_t word = 0;
      std::memcpy(&word, bytes.data() + i, sizeof word);
      expect(BPF_W, offset + i, ntohl(word));
    }
  }
  void attach_to(int socket) const {
    std::vector<sock_filter> program;
    for (const Value& it : values_) {
      program.push_back(BPF_STMT(std::uint16_t(BPF_LD | BPF_ABS | it.size), it.offset));
      program.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, it.value, 1, 0));
      program.push_back(BPF_STMT(BPF_RET | BPF_K, 0));
    }
    program.push_back(BPF_STMT(BPF_RET | BPF_K, 0xffff));
    const sock_fprog whole{.len = static_cast<std::uint16_t>(program.size()),
                           .filter = program.data()};
    setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &whole, sizeof whole);
  }

 private:
  struct Value {
    std::uint16_t size;
    std::uint32_t offset;
    std::uint32_t value;
  };
  std::vector<Value> values_;
};

/// Both ARP requests and replies carry the sender's address. A neighbour advertisement with a hop
/// limit below 255 has crossed a router and is ignored.
Filter claims_of(const VirtualAddress& address) {
  Filter filter;
  if (address.family == AF_INET) {
    filter.expect(offsetof(ether_arp, arp_spa), address.bytes);
    return filter;
  }
  filter.expect(BPF_B, offsetof(ip6_hdr, ip6_nxt), IPPROTO_ICMPV6);
  filter.expect(BPF_B, offsetof(ip6_hdr, ip6_hlim), 255);
  filter.expect(BPF_B, sizeof(ip6_hdr), ND_NEIGHBOR_ADVERT);
  filter.expect(sizeof(ip6_hdr) + offsetof(nd_neighbor_advert, nd_na_target), address.bytes);
  return filter;
}

/// Hosts use an address as a gateway only while all its advertisements have the Router flag. A
/// single advertisement without the flag makes them drop their default route immediately (RFC 4861,
/// section 7.2.5).
bool is_router(const std::string& interface) {
  const std::string forwards =
      read_pseudo_file("/proc/sys/net/ipv6/conf/" + interface + "/forwarding");
  return !forwards.empty() && forwards.front() != '0';
}

}  // namespace

void announce_address(const VirtualAddress& address) {
  const auto here = hardware_address(address.interface);
  if (!here) return;
  if (address.family == AF_INET) return send_arp(address, *here, address.bytes);
  NeighbourMessage message =
      message_about(address, *here, ND_NEIGHBOR_ADVERT, ND_OPT_TARGET_LINKADDR);
  message.head.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
  if (is_router(address.interface)) message.head.nd_na_flags_reserved |= ND_NA_FLAG_ROUTER;
  send_icmp(address, message, all_nodes, address.bytes);
}

/// Attaches the filter before binding, so that no unfiltered packet gets through.
ArpNdpProbe::ArpNdpProbe(const VirtualAddress& address) : address_{address} {
  if (!hardware_address(address.interface)) return;
  socket_ = Descriptor{socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  claims_of(address).attach_to(socket_.get());
  const sockaddr_ll place = place_of(address, address.family == AF_INET ? ETH_P_ARP : ETH_P_IPV6);
  if (bind(socket_.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place) != 0) {
    socket_.close();
  }
}

/// The request's source address is either unspecified or unique to this machine, so it does not
/// change any neighbour's view of the virtual IP.
void ArpNdpProbe::send_request() const {
  const auto here = hardware_address(address_.interface);
  if (!here) return;
  if (address_.family == AF_INET) {
    return send_arp(address_, *here, std::string(sizeof(in_addr), '\0'));
  }
  in6_addr all_who_may_have{};
  std::ranges::copy(multicast_group(address_), all_who_may_have.s6_addr);
  send_icmp(address_, message_about(address_, *here, ND_NEIGHBOR_SOLICIT, ND_OPT_SOURCE_LINKADDR),
            all_who_may_have, std::nullopt);
}

std::optional<HardwareAddress> ArpNdpProbe::next_announcer() const {
  std::array<char, 1> start{};
  sockaddr_ll from{};
  while (true) {
    socklen_t size = sizeof from;
    const ssize_t got = recvfrom(socket_.get(), start.data(), start.size(), MSG_DONTWAIT,
                                 reinterpret_cast<sockaddr*>(&from), &size);
    if (got < 0) return std::nullopt;
    HardwareAddress sender{};
    std::copy_n(std::begin(from.sll_addr), sender.size(), sender.begin());
    if (from.sll_pkttype != PACKET_OUTGOING && !is_of_this_machine(sender)) return sender;
  }
}

}  // namespace duckduckgoose::os
