#include "os/process/processes.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <memory>
#include <optional>
#include <sstream>

#include "os/clock.hpp"
#include "os/platform.hpp"

namespace duckduckgoose::os {
namespace {

using std::chrono::milliseconds;

/// How often await_exit() checks on a process if there is no pidfd.
constexpr milliseconds ask_interval{5};

/// Field indices in /proc/PID/stat, where 0 is the state, the first field after the name.
constexpr std::size_t parent_field = 1;
constexpr std::size_t flags_field = 6;
constexpr std::size_t major_faults_field = 9;
constexpr std::size_t threads_field = 17;
constexpr std::size_t started_field = 19;

template <class T>
std::optional<T> number_in(std::string_view text) {
  T value{};
  const auto end = text.data() + text.size();
  const auto [last, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc{} || last != end || text.empty()) return std::nullopt;
  return value;
}

/// The numerically named entries of a directory. None: it cannot be read.
std::optional<std::vector<pid_t>> numbers_in(const std::string& path) {
  std::vector<pid_t> found;
  const std::unique_ptr<DIR, int (*)(DIR*)> directory{opendir(path.c_str()), closedir};
  if (!directory) return std::nullopt;
  while (const dirent* const entry = readdir(directory.get())) {  // NOLINT(concurrency-mt-unsafe)
    if (const auto number = number_in<pid_t>(std::string_view{entry->d_name})) {
      found.push_back(*number);
    }
  }
  return found;
}

/// Reads everything that is currently available.
std::string rest_of(const Descriptor& file) {
  std::string text;
  std::array<char, 4096> part;  // NOLINT(*-member-init): read() fills it
  while (file.is_open()) {
    const ssize_t got = read(file.get(), part.data(), part.size());
    if (got <= 0) break;
    text.append(part.data(), static_cast<std::size_t>(got));
  }
  return text;
}

/// A process is alive as long as any of its threads is, even if the main thread has exited.
bool is_zombie(const Stat& it) { return (it.state == 'Z' || it.state == 'X') && it.threads <= 1; }

/// The PID of the process whose /proc/PID/stat is open as `file`. 0: it has exited. None: unknown.
/// The open file stays bound to that process, and cannot be read once the process has been reaped.
std::optional<pid_t> id_through(const Descriptor& file) {
  std::array<char, 1024> bytes{};
  const ssize_t got = pread(file.get(), bytes.data(), bytes.size(), 0);
  if (got < 0) return errno == ESRCH ? std::optional{0} : std::nullopt;
  const std::string_view text{bytes.data(), static_cast<std::size_t>(got)};
  const auto stat = parse_stat(text);
  return stat && is_zombie(*stat) ? 0 : number_in<pid_t>(text.substr(0, text.find(' ')));
}

}  // namespace

std::string proc_path(pid_t process, std::string_view name) {
  std::string path = "/proc/" + std::to_string(process) + "/";
  return path.append(name);
}

std::string read_pseudo_file(const std::string& path) {
  return rest_of(Descriptor{open(path.c_str(), O_RDONLY | O_CLOEXEC)});
}

bool write_pseudo_file(const std::string& path, std::string_view text) {
  const Descriptor file{open(path.c_str(), O_WRONLY | O_CLOEXEC)};
  return file.is_open() &&
         write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
}

/// Starts parsing after the last ')', because the name in parentheses can contain any character,
/// including spaces and parentheses.
std::optional<Stat> parse_stat(std::string_view text) {
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string_view::npos) return std::nullopt;
  std::array<std::string_view, started_field + 1> fields;
  std::string_view rest = text.substr(name_end + 1);
  for (std::string_view& field : fields) {
    rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
    field = rest.substr(0, rest.find(' '));
    rest.remove_prefix(field.size());
  }
  const auto parent = number_in<pid_t>(fields[parent_field]);
  const auto flags = number_in<std::uint32_t>(fields[flags_field]);
  const auto major_faults = number_in<std::uint64_t>(fields[major_faults_field]);
  const auto threads = number_in<unsigned>(fields[threads_field]);
  const auto start_ticks = number_in<std::uint64_t>(fields[started_field]);
  const bool has_all = parent && flags && major_faults && threads && start_ticks;
  if (fields[0].size() != 1 || !has_all) return std::nullopt;
  return Stat{.state = fields[0].front(),
              .parent = *parent,
              .flags = *flags,
              .major_faults = *major_faults,
              .threads = *threads,
              .start_ticks = *start_ticks};
}

pid_t own_pid_in_proc() {
  std::array<char, 16> self{};
  const ssize_t length = readlink("/proc/self", self.data(), self.size());
  if (length <= 0) return 0;
  return number_in<pid_t>({self.data(), static_cast<std::size_t>(length)}).value_or(0);
}

bool is_visible_in_proc() { return own_pid_in_proc() == getpid(); }

