#pragma once

#include <optional>
#include <string>

#include "supervise/supervisor/workload_settings.hpp"

namespace duckduckgoose::config {

/// What a machine runs while it is the goose or holds a service. The table in option.cpp maps each
/// setting to a field, whose initial value is the setting's default.
struct ParsedWorkload : supervise::WorkloadSettings {
  std::string ready{};  ///< The shell command or URL of --ready. Empty: there is none.
  bool expects_spare = true;
  bool is_warm = false;
  /// None: the best level available on this machine.
  std::optional<os::ContainLevel> containment_level{};

  /// True if a warm command learns when to work from the library rather than from hooks.
  [[nodiscard]] bool uses_library() const { return is_warm && programs.on_goose.empty(); }
};

}  // namespace duckduckgoose::config
