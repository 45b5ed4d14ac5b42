#include "cli/systemd/unit_guard.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <map>
#include <system_error>

#include "cli/args/terminal.hpp"
#include "cli/config/job.hpp"
#include "cli/config/name_file.hpp"
#include "cli/systemd/oneshot_marker.hpp"
#include "cli/systemd/turn_log.hpp"
#include "cli/systemd/unit.hpp"
#include "cli/systemd/unit_record.hpp"
#include "os/descriptor.hpp"
#include "os/process/program.hpp"
#include "runner/start_socket.hpp"

namespace duckduckgoose::cli {
namespace {

constexpr std::string_view drop_in = "/zz-duckduckgoose-";  ///< The last one by its name wins.

/// The exit code of an ExecCondition= that lets its unit fail. See systemd.service(5).
constexpr int condition_fails_unit = 255;

/// The unit may have no network, and the name may belong to any node of this machine. So this asks
/// the runner, by a local socket. None: no runner listens.
std::optional<bool> may_start(const std::string& name) {
  const Descriptor started{open(started_file_of(name).c_str(), O_RDONLY | O_CLOEXEC)};
  const bool is_ending = started.is_open() && flock(started.get(), LOCK_SH | LOCK_NB) != 0;
  if (is_ending) return false;
  if (started.is_open()) flock(started.get(), LOCK_UN);  // `unit end` waits for the lock
  const auto answer = runner::ask_for_start(start_socket_of(name));
  if (!answer) return std::nullopt;
  if (answer == runner::StartAnswer::disabled) {
    print_error(fmt::format(
        "this unit cannot start because service {0} is disabled; run `duckduckgoose "
        "enable {0}`, and disable its clients instead if you need it running for maintenance",
        name));
  } else if (answer == runner::StartAnswer::no) {
    print_error(
        fmt::format("this unit can start only on the active machine for service {0}; see "
                    "`duckduckgoose status --name {0}`",
                    name));
  }
  return answer == runner::StartAnswer::yes;
}

/// The id of the unit in which this process runs, if the runner of `name` manages that unit.
std::optional<std::string> own_unit_in(const std::string& name) {
  for (const Unit& it : recorded_units(name)) {
    if (is_own_unit(it.name)) return it.name;
  }
  return std::nullopt;
}

/// The service `name`, followed by the other services whose runners manage this process's unit.
std::vector<std::string> services_to_ask(const std::string& name) {
  std::vector services{name};
  std::error_code ignored;  // no runner has started since the boot
  for (const auto& it : std::filesystem::directory_iterator{os::run_folders, ignored}) {
    const std::string other = it.path().filename();
    if (other != name && own_unit_in(other)) services.push_back(other);
  }
  return services;
}

bool is_listening(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(std::data(address.sun_path), sizeof address.sun_path - 1);
  const Descriptor probe{socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  return connect(probe.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
}

/// A word as ExecCondition= takes it. See "Command lines" in systemd.service(5).
std::string word_for_systemd(const std::string& word) {
  std::string text;
  for (const char c : word) text += c == '%' ? "%%" : c == ' ' ? "\\s" : std::string{c};
  return text;
}

/// False: the file could not be written. Then there is none, because the runner would take a part
/// of it for the whole.
bool write_drop_in(const std::filesystem::path& path, const std::string& name,
                   std::span<const std::string> earlier_units, const std::string& origin) {
  std::error_code ignored;  // then the file cannot be opened
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::ofstream file{path};
  file << "# Generated from " << origin << "\n[Unit]\n";
  // At a shutdown systemd stops all units by itself, in the reverse order of After=.
  for (const std::string& it : earlier_units) file << "After=" << it << '\n';
  // With another CollectMode= systemd would forget that a stop has failed. The runner starts the
  // unit again, so that it can count failures, and back off.
  file << "CollectMode=inactive\nStartLimitIntervalSec=0\n[Service]\nRestart=no\nExecCondition=+"
       << word_for_systemd(own_program());
  for (const std::string& word : guard_of(name)) file << ' ' << word;
  file << '\n';
  file.close();
  if (file) return true;
  print_error(os::last_error("writing " + path.string()) +
              "; without this drop-in, systemd might start the unit while service " + name +
              " is active on another machine");
  unlink(path.c_str());
  return false;
}

}  // namespace

std::vector<std::string> guard_of(const std::string& name) {
  return {"only", "-E", "1", "--name", name, "--", "true", std::string{guard_mark}};
}

/// systemd requires every ExecCondition= to succeed, and a backup copy of a service file adds a
/// second one. So each guard accepts the permission of any runner that manages the unit.
///
/// After a failed ExecStop=, an ordinary refusal of `systemctl restart` would make a oneshot unit
/// inactive, which counts as stopped although its work continues. The guard fails the unit instead.
std::optional<int> check_start(const std::string& name) {
  std::optional<int> refusal;
  for (const std::string& service : services_to_ask(name)) {
    const auto marker = OneshotMarker::of_own_unit(service);
    const auto answer = may_start(service);
    if (answer == true) {
      if (marker) marker->set_started();
      if (const auto id = own_unit_in(service)) TurnLog{service}.add(TurnLog::permitted, *id);
      return exit_code::success;
    }
    if (marker && marker->is_started()) refusal = condition_fails_unit;
    if (answer && !refusal) refusal = exit_code::no;
  }
  return refusal;
}

std::string drop_in_of(std::string_view name) {
  return std::string{drop_in.substr(1)} + std::string{name} + ".conf";
}

std::vector<std::string> drop_ins_of(const UnitProperties& unit) {
  auto paths = words_of(unit, {"DropInPaths"});
  std::erase_if(paths, [](const std::string& it) { return !it.contains(drop_in); });
  return paths;
}

std::vector<std::string> services_of(const UnitProperties& unit) {
  std::vector<std::string> services;
  for (const std::filesystem::path path : drop_ins_of(unit)) {
    const std::string file = "/" + path.stem().string();
    if (file.starts_with(drop_in)) services.push_back(file.substr(drop_in.size()));
  }
  return services;
}

/// A runner that has failed counts too. If two runners start together and one exits before the
/// other looks, each machine could otherwise keep a different one, and the unit would run twice.
bool has_runner(const std::string& name) {
  if (os::is_runner_enabled(name) || is_listening(start_socket_of(name))) return true;
  const auto runner = ask_systemd("duckduckgoose@" + name + ".service");
  return !runner || !has_ended(*runner) || value_of(*runner, "ActiveState") == "failed";
}

std::string shared_unit_error(const UnitProperties& unit, const std::string& name,
                              const std::string& other) {
  return fmt::format(
      "{} belongs to two services, {} and {}, so it could run on two machines at once; disable "
      "the runner of one service, and remove that service's file from {}",
      value_of(unit, "Id"), name, other, names_folder);
}

std::string why_shared(const UnitProperties& unit, const std::string& name) {
  const std::vector<std::string> services = services_of(unit);
  for (const std::string& other : services) {
    if (other == name || !has_runner(other)) continue;
    if (std::ranges::count(services, name) == 0) {
      return fmt::format(
          "{0} has moved to service {1}, but the runner for {2} still manages it, so it could run "
          "on two machines at once; restart duckduckgoose@{2}",
          value_of(unit, "Id"), other, name);
    }
    return shared_unit_error(unit, name, other);
  }
  return {};
}

bool write_drop_ins(const std::filesystem::path& folder, const std::string& name,
                    std::span<const std::string> units, const std::string& origin, bool orders) {
  bool are_written = true;
  for (std::size_t i = 0; i < units.size(); ++i) {
    const auto path = folder / (units[i] + ".d") / drop_in_of(name);
    are_written = write_drop_in(path, name, units.first(orders ? i : 0), origin) && are_written;
  }
  return are_written;
}

/// An unused copy of a service file must not order the units, because it might list them in
/// another order than the file that is in use.
int generate_drop_ins(const std::filesystem::path& folder) {
  std::error_code error;
  std::map<std::string, std::vector<std::string>> services;
  std::map<std::string, int> mentions;
  for (const auto& [name, text] : texts_of_service_files()) {
    services[name] = units_in_name_file(text);
    for (const std::string& unit : services[name]) ++mentions[unit];
  }
  bool are_written = true;
  for (const auto& [name, units] : services) {
    const bool is_copy =
        std::ranges::any_of(units, [&](const auto& it) { return mentions[it] > 1; }) &&
        !os::is_runner_enabled(name) && !std::filesystem::exists(os::run_folder_of(name), error);
    const std::string origin = std::string{names_folder} + "/" + name;
    are_written = write_drop_ins(folder, name, units, origin, !is_copy) && are_written;
  }
  return are_written ? exit_code::success : exit_code::disk;
}

}  // namespace duckduckgoose::cli
