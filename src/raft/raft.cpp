#include "raft/raft.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"

namespace duckduckgoose {

namespace {

/// The base for this incarnation's round ids. Ids are never reused, even after a restart, so that a
/// late acknowledgement of an earlier incarnation's round is ignored. The upper bits therefore hold
/// the start count. All ids stay below 2^53.
std::uint64_t first_round(std::uint64_t starts) {
  constexpr unsigned starts_bits = 16;
  constexpr unsigned counter_bits = 36;
  return (starts % (std::uint64_t{1} << starts_bits)) << counter_bits;
}

}  // namespace

Raft::Raft(Record record, const Options& options, Instant now)
    : record_(std::move(record)),
      self_{record_.node.id, record_.starts, options.nonce},
      prng_(options.seed),
      short_delay_max_(options.short_delay_max),
      election_stretch_max_(options.election_stretch_max),
      observer_only_(options.observer_only),
      now_(now),
      may_vote_at_(now + record_.promise_max),
      incarnations_(record_.seen),
      last_round_id_(first_round(record_.starts)),
      aside_until_(now),
      held_until_(now) {
  jitter_ = prng_.up_to(jitter_max());
  const Duration timeout = record_.config.has_single_voter() ? Duration{0} : jitter_;
  role_ = Follower{.heard_at = now, .campaign_at = may_vote_at_ + timeout, .cause = options.cause};
}

Effects Raft::step(Instant now, const Event& event) {
  ensure(now >= now_);
  now_ = now;
  const CriticalFields vitals_before = critical_fields_of(record_);
  const LeaderAndTerm before = leader_and_term();
  expire_lease();  // a late acknowledgement must not renew an expired lease
  std::visit([this](const auto& it) { on(it); }, event);
  release_when_free();
  lower_promise_max();
  Effects effects = std::exchange(effects_, {});
  if (before.own_tenure && leader_and_term().own_tenure != before.own_tenure)
    effects.withdraw = before.own_tenure;
  if (critical_fields_of(record_) != vitals_before) {
    ++record_.saves;
    record_.seen = seen();
    effects.persist = record_;
  }
  for (Message& message : effects.send) message.saves = record_.saves;
  if (effects.notice) effects.notice->saves = record_.saves;
  if (leader_and_term() != before) effects.announce = leadership();
  const bool has_leader = effects.announce && effects.announce->leader;
  // If there is a gap between the released term and this one, another node might have led in
  // between without releasing its lease.
  if (has_leader && effects.announce->term.value != released_term_.value + 1)
    unclean_change_at_ = now_;
  effects.wake_at = wake_at();
  return effects;
}

Raft::LeaderAndTerm Raft::leader_and_term() const {
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    return {.own_tenure = leader->tenure, .leader = self_, .term = leader->tenure.term};
  }
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || !follower->leader) return {};
  return {.own_tenure = {}, .leader = follower->leader, .term = record_.term};
}

Leadership Raft::leadership() const {
  const LeaderAndTerm now = leader_and_term();
  const Cause& cause =
      std::visit([](const auto& role) -> const Cause& { return role.cause; }, role_);
  return {.own_tenure = now.own_tenure,
          .leader = now.leader,
          .term = now.leader ? now.term : record_.term,
          .cause = cause};
}

std::optional<Instant> Raft::lease_end() const {
  const Leader* const it = leader();
  return it == nullptr ? std::nullopt
                       : std::optional{it->lease.expires_at(record_.config, self_.id)};
}

/// A longer promise takes effect once the lease is based on it, and a shorter one once the change
/// is in force.
std::optional<Duration> Raft::lease_promise() const {
  const auto end = lease_end();
  if (!end) return std::nullopt;
  const auto& change = leader()->change;
  if (change && change->undo_config) return change->undo_config->promise;
  const Duration bound = leader()->lease.promise_ending_at(*end).value_or(record_.config.promise);
  return std::min(bound, record_.config.promise);
}

