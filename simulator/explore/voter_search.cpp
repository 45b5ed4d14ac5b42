#include "explore/voter_search.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "explore/holder_prints.hpp"

namespace duckduckgoose::sim {

namespace {

constexpr Instant voters_begin{std::chrono::seconds{60}};
constexpr Term voters_term{1};

}  // namespace

const std::vector<VoterWorld>& voter_worlds() {
  static const std::vector<VoterWorld> worlds{
      {.name = "names_voters", .limits = {.time = 3, .rounds = 3, .changes = 2}},
      {.name = "names_voters_shorter",
       .limits = {.time = 2, .rounds = 2, .changes = 2, .delays = 1},
       .was_longer = true},
      {.name = "names_voters_calm",
       .limits = {.time = 5, .rounds = 2, .changes = 2},
       .steps_of_promise = 5,
       .calms_down = true},
  };
  return worlds;
}

/// Initially, all nodes have acknowledged a heartbeat that was not cautious, and only n2 has
/// acknowledged the next heartbeat.
VoterSearch::VoterSearch(const VoterWorld& world) : world_(world) {
  const Duration caution = names::grant_length(holder_promise) + names::vip_linger_max;
  const Instant start =
      voters_begin - (world.calms_down ? caution - holder_promise / 2 : Duration{0});
  State first{.now = start,
              .limit = {start, holder_promise, {.end = start}},
              .voters = {Nodes{"0111"}},
              .left = world.limits};
  send(first, Nodes{}.set(), holder_promise * (world.was_longer ? 2 : 1));
  if (world.calms_down) first.limit.require_caution(start, holder_promise);
  first.now = voters_begin;
  delayed_ = send(first, Nodes{"0010"}, holder_promise);
  step(first);
  add(std::move(first), {});
}

void VoterSearch::run(std::size_t states_max) {
  while (!open_.empty() && states() < states_max && !violation_) {
    go_on_from(open_.front());
    open_.pop_front();
  }
}

/// The goose can stall, so time can pass and grants can be made without a step of its core.
void VoterSearch::go_on_from(const State& state) {
  using Kind = Move::Kind;
  if (state.left.time > 0) try_move(state, Kind::time);
  if (state.now >= lease_end(state)) return;
  try_move(state, Kind::step);
  try_move(state, Kind::grant);
  if (!world_.calms_down) try_move(state, Kind::want_vip);
  for (std::size_t bits = 0; bits < 1U << nodes; bits += 2) {  // the sets without the goose
    const Nodes whom{bits};
    if (state.left.rounds > 0) try_move(state, Kind::round, whom);
    if (whom.count() != 1) continue;
    if (may_change(state, state.voters.back() ^ whom)) try_move(state, Kind::change, whom);
    if (state.left.delays == 0) continue;
    try_move(state, Kind::late, whom);
    try_move(state, Kind::overtaken, whom);
  }
}

void VoterSearch::try_move(State state, Move::Kind kind, Nodes whom) {
  if (violation_) return;
  switch (kind) {
    case Move::Kind::time:
      --state.left.time;
      state.now += holder_promise / world_.steps_of_promise;
      break;
    case Move::Kind::step:
      step(state);
      break;
    case Move::Kind::grant:
      grant(state);
      break;
    case Move::Kind::want_vip:
      state.wants_vip = true;
      state.limit.require_caution(state.now, holder_promise);
      break;
    case Move::Kind::round:
      --state.left.rounds;
      send(state, whom, holder_promise);
      break;
    case Move::Kind::change:
      --state.left.changes;
      state.voters.push_back(state.voters.back() ^ whom);
      state.all.front().acknowledged = ++state.all.front().version;
      step(state);
      break;
    case Move::Kind::overtaken:
      for (std::size_t i = 0; i < nodes; ++i) {
        if (whom[i]) state.all.at(i).version = state.all.front().version;
      }
      [[fallthrough]];
    case Move::Kind::late:
      --state.left.delays;
      receive(state, whom, delayed_);
      break;
  }
  const Move move{kind, static_cast<std::uint8_t>(whom.to_ulong()), state.index};
  add(std::move(state), move);
}

VoterSearch::Beat VoterSearch::send(State& state, Nodes to, Duration promise) {
  Node& goose = state.all.front();
  const Beat beat{Round{++state.round.value}, state.now, promise,
                  state.limit.is_cautious(state.now), goose.version};
  goose.deadline = std::max(goose.deadline, state.now + minus_clock_drift(promise));
  goose.heard = state.now;
  receive(state, to, beat);
  return beat;
}

/// A reply acknowledges the node's configuration, which can be newer than the heartbeat's.
void VoterSearch::receive(State& state, Nodes to, const Beat& beat) {
  for (std::size_t i = 1; i < nodes; ++i) {
    if (!to[i]) continue;
    Node& node = state.all.at(i);
    node.witness.on_heartbeat(voters_term, beat.round, beat.cautious, state.now + beat.promise,
                              beat.version < node.version);
    node.acknowledged = node.version = std::max(node.version, beat.version);
    node.deadline = std::max(node.deadline, beat.sent + minus_clock_drift(beat.promise));
    node.heard = std::max(node.heard, beat.sent);
  }
  step(state);
  grant(state);
}

void VoterSearch::step(State& state) {
  state.told = std::max(state.told, lease_end(state));
  state.all.front().witness.on_leading(state.now, holder_promise, voters_term,
                                       state.limit.is_cautious(state.now), lease_end(state));
}

void VoterSearch::grant(State& state) {
  if (!is_in_force(state)) return;
  state.limit.update_lease(state.now,
                           {.lease_end = lease_end(state),
                            .confirmed_at = reached(state, state.voters.back(), &Node::heard)});
  const Instant end = state.now + state.limit.grant_duration(state.now, holder_promise);
  state.grants_end = std::max(state.grants_end, end);
  if (!state.wants_vip) return;
  state.limit.require_caution(state.now, holder_promise);
  if (state.limit.has_warned()) state.vip_end = end + names::vip_linger_max;
}

/// The latest instant that `time` has reached on a majority of `voters` (rule 5).
Instant VoterSearch::reached(const State& state, Nodes voters, Instant Node::* time) {
  if (voters.count() == 1) return state.all.front().*time;
  std::array<Instant, nodes> others{};
  for (std::size_t i = 1; i < nodes; ++i) {
    if (voters[i]) others.at(i) = state.all.at(i).*time;
  }
  std::ranges::sort(others, std::greater{});
  return others.at(majority_of(voters.count()) - 2);
}

Instant VoterSearch::lease_end(const State& state) {
  return reached(state, state.voters.back(), &Node::deadline);
}

bool VoterSearch::is_in_force(const State& state) {
  Nodes current;
  for (std::size_t i = 0; i < nodes; ++i) {
    current[i] = state.all.at(i).acknowledged == state.all.front().version;
  }
  return (current & state.voters.back()).count() >= majority_of(state.voters.back().count());
}

/// The conditions (a) to (d) of rule 7.
bool VoterSearch::may_change(const State& state, Nodes next) {
  return state.left.changes > 0 && is_in_force(state) &&
         reached(state, next, &Node::deadline) > state.now &&
         state.told <= std::min(lease_end(state), state.now + minus_clock_drift(holder_promise));
}

void VoterSearch::add(State state, Move move) {
  const VoterTally& left = state.left;
  Hasher print;
  print.add(state.limit, state.told, state.wants_vip, state.grants_end, state.vip_end, left.time,
            left.rounds, left.changes, left.delays);
  for (const Nodes voters : state.voters) print.add(voters.to_ulong());
  for (const Node& it : state.all) {
    print.add(it.witness, it.version, it.acknowledged, it.deadline, it.heard);
  }
  state.index = static_cast<std::uint32_t>(states());
  if (!seen_.add(print.value(), state.index)) return;
  moves_.push_back(move);
  check(state);
  open_.push_back(std::move(state));
}

/// A release can free the voters at any time. A majority of any configuration can then elect one of
/// its members, unless a node in that majority has a newer configuration.
void VoterSearch::check(const State& state) {
  for (std::size_t version = 0; version < state.voters.size(); ++version) {
    Nodes willing = state.voters[version];
    const std::size_t quorum = majority_of(willing.count());
    for (std::size_t i = 0; i < nodes; ++i) {
      if (state.all.at(i).version > version) willing.reset(i);
    }
    for (std::size_t bits = 0; bits < 1U << nodes; ++bits) {
      const Nodes electors{bits};
      if ((electors & willing) != electors || electors.count() != quorum) continue;
      for (std::size_t winner = 0; winner < nodes && !violation_; ++winner) {
        if (electors[winner]) check_election(state, electors, winner);
      }
    }
  }
}

void VoterSearch::check_election(const State& state, Nodes electors, std::size_t winner) {
  constexpr Term term{voters_term.value + 1};
  const Instant now = state.now;
  names::GrantHistory witness = state.all.at(winner).witness;
  std::vector<NodeId> ids;
  ids.reserve(nodes);
  for (std::size_t i = 0; i < nodes; ++i) {
    if (!electors[i]) continue;
    ids.push_back(NodeId{i});
    if (i == winner) continue;
    const auto left = state.all.at(i).witness.grants_left(now, holder_promise);
    witness.on_elector(now, term, NodeId{i}, left);
  }
  const names::EarlierGrants earlier{
      .end = witness.grants_end(now, holder_promise, term, ids, NodeId{winner})};
  const Instant free_at = names::earliest_grant_at(now, holder_promise, earlier);
  const bool is_late = names::GrantLimit{now, holder_promise, earlier}.might_linger(free_at);
  const bool overlaps = free_at < state.grants_end;
  if (!overlaps && (is_late || free_at >= state.vip_end)) return;
  violation_ = Violation{overlaps ? "one holder" : "vip",
                         "if" + text_of(electors) + " elect n" + std::to_string(winner + 1) +
                             ", it gives the " + (overlaps ? "name" : "virtual IP") + " away early",
                         TrueTime{now - voters_begin}};
}

std::vector<VoterSearch::Move> VoterSearch::path_to_last() const {
  std::vector<Move> path;
  for (std::size_t index = states() - 1; index != 0; index = moves_[index].parent) {
    path.push_back(moves_[index]);
  }
  std::ranges::reverse(path);
  return path;
}

std::string VoterSearch::story() const {
  std::string text;
  for (const Move move : path_to_last()) text.append("  ").append(text_of(move)).append("\n");
  return text;
}

std::string VoterSearch::text_of(Nodes set) {
  std::string text;
  for (std::size_t i = 0; i < nodes; ++i) {
    if (set[i]) text.append(" n").append(std::to_string(i + 1));
  }
  return set.none() ? " nobody" : text;
}

std::string VoterSearch::text_of(Move move) {
  const std::string whom = text_of(Nodes{move.whom});
  switch (move.kind) {
    case Move::Kind::time:
      return "a step of time passes";
    case Move::Kind::step:
      return "the core of the goose takes a step";
    case Move::Kind::grant:
      return "the goose renews a grant";
    case Move::Kind::want_vip:
      return "a runner asks for an unguarded virtual IP";
    case Move::Kind::round:
      return "a heartbeat reaches" + whom;
    case Move::Kind::change:
      return "the goose adds or removes the voter" + whom;
    case Move::Kind::late:
      return "an old heartbeat reaches" + whom;
    case Move::Kind::overtaken:
      return "the newest configuration and then an old heartbeat reach" + whom;
  }
  std::unreachable();
}

}  // namespace duckduckgoose::sim
