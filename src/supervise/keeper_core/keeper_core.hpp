#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <variant>
#include <vector>

#include "base/state_machine.hpp"
#include "base/types.hpp"
#include "supervise/keeper_core/kill_deadlines.hpp"
#include "supervise/keeper_core/silence.hpp"

/// The decisions of a keeper, as a value: when it kills its node, when it ends the command of the
/// goose, and when it may tell the voters of a death. See docs/safety.md.
namespace duckduckgoose::keeper {

/// A sign of life from the node. A goose gives one every few milliseconds: see beat_every().
struct Beat {
  Duration promise = promise_default;
  /// The end of the node's lease, as far as the node knows now. None: the node is not the goose.
  std::optional<Instant> lease_end{};
  Instant at{};  ///< The time of this sign of life. Instant{}: the time at which it arrives.
};
/// The node is about to save its record, and sends nothing until the save is over. `lease_end`
/// means the same as in Beat.
struct Saving {
  std::optional<Instant> lease_end{};
};
/// The record is saved, or the disk has refused it.
struct Saved {};
/// The node has given a hold: a guarantee that its lease is not released before `until`. So the
/// keeper sends no Release before that time, not even in a later tenure.
struct Held {
  Instant until{};
};
/// The number of voters to which the keeper can send the Release if the node dies.
struct Voters {
  std::size_t count = 0;
};
/// The goose is about to start its work: the command and the hooks.
struct WorkBegan {
  Duration grace{0};  ///< The time from SIGTERM to SIGKILL, if the lease lasts so long.
  /// How long the last hook (--on-duck) may take. The hook starts when all other programs are dead,
  /// and may run after the end of the lease. None: there is no such hook.
  std::optional<Duration> last_hook{};
  /// True with --warm: the command also runs without a lease, and only the last hook makes it stop
  /// working. So the keeper kills the command unless that hook succeeds before the lease ends.
  bool is_warm = false;
  /// The time by which the programs may outlive the lease while they stop, because the next machine
  /// waits for a takeover delay. SIGTERM and the removal of the addresses come as early as ever.
  Duration takeover_delay{0};
  Duration hook_reserve{0};  ///< The part of `takeover_delay` that is left for the last hook.
};
/// The order to end the command, for example for a handover. The command gets SIGTERM now, and
/// SIGKILL at `limit` at the latest. The node may still renew the lease meanwhile.
struct EndWork {
  Instant limit{};
};
/// All processes that the goose started are dead: the kernel has said so. `ok` is false if the
/// program that ended last has failed.
struct WorkEnded {
  bool ok = true;
};
/// The node exits by itself, and the voters need no Release, because the node has released its
/// lease or never had one.
struct CleanExit {};
/// The node is dead, and not merely stopped: waitid() has said so.
struct NodeEnded {};
/// One more voter has accepted the Release.
struct VoterAcked {};
/// One more voter is done: it has accepted the Release, or cannot be reached.
struct VoterSettled {};
/// An operator has sent a second signal to stop, so all processes are killed now.
struct EndNow {};
/// Time has passed. Before this event the KeeperCore gets all messages that have arrived.
struct Tick {
  /// The state of the node's process just before the messages were read, as the kernel shows it.
  /// None: the kernel shows nothing.
  std::optional<ProcessSample> node{};
};

using Event = std::variant<Beat, Saving, Saved, Held, Voters, WorkBegan, EndWork, WorkEnded,
                           CleanExit, NodeEnded, VoterAcked, VoterSettled, EndNow, Tick>;

/// The work of the keeper after a step, in this order.
struct Effects {
  bool kill_node = false;  ///< Send SIGKILL to the node.
  /// Send SIGTERM to the command, and tell the node that its tenure is over.
  bool end_work = false;
  /// Remove the addresses now, although the command still stops: the lease is about to end.
  bool drop_addresses = false;
  bool kill_work = false;            ///< Send SIGKILL to the command and to all that it started.
  bool kill_standby = false;         ///< Send SIGKILL also to the command of --warm.
  bool last_hook = false;            ///< Start the last hook.
  std::optional<WorkEnded> over{};   ///< Tell the node that all of its work is dead.
  bool release = false;              ///< Tell every voter of the node's death.
  bool end = false;                  ///< Nothing is left to do, and the keeper ends.
  std::optional<Instant> wake_at{};  ///< When the next Tick is due. An earlier one does no harm.
  /// The deadline by which all processes of the goose must be dead, even if the keeper is stalled.
  /// None: there are no such processes, or they got SIGKILL, or the last hook runs, which may take
  /// longer than the lease.
  std::optional<Instant> dead_by{};
  std::vector<Transition> transitions{};  ///< The changes of stage in this step, for the log.
};

/// How often a goose shows its keeper that it lives: with each heartbeat, and once between two of
/// them. So the keeper notices within a quarter of a promise that the goose hangs, even if beats
/// are late.
[[nodiscard]] constexpr Duration beat_every(Duration promise) { return promise / 20; }
inline constexpr Duration beat_every_as_duck = std::chrono::seconds{2};

/// The keeper kills a goose as hung when the goose has given no sign of life for this time, as
/// Silence counts it. On a busy machine a process may wait 25 ms for a core, so the timeout is
/// never shorter than that.
[[nodiscard]] constexpr Duration leader_hang_timeout(Duration promise) {
  constexpr Duration shortest = std::chrono::milliseconds{25};
  return std::max<Duration>(promise / 4, shortest);
}
/// The keeper kills a duck as hung when the duck has given no sign of life for this time, as
/// Silence counts it. The timeout is long, because a silent duck does no harm. A node that saves
/// gets this timeout, too: if a save outlives the lease, only the tenure is lost, and the node may
/// live.
inline constexpr Duration follower_hang_timeout = std::chrono::seconds{10};

/// The interval at which the keeper wakes to check its goose. A late wake-up shows that the whole
/// machine was stalled, so that the silence of the goose proves no hang.
[[nodiscard]] constexpr Duration poll_interval(Duration promise) { return promise / 10; }

/// The delay of a wake-up from which the keeper counts itself as stalled. The node may have been
/// stalled too, so the keeper then measures the node's silence from zero again.
[[nodiscard]] constexpr Duration late_after(Duration promise) { return promise / 20; }

/// How long the keeper tries to send the Release: enough for several round trips and a lost packet.
[[nodiscard]] constexpr Duration release_time(Duration promise) {
  constexpr Duration shortest = std::chrono::milliseconds{50};
  constexpr Duration longest = std::chrono::seconds{1};
  return std::clamp<Duration>(promise / 2, shortest, longest);
}

/// How long the keeper waits for a process to die of SIGKILL. A process that lives longer is in
/// uninterruptible sleep. The keeper then gives up, and sends no Release.
inline constexpr Duration kill_timeout = std::chrono::seconds{10};

/// The time from SIGTERM to SIGKILL, if --grace does not set it.
[[nodiscard]] constexpr Duration grace_default(Duration promise) { return promise / 4; }

/// The upper limit of --grace, the time from SIGTERM to SIGKILL. A longer time would not fit into
/// the lease of a goose that no voter answers any more.
[[nodiscard]] constexpr Duration grace_max(Duration promise) { return promise / 2; }

/// The stages of the work, which is all programs of the goose. WorkEnded leads to `last_hook` if
/// that hook is due, and otherwise to `none`. No hook is due after EndNow, or for a warm command
/// whose node is gone.
struct WorkStages {
  enum class State { none, runs, ends, last_hook, is_killed };
  using enum State;
  static constexpr std::string_view machine = "work";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // There is no work until WorkBegan. A Release is sent only in this stage.
      {none, "none", {runs}},
      // Programs can start, until EndWork or EndNow, the death of the node, or a low lease.
      {runs, "runs", {ends}},
      // The programs got SIGTERM, or an early SIGKILL that leaves time for the last hook.
      {ends, "ends", {last_hook, none, is_killed}},
      // The last hook is running, until it exits, its time is over, or EndNow.
      {last_hook, "last_hook", {none, is_killed}},
      // Everything got SIGKILL.
      {is_killed, "is_killed", {last_hook, none}},
  });
};

