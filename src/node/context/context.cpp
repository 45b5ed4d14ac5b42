#include "node/context/context.hpp"

#include <algorithm>

#include "net/address.hpp"
#include "trust/own_names.hpp"
#include "wire/address.hpp"
#include "wire/ids.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::node {

bool is_loopback_address(const std::string& address) {
  const auto parsed = wire::parse_address(address);
  return parsed && net::is_loopback(parsed->host);
}

std::vector<std::string> own_hosts(const Context& context) {
  std::vector<std::string> hosts = trust::own_names();
  const auto add = [&hosts](const std::string& host) {
    if (std::ranges::find(hosts, host) == hosts.end()) hosts.push_back(host);
  };
  std::ranges::for_each(context.settings.allowed_hosts, add);
  for (const std::string& text : {context.address, context.settings.advertise.value_or("")}) {
    const auto address = wire::parse_address(text);
    if (address && !net::is_wildcard(address->host)) add(address->host);
  }
  return hosts;
}

std::vector<std::string> allowed_host_headers(std::vector<std::string> hosts,
                                              const Settings& settings) {
  for (const std::string& text : settings.join) {
    if (const auto address = wire::parse_address(text)) hosts.push_back(address->host);
  }
  return hosts;
}

bool is_this_node(std::string_view node, const Context& context, NodeId id,
                  const std::vector<std::string>& hosts) {
  if (node == wire::to_text(id) || wire::iequals(node, context.address)) return true;
  const auto address = wire::parse_address(node);
  if (!address || address->port != context.settings.port || net::is_loopback(address->host)) {
    return false;
  }
  return std::ranges::any_of(
      hosts, [&address](const std::string& host) { return wire::iequals(host, address->host); });
}

}  // namespace duckduckgoose::node
