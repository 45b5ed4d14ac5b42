#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "raft/raft.hpp"

/// Leadership: rounds, the lease, configuration changes and handovers (rules 5, 7 and 8).
namespace duckduckgoose {

namespace {

Leader::Progress& progress_of(Leader& leader, NodeId id) {
  const auto known = std::ranges::find(leader.progress, id, &Leader::Progress::id);
  return known != leader.progress.end() ? *known : leader.progress.emplace_back(id);
}

bool is_in_range(const ChangeSettings& settings) {
  if (settings.promise && (*settings.promise < promise_min || *settings.promise > promise_max))
    return false;
  if (!settings.limits) return true;
  const int voters = settings.limits->voters;
  return voters >= 1 && voters % 2 == 1 && voters <= static_cast<int>(Configuration::members_max);
}

}  // namespace

const Leader::Progress* Leader::find(NodeId id) const {
  const auto known = std::ranges::find(progress, id, &Progress::id);
  return known != progress.end() ? &*known : nullptr;
}

void Raft::become_leader() {
  auto& won = std::get<Candidate>(role_);
  vote_latency_ = now_ - won.round.sent_at;
  Leader leader{.tenure = {self_, record_.term, record_.config.token(record_.term)},
                .cause = std::move(won.cause),
                .since = now_};
  leader.cause.electors = won.granted_by;
  leader.lease.on_sent(won.round);
  for (const NodeId voter : won.granted_by) {  // a vote is the first acknowledgement
    leader.lease.on_acknowledged(voter, won.round.id);
    progress_of(leader, voter).heard_at = won.round.sent_at;
  }
  if (leader.lease.expires_at(record_.config, self_.id) <= now_) {
    won.cause = std::move(leader.cause);
    lose_election();
    return;
  }
  role_ = std::move(leader);
  trace(TraceKind::leads).cause = leadership().cause;
  // The lease is based on votes that the voters have already saved, so this node can announce its
  // leadership before saving the configuration under its own term. That save would take as long as
  // the election. There are two exceptions. (1) A configuration from term 0 means that the cluster
  // has never had a leader, and nodes are allowed to leave such a cluster. (2) With two voters n1
  // and n2, n2 might leave after its first heartbeat, and n1 can then drop it only if n2 has
  // already acknowledged a configuration from n1's term.
  const bool nobody_led = record_.config.stamp.term == Term{};
  const bool is_even = record_.config.members.size() % 2 == 0;
  if (nobody_led || is_even || record_.config.has_single_voter()) claim_configuration();
  send_round();
}

/// Sends every round but the first one, which become_leader() sends.
void Raft::send_next_round() {
  claim_configuration();
  send_round();
}

/// Stamps the configuration with the leader's own term. Any voter that acknowledges this stamp has
/// adopted that term, so once a majority has done so, no earlier leader can change the
/// configuration (OPODIS 2021, section 5).
void Raft::claim_configuration() {
  if (has_claimed_configuration()) return;
  auto& leader = std::get<Leader>(role_);
  leader.inherited_stamp = record_.config.stamp;
  leader.notice_at = now_;
  record_.config.stamp = {record_.term, record_.config.stamp.version + 1};
}

void Raft::send_round() {
  auto& leader = std::get<Leader>(role_);
  const SentRound round{new_round(), now_, record_.config.promise};
  const std::vector<NodeId> to = heartbeat_targets();
  std::erase_if(leader.progress, [&](const Leader::Progress& it) {
    if (it.id == self_.id || std::ranges::binary_search(to, it.id)) return false;
    leader.lease.forget(it.id);
    return true;
  });
  leader.lease.on_sent(round);
  leader.lease.on_acknowledged(self_.id, round.id);
  // While the promise is being raised, say from 1 s to 10 s, the lease is still based on 1 s
  // rounds. Keep the faster heartbeat rate until the longer promise is in force.
  const auto& undo_config = leader.change ? leader.change->undo_config : std::nullopt;
  const Duration pace = std::min(round.promise, undo_config ? undo_config->promise : round.promise);
  leader.last_round_at = now_;
  leader.heartbeat_at = now_ + pace / heartbeats_per_promise;
  raise_promise_max(round.promise);
  for (const NodeId id : to) {
    const auto* known = leader.find(id);
    const bool up_to_date = known != nullptr && known->acked_stamp == record_.config.stamp;
    send(id, Heartbeat{round.id, round.promise, leader.cause}, !up_to_date);
  }
  if (now_ >= leader.notice_at) {
    leader.notice_at = now_ + record_.config.promise;
    send_notice();
  }
  renew_self_promise();
  complete_requests();
}

void Raft::receive(const Message& message, const HeartbeatReply& reply) {
  adopt_term_of(message);
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || reply.refused || message.term != leader->tenure.term) return;
  const auto stamp = leader->lease.on_acknowledged(message.from.id, reply.round);
  if (!stamp) return;
  Leader::Progress& progress = progress_of(*leader, message.from.id);
  if (*stamp >= progress.heard_at) progress.aside_until = now_ + reply.aside.value_or(Duration{0});
  progress.heard_at = std::max(progress.heard_at, *stamp);
  progress.acked_stamp = std::max(progress.acked_stamp, std::optional{message.stamp});
  renew_self_promise();
  complete_requests();
}

