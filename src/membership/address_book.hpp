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
  bool is_of_voter = false;  ///< A voter was met at this address before. Set only if `id` is none.
  bool operator==(const DialTarget&) const = default;
};

/// Tells the linked node `to` that another node of the cluster is at `address`.
struct Introduction {
  NodeId to{};
  std::string address;
  bool operator==(const Introduction&) const = default;
};

/// A node's knowledge of the addresses of the other nodes. The node tells the address book what
/// happens on its connections (links). The address book says which nodes to dial, which addresses
/// to pass on to peers, which addresses to save, and which voters are gone for good. So a node
/// finds its cluster again even after all voters have moved or were replaced.
///
/// The class also implements Names, so that messages for users name nodes by their addresses.
class AddressBook final : public Names {
 public:
  /// `address` is where others reach this node, and `join` is the list in --join.
  AddressBook(const Record& mine, const std::string& address, std::vector<std::string> join);

  /// The entry of one node in the address book. This node has an entry, too.
  struct Neighbour {
    std::string address;  ///< The address that the node itself or the configuration gives.
    /// The numeric addresses at which the node was met last, the likeliest first.
    std::vector<std::string> places;
    /// When the entry was last written, as a serial number: the newest entry has the highest.
    std::uint64_t noted = 0;
    /// True if a node with another id has answered at this voter's address. Example: n1 loses its
    /// disk, and comes back at the same address as n4. Then no node will ever reach n1 again.
    bool is_displaced = false;
    /// True if a node from outside this cluster has answered at this voter's address.
    bool is_lost = false;
  };

  // What happens.

  void move_to(const std::string& address);
  /// Records that this node has dialled its own address, and that some node has answered. goals()
  /// asks for that check after another node has claimed the same address, and stops asking after
  /// this call.
  void verified_address() { is_address_in_doubt_ = false; }
  /// Takes over a new configuration, and returns the previous one.
  Configuration set_configuration(const Configuration& config);
  /// Notes the address that a node gives in the first frame of a new link. Returns the previous
  /// entry of that node.
  Neighbour greeted(NodeId id, const std::string& address);
  /// Undoes greeted(), because the core has refused the node. `before` is the result of greeted().
  void refused(NodeId id, const Neighbour& before);
  /// Notes the address that a linked node gives as its own.
  void note(NodeId id, const std::string& address);
  /// Records the numeric addresses at which the node `id` was seen, the likeliest first. Each is an
  /// address at which the node listens, or only the source address of its connection. Does nothing
  /// if the node has no entry.
  void met(NodeId id, std::vector<std::string> places);
  /// Notes an address that another node has named in an Introduction. True: the address is new.
  bool introduced(const std::string& address);

  /// A node has answered at the address of a voter.
  struct Answer {
    NodeId looked_for;  ///< The voter that was dialled.
    NodeId met;         ///< The node that answered.
    /// The cluster of the node that answered. ClusterId{}: the node is in none.
    ClusterId cluster;
  };
  /// Records which node has answered at the address of a voter. Returns true if the voter is
  /// displaced: another node has taken its address. `is_reached` is true if this node still has a
  /// link to the voter, which means that the voter has only moved.
  bool answered(const Answer& answer, ClusterId ours, bool is_reached);
  /// Records that `address` is verified to lead to the node `id`. Another voter with that address
  /// is marked as displaced (see Neighbour::is_displaced), unless it is among the `reached` nodes.
  void proved(NodeId id, const std::string& address, const std::vector<NodeId>& reached);

  // What follows.

  /// The input of goals(): the present state of this node's links and cluster.
  struct Situation {
    std::vector<NodeId> linked{};   ///< The voters with a link.
    std::vector<NodeId> reached{};  ///< The linked voters whose link does not seem to be dead.
    bool is_lost = false;           ///< True if this node is no voter and knows no leader.
    /// True if this node must also dial the addresses of --join. Either this node is the only
    /// voter, and another cluster of the same name may run there. Or this node has not yet found
    /// out which of these addresses is its own.
    bool must_ask_join = false;
  };
  /// Returns the peers to dial: always the other voters. While a voter has no link, or
  /// Situation::is_lost is true, the result also has other known addresses. The voters may have
  /// changed, and a node at such an address may know the newer configuration.
  [[nodiscard]] std::vector<DialTarget> goals(const Situation& now);

