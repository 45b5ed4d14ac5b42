#include "cli/demo/demo_cluster.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <thread>
#include <utility>

#include "cli/demo/sockets.hpp"
#include "net/exchange.hpp"
#include "net/local.hpp"
#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/process/processes.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::cli::demo {
namespace {

constexpr const char* executable_path = "/proc/self/exe";

/// Our environment without the DUCK_* settings and without STATE_DIRECTORY, which would select
/// another data directory.
std::vector<std::string> environment_for_node() {
  std::vector<std::string> variables = os::environment_with({});
  std::erase_if(variables, [](const std::string& it) {
    return it.starts_with("DUCK_") || it.starts_with("STATE_DIRECTORY=");
  });
  return variables;
}

/// Runs this binary with the arguments `args` in a new process group, with no stdin and no DUCK_*
/// variables. Its stderr goes to the file `log`. The kernel kills it when the calling thread exits.
std::expected<pid_t, std::string> start_own_program(const std::vector<std::string>& args,
                                                    const std::string& log) {
  std::vector<std::string> all{"duckduckgoose"};
  all.insert(all.end(), args.begin(), args.end());
  std::vector<std::string> variables = environment_for_node();
  const std::vector<char*> argv = os::to_exec_array(all);
  const std::vector<char*> envp = os::to_exec_array(variables);
  const Descriptor nothing{open("/dev/null", O_RDWR | O_CLOEXEC)};
  const Descriptor file{open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)};
  if (!nothing.is_open()) return std::unexpected(os::last_error("open /dev/null"));
  if (!file.is_open()) return std::unexpected(os::last_error("open " + log));

  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child < 0) return std::unexpected(os::last_error("fork"));
  if (child > 0) return child;

  // This process has threads, so only async-signal-safe calls are allowed after fork().
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(exit_code::not_found);  // the parent died before prctl()
  setpgid(0, 0);
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::signal(SIGPIPE, SIG_DFL);
  dup2(nothing.get(), STDIN_FILENO);
  dup2(nothing.get(), STDOUT_FILENO);
  dup2(file.get(), STDERR_FILENO);
  execve(executable_path, argv.data(), envp.data());
  _exit(exit_code::not_found);
}

/// Waits for a keeper's first child, which is its node. 0: no child appeared within a second, or
/// `parent` has exited.
pid_t child_of(pid_t parent) {
  constexpr int polls_max = 1000;
  for (int attempt = 0; attempt < polls_max; ++attempt) {
    const auto children = os::children_of(parent);
    if (!children.empty()) return children.front();
    if (kill(parent, 0) != 0) return 0;
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
  return 0;
}

/// The keeper exits with its node's exit code, or with 128 plus the number of the signal that
/// killed the node.
std::string how_it_ended(int wait_status) {
  const int code = os::exit_code_of(wait_status);
  return (code > exit_code::signalled ? "was killed (" : "exited (") + os::describe_exit(code) +
         ")";
}

}  // namespace

std::string relay_address(const DemoNode& node) {
  return fmt::format("127.0.0.1:{}", node.relay_port);
}

std::string DemoCluster::log_path(int number) const {
  return fmt::format("{}/node-{}.log", directory_.path(), number);
}

DemoCluster::~DemoCluster() {
  for (const DemoNode& node : nodes_) {
    if (node.state == NodeState::dead) continue;
    if (node.pid != 0) kill(node.pid, SIGKILL);
    kill(node.keeper_pid, SIGKILL);
  }
  for (const DemoNode& node : nodes_) {
    if (node.state == NodeState::dead) continue;
    while (waitpid(node.keeper_pid, nullptr, 0) < 0 && errno == EINTR) continue;
  }
  // The ports are still reserved, so these sockets cannot belong to other nodes.
  for (const DemoNode& node : nodes_) {
    for (const std::string& path : net::runner_socket_paths(node.port, {})) unlink(path.c_str());
  }
}

std::vector<std::string> DemoCluster::arguments_for(const DemoNode& node) const {
  const std::string name = "node-" + std::to_string(node.number);
  std::vector<std::string> args{"--port",       std::to_string(node.port),
                                "--advertise",  relay_address(node),
                                "--data",       directory_.path() + "/" + name,
                                "--cluster",    "demo",
                                "--log-format", "terminal"};
  std::string others;
  for (const DemoNode& other : nodes_) {
    if (other.number == node.number) continue;
    others += (others.empty() ? "" : ",") + relay_address(other);
  }
  // The first node bootstraps the cluster. A node with existing data ignores --join.
  if (node.number > 1) args.insert(args.end(), {"--join", others});
  return args;
}

std::expected<int, std::string> DemoCluster::add() {
  const int number = static_cast<int>(nodes_.size()) + 1;
  auto reserved = reserve_port();
  if (!reserved) return std::unexpected(std::move(reserved.error()));
  const std::uint16_t port = port_of(*reserved);
  ports_.push_back(std::move(*reserved));
  auto relay_port = relay_.add(number, port);
  if (!relay_port) return std::unexpected(std::move(relay_port.error()));
  nodes_.push_back({.number = number, .port = port, .relay_port = *relay_port});
  if (auto started = restart(number); !started) return std::unexpected(started.error());
  return number;
}

std::expected<void, std::string> DemoCluster::restart(int number) {
  DemoNode& node = at(number);
  const auto keeper_pid = start_own_program(arguments_for(node), log_path(number));
  if (!keeper_pid) return std::unexpected(keeper_pid.error());
  node.keeper_pid = *keeper_pid;
  node.pid = child_of(*keeper_pid);
  node.state = NodeState::running;
  node.is_exit_expected = false;
  relay_.set_pid(number, node.pid);
  return {};
}

void DemoCluster::signal(int number, int signal) {
  DemoNode& node = at(number);
  if (node.state == NodeState::dead) return;
  const bool to_node = signal == SIGKILL || signal == SIGSTOP || signal == SIGCONT;
  if (to_node && node.pid != 0) kill(node.pid, signal);
  if (signal != SIGKILL || node.pid == 0) kill(node.keeper_pid, signal);
  node.is_exit_expected = node.is_exit_expected || signal == SIGKILL || signal == SIGTERM;
  if (signal == SIGSTOP) node.state = NodeState::stopped;
  if (signal == SIGCONT) node.state = NodeState::running;
  if (signal == SIGSTOP || signal == SIGKILL) node.status.reset();
}

void DemoCluster::set_cut_off(int number, bool is_cut_off) {
  at(number).is_cut_off = is_cut_off;
  relay_.set_cut_off(number, is_cut_off);
}

std::vector<NodeExit> DemoCluster::reap() {
  std::vector<NodeExit> ended;
  for (DemoNode& node : nodes_) {
    int wait_status = 0;
    if (node.state == NodeState::dead ||
        waitpid(node.keeper_pid, &wait_status, WNOHANG) != node.keeper_pid) {
      continue;
    }
    node.state = NodeState::dead;
    node.status.reset();
    relay_.set_pid(node.number, 0);
    ended.push_back({.number = node.number,
                     .description = how_it_ended(wait_status),
                     .was_expected = node.is_exit_expected});
  }
  return ended;
}

void DemoCluster::poll_all(Duration limit) {
  for (DemoNode& node : nodes_) {
    node.status.reset();
    if (node.state != NodeState::running) continue;
    const std::string address = "localhost:" + std::to_string(node.port);
    const auto answer = net::exchange({.address = address, .target = "/status"}, limit);
    if (!answer) continue;
    if (auto status = wire::parse_status(answer->body)) node.status = *std::move(status);
  }
}

}  // namespace duckduckgoose::cli::demo
