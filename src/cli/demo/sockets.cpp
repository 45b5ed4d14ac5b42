#include "cli/demo/sockets.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "os/diagnostics.hpp"
#include "os/process/processes.hpp"
#include "os/vip/netlink.hpp"

namespace duckduckgoose::cli::demo {
namespace {

sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

/// The sockets API takes addresses of every family as a sockaddr.
const sockaddr* generic(const void* address) { return static_cast<const sockaddr*>(address); }

std::uint16_t port_by(int (*get)(int, sockaddr*, socklen_t*), int socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  void* const any = &address;
  if (get(socket, static_cast<sockaddr*>(any), &size) != 0) return 0;
  return ntohs(address.sin_port);
}

/// A socket with TCP_NODELAY, like the nodes' own. Otherwise Nagle's algorithm would hold back a
/// vote for up to 40 ms, until a delayed ACK arrives. Accepted connections inherit the option from
/// the listening socket.
Descriptor socket_without_delay() {
  Descriptor socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  const int on = 1;
  setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return socket;
}

/// A socket bound to a free port on 127.0.0.1.
Descriptor bound() {
  Descriptor socket = socket_without_delay();
  const sockaddr_in address = loopback(0);
  if (!socket.is_open() || bind(socket.get(), generic(&address), sizeof address) != 0) return {};
  return socket;
}

/// True if the port is free on IPv6, or if this machine has no IPv6.
bool is_free_on_v6(std::uint16_t port) {
  const Descriptor socket{::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (!socket.is_open()) return true;
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  address.sin6_port = htons(port);
  address.sin6_addr = in6addr_loopback;
  return bind(socket.get(), generic(&address), sizeof address) == 0 || errno == EADDRNOTAVAIL;
}

/// Asks the kernel for one socket's inode, because the full table can have many thousands of
/// entries. 0: the kernel does not support the query, or there is no such socket.
std::uint64_t asked_of_kernel(std::uint16_t local, std::uint16_t remote) {
  inet_diag_req_v2 wanted{};
  wanted.sdiag_family = AF_INET;
  wanted.sdiag_protocol = IPPROTO_TCP;
  wanted.idiag_states = ~0U;
  inet_diag_sockid& ends = wanted.id;
  ends.idiag_sport = htons(local);
  ends.idiag_dport = htons(remote);
  ends.idiag_src[0] = htonl(INADDR_LOOPBACK);
  ends.idiag_dst[0] = htonl(INADDR_LOOPBACK);
  ends.idiag_cookie[0] = INET_DIAG_NOCOOKIE;
  ends.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  const auto answer =
      os::query(NETLINK_SOCK_DIAG, os::NetlinkRequest{SOCK_DIAG_BY_FAMILY, 0, wanted});
  inet_diag_msg found{};
  if (!answer || answer->empty() || answer->front().size() < sizeof found) return 0;
  std::memcpy(&found, answer->front().data(), sizeof found);
  return found.idiag_inode;
}

/// Looks up a socket's inode in the full socket table. 0: there is no such socket.
std::uint64_t found_in_table(std::uint16_t local, std::uint16_t remote) {
  std::ifstream table{"/proc/net/tcp"};
  // The table prints addresses in host byte order.
  const std::string ends =
      fmt::format("{0:08X}:{1:04X} {0:08X}:{2:04X} ", htonl(INADDR_LOOPBACK), local, remote);
  std::string line;
  while (std::getline(table, line)) {
    const std::size_t found = line.find(ends);
    if (found == std::string::npos) continue;
    std::istringstream fields{line.substr(found + ends.size())};
    std::string state, queues, timer, retransmits, user, timeout;
    std::uint64_t inode = 0;
    fields >> state >> queues >> timer >> retransmits >> user >> timeout >> inode;
    return inode;
  }
  return 0;
}

}  // namespace

std::expected<Descriptor, std::string> listen_on_free_port() {
  Descriptor socket = bound();
  if (!socket.is_open()) return std::unexpected(os::last_error("bind to 127.0.0.1"));
  if (listen(socket.get(), SOMAXCONN) != 0) return std::unexpected(os::last_error("listen"));
  return socket;
}

std::uint16_t port_of(const Descriptor& socket) { return port_by(getsockname, socket.get()); }
std::uint16_t peer_port_of(const Descriptor& socket) { return port_by(getpeername, socket.get()); }

Descriptor begin_connect(std::uint16_t port) {
  Descriptor socket = socket_without_delay();
  const sockaddr_in address = loopback(port);
  if (connect(socket.get(), generic(&address), sizeof address) != 0 && errno != EINPROGRESS) {
    return {};
  }
  return socket;
}

std::expected<Descriptor, std::string> reserve_port() {
  constexpr int attempts = 100;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    Descriptor socket = bound();
    if (!socket.is_open()) return std::unexpected(os::last_error("bind to 127.0.0.1"));
    if (!is_free_on_v6(port_of(socket))) continue;
    // If both sockets set this option, another process can listen on the same port.
    const int on = 1;
    if (setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0) return socket;
  }
  return std::unexpected(std::string{"no port is free on both 127.0.0.1 and ::1"});
}

std::string find_socket_name(std::uint16_t local, std::uint16_t remote) {
  std::uint64_t inode = asked_of_kernel(local, remote);
  if (inode == 0) inode = found_in_table(local, remote);
  return inode == 0 ? "" : fmt::format("socket:[{}]", inode);
}

bool has_open_file(pid_t process, const std::string& wanted) {
  std::error_code error;
  const std::filesystem::path directory = os::proc_path(process, "fd");
  std::filesystem::directory_iterator entry{directory, error};
  for (; !error && entry != std::filesystem::directory_iterator{}; entry.increment(error)) {
    std::error_code gone;
    if (std::filesystem::read_symlink(entry->path(), gone) == wanted) return true;
  }
  return false;
}

}  // namespace duckduckgoose::cli::demo
