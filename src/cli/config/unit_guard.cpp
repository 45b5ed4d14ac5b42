#include "cli/config/unit_guard.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstddef>
#include <fstream>
#include <system_error>

#include "cli/args/terminal.hpp"
#include "cli/config/name_file.hpp"
#include "cli/config/oneshot_marker.hpp"
#include "cli/config/unit.hpp"
#include "names/messages.hpp"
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
  if (answer == false) {
    print_error(fmt::format(
        "this unit starts only on the machine that has {0}: `duckduckgoose status --name {0}`",
        name));
  }
  return answer;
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
  file << "# Made from " << origin << "\n[Unit]\n";
  // At a shutdown systemd stops all units by itself, in the reverse order of After=.
  for (const std::string& it : earlier_units) file << "After=" << it << '\n';
  // With another CollectMode= systemd would forget that a stop has failed. The runner starts the
  // unit again, so that it can count failures, and back off.
  file << "CollectMode=inactive\nStartLimitIntervalSec=0\n[Service]\nRestart=no\nExecCondition=+"
       << word_for_systemd(program_of_units());
  for (const std::string& word : guard_of(name)) file << ' ' << word;
  file << '\n';
  file.close();
  if (file) return true;
  print_error(os::last_error("writing " + path.string()) +
              ", so systemd would start that unit also without " + name);
  unlink(path.c_str());
  return false;
}

}  // namespace

std::vector<std::string> guard_of(const std::string& name) {
  return {"only", "-E", "1", "--name", name, "--", "true", std::string{guard_mark}};
}

/// The ExecStop= of a oneshot unit may have failed, and then somebody types `systemctl restart`. A
/// usual refusal would make the unit inactive, which counts as stopped, while its work goes on.
std::optional<int> check_start(const std::string& name) {
  const auto marker = OneshotMarker::of_own_unit(name);
  const auto answer = may_start(name);
  if (answer == true) {
    if (marker) marker->set_started();
    return exit_code::success;
  }
  if (marker && marker->is_started()) return condition_fails_unit;
  return answer ? std::optional{exit_code::no} : std::nullopt;
}

std::string drop_in_of(std::string_view name) {
  return std::string{drop_in.substr(1)} + std::string{name} + ".conf";
}

std::vector<std::string> drop_ins_of(const UnitProperties& unit) {
  auto paths = words_of(unit, {"DropInPaths"});
  std::erase_if(paths, [](const std::string& it) { return !it.contains(drop_in); });
  return paths;
}

bool write_drop_ins(const std::filesystem::path& folder, const std::string& name,
                    std::span<const std::string> units, const std::string& origin) {
  bool are_written = true;
  for (std::size_t i = 0; i < units.size(); ++i) {
    const auto path = folder / (units[i] + ".d") / drop_in_of(name);
    are_written = write_drop_in(path, name, units.first(i), origin) && are_written;
  }
  return are_written;
}

int generate_drop_ins(const std::filesystem::path& folder) {
  std::error_code error;
  int exit_code = exit_code::success;
  for (const auto& it : std::filesystem::directory_iterator{names_folder, error}) {
    const std::string name = it.path().filename();
    if (!names::is_name(name) || !it.is_regular_file(error)) continue;
    if (!write_drop_ins(folder, name, units_in_name_file_at(it.path()), it.path())) {
      exit_code = exit_code::disk;
    }
  }
  return exit_code;
}

}  // namespace duckduckgoose::cli
