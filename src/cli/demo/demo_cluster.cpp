#include "cli/demo/demo_cluster.hpp"

#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <memory>
#include <utility>

#include "cli/demo/process.hpp"
#include "cli/demo/sockets.hpp"
#include "net/exchange.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::cli::demo {
namespace {

/// The keeper's exit code says how its node ended: the node's exit code, or 128 and the number of
/// the signal that killed it.
std::string how_it_ended(int wait_status) {
  const int code = os::exit_code_of(wait_status);
  return (code > exit_code::signalled ? "was killed (" : "ended (") + os::how_ended(code) + ")";
}

std::string numeric(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }

}  // namespace

DemoCluster::DemoCluster(TemporaryFolder folder)
    : folder_{std::move(folder)}, relay_{std::make_unique<Relay>()} {}

std::expected<DemoCluster, std::string> DemoCluster::make() {
  auto folder = TemporaryFolder::make();
  if (!folder) return std::unexpected(std::move(folder.error()));
  return DemoCluster{*std::move(folder)};
}

DemoCluster::~DemoCluster() {
  for (const DemoNode& node : nodes_) {
    if (node.plight == NodeFault::dead) continue;
    if (node.process != 0) kill(node.process, SIGKILL);
    kill(node.keeper, SIGKILL);
  }
  for (const DemoNode& node : nodes_) {
    if (node.plight == NodeFault::dead) continue;
    while (waitpid(node.keeper, nullptr, 0) < 0 && errno == EINTR) continue;
  }
}

std::vector<std::string> DemoCluster::words_for(const DemoNode& node) const {
  const std::string name = "node-" + std::to_string(node.number);
  std::vector<std::string> words{"--port",       std::to_string(node.port),
                                 "--advertise",  numeric(node.relay_port),
                                 "--data",       folder_.path() + "/" + name,
                                 "--cluster",    "demo",
                                 "--log-format", "terminal"};
  std::string others;
  for (const DemoNode& other : nodes_) {
    if (other.number == node.number) continue;
    others += (others.empty() ? "" : ",") + numeric(other.relay_port);
  }
  // The first node founds the cluster. A node that has data resumes its cluster and ignores --join.
  if (node.number > 1) words.insert(words.end(), {"--join", others});
  return words;
}

std::expected<int, std::string> DemoCluster::add() {
  const int number = static_cast<int>(nodes_.size()) + 1;
  auto reserved = reserve_port();
  if (!reserved) return std::unexpected(std::move(reserved.error()));
  const std::uint16_t port = port_of(*reserved);
  ports_.push_back(std::move(*reserved));
  auto relay_port = relay_->add(number, port);
  if (!relay_port) return std::unexpected(std::move(relay_port.error()));
  nodes_.push_back({.number = number, .port = port, .relay_port = *relay_port});
  if (auto started = restart(number); !started) return std::unexpected(started.error());
  return number;
}

std::expected<void, std::string> DemoCluster::restart(int number) {
  DemoNode& node = at(number);
  const std::string log = folder_.path() + "/node-" + std::to_string(number) + ".log";
  const auto keeper = start_ourselves(words_for(node), log);
  if (!keeper) return std::unexpected(keeper.error());
  node.keeper = *keeper;
  node.process = child_of(*keeper);
  node.plight = NodeFault::running;
  node.shall_end = false;
  relay_->runs_as(number, node.process);
  return {};
}

void DemoCluster::signal(int number, int signal) {
  DemoNode& node = at(number);
  if (node.plight == NodeFault::dead) return;
  const bool to_node = signal == SIGKILL || signal == SIGSTOP || signal == SIGCONT;
  if (to_node && node.process != 0) kill(node.process, signal);
  if (signal != SIGKILL || node.process == 0) kill(node.keeper, signal);
  node.shall_end = node.shall_end || signal == SIGKILL || signal == SIGTERM;
  if (signal == SIGSTOP) node.plight = NodeFault::stopped;
  if (signal == SIGCONT) node.plight = NodeFault::running;
  if (signal == SIGSTOP || signal == SIGKILL) node.status.reset();
}

void DemoCluster::cut(int number, bool is_cut) {
  at(number).is_cut = is_cut;
  relay_->cut(number, is_cut);
}

std::vector<Ended> DemoCluster::reap() {
  std::vector<Ended> ended;
  for (DemoNode& node : nodes_) {
    int wait_status = 0;
    if (node.plight == NodeFault::dead ||
        waitpid(node.keeper, &wait_status, WNOHANG) != node.keeper) {
      continue;
    }
    node.plight = NodeFault::dead;
    node.status.reset();
    relay_->runs_as(node.number, 0);
    ended.push_back(
        {.number = node.number, .how = how_it_ended(wait_status), .was_wanted = node.shall_end});
  }
  return ended;
}

void DemoCluster::ask_all(Duration limit) {
  for (DemoNode& node : nodes_) {
    node.status.reset();
    if (node.plight != NodeFault::running) continue;
    const std::string address = "localhost:" + std::to_string(node.port);
    const auto answer = net::exchange({.address = address, .target = "/status"}, limit);
    if (!answer) continue;
    if (auto status = wire::parse_status(answer->body)) node.status = *std::move(status);
  }
}

}  // namespace duckduckgoose::cli::demo
