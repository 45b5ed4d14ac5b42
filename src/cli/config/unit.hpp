#pragma once

#include <string>
#include <string_view>

#include "base/types.hpp"
#include "cli/args/cli_error.hpp"
#include "cli/config/systemd.hpp"

namespace duckduckgoose::cli {

/// The service of systemd that a name runs: UNIT=nginx.service.
struct Unit {
  std::string name;
  std::string group;        ///< The path of its control group.
  Duration stop_timeout{};  ///< How long a planned move waits for its end.
};

/// The folder of the files by which the processes of a name with UNIT= know of each other.
[[nodiscard]] std::string run_folder_of(std::string_view name);
/// The socket at which the runner of a name answers whether its unit may start.
[[nodiscard]] inline std::string start_socket_of(std::string_view name) {
  return run_folder_of(name) + "/start.sock";
}
/// This file exists from the start of the unit of a name until all steps of its stop are over.
[[nodiscard]] inline std::string started_file_of(std::string_view name) {
  return run_folder_of(name) + "/started";
}

/// The time of a TimeoutStopUSec, which systemd writes as "1min 30s" or "infinity". 4 min at most.
[[nodiscard]] Duration stop_timeout_in(const std::string& text);

/// The unit has the drop-in file of a name.
[[nodiscard]] bool belongs_to_name(const UnitProperties& unit);

/// The path of this program, for commands that systemd or a shell starts.
[[nodiscard]] std::string program_of_units();

/// Why a name cannot run this unit, and what to write. Empty: it can.
[[nodiscard]] std::string why_no_unit_for_names(const UnitProperties& unit);

/// The file by which systemd asks before each start of a unit whether `name` is on this machine.
[[nodiscard]] std::string drop_in_of(std::string_view name);

/// Has the drop-in file loaded if that has not happened yet. Errors: 78 with what to write; 75 if
/// systemd does not answer.
[[nodiscard]] Expected<Unit> find_unit(const std::string& unit, const std::string& name);

}  // namespace duckduckgoose::cli
