#include "os/process/change_hook.hpp"

#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "children.hpp"
#include "os/diagnostics.hpp"
#include "os/process/command_line.hpp"
#include "os/process/processes.hpp"
#include "os/process/side_process.hpp"

namespace duckduckgoose::os {
namespace {

using namespace std::chrono_literals;

/// Runs an on-change hook that writes to files in a temporary directory.
class Changes : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(directory.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(directory); }

  /// In `command`, `$F` is the temporary directory.
  void start(const std::string& command, Duration timeout = 30s, bool queues_changes = false) {
    const std::string said = directory + "/said";
    const auto on_error = [said](const std::string& message) {
      std::ofstream{said, std::ios::app} << message << "\n";
    };
    auto started = start_change_hook({.command = "F=" + directory + "; " + command,
                                      .run_id = "change-hook-test",
                                      .on_error = on_error,
                                      .timeout = timeout,
                                      .queues_changes = queues_changes});
    ASSERT_TRUE(started) << started.error();
    line = *std::move(started);
  }

  void tell(const std::string& change) const {
    EXPECT_TRUE(notify_change(line.get(), {"CHANGE=" + change, "EMPTY="}));
  }

  [[nodiscard]] std::string text_of(const std::string& name) const {
    std::ostringstream text;
    text << std::ifstream{directory + "/" + name}.rdbuf();
    return text.str();
  }

  void until(const std::string& name, const std::string& text) const {
    for (int i = 0; i < 60'000 && text_of(name) != text; ++i) std::this_thread::sleep_for(1ms);
    EXPECT_EQ(text_of(name), text);
  }

  /// A shell fragment that starts a background process.
  const std::string daemon = "setsid sleep 1000 & echo $! >$F/new; mv $F/new $F/daemon; ";
  [[nodiscard]] pid_t daemon_id() const {
    wait_until([this] { return !text_of("daemon").empty(); });
    return std::stoi(text_of("daemon"));
  }

  static void until_gone(pid_t process) {
    for (int i = 0; i < 60'000 && find_process(process); ++i) std::this_thread::sleep_for(1ms);
    EXPECT_FALSE(find_process(process));
  }

  const std::string killed_at_exit =
      "killed the on-change hook or its background processes in order to exit\n";
  std::string directory = testing::TempDir() + "ddg-change-XXXXXX";
  Descriptor line;
};

TEST_F(Changes, hook_calls_run_one_at_a_time_and_skip_outdated_changes) {
  start("echo $CHANGE$EMPTY >>$F/told; while [ ! -e $F/go ]; do sleep 0.01; done");
  tell("1");
  until("told", "1\n");
  for (const char* change : {"2", "3", "4"}) tell(change);
  std::ofstream{directory + "/go"} << "";
  until("told", "1\n4\n");
  tell("5");
  until("told", "1\n4\n5\n");
  EXPECT_EQ(text_of("said"), "");
}

TEST_F(Changes, full_queue_keeps_its_order_and_drops_the_oldest_change) {
  start("echo $CHANGE >>$F/told; while [ ! -e $F/go ]; do sleep 0.01; done", 30s, true);
  tell("first");
  std::string all = "first\n";
  until("told", all);
  tell("dropped");
  for (std::size_t i = 0; i < ChangeHook::changes_max; ++i) {
    tell(std::to_string(i));
    all += std::to_string(i) + "\n";
  }
  until("said", "skipping the oldest call of the on-change hook, because too many are waiting\n");
  std::ofstream{directory + "/go"} << "";
  finish_changes(line.get(), 60s);
  EXPECT_EQ(text_of("told"), all);
}

TEST_F(Changes, hook_is_called_for_later_changes_after_a_failed_call) {
  start("[ $CHANGE = 1 ] && exit 3; echo $CHANGE >$F/told");
  tell("1");
  until("said", "the on-change hook failed: exit code 3\n");
  tell("2");
  until("told", "2\n");
}

TEST_F(Changes, hanging_hook_is_killed) {
  start("sleep 1000", 200ms);
  tell("1");
  until("said", "the on-change hook took too long and was killed\n");
}

TEST_F(Changes, closing_the_channel_kills_the_hooks_processes) {
  start(daemon + "sleep 1000");
  tell("1");
  const pid_t left = daemon_id();
  EXPECT_TRUE(find_process(left));
  line.close();
  until_gone(left);
  until("said", killed_at_exit);
}

TEST_F(Changes, background_process_can_finish_without_delaying_the_next_call) {
  start(
      "[ $CHANGE = 2 ] && { echo >$F/go; exit; }; "
      "setsid sh -c \"until [ -e $F/go ]; do sleep 0.01; done; echo mail >$F/inbox\" &",
      60s, true);
  tell("1");
  tell("2");
  finish_changes(line.get(), 60s);
  EXPECT_EQ(text_of("inbox"), "mail\n");
  EXPECT_EQ(text_of("said"), "");
}

TEST_F(Changes, background_process_is_killed_at_its_own_deadline_despite_new_calls) {
  start("[ $CHANGE = 2 ] && exit; " + daemon, 2s);
  tell("1");
  const pid_t left = daemon_id();
  for (int i = 0; i < 600 && find_process(left); ++i) {
    tell("2");
    std::this_thread::sleep_for(100ms);
  }
  EXPECT_FALSE(find_process(left));
  until("said", "killing a background process of the on-change hook, because it took too long\n");
}

TEST_F(Changes, remaining_background_process_is_killed_at_exit) {
  start(daemon, 1000s, true);
  tell("1");
  const pid_t left = daemon_id();
  finish_changes(line.get(), 10ms);
  until_gone(left);
  until("said", killed_at_exit);
}

using OtherHelpers = Changes;

TEST_F(OtherHelpers, kill_a_programs_leftover_processes_before_reporting_its_result) {
  const auto program = [this](const std::vector<std::string>& /*request*/) {
    return Program{.argv = shell_argv("F=" + directory + "; " + daemon),
                   .environment = environment_with({})};
  };
  const auto channel = os::start(
      {.name = "helper", .run_id = "side-process-test", .timeout = 60s, .make_program = program});
  ASSERT_TRUE(channel) << channel.error();
  ASSERT_TRUE(notify_change(channel->get(), {}));
  std::array<char, 64> report{};
  ASSERT_GT(read_from_child(channel->get(), report.data(), report.size()), 0);
  EXPECT_FALSE(find_process(daemon_id()));
}

}  // namespace
}  // namespace duckduckgoose::os