std::optional<Process> find_process(pid_t id) {
  const auto stat = parse_stat(read_pseudo_file(proc_path(id, "stat")));
  if (!stat) return std::nullopt;
  constexpr std::uint32_t exiting = 4;  // PF_EXITING
  return Process{.id = id,
                 .parent = stat->parent,
                 .start_ticks = stat->start_ticks,
                 .is_exiting = (stat->flags & exiting) != 0,
                 .has_ended = is_zombie(*stat)};
}

bool is_alive(pid_t id) {
  const auto process = find_process(id);
  return process && !process->is_exiting && !process->has_ended;
}

std::optional<std::vector<pid_t>> try_all_processes() { return numbers_in("/proc"); }
std::vector<pid_t> all_processes() { return try_all_processes().value_or(std::vector<pid_t>{}); }

std::vector<pid_t> threads_of(pid_t process) {
  return numbers_in(proc_path(process, "task")).value_or(std::vector<pid_t>{});
}

std::optional<std::vector<pid_t>> listed_children(pid_t thread) {
  const std::string path = proc_path(thread, "task/" + std::to_string(thread) + "/children");
  const Descriptor list{open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!list.is_open()) return std::nullopt;
  std::vector<pid_t> found;
  std::istringstream ids{rest_of(list)};
  for (pid_t id = 0; ids >> id;) found.push_back(id);
  return found;
}

std::vector<pid_t> children_of(pid_t parent) {
  return try_children_of(parent).value_or(std::vector<pid_t>{});
}

/// Falls back to scanning all processes if the kernel does not list children.
std::optional<std::vector<pid_t>> try_children_of(pid_t parent) {
  if (auto ids = listed_children(parent)) return ids;
  auto found = try_all_processes();
  if (!found) return std::nullopt;
  std::erase_if(*found, [parent](pid_t id) {
    const auto it = find_process(id);
    return !it || it->parent != parent;
  });
  return found;
}

/// Once the main thread has exited, the environment is visible only through the other threads.
std::string environment_of(pid_t process) {
  std::string variables = read_pseudo_file(proc_path(process, "environ"));
  if (variables.empty()) {
    for (const pid_t thread : threads_of(process)) {
      variables +=
          read_pseudo_file(proc_path(process, "task/" + std::to_string(thread) + "/environ"));
    }
  }
  return '\0' + variables;
}

bool has_entry(std::string_view environment, std::string_view entry) {
  std::string wanted{'\0'};
  wanted.append(entry).push_back('\0');
  return environment.contains(wanted);
}

std::optional<std::uint64_t> file_lock_limit(pid_t process) {
  constexpr std::string_view name = "Max file locks";
  const std::string limits = read_pseudo_file(proc_path(process, "limits"));
  const std::size_t line = limits.find(name);
  if (line == std::string::npos) return std::nullopt;
  std::istringstream soft{limits.substr(line + name.size())};
  std::uint64_t limit = 0;
  if (!(soft >> limit)) return std::nullopt;  // "unlimited"
  const auto now = find_process(process);     // a zombie still has its limits
  return now && !now->has_ended ? std::optional{limit} : std::nullopt;
}

bool still_exists(const Process& process) {
  const auto now = find_process(process.id);
  return now && now->start_ticks == process.start_ticks;
}

Descriptor open_process(pid_t process) {
  if (has_pidfd()) return Descriptor{static_cast<int>(syscall(SYS_pidfd_open, process, 0))};
  return Descriptor{open(proc_path(process, "stat").c_str(), O_RDONLY | O_CLOEXEC)};
}

bool has_ended(const Descriptor& process) { return await_exit(process, 0); }

bool await_exit(const Descriptor& process, int timeout_ms, std::span<pollfd> others) {
  const bool must_ask = process.is_open() && !has_pidfd();
  std::vector<pollfd> all{others.begin(), others.end()};
  all.push_back({.fd = must_ask ? -1 : process.get(), .events = POLLIN, .revents = 0});
  const auto is_gone = [&] { return must_ask && id_through(process) == 0; };
  const Instant limit = timeout_ms < 0 ? Instant::max() : now() + milliseconds{timeout_ms};
  const milliseconds longest = must_ask ? ask_interval : std::chrono::hours{1};
  for (bool is_over = false; !is_over;) {
    const auto step = std::clamp(std::chrono::ceil<milliseconds>(limit - now()), {}, longest);
    const int ready = poll(all.data(), all.size(), static_cast<int>(step.count()));
    is_over = ready > 0 || is_gone() || now() >= limit;
  }
  std::copy_n(all.begin(), others.size(), others.begin());
  return all.back().revents != 0 || is_gone();
}

void kill_process(const Descriptor& process) {
  if (has_pidfd()) {
    syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0);
  } else if (const pid_t id = id_through(process).value_or(0); id > 0) {
    kill(id, SIGKILL);
  }
}

void adopt_orphans() { prctl(PR_SET_CHILD_SUBREAPER, 1); }

}  // namespace duckduckgoose::os
