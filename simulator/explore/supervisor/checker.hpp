#pragma once

#include <array>
#include <optional>
#include <string>

#include "core/violation.hpp"
#include "explore/supervisor/world.hpp"
#include "fake/world.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::sim {

/// Watches the programs and the address of one machine from outside. It knows nothing of the state
/// of the supervisor or the keeper. docs/testing.md lists its invariants.
class WorkChecker {
 public:
  WorkChecker(const fake::World& world, const SupervisorWorld& setup)
      : world_{world}, setup_{setup} {}

  void on_start(keeper::ProgramKind kind);
  void on_exit(keeper::ProgramKind kind, int exit_code);
  void on_address(bool is_here);
  /// No other machine begins its work before `end`.
  void on_lease(Instant end) { lease_end_ = end; }
  /// The node or its keeper lets the next machine begin at once.
  void on_release();
  /// To be called after each event. `is_attended`: the node or the keeper is neither frozen nor
  /// dead.
  void check(bool is_attended);
  void fail(std::string invariant, std::string what);

  /// The command runs, and if it is a warm one, the on-goose hook has told it to work.
  [[nodiscard]] bool works() const { return runs(keeper::ProgramKind::command) && is_prepared_; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }

 private:
  [[nodiscard]] bool runs(keeper::ProgramKind kind) const {
    return running_.at(std::size_t(kind)) > 0;
  }
  /// The name of a program that must not run without the lease. Empty: no such program runs.
  [[nodiscard]] std::string leased_program() const;

  const fake::World& world_;
  const SupervisorWorld& setup_;
  std::array<int, keeper::program_kinds> running_{};  ///< How many processes of each kind live.
  bool has_address_ = false;
  bool is_prepared_ = !setup_.has_hooks;  ///< The on-goose hook has succeeded since the last hook.
  /// An on-goose hook has started, and no on-duck hook has succeeded since.
  bool needs_hook_ = false;
  /// No work may begin before an on-duck hook has succeeded: at the start, and after a lease.
  bool is_blocked_ = setup_.has_hooks;
  bool hook_has_run_ = false;  ///< An on-duck hook has exited since the last on-goose hook.
  Instant lease_end_;
  /// The end of the lease when the work was over. If the last hook has failed, the release
  /// must wait for so long, as if this machine had fallen silent then.
  Instant silent_until_;
  Instant unattended_at_;  ///< The last time at which neither node nor keeper could kill.
  bool was_attended_ = true;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
