#include "net/loop.hpp"

#include <sys/timerfd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <csignal>
#include <system_error>

#include "net/loop_impl.hpp"
#include "os/clock.hpp"
#include "os/thread.hpp"

namespace duckduckgoose::net {
namespace {

int open_clock() {
  const int fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
  if (fd < 0) throw std::system_error{errno, std::generic_category(), "timerfd_create"};
  return fd;
}

}  // namespace

Loop::Impl::Impl() : timerfd_{io.get_executor(), open_clock()} { wait_for_clock(); }

TimerId Loop::Impl::wake_at(Instant at, std::move_only_function<void()> f) {
  const TimerId id{at, ++serial_};
  timers.emplace(id, std::move(f));
  if (at < armed_at_) arm();
  return id;
}

// A runner postpones its next wake-up with each renewal. Re-arming the timer is much cheaper than
// the spurious wake-up that would otherwise follow.
void Loop::Impl::cancel(TimerId timer) {
  if (timers.erase(timer) > 0 && timer.at == armed_at_) arm();
}

void Loop::Impl::arm() {
  armed_at_ = timers.empty() ? Instant::max() : timers.begin()->first.at;
  due_at_ = std::max(armed_at_, Loop::now());
  const itimerspec when = os::to_itimerspec(armed_at_);
  if (timerfd_settime(timerfd_.native_handle(), TFD_TIMER_ABSTIME, &when, nullptr) != 0) {
    throw std::system_error{errno, std::generic_category(), "timerfd_settime"};
  }
}

void Loop::Impl::wait_for_clock() {
  timerfd_.async_wait(Descriptor::wait_read, [this](const boost::system::error_code& error) {
    if (error == asio::error::operation_aborted) return;
    run_due();
    wait_for_clock();
  });
}

// The timer is re-armed once at the end, not for each wake-up that a callback schedules. Re-arming
// also clears the timerfd's readable state, so there is no need to read from it.
void Loop::Impl::run_due() {
  armed_at_ = Instant::min();
  const Instant time = Loop::now();
  if (time >= due_at_) {  // the timer can fire early
    delays.add(time - due_at_);
    recent_delays.add(time - due_at_, time);
  }
  // If a callback schedules a wake-up that is already due, defer that wake-up to the next iteration
  // so that sockets are not starved.
  const std::uint64_t last = serial_;
  for (auto next = timers.begin(); next != timers.end() && next->first.at <= time;) {
    if (next->first.serial > last) {
      ++next;
      continue;
    }
    auto f = std::move(next->second);
    timers.erase(next);
    f();
    next = timers.begin();
  }
  arm();
}

void Loop::Impl::wait_for_signal() {
  signals.async_wait([this](const boost::system::error_code& error, int signal) {
    if (error) return;
    on_signal(signal);
    wait_for_signal();
  });
}

Loop::Loop() : impl_{std::make_unique<Impl>()} {}
Loop::~Loop() = default;

Instant Loop::now() { return os::now(); }

std::uint64_t Loop::unix_ms() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count());
}

bool Loop::run_detached(std::function<void()> work) { return os::start_thread(std::move(work)); }

TimerId Loop::wake_at(Instant at, std::move_only_function<void()> f) {
  return impl_->wake_at(at, std::move(f));
}

void Loop::cancel(TimerId timer) { impl_->cancel(timer); }

void Loop::post(std::move_only_function<void()> f) { asio::post(impl_->io, std::move(f)); }

void Loop::on_signal(std::function<void(int)> f, std::span<const int> more) {
  const bool first = !impl_->on_signal;
  impl_->on_signal = std::move(f);
  if (!first) return;
  impl_->signals.add(SIGINT);
  impl_->signals.add(SIGTERM);
  for (const int it : more) impl_->signals.add(it);
  impl_->wait_for_signal();
}

const wire::Histogram& Loop::delays() const { return impl_->delays; }

wire::Histogram Loop::recent_delays() const { return impl_->recent_delays.get(now()); }

void Loop::run() {
  impl_->io.run();
  impl_->io.restart();  // after run(), so that an earlier stop() is not lost
}

void Loop::stop() { impl_->io.stop(); }

std::string to_string(const Endpoint& endpoint) {
  const auto address = endpoint.address();
  const std::string port = std::to_string(endpoint.port());
  return address.is_v6() ? "[" + address.to_string() + "]:" + port
                         : address.to_string() + ":" + port;
}

}  // namespace duckduckgoose::net
