#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "base/types.hpp"

/// Private to src/net: shares the loop's time among thousands of connections.
namespace duckduckgoose::net {

/// Keeps TLS handshakes and HTTP requests from starving the event loop. A handshake takes
/// milliseconds of CPU time, a request takes microseconds, and thousands can arrive together.
/// Running them all immediately would delay heartbeats and cost the goose its lease, so each
/// handshake step and each request is queued here. Each loop iteration runs queued work for
/// `time_budget`, plus at most one request, and then yields to other work such as heartbeats and
/// timers.
class FairScheduler {
 public:
  /// The priority of queued work, highest first.
  enum class Priority : std::uint8_t {
    /// Work for an outgoing connection, or for an incoming connection from a voter's address.
    peer,
    /// A later step of a TLS handshake, or a request on a TLS connection. This takes priority over
    /// new handshakes, because otherwise thousands would start and none would finish.
    in_progress,
    /// The first step of a TLS handshake with a client that is not at a voter's address.
    new_handshake,
    /// A plaintext request. These take microseconds, so at least one runs in each loop iteration.
    request,
  };
  /// The time budget for queued work in each loop iteration.
  static constexpr Duration time_budget = std::chrono::milliseconds{1};

  explicit FairScheduler(boost::asio::io_context& io) noexcept : io_{io} {}

  using Step = std::move_only_function<void()>;
  void add(Priority priority, Step step);

 private:
  [[nodiscard]] std::optional<Priority> next_priority() const;
  void run_one(Priority priority);
  void run_queued();

  boost::asio::io_context& io_;
  std::array<std::deque<Step>, 4> queues_;  ///< One queue for each Priority.
  bool is_scheduled_ = false;               ///< A call to run_queued() is queued or running.
};

}  // namespace duckduckgoose::net
