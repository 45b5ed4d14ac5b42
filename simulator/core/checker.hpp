#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/clock.hpp"
#include "core/configurations.hpp"
#include "core/fault_profile.hpp"
#include "core/violation.hpp"
#include "raft/raft.hpp"

namespace duckduckgoose::sim {

/// Observes the world from outside, keeps its own history and records the first violated invariant.
/// docs/internals/testing.md lists the invariants. The checker relies on disks, messages and
/// responses, and asks the core only whether it is leader and until when. I8 is checked by running
/// a seed twice.
class Checker {
 public:
  /// Where a process's data came from.
  enum class Data {
    own,
    /// An old copy. Running nodes have seen newer data, so all must reject this process (rule 9).
    stale,
  };

  // Process and disk events.
  void born(PlaceIndex place, Incarnation who, const Record& durable, const NodeClock& clock,
            Data data, TrueTime now);
  void died(PlaceIndex place, TrueTime now);
  /// Called after the clock was paused for a while. A lease that looks valid again as a result is
  /// checked like any other.
  void clock_changed(PlaceIndex place, const NodeClock& clock, TrueTime now);
  void disk_lost(NodeId id) { configurations_.lost(id); }
  void proven_dead(Incarnation who, TrueTime now);

  // One step: before() and after() bracket it, followed by the actions of perform() in order.
  void before(PlaceIndex place, const Raft& core, const Event& event);
  void after(PlaceIndex place, const Raft& core, const Event& event, const Effects& effects,
             TrueTime now);
  void withdrawn(PlaceIndex place, const Tenure& tenure, TrueTime now);
  void saved(PlaceIndex place, const Record& record, TrueTime now);
  void sends(PlaceIndex place, const Message& message, TrueTime now);
  void announces(PlaceIndex place, const Effects& effects, TrueTime now);

  // Client requests and the goose's command.
  void asked(PlaceIndex place, Ticket ticket, bool to_confirm, TrueTime now);
  /// Called when a leader changes the voters on its own initiative. Such a change must never lose
  /// the quorum.
  void kept_up(const Configuration& before, const Configuration& after, TrueTime now);
  void works(PlaceIndex place, bool alive);
  /// Called when the on-duck hook fails. The other nodes must wait as if there had been no Release.
  void ended_badly(PlaceIndex place, Duration promise, TrueTime now);
  /// Records that `who` has a keeper that kills whatever `who` started. No other node can lead
  /// while that work is alive.
  void contained(Incarnation who, bool lives);

  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  void violate(std::string invariant, std::string what, TrueTime at);

  /// The node, if any, whose own clock says that its lease is valid.
  [[nodiscard]] std::optional<PlaceIndex> goose(TrueTime now) const;
  [[nodiscard]] std::size_t tenures() const { return tenures_.size(); }
  /// All tenures, in the order in which they began.
  [[nodiscard]] const std::vector<Tenure>& history() const { return tenures_; }
  [[nodiscard]] TrueTime last_tenure_began() const {
    return tenure_began_.empty() ? TrueTime{} : tenure_began_.back();
  }
  [[nodiscard]] const Configurations& configurations() const { return configurations_; }
  /// When the oldest pending request to a live process was made. None: no request is pending.
  [[nodiscard]] std::optional<TrueTime> unanswered_since() const;

