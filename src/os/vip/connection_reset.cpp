#include "os/vip/connection_reset.hpp"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <string>

#include "os/clock.hpp"
#include "os/vip/address_routes.hpp"
#include "os/vip/netlink.hpp"

/// Source: sock_diag(7); inet_diag.h and inet_diag_bc_run() in the kernel.
namespace duckduckgoose::os {
namespace {

/// The TCP states in which a client is still connected.
constexpr std::uint32_t with_client =
    0xfffU & ~(1U << TCP_LISTEN | 1U << TCP_TIME_WAIT | 1U << TCP_CLOSE);

/// The maximum number of passes. The kernel resumes a dump by index, so resetting some connections
/// makes it skip others, which the next pass picks up. The limit prevents an endless loop on a
/// kernel that cannot reset connections.
constexpr int rounds_max = 4;

inet_diag_req_v2 connections(int family) {
  inet_diag_req_v2 wanted{};
  wanted.sdiag_family = static_cast<std::uint8_t>(family);
  wanted.sdiag_protocol = IPPROTO_TCP;
  wanted.idiag_states = with_client;
  return wanted;
}

/// A filter instruction that matches connections whose local address is `address`.
std::string condition(const VirtualAddress& address) {
  const auto length = static_cast<std::uint8_t>(sizeof(inet_diag_bc_op) +
                                                sizeof(inet_diag_hostcond) + address.bytes.size());
  // `yes` continues after this instruction, and `no` skips four more bytes.
  const inet_diag_bc_op compare{
      .code = INET_DIAG_BC_S_COND, .yes = length, .no = static_cast<std::uint16_t>(length + 4)};
  const inet_diag_hostcond host{.family = static_cast<std::uint8_t>(address.family),
                                .prefix_len = static_cast<std::uint8_t>(address.bytes.size() * 8),
                                .port = -1};
  std::string program{NetlinkRequest::bytes_of(compare)};
  program += NetlinkRequest::bytes_of(host);
  return program + address.bytes;
}

/// A kernel-side filter that matches connections to any of the addresses. Reaching its end accepts,
/// and jumping past its end rejects, so each condition but the last is followed by a jump to the
/// end.
std::string filter(const std::vector<VirtualAddress>& addresses) {
  std::string program;
  for (const VirtualAddress& it : addresses) {
    const inet_diag_bc_op jump{
        .code = INET_DIAG_BC_JMP, .yes = 4, .no = static_cast<std::uint16_t>(program.size() + 4)};
    if (!program.empty()) program.insert(0, NetlinkRequest::bytes_of(jump));
    program.insert(0, condition(it));
  }
  return program;
}

/// True if the connection uses the same link-local address as a virtual IP, but another interface.
bool is_on_other_link(const inet_diag_msg& connection,
                      const std::vector<VirtualAddress>& addresses) {
  bool is_link_local_vip = false;
  for (const VirtualAddress& it : addresses) {
    if (!is_link_local(it) || it.bytes != NetlinkRequest::bytes_of(connection.id.idiag_src))
      continue;
    if (connection.id.idiag_if == if_nametoindex(it.interface.c_str())) return false;
    is_link_local_vip = true;
  }
  return is_link_local_vip;
}

Descriptor open_kernel() {
  return Descriptor{socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
}

void reset(const Descriptor& kernel, const inet_diag_msg& connection) {
  inet_diag_req_v2 wanted = connections(connection.idiag_family);
  wanted.id = connection.id;
  const std::string bytes = NetlinkRequest{SOCK_DESTROY, 0, wanted}.bytes();
  static_cast<void>(send(kernel.get(), bytes.data(), bytes.size(), MSG_DONTWAIT));
}

}  // namespace

/// The kernel walks its whole table of connections for each dump, so one covers all addresses.
void ConnectionReset::request_dump(int family) {
  ++dump_count_;
  dump_socket_ = open_kernel();
  NetlinkRequest wanted{SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, connections(family)};
  wanted.add(INET_DIAG_REQ_BYTECODE, std::string_view{filter(addresses_)});
  const std::string bytes = wanted.bytes();
  if (send(dump_socket_.get(), bytes.data(), bytes.size(), 0) < 0) dump_socket_.close();
}

bool ConnectionReset::resume(Duration time) {
  const Instant limit = now() + time;
  // An IPv4 address needs two dumps, because IPv6 sockets can also carry IPv4 connections.
  const int lists_in_round =
      std::ranges::count(addresses_, AF_INET, &VirtualAddress::family) > 0 ? 2 : 1;
  if (!reset_socket_.is_open()) reset_socket_ = open_kernel();
  std::array<char, 8192> answer{};
  do {
    if (!dump_socket_.is_open()) {
      const bool is_round_over = dump_count_ % lists_in_round == 0;
      if (is_round_over && (!found_any_ || dump_count_ == rounds_max * lists_in_round)) return true;
      if (is_round_over) found_any_ = false;
      request_dump(lists_in_round == 2 && is_round_over ? AF_INET : AF_INET6);
    }
    const ssize_t got = recv(dump_socket_.get(), answer.data(), answer.size(), MSG_DONTWAIT);
    const bool goes_on = got > 0 && reset_all({answer.data(), static_cast<std::size_t>(got)});
    if (!goes_on) dump_socket_.close();
  } while (now() < limit);
  return false;
}

/// `list` is one chunk of the dump, with one connection per message. False: this is the last chunk,
/// which ends with a shorter message.
bool ConnectionReset::reset_all(std::string_view list) {
  nlmsghdr head{};
  inet_diag_msg connection{};
  while (list.size() >= sizeof head + sizeof connection) {
    std::memcpy(&head, list.data(), sizeof head);
    std::memcpy(&connection, list.data() + sizeof head, sizeof connection);
    if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY || head.nlmsg_len < sizeof head) return false;
    const bool is_ours = !is_on_other_link(connection, addresses_);
    if (is_ours) reset(reset_socket_, connection);
    found_any_ = found_any_ || is_ours;
    list.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head.nlmsg_len), list.size()));
  }
  return list.empty();
}

}  // namespace duckduckgoose::os