void Raft::expire_lease() {
  if (const auto end = lease_end(); !end || now_ < *end) return;
  const std::size_t voters = record_.config.members.size();
  const auto silent = silent_voters(*leader(), now_ - minus_clock_drift(record_.config.promise));
  trace(TraceKind::lease_expired);
  stop_leading({.code = CauseCode::lost_majority,
                .previous = self_.id,
                .quiet = minus_clock_drift(record_.config.promise),
                .heard = static_cast<std::uint32_t>(voters - silent.size()),
                .of = static_cast<std::uint32_t>(voters)});
  // Heartbeats still in flight will bind voters for another promise period, even though this node
  // is no longer the leader. The Release arrives after them and frees those voters.
  if (voters > 1) pending_release_ = Release{self_, record_.term, ReleaseReason::lease_ran_low, {}};
}

void Raft::on(const Tick& /*tick*/) {
  if (auto* follower = std::get_if<Follower>(&role_)) {
    if (now_ >= follower->campaign_at) pre_campaign();
  } else if (auto* asking = std::get_if<PreCandidate>(&role_)) {
    if (now_ < asking->retry_at) return;
    if (now_ < asking->stale_at) {
      request_votes(*asking);
    } else {
      pre_campaign();
    }
  } else if (auto* candidate = std::get_if<Candidate>(&role_)) {
    if (now_ >= candidate->give_up_at) return lose_election();
    if (now_ >= candidate->retry_at) request_votes(*candidate);
  } else if (now_ >= std::get<Leader>(role_).heartbeat_at) {
    send_next_round();
  }
}

void Raft::on(const Received& received) {
  const Message& message = received.message;
  if (const auto* rejected = std::get_if<Rejected>(&message.body)) {
    if (message.to != self_.id) return;
    trace(TraceKind::was_refused, message.from.id).refusal = rejected->refusal;
    if (!message.config || message.config->stamp <= record_.config.stamp || refusal_for(message))
      return;
    // This node might be running on an old copy of its data, from when it was the only voter. If it
    // is leading, a received configuration from its own term can only have come from another leader
    // in the same term.
    if (leader() != nullptr && message.config->stamp.term == record_.term)
      stop_leading({.code = CauseCode::newer_term, .previous = self_.id});
    install_config(*message.config, message);
    return;
  }
  if (const auto why = refusal_for(message)) {
    refuse(message.from, *why);
    send(message.from.id, Rejected{*why}, true);
    return;
  }
  if (const auto* release = std::get_if<Release>(&message.body)) {
    if (apply_release(*release)) campaign_as_successor(*release);
    return;
  }
  incarnations_.update(message.from, message.saves);
  // Rule 0: first the Release, then the configuration, then the term, then the message itself.
  if (const auto* request = std::get_if<VoteRequest>(&message.body); request && request->release) {
    // The sender is already campaigning, so this node does not start a campaign of its own.
    static_cast<void>(apply_release(*request->release));
  }
  if (message.config) install_config(*message.config, message);
  std::visit([&](const auto& body) { receive(message, body); }, message.body);
}

void Raft::on(const EnrolEvent& enrolled) {
  ensure(record_.is_fresh());
  record_.cluster = enrolled.cluster;
  record_.config = enrolled.config;
  record_.term = std::max(record_.term, enrolled.config.stamp.term);
  trace(TraceKind::config_installed).stamp = record_.config.stamp;
  const bool founds = record_.config.stamp.term == Term{} && may_campaign();
  become_follower(std::nullopt, {}, now_ + (founds ? founder_delay() : prng_.up_to(jitter_max())));
}

void Raft::on(const LinkUp& link) {
  if (const auto why = incarnations_.refusal_for(link.who, link.saves);
      why || link.who.id == self_.id) {
    return refuse(link.who, why.value_or(Refusal::clone));
  }
  incarnations_.update(link.who, link.saves);
  std::erase_if(links_, [&](const LinkedPeer& it) { return it.who.id == link.who.id; });
  const auto place = std::ranges::lower_bound(links_, link.who.id, {},
                                              [](const LinkedPeer& it) { return it.who.id; });
  links_.insert(place, {link.who, {link.who.id, link.address, link.may_lead}});
  const bool is_member = record_.config.has(link.who.id);
  if (leader() != nullptr && !is_member) send(link.who.id, Notice{self_, leadership().cause}, true);
  if (leader() != nullptr && is_member) expedite_next_round();  // its leases might be running out
  if (std::holds_alternative<PreCandidate>(role_) && is_member) retry_soon();
}

