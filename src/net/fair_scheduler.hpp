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
/// milliseconds of CPU time, a request takes microseconds, and thousands may arrive together. If
/// all ran at once, heartbeats would be late and the goose would lose its lease. So each handshake
/// step and each request waits in a queue here. In each pass of the loop, the queued work runs for
/// the time `share`, plus at most one request. Then all other ready work runs, such as heartbeats
/// and timers.
class FairScheduler {
 public:
  /// The priority of queued work, from the highest to the lowest.
  enum class Rank : std::uint8_t {
    /// Work for a connection that this node has dialled, or that comes from the address of a voter.
    first,
    /// A later step of a TLS handshake, or a request on a TLS connection. This work goes before new
    /// handshakes, because otherwise thousands of handshakes would begin and none would finish.
    begun,
    last,  ///< The first step of a TLS handshake with a client that is not at a voter's address.
    /// A request without TLS. Such a request takes microseconds, so at least one runs in each pass
    /// of the loop.
    request,
  };
  /// The time that the waiting steps get in each pass of the loop.
  static constexpr Duration share = std::chrono::milliseconds{1};

  explicit FairScheduler(boost::asio::io_context& io) noexcept : io_{io} {}

  using Step = std::move_only_function<void()>;
  void add(Rank rank, Step step);

 private:
  [[nodiscard]] std::optional<Rank> next() const;
  void run_one(Rank rank);
  void work();

  boost::asio::io_context& io_;
  std::array<std::deque<Step>, 4> waiting_;  ///< One queue for each Rank.
  bool is_working_ = false;  ///< True if a call of work() is posted to the loop, or is running.
};

}  // namespace duckduckgoose::net
