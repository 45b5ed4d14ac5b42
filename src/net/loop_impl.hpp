#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <map>

#include "net/fair_scheduler.hpp"
#include "net/loop.hpp"

/// Private to src/net: the Asio side of the loop.
namespace duckduckgoose::net {

namespace asio = boost::asio;

/// The concrete executor type for all sockets. Asio's type-erased default would cost 5% of a node's
/// request throughput.
using Executor = asio::io_context::executor_type;
using Socket = asio::basic_stream_socket<asio::ip::tcp, Executor>;
using Acceptor = asio::basic_socket_acceptor<asio::ip::tcp, Executor>;
using Endpoint = asio::ip::tcp::endpoint;

/// The state of a Loop: the io_context, the pending timers, and one timerfd for all timers.
struct Loop::Impl {
  Impl();

  asio::io_context io{1};
  FairScheduler scheduler{io};

  TimerId wake_at(Instant at, std::move_only_function<void()> f);
  void cancel(TimerId timer);
  void wait_for_signal();

  std::function<void(int)> on_signal;
  asio::basic_signal_set<Executor> signals{io.get_executor()};

 private:
  void wait_for_clock();
  void arm();
  void run_due();

  using Descriptor = asio::posix::basic_stream_descriptor<Executor>;
  /// A timerfd, because Asio's timers do not advance during suspend.
  Descriptor timerfd_;
  Instant armed_at_ = Instant::max();  ///< The time for which `timerfd_` is armed.
  /// When `timerfd_` should fire: `armed_at_`, or the time at which it was armed if `armed_at_` had
  /// already passed. `delays` is measured from this time.
  Instant due_at_;
  std::uint64_t serial_ = 0;

 public:
  std::map<TimerId, std::move_only_function<void()>> timers;
  wire::Histogram delays;
  wire::RecentHistogram recent_delays;
};

/// The endpoint as text: "127.0.0.1:4001", "[::1]:4001".
[[nodiscard]] std::string to_string(const Endpoint& endpoint);

}  // namespace duckduckgoose::net
