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

/// The other end of a link that a node wants: the node with an id, or any node at an address.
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

/// All that a node knows of where the other nodes are. The node reports events to this value, and
/// asks it whom to dial, whom to introduce to whom, which addresses to save, and which voters are
/// gone for good. So a node finds its cluster again after all voters have moved or were replaced.
///
/// Sentences for people name nodes by the addresses in this table.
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
    /// Another node has answered at the address of this voter. If n1 has lost its disk, it comes
    /// back at the same address as n4, and nobody will ever reach n1 again.
    bool is_displaced = false;
    /// The voter is displaced, and the node that answered in its place is not in this cluster.
    bool is_lost = false;
  };

  // What happens.

  void move_to(const std::string& address);
  /// This node has dialled its own address, and now knows who answers there. So the address is not
  /// in doubt any more.
  void verified_address() { is_address_in_doubt_ = false; }
  /// Takes over a new configuration, and returns the previous one.
  Configuration set_configuration(const Configuration& config);
  /// Notes the address that a node gives in its hello. Returns the previous entry of that node.
  Neighbour greeted(NodeId id, const std::string& address);
  /// Undoes greeted(), because the core has refused the node. `before` is the result of greeted().
  void refused(NodeId id, const Neighbour& before);
  /// Notes the address that a linked node gives as its own.
  void note(NodeId id, const std::string& address);
  /// A node was met at these numeric addresses, the likeliest first: it listens there, or it only
  /// spoke from there. Does nothing if the node was never noted.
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
  /// Notes who has answered at the address of a voter. `is_reached`: this node has a link to the
  /// voter all the same, so the voter has only moved. True: the voter is displaced.
  bool answered(const Answer& answer, ClusterId ours, bool is_reached);
  /// The node `id` has proven that this address leads to it. So a voter that was there before, and
  /// is not among the `reached` nodes, is displaced.
  void proved(NodeId id, const std::string& address, const std::vector<NodeId>& reached);

  // What follows.

  /// The links and the goose, when this node chooses whom to dial.
  struct Situation {
    std::vector<NodeId> linked{};   ///< The voters with a link.
    std::vector<NodeId> reached{};  ///< The linked voters whose link does not seem to be dead.
    bool is_lost = false;           ///< This node has neither a vote nor a goose.
    /// This node must dial the addresses of --join, because it may be in a wrong cluster, or may
    /// not know its own address yet.
    bool must_ask_join = false;
  };
  /// The targets to dial: the voters by id and, as long as not all of them are linked, other nodes
  /// that may know more. If no voter is linked, the cluster may have other voters by now.
  [[nodiscard]] std::vector<DialTarget> goals(const Situation& now);

  /// The introductions that are due when the node `id` has just linked, and says that it is at
  /// `address`. That node learns where the voters are. If it is a voter that has moved, all other
  /// `linked` nodes learn its new address.
  [[nodiscard]] std::vector<Introduction> introductions(NodeId id, const std::string& address,
                                                        const std::vector<NodeId>& linked) const;

  [[nodiscard]] bool is_displaced(NodeId voter) const;
  /// The voters at whose addresses other nodes answer.
  [[nodiscard]] std::vector<NodeId> displaced() const;

  /// True if the cluster of this record can never have a leader again. If other nodes of this
  /// cluster answer at the addresses of the voters, they may be the voters of a newer
  /// configuration, and will say so. If they do not for ten promises, they know no more than this
  /// node does, and all of them would wait for each other for ever.
  [[nodiscard]] bool has_cluster_ended(const Record& record, bool has_leader, Instant now);

  /// Chooses the addresses to save anew: those of the voters, the numeric ones of voters with a
  /// name, and those of the other linked nodes. Only this function forgets old ones. If the end of
  /// a link did that, the record would change just before an election, and the save in that
  /// election could not be a hot one.
  void choose_addresses(const std::vector<NodeId>& linked);
  /// Adds the address of this node to those that are saved.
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
  /// The first of places_of(). Empty: there is none.
  [[nodiscard]] std::string place_of(NodeId id) const;
  /// The numeric address at which another voter was met, if the configuration has a host name for
  /// that voter. The number helps when the name cannot be resolved one day. Empty for all other
  /// voters.
  [[nodiscard]] std::string place_of(const Member& voter) const;

  /// The most entries. Beyond that, the entry that was written longest ago is forgotten, but never
  /// that of a voter.
  static constexpr std::size_t nodes_max = 4096;
  static constexpr std::size_t addresses_max = 64;

 private:
  /// An address where a node may be that knows more than this one.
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
  /// Since when all voters have been displaced. Set only while this node does not vote.
  std::optional<Instant> all_displaced_since_;
};

}  // namespace duckduckgoose::membership
