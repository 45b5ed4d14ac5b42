#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

/// Files used by duckduckgoose@NAME, the systemd unit for one service's runner.
namespace duckduckgoose::os {

/// Contains one file for each service that this machine can run.
inline constexpr std::string_view names_directory = "/etc/duckduckgoose/names.d";

/// Contains a symlink for each enabled unit.
inline constexpr std::string_view wants_directory = "/etc/systemd/system/multi-user.target.wants";

/// True if `systemctl enable` or `add-wants` has set up the service's runner to start at boot.
[[nodiscard]] inline bool is_runner_enabled(std::string_view name) {
  const std::string unit = "duckduckgoose@" + std::string{name} + ".service";
  std::error_code error;
  for (std::filesystem::directory_iterator it{"/etc/systemd/system", error};
       !error && it != end(it); it.increment(error)) {
    struct stat ignored{};
    const bool has_links = it->path().extension() == ".wants";
    if (has_links && lstat((it->path() / unit).c_str(), &ignored) == 0) return true;
  }
  return false;
}

/// The warning for a runner that systemd started but whose unit is not enabled.
[[nodiscard]] inline std::string not_enabled_warning(const std::string& name) {
  const std::string unit = "duckduckgoose@" + name;
  return unit + " is not enabled, so it will not start after a reboot; run `systemctl enable " +
         unit + "`";
}

}  // namespace duckduckgoose::os
