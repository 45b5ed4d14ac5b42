#include <algorithm>
#include <utility>

#include "raft/election_timing.hpp"
#include "raft/raft.hpp"

/// Voting and campaigning: rules 2, 3, 4 and 6; thesis 3.4, 3.6, 9.6.
namespace duckduckgoose {

namespace {

constexpr int promises_of_observers = 8;

/// True if a request refused for this reason must not raise the voter's term. Such a refusal
/// protects a leader, which a higher term would depose (thesis 4.2.3, 6.4.1). The voter still
/// installs the configuration that the request carries.
bool leaves_term_alone(Ballot ballot) {
  return ballot == Ballot::promised_to_another || ballot == Ballot::restarted ||
         ballot == Ballot::incarnation_was_released;
}

}  // namespace

void Raft::receive(const Message& message, const VoteRequest& request) {
  if (request.asked.value != message.term.value + (request.pre ? 1 : 0)) return;
  const VoterState voter{record_, promises_, releases_, may_vote_at_};
  const Ballot ballot = decide(request, message.from, message.stamp, voter, now_);
  if (!leaves_term_alone(ballot)) adopt_term_of(message);
  if (ballot == Ballot::granted && !request.pre) {
    record_.voted_for = message.from.id;
    promise(message.from, request.asked, request.promise);
    const bool follows_it = leader_and_term().leader == message.from;
    if (!follows_it)
      become_follower(std::nullopt, campaign_cause(), free_to_campaign_at(message.from.id));
  }
  if (request.pre) on_pre_vote_request(message.from.id, request.asked, ballot);
  send(message.from.id, VoteReply{request.pre, request.asked, request.round, ballot},
       message.stamp < record_.config.stamp);
}

/// Yields to each rival only once, because a rival that cannot win never stops asking. A voter that
/// has not asked for a whole promise, or that asks for another term, is a new rival.
void Raft::on_pre_vote_request(NodeId from, Term asked, Ballot ballot) {
  if (!is_other_eligible(from)) return;
  forget_idle_rivals();
  std::erase_if(rivals_, [&](const Rival& it) { return it.id == from && it.asked != asked; });
  const auto known = std::ranges::find(rivals_, from, &Rival::id);
  Rival& rival = known != rivals_.end() ? *known : rivals_.emplace_back(from, asked, now_);
  rival.heard_at = now_;
  if (ballot == Ballot::granted && !std::exchange(rival.was_granted, true)) yield_to(rival);
}

void Raft::forget_idle_rivals() {
  std::erase_if(rivals_,
                [&](const Rival& it) { return now_ - it.heard_at > record_.config.promise; });
}

/// A pre-vote binds nobody, so two nodes can both pass theirs and then split the vote. This node
/// therefore gives the rival time to finish. If both are already asking, the lower-ranked one
/// abandons its round. The time counts from the rival's first request, so a rival that was already
/// asking while the leader was alive does not use up the little time that services have left.
void Raft::yield_to(const Rival& rival) {
  if (!may_campaign()) return;
  if (std::holds_alternative<PreCandidate>(role_) && is_outranked_by(rival.id))
    become_follower(std::nullopt, leadership().cause, now_);
  if (auto* follower = std::get_if<Follower>(&role_)) {
    const Duration wait =
        election::yield_time(record_.config.promise) + election::tie_break_delay(jitter_);
    follower->campaign_at = std::max(follower->campaign_at, rival.since + wait);
  }
}

void Raft::receive(const Message& message, const VoteReply& reply) {
  adopt_term_of(message);
  const NodeId voter = message.from.id;
  if (!record_.config.has(voter)) return;
  const bool is_too_late = reply.round == lost_round_.id && reply.ballot == Ballot::granted;
  if (is_too_late && std::ranges::count(lost_round_voters_, voter) == 0) {
    lost_round_voters_.push_back(voter);
    vote_latency_ = now_ - lost_round_.sent_at;
  }
  if (auto* asking = std::get_if<PreCandidate>(&role_)) {
    if (!reply.pre || reply.round != asking->round || reply.asked != asking->asked) return;
    if (reply.ballot != Ballot::granted) return;
    count_ballot(asking->granted_by, voter);
    if (is_majority(asking->granted_by)) campaign();
  } else if (auto* candidate = std::get_if<Candidate>(&role_)) {
    if (reply.pre || reply.round != candidate->round.id || reply.asked != record_.term) return;
    count_ballot(reply.ballot == Ballot::granted ? candidate->granted_by : candidate->refused_by,
                 voter);
    if (is_majority(candidate->granted_by)) {
      become_leader();
    } else if (!candidate->refused_by.empty() && !can_still_win(*candidate)) {
      lose_election();
    }
  }
}

void Raft::receive(const Message& message, const Heartbeat& heartbeat) {
  adopt_term_of(message);
  HeartbeatReply reply{heartbeat.round, std::nullopt};
  if (releases_.covers(message.from, message.term)) {
    reply.refused = HeartbeatRefusal::incarnation_was_released;
  } else if (message.term < record_.term) {
    reply.refused = HeartbeatRefusal::term_is_old;
  } else if (message.term > record_.term || !record_.config.may_lead(message.from.id)) {
    return;  // this node's configuration does not allow the sender to lead
  } else {
    if (std::holds_alternative<Candidate>(role_)) lose_election();
    promise(message.from, message.term, heartbeat.promise);
    become_follower(message.from, heartbeat.cause, free_to_campaign_at(message.from.id));
    if (observer_only_ && !is_voter()) return;
    // A node that has just restarted cannot campaign yet either (rule 6). The reported wait is
    // capped at one promise period, which is enough because every reply refreshes the value.
    const Instant ready = std::max(aside_until_, may_vote_at_);
    if (now_ < ready) reply.aside = std::min(ready - now_, heartbeat.promise);
  }
  send(message.from.id, reply);
}

void Raft::receive(const Message& message, const Notice& notice) {
  if (is_voter()) return;  // voters learn about the leader from heartbeats
  // A notice that names no leader must not raise this node's term, unless it comes from the node
  // that this node regards as the leader.
  if (!notice.leader && leader_and_term().leader != message.from) return;
  adopt_term_of(message);
  if (message.term < record_.term) return;
  become_follower(notice.leader, notice.cause, now_ + 2 * record_.config.promise);
}

/// Returns false if this node is not allowed to campaign, or not yet. A node that can never
/// campaign sends its configuration to the voters instead.
bool Raft::become_pre_candidate() {
  Cause cause = campaign_cause();
  const bool had_leader = leader_and_term().leader.has_value();
  const Instant free_at =
      std::max(may_vote_at_, promises_.barred_until(self_, now_).value_or(now_));
  if (!may_campaign() || free_at > now_) {
    // Whether or not this node can campaign later, the leader is gone, so stop following it and
    // wait.
    become_follower(std::nullopt, std::move(cause), free_at + jitter_);
    if (may_campaign()) return false;
    // Another node, say n3, might not know yet that it is a voter and can lead. If only witnesses
    // and observers have that configuration, this notice is the only way for n3 to find out,
    // because those nodes never request votes. There can be thousands of observers, so each waits
    // for a random time to leave CPU for the election.
    const Duration promise = record_.config.promise;
    std::get<Follower>(role_).campaign_at =
        now_ + (is_voter() ? promise : prng_.up_to(promises_of_observers * promise));
    if (!is_voter() && had_leader) return false;
    for (const Member& it : record_.config.members) {
      if (it.id != self_.id) send(it.id, Notice{std::nullopt, leadership().cause}, true);
    }
    if (is_voter() || links_.empty()) return false;
    // All the voters that this observer knows of might be gone, while another peer knows the new
    // ones. Omit the configuration, which might have come from an old copy of a voter.
    const LinkedPeer& other = links_[prng_.below(links_.size())];
    send(other.who.id, Notice{std::nullopt, leadership().cause}, false);
    return false;
  }
  // Redraw the jitter for each attempt, or two candidates that drew the same value would collide
  // indefinitely (thesis 3.4).
  jitter_ = prng_.up_to(jitter_max());
  // Only the first round hurries, so that a long outage does not cause a flood of requests. If two
  // rivals both hurried, they would get the decisive pre-vote at the same time.
  forget_idle_rivals();
  const auto is_ahead = [&](const Rival& it) { return it.was_granted && is_outranked_by(it.id); };
  const bool hurries =
      std::holds_alternative<Follower>(role_) && std::ranges::none_of(rivals_, is_ahead);
  role_ = PreCandidate{.round = new_round(),
                       .asked = Term{record_.term.value + 1},
                       .stale_at = now_ + 2 * record_.config.promise,
                       .hurries = hurries,
                       .cause = std::move(cause),
                       .granted_by = {self_.id}};
  return true;
}

void Raft::pre_campaign() {
  if (!become_pre_candidate()) return;
  trace(TraceKind::pre_campaigns);
  if (record_.config.has_single_voter()) {
    campaign();
    return;
  }
  request_votes(std::get<PreCandidate>(role_));
}

void Raft::campaign() {
  auto& asking = std::get<PreCandidate>(role_);
  const SentRound round{new_round(), now_, election_promise()};
  record_.term = asking.asked;
  record_.voted_for = self_.id;
  raise_promise_max(round.promise);
  role_ = Candidate{.round = round,
                    .give_up_at = now_ + round.promise / 2 + prng_.up_to(jitter_max()),
                    .cause = std::move(asking.cause),
                    .granted_by = {self_.id},
                    .refused_by = {}};
  trace(TraceKind::campaigns);
  if (record_.config.has_single_voter()) {
    become_leader();
    return;
  }
  request_votes(std::get<Candidate>(role_));
}

/// A request is repeated because the voter's promise might have expired since it refused, and
/// because TCP recovers a lost packet sooner if others follow it. The round stays the same, so a
/// distant voter's reply still counts.
void Raft::request_votes(PreCandidate& asking) {
  const Duration promise = record_.config.promise;
  const Duration interval = asking.hurries
                                ? election::quick_retry_interval(jitter_max(), short_delay_max_)
                                : election::slow_retry_interval(promise, jitter_);
  asking.retry_at = now_ + interval;
  send_to_other_voters({.pre = true,
                        .asked = asking.asked,
                        .round = asking.round,
                        .promise = promise,
                        .release = releases_.last()});
}

void Raft::request_votes(Candidate& candidate) {
  candidate.retry_at = now_ + election::quick_retry_interval(jitter_max(), short_delay_max_);
  send_to_other_voters({.pre = false,
                        .asked = record_.term,
                        .round = candidate.round.id,
                        .promise = candidate.round.promise,
                        .release = releases_.last()});
}

void Raft::send_to_other_voters(const VoteRequest& request) {
  for (const Member& member : record_.config.members) {
    if (member.id != self_.id) send(member.id, request, true);
  }
}

void Raft::lose_election() {
  lost_round_ = std::get<Candidate>(role_).round;
  lost_round_voters_ = std::get<Candidate>(role_).granted_by;
  Cause cause = std::move(std::get<Candidate>(role_).cause);
  trace(TraceKind::lost_election);
  become_follower(std::nullopt, std::move(cause),
                  now_ + short_delay_max_ + prng_.up_to(jitter_max()));
  // Free the nodes that voted for this candidate from their promises. Otherwise they could not
  // elect anyone else until the promises expired (rule 8).
  pending_release_ = Release{self_, record_.term, ReleaseReason::lost_election, std::nullopt};
}

/// Disconnected voters can no longer respond, so waiting for them would only delay the next
/// election.
bool Raft::can_still_win(const Candidate& candidate) const {
  return is_majority(with_linked_voters(candidate.granted_by, candidate.refused_by));
}

std::vector<NodeId> Raft::with_linked_voters(std::vector<NodeId> nodes,
                                             const std::vector<NodeId>& except) const {
  for (const LinkedPeer& link : links_) {
    const NodeId id = link.who.id;
    const bool is_excepted = std::ranges::find(except, id) != except.end();
    if (record_.config.has(id) && !is_excepted) count_ballot(nodes, id);
  }
  return nodes;
}

/// How long this node waits after a Release before campaigning. All voters receive a Release at the
/// same moment. To avoid a split vote, a random delay would have to be longer than a save, which is
/// too slow for a failover. The voters therefore take turns: first the named successor, then the
/// connected voters that can lead, ordered by the host's ranking and then by id. The first in line
/// does not wait.
Duration Raft::campaign_delay_after(const Release& release) const {
  if (release.successor == self_.id) return Duration{0};
  return voters_ahead(release.incarnation.id, release.successor) * campaign_spacing();
}

/// The number of connected voters that campaign before this node: `first`, and all that outrank
/// this node. `gone` is excluded.
std::ptrdiff_t Raft::voters_ahead(NodeId gone, std::optional<NodeId> first) const {
  const auto is_before = [&](const LinkedPeer& it) {
    const NodeId id = it.who.id;
    return is_other_eligible(id) && id != gone && (id == first || is_outranked_by(id));
  };
  return std::ranges::count_if(links_, is_before);
}

bool Raft::is_outranked_by(NodeId id) const {
  return std::pair{rank(id), id} < std::pair{rank(self_.id), self_.id};
}

/// A node's position in the host's ranking. Unlisted nodes come last.
std::ptrdiff_t Raft::rank(NodeId id) const {
  return std::ranges::find(preferred_, id) - preferred_.begin();
}

/// How long this node waits before campaigning in a newly created cluster. All founders start at
/// about the same time and none of them is bound by a promise, so they take turns, as after a
/// Release.
Duration Raft::founder_delay() const {
  const auto is_before = [&](const Member& it) { return it.may_lead && it.id < self_.id; };
  return std::ranges::count_if(record_.config.members, is_before) * campaign_spacing();
}

/// The interval between the voters' turns to campaign. It is longer than a typical save plus a
/// round trip, so that one campaign finishes before the next starts.
Duration Raft::campaign_spacing() const {
  return std::max(short_delay_max_, record_.config.promise / 20);
}

/// Campaigns after a Release. A successor that is connected to a majority skips the pre-vote,
/// because its vote requests carry the Release that frees the voters (thesis 3.10).
void Raft::campaign_as_successor(const Release& release) {
  // A dead leader might still appear connected but cannot vote, unlike one that has handed over.
  const auto dead = release.is_dead() ? std::vector{release.incarnation.id} : std::vector<NodeId>{};
  if (!is_majority(with_linked_voters({self_.id}, dead))) return pre_campaign();
  if (become_pre_candidate()) campaign();
}

void Raft::retry_soon() {
  const Instant soon = now_ + prng_.up_to(short_delay_max_);
  if (auto* follower = std::get_if<Follower>(&role_)) {
    if (!follower->leader) follower->campaign_at = std::min(follower->campaign_at, soon);
  } else if (auto* asking = std::get_if<PreCandidate>(&role_)) {
    asking->retry_at = std::min(asking->retry_at, soon);
  }
}

void Raft::promise(Incarnation to, Term term, Duration length) {
  promises_.give(to, term, now_ + length, now_);
  record_.promise_max = std::max(record_.promise_max, length);
}

void Raft::raise_promise_max(Duration length) {
  // A sole voter has promised nothing to any other node, so it can lead immediately after a
  // restart. Once a hold or a command relies on its lease, however, it must wait too (rule 6).
  const bool relied_on =
      is_work_running_ || held_until_ > now_ || record_.promise_max > Duration{0};
  if (record_.config.has_single_voter() && !relied_on) return;
  // After the promise setting is lowered, the lease can still be based on rounds that used the
  // longer promise, so the saved value must cover those rounds too.
  record_.promise_max = std::max({record_.promise_max, length, promises_.time_left(now_)});
}

/// When this node campaigns if `leader` stays silent. The voters take turns once their promises
/// have expired: the first in line almost immediately, then the second, and then all others,
/// within 150 ms in total. The random part separates voters that share a turn.
Instant Raft::free_to_campaign_at(NodeId leader) const {
  const Instant free_at =
      promises_.barred_until(self_, now_).value_or(now_ + record_.config.promise);
  const Duration turn = election::turn_delay(voters_ahead(leader, {}), jitter_max());
  return free_at + turn + election::tie_break_delay(jitter_);
}

Cause Raft::campaign_cause() const {
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr) return leadership().cause;
  if (follower->leader) {
    return {.code = CauseCode::promise_ran_out,
            .previous = follower->leader->id,
            .quiet = now_ - follower->heard_at};
  }
  const bool first = record_.config.stamp.term == Term{};
  // A voter that has been down since the cluster was created cannot know why it has no leader.
  const bool is_of_founding =
      follower->cause.code == CauseCode::founded && !follower->cause.previous;
  const bool is_over = is_of_founding && !first;
  if (follower->cause.code != CauseCode::none_yet && !is_over) return follower->cause;
  return {.code = first ? CauseCode::founded : CauseCode::promise_ran_out,
          .quiet = now_ - follower->heard_at};
}

void Raft::count_ballot(std::vector<NodeId>& ballots, NodeId voter) {
  if (std::ranges::find(ballots, voter) == ballots.end()) ballots.push_back(voter);
}

bool Raft::is_majority(const std::vector<NodeId>& voters) const {
  return voters.size() >= majority_of(record_.config.members.size());
}

/// The promise that a candidate requests. Suppose that the promise is 50 ms and a save takes 20 ms.
/// Each vote needs two saves, the candidate's and the voter's, so it arrives after 40 ms, when the
/// candidate has already given up. Without a longer promise, no leader could ever be elected.
Duration Raft::election_promise() const {
  const Duration usual = record_.config.promise;
  const Duration longest = std::min<Duration>(election_stretch_max_ * usual, promise_max);
  return std::clamp<Duration>(3 * vote_latency_, usual, longest);
}

Duration Raft::jitter_max() const {
  constexpr Duration longest = std::chrono::milliseconds{250};
  return std::min(record_.config.promise / 4, longest);
}

}  // namespace duckduckgoose
