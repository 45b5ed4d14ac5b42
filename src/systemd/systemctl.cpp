#include "systemd/systemctl.hpp"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <optional>

#include "os/clock.hpp"
#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/process/processes.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::systemd {
namespace {

constexpr std::size_t reply_bytes_max = std::size_t{16} << 20U;

int milliseconds_until(Instant end) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - os::now());
  return std::max(0, static_cast<int>(left.count()));
}

/// The child gets its own process group, so that the SIGTERM for the service's command does not
/// abort a request. None: it could not be started, and errno says why.
std::optional<pid_t> spawn(const std::vector<std::string>& argv, char* const* environment,
                           const Descriptor& output, ErrorOutput errors) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, output.get(), STDOUT_FILENO);
  if (errors == ErrorOutput::captured) {
    posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO);
  } else if (errors == ErrorOutput::discarded) {
    posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  }
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
  pid_t child = 0;
  const int error = posix_spawnp(&child, argv.front().c_str(), &files, &attributes,
                                 os::to_exec_array(argv).data(), environment);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  errno = error;
  return error == 0 ? std::optional{child} : std::nullopt;
}

/// False: the time ran out first, or there is too much output.
bool read_all(const Descriptor& pipe, Instant end, std::string& text) {
  std::array<char, 4096> part{};
  while (text.size() <= reply_bytes_max) {
    pollfd input{.fd = pipe.get(), .events = POLLIN, .revents = 0};
    const int ready = poll(&input, 1, milliseconds_until(end));
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return false;
    const ssize_t bytes = read(pipe.get(), part.data(), part.size());
    if (bytes <= 0) return bytes == 0;
    text.append(part.data(), static_cast<std::size_t>(bytes));
  }
  return false;
}

SystemctlResult run_and_wait(const std::vector<std::string>& args, char* const* environment,
                             int seconds, ErrorOutput errors) {
  const Instant end = os::now() + std::chrono::seconds{seconds};
  std::array ends{-1, -1};
  const bool has_pipe = pipe2(ends.data(), O_CLOEXEC) == 0;
  const Descriptor pipe{ends[0]};
  const auto child =
      has_pipe ? spawn(args, environment, Descriptor{ends[1]}, errors) : std::nullopt;
  SystemctlResult reply;
  if (!child) {
    const std::string why = os::last_error("running " + args.front());
    if (errors == ErrorOutput::captured) reply.output = why;
    if (errors == ErrorOutput::inherited) os::print_error(why);
    return reply;
  }
  const Descriptor process = os::open_process(*child);
  const bool has_finished =
      read_all(pipe, end, reply.output) && os::await_exit(process, milliseconds_until(end));
  if (!has_finished) kill(-*child, SIGKILL);
  int status = -1;
  while (waitpid(*child, &status, 0) < 0 && errno == EINTR) {
  }
  reply.is_ok = has_finished && status == 0;
  reply.has_timed_out = !has_finished && os::now() >= end;
  reply.was_interrupted = WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM;
  if (has_finished && WIFEXITED(status)) reply.exit_code = WEXITSTATUS(status);
  return reply;
}

}  // namespace

SystemctlResult systemctl(std::vector<std::string> args, int seconds, ErrorOutput errors) {
  args.insert(args.begin(), "systemctl");
  return run_and_wait(args, environ, seconds, errors);
}

SystemctlResult run_program(const std::vector<std::string>& argv,
                            const std::vector<std::string>& environment, int seconds) {
  return run_and_wait(argv, os::to_exec_array(environment).data(), seconds, ErrorOutput::captured);
}

}  // namespace duckduckgoose::systemd
