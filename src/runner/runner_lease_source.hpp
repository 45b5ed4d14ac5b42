#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/process_exit.hpp"
#include "names/runner_protocol.hpp"
#include "runner/settings.hpp"
#include "runner/state_changes.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "supervise/supervisor/lease_source.hpp"

namespace duckduckgoose::runner {

/// A runner's lease source. The lease comes from the local node (NameLeaseSource) or from a record
/// in an external store (StoreLeaseSource). Either way, the runner keeps its lease, even an expired
/// one, until all its programs are dead.
class RunnerLeaseSource : public supervise::LeaseSource {
 public:
  struct Listener {
    /// The lease, or any other state exposed by this class, might have changed.
    std::function<void()> on_change;
    /// This runner can never get a lease, so it has to exit.
    std::function<void(ProcessExit why)> on_end;
    /// has_unconfirmed_stop() has changed. It becomes true before any program starts.
    std::function<void(bool has_unconfirmed_stop)> on_unconfirmed_stop;
    /// See names::RunnerResponse::conflict.
    std::function<void(const std::string& conflict)> on_conflict{};
    /// A cheaper on_change, for when the lease has merely been extended.
    std::function<void()> on_renewal{};
  };
  RunnerLeaseSource(net::Loop& loop, const Settings& settings, Listener listener)
      : loop_{loop}, settings_{settings}, listener_{std::move(listener)} {}

  /// Starts requesting the lease. `last_run` is the run ID of this service's previous local runner,
  /// whose processes are dead or being killed. Empty: no such runner is known.
  virtual void start(std::string_view last_run) = 0;
  /// Releases the lease permanently, as soon as nothing is running.
  virtual void stop(ReleaseReason why) = 0;

  [[nodiscard]] bool has_lease() const { return until().has_value(); }
  /// The token of the lease, which stays the same until all programs are dead.
  [[nodiscard]] virtual std::optional<Token> held_token() const { return std::nullopt; }
  /// Lets a scheduled job's command start under this lease. Until then, lease() returns none.
  void permit_start(Token token) {
    permitted_token_ = token;
    listener_.on_change();
  }
  /// Makes a scheduled job's command stop by this time, even if the lease lasts longer.
  void set_deadline(Instant until) {
    job_deadline_ = until;
    listener_.on_change();
  }
  /// Stops the work within the grace period, because another machine has already taken it over
  /// (docs/protocol.md, rule N16).
  void supersede();
  /// True if all programs are dead but the on-duck hook failed. The lease is then not released, so
  /// the next machine must wait for it to expire.
  [[nodiscard]] bool stop_has_failed() const { return stop_has_failed_; }

  /// True from the start of a service with a takeover delay until its stop is confirmed. During
  /// that time, this machine prevents the service from starting on any other machine
  /// (docs/protocol.md, rule N12).
  [[nodiscard]] virtual bool has_unconfirmed_stop() const { return false; }
  /// Has no effect without a takeover delay, or while the work is running.
  virtual void set_unconfirmed_stop(bool /*has_unconfirmed_stop*/) {}

  /// True if the node or the store knows that this runner has no lease, or if it never had one.
  [[nodiscard]] virtual bool is_release_confirmed() const = 0;
  /// How long a stopping runner waits for is_release_confirmed().
  [[nodiscard]] virtual Duration release_timeout() const = 0;
  /// The message that releases the lease if this process crashes. The keeper sends it once all
  /// programs are dead, so that other machines need not wait for the lease to expire. Empty: there
  /// is nothing to release.
  [[nodiscard]] virtual keeper::Proof death_proof() const = 0;

