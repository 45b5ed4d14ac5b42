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

/// A kernel-side filter that matches connections whose local address is `address`.
std::string filter(const VirtualAddress& address) {
  const auto length = static_cast<std::uint8_t>(sizeof(inet_diag_bc_op) +
                                                sizeof(inet_diag_hostcond) + address.bytes.size());
  // `yes` jumps to the end of the filter, which accepts. `no` jumps past the end, which rejects.
  const inet_diag_bc_op compare{
      .code = INET_DIAG_BC_S_COND, .yes = length, .no = static_cast<std::uint16_t>(length + 4)};
  const inet_diag_hostcond host{.family = static_cast<std::uint8_t>(address.family),
                                .prefix_len = static_cast<std::uint8_t>(address.bytes.size() * 8),
                                .port = -1};
  std::string program{NetlinkRequest::bytes_of(compare)};
  program += NetlinkRequest::bytes_of(host);
  return program + address.bytes;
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

/// Requests a dump for one socket family. An IPv4 address needs two dumps, because IPv6 sockets can
/// also carry IPv4 connections.
void ConnectionReset::request_dump() {
  const bool is_ipv4_list = address_.family == AF_INET && dump_count_ % 2 == 0;
  ++dump_count_;
  dump_socket_ = open_kernel();
  NetlinkRequest wanted{SOCK_DIAG_BY_FAMILY, NLM_F_DUMP,
                        connections(is_ipv4_list ? AF_INET : AF_INET6)};
  wanted.add(INET_DIAG_REQ_BYTECODE, std::string_view{filter(address_)});
  const std::string bytes = wanted.bytes();
  if (send(dump_socket_.get(), bytes.data(), bytes.size(), 0) < 0) dump_socket_.close();
}

bool ConnectionReset::resume(Duration time) {
  const Instant limit = now() + time;
  const int lists_in_round = address_.family == AF_INET ? 2 : 1;
  if (!reset_socket_.is_open()) reset_socket_ = open_kernel();
  std::array<char, 8192> answer{};
  do {
    if (!dump_socket_.is_open()) {
      const bool is_round_over = dump_count_ % lists_in_round == 0;
      if (is_round_over && (!found_any_ || dump_count_ == rounds_max * lists_in_round)) return true;
      if (is_round_over) found_any_ = false;
      request_dump();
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
  const unsigned interface = if_nametoindex(address_.interface.c_str());
  nlmsghdr head{};
  inet_diag_msg connection{};
  while (list.size() >= sizeof head + sizeof connection) {
    std::memcpy(&head, list.data(), sizeof head);
    std::memcpy(&connection, list.data() + sizeof head, sizeof connection);
    if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY || head.nlmsg_len < sizeof head) return false;
    const bool is_ours = !is_link_local(address_) || connection.id.idiag_if == interface;
    if (is_ours) reset(reset_socket_, connection);
    found_any_ = found_any_ || is_ours;
    list.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head.nlmsg_len), list.size()));
  }
  return list.empty();
}

}  // namespace duckduckgoose::os
