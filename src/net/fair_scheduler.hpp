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

/// A TLS handshake takes milliseconds of computing and a request some microseconds, and thousands
/// of them may arrive together. If they ran at once, heartbeats would be late and the goose would
/// lose its lease. So each step of a handshake and each request waits here. In each pass of the
/// loop they get `share`, and one request more. Then everything else that is ready runs first, such
/// as heartbeats and timers.
class FairScheduler {
 public:
  enum class Rank : std::uint8_t {
    first,  ///< A connection that this node has dialled, or that comes from the address of a voter.
    /// A handshake after its first step, or a request after it. Otherwise thousands would begin and
    /// none would end.
    begun,
    last,     ///< The first step of any other handshake.
    request,  ///< A request without TLS. It takes microseconds, so there is always time for one.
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
  bool is_working_ = false;                  ///< The loop will call work().
};

}  // namespace duckduckgoose::net
