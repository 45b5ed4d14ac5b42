#include "cli/demo/temporary_directory.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include "os/diagnostics.hpp"

namespace duckduckgoose::cli::demo {
namespace {

using namespace std::chrono_literals;

constexpr int attempts_max = 100;
constexpr auto retry_interval = 20ms;

/// Removes the directory. Keeps retrying if some nodes might still be exiting, because they could
/// recreate it.
void remove_directory(const std::string& path, bool are_nodes_dead) {
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    if (!error && !std::filesystem::exists(path, error) && are_nodes_dead) return;
    std::this_thread::sleep_for(retry_interval);
  }
}

/// The janitor process waits for the demo to finish, cleans up and exits. It ignores Ctrl-C.
[[noreturn]] void run_janitor(const std::string& path, const Descriptor& lifeline) {
  setpgid(0, 0);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT}) ::signal(signal, SIG_IGN);
  const Descriptor nothing{open("/dev/null", O_RDWR | O_CLOEXEC)};
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) dup2(nothing.get(), stream);
  std::array<char, 1> byte{};
  ssize_t got = 0;
  while ((got = read(lifeline.get(), byte.data(), byte.size())) < 0 && errno == EINTR) continue;
  remove_directory(path, got > 0);
  _exit(0);
}

}  // namespace

TemporaryDirectory::TemporaryDirectory(std::string path, pid_t janitor, Descriptor lifeline)
    : path_{std::move(path)}, janitor_{janitor}, lifeline_{std::move(lifeline)} {}

TemporaryDirectory::TemporaryDirectory(TemporaryDirectory&& other) noexcept
    : path_{std::move(other.path_)},
      janitor_{std::exchange(other.janitor_, 0)},
      lifeline_{std::move(other.lifeline_)} {}

TemporaryDirectory::~TemporaryDirectory() {
  if (janitor_ == 0) return;
  std::ignore = write(lifeline_.get(), "", 1);  // signals that all nodes have exited
  lifeline_.close();
  while (waitpid(janitor_, nullptr, 0) < 0 && errno == EINTR) continue;
}

std::expected<TemporaryDirectory, std::string> TemporaryDirectory::make() {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return std::unexpected(os::last_error("pipe"));
  Descriptor reading{ends[0]};
  Descriptor writing{ends[1]};

  std::error_code error;
  const std::filesystem::path parent = std::filesystem::temp_directory_path(error);
  if (error) return std::unexpected("TMPDIR: " + error.message());
  std::string path = (parent / "duckduckgoose-demo-XXXXXX").string();
  if (mkdtemp(path.data()) == nullptr) return std::unexpected(os::last_error("mkdtemp " + path));

  const pid_t janitor = fork();
  if (janitor < 0) {
    std::unexpected failed{os::last_error("fork")};
    remove_directory(path, true);
    return failed;
  }
  if (janitor == 0) {
    writing.close();
    run_janitor(path, reading);
  }
  return TemporaryDirectory{std::move(path), janitor, std::move(writing)};
}

}  // namespace duckduckgoose::cli::demo
