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

/// The state of a node that is following a leader or waiting for one. Nodes that cannot campaign
/// are also followers: observers, witnesses, removed nodes, and nodes that have just restarted. The
/// record and the current time distinguish these cases.
struct Follower {
  std::optional<Incarnation> leader{};
  /// When this node last heard from the leader. If `leader` is none, this is when the node became
  /// leaderless.
  Instant heard_at{};
  Instant campaign_at{};  ///< When this node campaigns, unless it hears from a leader first.
  Cause cause{};
};

/// The state of a node that is asking the voters whether it would win an election (pre-vote;
/// Ongaro's thesis, 9.6). Its term and vote are unchanged.
struct PreCandidate {
  Round round{};
  Term asked{};
  Instant retry_at{};  ///< When this node repeats its request.
  /// From this time on, a retry starts a new round, so that old replies no longer count.
  Instant stale_at{};
  bool hurries = false;  ///< The request is repeated at short intervals.
  Cause cause{};
  std::vector<NodeId> granted_by{};
};

/// The state of a node that has incremented its term, voted for itself, and is requesting votes.
struct Candidate {
  SentRound round{};
  Instant retry_at{};  ///< When this node repeats its request.
  Instant give_up_at{};
  Cause cause{};
  std::vector<NodeId> granted_by{};
  std::vector<NodeId> refused_by{};
};

/// The state of the leader. Its leadership ends when its lease expires, and a late acknowledgement
/// cannot revive it (docs/protocol.md, rule 5).
struct Leader {
  Tenure tenure{};
  Cause cause{};
  Lease lease{};
  Instant since{};
  Instant last_round_at{};  ///< When the last round was sent.
  Instant heartbeat_at{};
  /// When the next periodic Notice is due for the observers that receive no heartbeats.
  Instant notice_at{};

  /// The leader's view of a node that receives heartbeats.
  struct Progress {
    NodeId id{};
    /// The send time of the newest heartbeat that the node has acknowledged.
    Instant heard_at{};
    /// The newest configuration that the node has acknowledged.
    std::optional<ConfigVersion> acked_stamp{};
    Instant aside_until{};  ///< The node does not want to lead before this time.
  };
  std::vector<Progress> progress{};
  [[nodiscard]] const Progress* find(NodeId id) const;

  struct Change {
    Ticket ticket{};
    /// The configuration that an Undo restores. None: this change is itself an Undo.
    std::optional<Configuration> undo_config{};
  };
  std::optional<Change> change{};  ///< The change in flight, until a majority has acknowledged it.
  /// The configuration's version before this leader stamped it with its own term. The content is
  /// the same, so a voter that has acknowledged only this version can still be the successor. None:
  /// the leader has not stamped the configuration yet, or has since changed it.
  std::optional<ConfigVersion> inherited_stamp{};

  /// A pending ConfirmRequest.
  struct PendingConfirm {
    Ticket ticket{};
    /// When the ConfirmRequest arrived. Only a heartbeat sent at or after this time can satisfy it.
    Instant requested_at{};
  };
  std::vector<PendingConfirm> confirms{};

  /// The pending handover request, if any. The handover waits until Raft::held_until() has passed
  /// and the user's command has exited.
  std::optional<DrainRequest> drain{};
};

using Role = std::variant<Follower, PreCandidate, Candidate, Leader>;

/// A connected peer whose first frame (the hello) has been received.
struct LinkedPeer {
  Incarnation who;
  Member member;
};

/// Another voter that keeps requesting pre-votes for the same term.
struct Rival {
  NodeId id{};
  Term asked{};
  Instant since{};     ///< When its first request arrived.
  Instant heard_at{};  ///< When its latest request arrived.
  bool was_granted = false;
};

