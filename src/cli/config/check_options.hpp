#pragma once

#include <string>
#include <vector>

#include "cli/args/values.hpp"
#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::cli {

/// The options for health and readiness checks.
struct CheckOptions {
  std::string health{};  ///< The shell command or the URL of --health. Empty: there is none.
  std::string ready{};   ///< The shell command or the URL of --ready. Empty: there is none.
  Duration timeout = supervise::JobSettings::health_timeout_default;
  Duration interval = supervise::JobSettings::health_interval_default;
  int retries = supervise::JobSettings::health_retries_default;
  bool expects_spare = true;
  std::vector<std::string> warnings{};  ///< One sentence for each variable that is ignored.
};

/// Reads the options for checks. An error has exit code 2. An invalid DUCK_HEALTH_INTERVAL,
/// DUCK_HEALTH_RETRIES or DUCK_EXPECT_SPARE is only a warning: older releases ignore these
/// variables, and an upgrade must not stop a service that sets them.
[[nodiscard]] Expected<CheckOptions> check_options_in(const Values& values);

}  // namespace duckduckgoose::cli
