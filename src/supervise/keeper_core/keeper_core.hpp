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

/// The keeper's decision logic, as a value type: when to kill its node, when to stop the goose's
/// command, and when it is safe to tell the voters that the node has died. See
/// docs/internals/safety.md.
namespace duckduckgoose::keeper {

/// A sign of life from the node. A goose sends one every few milliseconds (see beat_interval()).
struct Beat {
  Duration promise = promise_default;
  /// When the node's lease expires, as far as the node knows. None: the node is not the goose.
  std::optional<Instant> lease_end{};
  Instant at{};  ///< When the beat was sent. Instant{}: use its arrival time.
  /// The sender is a runner that gets its lease from the goose, rather than a node or a runner with
  /// an external store. A machine can have hundreds of those, so such a runner and its keeper check
  /// on each other less often. They also rely on the goose to move the service off a dead link.
  bool is_granted_by_goose = false;
  Instant delay_end{};  ///< See supervise::LeaseSource::WorkLease::delay_end.
};
/// The node is about to write its state file, and sends nothing until the write completes. For
/// `lease_end`, see Beat.
struct Saving {
  std::optional<Instant> lease_end{};
};
/// The write has completed or failed.
struct Saved {};
/// The node has granted a hold: a guarantee that its lease is not released before `until`. The
/// keeper sends no Release before then, even in a later tenure.
struct HoldGranted {
  Instant until{};
};
/// The number of voters to which the keeper can send the Release if the node dies.
struct VoterCount {
  std::size_t count = 0;
};
/// The goose is about to start its work: the command and the hooks.
struct WorkBegan {
  Duration grace{0};  ///< The time from SIGTERM to SIGKILL, if the lease lasts that long.
  /// The timeout for the last hook (--on-duck). The hook starts once all other programs are dead,
  /// and can outlive the lease. None: there is no such hook.
  std::optional<Duration> hook_timeout{};
  /// True with --warm: the command also runs without a lease, and only the last hook makes it stop
  /// working. The keeper therefore kills the command unless that hook succeeds before the lease
  /// expires.
  bool is_warm = false;
  /// How long the programs can outlive the lease while stopping, because the next machine waits for
  /// a takeover delay. The delay postpones neither SIGTERM nor the removal of the addresses.
  Duration takeover_delay{0};
  Duration hook_reserve{0};  ///< The part of `takeover_delay` reserved for the last hook.
  /// The longest time from SIGTERM to SIGKILL if the lease runs low, but is then renewed.
  Duration extended_grace{0};
  bool is_delay_default = false;  ///< `takeover_delay` applies only until Beat::delay_end.
};
/// An order to stop the command, for example for a handover. The command gets SIGTERM now, and
/// SIGKILL by `limit` at the latest. The node can keep renewing the lease in the meantime.
struct EndWork {
  Instant limit{};
  /// Another machine is already doing the work. The addresses are therefore removed immediately,
  /// and no part of a takeover delay is reserved for the last hook.
  bool is_superseded = false;
};
/// The kernel has confirmed that all processes started by the goose are dead. `ok` is false if the
/// last program to exit failed.
struct WorkEnded {
  bool ok = true;
};
/// The node is exiting on its own. The voters need no Release, because the node has released its
/// lease or never had one.
struct CleanExit {};
/// waitid() has confirmed that the node is dead, not merely stopped.
struct NodeEnded {};
/// One more voter has accepted the Release.
struct VoterAcked {};
/// One more voter has either accepted the Release or turned out to be unreachable.
struct VoterSettled {};
/// An operator has sent a second stop signal, so all processes are killed immediately.
struct ForceStop {};
/// Time has passed. All pending messages are delivered to the KeeperCore before this event.
struct Tick {
  /// The node's process state, as reported by the kernel just before the messages were read. None:
  /// not available.
  std::optional<ProcessSample> node{};
};

using Event =
    std::variant<Beat, Saving, Saved, HoldGranted, VoterCount, WorkBegan, EndWork, WorkEnded,
                 CleanExit, NodeEnded, VoterAcked, VoterSettled, ForceStop, Tick>;

/// The actions that the keeper performs after a step, in this order.
struct Effects {
  bool kill_node = false;  ///< Send SIGKILL to the node.
  /// Send SIGTERM to the command, and tell the node that its tenure is over.
  bool end_work = false;
  /// Remove the addresses before the command has stopped, because the lease is about to expire.
  bool drop_addresses = false;
  bool kill_work = false;                 ///< Send SIGKILL to the command and all its descendants.
  bool kill_standby = false;              ///< Also send SIGKILL to the warm command.
  bool start_last_hook = false;           ///< Start the last hook.
  std::optional<WorkEnded> work_ended{};  ///< Tell the node that all of its work is dead.
  bool send_release = false;              ///< Tell every voter of the node's death.
  bool exit = false;                      ///< Nothing is left to do, so exit.
  std::optional<Instant> wake_at{};       ///< When the next Tick is due. An early one is harmless.
  /// When all of the goose's processes must be dead, even if the keeper is stalled. None: there are
  /// no such processes, they have been sent SIGKILL, or the last hook (which can outlive the lease)
  /// is running.
  std::optional<Instant> dead_by{};
  std::vector<Transition> transitions{};  ///< This step's stage changes, for the log.
};

/// How often a goose gives its keeper a sign of life: twice per heartbeat interval. This lets the
/// keeper detect a hung goose within a quarter of a promise, even if beats are late.
[[nodiscard]] constexpr Duration beat_interval(Duration promise) { return promise / 20; }
/// The longest interval between a runner's signs of life. It gives one with each renewal, and those
/// arrive slightly more often, so an idle runner needs no timer.
[[nodiscard]] constexpr Duration runner_beat_interval(Duration promise) { return promise / 8; }
inline constexpr Duration duck_beat_interval = std::chrono::seconds{2};

/// The keeper kills a goose that has been silent for this long, as measured by Silence. On a busy
/// machine a process can wait 25 ms for a CPU, so the timeout is never shorter than that.
[[nodiscard]] constexpr Duration leader_hang_timeout(Duration promise) {
  constexpr Duration shortest = std::chrono::milliseconds{25};
  return std::max<Duration>(promise / 4, shortest);
}
/// The same for a runner with a lease. It must exceed the longest pause of the whole machine that
/// the keeper can miss, plus runner_beat_interval().
[[nodiscard]] constexpr Duration runner_hang_timeout(Duration promise) {
  return 2 * leader_hang_timeout(promise);
}
/// The timeout for a process that holds a lease, which is either a runner or the goose.
[[nodiscard]] constexpr Duration hang_timeout(Duration promise, bool is_granted_by_goose) {
  return is_granted_by_goose ? runner_hang_timeout(promise) : leader_hang_timeout(promise);
}
/// The keeper kills a duck that has been silent for this long, as measured by Silence. The timeout
/// is long because a silent duck does no harm. It also applies to a node that is saving: if the
/// save outlasts the lease, only the tenure is lost, and there is no need to kill the node.
inline constexpr Duration follower_hang_timeout = std::chrono::seconds{10};

/// How often the keeper wakes up to check on its goose. A late wake-up shows that the whole machine
/// was stalled, in which case the goose's silence does not prove that it is hung.
[[nodiscard]] constexpr Duration poll_interval(Duration promise) { return promise / 10; }
/// The same for a runner, as long as its signs of life arrive in time.
[[nodiscard]] constexpr Duration runner_poll_interval(Duration promise) { return promise / 4; }

/// If a wake-up is later than this, the keeper assumes that it was stalled. The node might have
/// been stalled too, so the keeper restarts its measurement of the node's silence.
[[nodiscard]] constexpr Duration stall_threshold(Duration promise) { return promise / 20; }

/// How long the keeper tries to send the Release: enough for several round trips and a lost packet.
[[nodiscard]] constexpr Duration release_timeout(Duration promise) {
  constexpr Duration shortest = std::chrono::milliseconds{50};
  constexpr Duration longest = std::chrono::seconds{1};
  return std::clamp<Duration>(promise / 2, shortest, longest);
}

/// How long the keeper waits for a process to die after SIGKILL. A process that survives longer is
/// in uninterruptible sleep, so the keeper gives up and sends no Release.
inline constexpr Duration kill_timeout = std::chrono::seconds{10};

/// The time from SIGTERM to SIGKILL, if --grace does not set it.
[[nodiscard]] constexpr Duration grace_default(Duration promise) { return promise / 4; }

/// The maximum for --grace, the time from SIGTERM to SIGKILL. A longer grace period would not fit
/// into the lease of a goose that has lost contact with the voters.
[[nodiscard]] constexpr Duration grace_max(Duration promise) { return promise / 2; }

/// The stages of the work (all of the goose's programs). WorkEnded moves to `last_hook` if that
/// hook is due, and otherwise to `none`. No hook is due after ForceStop, or for a warm command
/// whose node is gone.
struct WorkStages {
  enum class State { none, runs, ends, last_hook, is_killed };
  using enum State;
  static constexpr std::string_view machine = "work";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // There is no work until WorkBegan. A Release is sent only in this stage.
      {none, "none", {runs}},
      // Programs can start until EndWork or ForceStop arrives, the node dies or the lease runs low.
      {runs, "runs", {ends}},
      // The programs were sent SIGTERM, or were sent SIGKILL early to leave time for the last hook.
      {ends, "ends", {last_hook, none, is_killed}},
      // The last hook is running, until it exits, times out or is cut short by ForceStop.
      {last_hook, "last_hook", {none, is_killed}},
      // Everything has been sent SIGKILL.
      {is_killed, "is_killed", {last_hook, none}},
  });
};

