#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "names/grant_authority.hpp"
#include "names/messages.hpp"
#include "raft/effects.hpp"

namespace duckduckgoose::names {

/// The goose's side: which node has which name, under which token, and until when. It lives as long
/// as one tenure. Nothing of it is saved, and no other node has a copy: the next goose learns from
/// the nodes what they have, and before the grants of this one are over it gives away no name that
/// nobody has claimed (N3, N4).
class NameAllocator {
 public:
  /// `promise` is that of the goose's configuration when it was elected. `is_first`: the cluster
  /// had no goose before, so no machine has a name.
  NameAllocator(const Tenure& tenure, Duration promise, Instant now, bool is_first = false);

  /// Takes in a question. It has no effect if it is for another tenure (N6).
  void on_request(Instant now, const Incarnation& from, const RenewRequest& question,
                  Transport way);

  /// Answers the last question of this node, and notes that its names are its own for one grant
  /// from now on. So the answer must be sent now, or not at all. None: there is no question since
  /// the last answer, or this goose may not answer (N1).
  [[nodiscard]] std::optional<RenewResponse> answer(Instant now,
                                                    const std::optional<GrantAuthority>& authority,
                                                    const Incarnation& to);

  /// An answer and the node that gets it.
  struct Addressed {
    Incarnation to{};
    RenewResponse answer{};
  };
  /// The work of the host after a call.
  struct Effects {
    std::vector<Addressed> answers{};  ///< These do not wait for a heartbeat.
    /// The tokens of this configuration are used up, so it needs its next version (N7).
    bool renew_version = false;
    std::optional<Instant> wake_at{};  ///< When to ask for orders next. Earlier does no harm.
  };
  /// Gives free names away.
  [[nodiscard]] Effects effects(Instant now, const std::optional<GrantAuthority>& authority);

  /// The answer to an operator who wants to move a name.
  enum class Moved {
    begun,  ///< The holder is asked to end its turn. view() shows when another node has the name.
    not_held,
    no_other_waits,
    heir_does_not_wait
  };
  /// Moves a name to `heir`, or else to the best of the others that wait (N9).
  [[nodiscard]] Moved move(Instant now, const std::string& name, std::optional<NodeId> heir);

  /// An operator wants another promise (N8). Returns the promise that the configuration may get now
  /// on the way to `wanted`, by a ChangeSettings. Ask again until it is `wanted`. None: not yet.
  /// From now on grants last only as long as the shorter promise allows, so ask again when they are
  /// over. If the operator gives up, ask for the present promise.
  ///
  /// A promise gets shorter by half at most, and then by half again. Heartbeats keep the pace of
  /// the present one, and a much shorter grant would be over before the next answer.
  ///
  /// In a cluster without names this returns `wanted`. But until the wait of N3 is over, a new
  /// goose may not know yet that there are names: their runners may outlive their nodes.
  [[nodiscard]] std::optional<Duration> next_promise(Instant now, Duration wanted);

  /// A name as an operator sees it.
  struct View {
    std::string name{};
    std::optional<NodeId> holder{};
    Token token{};                  ///< Of the holder.
    Instant since{};                ///< When this goose first knew of the holder.
    Instant free_at{};              ///< If nothing more is heard of the holder.
    std::vector<NodeId> waiting{};  ///< Ascending.
    bool leaves = false;            ///< Another node gets it as soon as its command has ended ...
    Duration stop{0};               ///< ... which may take so long. 0: nobody knows.
  };
  /// All names that a node has or wants, ascending.
  [[nodiscard]] std::vector<View> view(Instant now) const;
  /// True once a node has asked for names in this tenure.
  [[nodiscard]] bool has_names() const { return !nodes_.empty(); }
  /// Grows when a node gets a name, or says that a turn is over.
  [[nodiscard]] std::uint64_t changes() const { return admin_; }

  /// What the goose knows of a name. A name without an entry was not claimed in this tenure, or its
  /// last grant is over.
  struct Entry {
    std::optional<Incarnation> holder{};  ///< None: the name is free, because its node said so.
    Token token{};
    /// When the last grant of this goose is over. If the name is free: when the entry is forgotten.
    Instant until{};
    Instant since{};
    bool late = false;             ///< See Grant. If the name is free: that of the next grant.
    bool frees_vip = false;        ///< See Claim.
    std::optional<NodeId> left{};  ///< This node has given it up, so it comes last in the choice.
    bool moves = false;            ///< An operator wants another holder ...
    std::optional<NodeId> heir{};  ///< ... this one, if it waits.
    bool operator==(const Entry&) const = default;
  };
  /// What the goose knows of a node.
  struct Node {
    Incarnation who{};
    std::uint64_t number = 0;       ///< Of the last question.
    std::uint64_t list_number = 0;  ///< Of the last one that had a list.
    std::vector<Claim> list{};
    Instant heard{};
    Transport way = Transport::heartbeat;
    bool has_asked = false;  ///< Since the last answer.
    bool hurries = false;    ///< Its answer must not wait for a heartbeat.
    bool operator==(const Node&) const = default;
  };
  /// All state on which the next answers depend. The simulator's search compares it.
  [[nodiscard]] auto state() const {
    return std::tie(tenure_, entries_, nodes_, wait_until_, version_, turns_, promise_, shorter_,
                    may_give_, is_waiting_);
  }

  /// So many names are given away under one version of the configuration (N7).
  static constexpr std::uint64_t turns_max = 999;
  /// The most nodes that ask at the same time. The others get no answer.
  static constexpr std::size_t nodes_max = 1024;

 private:
  void read(Instant now, Node& node);
  void forget(Instant now);
  [[nodiscard]] bool may_answer(Instant now, const std::optional<GrantAuthority>& authority);
  [[nodiscard]] RenewResponse answer(Instant now, Node& node);
  [[nodiscard]] Duration grant() const;
  [[nodiscard]] bool is_free(Instant now, const std::string& name) const;
  [[nodiscard]] bool is_awake(Instant now, const Node& node) const;
  [[nodiscard]] const Claim* wish(Instant now, const Node& node, const std::string& name) const;
  [[nodiscard]] bool another_waits(Instant now, const std::string& name, NodeId but) const;
  [[nodiscard]] Node* choose(Instant now, const std::string& name);
  [[nodiscard]] std::ptrdiff_t names_of(NodeId id) const;
  [[nodiscard]] bool give_away(Instant now);

  Tenure tenure_;
  Duration promise_;
  Instant wait_until_;  ///< Before this time no name is free only because time has passed (N3).
  std::map<std::string, Entry> entries_;
  std::map<NodeId, Node> nodes_;
  std::uint64_t version_ = 0;        ///< Of the configuration under which the last token was made.
  std::uint64_t turns_ = 0;          ///< How many tokens were made under it.
  std::optional<Duration> shorter_;  ///< The promise that an operator wants.
  bool may_give_ = false;            ///< Something has changed, so a name may have to be given.
  bool is_waiting_ = true;           ///< The end of the wait was not seen yet.
  bool is_first_;
  std::uint64_t admin_ = 0;
};

}  // namespace duckduckgoose::names
