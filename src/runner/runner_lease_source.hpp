#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/process_exit.hpp"
#include "log/log.hpp"
#include "names/runner_protocol.hpp"
#include "runner/settings.hpp"
#include "runner/state_changes.hpp"
#include "runner/turn.hpp"

namespace duckduckgoose::runner {

class LibraryServer;

/// Drives a runner's Turn. A derived class obtains the lease from the local node (NameLeaseSource)
/// or from a record in an external store (StoreLeaseSource).
class RunnerLeaseSource : public supervise::LeaseSource {
 public:
  struct Listener {
    /// The lease, or any other state exposed by this class, might have changed.
    std::function<void()> on_change;
    /// This runner can never get a lease, so it has to exit.
    std::function<void(ProcessExit why)> on_end;
    /// has_unconfirmed_stop() has changed. It becomes true before any program starts.
    std::function<void(bool has_unconfirmed_stop)> on_unconfirmed_stop;
    /// A cheaper on_change, for when the lease has merely been extended.
    std::function<void()> on_renewal;
    /// Tells the keeper about a hold. See supervise::KeeperChannel::send_hold().
    std::function<bool(Instant until)> send_hold;
    /// Returns the runner's status_sentence().
    std::function<std::string()> describe;
  };
  /// `loop`, `log` and `settings` must outlive this object.
  RunnerLeaseSource(net::Loop& loop, Log& log, const Settings& settings, Listener listener,
                    const Turn::Options& options);

  /// Starts requesting the lease. `last_run` is the run ID of this service's previous local runner,
  /// whose processes are dead or being killed. Empty: no such runner is known.
  virtual void start(std::string_view last_run) = 0;

  [[nodiscard]] const Turn& turn() const { return turn_; }
  [[nodiscard]] bool has_lease() const { return turn_.has_lease(); }
  /// The shortest promise of the current turn. The keeper never lengthens a turn's grace period.
  [[nodiscard]] Duration shortest_promise() const { return std::min(shortest_promise_, promise()); }
  // See Turn.
  void stop(ReleaseReason why) { perform(turn_.stop(net::Loop::now(), why)); }
  void permit_start(Token token) { perform(turn_.permit(token)); }
  void set_deadline(Instant until) { perform(turn_.limit_work(until)); }
  void supersede() { perform(turn_.supersede(net::Loop::now())); }
  void withdraw_offer() { perform(turn_.withdraw_offer(net::Loop::now())); }
  void set_readiness(Turn::Readiness readiness) { perform(turn_.set_readiness(readiness)); }
  /// Waits for is_release_confirmed(), unless there is trouble(). Returns Turn::can_exit().
  [[nodiscard]] bool await_release();

  /// True from the start of a service with a takeover delay until its stop is confirmed. During
  /// that time, this machine prevents the service from starting on any other machine
  /// (docs/protocol.md, rule N12).
  [[nodiscard]] virtual bool has_unconfirmed_stop() const { return false; }
  /// Has no effect without an explicit takeover delay.
  virtual void set_unconfirmed_stop(bool /*has_unconfirmed_stop*/) {}
  /// True if the service has a default takeover delay, but its grants do not allow the extra time.
  [[nodiscard]] virtual bool lacks_default_delay() const { return false; }

  /// True if the node or the store knows that this runner has no lease, or if it never had one.
  [[nodiscard]] virtual bool is_release_confirmed() const = 0;
  /// The message that releases the lease if this process crashes. The keeper sends it once all
  /// programs are dead, so that other machines need not wait for the lease to expire. Empty: there
  /// is nothing to release.
  [[nodiscard]] virtual keeper::Proof death_proof() const = 0;

