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
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <memory>
#include <optional>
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

/// Covers every interface, because two interfaces on the same network reply for each other's
/// addresses.
std::vector<HardwareAddress> own_hardware_addresses() {
  std::vector<HardwareAddress> own;
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return own;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all{first, freeifaddrs};
  for (const ifaddrs* it = first; it != nullptr; it = it->ifa_next) {
    if (it->ifa_addr == nullptr || it->ifa_addr->sa_family != AF_PACKET) continue;
    sockaddr_ll link{};
    std::memcpy(&link, it->ifa_addr, sizeof link);
    std::copy_n(std::begin(link.sll_addr), ETH_ALEN, own.emplace_back().begin());
  }
  return own;
}

int index_of(const std::string& interface) {
  return static_cast<int>(if_nametoindex(interface.c_str()));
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
  constexpr HardwareAddress broadcast{0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
  static Descriptor out;
  const auto send = [&] {
    return send_frame(out, index_of(address.interface), ETH_P_ARP, broadcast,
                      {reinterpret_cast<const char*>(&arp), sizeof arp});
  };
  if (send() != std::errc::resource_unavailable_try_again) return;
  // The frames that are queued at a stalled interface have filled the socket's buffer, which would
  // silence the other interfaces too.
  out.close();
  static_cast<void>(send());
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

/// Where an announcement has the address. Both ARP requests and replies carry their sender's.
std::size_t offset_of_claim(int family) {
  return family == AF_INET ? offsetof(ether_arp, arp_spa)
                           : sizeof(ip6_hdr) + offsetof(nd_neighbor_advert, nd_na_target);
}

/// A BPF socket filter for announcements. It compares only the last four bytes of an address, so
/// that the program for 64 IPv6 addresses stays within the kernel's size limit.
class ClaimFilter {
 public:
  /// A neighbour advertisement with a hop limit below 255 has crossed a router and is ignored.
  explicit ClaimFilter(int family) {
    if (family == AF_INET6) {
      expect_byte(offsetof(ip6_hdr, ip6_nxt), IPPROTO_ICMPV6);
      expect_byte(offsetof(ip6_hdr, ip6_hlim), 255);
      expect_byte(sizeof(ip6_hdr), ND_NEIGHBOR_ADVERT);
    }
    const std::size_t skipped = family == AF_INET ? 0 : sizeof(in6_addr) - sizeof(std::uint32_t);
    load(BPF_W, offset_of_claim(family) + skipped);
  }
  void accept(const VirtualAddress& address) {
    std::uint32_t word = 0;
    std::memcpy(&word, address.bytes.data() + address.bytes.size() - sizeof word, sizeof word);
    program_.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohl(word), 0, 1));
    program_.push_back(BPF_STMT(BPF_RET | BPF_K, 0xffff));
  }
  void attach_to(int socket) {
    program_.push_back(BPF_STMT(BPF_RET | BPF_K, 0));
    const sock_fprog whole{.len = static_cast<std::uint16_t>(program_.size()),
                           .filter = program_.data()};
    setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &whole, sizeof whole);
  }

 private:
  void load(std::uint16_t size, std::size_t offset) {
    program_.push_back(BPF_STMT(std::uint16_t(BPF_LD | BPF_ABS | size), std::uint32_t(offset)));
  }
  void expect_byte(std::size_t offset, std::uint8_t value) {
    load(BPF_B, offset);
    program_.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0));
    program_.push_back(BPF_STMT(BPF_RET | BPF_K, 0));
  }

  std::vector<sock_filter> program_;
};

/// An announcement as it was received.
struct Announcement {
  std::string address;  ///< 4 or 16 bytes.
  HardwareAddress sender{};
};

/// The size of a receiver's buffer, which the kernel doubles. The system's default can be large
/// enough for hours of announcements.
constexpr int receive_buffer_bytes = 64 * 1024;

