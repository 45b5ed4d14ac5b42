#pragma once

#include <map>
#include <optional>
#include <vector>

#include "names/grant_history.hpp"
#include "names/grant_limit.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

[[nodiscard]] bool is_vote(const Message& message);
/// True unless `peer` is connected and supports rules N14 and N15 of docs/protocol.md.
[[nodiscard]] bool lacks_grant_limit(const Peers& peers, NodeId peer);

/// A voter's side of names: it tells a new goose about earlier grants (docs/protocol.md, rules N14,
/// N15, N17 and N18).
class GrantBriefing {
 public:
  GrantBriefing(const Context& context, const Engine& engine, const Peers& peers)
      : context_{context}, engine_{engine}, peers_{peers} {
    grant_history_.on_vote(engine.raft().may_vote_at());  // This covers earlier runs' promises.
  }

  [[nodiscard]] wire::NamePayload vote_payload(Instant now);
  /// Call this before the core receives `message`, which might be the vote that elects this node.
  void before_step(const Message& message, const wire::NamePayload& name_payload);
  /// Call this after the core has processed a heartbeat.
  void after_heartbeat(const Incarnation& from, Term term, Round round, ConfigVersion stamp,
                       bool cautious);
  /// Call this after each step of the core while this node is the goose.
  void on_leading(Instant now, Term term, bool cautious) {
    grant_history_.on_leading(now, engine_.config().promise, term, cautious,
                              *engine_.raft().lease_end());
  }
  /// What the electors that have just elected this node in `term` have reported.
  [[nodiscard]] names::EarlierGrants earlier_grants(const Cause& election, Term term) const;

 private:
  const Context& context_;
  const Engine& engine_;
  const Peers& peers_;
  names::GrantHistory grant_history_;
  /// NamePayload::turns from each voter's last vote for this node.
  std::map<NodeId, std::optional<std::vector<names::OtherTurn>>> voter_turns_;
};

}  // namespace duckduckgoose::node
