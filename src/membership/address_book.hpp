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
  bool is_of_voter = false;  ///< A voter was met at this address, and `id` is none.
  bool operator==(const DialTarget&) const = default;
};

/// Tells the linked node `to` that another node of the cluster is at `address`.
struct Introduction {
  NodeId to{};
  std::string address;
  bool operator==(const Introduction&) const = default;
};

/// All that a node knows of where the other nodes are. It is told what happens, and says what
/// follows: whom to dial, whom to introduce to whom, which addresses to save, and which voters are
/// gone for good. With it a node finds its cluster again after all voters have moved or were
/// replaced.
///
/// Sentences for people name nodes by the addresses in this table.
class AddressBook final : public Names {
 public:
  /// `address` is where others reach this node, and `join` is the list in --join.
  AddressBook(const Record& mine, const std::string& address, std::vector<std::string> join);

  /// A node other than this one, or this one itself.
  struct Neighbour {
    std::string address;  ///< As the node itself or the configuration says.
    /// The numeric addresses at which it was met last, the likeliest first.
    std::vector<std::string> places;
    std::uint64_t noted = 0;  ///< Grows with each note: the newest has the highest number.
    /// Another node has answered at the address of this voter. If n1 has lost its disk, it comes
    /// back at the same address as n4, and nobody will ever reach n1 again.
    bool is_displaced = false;
    bool is_lost = false;  ///< Also, the node that has answered is not in this cluster.
  };

  // What happens.

  void move_to(const std::string& address);
  /// This node has dialled its own address, and knows now who is there.
  void verified_address() { is_address_in_doubt_ = false; }
  /// The configuration is new. Returns the one before.
  Configuration set_configuration(const Configuration& config);
  /// A node says in its hello that it is at this address. Returns what was known of it before.
  Neighbour greeted(NodeId id, const std::string& address);
  /// The core has refused the node that has just greeted.
  void refused(NodeId id, const Neighbour& before);
  /// A linked node says that it is at this address.
  void note(NodeId id, const std::string& address);
  /// A node was met at these numeric addresses, the likeliest first: it listens there, or it only
  /// spoke from there. Does nothing if the node was never noted.
  void met(NodeId id, std::vector<std::string> places);
  /// Another node has named this address. True: it is new.
  bool introduced(const std::string& address);

  /// A node has answered at the address of a voter.
  struct Answer {
    NodeId looked_for;  ///< The voter.
    NodeId met;
    ClusterId cluster;  ///< Of the node that was met. ClusterId{}: it is in none.
  };
  /// `is_reached`: there is a link to the voter all the same, so it is elsewhere now. True: the
  /// voter is displaced.
  bool answered(const Answer& answer, ClusterId ours, bool is_reached);
  /// The node `id` has proven that this address leads to it. So a voter that was there before, and
  /// is not among the `reached` nodes, is displaced.
  void proved(NodeId id, const std::string& address, const std::vector<NodeId>& reached);

  // What follows.

  /// The links and the goose, when this node chooses whom to dial.
  struct Situation {
    std::vector<NodeId> linked{};   ///< The voters with a link.
    std::vector<NodeId> reached{};  ///< Those whose link does not seem to be dead.
    bool is_lost = false;           ///< This node has neither a vote nor a goose.
    /// This node may be in a wrong cluster, or may not know its own address yet.
    bool must_ask_join = false;
  };
  /// The voters by id and, as long as not all of them are linked, other nodes that may know more.
  /// If no voter is linked, the cluster may have other voters by now.
  [[nodiscard]] std::vector<DialTarget> goals(const Situation& now);

  /// For a node that was linked a moment ago and says that it is at `address`: it is told where the
  /// voters are. If it is a voter that has moved, all other `linked` nodes are told where it is.
  [[nodiscard]] std::vector<Introduction> introductions(NodeId id, const std::string& address,
                                                        const std::vector<NodeId>& linked) const;

  [[nodiscard]] bool is_displaced(NodeId voter) const;
  [[nodiscard]] std::vector<NodeId> displaced() const;  ///< Of the voters.

  /// The cluster of this record can never have a leader again. If other nodes of this cluster
  /// answer at the addresses of the voters, they may be the voters of a newer configuration, and
  /// will say so. If they do not for ten promises, they know no more than this node does, and all
  /// of them would wait for each other for ever.
  [[nodiscard]] bool has_cluster_ended(const Record& record, bool has_leader, Instant now);

  /// Chooses the addresses to save anew: those of the voters, the numeric ones of voters with a
  /// name, and those of the other linked nodes. Only this function forgets old ones. If the end of
  /// a link did that, the record would change just before an election, and the save in that
  /// election could not be a hot one.
  void choose_addresses(const std::vector<NodeId>& linked);
  /// Adds the address of this node to those that are saved.
  void save_address_of(NodeId id) { save(address_of(id)); }
  /// At most `addresses_max`.
  [[nodiscard]] const std::vector<std::string>& to_save() const { return to_save_; }

  // The table itself.

  [[nodiscard]] const Configuration& config() const { return config_; }
  [[nodiscard]] const std::string& address() const { return address_; }  ///< Of this node.
  /// The address of the node. If it is not known: the first digits of the id.
  [[nodiscard]] std::string name_of(NodeId id) const override;
  [[nodiscard]] std::string address_of(NodeId id) const;              ///< Empty: not known.
  [[nodiscard]] std::vector<std::string> places_of(NodeId id) const;  ///< As Neighbour::places.
  [[nodiscard]] std::string place_of(NodeId id) const;                ///< The first of these.
  /// The numeric address at which another voter was met, if the cluster knows that voter by a name,
  /// which may not be found one day. Else empty.
  [[nodiscard]] std::string place_of(const Member& voter) const;

  /// With more nodes than these, the one that was noted longest ago is forgotten. A voter is never
  /// forgotten.
  static constexpr std::size_t nodes_max = 4096;
  static constexpr std::size_t addresses_max = 64;

 private:
  /// An address where a node may be that knows more than this one.
  struct Hint {
    std::string address;
    bool is_in_join = false;
    /// The configuration when another node named this address: a newer one has the address in it.
    /// None: it is from --join or from the record, and stays.
    std::optional<ConfigVersion> introduced{};
  };
  void put(NodeId id, const std::string& address);
  void make_room();
  void save(const std::string& address);
  void save_voters();
  [[nodiscard]] const Neighbour* find(NodeId id) const;

  NodeId me_;
  std::string address_;
  bool is_address_in_doubt_ = false;  ///< Another node says that it is there.
  Configuration config_;
  std::map<NodeId, Neighbour> nodes_;
  std::uint64_t notes_ = 0;
  std::vector<Hint> hints_;
  std::vector<std::string> to_save_;
  /// Since when all voters are displaced, if this node does not vote.
  std::optional<Instant> all_displaced_since_;
};

}  // namespace duckduckgoose::membership