  /// Why this runner currently cannot acquire or renew a lease, as a sentence. Empty: it can.
  [[nodiscard]] virtual std::string trouble() const = 0;
  /// When the store began continuously refusing this runner. None: it is not refusing it.
  [[nodiscard]] virtual std::optional<Instant> refused_since() const { return std::nullopt; }
  /// Describes a runner that is waiting normally: "waiting as a spare for mail".
  [[nodiscard]] virtual std::string waiting_text() const = 0;
  /// True if the node has reported that the service is disabled.
  [[nodiscard]] virtual bool is_disabled() const { return false; }
  /// True if the current or last turn has lapsed (names::Claim::lapsed).
  [[nodiscard]] virtual bool has_lapsed() const { return false; }
  /// See names::RunnerResponse::vip_refused.
  [[nodiscard]] virtual std::string vip_refusal() const { return {}; }
  /// Forwards the service's state to the node, which shows it in `status`.
  virtual void report(const names::Report& /*report*/) {}
  /// Reports failures on this machine. `is_failing`: the work is failing and no other machine has
  /// taken it over, so the lease goes to the next machine that appears. Until `failed_until`, other
  /// machines should be preferred for a free lease.
  virtual void set_failures(bool is_failing, Instant failed_until) = 0;
  /// Forwards the state of the --vip interfaces to the goose. An external store ignores it.
  virtual void set_carrier(names::CarrierState /*carrier*/) {}
  /// Sets the result of --ready. A machine that is not ready does not request a lease. If it
  /// `is_unchecked`, it only asks to get back the turn that has lapsed (names::Claim::unchecked).
  void set_ready(bool is_ready, bool is_unchecked = false);
  /// The environment variables that describe this lease to the command: "DUCK_TOKEN=7".
  [[nodiscard]] virtual std::vector<std::string> variables() const = 0;
  /// Adds what only the node knows. An external store has nothing to add.
  virtual void add_facts(StateFacts& /*facts*/) const {}

  // LeaseSource
  [[nodiscard]] keeper::TakeAddresses address_free_times() const final { return vip_takeover_; }
  [[nodiscard]] bool try_begin_work() final;
  void on_work_ended(bool ok) final;
  void stand_aside(Instant until) final;

 protected:
  /// When the lease expires. None: this runner has no lease.
  [[nodiscard]] virtual std::optional<Instant> until() const = 0;
  /// True if another machine has been chosen to get the lease next.
  [[nodiscard]] virtual bool has_successor() const = 0;
  /// Releases the lease immediately. All programs must be dead.
  virtual void end_lease() = 0;
  /// Notes that the turn is ending because its lease was not renewed in time.
  virtual void record_lapse() {}
  /// Stops renewing the lease, so that it expires.
  virtual void stop_renewing() {}
  /// Requests or declines a lease, because aside_until() might have changed.
  virtual void on_aside_changed() = 0;
  /// This machine does not want a new lease before this time.
  [[nodiscard]] Instant aside_until() const { return is_ready_ ? aside_until_ : Instant::max(); }
  [[nodiscard]] bool is_unchecked() const { return is_unchecked_; }
  /// Sets the derived class's timer to its next deadline.
  virtual void arm_timer() = 0;
  /// Computes when this machine can take the --vip addresses. Call this when a lease begins.
  /// `is_late`: the previous holder stopped responding, so its machine might still have them.
  /// `last_promise`: that holder's promise.
  void schedule_vip_takeover(bool is_late, Duration last_promise) {
    vip_takeover_ = {};
    if (is_late) vip_takeover_ = keeper::take_addresses_after(net::Loop::now(), last_promise);
  }

  [[nodiscard]] bool is_superseded() const {
    return superseded_token_ && superseded_token_ == held_token();
  }
  [[nodiscard]] Revocation make_revocation(ReleaseReason why) const {
    if (is_superseded()) return {.why = ReleaseReason::lease_ran_low, .is_superseded = true};
    return {.why = why,
            .is_for_failure = is_failing_ && !on_answer_ && why == ReleaseReason::handover};
  }

  net::Loop& loop_;
  const Settings& settings_;
  Listener listener_;
  keeper::TakeAddresses vip_takeover_;
  std::optional<Token> permitted_token_;   ///< See permit_start().
  Instant job_deadline_ = Instant::max();  ///< See set_deadline().
  bool is_working_ = false;                ///< True from try_begin_work() until on_work_ended().
  bool stop_has_failed_ = false;           ///< The current lease's last hook failed.
  bool is_failing_ = false;                ///< The first argument of the last set_failures().
  bool is_stopping_ = false;               ///< stop() was called.
  /// Why the lease is being released. None: it is not.
  std::optional<ReleaseReason> release_reason_;
  /// The callback from give_back(). Set while this runner is offering the lease to other machines.
  OnOfferResult on_answer_;
  /// The reason passed to give_back() for that offer.
  ReleaseReason offer_reason_{};

 private:
  void end_lease_if_over();

  std::optional<Token> superseded_token_;  ///< The lease that supersede() was last called for.
  Instant aside_until_;                    ///< The argument of the last stand_aside().
  bool is_ready_ = !settings_.ready;       ///< The last --ready check passed, or there is no check.
  bool is_unchecked_ = false;              ///< `is_ready_` is only presumed, after a lapse.
  net::Timer end_timer_;                   ///< Ends the lease after an offer has been accepted.
};

}  // namespace duckduckgoose::runner