void Raft::renew_self_promise() {
  const Instant end = *lease_end();
  promises_.give(self_, record_.term, end, now_);
  // A late acknowledgement of a round with a longer promise can extend the lease beyond the saved
  // promise.
  raise_promise_max(end - now_);
}

void Raft::complete_requests() {
  auto& leader = std::get<Leader>(role_);
  if (leader.change && has_majority_acknowledged(leader)) {
    trace(TraceKind::change_in_force).stamp = record_.config.stamp;
    effects_.answers.push_back({leader.change->ticket, Outcome::in_force, {}});
    leader.change.reset();
    // A dropped voter no longer receives heartbeats, so it learns of the change from a notice.
    leader.notice_at = now_;
  }
  const Instant confirmed_at = leader.lease.confirmed_at(record_.config, self_.id);
  std::erase_if(leader.confirms, [&](const Leader::PendingConfirm& it) {
    if (it.requested_at > confirmed_at) return false;
    effects_.answers.push_back({it.ticket, Outcome::in_force, {}});
    return true;
  });
  if (!leader.confirms.empty()) expedite_next_round();
}

void Raft::expedite_next_round() {
  auto& leader = std::get<Leader>(role_);
  // Limit the rate of rounds. The lease remembers only a fixed number of them, and a distant
  // voter's acknowledgement must arrive before its round is discarded.
  const Instant soonest =
      leader.last_round_at + record_.config.promise / static_cast<int>(Lease::rounds_max);
  leader.heartbeat_at = std::min(leader.heartbeat_at, soonest);
  if (now_ >= leader.heartbeat_at && now_ > leader.last_round_at) send_next_round();
}

void Raft::on(const ChangeRequest& request) {
  const auto* leader = std::get_if<Leader>(&role_);
  const auto answer = [&](Outcome outcome, std::vector<NodeId> silent = {}) {
    effects_.answers.push_back({request.ticket, outcome, std::move(silent)});
  };
  if (leader == nullptr) return answer(Outcome::not_leader);
  if (leader->drain) return answer(Outcome::draining);
  const auto next = edited_config(*leader, request.edit);
  if (!next) return answer(next.error());
  const bool is_undo = std::holds_alternative<Undo>(request.edit);
  if (!is_undo) {
    const bool has_claimed = has_claimed_configuration();
    if (!has_claimed) expedite_next_round();
    if (leader->change || !has_claimed) return answer(Outcome::change_in_flight);
    if (!has_majority_acknowledged(*leader)) {
      return answer(Outcome::voters_silent, voters_behind(*leader));
    }
  }
  const bool changes =
      *next != record_.config || std::holds_alternative<RenewVersion>(request.edit);
  if (!changes) return answer(Outcome::in_force);
  const bool moves_voters = !is_undo && next->members.size() != record_.config.members.size();
  // This node has granted holds and told its keeper when the lease expires. `told` is the latest of
  // those deadlines, and no other node is allowed to become the leader before then. A majority of
  // the new voters overlaps every majority of the current ones, but not every majority of earlier
  // ones. A majority of the current voters must therefore be bound until `told`. A majority of the
  // new voters must also be able to promise until `told`. Otherwise the next change, which restores
  // an odd number of voters, would have to wait. Rule 7 has an example.
  const Instant told = now_ + promises_.time_left(now_);
  const bool has_promised_longer =
      told > std::min(*lease_end(), now_ + minus_clock_drift(next->promise));
  if (leader->lease.expires_at(*next, self_.id) <= now_ || (moves_voters && has_promised_longer)) {
    return answer(Outcome::lease_would_end,
                  silent_voters(*leader, now_ - minus_clock_drift(record_.config.promise)));
  }
  begin_change(request.ticket, *next, is_undo);
}

