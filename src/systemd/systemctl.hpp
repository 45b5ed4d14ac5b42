#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::systemd {

/// How long to wait for a response from systemd when a failover might depend on it.
inline constexpr int reply_timeout_seconds = 3;
/// How long a runner waits for systemd at startup. systemd does not respond during a reload, and
/// runners that start together each request one.
inline constexpr int startup_timeout_seconds = 60;

/// The PATH that systemd gives to a unit.
inline constexpr std::string_view standard_path =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// The variable that keeps an init script from passing its action on to systemctl.
inline constexpr std::string_view skips_redirect = "SYSTEMCTL_SKIP_REDIRECT=1";

/// What becomes of systemctl's stderr.
enum class ErrorOutput : std::uint8_t { inherited, captured, discarded };

/// The result of one run of systemctl.
struct SystemctlResult {
  bool is_ok = false;            ///< systemctl exited with 0, and `output` is complete.
  bool has_timed_out = false;    ///< systemctl timed out and was killed.
  bool was_interrupted = false;  ///< systemctl got the SIGTERM that stops the service.
  std::string output;            ///< Its stdout, and with ErrorOutput::captured also its stderr.
  std::optional<int> exit_code;  ///< None: it has not exited by itself.
};

/// Runs systemctl(1) for at most `seconds`. More than 16 MiB of output is treated as a failure.
[[nodiscard]] SystemctlResult systemctl(std::vector<std::string> args,
                                        int seconds = reply_timeout_seconds,
                                        ErrorOutput errors = ErrorOutput::inherited);
/// Runs one of a unit's own commands in the same way, and captures its stderr.
[[nodiscard]] SystemctlResult run_program(const std::vector<std::string>& argv,
                                          const std::vector<std::string>& environment, int seconds);

}  // namespace duckduckgoose::systemd
