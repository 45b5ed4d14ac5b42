#pragma once

#include <cstdint>
#include <optional>

#include "supervise/supervisor/health_check.hpp"
#include "supervise/supervisor/restart_policy.hpp"
#include "supervise/supervisor/step.hpp"
#include "wire/metrics.hpp"

namespace duckduckgoose::supervise {

/// Starts the parts of a job in their order while this machine has the lease, and starts the
/// command again when it has ended. The service has these states:
///
/// | state         | means                        | event                     | next state    |
/// |---------------|------------------------------|---------------------------|---------------|
/// | inactive      | nothing runs                 | start()                   | start_hook    |
/// | start_hook    | the addresses are taken, and | the hook succeeds         | start_command |
/// |               | then the on-goose hook runs  | the hook fails: an offer  | start_hook    |
/// | start_command | the command is due, perhaps  | the keeper starts it      | running       |
/// |               | after a backoff              |                           |               |
/// | running       | the command and its health   | the command exits         | start_command |
/// |               | checks run                   | checks fail: an offer     | running       |
/// |               |                              | stop()                    | stopping      |
/// | stopping      | the command got SIGTERM      | its exit, or reset()      | inactive      |
///
/// In the other states stop() leads to `inactive`. If the kernel has refused an address, the
/// addresses are taken again in any active state. A job skips the states of the parts that it does
/// not have. A command of --warm may run in all states, so a job with one waits in `start_command`
/// only for its addresses, and skips `stopping`. When a warm command dies, the lease is given back,
/// and the command starts again as a standby.
///
/// The command does not always start again. With --on-exit `stop`, or in a job that runs once, this
/// process exits. With --on-exit `handover`, or in a crash loop, an offer comes first. An address
/// that cannot be taken also leads to an offer. With an offer (Effects::offer) this machine asks
/// for another one to take the work. If there is one, the lease is revoked, and stop() follows.
/// Otherwise retry() follows.
class Service {
 public:
  enum class State : std::uint8_t { inactive, start_hook, start_command, running, stopping };

  explicit Service(const JobSettings* job);

  /// Starts the first part of the job. To be called after the keeper was told that programs are
  /// about to start (Request::begin).
  void start(Step& step);
  /// Starts the part that is due. To be called when Timer::start expires.
  void start_next(Step& step);
  /// Schedules the next start after a backoff, unless all parts run already. To be called when no
  /// other machine has accepted the offer to take the work.
  void retry(Step& step);
  /// Cancels all pending starts and the health checks. To be called when the keeper or the
  /// KeeperFallback begins to end the programs.
  void stop(Step& step);
  /// Returns to `inactive`. To be called when all programs are dead and the addresses are removed.
  void reset(Step& step);
  void on_addresses_removed(Step& step);

  void on_response(Step& step, Request request, bool ok);
  /// The keeper has tried to take the addresses. `are_in_use`: another program has set one here.
  void on_addresses(Step& step, bool ok, bool are_in_use);
  void on_hook_timeout(Step& step) const;
  void on_hook_exit(Step& step, int exit_code);
  void on_command_exit(Step& step, int exit_code);
  /// The command of --warm is dead.
  void on_warm_command_lost(Step& step, int exit_code);
  void on_health_timer(Step& step) { health_.on_timer(step); }
  void on_check_exit(Step& step, int exit_code) { health_.on_exit(step, exit_code, policy_); }

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] bool is_active() const {
    return state_ != State::inactive && state_ != State::stopping;
  }
  [[nodiscard]] bool command_runs() const {
    return is_warm_ ? warm_command_runs_ : has_command_ && state_ >= State::running;
  }
  /// True if this machine has the addresses of --vip. Without --vip, true while the job is started.
  [[nodiscard]] bool has_addresses() const { return has_addresses_; }
  [[nodiscard]] const HealthCheck& health() const { return health_; }
  [[nodiscard]] RestartPolicy& restart_policy() { return policy_; }

  /// How often the command has started, and how it has ended.
  struct Counts {
    std::uint64_t starts = 0;
    wire::Tally exits{{"success", 0}, {"failure", 0}, {"stopped", 0}};
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  [[nodiscard]] Duration hook_timeout(const Step& step) const;
  void on_command_start(Step& step);
  void restart_or_offer(Step& step, int exit_code);

  bool has_command_;
  bool is_warm_;
  State state_ = State::inactive;
  bool has_addresses_ = false;
  bool warm_command_runs_ = false;  ///< The command of --warm runs, whatever `state_` is.
  RestartPolicy policy_;
  HealthCheck health_;
  Counts counts_;
};

}  // namespace duckduckgoose::supervise
