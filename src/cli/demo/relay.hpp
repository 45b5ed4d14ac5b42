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

/// The demo's network. Nodes connect to each other through this relay, so that the user can
/// partition one from the rest. Traffic to and from that node then stalls, and neither side is
/// notified. As in a real network, the data is delivered late once the partition heals.
///
/// The relay runs on its own thread. All public functions are thread-safe.
class Relay {
 public:
  Relay();
  ~Relay();  ///< Closes every connection.
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  /// Opens a relay port that forwards to node `number` on `port`, and returns the relay port. The
  /// error gives the failed system call and the cause.
  [[nodiscard]] std::expected<std::uint16_t, std::string> add(int number, std::uint16_t port);

  /// Sets the PID of node `number`, or 0 if the node is dead. The relay uses it to find out which
  /// node opened a connection.
  void set_pid(int number, pid_t pid);

  void set_cut_off(int number, bool is_cut_off);

 private:
  /// A node and the listening socket that forwards to it.
  struct Node {
    int number = 0;
    std::uint16_t port = 0;
    Descriptor listener;
    pid_t pid = 0;
    bool is_cut_off = false;
  };
  /// One direction of a connection.
  struct Flow {
    std::string unsent;      ///< Data that has been read but not yet forwarded.
    bool has_ended = false;  ///< The sender has closed its end, or the receiver is gone.
  };
  /// One TCP connection through the relay.
  struct Connection {
    int source_node = 0;  ///< The node that opened the connection. 0: some other process.
    int target_node = 0;  ///< The destination node.
    Descriptor dialler;
    Descriptor target;
    Flow outbound;  ///< From the dialler to the target.
    Flow inbound;   ///< From the target to the dialler.
  };
  /// The socket behind one entry in the poll() array: either the listener for `node` or one end of
  /// `connection`.
  struct PollEntry {
    Node* node = nullptr;
    Connection* connection = nullptr;
    bool is_dialler = false;
  };

  void run_loop(const std::stop_token& stop);
  void wait_for_events(std::vector<PollEntry>& watched, std::vector<short>& events);
  void accept_from(Node& node);
  void forward_bytes(Connection& connection, bool from_dialler, short events);
  void drop_closed();
  void wake();
  [[nodiscard]] int identify_dialler(const Node& target, std::uint16_t port) const;
  [[nodiscard]] bool can_forward(const Connection& connection) const;

  /// Protects `nodes_` and `connections_`. The thread holds it except while waiting for events.
  std::mutex mutex_;
  std::map<int, Node> nodes_;
  std::list<Connection> connections_;
  Descriptor wake_fd_;  ///< An eventfd that interrupts the thread's poll().
  std::jthread thread_;
};

}  // namespace duckduckgoose::cli::demo
