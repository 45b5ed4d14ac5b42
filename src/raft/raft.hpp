#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <tuple>
#include <variant>
#include <vector>

#include "base/prng.hpp"
#include "raft/effects.hpp"
#include "raft/incarnation_table.hpp"
#include "raft/lease.hpp"
#include "raft/promises.hpp"
#include "raft/vote.hpp"

namespace duckduckgoose {

/// The state of a node that follows a leader or waits for one. Nodes that may not campaign are
/// followers, too: observers, witnesses, removed nodes, and nodes that have just restarted. The
/// record and the time tell which of these a node is.
struct Follower {
  std::optional<Incarnation> leader{};
  /// The time at which this node last heard from the leader. If `leader` is none, the time since
  /// which this node has known no leader.
  Instant heard{};
  Instant campaign_at{};  ///< When this node campaigns, if it hears of no leader until then.
  Cause cause{};
};

/// The state of a node that asks the voters whether it would win an election (pre-vote, Ongaro's
/// thesis, 9.6). Its term and its vote are as before.
struct PreCandidate {
  Round round{};
  Term asked{};
  Instant ask_again_at{};
  Cause cause{};
  std::vector<NodeId> granted{};
};

/// The state of a node that has raised its term, has voted for itself, and asks for votes.
struct Candidate {
  SentRound round{};
  Instant give_up_at{};
  Cause cause{};
  std::vector<NodeId> granted{};
  std::vector<NodeId> refused{};
};

/// The state of the leader. It leads only while its lease lasts: once the lease has ended, a late
/// acknowledgement cannot revive it (docs/protocol.md, rule 5).
struct Leader {
  Tenure tenure{};
  Cause cause{};
  Lease lease{};
  Instant since{};
  Instant round_at{};  ///< When the last round went out.
  Instant heartbeat_at{};
  /// When the next Notice goes to the observers that get no heartbeats, if nothing changes before.
  Instant notice_at{};

  /// The leader's view of a node that gets heartbeats.
  struct Progress {
    NodeId id{};
    /// The send time of the newest heartbeat that the node has acknowledged.
    Instant heard{};
    /// The newest configuration that the node has acknowledged.
    std::optional<ConfigVersion> acknowledged{};
    Instant aside_until{};  ///< The node does not want to lead before this time.
  };
  std::vector<Progress> progress{};
  [[nodiscard]] const Progress* find(NodeId id) const;

  struct Change {
    Ticket ticket{};
    /// The configuration that an Undo brings back. None: this change is an Undo itself.
    std::optional<Configuration> before{};
  };
  std::optional<Change> change{};  ///< The change in flight, until a majority has acknowledged it.
  /// The version that the configuration had before this leader wrote its own term into that
  /// version. A voter that has acknowledged only the older version can still be the successor,
  /// because the content is the same. None: the leader has not written its term yet, or has changed
  /// the configuration since.
  std::optional<ConfigVersion> inherited{};

  /// A Confirm that waits for its answer.
  struct Question {
    Ticket ticket{};
    /// The time of the Confirm. Only a heartbeat sent at this time or later can confirm the leader.
    Instant asked{};
  };
  std::vector<Question> questions{};

  /// The pending request to hand over. The request waits until Raft::held_until() has passed and
  /// the user's command has ended. None: no handover is pending.
  std::optional<Drain> drain{};
};

using Role = std::variant<Follower, PreCandidate, Candidate, Leader>;

/// A peer with an open link, whose first frame (the hello) was read.
struct LinkedPeer {
  Incarnation who;
  Member member;
};

/// The consensus core of one node: Raft without a log, as a value that can be copied. It does no
/// I/O, reads no clock, starts no thread, draws no global randomness and calls nothing back.
/// "Rule 4" in a comment is the one in docs/protocol.md, "thesis" is Ongaro's "Consensus: Bridging
/// Theory and Practice".
class Raft {
 public:
  struct Options {
    /// The hash of this process's DeathProof. It becomes part of the node's Incarnation.
    Nonce nonce{};
    std::uint64_t seed = 0;  ///< The seed of the random generator in the state.
    /// The maximum random delay before a campaign that need not wait for a promise, for example
    /// after a Release. Without the delay n1 and n2 would campaign at the same moment, and split
    /// the votes. 2 ms suits a local network. The program does not adapt the delay: on a slower
    /// network more elections fail and are repeated. The simulator sets a value that suits its
    /// simulated latency.
    Duration short_wait = std::chrono::milliseconds{2};
    /// The maximum factor by which a candidate lengthens its election. A vote counts only as long
    /// as the promise that comes with it. So if the votes of the last election arrived too late,
    /// the candidate asks for a longer promise. The simulator's exhaustive search sets 1, because
    /// each length would add states.
    int longer_elections_max = 6;
    Cause cause{};  ///< Why there is no leader at the start, if the host knows it.
    /// True if the node must stay an observer (--observer). While it is no voter it acknowledges no
    /// heartbeats, so no leader can promote it.
    bool only_watches = false;
  };

  /// Creates the core. `record` must be the result of started_again(), and must be saved already.
  Raft(Record record, const Options& options, Instant now);

