#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "raft/raft.hpp"
#include "raft/text.hpp"

/// Helpers for testing the Raft core. They build the nodes n1, n2, ... of one cluster, their
/// messages, and timestamps.
namespace duckduckgoose::test {

using namespace std::chrono_literals;

inline constexpr ClusterId cluster{77};
inline constexpr NodeId n1{1};
inline constexpr NodeId n2{2};
inline constexpr NodeId n3{3};
inline constexpr NodeId n4{4};
inline constexpr NodeId n5{5};

/// A time measured from the start of the test, which is late enough for all earlier promises to
/// have expired.
inline Instant at(Duration since) { return Instant{1h} + since; }

inline Nonce nonce_of(NodeId id) { return {static_cast<std::uint8_t>(id.value)}; }

inline Incarnation life(NodeId id, std::uint64_t starts = 1) { return {id, starts, nonce_of(id)}; }

inline Member member(NodeId id, bool may_lead = true) {
  return {id, "localhost:" + std::to_string(4000 + id.value), may_lead};
}

inline Configuration voters(const std::vector<NodeId>& ids, ConfigVersion stamp = {Term{1}, 1}) {
  Configuration config;
  config.stamp = stamp;
  config.token_base = 1'000'000;
  for (const NodeId id : ids) config.add(member(id));
  return config;
}

inline const std::vector<NodeId> three{n1, n2, n3};

/// The parts of a record that tests vary.
struct Past {
  NodeId self = n1;
  Configuration config = voters(three);
  Term term{1};
  std::optional<NodeId> voted_for{};
  Duration promised{0};
};

inline Record record_of(const Past& past) {
  Record record;
  record.node = {past.self, 1, true};
  record.saves = 10;
  record.cluster = {"pond", cluster};
  record.term = past.term;
  record.voted_for = past.voted_for;
  record.promise_max = past.promised;
  record.config = past.config;
  return record;
}

/// A node that started at `at(0)` and has no leader.
inline Raft node(const Past& past = {}) {
  return Raft{count_start(record_of(past)),
              {.nonce = nonce_of(past.self), .seed = past.self.value},
              at(0ms)};
}

/// The sender of a message, with its term, configuration and counters.
struct Sender {
  NodeId id = n2;
  Term term{1};
  Configuration config = voters(three);
  NodeId to = n1;
  std::uint64_t starts = 1;
  std::uint64_t saves = 10;
};

inline Message message(const Sender& sender, Body body, bool with_config = false) {
  return {.cluster = cluster,
          .from = life(sender.id, sender.starts),
          .to = sender.to,
          .saves = sender.saves,
          .term = sender.term,
          .stamp = sender.config.stamp,
          .config = with_config ? std::optional{sender.config} : std::nullopt,
          .body = std::move(body)};
}

inline Event heartbeat(const Sender& sender, Round round = Round{1}, Duration promise = 1s) {
  return Received{message(sender, Heartbeat{round, promise, {}})};
}

inline Event request_vote(const Sender& sender, std::optional<Release> release = {}) {
  return Received{message(sender, VoteRequest{false, sender.term, Round{1}, 1s, release})};
}

inline Event request_pre_vote(const Sender& sender, std::optional<Release> release = {}) {
  const Term asked{sender.term.value + 1};
  return Received{message(sender, VoteRequest{true, asked, Round{1}, 1s, release})};
}

inline Event released(const Release& release, const Sender& carrier) {
  return Received{message(carrier, release)};
}

/// All messages of the type `Kind` that a step sent.
template <class Kind>
std::vector<Kind> sent(const Effects& effects) {
  std::vector<Kind> found;
  for (const Message& it : effects.send) {
    if (const auto* body = std::get_if<Kind>(&it.body)) found.push_back(*body);
  }
  return found;
}

/// The message of the type `Kind` that a step sent, or none unless there is exactly one.
template <class Kind>
std::optional<Kind> reply_in(const Effects& effects) {
  const auto all = sent<Kind>(effects);
  return all.size() == 1 ? std::optional{all.front()} : std::nullopt;
}

inline std::optional<Ballot> ballot_in(const Effects& effects) {
  const auto reply = reply_in<VoteReply>(effects);
  return reply ? std::optional{reply->ballot} : std::nullopt;
}

inline std::optional<Outcome> outcome_in(const Effects& effects) {
  return effects.answers.size() == 1 ? std::optional{effects.answers.front().outcome}
                                     : std::nullopt;
}

inline bool has_trace(const Effects& effects, TraceKind kind) {
  return std::ranges::find(effects.trace, kind, &Trace::kind) != effects.trace.end();
}

template <class Kind>
bool is(const Raft& raft) {
  return std::holds_alternative<Kind>(raft.role());
}

/// Advances time until the node requests pre-votes, or becomes leader if it is the only voter.
/// Returns that time.
inline Instant wait_until_it_asks(Raft& raft, Instant now) {
  Effects effects = raft.step(now, Tick{});
  while (is<Follower>(raft)) {
    now = effects.wake_at.value();
    effects = raft.step(now, Tick{});
  }
  return now;
}

/// Delivers `candidate`'s vote request to `voter`, and returns the ballot in the reply.
inline std::optional<Ballot> vote_of(Raft& voter, Instant now, const Sender& candidate) {
  return ballot_in(voter.step(now, request_vote(candidate)));
}

/// `id` as a sender that has the same term and configuration as the recipient `raft`.
inline Sender in_sync_with(const Raft& raft, NodeId id) {
  return {
      .id = id, .term = raft.record().term, .config = raft.record().config, .to = raft.self().id};
}

/// Delivers `voter`'s reply to the latest pre-vote or vote request of `raft`.
inline Effects answer_vote(Raft& raft, Instant now, NodeId voter, Ballot ballot = Ballot::granted) {
  const Sender from = in_sync_with(raft, voter);
  if (const auto* asking = std::get_if<PreCandidate>(&raft.role())) {
    return raft.step(
        now, Received{message(from, VoteReply{true, asking->asked, asking->round, ballot})});
  }
  const auto& candidate = std::get<Candidate>(raft.role());
  return raft.step(
      now,
      Received{message(from, VoteReply{false, raft.record().term, candidate.round.id, ballot})});
}

/// Delivers `voter`'s acknowledgement of `round` under the leader's current configuration. `aside`
/// is how long the voter stands aside.
inline Effects acknowledge(Raft& leader, Instant now, NodeId voter, Round round,
                           std::optional<Duration> aside = {}) {
  const Sender from = in_sync_with(leader, voter);
  return leader.step(now, Received{message(from, HeartbeatReply{round, std::nullopt, aside})});
}

/// A refusal of `leader`'s heartbeat by the node `id`, which is in the higher term `term`.
inline Event term_refusal(const Raft& leader, NodeId id, Term term) {
  const Sender from{.id = id, .term = term, .config = leader.record().config};
  return Received{message(from, HeartbeatReply{Round{1}, HeartbeatRefusal::term_is_old})};
}

inline Round round_in(const Effects& effects) { return sent<Heartbeat>(effects).front().round; }

/// Sends the leader's next heartbeat, which `ids` acknowledge immediately. Returns that time.
inline Instant run_round(Raft& raft, const std::vector<NodeId>& ids) {
  const Instant now = raft.leader()->heartbeat_at;
  const Effects effects = raft.step(now, Tick{});
  for (const NodeId id : ids) static_cast<void>(acknowledge(raft, now, id, round_in(effects)));
  return now;
}

/// A node and the current time. leader() returns a node that has just been elected.
struct Elected {
  Raft raft;
  Instant now;
};
inline Elected leader(const Past& past = {}) {
  Raft raft = node(past);
  const Instant now = wait_until_it_asks(raft, at(0ms));
  for (const Member& it : past.config.members) {
    if (it.id != past.self && !is<Leader>(raft)) {
      static_cast<void>(answer_vote(raft, now, it.id));
      if (is<Candidate>(raft)) static_cast<void>(answer_vote(raft, now, it.id));
    }
  }
  return {std::move(raft), now};
}

/// A node that has just started to campaign, after n2 granted its pre-vote.
inline Elected campaigning_node(const Past& past = {}) {
  Raft raft = node(past);
  const Instant now = wait_until_it_asks(raft, at(0ms));
  static_cast<void>(answer_vote(raft, now, n2));
  return {std::move(raft), now};
}

/// A leader whose configuration every other voter has acknowledged.
inline Elected settled_leader(const Past& past = {}) {
  Elected elected = leader(past);
  const Instant beat = std::get<Leader>(elected.raft.role()).heartbeat_at;
  const Effects effects = elected.raft.step(beat, Tick{});
  elected.now = beat;
  if (sent<Heartbeat>(effects).empty()) return elected;
  for (const Member& it : past.config.members) {
    if (it.id != past.self)
      static_cast<void>(acknowledge(elected.raft, beat, it.id, round_in(effects)));
  }
  return elected;
}

}  // namespace duckduckgoose::test
