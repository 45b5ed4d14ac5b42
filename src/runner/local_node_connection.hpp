#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "names/runner_protocol.hpp"
#include "net/local.hpp"
#include "net/loop.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::runner {

/// A runner's connection to the local node. A runner outlives many restarts of its node, so this
/// class keeps reconnecting until a node responds.
class LocalNodeConnection {
 public:
  struct Listener {
    /// The node has sent its hello and is accepting requests.
    std::function<void(const names::NodeHello& hello)> on_hello;
    std::function<void(const names::RunnerResponse& response)> on_response = [](const auto&) {};
    std::function<void()> on_wakeup = [] {};  ///< The node has an update and wants a new request.
    /// No node is listening, or the connection has closed. Not called again until after `on_hello`.
    std::function<void()> on_disconnected = [] {};
    std::function<void(const jobs::JobResponse& response)> on_job_response = [](const auto&) {};
    std::function<void(const names::RunnerNotice& notice)> on_notice = [](const auto&) {};
    std::function<void(const names::HoldResponse& response)> on_hold_response = [](const auto&) {};
  };
  /// `paths`: where the node might be listening (net::runner_socket_paths()).
  LocalNodeConnection(net::Loop& loop, std::vector<std::string> paths,
                      const names::RunnerHello& hello, Listener listener);

  /// Starts connecting after `delay`. The listener is called only from the loop.
  void connect_after(Duration delay);

  /// Closes the connection and reconnects after `delay`.
  void disconnect_for(Duration delay);

  /// True if the node has sent its hello and is still connected.
  [[nodiscard]] bool is_connected() const { return is_connected_; }

  /// Sends a request or a Report. False: the message was not sent, or there is no node.
  bool send(const auto& message) {
    return is_connected_ && connection_->send(wire::encode_line(message));
  }

  /// Reconnects every `fast_reconnect_delay` if `is_fast`, and with a backoff otherwise. A runner
  /// that holds a lease passes true, because it must reach a restarted node before the lease
  /// expires.
  void set_fast_reconnect(bool is_fast);

  /// The socket addresses on which the node might be listening, in the format used by connect(2).
  [[nodiscard]] std::vector<std::string> addresses() const;

  /// The fixed reconnection delay that replaces the backoff after set_fast_reconnect(true).
  static constexpr Duration fast_reconnect_delay = std::chrono::milliseconds{10};
  static constexpr Duration backoff_min = std::chrono::milliseconds{50};
  static constexpr Duration backoff_max = std::chrono::seconds{1};
  /// How long to wait for the node's hello before trying the next path. Another program might be
  /// listening on one of the paths.
  static constexpr Duration hello_timeout = std::chrono::seconds{2};

 private:
  void connect();
  void on_line(std::string_view text);
  void on_connection_lost();

  net::Loop& loop_;
  std::vector<std::string> paths_;
  std::string hello_;  ///< The encoded RunnerHello, sent first on each connection.
  Listener listener_;
  std::unique_ptr<net::LocalConnection> connection_;  ///< Null: this runner is not connected.
  std::size_t next_path_index_ = 0;  ///< The index in `paths_` at which the next connect() starts.
  bool is_connected_ = false;
  bool has_reported_loss_ = false;  ///< The listener was told that there is no node.
  bool is_fast_reconnect_ = false;
  Duration backoff_ = backoff_min;
  net::Timer timer_;  ///< Calls connect(), or times out the wait for the hello.
};

}  // namespace duckduckgoose::runner
