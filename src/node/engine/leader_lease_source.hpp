#pragma once

#include <map>

#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "supervise/driver/supervisor_driver.hpp"
#include "supervise/supervisor/lease_source.hpp"

namespace duckduckgoose::node {

/// Tells a node's supervisor when the user's command can run: while the node leads, until its lease
/// expires.
class LeaderLeaseSource final : public supervise::LeaseSource {
 public:
  LeaderLeaseSource(Engine& engine, const NodeNamer& names) : engine_{engine}, names_{names} {}

  /// If the promise has increased, remembers the old one in `old_promise_`. Call this after
  /// each step of the core, before SupervisorDriver::reconcile().
  void on_core_step();
  /// Every node hears why a goose has stepped down, so it knows where the work has failed.
  void on_goose_change(const Leadership& leadership);

  [[nodiscard]] std::optional<WorkLease> lease() const override;
  [[nodiscard]] Duration promise() const override { return engine_.lease_promise(); }
  [[nodiscard]] keeper::TakeAddresses address_free_times() const override;
  [[nodiscard]] bool try_begin_work() override;
  void on_work_ended(bool ok) override { engine_.step(WorkEnded{ok}); }
  void stand_aside(Instant until) override { engine_.step(StandAside{until}); }
  void pass_on(ReleaseReason why, Takers takers, OnOfferResult on_answer) override;
  [[nodiscard]] std::string end_cause(ReleaseReason why) const override;

 private:
  [[nodiscard]] std::optional<NodeId> choose_successor(Takers takers) const;
  void drain(ReleaseReason why, std::optional<NodeId> successor, OnOfferResult on_answer);

  Engine& engine_;
  const NodeNamer& names_;
  Duration promise_{0};  ///< The promise after the last step of the core.
  /// The promise before it was increased. Until `old_promise_until_`, the previous goose might
  /// still have virtual IPs whose lifetime was computed from it.
  Duration old_promise_{0};
  Instant old_promise_until_;
  /// The nodes on which the work has recently failed, and until when that counts.
  std::map<NodeId, Instant> failed_until_;
};

[[nodiscard]] supervise::DriverContext driver_context_of(const Context& context);

}  // namespace duckduckgoose::node
