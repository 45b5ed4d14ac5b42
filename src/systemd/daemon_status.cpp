#include "systemd/daemon_status.hpp"

#include <algorithm>
#include <bit>
#include <string_view>

#include "os/text_file.hpp"
#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {
namespace {

std::string text_of_script(const std::string& script) {
  constexpr std::size_t script_size_max = std::size_t{1} << 20;
  return os::read_or_empty(script, script_size_max);
}

/// Debian's init-d-script supplies `status` to the scripts that use it. Without a daemon, that
/// action always fails.
bool mentions_status(const std::string& script, std::string_view form) {
  const std::string text = text_of_script(script);
  return text.contains(form) || (text.contains("init-d-script") && !text.contains("DAEMON=none"));
}

/// The call is short, because the unit's stop has to wait for it.
std::optional<int> run_action(const std::string& script, const std::string& action) {
  constexpr int seconds = 2;
  const std::vector<std::string> environment{"PATH=" + std::string{standard_path},
                                             std::string{skips_redirect}};
  return run_program({script, action}, environment, seconds).exit_code;
}

}  // namespace

std::string init_script_of(const UnitProperties& unit) {
  const std::string source = property_of(unit, "SourcePath");
  return source.contains("/init.d/") ? source : "";
}

/// Source of the exit codes: Linux Standard Base, "Init Script Actions".
std::optional<bool> is_daemon_running(const std::string& script) {
  constexpr int not_running_max = 3;
  // A script might treat an unknown action as `start`.
  if (!mentions_status(script, "status")) return std::nullopt;
  const auto code = run_action(script, "status");
  return code && *code <= not_running_max ? std::optional{*code == 0} : std::nullopt;
}

bool denies_daemon(const std::string& script) {
  return mentions_status(script, "status)") && is_daemon_running(script) == false;
}

/// A daemon stays in the control group if start-stop-daemon starts it without a login session. A
/// script that would print its usage for an unknown action, but succeeds, has exited early.
bool needs_process(const std::string& script) {
  const std::string text = text_of_script(script);
  if (!text.contains("start-stop-daemon --start") || !text.contains("status)") ||
      text.contains("su -") || text.contains("runuser -"))
    return false;
  const auto is_running = is_daemon_running(script);
  return is_running == false ||
         (is_running == true && text.contains("Usage") && run_action(script, "usage") == 0);
}

bool DaemonStatus::has_died(Instant now, const UnitProperties& unit,
                            const std::vector<pid_t>& processes, const Probes& probes) {
  if (const std::string id = property_of(unit, "InvocationID"); id != invocation_) {
    *this = {};
    invocation_ = id;
  }
  const std::string script = init_script_of(unit);
  if (script.empty() || property_of(unit, "ActiveState") != "active" || unit.contains("Job")) {
    denied_since_.reset();
    return false;
  }
  // A daemon can be slow to come up, but a script without `status` must not be run at every poll.
  const bool is_due = processes_ ? !std::ranges::all_of(*processes_, probes.is_alive)
                                 : denied_since_ || std::has_single_bit(++polls_);
  if (!is_due) return false;
  const bool is_absent = processes.empty() && probes.needs_process(script);
  const auto is_running = is_absent ? false : probes.is_daemon_running(script);
  if (is_running == true) processes_ = processes;
  const bool denies = is_absent || (processes_ && is_running == false);
  denied_since_ = denies ? std::optional{denied_since_.value_or(now)} : std::nullopt;
  return denies && now >= *denied_since_ + confirm_time;
}

}  // namespace duckduckgoose::systemd