/// Makes all decisions for the keeper of one node.
class KeeperCore {
 public:
  /// `now` must never decrease.
  [[nodiscard]] Effects step(Instant now, const Event& event);

  /// True from WorkBegan until Effects::work_ended, while the goose's programs might be running.
  [[nodiscard]] bool has_work() const { return !work_.is(Stage::none); }
  /// True while the goose's programs are being stopped or the last hook is running.
  [[nodiscard]] bool is_stopping_work() const { return has_work() && !work_.is(Stage::runs); }
  /// True if a program can start at `now`: the work is running, and SIGTERM is not due yet. The
  /// keeper must check this before each start, because the lease might have expired while it was
  /// stalled.
  [[nodiscard]] bool may_start(Instant now) const {
    return work_.is(Stage::runs) && now < sigterm_at();
  }
  /// True if the current work has a warm command, which outlives the work if the on-duck hook
  /// succeeds in time.
  [[nodiscard]] bool is_warm() const { return has_work() && is_warm_; }
  /// The time at which a command whose lease is not renewed gets SIGTERM.
  [[nodiscard]] Instant sigterm_at() const;
  /// When the stopping command gets SIGKILL, if its lease has run low or is lost. None: the command
  /// is not stopping, or the lease of a planned stop is still being renewed.
  [[nodiscard]] std::optional<Instant> unplanned_kill_at() const;
  /// True if a warm command's last hook cannot have its full time, because the lease is over.
  [[nodiscard]] bool is_hook_cut_short() const;