  /// Takes in one event, and returns what has to be done. `now` never goes back.
  [[nodiscard]] Effects step(Instant now, const Event& event);

  [[nodiscard]] const Record& record() const { return record_; }
  /// The newest known incarnation and save counter of each voter. record().seen may be older,
  /// because it is only updated when the record is saved.
  [[nodiscard]] std::vector<Seen> seen() const { return incarnations_.of_members(record_.config); }
  [[nodiscard]] const IncarnationTable& incarnations() const { return incarnations_; }
  [[nodiscard]] Incarnation self() const { return self_; }
  [[nodiscard]] const Role& role() const { return role_; }
  [[nodiscard]] Leadership leadership() const;
  [[nodiscard]] const Leader* leader() const { return std::get_if<Leader>(&role_); }

  /// The time at which the lease ends. None: this node does not lead. The caller must compare it
  /// with the clock each time before it reports that this node leads.
  [[nodiscard]] std::optional<Instant> lease_end() const;
  /// The length of the promise on which the present lease rests. None: this node does not lead.
  [[nodiscard]] std::optional<Duration> lease_promise() const;

  /// The end of the last hold, the time span that a Hold event asks for. This node sends no Release
  /// before this time, so no other node can lead.
  [[nodiscard]] Instant held_until() const { return held_until_; }

  /// True once the leader has written its own term into the configuration's version. It must do so
  /// before any other change (docs/protocol.md, rule 7). Until then it refuses changes, and sends
  /// its next heartbeat early. Only a leader may call this function.
  [[nodiscard]] bool has_claimed_configuration() const {
    return record_.config.stamp.term == record_.term;
  }

  /// True if this node leads, and a majority has acknowledged its present configuration. Then every
  /// later leader has this configuration too, or a newer one.
  [[nodiscard]] bool configuration_is_in_force() const;

  /// The time of the last change of leader that may have been unclean: this node learned of a new
  /// leader, but had seen no Release of the previous one. At that time the previous leader's
  /// machine may still have had resources such as a virtual IP address.
  [[nodiscard]] Instant last_unreleased() const { return last_unreleased_; }

  [[nodiscard]] bool is_voter() const { return record_.config.has(self_.id); }
  [[nodiscard]] bool may_campaign() const {
    return record_.config.may_lead(self_.id) && now_ >= aside_until_;
  }
  [[nodiscard]] Instant may_vote_at() const { return may_vote_at_; }
  [[nodiscard]] std::optional<Instant> barred_until() const {
    return promises_.barred_until(self_, now_);
  }

  /// The linked peers, ascending by id.
  [[nodiscard]] const std::vector<LinkedPeer>& links() const { return links_; }

  /// The nodes that get heartbeats, ascending by id: the voters, the voters that a change in flight
  /// drops, and some linked observers. Among the observers, those that the host prefers are chosen
  /// first.
  [[nodiscard]] std::vector<NodeId> rounds_to() const;

  /// A tuple of all state on which later steps depend, except the random generator, the time, and
  /// the measured vote latency. The simulator's exhaustive search compares these tuples, so that it
  /// explores equivalent states only once.
  [[nodiscard]] auto state() const {
    return std::tie(record_, self_, may_vote_at_, promises_, releases_, incarnations_, links_,
                    rounds_, role_, aside_until_, held_until_, is_work_running_, pending_release_,
                    preferred_);
  }

  static constexpr std::size_t observers_in_rounds_max = 8;
  static constexpr std::size_t questions_max = 256;
  static constexpr int heartbeats_in_promise = 10;

 private:
  /// Leadership without its cause. step() compares this value before and after an event, to find
  /// out whether it must announce a change.
  struct LeaderAndTerm {
    std::optional<Tenure> mine{};
    std::optional<Incarnation> leader{};
    Term term{};
    bool operator==(const LeaderAndTerm&) const = default;
  };

  // raft.cpp: step(), and what is done first with every message (rules 0, 1, 9).
  void expire();
  void on(const Tick& tick);
  void on(const Received& received);
  void on(const Enrolled& enrolled);
  void on(const LinkUp& link);
  void on(const LinkDown& link);
  void on(const Prefer& prefer) { preferred_ = prefer.nodes; }
  [[nodiscard]] std::optional<Refusal> refusal(const Message& message) const;
  void refuse(Incarnation who, Refusal why);
  [[nodiscard]] bool apply_release(const Release& release);
  void install(const Configuration& config, const Message& carrier);
  void adopt_term_of(const Message& message);
  void adopt(Term term, NodeId from);
  void become_follower(std::optional<Incarnation> leader, Cause cause, Instant campaign_at);
  void lower_promise_max();
  [[nodiscard]] LeaderAndTerm leader_and_term() const;
  [[nodiscard]] std::optional<Instant> wake_at() const;
  [[nodiscard]] Round new_round() { return Round{++rounds_}; }
  void send(NodeId to, Body body, bool with_config = false);
  void notify();
  Trace& trace(TraceKind kind, std::optional<NodeId> other = {});

