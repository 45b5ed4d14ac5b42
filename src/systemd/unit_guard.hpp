#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "systemd/systemd.hpp"

/// Writes our drop-in files, and runs the two commands in them. See drop_in.hpp.
namespace duckduckgoose::systemd {

/// The guard: decides whether a unit of the service `name` can start now. Returns the exit code.
[[nodiscard]] int run_guard(const std::string& name);
/// The recorder: records a successful stop of this process's unit, and fails the unit after any
/// other stop, so that only an operator can make it inactive. Returns the exit code.
[[nodiscard]] int record_stop();

/// True if a live runner on this machine manages units for the service `name`.
[[nodiscard]] bool is_runner_listening(const std::string& name);
/// True if a live runner on this machine has started the unit `id` and has not finished stopping
/// it.
[[nodiscard]] bool is_held_by_a_runner(const std::string& id);

/// True if the runner of the service is enabled, running or failed. This call might ask systemd,
/// and also returns true if systemd does not respond within `seconds`.
[[nodiscard]] bool has_runner(const std::string& name, int seconds);

/// The error message for a unit that belongs to both services.
[[nodiscard]] std::string shared_unit_error(const UnitProperties& unit, const std::string& name,
                                            const std::string& other);

/// The error message if a service other than `name` also names the unit and has a runner on this
/// machine. Empty: there is no such service. `seconds` is passed to has_runner().
[[nodiscard]] std::string why_unit_is_shared(const UnitProperties& unit, const std::string& name,
                                             int seconds);

/// Tells the generator whether the `unit` of the service `name` is a UnitKind::daemon.
[[nodiscard]] os::RunDirectory::Result mark_daemon(const std::string& name, const std::string& unit,
                                                   bool is_daemon);

/// Writes the drop-in file for each of the `units` of `name` into the unit directory `directory`.
/// `origin` becomes a comment that names their source. If `in_order` is set, each unit is ordered
/// after the earlier ones. False: a file could not be written, and the reason was printed.
[[nodiscard]] bool write_drop_ins(const std::filesystem::path& directory, const std::string& name,
                                  std::span<const std::string> units, const std::string& origin,
                                  bool in_order = true);

/// The systemd.generator(7): writes a drop-in for each unit in names.d. Returns the exit code.
[[nodiscard]] int generate_drop_ins(const std::filesystem::path& directory);

}  // namespace duckduckgoose::systemd
