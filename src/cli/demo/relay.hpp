#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "os/descriptor.hpp"

namespace duckduckgoose::cli::demo {

/// The network of the demo. The nodes reach each other through ports of this relay, so the user can
/// cut one off. Then no bytes pass to or from that node, and neither side is told. The bytes wait,
/// as in a real network, and arrive late when the node is connected again.
///
/// The relay runs in a thread of its own. All public functions may be called from any thread.
class Relay {
 public:
  Relay();
  ~Relay();  ///< Closes every connection.
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  /// Opens a port of the relay that leads to node `number`, which listens on `port`. Returns the
  /// relay's port. The error names the system call that failed, and why.
  [[nodiscard]] std::expected<std::uint16_t, std::string> add(int number, std::uint16_t port);

  /// Sets the process id of node `number`, or 0 if the node is dead. The relay needs the id to find
  /// out which node has opened a connection.
  void runs_as(int number, pid_t process);

  void cut(int number, bool is_cut);

 private:
  /// A node, and the relay's listening socket that leads to it.
  struct Node {
    int number = 0;
    std::uint16_t port = 0;
    Descriptor listener;
    pid_t process = 0;
    bool is_cut = false;
  };
  /// The bytes of one direction of a connection.
  struct Flow {
    std::string waiting;     ///< The bytes that were read, and are not yet passed on.
    bool has_ended = false;  ///< True after the sender has closed, or the receiver is gone.
  };
  /// One TCP connection through the relay.
  struct Connection {
    int from = 0;  ///< The number of the node that dialled. 0: another process dialled.
    int to = 0;    ///< The number of the node that was dialled.
    Descriptor dialler;
    Descriptor target;
    Flow there;  ///< The direction from the dialler to the target.
    Flow back;   ///< The direction from the target to the dialler.
  };
  /// The socket that one entry of the poll() array stands for: the listening socket of `node`, or
  /// one end of `connection`.
  struct Watched {
    Node* node = nullptr;
    Connection* connection = nullptr;
    bool is_dialler = false;
  };

  void work(const std::stop_token& stop);
  void wait_for_events(std::vector<Watched>& watched, std::vector<short>& events);
  void accept_from(Node& node);
  void move_bytes(Connection& connection, bool from_dialler, short events);
  void drop_ended();
  void wake();
  [[nodiscard]] int number_of_dialler(const Node& target, std::uint16_t port) const;
  [[nodiscard]] bool passes(const Connection& connection) const;

  /// Protects `nodes_` and `connections_`. The thread holds it except while it waits for events.
  std::mutex mutex_;
  std::map<int, Node> nodes_;
  std::list<Connection> connections_;
  Descriptor wake_up_;  ///< An eventfd that interrupts the thread's poll().
  std::jthread thread_;
};

}  // namespace duckduckgoose::cli::demo
