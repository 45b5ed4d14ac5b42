#pragma once

#include <array>
#include <optional>
#include <string>

#include "core/violation.hpp"
#include "explore/supervisor/world.hpp"
#include "fake/world.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::sim {

/// Observes one machine's programs and virtual IP from outside, without looking at the state of the
/// supervisor or the keeper. docs/internals/testing.md lists its invariants.
class WorkChecker {
 public:
  WorkChecker(const fake::World& world, const SupervisorWorld& setup)
      : world_{world}, setup_{setup} {}

  void on_start(keeper::ProgramKind kind);
  void on_exit(keeper::ProgramKind kind, int exit_code);
  void on_address(bool is_here);
  /// Records that no other machine will start work before `end`.
  void on_lease(Instant end) { lease_end_ = end; }
  /// Called when the node or its keeper allows the next machine to start immediately.
  void on_release();
  /// Call after every event. `is_attended`: at least one of the node and the keeper is neither
  /// frozen nor dead.
  void check(bool is_attended);
  void fail(std::string invariant, std::string what);

  /// The command is running and, if it is a warm standby, the on-goose hook has activated it.
  [[nodiscard]] bool works() const { return runs(keeper::ProgramKind::command) && is_prepared_; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }

 private:
  [[nodiscard]] bool runs(keeper::ProgramKind kind) const {
    return running_.at(std::size_t(kind)) > 0;
  }
  /// The name of a running program that requires the lease. Empty: there is none.
  [[nodiscard]] std::string leased_program() const;

  const fake::World& world_;
  const SupervisorWorld& setup_;
  /// The number of live processes of each kind.
  std::array<int, keeper::program_kinds> running_{};
  bool has_address_ = false;
  bool is_prepared_ = !setup_.has_hooks;  ///< The on-goose hook has succeeded since the last hook.
  /// An on-goose hook has started, and no on-duck hook has succeeded since.
  bool needs_hook_ = false;
  /// No work can start until an on-duck hook has succeeded. Applies at startup and after a lease.
  bool is_blocked_ = setup_.has_hooks;
  bool hook_has_run_ = false;  ///< An on-duck hook has exited since the last on-goose hook.
  Instant lease_end_;
  /// The lease's expiry time when the work finished. If the last hook failed, the release must wait
  /// until then, as if this machine had gone silent.
  Instant silent_until_;
  Instant unattended_at_;  ///< The last time that neither node nor keeper was able to kill.
  bool was_attended_ = true;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
