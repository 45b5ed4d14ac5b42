#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "os/text_file.hpp"

/// The files of the unit duckduckgoose@NAME, which runs the runner of one service.
namespace duckduckgoose::os {

/// The folder with one file for each service that this machine may run.
inline constexpr std::string_view names_folder = "/etc/duckduckgoose/names.d";
/// The folder with the RuntimeDirectory= of each such unit. It lasts until the next boot.
inline constexpr std::string_view run_folders = "/run/duckduckgoose-names";

/// The folder with a link for each unit that is enabled.
inline constexpr std::string_view enabled_units = "/etc/systemd/system/multi-user.target.wants";

/// The folder below /run through which the runner of a service, its hooks and its unit communicate.
[[nodiscard]] inline std::string run_folder_of(std::string_view name) {
  return std::string{run_folders} + "/" + std::string{name};
}

/// The path of the wire::UnitRecord of a service.
[[nodiscard]] inline std::string unit_record_of(std::string_view name) {
  return run_folder_of(name) + "/unit.json";
}

/// The path of the file that exists while a oneshot unit of the service has not stopped cleanly. It
/// outlives the runner, so that `status` can keep warning of the unit's work.
[[nodiscard]] inline std::string failed_stop_of(std::string_view name) {
  return run_folder_of(name) + "/failed-stop";
}
/// The text of failed_stop_of(), which names the unit and the fix. Empty: there is no such file.
[[nodiscard]] inline std::string why_stop_failed(std::string_view name) {
  constexpr std::size_t bytes_max = 1024;
  return text_of_file(failed_stop_of(name), bytes_max);
}

/// The path of an empty file that exists while the last run of the service's on-duck hook has
/// failed. Like failed_stop_of(), it outlives the runner.
[[nodiscard]] inline std::string failed_hook_of(std::string_view name) {
  return run_folder_of(name) + "/failed-hook";
}

/// True if `systemctl enable` or `add-wants` has made a link by which a boot starts the runner of a
/// service.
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

/// The warning about a runner that systemd has started although its unit is not enabled.
[[nodiscard]] inline std::string not_enabled_warning(const std::string& name) {
  const std::string unit = "duckduckgoose@" + name;
  return unit + " is not enabled, so it will not start after a reboot; run `systemctl enable " +
         unit + "`";
}

}  // namespace duckduckgoose::os