std::expected<Configuration, Outcome> Raft::edited_config(const Leader& leader,
                                                          const Edit& edit) const {
  Configuration next = record_.config;
  if (const auto* add = std::get_if<AddVoter>(&edit)) {
    if (next.removed_by(add->member.id)) return std::unexpected(Outcome::unknown_node);
    if (next.members.size() == Configuration::members_max)
      return std::unexpected(Outcome::out_of_range);
    if (!next.has(add->member.id)) next.add(add->member);
  } else if (const auto* drop = std::get_if<DropVoter>(&edit)) {
    if (drop->id == self_.id) return std::unexpected(Outcome::is_leader);
    if (!next.has(drop->id)) return std::unexpected(Outcome::unknown_node);
    next.drop(drop->id);
    if (drop->removed) next.mark_removed(drop->id, *drop->removed);
  } else if (const auto* bar = std::get_if<BarNode>(&edit)) {
    if (next.has(bar->id)) return std::unexpected(Outcome::out_of_range);
    if (!next.removed_by(bar->id)) next.mark_removed(bar->id, bar->by);
  } else if (const auto* moved = std::get_if<SetAddress>(&edit)) {
    const auto member = std::ranges::find(next.members, moved->id, &Member::id);
    if (member == next.members.end()) return std::unexpected(Outcome::unknown_node);
    member->address = moved->address;
  } else if (const auto* let = std::get_if<SetMayLead>(&edit)) {
    if (let->id == self_.id && !let->may_lead) return std::unexpected(Outcome::is_leader);
    const auto member = std::ranges::find(next.members, let->id, &Member::id);
    if (member == next.members.end()) return std::unexpected(Outcome::unknown_node);
    member->may_lead = let->may_lead;
  } else if (const auto* settings = std::get_if<ChangeSettings>(&edit)) {
    if (!is_in_range(*settings)) return std::unexpected(Outcome::out_of_range);
    next.promise = settings->promise.value_or(next.promise);
    next.limits = settings->limits.value_or(next.limits);
  } else if (const auto* disabled = std::get_if<SetDisabled>(&edit)) {
    if (disabled->names.size() > Configuration::disabled_max)
      return std::unexpected(Outcome::out_of_range);
    next.disabled = disabled->names;
  } else if (std::holds_alternative<Undo>(edit)) {
    if (!leader.change || !leader.change->undo_config)
      return std::unexpected(Outcome::nothing_to_undo);
    next = *leader.change->undo_config;
  }
  return next;
}

void Raft::begin_change(Ticket ticket, Configuration next, bool is_undo) {
  auto& leader = std::get<Leader>(role_);
  if (leader.change)
    effects_.answers.push_back({leader.change->ticket, Outcome::leadership_lost, {}});
  leader.change = Leader::Change{ticket, is_undo ? std::nullopt : std::optional{record_.config}};
  leader.inherited_stamp.reset();
  next.stamp = {record_.term, record_.config.stamp.version + 1};
  record_.config = std::move(next);
  trace(TraceKind::config_changed).stamp = record_.config.stamp;
  leader.notice_at = now_;
  send_round();
}