 private:
  using Stage = WorkStages::State;

  void on(const Beat& beat);
  void on(const Saving& saving);
  void on(const Saved& saved);
  void on(const HoldGranted& held);
  void on(const VoterCount& voters) { voter_count_ = voters.count; }
  void on(const WorkBegan& began);
  void on(const EndWork& ending);
  void on(const WorkEnded& ended);
  void on(const CleanExit& /*exit*/) { needs_release_ = false; }
  void on(const NodeEnded& /*ended*/) { node_ended_ = true; }
  void on(const VoterAcked& /*answered*/) { ++acks_; }
  void on(const VoterSettled& /*settled*/) { ++settled_voters_; }
  void on(const ForceStop& now);
  void on(const Tick& tick);

  void set_lease_end(std::optional<Instant> lease_end);
  void kill_node();
  void end_work(Instant limit);
  void check_work_deadlines();
  void release_when_free();
  [[nodiscard]] std::optional<Instant> node_hang_deadline() const;
  [[nodiscard]] bool node_is_gone() const { return node_killed_ || node_ended_; }
  [[nodiscard]] Duration extra_time() const;
  [[nodiscard]] Instant work_deadline() const;
  [[nodiscard]] Instant latest_kill_at() const;
  [[nodiscard]] std::optional<Instant> addresses_end_at() const;
  [[nodiscard]] std::optional<Instant> sigkill_at() const;
  [[nodiscard]] std::optional<Instant> wake_at() const;
  [[nodiscard]] std::optional<Instant> work_dead_by() const;

