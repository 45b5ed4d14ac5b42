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
/// in the `features` of its hello, the first frame on a connection (docs/protocol.md, section 3).
/// Peers are free to ignore them.
struct Profile {
  std::string address{};  ///< The address in the node's hello.
  /// The node's failure domain: a machine, rack or site. Defaults to the host part of its address.
  std::string host{};
  /// The node's work: a sorted list of what it runs or holds while it is the leader, such as
  /// "command", "on_goose" or "vip=10.0.0.5".
  std::vector<std::string> work{};
  /// The node's priority as a leader, from 1 to 255. Higher is preferred.
  int priority = priority_default;
  bool observer_only = false;  ///< The node does not want to be a voter (--observer).
  bool is_witness = false;  ///< The node votes but never leads (`may_lead` is false in its hello).
  /// True if an operator has barred the node from leading (`duckduckgoose cordon`). The
  /// configuration records a cordon by node id. The node also announces the cordon itself, so that
  /// it stays cordoned if it rejoins under a new id.
  bool is_cordoned = false;
  /// False if the node announces no priority, like the Python example. Its hooks are then unknown.
  bool is_complete = true;
  /// True if the node's machine releases its virtual IPs when the lease expires, even if the node
  /// is dead or frozen.
  bool frees_vip = false;
  /// The highest protocol version that the node speaks. 0: unknown.
  std::uint32_t protocol = 0;
  bool operator==(const Profile&) const = default;
};

/// Encodes a profile as the `features` of a hello. If the profile has no host, other nodes use the
/// host part of the address.
[[nodiscard]] std::vector<std::string> features_of(const Profile& profile);
/// Decodes a profile from the fields of a hello. Unknown features are ignored.
[[nodiscard]] Profile parse_profile(const std::vector<std::string>& features,
                                    const std::string& address, bool may_lead = true);

/// The HOST part of "HOST:PORT", as a view into `address`. Every loopback address yields
/// "localhost".
[[nodiscard]] std::string_view host_of(std::string_view address);
/// True if the address contains a host name that needs a DNS lookup.
[[nodiscard]] bool has_host_name(std::string_view address);

/// The known profiles of a cluster's nodes, including this node's own.
using Profiles = std::map<NodeId, Profile>;

/// Drops outdated profiles and updates Profile::is_cordoned. Call it whenever the configuration
/// changes or a connection closes.
///
/// A disconnected non-voter's profile is dropped, unless it is a dead voter that the leader
/// removed. That node is expected to return, so its Profile::work still applies. Otherwise the
/// cluster would forget a kind of work once all the nodes that do it were dead.
///
/// A disconnected node is gone if a connected one has its address. The order of their hellos proves
/// nothing, because the network can deliver a dead node's hello after that of its successor.
///
/// A voter that is not allowed to lead is marked as cordoned, so that it cannot escape the cordon
/// by being demoted and promoted again.
void refresh_profiles(Profiles& profiles, const Raft& raft);

/// The sorted union of all the nodes' Profile::work.
[[nodiscard]] std::vector<std::string> all_work(const Profiles& profiles);

/// True if the node does everything in `work` while it is the leader.
[[nodiscard]] bool can_do(const Profile& profile, const std::vector<std::string>& work);

/// True if a node other than `self` might keep a virtual IP (--vip) after its lease expires,
/// because it is configured with one and lacks Profile::frees_vip. Also true if any voter's profile
/// is unknown.
[[nodiscard]] bool might_keep_vip(const Configuration& config, const Profiles& profiles,
                                  NodeId self);

/// The voters in order of preference as leader. Those that can do all the work (see all_work())
/// come first, ordered by priority. Empty if all voters rank equally.
[[nodiscard]] std::vector<NodeId> succession_of(const Configuration& config,
                                                const Profiles& profiles);

/// The ranking that a follower passes to its core in a Preference event. It equals succession_of(),
/// but is empty if any voter has an incomplete profile and so does not follow this order, because
/// voters that disagreed on the order would split the vote.
[[nodiscard]] std::vector<NodeId> preferred_by_follower(const Configuration& config,
                                                        const Profiles& profiles);

/// The ranking that a leader passes to its core in a Preference event: the voters in the order of
/// succession_of(), followed by the connected observers that should receive heartbeats so that they
/// can be promoted.
[[nodiscard]] std::vector<NodeId> preferred_by_leader(const Configuration& config,
                                                      const std::vector<LinkedPeer>& links,
                                                      const Profiles& profiles);

}  // namespace duckduckgoose::membership
