#pragma once

#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/state_machine.hpp"
#include "supervise/supervisor/lease_source.hpp"
#include "supervise/supervisor/restart_policy.hpp"

namespace duckduckgoose::runner {

/// The states of a runner's turn. The "work" is all programs that run under the lease, including
/// the on-duck hook. A turn ends when its lease is released, which leads to `waiting`, or to
/// `releasing` if the runner has been told to stop. An expired lease is never renewed, but the turn
/// lasts until the work has ended.
struct TurnStates {
  enum class State {
    waiting,
    granted,
    working,
    offering,
    stopping,
    handed_over,
    hook_failed,
    retrying_hook,
    releasing,
    released
  };
  using enum State;
  static constexpr std::string_view machine = "turn";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // There is no lease. on_lease() grants one, and stop() leads to `releasing`.
      {waiting, "waiting", {granted, releasing}},
      // There is a lease but no work, so expiry, a successor, give_back() or stop() ends the turn.
      // begin_work() leads to `working`, or to `offering` if an offer is pending. After a turn that
      // ended with its command (Options::ends_with_command), a failed cleanup can be reported late.
      {granted, "granted", {working, offering, hook_failed, waiting, releasing}},
      // The work runs until offer(), or until a successor, give_back() or stop() revokes the lease.
      // It can also end unasked, because the keeper stops it in time even if this process is
      // frozen.
      // The turn then ends if the lease has expired, and otherwise returns to `granted`.
      {working, "working", {offering, stopping, granted, hook_failed, waiting}},
      // Like `working`, while a successor is sought. If the deadline passes first, the offer is
      // declined. give_back() and stop() drop the offer without an answer.
      {offering, "offering", {working, stopping, granted, hook_failed, waiting}},
      // The work is being stopped, and the lease is renewed meanwhile. on_work_ended() ends the
      // turn, unless the hook has failed or an offer has found a successor.
      {stopping, "stopping", {handed_over, hook_failed, waiting, releasing}},
      // The offer is accepted. The turn ends in the next loop iteration, so that the supervisor can
      // first stand aside. If begin_work() retries a hook before that, the turn waits for the hook.
      {handed_over, "handed_over", {stopping, waiting, releasing}},
      // The on-duck hook failed, so the lease is not renewed, and the turn ends when it expires.
      // stop() changes nothing here, but lets the runner exit without releasing the lease.
      {hook_failed, "hook_failed", {retrying_hook, waiting, releasing}},
      // begin_work() is running the hook again. Its success ends the turn, and expiry does not. As
      // in `hook_failed`, the runner can exit after stop(); the keeper then sees the hook through.
      {retrying_hook, "retrying_hook", {hook_failed, waiting, releasing}},
      // The runner is exiting and has no lease. It waits for the deadline from await_release().
      {releasing, "releasing", {released}},
      // The release is confirmed, or the runner has given up waiting. The runner exits.
      {released, "released", {}},
  });
};

/// Decides when a runner can work under its lease, and when it releases that lease. A turn does no
/// I/O: each event returns the Effects to perform. names::RunnerLease or elector::LeaseElector
/// computes when the lease expires.
class Turn {
 public:
  using State = TurnStates::State;
  struct Options {
    bool needs_permit = false;  ///< The runner is a scheduled job. See permit().
    /// Nothing remains to be done once the command has exited, so a handover needs no successor.
    bool ends_with_command = false;
    /// A turn with a successor counts as a handover even if its runner then stops or fails.
    bool keeps_handover_reason = false;
  };
  explicit Turn(const Options& options) : options_{options} {}
  /// The delay before a command that has exited restarts, if the lease returns to this machine.
  static constexpr Duration restart_delay = supervise::RestartPolicy::backoff_min;

  /// What to tell the node or the store.
  enum class Request {
    none,
    ask,    ///< Request or decline the next lease, because aside_until() might have changed.
    offer,  ///< Look for a successor, and call await_successor().
    keep,   ///< Stop looking for a successor, and keep the lease.
    stop_renewing,  ///< Let the lease expire.
    release         ///< The turn has ended. Free the lease, and then act as for `ask`.
  };
  /// The actions that follow from one event, in the order in which to perform them.
  struct Effects {
    std::vector<Transition> transitions{};
    std::vector<std::string_view> violations{};  ///< See check_invariant().
    bool confirms_stop = false;  ///< The work has ended cleanly (docs/protocol.md, rule N11).
    /// The time of a lapse, which ends a turn only because its lease was not renewed in time. None
    /// if the work was failing or on offer at that time.
    std::optional<Instant> lapsed_at{};
    Request request = Request::none;
    /// With `release`: why the turn has ended. None: its on-duck hook failed.
    std::optional<ReleaseReason> why{};
    std::optional<bool> is_offer_taken{};  ///< The answer to offer(). None: there is none yet.
    bool has_changed = false;              ///< lease() or can_exit() might have changed.
  };

  // ---- Events from the node or the store.

  struct Lease {
    Instant until{};
    Token token{};
    bool has_successor = false;  ///< Another machine has been chosen to get the lease next.
    Instant delay_end{};         ///< See WorkLease::delay_end.
  };
  /// The lease has been granted or updated.
  [[nodiscard]] Effects on_lease(Instant now, const Lease& lease);
  /// Limits the search for a successor to `until`, unless it already has a limit.
  void await_successor(Instant until);
  /// Another machine has already taken over, so the work must stop within the grace period
  /// (docs/protocol.md, rule N16).
  [[nodiscard]] Effects supersede(Instant now);