/// The consensus core of one node: Raft without a log, as a copyable value type. It uses no I/O,
/// clocks, threads, global randomness or callbacks. In comments, "rule 4" refers to
/// docs/protocol.md, and "thesis" to Ongaro's "Consensus: Bridging Theory and Practice".
class Raft {
 public:
  struct Options {
    /// The hash of this process's DeathProof. It becomes part of the node's Incarnation.
    Nonce nonce{};
    std::uint64_t seed = 0;  ///< Seeds the core's random number generator.
    /// The maximum random delay before a campaign that does not have to wait for a promise, for
    /// example after a Release. It keeps two voters on a LAN from campaigning simultaneously. On a
    /// slower network, one of them yields instead.
    Duration short_delay_max = std::chrono::milliseconds{2};
    /// The maximum factor by which a candidate can extend its election. A vote is valid only as
    /// long as the promise that comes with it, so a candidate whose last votes arrived too late
    /// asks for a longer promise. The simulator's exhaustive search sets this to 1, because each
    /// extra length would add states.
    int election_stretch_max = 6;
    Cause cause{};  ///< Why there is no leader at startup, if the host knows.
    /// True if the node must remain an observer (--observer). While such a node is a non-voter, it
    /// does not acknowledge heartbeats, so no leader can promote it.
    bool observer_only = false;
  };

  /// `record` must be the result of count_start(), and must already have been saved.
  Raft(Record record, const Options& options, Instant now);

  /// Processes one event and returns its effects. `now` must never decrease.
  [[nodiscard]] Effects step(Instant now, const Event& event);

  [[nodiscard]] const Record& record() const { return record_; }
  /// The newest known incarnation and save counter of each voter. record().seen may be older,
  /// because it is only updated when the record is saved.
  [[nodiscard]] std::vector<SeenPeer> seen() const {
    return incarnations_.voter_entries(record_.config);
  }
  [[nodiscard]] const IncarnationTable& incarnations() const { return incarnations_; }
  [[nodiscard]] Incarnation self() const { return self_; }
  [[nodiscard]] const Role& role() const { return role_; }
  [[nodiscard]] Leadership leadership() const;
  [[nodiscard]] const Leader* leader() const { return std::get_if<Leader>(&role_); }

  /// When the lease expires. None: this node is not the leader. The caller must check this against
  /// the clock every time it reports that this node is the leader.
  [[nodiscard]] std::optional<Instant> lease_end() const;
  /// The length of the promise that the current lease is based on. None: this node is not the
  /// leader.
  [[nodiscard]] std::optional<Duration> lease_promise() const;

  /// When the last hold (see Hold) expires. This node sends no Release before then, so no other
  /// node can become the leader.
  [[nodiscard]] Instant held_until() const { return held_until_; }

  /// True once the leader has stamped the configuration with its own term, which must precede any
  /// other change (docs/protocol.md, rule 7). Until then, the leader refuses changes and sends its
  /// next heartbeat early. Call this only on the leader.
  [[nodiscard]] bool has_claimed_configuration() const {
    return record_.config.stamp.term == record_.term;
  }

  /// True if this node is the leader and a majority has acknowledged its current configuration.
  /// Every later leader then has this configuration or a newer one.
  [[nodiscard]] bool configuration_is_in_force() const;

  /// The time of the last potentially unclean leader change: this node learned of a new leader
  /// without having seen a Release from the previous one. At that time, the previous leader's
  /// machine might still have held resources such as a virtual IP.
  [[nodiscard]] Instant unclean_change_at() const { return unclean_change_at_; }

  [[nodiscard]] bool is_voter() const { return record_.config.has(self_.id); }
  [[nodiscard]] bool may_campaign() const {
    return record_.config.may_lead(self_.id) && now_ >= aside_until_;
  }
  [[nodiscard]] Instant may_vote_at() const { return may_vote_at_; }
  [[nodiscard]] std::optional<Instant> barred_until() const {
    return promises_.barred_until(self_, now_);
  }

  /// The connected peers, sorted by id.
  [[nodiscard]] const std::vector<LinkedPeer>& links() const { return links_; }

  /// The nodes that receive heartbeats, sorted by id: the voters, any voter that an in-flight
  /// change drops, and some connected observers. Observers that the host prefers are chosen first.
  [[nodiscard]] std::vector<NodeId> heartbeat_targets() const;

