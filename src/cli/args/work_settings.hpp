#pragma once

#include <optional>
#include <string>

#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::cli {

/// What a machine runs while it is the goose or has a service. The table in option.cpp names the
/// field of each setting, and the field's initial value is the setting's default.
struct WorkSettings : supervise::JobSettings {
  std::string ready{};  ///< The shell command or the URL of --ready. Empty: there is none.
  bool expects_spare = true;
  bool is_warm = false;
  std::optional<os::Level> contain{};  ///< None: the best level that the machine offers.

  /// True if the library, instead of hooks, tells a warm command when to work.
  [[nodiscard]] bool uses_library() const { return is_warm && programs.on_goose.empty(); }
};

}  // namespace duckduckgoose::cli
