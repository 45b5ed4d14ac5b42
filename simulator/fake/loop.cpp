#include "net/loop.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "fake/loop_impl.hpp"

namespace duckduckgoose::net {

using fake::World;

Loop::Loop() : impl_{std::make_unique<Impl>(World::the().begin_process())} {}
Loop::~Loop() { World::the().end_process(impl_->process); }

Instant Loop::now() { return World::the().here().clock_at(World::the().now()); }

std::uint64_t Loop::unix_ms() {
  constexpr std::uint64_t began = 1'800'000'000'000;  // 2027-01-15
  const auto since = World::the().now().time_since_epoch() + World::the().here().set_ahead;
  return began + static_cast<std::uint64_t>(since / std::chrono::milliseconds{1});
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the real one starts a thread with it
bool Loop::run_detached(std::function<void()> work) {
  World::the().work_beside(work);
  return true;
}

TimerId Loop::wake_at(Instant at, std::move_only_function<void()> f) {
  return World::the().call_at(World::the().here().time_of(at), impl_->process, std::move(f));
}

void Loop::cancel(TimerId timer) { World::the().cancel(impl_->process, timer); }

void Loop::post(std::move_only_function<void()> f) {
  World::the().call_at(World::the().now(), impl_->process, std::move(f));
}

void Loop::on_signal(std::function<void(int)> f, std::span<const int> /*more*/) {
  impl_->on_signal = std::move(f);
}

const wire::Histogram& Loop::delays() const { return impl_->delays; }

wire::Histogram Loop::recent_delays() const { return impl_->delays; }

void Loop::run() {
  while (!std::exchange(impl_->is_stopped, false)) ensure(World::the().run_once());
}

void Loop::stop() { impl_->is_stopped = true; }

}  // namespace duckduckgoose::net
