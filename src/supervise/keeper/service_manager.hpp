#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::keeper {

/// Notifies the service manager that started this process. Does nothing if there is none, or if the
/// service manager does not want notifications.
///
/// No call blocks. If the socket is full, the latest message of each kind is kept for resume() to
/// send later. See sd_notify(3) and $NOTIFY_SOCKET.
class ServiceManager {
 public:
  ServiceManager();

  /// Sends the node's one-sentence status as STATUS=. The first call also sends READY=1.
  void send_status(std::string message);
  /// Sends STOPPING=1. No status is sent after that.
  void send_stopping();

  /// Retries the messages that could not be sent because the socket was full.
  void resume();
  /// When to call resume(). None: everything has been sent, or the retry limit has been reached.
  [[nodiscard]] std::optional<Instant> wake_at() const { return retry_at_; }

  static constexpr Duration backoff_min = std::chrono::milliseconds{10};
  static constexpr Duration backoff_max = std::chrono::seconds{1};
  /// The maximum number of failed attempts, reached after about five minutes. A new message
  /// restarts the attempts for all pending messages.
  static constexpr int tries_max = 300;

 private:
  void restart_flush();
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
  int tries_ = 0;                              ///< Failed attempts since the last new message.
  std::optional<Instant> retry_at_;            ///< When to retry. None: no retry is scheduled.
};

}  // namespace duckduckgoose::keeper