  /// The introductions that are due when the node `id` has just linked, and says that it is at
  /// `address`. That node learns where the voters are. If it is a voter that has moved, all other
  /// `linked` nodes learn its new address.
  [[nodiscard]] std::vector<Introduction> introductions(NodeId id, const std::string& address,
                                                        const std::vector<NodeId>& linked) const;

  [[nodiscard]] bool is_displaced(NodeId voter) const;
  /// The voters at whose addresses other nodes answer.
  [[nodiscard]] std::vector<NodeId> displaced() const;

  /// True if the cluster of `record` can never have a leader again, because other nodes have taken
  /// the addresses of its voters. If those nodes are outside the cluster, the result is true at
  /// once (see can_never_have_leader()). If they are in the cluster, they may be its new voters.
  /// Then the result is true only after ten times Configuration::promise without a leader, and only
  /// on a node that does not vote.
  [[nodiscard]] bool has_cluster_ended(const Record& record, bool has_leader, Instant now);

  /// Rebuilds the list of addresses to save: the voters' addresses, the numeric addresses of voters
  /// that have a host name, and the addresses of the other linked nodes. Only this function drops
  /// old addresses; the loss of a link does not. An election often follows the loss of a link. With
  /// a changed list, saving the vote would rewrite the whole file instead of one sector, and slow
  /// the election down (docs/record.md).
  void choose_addresses(const std::vector<NodeId>& linked);
  /// Adds the address of the node `id` to the addresses to save.
  void save_address_of(NodeId id) { save(address_of(id)); }
  /// The addresses for Record::addresses, at most `addresses_max`.
  [[nodiscard]] const std::vector<std::string>& to_save() const { return to_save_; }

  // The table itself.

  [[nodiscard]] const Configuration& config() const { return config_; }
  /// The address of this node.
  [[nodiscard]] const std::string& address() const { return address_; }
  /// The address of the node, or the first digits of its id if the address is not known.
  [[nodiscard]] std::string name_of(NodeId id) const override;
  /// The address of the node. Empty: it is not known.
  [[nodiscard]] std::string address_of(NodeId id) const;
  /// The numeric addresses at which the node was met last, the likeliest first.
  [[nodiscard]] std::vector<std::string> places_of(NodeId id) const;
  /// The likeliest numeric address of the node: the first of places_of(). Empty: none is known.
  [[nodiscard]] std::string place_of(NodeId id) const;
  /// The numeric address at which another voter was last seen, as a fallback for when DNS fails.
  /// Empty unless the configuration has a host name for that voter.
  [[nodiscard]] std::string place_of(const Member& voter) const;

  /// The maximum number of entries. Beyond it the least recently written entry is evicted, but
  /// never the entry of a voter.
  static constexpr std::size_t nodes_max = 4096;
  static constexpr std::size_t addresses_max = 64;

 private:
  /// An address to dial while voters are unreachable, because a node there may know a newer
  /// configuration.
  struct Hint {
    std::string address;
    bool is_in_join = false;
    /// The version of the configuration at the time when another node named this address. The hint
    /// is dropped when a newer configuration comes. None: the address is from --join or from the
    /// record, and stays.
    std::optional<ConfigVersion> introduced{};
  };
  void put(NodeId id, const std::string& address);
  void make_room();
  void save(const std::string& address);
  void save_voters();
  [[nodiscard]] const Neighbour* find(NodeId id) const;

  NodeId me_;
  std::string address_;
  bool is_address_in_doubt_ = false;  ///< Another node says that it is at the address of this node.
  Configuration config_;
  std::map<NodeId, Neighbour> nodes_;
  std::uint64_t notes_ = 0;  ///< The last serial number that was used for Neighbour::noted.
  std::vector<Hint> hints_;
  std::vector<std::string> to_save_;
  /// The time since which other nodes have answered at the addresses of all voters. Set only while
  /// this node does not vote.
  std::optional<Instant> all_displaced_since_;
};

}  // namespace duckduckgoose::membership
