#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "os/workload.hpp"
#include "raft/lease.hpp"
#include "raft/text.hpp"
#include "supervise/keeper_core/keeper_core.hpp"

namespace duckduckgoose::supervise {

/// What to do when the command exits on its own (--on-exit).
enum class OnExit : std::uint8_t { restart, handover, stop };

/// A warning about a risky setting, as a sentence that says what to change.
struct SettingWarning {
  /// The wording for this machine's log. It can quote a command, and therefore a password.
  std::string private_text;
  /// The wording for `status --all`, which anyone who can reach the node is allowed to read.
  std::string public_text;
};

/// The programs that run while this machine holds the lease, and their timeouts (docs/services.md).
struct WorkloadSettings {
  os::Workload programs;
  OnExit on_exit = OnExit::restart;
  bool once = false;  ///< Exit when the command does, with the same exit code.
  /// The time from SIGTERM to SIGKILL when the lease is not renewed. None: see grace_for().
  std::optional<Duration> grace{};
  /// The time from SIGTERM to SIGKILL in a handover, and also the on-duck hook's timeout.
  Duration stop_timeout = std::chrono::seconds{8};
  /// How long failed health checks are tolerated after the first start. See RestartPolicy.
  Duration start_timeout = std::chrono::seconds{10};
  Duration health_timeout = std::chrono::seconds{2};  ///< A check that takes longer is killed.
  /// Measured from the start of one check to the start of the next. A slow check delays the next.
  Duration health_interval = std::chrono::seconds{2};
  static constexpr int health_retries_default = 3;
  /// The number of consecutive failed health checks after which another machine should take over.
  int health_retries = health_retries_default;
  /// How long the next machine waits after a lease expires without a confirmed stop
  /// (docs/protocol.md, rule N10). The programs get this much extra time to stop.
  Duration takeover_delay{0};
  /// Nobody has set `takeover_delay`, so the extra time ends at WorkLease::delay_end (rule N19).
  bool is_delay_default = false;
  /// These warnings are logged at startup and shown as notes in `status --all`.
  std::vector<SettingWarning> warnings{};
  /// The systemd unit that the command starts and monitors, such as "nginx.service". Empty: none.
  std::string unit{};
  /// Reads Inputs::unit_failure. Set only with a `unit`.
  std::function<std::string()> read_unit_failure{};
  /// Reads Inputs::wait_end. Set only with a `unit`.
  std::function<std::optional<Instant>()> read_wait_end{};
  bool uses_store = false;  ///< The lease is a record in an external store.
  /// A clause on why no nftables rules guard the virtual IPs. Empty: they are guarded.
  std::string why_unguarded{};

  [[nodiscard]] bool has_command() const { return !programs.command.empty(); }
  [[nodiscard]] bool has_last_hook() const { return !programs.on_duck.empty(); }
  [[nodiscard]] bool has_explicit_delay() const {
    return takeover_delay > Duration{0} && !is_delay_default;
  }
  /// The time from SIGTERM to SIGKILL: `grace` or its default, capped to fit into a lease with this
  /// promise (election timeout).
  [[nodiscard]] Duration grace_for(Duration promise) const {
    // To remove a virtual IP, the keeper only needs a head start on its fallbacks. With a store or
    // without a virtual IP, the grace period is the only warning for a program that polls.
    const bool has_programs = has_command() || has_last_hook() || !programs.on_goose.empty();
    Duration usual = keeper::grace_default(promise);
    if (!programs.addresses.empty() && !has_programs && !uses_store)
      usual = std::min<Duration>(usual, std::chrono::milliseconds{20});
    return std::min(grace.value_or(usual), keeper::grace_max(promise));
  }
  /// See keeper::WorkBegan::extended_grace. A longer stop would cost more downtime than a failover.
  [[nodiscard]] Duration extended_grace(Duration promise) const {
    return std::min(2 * promise, stop_timeout);
  }
  /// How long the programs can outlive the lease: the takeover delay, less the margin for clock
  /// drift.
  [[nodiscard]] Duration safe_takeover_delay() const {
    return std::max(Duration{0}, minus_clock_drift(takeover_delay));
  }
  /// The part of safe_takeover_delay() that is reserved for the on-duck hook.
  [[nodiscard]] Duration hook_reserve() const {
    return has_last_hook() ? std::min({takeover_delay / 4, stop_timeout, safe_takeover_delay()})
                           : Duration{0};
  }
  /// The time limit for a planned stop (keeper::EndWork). The keeper kills the command
  /// hook_reserve() before this limit, so the command gets at least `stop_timeout`. With an
  /// explicit delay, it never gets less time than it would in a network partition.
  [[nodiscard]] Duration planned_stop_time(Duration promise) const {
    if (!has_explicit_delay()) return stop_timeout + hook_reserve();
    return std::max(stop_timeout + hook_reserve(), grace_for(promise) + safe_takeover_delay());
  }
  /// Adds a warning that contains nothing confidential.
  void warn(const std::string& text) {
    warnings.push_back({.private_text = text, .public_text = text});
  }
  /// Adds a warning about the command in `setting`. `problem` is not published.
  void warn_of_command(const std::string& setting, const std::string& problem) {
    warnings.push_back(
        {.private_text = setting + ": " + problem,
         .public_text = setting + ": the shell cannot run it as written; see that machine's log"});
  }
  /// The private wording of each warning.
  [[nodiscard]] std::vector<std::string> private_warnings() const {
    std::vector<std::string> all(warnings.size());
    std::ranges::transform(warnings, all.begin(), &SettingWarning::private_text);
    return all;
  }
  /// The public wording of each warning.
  [[nodiscard]] std::vector<std::string> notes() const {
    std::vector<std::string> all(warnings.size());
    std::ranges::transform(warnings, all.begin(), &SettingWarning::public_text);
    return all;
  }
  /// The virtual IPs, without prefixes or interfaces.
  [[nodiscard]] std::vector<std::string> vips() const {
    std::vector<std::string> all(programs.addresses.size());
    std::ranges::transform(programs.addresses, all.begin(), &os::VirtualAddress::text);
    return all;
  }
  /// The virtual IPs as text, such as "10.0.0.5 and 10.0.0.6".
  [[nodiscard]] std::string addresses_text() const { return joined(vips()); }
};

}  // namespace duckduckgoose::supervise
