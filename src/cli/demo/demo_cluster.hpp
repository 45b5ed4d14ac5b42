#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/demo/relay.hpp"
#include "cli/demo/temporary_folder.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::cli::demo {

/// The state into which the user has put a node.
enum class NodeState : std::uint8_t {
  running,
  stopped,  ///< SIGSTOP has frozen the node: it lives, but does nothing.
  dead,
};

/// One node of the demo, which is two processes of this program: the node and its keeper.
struct DemoNode {
  int number = 0;                ///< The number by which the user chooses the node, from 1.
  std::uint16_t port = 0;        ///< The port on which the node itself listens.
  std::uint16_t relay_port = 0;  ///< The relay's port through which the other nodes reach it.
  pid_t keeper = 0;              ///< The process id of the keeper.
  pid_t process = 0;  ///< The process id of the node, which is the keeper's child. 0: unknown.
  NodeState state = NodeState::dead;
  bool is_cut = false;          ///< True while the relay passes no bytes to or from the node.
  bool is_exit_wanted = false;  ///< True if the user has sent the node SIGKILL or SIGTERM.
  /// The node's answer to the last poll. None: the node did not answer.
  std::optional<wire::Status> status{};
};

/// The address at which the other nodes reach this one, through the relay.
[[nodiscard]] std::string relay_address(const DemoNode& node);

/// The report that a node has ended.
struct Ended {
  int number = 0;
  std::string how;          ///< The end in words: "was killed (signal 9)", "exited (exit code 0)".
  bool was_wanted = false;  ///< True if the user has ended the node, false if it ended by itself.
};

/// The processes of the demo, their network and their folder. The destructor removes all of them.
/// If this process is killed, the kernel kills the others too.
class DemoCluster {
 public:
  static constexpr int nodes_max = 9;

  /// Makes a cluster without nodes, which keeps its files in `folder`.
  explicit DemoCluster(TemporaryFolder folder) : folder_{std::move(folder)} {}
  ~DemoCluster();  ///< Kills all nodes and waits until they are dead.

  [[nodiscard]] const std::vector<DemoNode>& nodes() const { return nodes_; }

  /// The file with the standard error of node `number`.
  [[nodiscard]] std::string log_of(int number) const;

  // `number` is from 1 to nodes().size(). An error names the system call that failed, and why.

  /// Starts one more node, and returns its number.
  [[nodiscard]] std::expected<int, std::string> add();
  /// Starts a dead node again with its data.
  [[nodiscard]] std::expected<void, std::string> restart(int number);
  /// Sends a signal to node `number`. SIGKILL goes to the node's process alone, like a crash that
  /// its keeper sees. SIGSTOP and SIGCONT go to both the node and its keeper, as if their machine
  /// froze. All other signals go to the keeper.
  void signal(int number, int signal);
  void cut(int number, bool is_cut);

  /// The nodes that have ended since the last call.
  [[nodiscard]] std::vector<Ended> reap();

  /// Asks each running node for its status.
  void ask_all(Duration limit);

 private:
  [[nodiscard]] DemoNode& at(int number) { return nodes_[static_cast<std::size_t>(number) - 1]; }
  [[nodiscard]] std::vector<std::string> words_for(const DemoNode& node) const;

  /// The folder with the data and logs of all nodes. It is the first member, so that it is removed
  /// last.
  TemporaryFolder folder_;
  Relay relay_;
  /// Bound sockets that reserve the ports of the nodes, so that no other process takes the port of
  /// a dead node.
  std::vector<Descriptor> ports_;
  std::vector<DemoNode> nodes_;
};

}  // namespace duckduckgoose::cli::demo
