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

/// Watches the world from outside, with a history of its own, and notes the first invariant that
/// does not hold. docs/testing.md lists the invariants. The checker believes disks, messages and
/// answers; it asks the core only whether it leads and until when. I8 is checked by running a seed
/// twice.
class Checker {
 public:
  /// How a process came to its data.
  enum class Data {
    own,
    /// An old copy. Living nodes know better, so no node may believe this process (rule 9).
    stale,
  };

  // Events of processes and disks.
  void born(PlaceIndex place, Incarnation who, const Record& durable, const NodeClock& clock,
            Data data, TrueTime now);
  void died(PlaceIndex place, TrueTime now);
  /// The clock has stood still for some time. If a lease looks valid again because of that, it is
  /// checked like any other.
  void clock_changed(PlaceIndex place, const NodeClock& clock, TrueTime now);
  void disk_lost(NodeId id) { configurations_.lost(id); }
  void proven_dead(Incarnation who, TrueTime now);

  // One step: before() and after() around it, then what perform() does, in its order.
  void before(PlaceIndex place, const Raft& core, const Event& event);
  void after(PlaceIndex place, const Raft& core, const Event& event, const Effects& effects,
             TrueTime now);
  void withdrawn(PlaceIndex place, const Tenure& tenure, TrueTime now);
  void saved(PlaceIndex place, const Record& record, TrueTime now);
  void sends(PlaceIndex place, const Message& message, TrueTime now);
  void announces(PlaceIndex place, const Effects& effects, TrueTime now);

  // Questions of people, and the goose's command.
  void asked(PlaceIndex place, Ticket ticket, bool to_confirm, TrueTime now);
  /// A leader has changed the voters of its own accord. Such a change must never lose the majority.
  void kept_up(const Configuration& before, const Configuration& after, TrueTime now);
  void works(PlaceIndex place, bool alive);
  /// The on-duck hook has failed. The other nodes have to wait as if there was no Release.
  void ended_badly(PlaceIndex place, Duration promise, TrueTime now);
  /// `who` has a keeper, which ends what `who` has started. No other node may lead while that
  /// lives.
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
  /// Since when the oldest question to a living process waits for its answer; none if no question
  /// does.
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
    /// A tenure that was not announced may be lost in a crash, and then it never was.
    bool announced = false;
    /// The tenure was announced while the lease was valid, so somebody may have seen it.
    bool begun = false;
  };
  struct Held {
    Incarnation who;
    TrueTime until;
    Term term;  ///< The term of the tenure that gave the hold.
  };
  /// A process with old data. No process that was started before it may believe it.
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
    std::size_t birth = 0;  ///< The serial number of this start among all starts in the world.
    Data data = Data::own;
    Incarnation who;
    NodeClock clock;
    Vitals durable;
    std::uint64_t saves = 0;
    Configuration config;  ///< The configuration on the disk of the process.
    std::optional<WatchedTenure> current;
    /// The previous tenure. Its `until` is when it lapsed or was withdrawn.
    std::optional<WatchedTenure> last;
    Term released;
    Instant last_unreleased;    ///< The last value of Raft::last_unreleased().
    TrueTime unreleased_noted;  ///< When `last_unreleased` last changed.
    std::optional<Term> works;  ///< A command lives, which was started in this term.
    bool draining = false;
    /// The node hands over in this step. So a heartbeat that was due may leave together with the
    /// Release.
    bool hands_over = false;
    Duration promised{0};  ///< The promise that the acknowledgement or the vote of this step gives.
    std::vector<Incarnation> met;
    std::vector<Release> heard;
    std::vector<Question> questions;
  };
  /// The state before a step that must not change it.
  struct Before {
    bool foreign = false;   ///< Nothing of the message may be accepted (rule 9).
    bool outsider = false;  ///< The sender must not raise any term (rule 1).
    bool pre_vote = false;
    Vitals vitals;
    std::optional<Instant> lease_end;
    std::optional<Instant> barred_until;
  };
  /// The newest values that one id has saved and sent. They may never go back (I5).
  struct Past {
    NodeId id;
    Vitals vitals;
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
  /// Releases that were really given. Vote requests may carry these, and no others.
  std::vector<Release> releases_;
  std::vector<Held> holds_;
  std::vector<Incarnation> contained_;
  std::vector<Stale> stale_;
  std::size_t births_ = 0;
  Configurations configurations_;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