void Raft::on(const LinkDown& link) {
  std::erase_if(links_, [&](const LinkedPeer& it) { return it.who.id == link.who; });
  // Forget only this peer rather than all non-voters. A node that was dropped earlier might become
  // a voter again, and its older incarnations must still be refused.
  if (!record_.config.has(link.who)) incarnations_.forget(link.who);
}

void Raft::refuse(Incarnation who, Refusal why) {
  trace(TraceKind::refused, who.id).refusal = why;
  effects_.refused = {who.id, why};
  incarnations_.on_refused(who, why);
}

std::optional<Refusal> Raft::refusal_for(const Message& message) const {
  if (record_.is_fresh() || message.cluster != record_.cluster.id) return Refusal::other_cluster;
  const bool to_all = message.to == NodeId{} && std::holds_alternative<Notice>(message.body);
  if (message.to != self_.id && !to_all) return Refusal::other_node;
  if (message.from.id == self_.id) return Refusal::clone;
  // apply_release() checks the incarnation that the Release names.
  if (std::holds_alternative<Release>(message.body)) return std::nullopt;
  if (const auto why = incarnations_.refusal_for(message.from, message.saves)) return why;
  Term furthest = message.term;
  if (message.config) furthest = std::max(furthest, message.config->stamp.term);
  if (const auto* request = std::get_if<VoteRequest>(&message.body))
    furthest = std::max(furthest, request->asked);
  if (furthest.value > record_.term.value + term_jump_max) return Refusal::term_jump;
  return std::nullopt;
}

/// Returns true if this node should campaign immediately, without a pre-vote.
bool Raft::apply_release(const Release& release) {
  if (release.incarnation.id == self_.id) return false;
  const bool was_promised = promises_.release(release.incarnation, release.highest_term());
  // Accept a Release only for an incarnation that this node has seen itself, because a forged one
  // could name an incarnation that never existed. If n1 accepted a Release for a future incarnation
  // of n2, it would ignore the real n2 from then on.
  if (!was_promised && !incarnations_.is_newest(release.incarnation)) return false;
  if (!releases_.accept(release)) return false;
  trace(TraceKind::received_release, release.incarnation.id);

  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr) {
    if (std::holds_alternative<PreCandidate>(role_)) retry_soon();
    return false;
  }
  const bool chosen = release.successor == self_.id;
  if (!follower->leader) {
    const Duration wait = chosen ? Duration{0} : prng_.up_to(jitter_max());
    follower->campaign_at = std::min(follower->campaign_at, now_ + wait);
  } else if (follower->leader == release.incarnation && release.highest_term() >= record_.term) {
    const Duration turn = campaign_delay_after(release);
    const CauseCode code = release.is_dead() ? CauseCode::proof_of_death : CauseCode::handover;
    released_term_ = record_.term;
    become_follower(std::nullopt,
                    {.code = code, .previous = release.incarnation.id, .release = release.reason},
                    now_ + turn);
    // Only the named successor, or the first in line after a death, saves a round trip by skipping
    // the pre-vote. No voter skips the pre-vote if the Release is for a node outside the
    // configuration, because such a node must not be able to raise the term.
    const bool is_called = (chosen || release.is_dead()) && may_campaign();
    return turn == Duration{0} && is_called && record_.config.has(release.incarnation.id);
  }
  return false;
}

void Raft::install_config(const Configuration& config, const Message& carrier) {
  if (config.stamp <= record_.config.stamp) return;
  // The list of removed nodes is bounded, so a node must remember its own removal by an operator.
  const bool was_removed = record_.config.removed_by(self_.id) == RemovedBy::operator_ &&
                           config.removed.size() == Configuration::removed_max;
  if (was_removed && !config.has(self_.id) && !config.removed_by(self_.id)) return;
  if (leader() != nullptr) {
    // A leader keeps its configuration, unless the message also deposes the leader.
    if (carrier.term <= record_.term || !config.has(carrier.from.id)) return;
    adopt_term(carrier.term, carrier.from.id);
  }
  if (std::holds_alternative<Candidate>(role_))
    lose_election();  // its votes were for the old configuration
  record_.config = config;
  trace(TraceKind::config_installed, carrier.from.id).stamp = config.stamp;
  if (config.stamp.term > record_.term) adopt_term(config.stamp.term, carrier.from.id);
  if (!std::holds_alternative<Follower>(role_))
    become_follower(std::nullopt, leadership().cause, now_);
  retry_soon();
}

