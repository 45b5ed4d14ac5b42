#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/janitor.hpp"
#include "cli/demo/relay.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::cli::demo {

/// The state into which the user has put a node.
enum class NodeFault : std::uint8_t {
  running,
  stopped,  ///< By SIGSTOP: it lives, but does nothing.
  dead,
};

/// One node of the demo. It is two processes of this program: the node and its keeper.
struct DemoNode {
  int number = 0;
  std::uint16_t port = 0;        ///< Its port for users.
  std::uint16_t relay_port = 0;  ///< The relay's port through which the other nodes reach it.
  pid_t keeper = 0;
  pid_t process = 0;  ///< The keeper's child.
  NodeFault plight = NodeFault::dead;
  bool is_cut = false;
  bool shall_end = false;  ///< The user has ended it.
  /// Its last status. None: it did not answer the last question.
  std::optional<wire::Status> status{};
};

/// How a process ended: "killed (signal 9)", "ended (exit code 0)".
struct Ended {
  int number = 0;
  std::string how;
  bool was_wanted = false;  ///< signal() has ended it.
};

/// The processes of the demo, their network and their folder. The destructor removes all of them.
/// If this process is killed, the kernel kills the others too.
class DemoCluster {
 public:
  static constexpr int nodes_max = 9;

  /// Error: the call that failed, and why.
  [[nodiscard]] static std::expected<DemoCluster, std::string> make();

  DemoCluster(DemoCluster&&) noexcept = default;
  DemoCluster& operator=(DemoCluster&&) = delete;
  ~DemoCluster();  ///< Kills all nodes and waits until they are dead.

  [[nodiscard]] const std::vector<DemoNode>& nodes() const { return nodes_; }
  [[nodiscard]] const std::string& folder() const { return folder_.path(); }

  // `number` is from 1 to nodes().size(). Error: the call that failed, and why.

  [[nodiscard]] std::expected<int, std::string> add();
  /// Starts a dead node again with its data.
  [[nodiscard]] std::expected<void, std::string> restart(int number);
  /// Sends a signal. SIGKILL goes to the node alone, like a crash that its keeper sees. SIGSTOP and
  /// SIGCONT go to both, as if their machine stood still. All others go to the keeper.
  void signal(int number, int signal);
  void cut(int number, bool is_cut);

  /// The nodes that have ended since the last call.
  [[nodiscard]] std::vector<Ended> reap();

  /// Asks each running node for its status.
  void ask_all(Duration limit);

 private:
  explicit DemoCluster(TemporaryFolder folder);

  [[nodiscard]] DemoNode& at(int number) { return nodes_[static_cast<std::size_t>(number) - 1]; }
  [[nodiscard]] std::vector<std::string> words_for(const DemoNode& node) const;

  TemporaryFolder folder_;  ///< The first member, so that it is destroyed last.
  std::unique_ptr<Relay> relay_;
  std::vector<Descriptor> ports_;  ///< Keep the ports of the nodes from other processes.
  std::vector<DemoNode> nodes_;
};

}  // namespace duckduckgoose::cli::demo