/// Reads everything that was in the socket's buffer when the call began. The kernel charges more
/// than 128 bytes for a frame, so `reads_max` only stops a flood.
std::vector<Announcement> read_announcements(const Descriptor& socket, int family) {
  constexpr int reads_max = 2 * receive_buffer_bytes / 128;
  const std::size_t size = family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr);
  std::vector<Announcement> all;
  for (int i = 0; i < reads_max; ++i) {
    std::array<char, sizeof(ip6_hdr) + sizeof(nd_neighbor_advert)> packet{};
    sockaddr_ll from{};
    socklen_t length = sizeof from;
    if (recvfrom(socket.get(), packet.data(), packet.size(), MSG_DONTWAIT,
                 reinterpret_cast<sockaddr*>(&from), &length) < 0) {
      if (errno == ENETDOWN) continue;  // reported once after the interface has gone down
      break;
    }
    if (from.sll_pkttype == PACKET_OUTGOING) continue;
    all.push_back({.address = {packet.data() + offset_of_claim(family), size}});
    std::copy_n(std::begin(from.sll_addr), ETH_ALEN, all.back().sender.begin());
  }
  return all;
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

/// The socket receives nothing until it is bound, so no unfiltered packet gets through.
ArpNdpProbe::Receiver ArpNdpProbe::open_receiver(const VirtualAddress& address) const {
  Receiver receiver{address.interface, address.family,
                    Descriptor{socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)}};
  setsockopt(receiver.socket.get(), SOL_SOCKET, SO_RCVBUF, &receive_buffer_bytes,
             sizeof receive_buffer_bytes);
  ClaimFilter filter{address.family};
  for (const VirtualAddress& it : addresses_) {
    if (receiver.covers(it)) filter.accept(it);
  }
  filter.attach_to(receiver.socket.get());
  return receiver;
}

/// Binds every time, because a socket goes deaf if its interface is deleted and created again.
/// Binding to the same interface as before has no effect.
void ArpNdpProbe::listen() {
  std::erase_if(receivers_, [](const Receiver& it) { return !it.socket.is_open(); });
  for (const VirtualAddress& address : addresses_) {
    const auto covers = [&address](const Receiver& it) { return it.covers(address); };
    if (std::ranges::none_of(receivers_, covers)) receivers_.push_back(open_receiver(address));
  }
  for (const Receiver& it : receivers_) {
    static_cast<void>(read_announcements(it.socket, it.family));
    if (!hardware_address(it.interface)) continue;
    const sockaddr_ll place =
        packet_address(index_of(it.interface), it.family == AF_INET ? ETH_P_ARP : ETH_P_IPV6);
    static_cast<void>(
        bind(it.socket.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place));
  }
}

/// A request's source address is either unspecified or unique to this machine, so it does not
/// change any neighbour's view of the virtual IP.
void ArpNdpProbe::send_requests() const {
  for (const VirtualAddress& it : addresses_) {
    const auto here = hardware_address(it.interface);
    if (!here) continue;
    if (it.family == AF_INET) {
      send_arp(it, *here, std::string(sizeof(in_addr), '\0'));
      continue;
    }
    in6_addr all_who_may_have{};
    std::ranges::copy(multicast_group(it), all_who_may_have.s6_addr);
    send_icmp(it, message_about(it, *here, ND_NEIGHBOR_SOLICIT, ND_OPT_SOURCE_LINKADDR),
              all_who_may_have, std::nullopt);
  }
}

std::vector<ArpNdpProbe::Claim> ArpNdpProbe::read_claims() const {
  std::vector<Claim> claims;
  for (const Receiver& receiver : receivers_) {
    for (const Announcement& heard : read_announcements(receiver.socket, receiver.family)) {
      const auto address = std::ranges::find_if(addresses_, [&](const VirtualAddress& it) {
        return it.bytes == heard.address && receiver.covers(it);
      });
      if (address == addresses_.end()) continue;
      claims.push_back({static_cast<std::size_t>(address - addresses_.begin()), heard.sender});
    }
  }
  if (claims.empty()) return claims;
  const std::vector<HardwareAddress> own = own_hardware_addresses();
  std::erase_if(claims, [&own](const Claim& it) { return std::ranges::count(own, it.sender) > 0; });
  return claims;
}

}  // namespace duckduckgoose::os
