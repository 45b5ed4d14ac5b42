#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/demo/relay.hpp"
#include "cli/demo/temporary_directory.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::cli::demo {

/// The state that the user has put a node in.
enum class NodeState : std::uint8_t {
  running,
  stopped,  ///< Frozen by SIGSTOP.
  dead,
};

/// One demo node, which consists of two processes: the node and its keeper.
struct DemoNode {
  int number = 0;                ///< The number that the user selects it by, starting at 1.
  std::uint16_t port = 0;        ///< The port that the node itself listens on.
  std::uint16_t relay_port = 0;  ///< The relay port that the other nodes connect to.
  pid_t keeper_pid = 0;
  pid_t pid = 0;  ///< The node's PID (the keeper's child). 0: unknown.
  NodeState state = NodeState::dead;
  bool is_cut_off = false;        ///< True while the relay is blocking the node's traffic.
  bool is_exit_expected = false;  ///< True if the user has sent the node SIGKILL or SIGTERM.
  /// The response to the last poll. None: the node did not respond.
  std::optional<wire::Status> status{};
};

/// The address at which the other nodes reach this one, through the relay.
[[nodiscard]] std::string relay_address(const DemoNode& node);

/// Describes a node's exit.
struct NodeExit {
  int number = 0;
  std::string description;    ///< For example "was killed (signal 9)" or "exited (exit code 0)".
  bool was_expected = false;  ///< True if the user stopped or killed the node.
};

/// The demo's processes, network and directory. The destructor cleans up all of them. If this
/// process is killed, the kernel kills the others too.
class DemoCluster {
 public:
  static constexpr int nodes_max = 9;

  /// Creates an empty cluster that keeps its files in `directory`.
  explicit DemoCluster(TemporaryDirectory directory) : directory_{std::move(directory)} {}
  ~DemoCluster();  ///< Kills all nodes and waits until they are dead.

  [[nodiscard]] const std::vector<DemoNode>& nodes() const { return nodes_; }

  /// The file that receives the node's stderr.
  [[nodiscard]] std::string log_path(int number) const;

  // `number` ranges from 1 to nodes().size(). Errors give the failed system call and the cause.

  /// Starts another node and returns its number.
  [[nodiscard]] std::expected<int, std::string> add();
  /// Restarts a dead node with its existing data.
  [[nodiscard]] std::expected<void, std::string> restart(int number);
  /// Sends a signal to node `number`. SIGKILL goes only to the node process, to simulate a crash
  /// that the keeper sees. SIGSTOP and SIGCONT go to both the node and its keeper, to simulate a
  /// frozen machine. All other signals go to the keeper.
  void signal(int number, int signal);
  void set_cut_off(int number, bool is_cut_off);

  /// The nodes that have exited since the last call.
  [[nodiscard]] std::vector<NodeExit> reap();

  /// Asks each running node for its status.
  void poll_all(Duration limit);

 private:
  [[nodiscard]] DemoNode& at(int number) { return nodes_[static_cast<std::size_t>(number) - 1]; }
  [[nodiscard]] std::vector<std::string> arguments_for(const DemoNode& node) const;

  /// Holds the data and logs of all nodes. Declared first so that it is destroyed last.
  TemporaryDirectory directory_;
  Relay relay_;
  /// Bound sockets that keep other processes from taking a node's port while the node is dead.
  std::vector<Descriptor> ports_;
  std::vector<DemoNode> nodes_;
};

}  // namespace duckduckgoose::cli::demo
