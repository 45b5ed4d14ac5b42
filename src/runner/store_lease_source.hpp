#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "elector/lease_elector.hpp"
#include "log/log.hpp"
#include "net/loop.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/settings.hpp"
#include "runner/store_poller.hpp"

namespace duckduckgoose::runner {

/// The lease source for a runner without a cluster: this machine holds the lease while the record
/// in the external store names this run. See elector::LeaseElector for the rules.
class StoreLeaseSource final : public RunnerLeaseSource {
 public:
  /// `settings.external_store` must be set. `loop`, `log` and `settings` must outlive this object.
  StoreLeaseSource(net::Loop& loop, Log& log, const Settings& settings, Listener listener);

  // RunnerLeaseSource
  void start(std::string_view last_run) override;
  void stop(ReleaseReason why) override;
  [[nodiscard]] bool is_release_confirmed() const override;
  /// How long a stopping runner waits for the store to confirm the release: one request timeout.
  /// After that the runner exits, and its keeper frees the record.
  [[nodiscard]] Duration release_timeout() const override;
  [[nodiscard]] keeper::Proof death_proof() const override;
  [[nodiscard]] std::string trouble() const override;
  [[nodiscard]] std::optional<Instant> refused_since() const override { return refused_since_; }
  [[nodiscard]] std::string waiting_text() const override;
  void set_failures(bool is_failing, Instant failed_until) override;
  [[nodiscard]] std::vector<std::string> variables() const override;

  // LeaseSource
  [[nodiscard]] std::optional<WorkLease> lease() const override;
  [[nodiscard]] Duration promise() const override { return store_settings_.ttl; }
  void give_back(ReleaseReason why, OnOfferResult on_answer) override;
  [[nodiscard]] std::string end_cause(ReleaseReason why) const override;

 private:
  [[nodiscard]] std::optional<Instant> until() const override {
    return elector_ ? elector_->until() : std::nullopt;
  }
  [[nodiscard]] bool has_successor() const override { return elector_->has_successor(); }
  void end_lease() override;
  void stop_renewing() override;
  void on_aside_changed() override;
  void arm_timer() override;

  void reconcile();
  void on_read(bool has_response);
  void seek_successor();
  void release_lease(ReleaseReason why);

  Log& log_;
  const StoreSettings& store_settings_;
  std::unique_ptr<elector::Store> store_;
  std::optional<elector::LeaseElector> elector_;  ///< None before start().
  /// Reads and writes the record. None until this machine is first ready for a lease. Before then,
  /// processes from an earlier run might still be alive, and a poller would free that run's record
  /// too early.
  std::optional<StorePoller> poller_;
  bool has_response_ = false;  ///< The last read returned the record.
  bool had_lease_ = false;     ///< This runner had the lease after the last read.
  std::optional<Instant> refused_since_;
  net::Timer successor_timer_;  ///< Ends the search for a successor.
  net::Timer timer_;            ///< Fires when the lease expires, or at `aside_until_`.
};

}  // namespace duckduckgoose::runner
