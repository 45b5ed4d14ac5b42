#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "os/run_directory.hpp"
#include "systemd/systemctl.hpp"
#include "systemd/unit_properties.hpp"

/// Talks to systemd through systemctl(1). Each call blocks until it completes or times out.
namespace duckduckgoose::systemd {

/// How often an active unit is polled. Only polling detects a stop while no process has exited.
inline constexpr Duration unit_poll_interval = std::chrono::seconds{10};
/// The minimum and maximum poll intervals while a unit is starting or stopping.
inline constexpr Duration unit_backoff_min = std::chrono::milliseconds{10};
inline constexpr Duration unit_backoff_max = std::chrono::seconds{1};
/// The maximum interval while a oneshot unit is stopping. Waiting eats into the takeover delay.
inline constexpr Duration oneshot_backoff_max = unit_backoff_max / 4;

/// Parses the output of `systemctl show`, in which an empty line separates one unit from the next.
[[nodiscard]] std::vector<UnitProperties> parse_properties(std::string_view output);

/// The value of one property. Empty: the unit has no such property.
[[nodiscard]] std::string property_of(const UnitProperties& unit, std::string_view key);
/// All items in the list-valued properties `keys`, such as "Wants".
[[nodiscard]] std::vector<std::string> list_items(const UnitProperties& unit,
                                                  std::initializer_list<std::string_view> keys);

/// CLOCK_MONOTONIC, the clock of systemd's timestamps.
[[nodiscard]] inline Duration systemd_uptime() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

/// The number at the start of a text. 0: there is none.
[[nodiscard]] std::int64_t leading_number(std::string_view text);

/// One command of a setting such as ExecStop=.
struct ExecCommand {
  std::string argv;             ///< The program and its arguments, separated by spaces.
  bool ignores_errors = false;  ///< The command has the prefix "-".
  /// The real exit code or signal: "0", "9/KILL". None: systemd has not recorded an exit.
  std::optional<std::string> status{};
};
[[nodiscard]] std::vector<ExecCommand> commands_of(const UnitProperties& unit,
                                                   std::string_view key);

/// True if the unit can be active without a process: see Unit::is_oneshot.
[[nodiscard]] bool is_oneshot(const UnitProperties& unit);

/// The path of the control group in which systemd starts the unit. Might call systemd.
[[nodiscard]] std::string control_group_of(const UnitProperties& unit);
/// The ID of the unit whose control group has this path.
[[nodiscard]] std::string unit_of_cgroup(std::string_view path);
/// True if `groups`, the contents of /proc/PID/cgroup, put that process in the unit `id`.
[[nodiscard]] bool is_in_unit(const std::string& groups, const std::string& id);
/// True if this process is in the control group of the unit `id`, such as "nginx.service".
[[nodiscard]] bool is_own_unit(const std::string& id);
/// The properties of the unit that this process runs in. None: systemd did not start this process,
/// or did not respond to any of the `attempts`. Resets this process's environment.
[[nodiscard]] std::optional<UnitProperties> query_own_unit(int attempts);

/// Prints the error, if there is one. False: there was an error.
bool print_if_failed(const os::RunDirectory::Result& result);

/// What became of a request to queue a job.
enum class JobResult : std::uint8_t { queued, refused, timed_out };
/// Queues a systemd job, such as {"start"}, without waiting for it to finish. Prints the reason if
/// that fails.
JobResult queue_job(std::span<const std::string> job, const std::string& unit);

/// The type and state of the unit's job, such as "start running". A restart becomes a start job
/// once the unit has stopped. Empty: there is none, or systemd is not responding.
[[nodiscard]] std::string job_of(const UnitProperties& unit);

/// Fetches a unit's properties. None: systemd is not responding.
[[nodiscard]] std::optional<UnitProperties> query_unit(const std::string& unit,
                                                       int seconds = reply_timeout_seconds);
/// Fetches the properties of several units in one call, and returns one item per unit. None:
/// systemd is not responding.
[[nodiscard]] std::optional<std::vector<UnitProperties>> query_units(
    const std::vector<std::string>& units, int seconds = reply_timeout_seconds);
/// Like query_units(), but waits for up to `startup_timeout_seconds`.
[[nodiscard]] std::optional<std::vector<UnitProperties>> query_units_at_startup(
    const std::vector<std::string>& units);

}  // namespace duckduckgoose::systemd
