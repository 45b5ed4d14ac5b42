#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "raft/raft.hpp"

namespace duckduckgoose::membership {

inline constexpr int priority_min = 1;
inline constexpr int priority_max = 255;
inline constexpr int priority_default = 100;
/// The longest name of a host in a Profile. A feature has at most 64 bytes, and "host=" stands
/// before the name.
inline constexpr std::size_t host_bytes_max = 59;

/// The things that a node announces of itself, beyond its address. They are names in the `features`
/// of its hello (docs/protocol.md, section 3), and no node has to understand them.
struct Profile {
  std::string address{};  ///< The address in the node's hello.
  /// The node's failure domain: a machine, rack or site. If the node names none, this is the host
  /// of its address.
  std::string host{};
  /// The things that the node does while it leads, ascending: "command", "on_goose",
  /// "vip=10.0.0.5".
  std::vector<std::string> work{};
  /// The priority is from 1 to 255. Of two possible leaders the one with the higher priority is
  /// better.
  int priority = priority_default;
  bool only_watches = false;  ///< The node wants no vote (--observer).
  bool is_witness = false;    ///< The node votes and never leads: `may_lead` in its hello is false.
  /// An operator does not want the node to lead. The node announces this itself, because it may
  /// come back under a new id, which the configuration does not know.
  bool is_cordoned = false;
  /// False: the node's program is so old that it announces only its command and its addresses.
  bool is_complete = true;
  /// The node's machine stops answering at its virtual addresses when its lease ends, even if the
  /// node is dead or frozen.
  bool frees_vip = false;
  bool operator==(const Profile&) const = default;
};

/// The `features` of a hello that announce this profile. If the profile names no host, other nodes
/// use the host of the address.
[[nodiscard]] std::vector<std::string> features_of(const Profile& profile);
/// The profile of a node whose hello has these features, this address and this `may_lead`. Ignores
/// the names that it does not know.
[[nodiscard]] Profile profile_in(const std::vector<std::string>& features,
                                 const std::string& address, bool may_lead = true);

/// The host of an address "HOST:PORT", as a part of that text. All loopback addresses are the host
/// "localhost".
[[nodiscard]] std::string_view host_of(std::string_view address);
/// True if the address has a host name, which a name server has to resolve.
[[nodiscard]] bool has_name(std::string_view address);

/// The profiles of the nodes of a cluster, as far as this node knows them, with its own one.
using Profiles = std::map<NodeId, Profile>;

/// Stores the profile of a node that this node has met. Another node that was at the same address
/// before is forgotten, because it is gone.
void meet(Profiles& profiles, NodeId id, Profile profile);

/// Brings the profiles up to date. Call it after each new configuration, and when a link has ended.
///
/// A node is forgotten if it has no link and no vote. But a dead voter that the leader has removed
/// will come back, so its work still counts. Otherwise nobody would miss the work when all nodes
/// that can do it are dead. A voter that may not lead is noted as cordoned: if it leaves the voters
/// and comes back, it gets no new right to lead by that.
void refresh(Profiles& profiles, const Raft& raft);

/// The union of Profile::work of all these nodes, ascending.
[[nodiscard]] std::vector<std::string> work_of_all(const Profiles& profiles);

/// True if the node does all this `work` while it leads.
[[nodiscard]] bool can_do(const Profile& profile, const std::vector<std::string>& work);

/// True if the machine of another node than `self` may still answer at a virtual address after its
/// lease has ended. Also true if this node has never met one of the voters.
[[nodiscard]] bool may_keep_address(const Configuration& config, const Profiles& profiles,
                                    NodeId self);

/// The voters in the order in which they should lead: first those that can do the work, each by its
/// priority, then the others. Empty if all are equally good.
[[nodiscard]] std::vector<NodeId> succession_of(const Configuration& config,
                                                const Profiles& profiles);

/// The nodes that the core of a voter should prefer while it does not lead: see Prefer. This is
/// succession_of(), but nothing if one of the voters has a program that does not know this order.
/// Two voters that campaign by different orders would split the votes.
[[nodiscard]] std::vector<NodeId> preferred_by_follower(const Configuration& config,
                                                        const Profiles& profiles);

/// The nodes that the core of a leader should prefer: the voters in the order of succession_of(),
/// then the linked observers that should get heartbeats, so that they can become voters.
[[nodiscard]] std::vector<NodeId> preferred_by_leader(const Configuration& config,
                                                      const std::vector<LinkedPeer>& links,
                                                      const Profiles& profiles);

}  // namespace duckduckgoose::membership