/// The decisions of the keeper of one node, from its start to its end.
class KeeperCore {
 public:
  /// `now` never goes back.
  [[nodiscard]] Effects step(Instant now, const Event& event);

  /// Programs of the goose may run: from WorkBegan until Effects::over.
  [[nodiscard]] bool has_work() const { return !work_.is(Stage::none); }
  /// The programs of the goose have to end, or the last hook runs.
  [[nodiscard]] bool ends_work() const { return has_work() && !work_.is(Stage::runs); }
  /// True if a program may start at `now`: the work runs, and its SIGTERM is not due yet. The
  /// keeper has to ask before each start, because the lease may have ended while the keeper was
  /// stalled.
  [[nodiscard]] bool may_start(Instant now) const {
    return work_.is(Stage::runs) && now < sigterm_at();
  }
  /// True if the present work has a command of --warm. Such a command stays alive after the work,
  /// if the on-duck hook succeeds in time.
  [[nodiscard]] bool is_warm() const { return has_work() && is_warm_; }

 private:
  using Stage = WorkStages::State;

  void on(const Beat& beat);
  void on(const Saving& saving);
  void on(const Saved& saved);
  void on(const Held& held);
  void on(const Voters& voters) { voters_ = voters.count; }
  void on(const WorkBegan& began);
  void on(const EndWork& ending);
  void on(const WorkEnded& ended);
  void on(const CleanExit& /*exit*/) { needs_release_ = false; }
  void on(const NodeEnded& /*ended*/) { node_ended_ = true; }
  void on(const VoterAcked& /*answered*/) { ++acks_; }
  void on(const VoterSettled& /*settled*/) { ++settled_; }
  void on(const EndNow& now);
  void on(const Tick& tick);

