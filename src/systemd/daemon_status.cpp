#include "systemd/daemon_status.hpp"

#include <algorithm>
#include <bit>
#include <string_view>

#include "os/text_file.hpp"
#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {
namespace {

/// Debian's init-d-script supplies `status` to the scripts that use it. Without a daemon, that
/// action always fails.
bool mentions_status(const std::string& script, std::string_view form) {
  constexpr std::size_t script_size_max = std::size_t{1} << 20;
  const std::string text = os::read_or_empty(script, script_size_max);
  return text.contains(form) || (text.contains("init-d-script") && !text.contains("DAEMON=none"));
}

}  // namespace

std::string init_script_of(const UnitProperties& unit) {
  const std::string source = property_of(unit, "SourcePath");
  return source.contains("/init.d/") ? source : "";
}

/// Source of the exit codes: Linux Standard Base, "Init Script Actions". The call is short, because
/// the unit's stop has to wait for it.
std::optional<bool> is_daemon_running(const std::string& script) {
  constexpr int seconds = 2;
  constexpr int not_running_max = 3;
  // A script might treat an unknown action as `start`.
  if (!mentions_status(script, "status")) return std::nullopt;
  const std::vector<std::string> environment{"PATH=" + std::string{standard_path},
                                             std::string{skips_redirect}};
  const auto code = run_program({script, "status"}, environment, seconds).exit_code;
  return code && *code <= not_running_max ? std::optional{*code == 0} : std::nullopt;
}

bool denies_daemon(const std::string& script) {
  return mentions_status(script, "status)") && is_daemon_running(script) == false;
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
                                 : std::has_single_bit(++polls_);
  if (!is_due) return false;
  const auto is_running = probes.is_daemon_running(script);
  if (is_running == true) processes_ = processes;
  const bool denies = processes_ && is_running == false;
  denied_since_ = denies ? std::optional{denied_since_.value_or(now)} : std::nullopt;
  return denies && now >= *denied_since_ + confirm_time;
}

}  // namespace duckduckgoose::systemd
