#pragma once

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

/// Files used by duckduckgoose@NAME, the systemd unit for one service's runner.
namespace duckduckgoose::os {

/// Contains one file for each service that this machine can run.
inline constexpr std::string_view names_directory = "/etc/duckduckgoose/names.d";

/// Contains a symlink for each enabled unit.
inline constexpr std::string_view wants_directory = "/etc/systemd/system/multi-user.target.wants";

/// `wants_directory` and its counterparts for other targets and units.
[[nodiscard]] inline std::vector<std::filesystem::path> wants_directories() {
  std::vector<std::filesystem::path> all;
  std::error_code error;
  for (std::filesystem::directory_iterator it{"/etc/systemd/system", error};
       !error && it != end(it); it.increment(error)) {
    if (it->path().extension() == ".wants") all.push_back(it->path());
  }
  return all;
}

/// True if `systemctl enable` or `add-wants` has set up the unit to start at boot.
[[nodiscard]] inline bool is_unit_enabled(const std::string& unit) {
  return std::ranges::any_of(wants_directories(), [&unit](const std::filesystem::path& directory) {
    struct stat ignored{};
    return lstat((directory / unit).c_str(), &ignored) == 0;
  });
}

[[nodiscard]] inline bool is_runner_enabled(std::string_view name) {
  return is_unit_enabled("duckduckgoose@" + std::string{name} + ".service");
}

/// The warning for a runner that systemd started but whose unit is not enabled.
[[nodiscard]] inline std::string not_enabled_warning(const std::string& name) {
  const std::string unit = "duckduckgoose@" + name;
  return unit + " is not enabled, so it will not start after a reboot; run `systemctl enable " +
         unit + "`";
}

}  // namespace duckduckgoose::os
