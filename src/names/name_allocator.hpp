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

/// The goose's side of names: which node has which name, under which token, and until when. An
/// allocator lives as long as one tenure. Nothing of it is saved, and no other node has a copy. So
/// the next goose learns from the nodes which names they have, and gives no unclaimed name away
/// before all grants of this goose are over (N3, N4).
class NameAllocator {
 public:
  /// `promise` is the promise in the goose's configuration at its election. `is_first`: the cluster
  /// had no goose before, so no machine has a name.
  NameAllocator(const Tenure& tenure, Duration promise, Instant now, bool is_first = false);

  /// Takes in a node's request. A request for another term has no effect (N6).
  void on_request(Instant now, const Incarnation& from, const RenewRequest& question,
                  Transport way);

  /// Answers the last request of the node `to`, and notes that the node keeps its names for one
  /// grant from now on. So the response must be sent now, or not at all. None: no request has come
  /// since the last response, or this goose may not answer (N1).
  [[nodiscard]] std::optional<RenewResponse> answer(Instant now,
                                                    const std::optional<GrantAuthority>& authority,
                                                    const Incarnation& to);

  /// A response and the node that gets it.
  struct Addressed {
    Incarnation to{};
    RenewResponse answer{};
  };
  /// The work that the goose has to do after a call.
  struct Effects {
    /// The responses to send now, without waiting for a heartbeat.
    std::vector<Addressed> answers{};
    /// The tokens of this configuration are used up, so it needs its next version (N7).
    bool renew_version = false;
    /// When to call effects() next. An earlier call does no harm.
    std::optional<Instant> wake_at{};
  };
  /// Gives free names away, and returns the work that is due.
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

  /// Returns the promise that the configuration may get now, by a ChangeSettings, on the way to the
  /// promise `wanted` that an operator has asked for (N8). Call it again until it returns `wanted`.
  /// None: no change is possible yet. From now on grants last only as long as the shorter promise
  /// allows, so call it again when the longer grants are over. If the operator gives up, call it
  /// with the present promise.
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
    std::optional<NodeId> holder{};  ///< The node that has the name. None: nodes only wait for it.
    Token token{};                   ///< The token under which the holder has the name.
    Instant since{};                 ///< When this goose first knew of the holder.
    Instant free_at{};               ///< When the name becomes free if the holder stays silent.
    std::vector<NodeId> waiting{};   ///< The nodes that wait for the name, ascending by id.
    bool leaves = false;  ///< Another node gets the name as soon as the holder's command has ended.
    Duration stop{0};     ///< The time that the holder's command may need to stop. 0: unknown.
  };
  /// All names that a node has or wants, ascending.
  [[nodiscard]] std::vector<View> view(Instant now) const;
  /// True once a node has asked for names in this tenure.
  [[nodiscard]] bool has_names() const { return !nodes_.empty(); }
  /// A counter that grows when a node gets a name, or says that its turn is over.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

  /// The state of one name, as the goose knows it. A name without an entry was not claimed in this
  /// tenure, or its last grant is over.
  struct Entry {
    /// The node that has the name. None: the last holder has said that the name is free.
    std::optional<Incarnation> holder{};
    Token token{};
    /// When the last grant of this goose is over. If the name is free: when the entry is forgotten.
    Instant until{};
    Instant since{};  ///< When this goose first knew of the holder.
    /// Grant::late for the holder's grant, or for the next grant if the name is free.
    bool late = false;
    bool frees_vip = false;  ///< Claim::frees_vip, from the holder's last request.
    /// The node that has just given the name up. It comes last in the choice of the next holder.
    std::optional<NodeId> left{};
    bool moves = false;  ///< An operator wants the name to move to another node.
    /// The node to which the operator wants to move the name. None: the goose chooses.
    std::optional<NodeId> heir{};
    bool operator==(const Entry&) const = default;
  };
  /// The state of one node, as the goose knows it.
  struct Node {
    Incarnation who{};
    std::uint64_t number = 0;  ///< The number of the node's last request.
    /// The number of the last request that carried a list of claims.
    std::uint64_t list_number = 0;
    std::vector<Claim> list{};             ///< The claims of that request, ascending by name.
    Instant heard{};                       ///< When the node's last request arrived.
    Transport way = Transport::heartbeat;  ///< How that request travelled.
    bool has_asked = false;                ///< A request has come since the last response.
    bool hurries = false;  ///< The next response to the node must not wait for a heartbeat.
    bool operator==(const Node&) const = default;
  };
  /// All state on which the next answers depend. The simulator's search compares it.
  [[nodiscard]] auto state() const {
    return std::tie(tenure_, entries_, nodes_, wait_until_, version_, tokens_made_, promise_,
                    shorter_, may_give_, is_waiting_);
  }

  /// The most tokens that can be made under one version of the configuration (N7).
  static constexpr std::uint64_t turns_max = 999;
  /// The most nodes whose requests the goose keeps. Further nodes get no response.
  static constexpr std::size_t nodes_max = 1024;

 private:
  void read(Instant now, Node& node);
  void forget(Instant now);
  [[nodiscard]] bool may_answer(Instant now, const std::optional<GrantAuthority>& authority);
  [[nodiscard]] RenewResponse answer(Instant now, Node& node);
  [[nodiscard]] Duration grant() const;
  [[nodiscard]] bool is_free(Instant now, const std::string& name) const;
  [[nodiscard]] bool is_awake(Instant now, const Node& node) const;
  [[nodiscard]] const Claim* waiting_claim(Instant now, const Node& node,
                                           const std::string& name) const;
  [[nodiscard]] bool another_waits(Instant now, const std::string& name, NodeId but) const;
  [[nodiscard]] Node* choose(Instant now, const std::string& name);
  [[nodiscard]] std::ptrdiff_t names_of(NodeId id) const;
  [[nodiscard]] bool give_away(Instant now);

  Tenure tenure_;
  Duration promise_;
  /// The grants of earlier geese are over at this time. Until then an unclaimed name is not free
  /// (N3).
  Instant wait_until_;
  std::map<std::string, Entry> entries_;
  std::map<NodeId, Node> nodes_;
  /// The version of the configuration under which tokens are made now.
  std::uint64_t version_ = 0;
  std::uint64_t tokens_made_ = 0;  ///< The number of tokens that were made under `version_`.
  /// The shorter promise that the configuration gets next. Grants last only as long as it allows.
  /// None: no operator wants one.
  std::optional<Duration> shorter_;
  bool may_give_ = false;      ///< Something has changed, so a name may have to be given.
  bool is_waiting_ = true;     ///< True until a call has noticed that `wait_until_` has passed.
  bool is_first_;              ///< The cluster had no goose before this one.
  std::uint64_t changes_ = 0;  ///< See changes().
};

}  // namespace duckduckgoose::names
