#include "systemd/unit_guard.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <map>
#include <system_error>

#include "config/console.hpp"
#include "config/service_file.hpp"
#include "config/text.hpp"
#include "config/workload.hpp"
#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/exit_code.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/program.hpp"
#include "os/run_directory.hpp"
#include "os/runner_unit.hpp"
#include "runner/start_socket.hpp"
#include "systemd/drop_in.hpp"
#include "systemd/oneshot_marker.hpp"
#include "systemd/skipped_stop.hpp"
#include "systemd/turn_log.hpp"
#include "systemd/unit.hpp"
#include "systemd/unit_record.hpp"

namespace duckduckgoose::systemd {
namespace {

/// The guard refuses with this exit code if systemd does not report which codes the unit counts as
/// success.
constexpr int rarely_listed_exit_code = 173;
/// The same, if the unit must also fail. The only exit code that does that is 255, and a unit that
/// lists it in SuccessExitStatus= would start.
constexpr ExitStatus rarely_listed_signal{.number = SIGVTALRM, .is_signal = true};
/// A daemon-reload can keep systemd busy for longer than one call's timeout.
constexpr int recorder_attempts = 5;

/// Asks the runner over a local socket, because the unit might have no network access and the
/// service could belong to any node on this machine. None: no runner is listening.
std::optional<bool> may_start(const std::string& name) {
  const os::RunDirectory directory{name};
  const Descriptor started{
      open(directory.path(os::RunDirectory::started_file).c_str(), O_RDONLY | O_CLOEXEC)};
  const bool is_ending = started.is_open() && flock(started.get(), LOCK_SH | LOCK_NB) != 0;
  if (is_ending) return false;
  if (started.is_open()) flock(started.get(), LOCK_UN);  // `unit end` waits for the lock
  const auto answer = runner::request_start(directory.path(os::RunDirectory::start_socket));
  if (!answer) return std::nullopt;
  if (answer == runner::StartResponse::disabled) {
    config::print_error(fmt::format(
        "this unit cannot start because service {0} is disabled; run `duckduckgoose "
        "enable {0}`, and disable its clients instead if you need it running for maintenance",
        name));
  } else if (answer == runner::StartResponse::no) {
    config::print_error(
        fmt::format("this unit can start only on the active machine for service {0}; see "
                    "`duckduckgoose status --name {0}`",
                    name));
  }
  return answer == runner::StartResponse::yes;
}

/// The unit that this process runs in, if the runner for `name` manages it.
std::optional<Unit> own_unit_in(const std::string& name) {
  for (const Unit& it : recorded_units(name)) {
    if (is_own_unit(it.name)) return it;
  }
  return std::nullopt;
}

/// The service `name`, followed by the other services whose runners manage this process's unit.
std::vector<std::string> services_to_ask(const std::string& name) {
  std::vector services{name};
  for (const std::string& other : os::RunDirectory::services()) {
    if (other != name && own_unit_in(other)) services.push_back(other);
  }
  return services;
}

/// The fallback for a runner that could not open its start socket.
bool does_node_permit_start(const std::string& name) {
  const std::string command =
      fmt::format("exec {} only -E 1 --name {} -- true",
                  config::shell_quote(config::executable_path()), config::shell_quote(name));
  return std::system(command.c_str()) == 0;  // NOLINT(concurrency-mt-unsafe,cert-env33-c)
}

/// Exits in a way that the unit does not count as a success. `must_fail`: the unit must end up
/// failed even if this process is its ExecCondition=.
int refuse_in(const std::optional<UnitProperties>& unit, bool must_fail) {
  std::optional<ExitStatus> exit;
  if (unit) {
    exit = must_fail ? failure_status(*unit) : refusal_status(*unit);
  } else if (must_fail) {
    exit = rarely_listed_signal;
  }
  if (exit && exit->is_signal) std::raise(exit->number);
  return exit ? exit->number : exit_code::no;
}

std::string daemon_marker(const std::string& unit) {
  return fmt::format("{}/{}", os::RunDirectory::daemons, unit);
}

/// A generator cannot ask systemd about a unit, so it relies on the runner's markers.
UnitKind marked_kind(const std::string& name, const std::string& unit) {
  if (OneshotMarker{name, unit}.exists()) return UnitKind::oneshot;
  return os::RunDirectory{name}.has(daemon_marker(unit)) ? UnitKind::daemon : UnitKind::ordinary;
}

/// Returns false if the file could not be written. The file is then removed, because the runner
/// would mistake a partial file for a complete one.
bool write_drop_in(const std::filesystem::path& path, const std::string& name,
                   const std::string& text) {
  std::error_code ignored;  // opening the file will fail instead
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::ofstream file{path};
  file << text;
  file.close();
  if (file) return true;
  config::print_error(os::last_error("writing " + path.string()) +
                      "; without this drop-in, systemd might start the unit while service " + name +
                      " is active on another machine");
  unlink(path.c_str());
  return false;
}

}  // namespace

/// systemd requires every ExecCondition= to succeed, and a backup copy of a service file adds a
/// second guard. Each guard therefore accepts permission from any runner that manages the unit.
///
/// After a failed ExecStop=, an ordinary refusal of `systemctl restart` would make a oneshot unit
/// inactive, which counts as stopped although its work continues. The guard fails the unit instead.
int run_guard(const std::string& name) {
  bool has_answer = false;
  bool might_have_work = false;
  for (const std::string& service : services_to_ask(name)) {
    const auto marker = OneshotMarker::for_own_unit(service);
    const auto answer = may_start(service);
    if (answer == true) {
      const auto own = own_unit_in(service);
      if (own && os::Cgroup::at(own->cgroup).lacks_this_process()) {
        config::print_error(
            "this unit cannot start because its Slice= has changed, so its runner could not kill "
            "it; restart duckduckgoose@" +
            service);
        return refuse_in(query_own_unit(1), true);
      }
      // Without the record, a start that fails halfway would not block the next machine.
      if (marker && !marker->write(OneshotState::started))
        return refuse_in(query_own_unit(1), true);
      if (own) TurnLog{service}.add(TurnLog::start_permitted, own->name);
      return exit_code::success;
    }
    might_have_work = might_have_work || (marker && marker->read() != OneshotState::stopped);
    has_answer = has_answer || answer.has_value();
  }
  if (!has_answer && !might_have_work && does_node_permit_start(name)) return exit_code::success;
  const bool is_in_unit = config::Environment::from_process().has("INVOCATION_ID");
  const auto unit = query_own_unit(1);
  if (is_in_unit && !unit && !might_have_work) return rarely_listed_exit_code;
  return refuse_in(unit, might_have_work);
}

int record_stop() {
  std::vector<OneshotMarker> markers;
  for (const std::string& service : os::RunDirectory::services()) {
    const auto marker = OneshotMarker::for_own_unit(service);
    if (marker && marker->read() != OneshotState::stopped) markers.push_back(*marker);
  }
  if (markers.empty()) return exit_code::success;
  const auto write = [&markers](OneshotState record) {
    for (const OneshotMarker& it : markers) it.write(record);
  };
  std::vector<std::string> environment = os::environment_with({});  // The next call resets it.
  const auto unit = query_own_unit(recorder_attempts);
  StopVerdict proof =
      unit ? judge_stop(*unit) : StopVerdict{.problem = "systemd is not responding"};
  if (unit && !proof.is_proven && run_skipped_stop(*unit, std::move(environment)))
    proof = {.is_proven = true};
  if (proof.is_proven) write(OneshotState::stopped);
  if (proof.problem.empty()) return exit_code::success;
  // A skipped start always leaves the unit inactive, which would look like a lifted block.
  if (unit && property_of(*unit, "Result") == "exec-condition") {
    if (!has_passed_guard(*unit)) write(OneshotState::in_doubt);
    return exit_code::success;
  }
  write(OneshotState::started);
  if (unit && property_of(*unit, "Result") != "success") return exit_code::success;
  config::print_error("cannot confirm that this unit has stopped: " + proof.problem);
  return refuse_in(unit, true);
}

bool is_runner_listening(const std::string& name) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  const std::string path = os::RunDirectory{name}.path(os::RunDirectory::start_socket);
  path.copy(std::data(address.sun_path), sizeof address.sun_path - 1);
  const Descriptor probe{socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  return connect(probe.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
}

bool is_held_by_a_runner(const std::string& id) {
  return std::ranges::any_of(os::RunDirectory::services(), [&id](const std::string& service) {
    return os::RunDirectory{service}.has(os::RunDirectory::started_file) &&
           std::ranges::count(recorded_units(service), id, &Unit::name) > 0 &&
           is_runner_listening(service);
  });
}

/// A failed runner counts too, while its file exists. Otherwise, if two runners start together and
/// one exits before the other checks, a different runner could survive on each machine, and the
/// unit would run twice.
bool has_runner(const std::string& name, int seconds) {
  if (os::is_runner_enabled(name) || is_runner_listening(name)) return true;
  const auto runner = query_unit("duckduckgoose@" + name + ".service", seconds);
  if (!runner || runner->contains("Job")) return true;
  const std::string state = property_of(*runner, "ActiveState");
  if (state != "failed") return state != "inactive";
  std::error_code error;
  const auto file = std::filesystem::path{config::names_directory} / name;
  return std::filesystem::exists(file, error) || error;
}

std::string shared_unit_error(const UnitProperties& unit, const std::string& name,
                              const std::string& other) {
  return fmt::format(
      "{} belongs to two services, {} and {}, so it could run on two machines at once; disable "
      "the runner of one service, and remove that service's file from {}",
      property_of(unit, "Id"), name, other, config::names_directory);
}

std::string why_unit_is_shared(const UnitProperties& unit, const std::string& name, int seconds) {
  const std::vector<std::string> services = owning_services(unit);
  for (const std::string& other : services) {
    if (other == name || !has_runner(other, seconds)) continue;
    if (std::ranges::count(services, name) == 0) {
      return fmt::format(
          "{0} has moved to service {1}, but the runner for {2} still manages it, so it could run "
          "on two machines at once; restart duckduckgoose@{2}",
          property_of(unit, "Id"), other, name);
    }
    return shared_unit_error(unit, name, other);
  }
  return {};
}

os::RunDirectory::Result mark_daemon(const std::string& name, const std::string& unit,
                                     bool is_daemon) {
  const os::RunDirectory directory{name};
  return is_daemon ? directory.write(daemon_marker(unit), "")
                   : directory.remove(daemon_marker(unit));
}

bool write_drop_ins(const std::filesystem::path& directory, const std::string& name,
                    std::span<const std::string> units, const std::string& origin, bool in_order) {
  bool are_written = true;
  for (std::size_t i = 0; i < units.size(); ++i) {
    const auto path = directory / (units[i] + ".d") / drop_in_name(name);
    const std::string text =
        drop_in_text(config::executable_path(), name, units.first(in_order ? i : 0),
                     marked_kind(name, units[i]));
    const std::string file = fmt::format("# Generated from {}\n{}", origin, text);
    are_written = write_drop_in(path, name, file) && are_written;
  }
  return are_written;
}

/// The drop-ins for an unused copy of a service file must not set a start order, because the copy
/// might list the units in a different order from the file in use.
int generate_drop_ins(const std::filesystem::path& directory) {
  std::error_code error;
  std::map<std::string, std::vector<std::string>> services;
  std::map<std::string, int> mentions;
  for (const auto& [name, text] : config::service_file_texts()) {
    services[name] = config::units_in_service_file(text);
    for (const std::string& unit : services[name]) ++mentions[unit];
  }
  bool are_written = true;
  for (const auto& [name, units] : services) {
    const bool is_copy =
        std::ranges::any_of(units, [&](const auto& it) { return mentions[it] > 1; }) &&
        !os::is_runner_enabled(name) &&
        !std::filesystem::exists(os::RunDirectory{name}.path(), error);
    const std::string origin = std::string{config::names_directory} + "/" + name;
    are_written = write_drop_ins(directory, name, units, origin, !is_copy) && are_written;
  }
  return are_written ? exit_code::success : exit_code::disk;
}

}  // namespace duckduckgoose::systemd