  /// All state that affects later steps, except the random number generator, the time and the
  /// measured vote latency. The simulator's exhaustive search compares these tuples to avoid
  /// exploring equivalent states twice.
  [[nodiscard]] auto state() const {
    return std::tie(record_, self_, may_vote_at_, promises_, releases_, incarnations_, links_,
                    last_round_id_, role_, aside_until_, held_until_, is_work_running_,
                    pending_release_, preferred_, rivals_);
  }

  static constexpr std::size_t heartbeat_observers_max = 8;
  static constexpr std::size_t confirms_max = 256;
  static constexpr int heartbeats_per_promise = 10;

 private:
  /// Leadership without its cause. step() compares it before and after an event to decide whether
  /// to announce a change.
  struct LeaderAndTerm {
    std::optional<Tenure> own_tenure{};
    std::optional<Incarnation> leader{};
    Term term{};
    bool operator==(const LeaderAndTerm&) const = default;
  };

  // raft.cpp: step(), and the initial handling of every message (rules 0, 1, 9).
  void expire_lease();
  void on(const Tick& tick);
  void on(const Received& received);
  void on(const EnrolEvent& enrolled);
  void on(const LinkUp& link);
  void on(const LinkDown& link);
  void on(const Preference& prefer) { preferred_ = prefer.nodes; }
  [[nodiscard]] std::optional<Refusal> refusal_for(const Message& message) const;
  void refuse(Incarnation who, Refusal why);
  [[nodiscard]] bool apply_release(const Release& release);
  void install_config(const Configuration& config, const Message& carrier);
  void adopt_term_of(const Message& message);
  void adopt_term(Term term, NodeId from);
  void become_follower(std::optional<Incarnation> leader, Cause cause, Instant campaign_at);
  void lower_promise_max();
  [[nodiscard]] LeaderAndTerm leader_and_term() const;
  [[nodiscard]] std::optional<Instant> wake_at() const;
  [[nodiscard]] Round new_round() { return Round{++last_round_id_}; }
  void send(NodeId to, Body body, bool with_config = false);
  void send_notice();
  Trace& trace(TraceKind kind, std::optional<NodeId> other = {});

  // election.cpp: voting and campaigning (rules 2, 3, 4, 6).
  void receive(const Message& message, const VoteRequest& request);
  void receive(const Message& message, const VoteReply& reply);
  void receive(const Message& message, const Heartbeat& heartbeat);
  void receive(const Message& message, const Notice& notice);
  void receive(const Message& /*message*/, const auto& /*heard_before*/) {
  }  // Release, Rejected: see on(Received)
  void on_pre_vote_request(NodeId from, Term asked, Ballot ballot);
  void yield_to(const Rival& rival);
  void forget_idle_rivals();
  [[nodiscard]] bool become_pre_candidate();
  void pre_campaign();
  void campaign_as_successor(const Release& release);
  [[nodiscard]] std::vector<NodeId> with_linked_voters(std::vector<NodeId> nodes,
                                                       const std::vector<NodeId>& except) const;
  [[nodiscard]] Duration founder_delay() const;
  [[nodiscard]] Duration campaign_spacing() const;
  void campaign();
  void request_votes(PreCandidate& asking);
  void request_votes(Candidate& candidate);
  void send_to_other_voters(const VoteRequest& request);
  void lose_election();
  [[nodiscard]] bool can_still_win(const Candidate& candidate) const;
  void retry_soon();
  void promise(Incarnation to, Term term, Duration length);
  void raise_promise_max(Duration length);
  [[nodiscard]] Instant free_to_campaign_at(NodeId leader) const;
  [[nodiscard]] Cause campaign_cause() const;
  static void count_ballot(std::vector<NodeId>& ballots, NodeId voter);
  [[nodiscard]] bool is_majority(const std::vector<NodeId>& voters) const;
  [[nodiscard]] Duration jitter_max() const;
  [[nodiscard]] Duration election_promise() const;
  [[nodiscard]] Duration campaign_delay_after(const Release& release) const;
  [[nodiscard]] std::ptrdiff_t voters_ahead(NodeId gone, std::optional<NodeId> first) const;
  [[nodiscard]] bool is_outranked_by(NodeId id) const;
  [[nodiscard]] std::ptrdiff_t rank(NodeId id) const;

