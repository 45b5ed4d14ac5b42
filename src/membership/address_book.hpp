#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "raft/record.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::membership {

/// A peer to dial: the node `id` at `address`, or any node at `address` if `id` is none.
struct DialTarget {
  std::string address;
  std::optional<NodeId> id{};
  bool had_voter = false;  ///< A voter was previously seen here. Set only if `id` is none.
  bool operator==(const DialTarget&) const = default;
};

/// Tells the connected node `to` that another node of the cluster is at `address`.
struct Introduction {
  NodeId to{};
  std::string address;
  bool operator==(const Introduction&) const = default;
};

/// What a node knows about the other nodes' addresses. The node reports events on its connections
/// (links), and the address book determines which nodes to dial, which addresses to pass on to
/// peers, which addresses to save, and which voters are permanently gone. This lets a node find its
/// cluster even after all voters have moved or been replaced.
///
/// It also implements NodeNamer, so that user-facing messages refer to nodes by address.
class AddressBook final : public NodeNamer {
 public:
  /// `address` is where others reach this node, and `join` is the list in --join.
  AddressBook(const Record& mine, const std::string& address, std::vector<std::string> join);

  /// One node's entry. The local node has one too.
  struct NodeEntry {
    std::string address;  ///< As advertised by the node or listed in the configuration.
    /// The numeric addresses at which the node was last seen, most likely first.
    std::vector<std::string> endpoints;
    /// The sequence number of the entry's last update. Higher is newer.
    std::uint64_t sequence = 0;
    /// True if a node with a different id has responded at this voter's address. For example, if n1
    /// loses its disk and comes back at the same address as n4, n1 will never be reachable again.
    bool is_displaced = false;
    /// True if a node from outside this cluster has responded at this voter's address.
    bool is_lost_to_outsider = false;
  };

  // Inputs.

  void set_own_address(const std::string& address);
  /// Records that this node dialled its own address and some node responded. dial_targets()
  /// requests this check after another node claims the same address, and stops requesting it after
  /// this call.
  void on_address_verified() { is_address_disputed_ = false; }
  /// Adopts a new configuration and returns the previous one.
  Configuration set_configuration(const Configuration& config);
  /// Records the address that a node advertises in the first frame of a new connection. Returns
  /// that node's previous entry.
  NodeEntry on_hello(NodeId id, const std::string& address);
  /// Undoes on_hello(), because the core has refused the node. `before` is the result of
  /// on_hello().
  void on_refused(NodeId id, const NodeEntry& before);
  /// Records the address that a connected node advertises.
  void record_address(NodeId id, const std::string& address);
  /// Records the numeric addresses at which the node `id` was seen, most likely first. Each is
  /// either an address on which the node listens, or merely the source address of its connection.
  /// Does nothing if the node has no entry.
  void set_endpoints(NodeId id, std::vector<std::string> endpoints);
  /// Records an address from another node's Introduction. Returns true if the address is new.
  bool on_introduction(const std::string& address);

  /// The result of dialling a voter's address.
  struct DialResult {
    NodeId dialled;    ///< The voter that was dialled.
    NodeId responder;  ///< The node that responded.
    /// The responding node's cluster. ClusterId{}: it is not in a cluster.
    ClusterId cluster;
  };
  /// Records which node responded at a voter's address. Returns true if the voter is displaced,
  /// meaning that another node has taken its address. `is_connected` is true if this node is still
  /// connected to the voter, in which case the voter has merely moved.
  bool on_dial_result(const DialResult& answer, ClusterId ours, bool is_connected);
  /// Records that `address` has been verified to reach the node `id`. Any other voter with that
  /// address is marked as displaced (see NodeEntry::is_displaced), unless it is in `reached`.
  void on_verified(NodeId id, const std::string& address, const std::vector<NodeId>& reached);

  // Decisions.

  /// The input to dial_targets(): the current state of this node's connections and cluster.
  struct DialInputs {
    std::vector<NodeId> linked{};   ///< The connected voters.
    std::vector<NodeId> reached{};  ///< The connected voters whose connection appears healthy.
    bool is_leaderless = false;     ///< This node is a non-voter with no known leader.
    /// True if this node must also dial the --join addresses: either it is the only voter and
    /// another cluster with the same name might be running there, or it has not yet determined
    /// which of those addresses is its own.
    bool must_dial_join = false;
  };
  /// Returns the peers to dial, which always include the other voters. While a voter is
  /// disconnected or DialInputs::is_leaderless is true, they also include other known addresses,
  /// because the voters might have changed and a node at one of those addresses might have the
  /// newer configuration.
  [[nodiscard]] std::vector<DialTarget> dial_targets(const DialInputs& now);

