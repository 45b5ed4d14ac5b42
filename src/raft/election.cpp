#include <algorithm>
#include <utility>

#include "raft/raft.hpp"

/// Voting and campaigning: rules 2, 3, 4 and 6; thesis 3.4, 3.6, 9.6.
namespace duckduckgoose {

namespace {

constexpr int promises_of_observers = 8;

/// True if a request that is refused for this reason must not raise the voter's term. The refusal
/// protects a leader, and a higher term would depose that leader (thesis 4.2.3, 6.4.1). Only the
/// request's configuration is installed.
bool leaves_term_alone(Ballot ballot) {
  return ballot == Ballot::promised_to_another || ballot == Ballot::restarted ||
         ballot == Ballot::incarnation_was_released;
}

}  // namespace

void Raft::receive(const Message& message, const VoteRequest& request) {
  if (request.asked.value != message.term.value + (request.pre ? 1 : 0)) return;
  const Voter voter{record_, promises_, releases_, may_vote_at_};
  const Ballot ballot = decide(request, message.from, message.stamp, voter, now_);
  if (!leaves_term_alone(ballot)) adopt_term_of(message);
  if (ballot == Ballot::granted && !request.pre) {
    record_.voted_for = message.from.id;
    promise(message.from, request.asked, request.promise);
    const bool follows_it = leader_and_term().leader == message.from;
    if (!follows_it)
      become_follower(std::nullopt, why_campaign(), free_to_campaign_at(message.from.id));
  }
  send(message.from.id, VoteReply{request.pre, request.asked, request.round, ballot},
       message.stamp < record_.config.stamp);
}

void Raft::receive(const Message& message, const VoteReply& reply) {
  adopt_term_of(message);
  const NodeId voter = message.from.id;
  if (!record_.config.has(voter)) return;
  const bool is_too_late = reply.round == lost_round_.id && reply.ballot == Ballot::granted;
  if (is_too_late) vote_latency_ = now_ - lost_round_.stamp;
  if (auto* asking = std::get_if<PreCandidate>(&role_)) {
    if (!reply.pre || reply.round != asking->round || reply.asked != asking->asked) return;
    if (reply.ballot != Ballot::granted) return;
    count(asking->granted, voter);
    if (is_majority(asking->granted)) campaign();
  } else if (auto* candidate = std::get_if<Candidate>(&role_)) {
    if (reply.pre || reply.round != candidate->round.id || reply.asked != record_.term) return;
    count(reply.ballot == Ballot::granted ? candidate->granted : candidate->refused, voter);
    if (is_majority(candidate->granted)) {
      become_leader();
    } else if (!candidate->refused.empty() && !can_still_win(*candidate)) {
      lose();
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
    return;  // the sender may not lead under this node's configuration
  } else {
    if (std::holds_alternative<Candidate>(role_)) lose();
    promise(message.from, message.term, heartbeat.promise);
    become_follower(message.from, heartbeat.cause, free_to_campaign_at(message.from.id));
    if (only_watches_ && !is_voter()) return;
    // A node that has just restarted cannot campaign yet either (rule 6). The next heartbeat gets a
    // new answer, so a longer time is of no use.
    const Instant ready = std::max(aside_until_, may_vote_at_);
    if (now_ < ready) reply.aside = std::min(ready - now_, heartbeat.promise);
  }
  send(message.from.id, reply);
}

void Raft::receive(const Message& message, const Notice& notice) {
  if (is_voter()) return;  // voters learn of the leader by heartbeats
  // A node that knows no leader must not raise the term, unless it was the leader itself.
  if (!notice.leader && leader_and_term().leader != message.from) return;
  adopt_term_of(message);
  if (message.term < record_.term) return;
  become_follower(notice.leader, notice.cause, now_ + 2 * record_.config.promise);
}

/// Becomes a pre-candidate. False if this node may not campaign, or not yet. A node that can never
/// campaign sends its configuration to the voters instead.
bool Raft::become_pre_candidate() {
  Cause cause = why_campaign();
  const bool had_leader = leader_and_term().leader.has_value();
  const Instant free_at =
      std::max(may_vote_at_, promises_.barred_until(self_, now_).value_or(now_));
  if (!may_campaign() || free_at > now_) {
    // The leader is gone in either case. This node stops following it, and waits.
    become_follower(std::nullopt, std::move(cause), free_at + jitter_);
    if (may_campaign()) return false;
    // n3 may not know yet that it is a voter and may lead. If only witnesses and observers know it,
    // n3 has to hear of it by this notice, because those nodes never ask for votes. There may be
    // thousands of observers. So each of them waits for a random time, and leaves the processors to
    // the voters and their election.
    const Duration promise = record_.config.promise;
    std::get<Follower>(role_).campaign_at =
        now_ + (is_voter() ? promise : prng_.up_to(promises_of_observers * promise));
    if (!is_voter() && had_leader) return false;
    for (const Member& it : record_.config.members) {
      if (it.id != self_.id) send(it.id, Notice{std::nullopt, leadership().cause}, true);
    }
    if (is_voter() || links_.empty()) return false;
    // All voters that this observer knows may be gone, and another node may know the new ones. It
    // does not get the configuration, which may come from an old copy of a voter.
    const LinkedPeer& other = links_[prng_.below(links_.size())];
    send(other.who.id, Notice{std::nullopt, leadership().cause}, false);
    return false;
  }
  // The wait is drawn again for each try. Otherwise two candidates that drew the same would collide
  // for ever (thesis 3.4).
  jitter_ = prng_.up_to(jitter_max());
  role_ = PreCandidate{.round = new_round(),
                       .asked = Term{record_.term.value + 1},
                       .ask_again_at = now_ + record_.config.promise / 2 + jitter_,
                       .cause = std::move(cause),
                       .granted = {self_.id}};
  return true;
}

void Raft::pre_campaign() {
  if (!become_pre_candidate()) return;
  trace(TraceKind::asks);
  if (record_.config.is_single()) {
    campaign();
    return;
  }
  const auto& asking = std::get<PreCandidate>(role_);
  request_votes({.pre = true,
                 .asked = asking.asked,
                 .round = asking.round,
                 .promise = record_.config.promise,
                 .release = releases_.last()});
}

void Raft::campaign() {
  auto& asking = std::get<PreCandidate>(role_);
  const SentRound round{new_round(), now_, promise_of_election()};
  record_.term = asking.asked;
  record_.voted_for = self_.id;
  bind_self(round.promise);
  role_ = Candidate{.round = round,
                    .give_up_at = now_ + round.promise / 2 + prng_.up_to(jitter_max()),
                    .cause = std::move(asking.cause),
                    .granted = {self_.id},
                    .refused = {}};
  trace(TraceKind::campaigns);
  if (record_.config.is_single()) {
    become_leader();
    return;
  }
  request_votes({.pre = false,
                 .asked = record_.term,
                 .round = round.id,
                 .promise = round.promise,
                 .release = releases_.last()});
}

void Raft::request_votes(const VoteRequest& request) {
  for (const Member& member : record_.config.members) {
    if (member.id != self_.id) send(member.id, request, true);
  }
}

void Raft::lose() {
  lost_round_ = std::get<Candidate>(role_).round;
  Cause cause = std::move(std::get<Candidate>(role_).cause);
  trace(TraceKind::lost);
  become_follower(std::nullopt, std::move(cause), now_ + short_wait_ + prng_.up_to(jitter_max()));
  // The nodes that voted for this one have promised to vote for no other. This Release frees them.
  // Without it they could elect nobody before the promise is over (rule 8).
  pending_release_ = Release{self_, record_.term, ReleaseReason::lost_election, std::nullopt};
}

/// Voters without a link cannot answer any more. If the candidate waited for them, it would only
/// delay the next election.
bool Raft::can_still_win(const Candidate& candidate) const {
  return is_majority(with_linked_voters(candidate.granted, candidate.refused));
}

std::vector<NodeId> Raft::with_linked_voters(std::vector<NodeId> nodes,
                                             const std::vector<NodeId>& except) const {
  for (const LinkedPeer& link : links_) {
    const NodeId id = link.who.id;
    const bool is_excepted = std::ranges::find(except, id) != except.end();
    if (record_.config.has(id) && !is_excepted) count(nodes, id);
  }
  return nodes;
}

/// How long this node waits after a Release before it campaigns. All voters hear of a Release at
/// the same moment. A random wait would have to be longer than a save, or several would campaign at
/// once and split the votes; and a failover should be faster than that. So the voters take turns:
/// the named successor, then the linked voters that may lead, those that the host prefers first,
/// and the others by id. The first one does not wait.
Duration Raft::campaign_delay_after(const Release& release) const {
  if (release.successor == self_.id) return Duration{0};
  return voters_before_me(release.incarnation.id, release.successor) * campaign_spacing();
}

/// The linked voters that campaign before this node: `first`, and all that come before it in the
/// order of its host. `gone` does not campaign.
std::ptrdiff_t Raft::voters_before_me(NodeId gone, std::optional<NodeId> first) const {
  const auto is_before = [&](const LinkedPeer& it) {
    const NodeId id = it.who.id;
    const bool is_better = std::pair{rank(id), id} < std::pair{rank(self_.id), self_.id};
    return may_lead_other(id) && id != gone && (id == first || is_better);
  };
  return std::ranges::count_if(links_, is_before);
}

/// The place of a node in the order of the host. A node that the host does not name comes last.
std::ptrdiff_t Raft::rank(NodeId id) const {
  return std::ranges::find(preferred_, id) - preferred_.begin();
}

/// How long this node waits after a founding before it campaigns. All founders begin at about the
/// same moment, and none is bound by a promise. So they take turns, as after a Release.
Duration Raft::founder_delay() const {
  const auto is_before = [&](const Member& it) { return it.may_lead && it.id < self_.id; };
  return std::ranges::count_if(record_.config.members, is_before) * campaign_spacing();
}

/// A turn is longer than a save and a round trip usually take, so it is over before the next one
/// begins.
Duration Raft::campaign_spacing() const {
  return std::max(short_wait_, record_.config.promise / 20);
}

/// Campaigns after a Release. A successor that is linked to a majority needs no pre-vote, because
/// its vote requests carry the Release, which frees its voters (thesis 3.10).
void Raft::campaign_as_successor(const Release& release) {
  // A dead leader may still be linked, but cannot vote. A leader that has handed over can.
  const auto dead = release.is_dead() ? std::vector{release.incarnation.id} : std::vector<NodeId>{};
  if (!is_majority(with_linked_voters({self_.id}, dead))) return pre_campaign();
  if (become_pre_candidate()) campaign();
}

void Raft::retry_soon() {
  const Instant soon = now_ + prng_.up_to(short_wait_);
  if (auto* follower = std::get_if<Follower>(&role_)) {
    if (!follower->leader) follower->campaign_at = std::min(follower->campaign_at, soon);
  } else if (auto* asking = std::get_if<PreCandidate>(&role_)) {
    asking->ask_again_at = std::min(asking->ask_again_at, soon);
  }
}

void Raft::promise(Incarnation to, Term term, Duration length) {
  promises_.give(to, term, now_ + length, now_);
  record_.promise_max = std::max(record_.promise_max, length);
}

void Raft::bind_self(Duration length) {
  // A single voter has promised nothing to any other node, so it may lead at once after a restart.
  // But once a hold or a command relies on its lease, it must wait after a restart (rule 6).
  const bool relied_on =
      is_work_running_ || held_until_ > now_ || record_.promise_max > Duration{0};
  if (record_.config.is_single() && !relied_on) return;
  // If the promise was lowered, the lease may still rest on rounds of the longer one, and binds for
  // that long.
  record_.promise_max = std::max({record_.promise_max, length, promises_.longest_left(now_)});
}

Instant Raft::free_to_campaign_at(NodeId leader) const {
  return promises_.barred_until(self_, now_).value_or(now_ + record_.config.promise) +
         wait_by_rank(jitter_, leader);
}

/// The random wait after the promise to a leader that is silent. If the host prefers some voters,
/// the first of them asks for votes within a fifth of the usual time, and all others begin after
/// that. So the election is later only if that voter has died at the same time, and only by that
/// fifth: 50 ms at most.
Duration Raft::wait_by_rank(Duration wait, NodeId leader) const {
  if (preferred_.empty()) return wait;
  const Duration head_start = jitter_max() / 5;
  return voters_before_me(leader, {}) == 0 ? wait % head_start : head_start + wait;
}

Cause Raft::why_campaign() const {
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr) return leadership().cause;
  if (follower->leader) {
    return {.code = CauseCode::promise_ran_out,
            .previous = follower->leader->id,
            .quiet = now_ - follower->heard};
  }
  const bool first = record_.config.stamp.term == Term{};
  // A voter that was off since the founding does not know why there is no leader now.
  const bool is_of_founding =
      follower->cause.code == CauseCode::founded && !follower->cause.previous;
  const bool is_over = is_of_founding && !first;
  if (follower->cause.code != CauseCode::none_yet && !is_over) return follower->cause;
  return {.code = first ? CauseCode::founded : CauseCode::promise_ran_out,
          .quiet = now_ - follower->heard};
}

void Raft::count(std::vector<NodeId>& ballots, NodeId voter) {
  if (std::ranges::find(ballots, voter) == ballots.end()) ballots.push_back(voter);
}

bool Raft::is_majority(const std::vector<NodeId>& voters) const {
  return voters.size() >= majority_of(record_.config.members.size());
}

/// The promise that a candidate asks for. Example: the promise is 50 ms, and a save takes 20 ms.
/// Each vote needs two saves, one of the candidate and one of the voter, so it comes after 40 ms,
/// when the candidate has given up. Without a longer promise there would never be a leader again.
Duration Raft::promise_of_election() const {
  const Duration usual = record_.config.promise;
  const Duration longest = std::min<Duration>(longer_elections_max_ * usual, promise_max);
  return std::clamp<Duration>(3 * vote_latency_, usual, longest);
}

Duration Raft::jitter_max() const {
  constexpr Duration longest = std::chrono::milliseconds{250};
  return std::min(record_.config.promise / 4, longest);
}

}  // namespace duckduckgoose
