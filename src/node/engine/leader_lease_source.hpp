#pragma once

#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "supervise/driver/supervisor_driver.hpp"
#include "supervise/supervisor/lease_source.hpp"

namespace duckduckgoose::node {

/// Tells the supervisor of a node when the user's command may run: while the node leads, and until
/// its lease ends.
class LeaderLeaseSource final : public supervise::LeaseSource {
 public:
  LeaderLeaseSource(Engine& engine, const Names& names) : engine_{engine}, names_{names} {}

  /// Checks whether the cluster has changed to a longer promise, and if so remembers the old one in
  /// `shorter_promise_`. To be called after each step of the core, before
  /// SupervisorDriver::reconcile().
  void on_core_step();

  [[nodiscard]] std::optional<WorkLease> lease() const override;
  [[nodiscard]] Duration promise() const override { return engine_.lease_promise(); }
  [[nodiscard]] keeper::TakeAddresses addresses_free() const override;
  [[nodiscard]] bool work_begins() override;
  void work_ended(bool ok) override { engine_.step(WorkEnded{ok}); }
  void stand_aside(Instant until) override { engine_.step(StandAside{until}); }
  void give_back(ReleaseReason why, OnAnswer on_answer) override;
  [[nodiscard]] std::string why_it_ends(ReleaseReason why) const override;

 private:
  Engine& engine_;
  const Names& names_;
  Duration promise_{0};  ///< The promise after the last step of the core.
  /// The promise before the cluster changed to a longer one. Until `shorter_until_`, the previous
  /// goose may still have virtual addresses whose lifetime was computed from this shorter promise.
  Duration shorter_promise_{0};
  Instant shorter_until_;
};

/// Collects the parts of the context that the SupervisorDriver needs.
[[nodiscard]] supervise::DriverContext driver_context_of(const Context& context);

}  // namespace duckduckgoose::node
