#pragma once

#include <string>
#include <string_view>

#include "base/types.hpp"
#include "cli/args/cli_error.hpp"
#include "cli/config/systemd.hpp"
#include "os/runner_unit.hpp"

namespace duckduckgoose::cli {

/// A systemd service that runs only on the machine that has a name. The file of the name sets it,
/// as in UNIT=nginx.service.
struct Unit {
  std::string name;         ///< The name of the unit: "nginx.service".
  std::string group;        ///< The path of the unit's control group.
  Duration stop_timeout{};  ///< The unit's TimeoutStopSec=: how long a handover waits for its stop.
};

/// The socket at which the runner of a name answers whether its unit may start.
[[nodiscard]] inline std::string start_socket_of(std::string_view name) {
  return os::run_folder_of(name) + "/start.sock";
}
/// The socket at which the runner of a name learns whether its unit is active.
[[nodiscard]] inline std::string active_socket_of(std::string_view name) {
  return os::run_folder_of(name) + "/active.sock";
}
/// The path of a marker file, which exists from the start of the name's unit until all steps of its
/// stop are over.
[[nodiscard]] inline std::string started_file_of(std::string_view name) {
  return os::run_folder_of(name) + "/started";
}

/// Parses a TimeoutStopUSec, which systemd writes as "1min 30s" or "infinity". The result is at
/// most 4 min.
[[nodiscard]] Duration stop_timeout_in(const std::string& text);

/// True if the unit has a drop-in file (see drop_in_of()) that ties it to a name.
[[nodiscard]] bool belongs_to_name(const UnitProperties& unit);

/// The path of this program, for commands that systemd or a shell starts.
[[nodiscard]] std::string program_of_units();

/// Says why this unit cannot be used in UNIT=, and what to write instead. Empty: it can be used.
[[nodiscard]] std::string why_no_unit_for_names(const UnitProperties& unit);

/// The name of the drop-in file that makes systemd ask, before each start of a unit, whether `name`
/// is on this machine.
[[nodiscard]] std::string drop_in_of(std::string_view name);

/// Checks that `name` can run `unit`, and reloads systemd if systemd has not read the drop-in file
/// yet. An error has exit code 78 and says what to configure, or exit code 75 if systemd does not
/// answer.
[[nodiscard]] Expected<Unit> find_unit(const std::string& unit, const std::string& name);

}  // namespace duckduckgoose::cli
