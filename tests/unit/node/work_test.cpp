#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cluster/sim_cluster.hpp"

/// Tests the goose's command, hooks and health checks on fake machines: when they start, how long
/// they can take, and when the workload fails over.
namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;
using fake::Behaviour;
using fake::Program;
using ::testing::HasSubstr;
using ::testing::Not;

class WorkOfGoose : public ::testing::Test {
 protected:
  WorkOfGoose() {
    cluster.on_line = [this](std::size_t, std::string_view line) { log += line; };
    cluster.on_program = [this](const Program& it) { take(it); };
    cluster.world.programs.behaviour = [this](const Program& it) {
      const auto found = behaviour.find(it.what.argv.back());
      return found == behaviour.end() ? Behaviour{.runs_for = 1ms} : found->second(it);
    };
  }
  ~WorkOfGoose() override {
    if (HasFailure()) std::fprintf(stderr, "%s", log.c_str());
  }

  /// Starts `count` more nodes with the workload, and waits until the voters have been promoted.
  void start(std::size_t count, const os::Workload& workload, Duration stop_timeout = 8s) {
    const std::size_t voters = cluster.ducks().size() + count;
    while (cluster.ducks().size() < voters) {
      Settings settings;
      settings.listen = "0.0.0.0";
      settings.insecure = true;
      settings.join = {"n1:4001"};
      const std::size_t place = cluster.ducks().size();
      if (place == 0) settings.expect = 1;
      settings.keeper = 0;
      settings.workload =
          supervise::WorkloadSettings{.programs = workload, .stop_timeout = stop_timeout};
      cluster.add(std::move(settings));
      ASSERT_TRUE(cluster.start(place)) << cluster[place].ended->message;
    }
    const std::uint64_t odd = voters - (voters + 1) % 2;
    EXPECT_TRUE(cluster.run_until(
        [&] { return cluster.goose() && cluster.status(*cluster.goose()).voters == odd; }, 100s));
  }

  static os::Workload workload(const std::vector<std::string>& command, const std::string& on_goose,
                               const std::string& on_duck, const std::string& health) {
    return {.command = command,
            .on_goose = on_goose,
            .on_duck = on_duck,
            .health_check = health,
            .containment = *os::Containment::choose({}, "")};
  }

  void take(const Program& it) {
    const std::string& name = it.what.argv.back();
    if (it.exit_code) {
      runs.erase({it.machine, name});
    } else {
      runs[{it.machine, name}] = cluster.world.now();
      ++starts[name];
    }
  }
  /// How long the program has been running on this machine, or 0 if it is not running.
  Duration age(std::size_t machine, const std::string& name) {
    const auto found = runs.find({machine, name});
    return found == runs.end() ? Duration{0} : cluster.world.now() - found->second;
  }
  static Behaviour ends(bool ok, Duration after = 1ms) {
    return {.runs_for = after, .exit_code = ok ? 0 : 1};
  }
  static Behaviour stays() { return {}; }

  std::map<std::string, std::function<Behaviour(const Program&)>> behaviour{
      {"command", [](const Program&) { return stays(); }}};
  std::map<std::pair<std::size_t, std::string>, Instant> runs;
  std::map<std::string, int> starts;
  std::string log;
  sim::SimCluster cluster{1};
};

/// The parameter is how long the command takes to start passing its health check.
struct SlowCommand : WorkOfGoose, ::testing::WithParamInterface<Duration> {};

TEST_P(SlowCommand, eventually_passes_its_health_check_and_is_not_restarted_afterwards) {
  behaviour["check"] = [this](const Program& it) {
    return ends(age(it.machine, "command") >= GetParam());
  };
  start(3, workload({"command"}, "", "", "check"));
  const auto works = [this] {
    return cluster.goose() && age(*cluster.goose(), "command") > GetParam() + 2s;
  };
  EXPECT_TRUE(cluster.run_until(works, 10min));
  const int before = starts["command"];
  EXPECT_TRUE(before == 1 || GetParam() >= 10s) << before;
  cluster.run_for(1min);
  EXPECT_EQ(starts["command"], before)
      << "expected no restart or failover once the health check passes";
}
INSTANTIATE_TEST_SUITE_P(All, SlowCommand, ::testing::Values(6s, 25s));

