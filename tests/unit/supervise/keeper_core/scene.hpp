#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "supervise/keeper_core/keeper_core.hpp"

namespace duckduckgoose::keeper {

using namespace std::chrono_literals;

inline Instant at(Duration since) { return Instant{since}; }

/// Describes the effects of one step, such as "kill node, end work". Empty if there are none.
inline std::string words(const Effects& orders) {
  std::string text;
  const auto add = [&](bool is_so, const char* word) {
    if (is_so) text += (text.empty() ? "" : ", ") + std::string{word};
  };
  add(orders.kill_node, "kill node");
  add(orders.end_work, "end work");
  add(orders.drop_addresses, "drop addresses");
  add(orders.kill_work, "kill work");
  add(orders.kill_standby, "kill standby");
  add(orders.start_last_hook, "last hook");
  add(orders.work_ended && orders.work_ended->ok, "over");
  add(orders.work_ended && !orders.work_ended->ok, "over badly");
  add(orders.send_release, "release");
  add(orders.exit, "end");
  return text;
}

/// Drives a KeeperCore, waking it at the times that it requests, and returns its effects as text.
class Scene {
 public:
  /// Runs until `now`, and then delivers the event.
  std::string give(Duration now, const Event& event) {
    std::string text = run(now - 1us);
    const std::string more = give_alone(now, event);
    return text.empty() || more.empty() ? text + more : text + "; " + more;
  }

  /// Sets the process state that the keeper observes for its node from now on. By default, no state
  /// is available.
  void sees(std::function<ProcessSample(Instant now)> sample) { sight_ = std::move(sample); }

  /// Delivers the event without any earlier wake-up, as if the keeper had been stalled until `now`.
  std::string give_alone(Duration now, const Event& event) {
    const bool looks = std::holds_alternative<Tick>(event);
    const Effects orders = core_.step(at(now), looks ? Event{tick(at(now))} : event);
    wake_at_ = orders.wake_at;
    return words(orders);
  }

  /// Performs all wake-ups that are due until `end`. Returns text such as "[275] kill node".
  std::string run(Duration end) {
    std::string text;
    while (wake_at_ && *wake_at_ <= at(end)) {
      const Instant now = *wake_at_;
      const Effects orders = core_.step(now, tick(now));
      wake_at_ = orders.wake_at;
      if (const std::string order = words(orders); !order.empty()) {
        const auto ms = now.time_since_epoch() / 1ms;
        text += (text.empty() ? "" : "; ") + ("[" + std::to_string(ms) + "] ") + order;
      }
      EXPECT_TRUE(!wake_at_ || *wake_at_ > now)
          << "expected any next wake-up to be in the future, or the keeper would busy-loop";
      if (wake_at_ && *wake_at_ <= now) return text + " ...";
    }
    return text;
  }

  [[nodiscard]] const std::optional<Instant>& wake_at() const { return wake_at_; }

 private:
  [[nodiscard]] Tick tick(Instant now) const { return sight_ ? Tick{sight_(now)} : Tick{}; }

  KeeperCore core_;
  std::function<ProcessSample(Instant)> sight_;
  std::optional<Instant> wake_at_;
};

inline constexpr Duration promise = 1s;

inline Beat as_goose(Duration lease_end) {
  return {.promise = promise, .lease_end = at(lease_end)};
}
inline Beat as_duck() { return {.promise = promise, .lease_end = {}}; }

}  // namespace duckduckgoose::keeper
