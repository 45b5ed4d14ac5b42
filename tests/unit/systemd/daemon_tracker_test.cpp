#include "systemd/daemon_tracker.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace duckduckgoose::systemd {
namespace {

/// An init script that the tracker observes once a second.
class TrackedScript : public testing::Test {
 protected:
  TrackedScript() {
    set_state("inactive", "dead");
    pass(5, false);
  }

  void set_state(const std::string& state, const std::string& step) {
    unit_["ActiveState"] = state;
    unit_["SubState"] = step;
    tracker_.on_poll(unit_);
  }
  void finish_start() {
    unit_["ActiveEnterTimestampMonotonic"] = std::to_string(uptime_.count());
    set_state("active", "running");
  }
  /// Returns how often the tracker asked for a poll.
  int pass(int seconds, bool has_process) {
    int polls = 0;
    for (int i = 0; i < seconds; ++i) {
      uptime_ += std::chrono::seconds{1};
      if (tracker_.observe(has_process, uptime_)) ++polls;
    }
    return polls;
  }
  [[nodiscard]] bool is_reported() const { return tracker_.has_lost_daemon(unit_); }
  [[nodiscard]] bool is_idle() const { return tracker_.is_idle(unit_); }
  [[nodiscard]] bool is_reported_once_empty() {
    pass(1, false);
    set_state("active", "exited");
    return is_reported();
  }

 private:
  UnitProperties unit_{{"Type", "forking"}};
  DaemonTracker tracker_;
  Duration uptime_ = std::chrono::hours{1};
};

TEST_F(TrackedScript, is_reported_if_its_daemon_exits_after_10_s) {
  finish_start();
  EXPECT_EQ(pass(10, true), 0);
  EXPECT_EQ(pass(3, false), 1) << "expected a single poll, as soon as the group is empty";
  EXPECT_TRUE(is_reported_once_empty());
}

TEST_F(TrackedScript, is_not_reported_for_a_short_lived_helper) {
  finish_start();
  pass(9, true);
  EXPECT_FALSE(is_reported_once_empty());
  pass(9, true);
  EXPECT_FALSE(is_reported_once_empty()) << "expected two helpers not to add up to a daemon";
}

TEST_F(TrackedScript, is_not_reported_for_a_slow_start_or_reload) {
  set_state("activating", "start");
  pass(30, true);
  finish_start();
  EXPECT_FALSE(is_reported_once_empty());
  set_state("reloading", "reload");
  pass(30, true);
  EXPECT_FALSE(is_reported_once_empty());
}

TEST_F(TrackedScript, is_not_reported_for_a_short_lived_helper_after_a_slow_start) {
  set_state("activating", "start");
  pass(30, true);
  finish_start();
  pass(9, true);
  EXPECT_FALSE(is_reported_once_empty());
}

TEST_F(TrackedScript, is_not_reported_while_a_process_is_left) {
  finish_start();
  set_state("active", "exited");
  pass(30, true);
  EXPECT_FALSE(is_reported());
}

TEST_F(TrackedScript, is_reported_only_until_it_stops_or_restarts) {
  finish_start();
  pass(30, true);
  ASSERT_TRUE(is_reported_once_empty());
  set_state("inactive", "dead");
  EXPECT_FALSE(is_reported());
  finish_start();
  EXPECT_FALSE(is_reported_once_empty());
}

TEST_F(TrackedScript, is_idle_without_a_process_10_s_after_its_start) {
  finish_start();
  set_state("active", "exited");
  pass(9, false);
  EXPECT_FALSE(is_idle());
  pass(1, false);
  EXPECT_TRUE(is_idle());
  pass(1, true);
  EXPECT_FALSE(is_idle());
}

TEST(DaemonTracker, tracks_only_init_scripts) {
  const auto tracks = [](const UnitProperties& unit) {
    DaemonTracker tracker;
    tracker.on_poll(unit);
    return tracker.is_tracking();
  };
  EXPECT_TRUE(tracks({{"Type", "forking"}}));
  EXPECT_TRUE(tracks({{"Type", "oneshot"}, {"ExecStart", "{ path=/etc/init.d/dhcp ; }"}}));
  EXPECT_FALSE(tracks({{"Type", "oneshot"}, {"ExecStart", "{ path=/usr/bin/wg-quick ; }"}}));
}

}  // namespace
}  // namespace duckduckgoose::systemd
