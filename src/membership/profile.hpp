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
/// The maximum length of Profile::host. The host is sent as "host=NAME" in one entry of the hello's
/// `features`, and an entry has at most 64 bytes.
inline constexpr std::size_t host_bytes_max = 59;

/// The properties that a node announces to its peers, besides its address. They are sent as strings
/// in the `features` of its hello, the first frame of a link (docs/protocol.md, section 3). A peer
/// may ignore them.
struct Profile {
  std::string address{};  ///< The address in the node's hello.
  /// The node's failure domain: a machine, rack or site. If the node names none, this is the host
  /// of its address.
  std::string host{};
  /// The node's work: what it runs or holds while it leads, sorted. Examples: "command",
  /// "on_goose", "vip=10.0.0.5".
  std::vector<std::string> work{};
  /// The node's priority as a leader, from 1 to 255. A node with a higher priority is preferred.
  int priority = priority_default;
  bool only_watches = false;  ///< The node wants no vote (--observer).
  bool is_witness = false;    ///< The node votes and never leads: `may_lead` in its hello is false.
  /// True if an operator has forbidden the node to lead (`duckduckgoose cordon`). The configuration
  /// records that only for one id. The node announces it too, so that the cordon stays if the node
  /// comes back under a new id.
  bool is_cordoned = false;
  /// False if the node runs an old version of the program, which announces only its command and its
  /// virtual IP addresses, and no priority or hooks.
  bool is_complete = true;
  /// True if the node's machine gives up its virtual IP addresses when the lease ends, even if the
  /// node is dead or frozen.
  bool frees_vip = false;
  /// The highest protocol version that the node speaks. 0: unknown.
  std::uint32_t protocol = 0;
  bool operator==(const Profile&) const = default;
};

/// The `features` of a hello that announce this profile. If the profile names no host, other nodes
/// use the host of the address.
[[nodiscard]] std::vector<std::string> features_of(const Profile& profile);
/// The profile of a node whose hello has these features, this address and this `may_lead`. Ignores
/// the names that it does not know.
[[nodiscard]] Profile profile_in(const std::vector<std::string>& features,
                                 const std::string& address, bool may_lead = true);

/// The HOST of an address "HOST:PORT", as a view into `address`. For every loopback address the
/// result is "localhost".
[[nodiscard]] std::string_view host_of(std::string_view address);
/// True if the address has a host name, which a name server has to resolve.
[[nodiscard]] bool has_name(std::string_view address);

/// The profiles of the nodes of a cluster, as far as this node knows them, with its own one.
using Profiles = std::map<NodeId, Profile>;

/// Stores the profile of a node that this node has met. Another node that was at the same address
/// before is forgotten, because it is gone.
void meet(Profiles& profiles, NodeId id, Profile profile);

/// Drops outdated profiles, and updates Profile::is_cordoned. Call it after each new configuration,
/// and when a link has closed.
///
/// The profile of a node that has no link and no vote is dropped. The exception is a dead voter
/// that the leader has removed: that node will come back, so its Profile::work still counts.
/// Otherwise the cluster would forget work whose nodes are all dead.
///
/// A voter that may not lead is marked as cordoned, so that it cannot regain the right to lead by
/// leaving the voters and coming back.
void refresh(Profiles& profiles, const Raft& raft);

/// The union of Profile::work of all these nodes, ascending.
[[nodiscard]] std::vector<std::string> work_of_all(const Profiles& profiles);

/// True if the node does all this `work` while it leads.
[[nodiscard]] bool can_do(const Profile& profile, const std::vector<std::string>& work);

/// True if the machine of a node other than `self` might keep a virtual IP address (--vip) after
/// its lease has ended: that node has such an address, and lacks Profile::frees_vip. Also true if
/// the profile of a voter is unknown.
[[nodiscard]] bool may_keep_address(const Configuration& config, const Profiles& profiles,
                                    NodeId self);

/// The voters in the order in which they should lead. Voters that can do all work (see
/// work_of_all()) come first, by priority, and the others follow. Empty if all voters are equally
/// good.
[[nodiscard]] std::vector<NodeId> succession_of(const Configuration& config,
                                                const Profiles& profiles);

/// The ranking that a follower passes to its core in a Prefer event. It equals succession_of(), but
/// is empty if any voter runs an old version that does not know this order. Voters that campaign in
/// different orders would split the votes.
[[nodiscard]] std::vector<NodeId> preferred_by_follower(const Configuration& config,
                                                        const Profiles& profiles);

/// The ranking that a leader passes to its core in a Prefer event. The voters come first, in the
/// order of succession_of(). Then come the linked observers that should get heartbeats, so that
/// they can become voters.
[[nodiscard]] std::vector<NodeId> preferred_by_leader(const Configuration& config,
                                                      const std::vector<LinkedPeer>& links,
                                                      const Profiles& profiles);

}  // namespace duckduckgoose::membership