 private:
  struct Vote {
    NodeId voter;
    Term term;
    NodeId candidate;
  };
  struct WatchedTenure {
    Tenure tenure;
    Instant lease_end;
    TrueTime until;  ///< When the leader's own clock reaches `lease_end`.
    /// An unannounced tenure can be lost in a crash, in which case it never existed.
    bool announced = false;
    /// The tenure was announced while the lease was valid, so it might have been observed.
    bool begun = false;
  };
  struct Held {
    Incarnation who;
    TrueTime until;
    Term term;  ///< The term of the tenure that granted the hold.
  };
  /// A process with stale data. All processes that started earlier must reject its messages.
  struct Stale {
    Incarnation who;
    std::size_t births = 0;
  };
  struct Question {
    Ticket ticket;
    bool to_confirm = false;
    TrueTime since;
  };
  /// The checker's view of the process in one place.
  struct Watch {
    bool alive = false;
    std::size_t birth = 0;  ///< The sequence number of this start among all starts in the world.
    Data data = Data::own;
    Incarnation who;
    NodeClock clock;
    CriticalFields durable;
    std::uint64_t saves = 0;
    Configuration config;  ///< The configuration on the process's disk.
    std::optional<WatchedTenure> current;
    /// The previous tenure. Its `until` is when it lapsed or was withdrawn.
    std::optional<WatchedTenure> last;
    Term released;
    Instant unclean_change_at;  ///< The last value of Raft::unclean_change_at().
    TrueTime unreleased_noted;  ///< When `unclean_change_at` last changed.
    std::optional<Term> works;  ///< The term in which the running command was started.
    bool draining = false;
    /// The node is handing over in this step, so a heartbeat that was due can go out with the
    /// Release.
    bool hands_over = false;
    Duration promised{0};  ///< The promise made by this step's acknowledgement or vote.
    std::vector<Incarnation> met;
    std::vector<Release> heard;
    std::vector<Question> questions;
  };
  /// A snapshot of the state before a step that must leave it unchanged.
  struct Before {
    bool foreign = false;   ///< The whole message must be rejected (rule 9).
    bool outsider = false;  ///< The message must not raise the term (rule 1).
    bool pre_vote = false;
    CriticalFields vitals;
    std::optional<Instant> lease_end;
    std::optional<Instant> barred_until;
  };
  /// The newest values that one id has saved and sent. They must never decrease (I5).
  struct Past {
    NodeId id;
    CriticalFields vitals;
    std::uint64_t saves = 0;
    Term voted_in;
    NodeId voted_for;
    Round newest_round;
    TrueTime died_at;
  };

  [[nodiscard]] Past& past_of(NodeId id);
  [[nodiscard]] bool has_majority(const Configuration& config, TrueTime since) const;
  [[nodiscard]] bool is_foreign(const Watch& watch, const Message& message) const;
  void check_received(PlaceIndex place, const Message& message, const Effects& effects,
                      TrueTime now);
  static void note_release(Watch& watch, const Release& release);
  void check_unmoved(PlaceIndex place, const Raft& core, const Effects& effects, TrueTime now);
  void check_predecessors(PlaceIndex place, const Leader& leader, TrueTime now);
  void check_leader(PlaceIndex place, const Leader& leader, Instant lease_end, TrueTime now);
  void begins(PlaceIndex place, const Tenure& tenure, TrueTime now);
  void begin_if_seen(PlaceIndex place, TrueTime now);
  void check_alone(PlaceIndex place, TrueTime now);
  void check_vote(PlaceIndex place, Term term, NodeId candidate, TrueTime now);
  void check_request(PlaceIndex place, const VoteRequest& request, TrueTime now);
  void check_round(PlaceIndex place, Round round, TrueTime now);
  void check_release(PlaceIndex place, const Release& release, TrueTime now);
  void check_bounds(PlaceIndex place, const Raft& core, const Effects& effects, TrueTime now);
  void answered(PlaceIndex place, const Answer& answer, TrueTime now);

  std::array<Watch, places_max> watch_{};
  std::vector<Past> past_;
  Before before_;
  std::vector<Tenure> tenures_;  ///< All tenures, in the order in which they began.
  std::vector<TrueTime> tenure_began_;
  /// The releases that were actually issued. Vote requests must not carry any other release.
  std::vector<Release> releases_;
  std::vector<Held> holds_;
  std::vector<Incarnation> contained_;
  std::vector<Stale> stale_;
  std::size_t births_ = 0;
  Configurations configurations_;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
