#include <ifaddrs.h>
#include <netinet/in.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <cstring>
#include <memory>

#include "net/address.hpp"

namespace duckduckgoose::net {
namespace {

using IpEndpoint = boost::asio::ip::udp::endpoint;

/// No packet is sent.
bool can_bind(const IpEndpoint& end) {
  boost::system::error_code error;
  boost::asio::io_context none;
  boost::asio::ip::udp::socket socket{none};
  socket.open(end.protocol(), error);
  if (!error) socket.bind(end, error);
  return !error;
}

/// Also true if the interfaces cannot be listed, as in a sandbox without netlink.
bool is_on_an_interface(const boost::asio::ip::address& address) {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return true;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner{first, freeifaddrs};
  for (const ifaddrs* it = first; it != nullptr; it = it->ifa_next) {
    const int family = it->ifa_addr == nullptr ? AF_UNSPEC : it->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    IpEndpoint own;
    std::memcpy(own.data(), it->ifa_addr,
                family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    if (own.address() == address) return true;
  }
  return false;
}

}  // namespace

/// Binding alone proves nothing, because with `ip_nonlocal_bind` it succeeds for any address.
bool is_local_ip(const std::string& host) {
  namespace ip = boost::asio::ip;
  boost::system::error_code error;
  ip::address address = ip::make_address(host, error);
  if (error || !can_bind({address, 0})) return false;
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    address = ip::make_address_v4(ip::v4_mapped, address.to_v6());
  }
  return address.is_loopback() || address.is_unspecified() || is_on_an_interface(address);
}

}  // namespace duckduckgoose::net
