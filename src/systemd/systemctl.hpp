#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace duckduckgoose::systemd {

/// How long to wait for a response from systemd when a failover might depend on it.
inline constexpr int reply_timeout_seconds = 3;
/// How long a runner waits for systemd at startup. systemd does not respond during a reload, and
/// runners that start together each request one.
inline constexpr int startup_timeout_seconds = 60;

/// What becomes of systemctl's stderr.
enum class ErrorOutput : std::uint8_t { inherited, captured, discarded };

/// The result of one run of systemctl.
struct SystemctlResult {
  bool is_ok = false;            ///< systemctl exited with 0, and `output` is complete.
  bool has_timed_out = false;    ///< systemctl timed out and was killed.
  bool was_interrupted = false;  ///< systemctl got the SIGTERM that stops the service.
  std::string output;            ///< Its stdout, and with ErrorOutput::captured also its stderr.
};

/// Runs systemctl(1) for at most `seconds`. More than 16 MiB of output is treated as a failure.
[[nodiscard]] SystemctlResult systemctl(std::vector<std::string> args,
                                        int seconds = reply_timeout_seconds,
                                        ErrorOutput errors = ErrorOutput::inherited);

}  // namespace duckduckgoose::systemd