  Instant now_;  ///< The time of the current step.
  /// The last Effects::wake_at. If the next step comes much later, the keeper was stalled.
  std::optional<Instant> wake_at_;

  /// The node's silence since its last sign of life. None: the node is starting and has not sent
  /// anything yet.
  std::optional<Silence> silence_;
  Duration promise_ = promise_default;  ///< The promise in the node's last Beat.
  /// When the next Beat from a runner is due. None: the keeper's child is a node.
  std::optional<Instant> runner_due_at_;
  std::optional<Instant> lease_end_;  ///< When the node's lease expires. None: it is a duck.
  bool is_saving_ = false;  ///< The node is blocked on its disk, from Saving until Saved or a Beat.
  bool node_killed_ = false;  ///< Effects::kill_node was issued. The node might still be alive.
  bool node_ended_ = false;   ///< NodeEnded has arrived, proving that the node is dead.
  /// Cleared by CleanExit.
  bool needs_release_ = true;

  StateMachine<WorkStages> work_;
  Duration grace_{0};              ///< WorkBegan::grace, capped at grace_max() on each Beat.
  Duration takeover_delay_{0};     ///< WorkBegan::takeover_delay.
  Duration hook_reserve_{0};       ///< WorkBegan::hook_reserve.
  Duration extended_grace_{0};     ///< WorkBegan::extended_grace.
  bool is_delay_default_ = false;  ///< WorkBegan::is_delay_default.
  Instant delay_end_;              ///< The latest Beat::delay_end of the current turn.
  /// The last work had a takeover delay, and its last hook did not succeed. A Release would confirm
  /// a stop that nobody has verified.
  bool is_stop_unconfirmed_ = false;
  /// The last hook's timeout. None: no hook is due, or it has already started.
  std::optional<Duration> hook_timeout_;
  /// WorkBegan::is_warm: the command outlives the work if the on-duck hook succeeds in time.
  bool is_warm_ = false;
  bool is_superseded_ = false;  ///< The current work has had an EndWork with that flag.
  bool killed_early_ = false;   ///< The command was killed early, to leave time for the last hook.
  Instant work_deadline_;       ///< When to kill a stopping command or the last hook.
  Instant work_killed_at_;      ///< When SIGKILL was last sent.
  /// The expiry time of the last lease that the node reported. Unlike `lease_end_`, it is kept when
  /// the node becomes a duck.
  Instant last_lease_end_;

  /// No Release is sent before this time: the end of the latest hold, or of the wait that follows a
  /// failed last hook.
  Instant held_until_;
  std::size_t voter_count_ = 0;     ///< The number of voters to which a Release can be sent.
  std::size_t acks_ = 0;            ///< The number of voters that have accepted the Release.
  std::size_t settled_voters_ = 0;  ///< See VoterSettled.
  bool is_stop_forced_ = false;     ///< An operator has sent a second stop signal (ForceStop).
  /// When Effects::send_release was issued. None: not yet.
  std::optional<Instant> release_started_at_;

  Effects out_;  ///< The effects collected so far in the current step.
};

}  // namespace duckduckgoose::keeper