  // election.cpp: voting and campaigning (rules 2, 3, 4, 6).
  void receive(const Message& message, const VoteRequest& request);
  void receive(const Message& message, const VoteReply& reply);
  void receive(const Message& message, const Heartbeat& heartbeat);
  void receive(const Message& message, const Notice& notice);
  void receive(const Message& /*message*/, const auto& /*heard_before*/) {
  }  // Release, Rejected: see on(Received)
  [[nodiscard]] bool become_pre_candidate();
  void pre_campaign();
  void campaign_as_successor(const Release& release);
  [[nodiscard]] std::vector<NodeId> with_linked_voters(std::vector<NodeId> nodes,
                                                       const std::vector<NodeId>& except) const;
  [[nodiscard]] Duration founder_delay() const;
  [[nodiscard]] Duration campaign_spacing() const;
  void campaign();
  void request_votes(const VoteRequest& request);
  void lose();
  [[nodiscard]] bool can_still_win(const Candidate& candidate) const;
  void retry_soon();
  void promise(Incarnation to, Term term, Duration length);
  void bind_self(Duration length);
  [[nodiscard]] Instant free_to_campaign_at(NodeId leader) const;
  [[nodiscard]] Duration wait_by_rank(Duration wait, NodeId leader) const;
  [[nodiscard]] Cause why_campaign() const;
  static void count(std::vector<NodeId>& ballots, NodeId voter);
  [[nodiscard]] bool is_majority(const std::vector<NodeId>& voters) const;
  [[nodiscard]] Duration jitter_max() const;
  [[nodiscard]] Duration promise_of_election() const;
  [[nodiscard]] Duration campaign_delay_after(const Release& release) const;
  [[nodiscard]] std::ptrdiff_t voters_before_me(NodeId gone, std::optional<NodeId> first) const;
  [[nodiscard]] std::ptrdiff_t rank(NodeId id) const;

  // leadership.cpp: rounds, the lease, changes, handing over (rules 5, 7, 8).
  void receive(const Message& message, const HeartbeatReply& reply);
  void become_leader();
  void claim_configuration();
  void send_next_round();
  void send_round();
  void keep_self_promise();
  void answer_acknowledged();
  void advance_next_round();
  void on(const ChangeRequest& request);
  void on(const Confirm& confirm);
  void on(const Hold& hold);
  void on(const WorkBegan& began);
  void on(const WorkEnded& ended);
  void on(const StandAside& aside);
  void on(const Drain& drain);
  [[nodiscard]] std::expected<Configuration, Outcome> edited(const Leader& leader,
                                                             const Edit& edit) const;
  void change(Ticket ticket, Configuration next, bool is_undo);
  void stop_leading(const Cause& cause);
  void release_when_free();
  void send_release(const Release& release, std::vector<NodeId> to);
  [[nodiscard]] bool is_fit(const Leader& leader, NodeId id) const;
  [[nodiscard]] bool may_lead_other(NodeId id) const;
  [[nodiscard]] std::optional<NodeId> best_successor(const Leader& leader) const;
  [[nodiscard]] bool has_majority_acknowledged(const Leader& leader) const;
  template <class Predicate>
  [[nodiscard]] std::vector<NodeId> voters_unless(const Leader& leader, Predicate is_fine) const;
  [[nodiscard]] std::vector<NodeId> voters_behind(const Leader& leader) const;
  [[nodiscard]] std::vector<NodeId> silent_voters(const Leader& leader, Instant since) const;

  Record record_;
  Incarnation self_;
  Prng prng_;
  /// The maximum random delay before a campaign (Options::short_wait).
  Duration short_wait_;
  int longer_elections_max_;
  bool only_watches_;
  std::vector<NodeId> preferred_;  ///< The nodes of the last Prefer event, the best first.
  Instant now_;
  /// The earliest time at which this node may vote. The promises that it gave before its restart
  /// have expired by then (docs/protocol.md, rule 6).
  Instant may_vote_at_;
  Promises promises_;
  Releases releases_;
  /// The newest term whose leader is known to have stopped leading: either this node led in it, or
  /// this node followed that leader and received its Release.
  Term released_term_;
  /// The last time at which a new leader appeared without a Release of the previous one.
  Instant last_unreleased_;
  IncarnationTable incarnations_;
  std::vector<LinkedPeer> links_;  ///< The linked peers, ascending by id.
  std::uint64_t rounds_;           ///< The last round id that was used.
  Duration jitter_{0};  ///< The random part of the election timeout, drawn anew for each try.
  /// The round of the last election that this node has lost. Late votes for it show how slow the
  /// network is.
  SentRound lost_round_{};
  /// How long the votes of this node's last election took to arrive. If they were slow, the next
  /// election asks for a longer promise.
  Duration vote_latency_{0};
  Role role_;

  Instant aside_until_;  ///< This node does not campaign before this time.
  /// The time before which this node sends no Release, because a Hold event has asked for that. The
  /// time stays valid after this node has stopped leading.
  Instant held_until_;
  bool is_work_running_ = false;  ///< The leader's command runs.
  /// A Release that is not sent yet, because a hold lasts or the command still runs.
  std::optional<Release> pending_release_;

  Effects effects_;  ///< The effects of the present step so far.
};

}  // namespace duckduckgoose