void Raft::adopt_term_of(const Message& message) {
  if (message.term > record_.term && record_.config.has(message.from.id))
    adopt_term(message.term, message.from.id);
}

void Raft::adopt_term(Term term, NodeId from) {
  ensure(term > record_.term);
  if (leader() != nullptr) {
    trace(TraceKind::deposed, from);
    stop_leading({.code = CauseCode::newer_term, .previous = self_.id});
  }
  if (std::holds_alternative<Candidate>(role_)) lose_election();
  record_.term = term;
  record_.voted_for.reset();
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr) {
    become_follower(std::nullopt, leadership().cause, now_ + prng_.up_to(short_delay_max_));
  } else if (follower->leader) {
    const bool is_silent = now_ - follower->heard_at >= record_.config.promise;
    become_follower(std::nullopt,
                    is_silent
                        ? campaign_cause()
                        : Cause{.code = CauseCode::newer_term, .previous = follower->leader->id},
                    follower->campaign_at);
  }
}

void Raft::become_follower(std::optional<Incarnation> leader, Cause cause, Instant campaign_at) {
  const auto* follower = std::get_if<Follower>(&role_);
  const bool is_new = follower == nullptr || follower->leader != leader;
  role_ = Follower{
      .leader = leader, .heard_at = now_, .campaign_at = campaign_at, .cause = std::move(cause)};
  if (!is_new) return;
  if (leader) {
    trace(TraceKind::follows, leader->id);
    lost_round_ = {};
    vote_latency_ = {};  // this leader's votes arrived in time
  } else {
    trace(TraceKind::waits);
  }
}

void Raft::lower_promise_max() {
  const Duration present = record_.config.promise;
  const bool may_ask_for_more = std::holds_alternative<Candidate>(role_);
  if (record_.promise_max <= present || may_ask_for_more || now_ < may_vote_at_) return;
  if (promises_.time_left(now_) <= present) record_.promise_max = present;
}

std::optional<Instant> Raft::wake_at() const {
  std::optional<Instant> wake;
  if (const auto* follower = std::get_if<Follower>(&role_)) {
    if (!record_.is_fresh()) wake = follower->campaign_at;
  } else if (const auto* asking = std::get_if<PreCandidate>(&role_)) {
    wake = asking->retry_at;
  } else if (const auto* candidate = std::get_if<Candidate>(&role_)) {
    wake = std::min(candidate->retry_at, candidate->give_up_at);
  } else {
    wake = std::min(std::get<Leader>(role_).heartbeat_at, *lease_end());
  }
  const bool waits_for_hold = !is_work_running_ && held_until_ > now_ &&
                              (pending_release_ || (leader() && leader()->drain));
  if (waits_for_hold) wake = std::min(wake.value_or(held_until_), held_until_);
  return wake;
}

void Raft::send(NodeId to, Body body, bool with_config) {
  effects_.send.push_back({.cluster = record_.cluster.id,
                           .from = self_,
                           .to = to,
                           .saves = 0,  // step() sets it, once it knows whether this step saves
                           .term = record_.term,
                           .stamp = record_.config.stamp,
                           .config = with_config ? std::optional{record_.config} : std::nullopt,
                           .body = std::move(body)});
}

void Raft::send_notice() {
  const Leadership now = leadership();
  const std::vector<NodeId> reached = heartbeat_targets();
  const auto unreached = [&](const LinkedPeer& it) {
    return !std::ranges::binary_search(reached, it.who.id);
  };
  if (std::ranges::none_of(links_, unreached)) return;
  effects_.notice = Message{.cluster = record_.cluster.id,
                            .from = self_,
                            .to = NodeId{},
                            .saves = 0,
                            .term = record_.term,
                            .stamp = record_.config.stamp,
                            .config = record_.config,
                            .body = Notice{now.leader, now.cause}};
}

Trace& Raft::trace(TraceKind kind, std::optional<NodeId> other) {
  return effects_.trace.emplace_back(Trace{.kind = kind, .term = record_.term, .other = other});
}

}  // namespace duckduckgoose