TEST_F(WorkOfGoose, fails_over_if_the_health_check_does_not_pass_within_ten_seconds) {
  behaviour["check"] = [](const Program& it) { return ends(it.machine != 0); };
  start(3, workload({"command"}, "", "", "check"));
  ASSERT_TRUE(cluster.run_until([this] { return age(0, "command") > 9s; }, 20s))
      << "expected the command to run on n1 for over 9 s, because the start timeout is 10 s";
  EXPECT_THAT(log, HasSubstr("has not passed yet: exit code 1; there is no failover during the "
                             "first 10 s after startup (--start-timeout)"));
  EXPECT_TRUE(cluster.run_until([this] { return cluster.goose().value_or(0) != 0; }, 2s));
}

TEST_F(WorkOfGoose, fails_over_quickly_when_a_previously_passing_health_check_fails) {
  bool is_ok = true;
  behaviour["check"] = [&](const Program& it) { return ends(is_ok || it.machine != 0); };
  start(3, workload({"command"}, "", "", "check"));
  cluster.run_for(3s);
  is_ok = false;
  EXPECT_TRUE(cluster.run_until([this] { return cluster.goose().value_or(0) != 0; }, 7s));
  EXPECT_FALSE(cluster.status(0).healthy);
  cluster.run_for(50s);
  EXPECT_FALSE(cluster.status(0).healthy)
      << "expected n1 to stay unhealthy for 1 min after the failover";
  cluster.run_for(11s);
  EXPECT_TRUE(cluster.status(0).healthy)
      << "expected n1 to be healthy again after 1 min, because a duck runs no health checks";
}

TEST_F(WorkOfGoose, does_not_fail_over_on_intermittent_check_failures) {
  behaviour["check"] = [this](const Program&) { return ends(starts["check"] % 3 == 0); };
  start(3, workload({"command"}, "", "", "check"));
  cluster.run_for(1min);
  EXPECT_EQ(cluster.goose(), 0U);
}

/// Without a command, the health check monitors something like a cable or an address, so it does
/// not need a startup grace period.
TEST_F(WorkOfGoose, fails_over_quickly_if_the_health_check_fails_and_there_is_no_command) {
  bool is_ok = true;
  behaviour["check"] = [&](const Program& it) { return ends(is_ok || it.machine != 0); };
  start(3, workload({}, "", "", "check"));
  const int before = starts["check"];
  is_ok = false;
  EXPECT_TRUE(cluster.run_until([this] { return cluster.goose().value_or(0) != 0; }, 7s));
  EXPECT_GT(starts["check"], before);
}

TEST_F(WorkOfGoose, fails_over_from_an_unhealthy_single_node_once_others_join) {
  behaviour["check"] = [](const Program& it) { return ends(it.machine != 0); };
  start(1, workload({"command"}, "", "", "check"));
  ASSERT_TRUE(cluster.run_until(
      [this] { return log.contains("no other node can be the goose, so the service stays here"); },
      20s));
  start(2, workload({"command"}, "", "", "check"));
  EXPECT_TRUE(cluster.run_until([this] { return cluster.goose().value_or(0) != 0; }, 20s));
}

TEST_F(WorkOfGoose, fails_over_when_a_previously_stable_command_keeps_failing) {
  behaviour["command"] = [this](const Program& it) {
    return it.machine == 0 ? ends(false, starts["command"] == 0 ? 12s : 1s) : stays();
  };
  start(3, workload({"command"}, "", "", ""));
  EXPECT_TRUE(cluster.run_until([this] { return cluster.goose().value_or(0) != 0; }, 40s));
}

TEST_F(WorkOfGoose, is_reported_and_then_moved_if_its_command_keeps_crashing_late) {
  behaviour["command"] = [](const Program& it) {
    return it.machine == 0 ? ends(false, 30s) : stays();
  };
  start(3, workload({"command"}, "", "", ""));
  ASSERT_TRUE(cluster.run_until([this] { return starts["command"] == 3; }, 2min));
  cluster.run_for(20s);
  const wire::Status status = cluster.status(0);
  EXPECT_FALSE(status.healthy);
  EXPECT_EQ(status.cause_parts.value().own,
            "the program keeps crashing (its command failed with exit code 1 after 30 s)");
  EXPECT_TRUE(cluster.run_until([this] { return cluster.goose().value_or(0) != 0; }, 11s));
  EXPECT_TRUE(cluster.status(0).healthy);
}

