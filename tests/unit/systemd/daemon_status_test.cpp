#include "systemd/daemon_status.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

namespace duckduckgoose::systemd {
namespace {

using namespace std::chrono_literals;

/// An active init script whose daemon is the process 7.
struct InitScript : ::testing::Test {
  /// Polls `count` times, and returns whether the last poll has found the daemon dead.
  bool has_died_after(int count, Duration interval = 2s) {
    const auto ask = [this](const std::string& script) {
      EXPECT_EQ(script, "/etc/init.d/web");
      ++calls;
      return answer;
    };
    const DaemonStatus::Probes probes{ask, [this](const auto&) { return is_process_needed; },
                                      [this](pid_t it) { return alive.contains(it); }};
    bool has_died = false;
    for (int i = 0; i < count; ++i) {
      now += interval;
      has_died = status.has_died(now, unit, {alive.begin(), alive.end()}, probes);
    }
    return has_died;
  }
  void crash() {
    EXPECT_FALSE(has_died_after(1));
    alive.erase(7);
    answer = false;
  }

  UnitProperties unit{
      {"SourcePath", "/etc/init.d/web"}, {"ActiveState", "active"}, {"InvocationID", "a"}};
  std::set<pid_t> alive{7, 8};
  std::optional<bool> answer = true;
  bool is_process_needed = false;
  int calls = 0;
  Instant now;
  DaemonStatus status;
};

TEST_F(InitScript, is_believed_at_its_second_denial_after_2_s) {
  crash();
  EXPECT_FALSE(has_died_after(20, 100ms));
  EXPECT_TRUE(has_died_after(1, 100ms));
}

TEST_F(InitScript, is_asked_only_when_a_process_has_gone) {
  EXPECT_FALSE(has_died_after(100));
  EXPECT_EQ(calls, 1);
  alive = {7, 9};
  EXPECT_FALSE(has_died_after(100));
  EXPECT_EQ(calls, 2);
}

TEST_F(InitScript, is_not_believed_unless_it_has_once_said_running_since_this_start) {
  crash();
  unit["InvocationID"] = "b";
  EXPECT_FALSE(has_died_after(128));
  EXPECT_EQ(calls, 1 + 8);
}

TEST_F(InitScript, has_died_if_it_needs_a_process_and_has_had_none_for_2_s) {
  alive.clear();
  answer = false;
  EXPECT_FALSE(has_died_after(20));
  is_process_needed = true;
  unit["InvocationID"] = "b";
  EXPECT_FALSE(has_died_after(20, 100ms));
  EXPECT_TRUE(has_died_after(1, 100ms));
  alive = {7};
  EXPECT_FALSE(has_died_after(20));
}

TEST_F(InitScript, must_deny_twice_in_a_row) {
  crash();
  EXPECT_FALSE(has_died_after(1));
  answer.reset();
  EXPECT_FALSE(has_died_after(5));
  answer = false;
  EXPECT_FALSE(has_died_after(1));
  EXPECT_TRUE(has_died_after(1));
}

TEST_F(InitScript, is_not_believed_during_a_reload_or_another_job) {
  crash();
  EXPECT_FALSE(has_died_after(1));
  unit["ActiveState"] = "reloading";
  EXPECT_FALSE(has_died_after(5));
  unit["ActiveState"] = "active";
  EXPECT_FALSE(has_died_after(1));
  unit["Job"] = "7";
  EXPECT_FALSE(has_died_after(5));
}

TEST(StatusAction, denies_that_the_daemon_is_running_only_with_exit_codes_1_to_3) {
  std::string directory = "/tmp/ddg-status-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  const auto answer_of = [script = directory + "/web"](const std::string& ending) {
    std::ofstream{script} << "#!/bin/sh\n" << ending << "\n";
    std::filesystem::permissions(script, std::filesystem::perms::owner_all);
    return is_daemon_running(script);
  };
  EXPECT_EQ(answer_of("test $1 = status"), true);
  for (const char* const it : {"exit 1 # status", "exit 3 # init-d-script"})
    EXPECT_EQ(answer_of(it), false) << it;
  for (const char* const it :
       {"exit 4 # status", "exit 127 # status", "kill -9 $$ # status", "exit 0"})
    EXPECT_EQ(answer_of(it), std::nullopt) << it;
  EXPECT_EQ(answer_of("DAEMON=none; exit 3 # init-d-script"), std::nullopt);
  EXPECT_EQ(answer_of("status=3; exit $status"), false);
  EXPECT_FALSE(denies_daemon(directory + "/web"));
  EXPECT_EQ(answer_of("case $1 in status) exit 3; esac"), false);
  EXPECT_TRUE(denies_daemon(directory + "/web"));
  std::filesystem::remove_all(directory);
}

TEST(StatusAction, shows_that_a_process_is_needed_unless_the_daemon_might_run_elsewhere) {
  std::string directory = "/tmp/ddg-status-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  const auto needs = [script = directory + "/web"](const char* guard, const char* start, int code) {
    std::ofstream{script} << "#!/bin/sh\n"
                          << guard << " || exit 0\ncase $1 in start) " << start
                          << ";; status) exit " << code << ";; *) echo Usage; exit 2; esac\n";
    std::filesystem::permissions(script, std::filesystem::perms::owner_all);
    return needs_process(script);
  };
  EXPECT_TRUE(needs("true", "start-stop-daemon --start", 3));
  EXPECT_TRUE(needs("false", "start-stop-daemon --start", 3));
  EXPECT_FALSE(needs("true", "start-stop-daemon --start", 0));
  EXPECT_FALSE(needs("true", "start-stop-daemon --start", 4));
  EXPECT_FALSE(needs("true", "start-stop-daemon --start --exec /bin/su -- - app", 3));
  EXPECT_FALSE(needs("true", "ip route add", 3));
  std::filesystem::remove_all(directory);
}

TEST(StatusAction, does_not_deny_a_daemon_that_is_running_or_whose_state_is_unknown) {
  std::string directory = "/tmp/ddg-status-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  const std::string script = directory + "/web";
  for (const char* const it : {"exit 0", "exit 4", "kill -9 $$"}) {
    std::ofstream{script} << "#!/bin/sh\ncase $1 in status) " << it << "; esac\n";
    std::filesystem::permissions(script, std::filesystem::perms::owner_all);
    EXPECT_FALSE(denies_daemon(script)) << it;
  }
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace duckduckgoose::systemd
