#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::keeper {

/// The service manager that has started this process. If there is none, or if it wants no messages,
/// this class does nothing.
///
/// No call waits. If the socket is full, the latest message of each kind is kept, and resume()
/// sends it later. Source: sd_notify(3), $NOTIFY_SOCKET.
class ServiceManager {
 public:
  ServiceManager();

  /// Sends the state of the node as STATUS=, in one sentence. The first call also sends READY=1.
  void tell_status(std::string message);
  /// Sends STOPPING=1. After that no state is sent any more.
  void tell_stopping();

  /// Sends the messages that did not fit into the socket before.
  void resume();
  /// When resume() has to be called; none if all was sent, or has failed too often.
  [[nodiscard]] std::optional<Instant> wake_at() const { return retry_at_; }

  static constexpr Duration backoff_min = std::chrono::milliseconds{10};
  static constexpr Duration backoff_max = std::chrono::seconds{1};
  /// The limit of failed tries to send, which is reached after about five minutes. The next new
  /// message restarts the tries, for all messages that are pending.
  static constexpr int tries_max = 300;

 private:
  void flush_anew();
  void flush();
  void schedule_retry();
  /// False if the socket is full.
  [[nodiscard]] bool send(std::string_view lines) const;

  std::string address_;  ///< A sockaddr_un; empty if there is no service manager.
  Descriptor socket_;
  bool is_ready_ = false;                      ///< READY=1 was sent, or is pending.
  bool is_stopping_ = false;                   ///< STOPPING=1 was sent, or is pending.
  bool is_ready_pending_ = false;              ///< READY=1 is pending.
  bool is_stopping_pending_ = false;           ///< STOPPING=1 is pending.
  std::optional<std::string> pending_status_;  ///< The pending STATUS=. None: no status is pending.
  int tries_ = 0;                    ///< The tries that have failed since the last new message.
  std::optional<Instant> retry_at_;  ///< When the next try is due. None: no try is planned.
};

}  // namespace duckduckgoose::keeper
