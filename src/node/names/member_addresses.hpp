#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// The prefix of an entry in a hello's `features`, as in "own=10.0.0.2". It declares that the
/// address belongs to the sender's machine, and is not a virtual IP.
inline constexpr std::string_view own_address_feature = "own=";

/// The IP addresses that the connected members use as their own. A machine that took one of them as
/// a virtual IP would cut that member off.
class MemberAddresses {
 public:
  MemberAddresses(const Engine& engine, const Peers& peers) : engine_{engine}, peers_{peers} {}

  /// Records the addresses of a node that has connected. `hosts` are those that it was seen at.
  void add(NodeId who, std::vector<std::string> hosts);
  void forget(NodeId who);

  /// True if `who` is connected, and was seen at an address that it declares as its own.
  [[nodiscard]] bool is_seen_directly(NodeId who) const;
  /// A sentence that names the member to which one of `vips` belongs. Empty: there is none.
  [[nodiscard]] std::string why_refused(const std::vector<std::string>& vips) const;

 private:
  const Engine& engine_;
  const Peers& peers_;
  std::multimap<std::string, NodeId> owners_;  ///< The members, by canonical IP address.
};

}  // namespace duckduckgoose::node