void Raft::on(const ConfirmRequest& confirm) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->confirms.size() == confirms_max) {
    const Outcome why = leader == nullptr ? Outcome::not_leader : Outcome::too_many;
    effects_.answers.push_back({confirm.ticket, why, {}});
    return;
  }
  leader->confirms.push_back({confirm.ticket, now_});
  complete_requests();
}

void Raft::on(const Hold& hold) {
  const Leader* const it = leader();
  effects_.held_until = now_;
  if (it == nullptr || it->drain) return;
  effects_.held_until = std::min(now_ + hold.wanted, *lease_end());
  held_until_ = std::max(held_until_, *effects_.held_until);
  raise_promise_max(record_.config.promise);
}

void Raft::on(const WorkBegan& /*began*/) {
  ensure(!is_work_running_);
  is_work_running_ = true;
  raise_promise_max(record_.config.promise);
}

/// If the cleanup failed, the next leader must not take over any sooner than it would without a
/// Release.
void Raft::on(const WorkEnded& ended) {
  is_work_running_ = false;
  if (ended.ok) return;
  held_until_ = std::max(held_until_, now_ + promises_.time_left(now_));
  raise_promise_max(record_.config.promise);
}

void Raft::on(const StandAside& aside) {
  aside_until_ = aside.until;
  if (now_ >= aside_until_) return retry_soon();
  if (std::holds_alternative<Candidate>(role_)) lose_election();
  if (std::holds_alternative<PreCandidate>(role_)) {
    become_follower(std::nullopt, leadership().cause, now_ + record_.config.promise + jitter_);
  }
}

void Raft::on(const DrainRequest& drain) {
  auto* leader = std::get_if<Leader>(&role_);
  std::optional<Outcome> refused;
  if (leader == nullptr) {
    refused = Outcome::not_leader;
  } else if (leader->drain) {
    refused = Outcome::draining;
  } else if (drain.successor && !can_take_over(*leader, *drain.successor)) {
    refused = is_other_eligible(*drain.successor) ? Outcome::voters_silent : Outcome::unknown_node;
  } else if (now_ >= aside_until_ && !best_successor(*leader)) {
    refused = Outcome::no_successor;
  }
  if (refused) {
    effects_.answers.push_back({drain.ticket, *refused, {}});
    return;
  }
  leader->drain = drain;
  trace(TraceKind::drains, drain.successor);
}

void Raft::stop_leading(const Cause& cause) {
  auto& leader = std::get<Leader>(role_);
  const auto leadership_lost = [&](Ticket ticket) {
    effects_.answers.push_back({ticket, Outcome::leadership_lost, {}});
  };
  if (leader.change) leadership_lost(leader.change->ticket);
  for (const Leader::PendingConfirm& it : leader.confirms) leadership_lost(it.ticket);
  if (leader.drain) leadership_lost(leader.drain->ticket);
  released_term_ = leader.tenure.term;
  become_follower(std::nullopt, cause, now_ + prng_.up_to(jitter_max()));
  send_notice();
}

void Raft::release_when_free() {
  if (is_work_running_ || held_until_ > now_) return;
  if (pending_release_)
    send_release(*std::exchange(pending_release_, std::nullopt), heartbeat_targets());
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !leader->drain) return;
  const DrainRequest drain = *std::exchange(leader->drain, std::nullopt);
  const auto successor = drain.successor && can_take_over(*leader, *drain.successor)
                             ? drain.successor
                             : best_successor(*leader);
  const Release release{self_, record_.term, drain.reason, successor};
  const std::vector<NodeId> to = heartbeat_targets();
  stop_leading({.code = CauseCode::handover, .previous = self_.id, .release = drain.reason});
  effects_.answers.push_back({drain.ticket, Outcome::in_force, {}});
  // Let the other voters campaign first, or this node could be re-elected immediately.
  std::get<Follower>(role_).campaign_at = now_ + record_.config.promise + jitter_;
  send_release(release, to);
  trace(TraceKind::released, successor);
}

