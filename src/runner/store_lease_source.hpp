#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "elector/lease_elector.hpp"
#include "net/loop.hpp"
#include "runner/library_server.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/settings.hpp"
#include "runner/store_poller.hpp"

namespace duckduckgoose::runner {

/// The lease source for a runner without a cluster: this machine holds the lease while the record
/// in the external store names this run. See elector::LeaseElector for the rules.
class StoreLeaseSource final : public RunnerLeaseSource {
 public:
  /// `settings.external_store` must be set.
  StoreLeaseSource(net::Loop& loop, Log& log, const Settings& settings, Listener listener);

  // RunnerLeaseSource
  void start(std::string_view last_run) override;
  [[nodiscard]] bool is_release_confirmed() const override;
  [[nodiscard]] keeper::Proof death_proof() const override;
  [[nodiscard]] std::string trouble() const override;
  [[nodiscard]] std::string holder() const override;
  [[nodiscard]] std::optional<Token> holder_token() const override;
  [[nodiscard]] std::optional<Instant> hold(Duration wanted) override;
  [[nodiscard]] const LibraryServer* library_server() const override {
    return library_ ? &*library_ : nullptr;
  }
  [[nodiscard]] std::string waiting_text() const override;
  void set_failures(bool is_failing, Instant failed_until) override;
  void dampen_until(Instant until) override;
  [[nodiscard]] std::vector<std::string> variables() const override;

  // LeaseSource
  [[nodiscard]] Duration promise() const override { return store_settings_.ttl; }
  [[nodiscard]] std::string end_cause(ReleaseReason why) const override;

 private:
  void send(const Turn::Effects& effects) override;
  [[nodiscard]] Duration release_timeout() const override;

  void serve_library();
  void reconcile();
  void on_read(bool has_response);
  void inherit_hold();
  void begin_offer();
  [[nodiscard]] bool is_any_successor_sought() const;
  [[nodiscard]] bool has_open_grant() const;

  const StoreSettings& store_settings_;
  std::unique_ptr<elector::Store> store_;
  std::optional<elector::LeaseElector> elector_;  ///< None before start().
  /// Reads and writes the record. None until this machine is first ready for a lease. Before then,
  /// processes from an earlier run might still be alive, and a poller would free that run's record
  /// too early.
  std::optional<StorePoller> poller_;
  std::optional<LibraryServer> library_;  ///< Set if the runner has --library-socket.
  bool has_response_ = false;             ///< The last read returned the record.
  bool has_inherited_hold_ = false;  ///< inherit_hold() has found the previous runner's record.
  net::Timer timer_;                 ///< Fires when this machine stops standing aside.
  Instant failed_until_;             ///< See set_failures().
  net::Timer offer_timer_;           ///< Extends an offer to all machines.
  net::Timer dampen_timer_;          ///< Ends the wait of dampen_until().
};

}  // namespace duckduckgoose::runner