  /// The introductions to send when the node `id` has just connected and advertised `address`. That
  /// node is told where the voters are. If it is a voter that has moved, all other `linked` nodes
  /// are told its new address.
  [[nodiscard]] std::vector<Introduction> introductions(NodeId id, const std::string& address,
                                                        const std::vector<NodeId>& linked) const;

  [[nodiscard]] bool is_displaced(NodeId voter) const;
  /// The voters whose addresses have been taken by other nodes.
  [[nodiscard]] std::vector<NodeId> displaced() const;

  /// True if the cluster in `record` can never have a leader again, because other nodes have taken
  /// its voters' addresses. If those nodes are outside the cluster, the result is true immediately
  /// (see can_never_have_leader()). If they are in the cluster, they might be its new voters, or
  /// the host names might be mixed up. The result then becomes true only after ten promise periods
  /// (Configuration::promise) without a leader. On a voter, it also takes at least one outsider,
  /// and the voter must not have seen an election.
  [[nodiscard]] bool has_cluster_ended(const Record& record, bool has_leader, Instant now);

  /// Rebuilds the list of addresses to save: the voters' addresses, the numeric addresses of voters
  /// known by host name, and the addresses of the other connected nodes. Only this function drops
  /// old addresses. Losing a connection does not change the list, because an election often
  /// follows. If the list had changed, saving the vote would rewrite the whole file instead of one
  /// sector, which would slow the election down (docs/internals/state-file.md).
  void choose_addresses(const std::vector<NodeId>& linked);
  void save_address_of(NodeId id) { save(address_of(id)); }
  /// The addresses for Record::addresses, at most `addresses_max`.
  [[nodiscard]] const std::vector<std::string>& addresses_to_save() const {
    return addresses_to_save_;
  }

  // Lookups.

  [[nodiscard]] const Configuration& config() const { return config_; }
  /// This node's own address.
  [[nodiscard]] const std::string& address() const { return address_; }
  /// The node's address, or the first digits of its id if the address is unknown.
  [[nodiscard]] std::string name_of(NodeId id) const override;
  /// The node's address. Empty: unknown.
  [[nodiscard]] std::string address_of(NodeId id) const;
  /// The numeric addresses at which the node was last seen, most likely first.
  [[nodiscard]] std::vector<std::string> endpoints_of(NodeId id) const;
  /// The first of endpoints_of(). Empty: none is known.
  [[nodiscard]] std::string endpoint_of(NodeId id) const;
  /// The numeric address at which another voter was last seen, as a fallback for when DNS fails.
  /// Empty unless the configuration has a host name for that voter.
  [[nodiscard]] std::string endpoint_of(const Member& voter) const;

  /// The maximum number of entries. When this limit is exceeded, the least recently updated
  /// non-voter is evicted.
  static constexpr std::size_t nodes_max = 4096;
  static constexpr std::size_t addresses_max = 64;

 private:
  /// An address to dial while voters are unreachable, because a node there might have a newer
  /// configuration.
  struct Hint {
    std::string address;
    bool is_join_address = false;
    /// The configuration version when another node introduced this address. The hint is dropped
    /// once there is a newer configuration. None: the address is from --join or the record, and is
    /// kept.
    std::optional<ConfigVersion> introduced_stamp{};
  };
  void set_entry(NodeId id, const std::string& address);
  void evict_if_full();
  void save(const std::string& address);
  void save_voters();
  [[nodiscard]] const NodeEntry* find(NodeId id) const;

  NodeId me_;
  std::string address_;
  bool is_address_disputed_ = false;  ///< Another node claims to have this node's address.
  Configuration config_;
  std::map<NodeId, NodeEntry> nodes_;
  std::uint64_t last_sequence_ = 0;  ///< The last sequence number used for NodeEntry::sequence.
  std::vector<Hint> hints_;
  std::vector<std::string> addresses_to_save_;
  /// The time since which every voter's address has belonged to another node. Set only on a
  /// non-voter.
  std::optional<Instant> all_displaced_since_;
};

}  // namespace duckduckgoose::membership