  void set_lease_end(std::optional<Instant> lease_end);
  void kill_node();
  void end_work(Instant limit);
  void watch_work();
  void release_when_free();
  [[nodiscard]] std::optional<Instant> node_hangs_at() const;
  [[nodiscard]] bool node_is_gone() const { return node_killed_ || node_ended_; }
  [[nodiscard]] Instant work_limit() const;
  [[nodiscard]] Instant sigterm_at() const;
  [[nodiscard]] std::optional<Instant> addresses_end_at() const;
  [[nodiscard]] std::optional<Instant> work_is_killed_at() const;
  [[nodiscard]] std::optional<Instant> wake_at() const;
  [[nodiscard]] std::optional<Instant> work_is_dead_by() const;

  Instant now_;  ///< The time of the present step.
  /// The last Effects::wake_at. If the next step comes much later, the keeper was stalled.
  std::optional<Instant> wake_at_;

  /// The silence of the node since its last sign of life. None: the node starts, and has sent
  /// nothing yet.
  std::optional<Silence> silence_;
  Duration promise_ = promise_default;  ///< The promise in the node's last Beat.
  std::optional<Instant> lease_end_;    ///< The end of the node's lease. None: the node is a duck.
  bool saving_ = false;       ///< The node waits for its disk: from Saving until Saved or a Beat.
  bool node_killed_ = false;  ///< Effects::kill_node was given. The node may still live.
  bool node_ended_ = false;   ///< The death of the node is proven: NodeEnded has come.
  bool needs_release_ =
      true;  ///< The voters need a Release if the node dies. CleanExit clears this.

  StateMachine<WorkStages> work_;
  Duration grace_{0};           ///< WorkBegan::grace, cut to grace_max() at each Beat.
  Duration takeover_delay_{0};  ///< WorkBegan::takeover_delay.
  Duration hook_reserve_{0};    ///< WorkBegan::hook_reserve.
  /// The last work had a takeover delay, and its last hook has not succeeded. A Release would
  /// confirm a stop that nobody has seen.
  bool is_unconfirmed_ = false;
  /// How long the last hook may take. None: no hook is due, or the hook has begun.
  std::optional<Duration> last_hook_;
  /// WorkBegan::is_warm: the command outlives the work if the on-duck hook succeeds in time.
  bool is_warm_ = false;
  bool makes_room_ = false;  ///< The command was killed early, to leave time for the last hook.
  Instant work_limit_;       ///< When a command that has to end, or the last hook, is killed.
  Instant work_killed_at_;   ///< When SIGKILL was sent for the last time.
  /// The end of the last lease that the node has reported. Unlike `lease_end_`, this time stays
  /// when the node becomes a duck.
  Instant work_may_live_until_;

  /// No Release is sent before this time: the end of the latest hold, or of the wait after a last
  /// hook that has failed.
  Instant held_until_;
  std::size_t voters_ = 0;   ///< The number of voters to which a Release can be sent.
  std::size_t acks_ = 0;     ///< The number of voters that have accepted the Release.
  std::size_t settled_ = 0;  ///< The number of voters that are done: see VoterSettled.
  bool is_forced_ = false;   ///< An operator has sent a second signal to stop (EndNow).
  std::optional<Instant> release_began_;  ///< When Effects::release was given. None: not yet.

  Effects out_;  ///< The effects of the present step so far.
};

}  // namespace duckduckgoose::keeper
