#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "jobs/job_table.hpp"
#include "names/name_allocator.hpp"
#include "node/names/disable_tracker.hpp"
#include "node/names/runner_sync.hpp"

namespace duckduckgoose::node {

/// True if a grant with this much time left shows that the holder's node has stopped renewing it.
[[nodiscard]] bool is_silent(Duration left, Duration promise);

/// Explains that `users`, such as "jobs", require a shorter election timeout. None: they do not.
[[nodiscard]] std::optional<std::string> why_promise_is_too_long(std::string_view users,
                                                                 Duration promise);

/// The goose's side of names: it runs a names::NameAllocator while this node is the goose.
class NameGranter {
 public:
  struct Listener {
    std::function<void()> on_holder_change;  ///< A machine has acquired or released a name.
    std::function<bool(const std::string& name)> has_job_record;
  };
  /// `update` is called when there might be something to tell the nodes.
  NameGranter(const Context& context, Engine& engine, const RunnerSync& sync, Listener listener,
              std::function<void()> update)
      : context_{context},
        engine_{engine},
        sync_{sync},
        listener_{std::move(listener)},
        update_{std::move(update)} {}

  // ---- Reporting. The results are meaningful only on the goose.

  /// All services in the cluster, or those in `only` if it has any. None: this node is not the
  /// goose.
  [[nodiscard]] std::optional<std::vector<names::NameAllocator::View>> view(
      Instant now, const std::set<std::string>& only = {}) const;
  /// See RunnerSync::services().
  [[nodiscard]] const auto& services() const { return sync_.services(); }
  /// What `node` has reported about its runner for `name`. Null: it has no such runner.
  [[nodiscard]] const wire::RunnerStatus* runner_on(NodeId node, const std::string& name) const;
  [[nodiscard]] const ExpectedServices& expected() const { return sync_.expected(); }
  /// True if some node has requested a name during this tenure.
  [[nodiscard]] bool has_names() const { return allocator_ && allocator_->has_names(); }
  /// True if the disabled service `name` is known to have stopped.
  [[nodiscard]] bool has_stopped(const std::string& name, Instant now) const;
  /// See NameAllocator::last_holder_of().
  [[nodiscard]] std::optional<NodeId> last_holder_of(const std::string& name) const {
    return allocator_ ? allocator_->last_holder_of(name) : std::nullopt;
  }
  /// A node that has told this goose that its on-duck hook for `name` is failing, if there is one.
  [[nodiscard]] std::optional<NodeId> find_failed_stop(const std::string& name) const;
  [[nodiscard]] bool is_job(const std::string& name) const {
    return !is_service(name) && listener_.has_job_record(name);
  }
  [[nodiscard]] bool is_service(const std::string& name) const {
    return services().contains(name) || engine_.config().find_disabled(name) != nullptr;
  }
  [[nodiscard]] jobs::JobLease lease_on_job(const std::string& name) const;

  // ---- Operators.

  [[nodiscard]] DisableTracker& disables() { return disables_; }
  /// Moves a name to the machine of node `successor`, or by default to the best spare. None: this
  /// node is not the goose.
  [[nodiscard]] std::optional<names::NameAllocator::MoveResult> move(
      const std::string& name, std::optional<NodeId> successor);
  /// The next value that the configured promise can take on the way to `wanted`. Names can force it
  /// to change in steps (docs/protocol.md, rule N8). None: no step is allowed yet, so retry
  /// shortly. If the change fails, the caller must call this again with the current promise.
  [[nodiscard]] std::optional<Duration> next_promise(Duration wanted);

  // ---- NameExchange.

  /// Null: this node is not the goose.
  [[nodiscard]] names::NameAllocator* allocator() { return allocator_ ? &*allocator_ : nullptr; }
  [[nodiscard]] bool is_in(const Tenure& tenure) const { return allocator_ && tenure_ == tenure; }
  void begin_tenure(const Tenure& tenure, const names::EarlierGrants& earlier);
  void end_tenure() { allocator_.reset(); }
  /// Grants free names, and returns the responses to send.
  [[nodiscard]] names::NameAllocator::Effects step(Instant now);
  [[nodiscard]] wire::NamePayload heartbeat_payload(NodeId to, Instant now);
  void renew_version();
  void report_changes();

 private:
  void expedite_authority();

  const Context& context_;
  Engine& engine_;
  const RunnerSync& sync_;
  Listener listener_;
  std::function<void()> update_;
  std::optional<names::NameAllocator> allocator_;
  Tenure tenure_;  ///< The tenure for which `allocator_` was created.
  DisableTracker disables_;
  std::uint64_t changes_seen_ = 0;  ///< The allocator's change count at the last report.
  bool is_renewing_ = false;        ///< The core is being asked for a new configuration version.
  net::Timer renewal_timer_;        ///< Set by renew_version().
  net::Timer expedite_timer_;       ///< Set once per tenure, by expedite_authority().
};

}  // namespace duckduckgoose::node
