#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "base/process_exit.hpp"
#include "net/loop.hpp"
#include "node/context/settings.hpp"
#include "wire/status.hpp"

/// One running node: core, membership, record, links and HTTP server, put together on one event
/// loop.
namespace duckduckgoose::node {

/// A running node, which may only be used from the thread of its loop. Destroying the object does
/// the same as `kill -9` to a process: the other nodes are told nothing, and its promises still
/// bind.
class Node {
 public:
  /// Starts a node: opens its port, locks the data directory, loads the record, and saves the new
  /// count of starts. Then the node begins to create, join or resume its cluster. Everything else
  /// happens while the loop runs.
  ///
  /// Exit codes of the errors: 73 if the data directory or the port is in use; 74 if the disk
  /// fails; 75 if the system lacks a resource, such as file descriptors; 78 if the settings cannot
  /// be followed, or the record is damaged, lost, or has another format.
  [[nodiscard]] static std::expected<Node, ProcessExit> start(net::Loop& loop, Settings settings);

  Node(Node&&) noexcept;
  Node& operator=(Node&&) noexcept;
  ~Node();

  /// `f` is called once, from the loop, when the node has ended. The exit code is 0 after a normal
  /// stop(), else the ProcessExit says why.
  void on_end(std::function<void(ProcessExit)> f);

  /// Stops the node gracefully, as SIGTERM does. If the node is the goose, it first hands over. The
  /// node ends in much less time than a promise lasts, and stays a member of its cluster.
  void stop();

  [[nodiscard]] std::uint16_t port() const;
  [[nodiscard]] const std::string& address() const;  ///< The host:port that others dial.
  [[nodiscard]] NodeId id() const;
  [[nodiscard]] wire::Status status() const;  ///< The answer to GET /status at this instant.

  struct Impl;

 private:
  explicit Node(std::unique_ptr<Impl> impl) noexcept;
  std::unique_ptr<Impl> impl_;
};

/// Runs a node as a whole process. It starts the node, obeys SIGINT and SIGTERM (a second signal
/// ends the process at once), and returns when the node has ended. After a normal stop the exit
/// code is 0 and the message is empty.
[[nodiscard]] ProcessExit run(const Settings& settings);

/// `duckduckgoose init`: founds a cluster of one node in the data directory, and does not run the
/// node. Returns what to tell the user.
///
/// Exit codes of the errors: 73 and 74 as for Node::start(); 78 if the directory is in a cluster
/// already, or if the settings do not say at which address others reach the node.
[[nodiscard]] std::expected<std::string, ProcessExit> init(const Settings& settings);

}  // namespace duckduckgoose::node
