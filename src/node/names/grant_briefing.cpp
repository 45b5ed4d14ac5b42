#include "node/names/grant_briefing.hpp"

#include <variant>

namespace duckduckgoose::node {

bool is_vote(const Message& message) {
  const auto* const reply = std::get_if<VoteReply>(&message.body);
  return reply != nullptr && !reply->pre && reply->ballot == Ballot::granted;
}

bool lacks_grant_limit(const Peers& peers, NodeId peer) {
  const auto link = peers.find(peer);
  return !link || link->hello.protocol.max < wire::grant_limit_min_version;
}

/// The candidate needs the turns even in an ordinary failover: it might have been paused while its
/// own service moved (N18).
wire::NamePayload GrantBriefing::vote_payload(Instant now) {
  const Duration promise = engine_.config().promise;
  wire::NamePayload about{.grants_left = grant_history_.grants_left(now, promise)};
  grant_history_.on_vote(engine_.raft().barred_until().value_or(now));
  if (auto turns = context_.history.names().last_tokens(); !turns.empty())
    about.turns = std::move(turns);
  return about;
}

void GrantBriefing::before_step(const Message& message, const wire::NamePayload& name_payload) {
  const Term term = engine_.record().term;
  if (!is_vote(message) || message.term != term || !engine_.config().has(message.from.id)) return;
  grant_history_.on_elector(net::Loop::now(), term, message.from.id, name_payload.grants_left);
  std::erase_if(voter_turns_, [this](const auto& it) { return !engine_.config().has(it.first); });
  voter_turns_[message.from.id] = name_payload.turns;
}

names::EarlierGrants GrantBriefing::earlier_grants(const Cause& election, Term term) const {
  names::EarlierGrants earlier{
      .end = grant_history_.grants_end(net::Loop::now(), engine_.config().promise, term,
                                       election.electors, engine_.id()),
      .is_first_goose = election.code == CauseCode::founded && !election.previous,
      .turns = context_.history.names().last_tokens(),
      .has_all_turns = true,
      .version = engine_.config().stamp.version};
  for (const NodeId elector : election.electors) {
    const auto known = voter_turns_.find(elector);
    if (known != voter_turns_.end() && known->second) {
      earlier.turns.insert(earlier.turns.end(), known->second->begin(), known->second->end());
    } else if (elector != engine_.id()) {
      earlier.has_all_turns = false;
    }
  }
  return earlier;
}

void GrantBriefing::after_heartbeat(const Incarnation& from, Term term, Round round,
                                    ConfigVersion stamp, bool cautious) {
  const auto* const follower = std::get_if<Follower>(&engine_.raft().role());
  if (follower == nullptr || follower->leader != from || engine_.record().term != term) return;
  grant_history_.on_heartbeat(term, round, cautious || lacks_grant_limit(peers_, from.id),
                              engine_.raft().barred_until().value_or(net::Loop::now()),
                              stamp < engine_.config().stamp);
}

}  // namespace duckduckgoose::node
