#pragma once

#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/systemd/systemd.hpp"

/// The guard of a unit is an ExecCondition= in a drop-in file. It makes systemd ask, before each
/// start of the unit, whether a name is on this machine.
namespace duckduckgoose::cli {

/// The last word of the guard's command. See guard_of().
inline constexpr std::string_view guard_mark = "unit-guard";

/// The words of the ExecCondition= of a name. They are also a command of older releases, because
/// the program may be replaced by an older one while systemd keeps the drop-in file.
[[nodiscard]] std::vector<std::string> guard_of(const std::string& name);

/// The command of guard_of(): answers whether a unit of this name may start now. Returns the exit
/// code. None: no runner listens, as one of an older release does not. Then `only` asks the node.
[[nodiscard]] std::optional<int> check_start(const std::string& name);

/// The name of the drop-in file that has the guard of `name`.
[[nodiscard]] std::string drop_in_of(std::string_view name);

/// The paths of the drop-in files with a guard that systemd has read for this unit.
[[nodiscard]] std::vector<std::string> drop_ins_of(const UnitProperties& unit);

/// The services that guard this unit. There are several if several service files name it.
[[nodiscard]] std::vector<std::string> services_of(const UnitProperties& unit);

/// True if the runner of the service is enabled, running or failed. This call might ask systemd.
[[nodiscard]] bool has_runner(const std::string& name);

/// The error message for a unit that belongs to both services.
[[nodiscard]] std::string shared_unit_error(const UnitProperties& unit, const std::string& name,
                                            const std::string& other);

/// The error message if a service other than `name` also names the unit and has a runner on this
/// machine. Empty: there is no such service. This call might ask systemd.
[[nodiscard]] std::string why_shared(const UnitProperties& unit, const std::string& name);

/// True if the unit has a drop-in file (see drop_in_of()) that ties it to a name.
[[nodiscard]] inline bool belongs_to_name(const UnitProperties& unit) {
  return !drop_ins_of(unit).empty();
}

/// Writes the drop-in file for each of the `units` of `name` into the unit directory `folder`.
/// `origin` becomes a comment that names their source. If `orders` is set, each unit is ordered
/// after the earlier ones. False: a file could not be written, and the reason was printed.
[[nodiscard]] bool write_drop_ins(const std::filesystem::path& folder, const std::string& name,
                                  std::span<const std::string> units, const std::string& origin,
                                  bool orders = true);

/// Makes a drop-in file for each unit that a file of names.d has. See systemd.generator(7). Returns
/// the exit code.
[[nodiscard]] int generate_drop_ins(const std::filesystem::path& folder);

}  // namespace duckduckgoose::cli
