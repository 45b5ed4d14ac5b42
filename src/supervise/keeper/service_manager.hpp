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

  /// Tells the state of the node, in one sentence. The first call also says that the service is
  /// ready.
  void tell_status(std::string message);
  /// Tells that the process is about to end. After that no state is told any more.
  void tell_stopping();

  /// Sends what could not be sent before.
  void resume();
  /// When resume() has to be called; none if all was sent, or has failed too often.
  [[nodiscard]] std::optional<Instant> wake_at() const { return again_at_; }

  static constexpr Duration backoff_min = std::chrono::milliseconds{10};
  static constexpr Duration backoff_max = std::chrono::seconds{1};
  /// Some five minutes. The next new message begins again, with all that was kept.
  static constexpr int tries_max = 300;

 private:
  void tell();
  void try_to_tell();
  void try_again_later();
  /// False if the socket is full.
  [[nodiscard]] bool send(std::string_view lines) const;

  std::string address_;  ///< A sockaddr_un; empty if there is no service manager.
  Descriptor socket_;
  bool is_ready_ = false;
  bool is_stopping_ = false;
  bool owes_ready_ = false;
  bool owes_stopping_ = false;
  std::optional<std::string> owed_status_;
  int tries_ = 0;  ///< How many have failed since the last new message.
  std::optional<Instant> again_at_;
};

}  // namespace duckduckgoose::keeper
