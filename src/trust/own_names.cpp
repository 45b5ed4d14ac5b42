#include "trust/own_names.hpp"

#include <ifaddrs.h>
#include <netdb.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <utility>

namespace duckduckgoose::trust {
namespace {

/// The numeric address without its scope. Empty: `place` is not an IP address.
std::string host_at(const sockaddr* place) {
  const int family = place == nullptr ? AF_UNSPEC : place->sa_family;
  if (family != AF_INET && family != AF_INET6) return {};
  const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  std::array<char, 256> text{};
  if (getnameinfo(place, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
    return {};
  }
  const std::string address{text.data()};
  return address.substr(0, address.find('%'));
}

}  // namespace

std::vector<std::string> own_names() {
  constexpr std::size_t names_max = 64;
  std::vector<std::string> names{"localhost"};
  std::array<char, 256> text{};
  if (gethostname(text.data(), text.size() - 1) == 0) names.emplace_back(text.data());

  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return names;
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> all{first, freeifaddrs};
  for (const ifaddrs* it = first; it != nullptr && names.size() < names_max; it = it->ifa_next) {
    std::string address = host_at(it->ifa_addr);
    if (!address.empty()) names.push_back(std::move(address));
  }
  return names;
}

std::string local_address(int socket) {
  sockaddr_storage place{};
  socklen_t size = sizeof place;
  auto* const any = reinterpret_cast<sockaddr*>(&place);
  return getsockname(socket, any, &size) == 0 ? host_at(any) : std::string{};
}

}  // namespace duckduckgoose::trust