  // leadership.cpp: rounds, the lease, changes, handing over (rules 5, 7, 8).
  void receive(const Message& message, const HeartbeatReply& reply);
  void become_leader();
  void claim_configuration();
  void send_next_round();
  void send_round();
  void renew_self_promise();
  void complete_requests();
  void expedite_next_round();
  void on(const ChangeRequest& request);
  void on(const ConfirmRequest& confirm);
  void on(const Hold& hold);
  void on(const WorkBegan& began);
  void on(const WorkEnded& ended);
  void on(const StandAside& aside);
  void on(const DrainRequest& drain);
  [[nodiscard]] std::expected<Configuration, Outcome> edited_config(const Leader& leader,
                                                                    const Edit& edit) const;
  void begin_change(Ticket ticket, Configuration next, bool is_undo);
  void stop_leading(const Cause& cause);
  void release_when_free();
  void send_release(const Release& release, std::vector<NodeId> to);
  [[nodiscard]] bool can_take_over(const Leader& leader, NodeId id) const;
  [[nodiscard]] bool is_other_eligible(NodeId id) const;
  [[nodiscard]] std::optional<NodeId> best_successor(const Leader& leader) const;
  [[nodiscard]] bool has_majority_acknowledged(const Leader& leader) const;
  template <class Predicate>
  [[nodiscard]] std::vector<NodeId> voters_failing(const Leader& leader, Predicate predicate) const;
  [[nodiscard]] std::vector<NodeId> voters_behind(const Leader& leader) const;
  [[nodiscard]] std::vector<NodeId> silent_voters(const Leader& leader, Instant since) const;

  Record record_;
  Incarnation self_;
  Prng prng_;
  /// The maximum random delay before a campaign (Options::short_delay_max).
  Duration short_delay_max_;
  int election_stretch_max_;
  bool observer_only_;
  std::vector<NodeId> preferred_;  ///< The ranking from the last Preference event, best first.
  Instant now_;
  /// The earliest time at which this node can vote. By then, any promises made before its restart
  /// have expired (docs/protocol.md, rule 6).
  Instant may_vote_at_;
  Promises promises_;
  Releases releases_;
  /// The newest term whose leader is known to have stepped down, either because that leader was
  /// this node, or because this node was its follower and received its Release.
  Term released_term_;
  /// When a new leader last appeared without a Release from the previous one.
  Instant unclean_change_at_;
  IncarnationTable incarnations_;
  std::vector<LinkedPeer> links_;  ///< The connected peers, sorted by id.
  std::uint64_t last_round_id_;    ///< The last round id that was used.
  Duration jitter_{0};  ///< The random part of the election timeout, redrawn for each attempt.
  /// The round of the last election that this node lost. Votes that arrive late for that round
  /// reveal how slow the network is.
  SentRound lost_round_{};
  std::vector<NodeId> lost_round_voters_;  ///< The voters whose votes in that round have arrived.
  /// How long the votes of this node's last election took to arrive. If they were slow, the next
  /// election asks for a longer promise.
  Duration vote_latency_{0};
  std::vector<Rival> rivals_;
  Role role_;

  Instant aside_until_;  ///< This node does not campaign before this time.
  /// This node sends no Release before this time (see Hold), even if it is no longer the leader.
  Instant held_until_;
  bool is_work_running_ = false;  ///< The leader's command is running.
  /// A Release that is deferred because a hold is in force or the command is still running.
  std::optional<Release> pending_release_;

  Effects effects_;  ///< The effects accumulated during the current step.
};

}  // namespace duckduckgoose