  // ---- Events from the supervisor. See supervise::LeaseSource.

  /// The work begins, which requires a lease. Check is_working() afterwards.
  [[nodiscard]] Effects begin_work();
  /// All programs are dead. `ok` is false if the on-duck hook failed.
  [[nodiscard]] Effects on_work_ended(Instant now, bool ok);
  /// This machine cannot continue, for example because its lease has run low.
  [[nodiscard]] Effects give_back(Instant now, ReleaseReason why);
  /// Another machine should take over, but the turn continues if there is none.
  [[nodiscard]] Effects offer(Instant now, ReleaseReason why);
  /// The work has recovered, so the search for a successor ends, unless it has already succeeded.
  [[nodiscard]] Effects withdraw_offer(Instant now);
  /// This machine does not want a new lease before `until`.
  [[nodiscard]] Effects stand_aside(Instant until);
  /// `is_failing`: the work is failing here, and no other machine has taken it over.
  void set_failing(bool is_failing) { is_failing_ = is_failing; }

  // ---- Events from the rest of the runner.

  /// The result of the readiness check. `unchecked`: there is none yet, so the machine asks only
  /// for the turn that has lapsed (names::Claim::unchecked).
  enum class Readiness { ready, unchecked, unready };
  [[nodiscard]] Effects set_readiness(Readiness readiness);
  /// Lets a scheduled job's command start under the lease with this token.
  [[nodiscard]] Effects permit(Token token);
  /// Makes a scheduled job's command stop by this time, even if the lease lasts longer.
  [[nodiscard]] Effects limit_work(Instant until);
  /// The runner must exit, for example because of SIGTERM. It takes no further lease.
  [[nodiscard]] Effects stop(Instant now, ReleaseReason why);
  /// After stop(), limits the wait for the release to be confirmed. Pass `now` once it is.
  [[nodiscard]] Effects await_release(Instant now, Instant until);
  /// Call this at deadline().
  [[nodiscard]] Effects on_deadline(Instant now);

  // ---- Queries.

  [[nodiscard]] std::optional<Instant> deadline() const;
  /// The lease as the supervisor sees it. None: no work can start yet.
  [[nodiscard]] std::optional<supervise::LeaseSource::WorkLease> lease(Instant now) const;
  /// The token of the current turn. None: there is no lease, not even an expired one.
  [[nodiscard]] std::optional<Token> token() const {
    return lease_ ? std::optional{lease_->token} : std::nullopt;
  }
  [[nodiscard]] bool has_lease() const { return lease_.has_value(); }
  [[nodiscard]] bool has_offer() const { return offer_.has_value(); }
  [[nodiscard]] bool has_offer(ReleaseReason why) const { return offer_ == why; }
  [[nodiscard]] bool is_working() const {
    return state_.is(State::working, State::offering, State::stopping, State::retrying_hook);
  }
  /// True if the turn has a lease that is not revoked.
  [[nodiscard]] bool is_active() const {
    return state_.is(State::granted, State::working, State::offering);
  }
  [[nodiscard]] bool stop_has_failed() const {
    return state_.is(State::hook_failed, State::retrying_hook);
  }
  /// After stop(): true if the turn no longer delays the runner's exit.
  [[nodiscard]] bool can_exit() const { return stop_has_failed() || state_.is(State::released); }
  [[nodiscard]] bool is_failing() const { return is_failing_; }
  [[nodiscard]] bool is_superseded() const { return is_superseded_; }
  [[nodiscard]] bool is_unchecked() const { return readiness_ == Readiness::unchecked; }
  [[nodiscard]] Instant aside_until() const {
    return is_exiting_ || readiness_ == Readiness::unready ? Instant::max() : aside_until_;
  }
  /// All members except the constant options. The state-space search varies each of them.
  [[nodiscard]] auto state() const {
    return std::tuple{
        state_.get(),      lease_,         reason_,      offer_,      successor_deadline_,
        release_deadline_, restart_at_,    permitted_,   work_limit_, is_exiting_,
        is_failing_,       is_superseded_, aside_until_, readiness_};
  }

 private:
  void revoke(Instant now, ReleaseReason why, Effects& out);
  void stop_work_or_end(Instant now, Effects& out);
  void end(Instant now, Effects& out);
  void note_lapse(Instant now, Effects& out) const;
  void enter(State state, Effects& out);

  Options options_;
  StateMachine<TurnStates> state_;
  std::optional<Lease> lease_;
  std::optional<ReleaseReason> reason_;        ///< Why this machine is giving up the lease.
  std::optional<ReleaseReason> offer_;         ///< The reason for an offer that has no answer yet.
  std::optional<Instant> successor_deadline_;  ///< When the search for a successor ends.
  std::optional<Instant> release_deadline_;    ///< When the wait for a confirmed release ends.
  std::optional<Instant> restart_at_;          ///< When `restart_delay` has elapsed.
  std::optional<Token> permitted_;
  Instant work_limit_ = Instant::max();
  Instant aside_until_;
  Readiness readiness_ = Readiness::ready;
  bool is_exiting_ = false;
  bool is_failing_ = false;
  bool is_superseded_ = false;
};

}  // namespace duckduckgoose::runner