  /// This runner's standing with the node or the store.
  struct Standing {
    bool is_disabled = false;   ///< The node has reported that the service is disabled.
    bool has_lapsed = false;    ///< The current or last turn has lapsed (names::Claim::lapsed).
    std::string vip_refusal{};  ///< See names::RunnerResponse::vip_refused.
    /// When the store began continuously refusing this runner. None: it is not refusing it.
    std::optional<Instant> refused_since{};
  };
  [[nodiscard]] const Standing& standing() const { return standing_; }
  /// Why this runner currently cannot acquire or renew a lease, as a sentence. Empty: it can.
  [[nodiscard]] virtual std::string trouble() const = 0;
  /// The machine that has the lease, as far as this runner knows. Empty: none is known.
  [[nodiscard]] virtual std::string holder() const { return {}; }
  /// The fencing token of holder(). None: it is not known.
  [[nodiscard]] virtual std::optional<Token> holder_token() const { return turn_.token(); }
  /// Guarantees that no other machine begins a turn for up to `wanted`, and returns the end of that
  /// hold. None: the hold is refused. Without a store, the node grants holds instead.
  [[nodiscard]] virtual std::optional<Instant> hold(Duration /*wanted*/) { return std::nullopt; }
  /// The server for --library-socket. Null: there is none.
  [[nodiscard]] virtual const LibraryServer* library_server() const { return nullptr; }
  /// Describes a runner that is waiting normally.
  [[nodiscard]] virtual std::string waiting_text() const {
    return "waiting as a spare for " + settings_.name;
  }
  /// Forwards the service's state to the node, which shows it in `status`.
  virtual void report(const names::Report& /*report*/) {}
  /// Reports failures on this machine. `is_failing`: the work is failing and no other machine has
  /// taken it over, so the lease goes to the next machine that appears. Until `failed_until`, other
  /// machines should be preferred for a free lease.
  virtual void set_failures(bool is_failing, Instant failed_until) = 0;
  /// Until this time, this spare does not take the service from a machine on which it is failing.
  /// Call this just before set_readiness() reports that the readiness check has recovered.
  virtual void dampen_until(Instant until) = 0;
  /// Forwards the state of the --vip interfaces to the goose. An external store ignores it.
  virtual void set_carrier(names::CarrierState /*carrier*/) {}
  /// The environment variables that describe this lease to the command: "DUCK_TOKEN=7".
  [[nodiscard]] virtual std::vector<std::string> variables() const = 0;
  /// Adds what only the node knows. An external store has nothing to add.
  virtual void add_facts(StateFacts& /*facts*/) const {}

  // LeaseSource
  [[nodiscard]] std::optional<WorkLease> lease() const final {
    return turn_.lease(net::Loop::now());
  }
  [[nodiscard]] keeper::TakeAddresses address_free_times() const final { return vip_takeover_; }
  [[nodiscard]] bool try_begin_work() final;
  void on_work_ended(bool ok) final { perform(turn_.on_work_ended(net::Loop::now(), ok)); }
  void stand_aside(Instant until) final { perform(turn_.stand_aside(until)); }
  void pass_on(ReleaseReason why, Takers takers, OnOfferResult on_answer) final;

 protected:
  /// Passes `effects.request` on to the node or the store.
  virtual void send(const Turn::Effects& effects) = 0;
  /// How long a stopping runner waits for is_release_confirmed(). After that it exits, and its
  /// keeper resends the release.
  [[nodiscard]] virtual Duration release_timeout() const = 0;

  void perform(const Turn::Effects& effects);
  void await_successor(Duration timeout);
  /// Computes when this machine can take the --vip addresses. Call this when a lease begins.
  /// `is_late`: the previous holder stopped responding, so its machine might still have them.
  /// `last_promise`: that holder's promise.
  void schedule_vip_takeover(bool is_late, Duration last_promise) {
    vip_takeover_ = {};
    if (is_late) vip_takeover_ = keeper::take_addresses_after(net::Loop::now(), last_promise);
  }

  net::Loop& loop_;
  Log& log_;
  const Settings& settings_;
  Listener listener_;
  Turn turn_;
  Standing standing_;
  Takers takers_ = Takers::any;  ///< Who can accept the latest offer.

 private:
  void arm_turn_timer();

  keeper::TakeAddresses vip_takeover_;
  Duration shortest_promise_ = Duration::max();
  OnOfferResult on_answer_;  ///< The callback for the latest offer.
  net::Timer turn_timer_;    ///< Fires at Turn::deadline().
};

}  // namespace duckduckgoose::runner