TEST_F(WorkOfGoose, settles_if_its_command_crashes_late_on_every_machine) {
  std::vector<std::size_t> turns;
  behaviour["command"] = [&turns](const Program& it) {
    if (turns.empty() || turns.back() != it.machine) turns.push_back(it.machine);
    return ends(false, 30s);
  };
  start(3, workload({"command"}, "", "", ""));
  cluster.run_for(9min);
  EXPECT_EQ(turns.size(), 4U) << "expected one turn on each machine, and then one that lasts";
}

TEST_F(WorkOfGoose, does_not_go_to_a_voter_without_the_command_because_it_has_not_failed_there) {
  behaviour["command"] = [](const Program&) { return ends(false, 30s); };
  start(2, workload({"command"}, "", "", ""));
  Settings settings;
  settings.listen = "0.0.0.0";
  settings.insecure = true;
  settings.join = {"n1:4001"};
  ASSERT_TRUE(cluster.start(cluster.add(settings)));
  ASSERT_TRUE(cluster.run_until([this] { return cluster.goose() == 1U; }, 3min));
  EXPECT_FALSE(cluster.run_until([this] { return cluster.goose() == 2U; }, 7min));
}

TEST_F(WorkOfGoose, eventually_allows_a_slow_on_goose_hook_to_finish) {
  behaviour["up"] = [](const Program&) { return ends(true, 30s); };
  start(3, workload({}, "up", "", ""));
  const auto has_succeeded = [this] { return log.contains("the on-goose hook succeeded"); };
  EXPECT_TRUE(cluster.run_until(has_succeeded, 10min));
  EXPECT_THAT(log, HasSubstr("has run for longer than 10 s; increase --start-timeout"));
}

/// The warning for an on-duck hook that timed out. If the hook ran `systemctl stop`, for example,
/// the unit is still stopping after the hook has been killed.
const std::string killed_hook =
    "timed out and was killed after 8 s, so whatever it was stopping might still be running; "
    "increase DUCK_STOP_TIMEOUT";

TEST_F(WorkOfGoose, warns_that_the_workload_might_still_be_running_if_on_duck_times_out) {
  bool is_over = false;
  behaviour["check"] = [&](const Program& it) { return ends(!is_over || it.machine != 0); };
  behaviour["down"] = [&](const Program&) { return ends(true, is_over ? 20s : 1ms); };
  start(3, workload({}, "up", "down", "check"));
  is_over = true;
  const auto shows_it = [this] { return cluster.status(0).cause.contains(killed_hook); };
  EXPECT_TRUE(cluster.run_until(shows_it, 30s)) << cluster.status(0).cause;
  EXPECT_THAT(log, HasSubstr(killed_hook));
}

TEST_F(WorkOfGoose, warns_of_an_on_duck_hook_timeout_even_if_the_node_is_dead) {
  behaviour["down"] = [this](const Program&) { return ends(true, starts["up"] > 0 ? 20s : 1ms); };
  start(3, workload({}, "up", "down", ""));
  cluster.kill(0);
  const auto says_it = [this] {
    return log.contains(killed_hook +
                        "), so the workload might not have stopped completely; check this machine");
  };
  EXPECT_TRUE(cluster.run_until(says_it, 30s));
}

TEST_F(WorkOfGoose, starts_elsewhere_only_after_a_slow_on_duck_hook_has_finished) {
  bool is_slow = false;
  behaviour["down"] = [&](const Program&) { return ends(true, is_slow ? 82s : 1ms); };
  start(3, workload({}, "up", "down", ""), 100s);
  is_slow = true;
  const int before = starts["up"];
  cluster.stop(0);
  EXPECT_TRUE(cluster.run_until([this] { return runs.contains({0, "down"}); }, 2s));
  while (runs.contains({0, "down"})) {
    cluster.run_for(100ms);
    ASSERT_TRUE(starts["up"] == before || !runs.contains({0, "down"}))
        << "expected no on-goose hook to start while the on-duck hook is still running on n1";
  }
  EXPECT_TRUE(cluster.run_until([&] { return starts["up"] > before; }, 5s));
  EXPECT_THAT(log, Not(HasSubstr("hook failed")));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