/// Sends a Release to the nodes in `to`. The successor is sent its copy first.
void Raft::send_release(const Release& release, std::vector<NodeId> to) {
  releases_.accept(release);
  promises_.release(self_, release.term);
  const auto first = std::ranges::find(to, release.successor);
  if (first != to.end()) std::rotate(to.begin(), first, first + 1);
  for (const NodeId id : to) send(id, release);
}

/// A voter that is being dropped keeps receiving heartbeats until the change is in force. If the
/// change is undone, the lease depends on that voter again and must still be valid.
std::vector<NodeId> Raft::heartbeat_targets() const {
  std::vector<NodeId> to;
  const auto is_there = [&](NodeId id) { return std::ranges::find(to, id) != to.end(); };
  const auto add_voters = [&](const Configuration& config) {
    for (const Member& member : config.members) {
      if (member.id != self_.id && !is_there(member.id)) to.push_back(member.id);
    }
  };
  add_voters(record_.config);
  const Leader* const it = leader();
  if (it != nullptr && it->change && it->change->undo_config) add_voters(*it->change->undo_config);
  const std::size_t all = to.size() + heartbeat_observers_max;
  const auto add_observer = [&](NodeId id) {
    const bool is_observer = !is_there(id) && !record_.config.removed_by(id);
    if (is_observer && to.size() < all) to.push_back(id);
  };
  const auto id_of = [](const LinkedPeer& it) { return it.who.id; };
  for (const NodeId id : preferred_) {
    if (std::ranges::binary_search(links_, id, {}, id_of)) add_observer(id);
  }
  for (const LinkedPeer& link : links_) add_observer(link.who.id);
  std::ranges::sort(to);
  return to;
}

/// True if `id` can take over. It only needs to have acknowledged the configuration that this
/// leader inherited, because the restamped configuration is sent before the Release on the same
/// connection. If the configuration is lost in transit, the voters refuse the successor's first
/// request. The successor then learns the newer configuration from them and retries.
bool Raft::can_take_over(const Leader& leader, NodeId id) const {
  const auto* progress = leader.find(id);
  if (!is_other_eligible(id) || progress == nullptr || !progress->acked_stamp) return false;
  const ConfigVersion acked_stamp = *progress->acked_stamp;
  return (acked_stamp == record_.config.stamp || acked_stamp == leader.inherited_stamp) &&
         now_ - progress->heard_at < record_.config.promise && now_ >= progress->aside_until;
}

bool Raft::is_other_eligible(NodeId id) const {
  return id != self_.id && record_.config.may_lead(id);
}

std::optional<NodeId> Raft::best_successor(const Leader& leader) const {
  const Leader::Progress* best = nullptr;
  const auto place = [&](const Leader::Progress& it) {
    return std::pair{-rank(it.id), it.heard_at};
  };
  for (const Leader::Progress& it : leader.progress) {
    if (can_take_over(leader, it.id) && (best == nullptr || place(it) > place(*best))) best = &it;
  }
  return best == nullptr ? std::nullopt : std::optional{best->id};
}

bool Raft::configuration_is_in_force() const {
  const Leader* const it = leader();
  return it != nullptr && has_claimed_configuration() && has_majority_acknowledged(*it);
}

bool Raft::has_majority_acknowledged(const Leader& leader) const {
  return voters_behind(leader).size() + majority_of(record_.config.members.size()) <=
         record_.config.members.size();
}

template <class Predicate>
std::vector<NodeId> Raft::voters_failing(const Leader& leader, Predicate predicate) const {
  std::vector<NodeId> others;
  for (const Member& member : record_.config.members) {
    const auto* progress = leader.find(member.id);
    const bool is_one = member.id != self_.id && (progress == nullptr || !predicate(*progress));
    if (is_one) others.push_back(member.id);
  }
  return others;
}

std::vector<NodeId> Raft::voters_behind(const Leader& leader) const {
  return voters_failing(leader,
                        [&](const auto& it) { return it.acked_stamp == record_.config.stamp; });
}

std::vector<NodeId> Raft::silent_voters(const Leader& leader, Instant since) const {
  return voters_failing(leader, [&](const auto& it) { return it.heard_at > since; });
}

}  // namespace duckduckgoose
