#include "cluster/sim_keeper.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/program_checker.hpp"
#include "cluster/sim_cluster.hpp"
#include "fake/http.hpp"

namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

/// A cluster in which every voter has a keeper, and the goose runs a command and hooks.
struct Working {
  explicit Working(
      const std::function<void(supervise::WorkloadSettings&)>& adapt =
          [](supervise::WorkloadSettings&) {},
      std::size_t founders = 3) {
    cluster.on_program = [this](const fake::Program& it) {
      programs.push_back(name_of_place(it.machine) + " " + it.what.argv.back() +
                         (it.exit_code ? " ends" : " starts"));
    };
    cluster.world.programs.behaviour = [this](const fake::Program& it) {
      if (it.what.argv.back() == "command") return command;
      return fake::Behaviour{.runs_for = 1ms};
    };
    settings.listen = "0.0.0.0";
    settings.join = {"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"};
    settings.join.resize(founders);
    settings.expect = founders;
    settings.insecure = true;
    settings.keeper = 0;
    settings.workload =
        supervise::WorkloadSettings{.programs = {.command = {"command"},
                                                 .on_goose = "on-goose",
                                                 .on_duck = "on-duck",
                                                 .health_check = "",
                                                 .containment = *os::Containment::choose({}, "")}};
    adapt(*settings.workload);
    for (std::size_t place = 0; place < founders; ++place) {
      cluster.add(settings);
      cluster.start(place);
    }
    EXPECT_TRUE(cluster.run_until([&] { return cluster.agree(); }, 10s));
    cluster.run_for(1s);
    goose = *cluster.goose();
    programs.clear();
  }

  /// Expects that the first events were the exit of this node's command and a full run of its
  /// on-duck hook.
  void expect_cleaned_up_first(const std::string& node) {
    programs.resize(3);
    EXPECT_THAT(programs, ElementsAre(node + " command ends", node + " on-duck starts",
                                      node + " on-duck ends"));
  }

  node::Settings settings;
  fake::Behaviour command;
  std::vector<std::string> programs;
  std::size_t goose = 0;
  SimCluster cluster{1};
};

TEST(SimKeeper, triggers_a_failover_within_milliseconds_when_its_node_dies) {
  Working it;
  it.cluster.kill(it.goose);
  it.cluster.run_for(20ms);
  EXPECT_TRUE(it.cluster.goose().has_value());
  EXPECT_NE(it.cluster.goose(), it.goose);
}

TEST(SimKeeper, stops_the_command_and_runs_the_on_duck_hook_before_the_next_goose_starts) {
  Working it;
  const std::string old = name_of_place(it.goose);
  it.cluster.kill(it.goose);
  it.cluster.run_for(1s);
  const std::string next = name_of_place(*it.cluster.goose());
  EXPECT_THAT(it.programs, ElementsAre(old + " command ends", old + " on-duck starts",
                                       old + " on-duck ends", next + " on-goose starts",
                                       next + " on-goose ends", next + " command starts"));
}

TEST(SimKeeper, node_runs_the_on_duck_hook_if_its_keeper_is_dead) {
  Working it;
  const std::string old = name_of_place(it.goose);
  it.cluster.kill_keeper(it.goose);
  it.cluster.run_for(1s);
  it.expect_cleaned_up_first(old);
  EXPECT_FALSE(it.cluster[it.goose].lives());
  EXPECT_TRUE(it.cluster.agree());
}

// If the keeper hangs, only the node can kill a command that ignores SIGTERM.
TEST(SimKeeper, node_stops_the_command_if_its_keeper_hangs) {
  Working it;
  const std::string old = name_of_place(it.goose);
  it.cluster.freeze_keeper(it.goose);
  it.cluster.run_for(2s);
  it.expect_cleaned_up_first(old);
  EXPECT_NE(it.cluster.goose(), it.goose);
  it.cluster.resume(it.goose);
  it.cluster.run_for(1s);
  EXPECT_TRUE(it.cluster.agree());
}

// When the keeper resumes, it kills whatever is left of the goose's work, including the hook that
// the node has started.
TEST(SimKeeper, node_is_unhealthy_until_it_reruns_a_hook_that_the_keeper_killed) {
  Working it;
  const std::string old = name_of_place(it.goose);
  const auto has = [&](const std::string& what) {
    return std::ranges::find(it.programs, old + " on-duck " + what) != it.programs.end();
  };
  it.cluster.world.programs.behaviour = [](const fake::Program& program) {
    return fake::Behaviour{.runs_for = program.what.argv.back() == "on-duck" ? 100ms : 1ms};
  };
  it.cluster.freeze_keeper(it.goose);
  ASSERT_TRUE(it.cluster.run_until([&] { return has("starts"); }, 5s));
  it.cluster.resume(it.goose);
  ASSERT_TRUE(it.cluster.run_until([&] { return has("ends"); }, 1s));
  EXPECT_FALSE(it.cluster.status(it.goose).healthy);
  it.cluster.run_for(2s);
  EXPECT_TRUE(it.cluster.status(it.goose).healthy);
}

/// Returns the log of a run in which the goose runs the on-duck hook itself because its keeper is
/// frozen. The hook's processes take `time` to die.
std::string log_if_hook_dies_in(Duration time) {
  Working it;
  std::string log;
  it.cluster.on_line = [&](std::size_t, std::string_view line) { log += line; };
  it.cluster.freeze_keeper(it.goose);
  it.cluster.world.programs.kills_time_out_until = Instant::max();
  const std::string start = name_of_place(it.goose) + " on-duck starts";
  EXPECT_TRUE(it.cluster.run_until([&] { return std::ranges::count(it.programs, start) > 0; }, 5s));
  it.cluster.world.programs.kills_time_out_until = it.cluster.world.now() + time;
  it.cluster.run_for(time + 1s);
  return log;
}

TEST(SimKeeper, node_does_not_fail_its_on_duck_hook_if_the_processes_are_slow_to_die) {
  const std::string log = log_if_hook_dies_in(300ms);
  EXPECT_THAT(log, HasSubstr("the on-duck hook succeeded"));
  EXPECT_THAT(log, Not(HasSubstr("hook failed")));
}

TEST(SimKeeper, node_reports_an_on_duck_hook_process_that_cannot_be_killed) {
  EXPECT_THAT(log_if_hook_dies_in(keeper::kill_timeout + 1s), HasSubstr("it could not be killed"));
}

// When the node resumes, it must first read the keeper's report that the cleanup is done. Otherwise
// it would run the on-duck hook again while the next goose is active.
TEST(SimKeeper, cleans_up_for_a_goose_that_is_blocked_on_its_disk_past_its_lease) {
  Working it;
  std::string log;
  it.cluster.on_line = [&](std::size_t, std::string_view line) { log += line; };
  const std::string old = name_of_place(it.goose);
  it.cluster.world.call(it.cluster[it.goose].process(), [&] { it.cluster.world.spend(1500ms); });
  it.cluster.run_for(2s);
  EXPECT_NE(it.cluster.goose(), it.goose);
  EXPECT_EQ(std::ranges::count(it.programs, old + " on-duck starts"), 1);
  it.expect_cleaned_up_first(old);
  EXPECT_TRUE(it.cluster.status(it.goose).healthy);
  EXPECT_THAT(log, Not(HasSubstr("the keeper (watchdog process) has not done so")));
}

// n2 responds late and n3 responds promptly, so the lease gets longer as soon as n3 becomes a
// voter. If the goose's watchdog knew only the earlier lease, it would kill the command too early
// and prevent the keeper from running the on-duck hook.
TEST(SimKeeper, runs_the_on_duck_hook_if_the_goose_stalls_while_saving_new_voters) {
  Working it{[](supervise::WorkloadSettings& workload) { workload.grace = 20ms; }, 1};
  fake::World& world = it.cluster.world;
  const std::size_t second = it.cluster.add(it.settings);
  bool is_saving = false;
  it.cluster.on_line = [&](std::size_t, std::string_view line) {
    if (line.contains("two more nodes are available")) {
      world.call(it.cluster[second].process(), [&] { world.spend(150ms); });
    } else if (line.contains("2 voters cannot survive a failure")) {
      is_saving = true;
      world.faults.save_time = 1500ms;
    }
  };
  it.cluster.start(second);
  it.cluster.start(it.cluster.add(it.settings));
  ASSERT_TRUE(it.cluster.run_until([&] { return is_saving; }, 10s));
  it.programs.clear();
  it.cluster.run_for(2s);
  it.expect_cleaned_up_first(name_of_place(it.goose));
}

// The goose is blocked on its disk until its lease expires, so its watchdog kills the hook that the
// keeper has started. Then the new voter responds, and the tenure continues.
TEST(SimKeeper, reruns_a_killed_on_duck_hook_before_the_next_goose_starts) {
  Working it{[](supervise::WorkloadSettings&) {}, 1};
  it.cluster.on_line = [&](std::size_t, std::string_view line) {
    if (line.contains("two more nodes are available")) it.cluster.world.faults.save_time = 1500ms;
    if (line.contains("event=stood_still")) it.cluster.world.faults.save_time = 1ms;
  };
  it.cluster.world.programs.behaviour = [&](const fake::Program& program) {
    if (program.what.argv.back() == "command") return it.command;
    return fake::Behaviour{.runs_for = program.what.argv.back() == "on-duck" ? 300ms : 1ms};
  };
  it.cluster.on_program = [&](const fake::Program& program) {
    const std::string end = program.exit_code ? std::to_string(*program.exit_code) : "starts";
    const std::string name = name_of_place(program.machine);
    const bool is_duck = name != "n1" && program.what.argv.back() == "on-duck";
    if (!is_duck) it.programs.push_back(name + " " + program.what.argv.back() + " " + end);
  };
  it.cluster.start(it.cluster.add(it.settings));
  it.cluster.start(it.cluster.add(it.settings));
  ASSERT_TRUE(it.cluster.run_until([&] { return it.programs.size() > 5; }, 20s));
  it.programs.resize(6);
  EXPECT_THAT(it.programs, ElementsAre("n1 command 143", "n1 on-duck starts", "n1 on-duck 137",
                                       "n1 on-duck starts", "n1 on-duck 0", "n2 on-goose starts"));
}

TEST(SimKeeper, kills_a_goose_that_hangs) {
  Working it;
  it.cluster.freeze(it.goose);
  it.cluster.run_for(500ms);
  EXPECT_FALSE(it.cluster[it.goose].lives());
  EXPECT_TRUE(it.cluster.agree());
}

void post(SimCluster& cluster, std::size_t place, const std::string& target,
          const std::string& body) {
  fake::ask({.from = cluster[place].machine,
             .to = cluster[place].machine,
             .port = 4001,
             .method = net::Method::post,
             .target = target,
             .body = body},
            1s, [](const auto&) {});
}

// The goose has no command, so the health check is the only program that could delay the handover.
TEST(SimKeeper, hands_over_promptly_while_a_health_check_is_running) {
  Working it{[](supervise::WorkloadSettings& workload) {
    workload.programs.command.clear();
    workload.programs.health_check = "health";
  }};
  it.cluster.world.programs.behaviour = [](const fake::Program& program) {
    return fake::Behaviour{.runs_for = program.what.argv.back() == "health" ? 1500ms : 1ms};
  };
  const std::string check = name_of_place(it.goose) + " health starts";
  ASSERT_TRUE(it.cluster.run_until(
      [&] { return !it.programs.empty() && it.programs.back() == check; }, 10s));
  post(it.cluster, it.goose, "/handover", "{}");
  it.cluster.run_for(500ms);
  EXPECT_TRUE(it.cluster.goose());
  EXPECT_NE(it.cluster.goose(), it.goose);
}

// The liveness messages (Beat) that queue up while the keeper is stalled carry outdated lease
// expiry times.
TEST(SimKeeper, does_not_stop_a_healthy_gooses_command_after_a_keeper_stall) {
  Working it;
  it.cluster.world.call(it.cluster[it.goose].keeper->process(),
                        [&] { it.cluster.world.spend(900ms); });
  it.cluster.run_for(3s);
  EXPECT_EQ(it.cluster.goose(), it.goose);
  EXPECT_THAT(it.programs, ElementsAre());
}

// A goose whose keeper hangs could not run the command, and would prevent every other node from
// running it.
TEST(SimKeeper, node_does_not_become_the_goose_again_while_its_keeper_hangs) {
  Working it;
  it.cluster.freeze_keeper(it.goose);
  it.cluster.run_for(3s);
  const auto next = it.cluster.goose();
  ASSERT_TRUE(next);
  ASSERT_NE(next, it.goose);
  it.cluster.kill(3 - it.goose - *next);
  post(it.cluster, *next, "/handover", "{}");
  it.cluster.run_for(5s);
  EXPECT_EQ(it.cluster.goose(), next);
}

/// Five voters whose goose holds a virtual IP.
struct Addressed {
  explicit Addressed(std::uint64_t seed, Duration promise = 100ms) : cluster{seed} {
    cluster.world.addresses.on_change = [this](std::size_t, bool is_here) {
      machines += is_here ? 1 : -1;
      most = std::max(most, machines);
    };
    node::Settings settings;
    settings.listen = "0.0.0.0";
    for (int i = 1; i <= 5; ++i) settings.join.push_back("10.0.0." + std::to_string(i) + ":4001");
    settings.expect = 5;
    settings.insecure = true;
    settings.promise = promise;
    settings.keeper = 0;
    settings.workload = supervise::WorkloadSettings{
        .programs = {.command = {},
                     .on_goose = "",
                     .on_duck = "",
                     .health_check = "",
                     .addresses = {{.text = "10.0.9.9", .interface = "eth0"}},
                     .containment = *os::Containment::choose({}, "")}};
    for (std::size_t place = 0; place < 5; ++place) {
      cluster.add(settings);
      cluster.start(place);
    }
    EXPECT_TRUE(cluster.run_until([&] { return machines == 1 && cluster.agree(); }, 100s));
  }

  int machines = 0;  ///< The number of machines that have the address.
  int most = 0;
  SimCluster cluster;
};

// If both the node and its keeper die, the virtual IP lingers on their machine for up to 2.24 s.
// With a longer promise, the next goose needs less extra wait, but the previous goose might still
// have been using the shorter promise.
TEST(SimKeeper, keeps_the_vip_on_at_most_one_machine_while_the_promise_is_raised) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Addressed it{seed};
    const std::size_t goose = *it.cluster.goose();
    const std::size_t told = (goose + 1) % 5;  // only this voter learns the new promise in time
    for (std::size_t place = 0; place < 5; ++place) {
      if (place != told && place != goose) it.cluster.world.cut(goose, place);
    }
    post(it.cluster, goose, "/settings", R"({"promise_ms":2000})");
    it.cluster.run_for(5ms);
    it.cluster.kill_both(goose);
    it.cluster.run_for(5s);
    EXPECT_EQ(it.cluster.status(told).promise_ms, 2000U);
    EXPECT_EQ(it.machines, 1);
    EXPECT_EQ(it.most, 1) << "expected the VIP never to be on two machines at once; seed " << seed;
  }
}

// The lease is still based on the old promise when the keeper learns of the new one.
TEST(SimKeeper, does_not_cause_a_failover_when_the_promise_changes) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Addressed it{seed};
    const std::size_t goose = *it.cluster.goose();
    for (const char* const promise : {"2000", "100", "1000"}) {
      post(it.cluster, goose, "/settings", R"({"promise_ms":)" + std::string{promise} + "}");
      it.cluster.run_for(3s);
      EXPECT_EQ(it.cluster.goose(), goose) << "seed " << seed << ", promise_ms " << promise;
    }
  }
}

// The keeper sleeps for up to a second under the old promise, and has 250 ms to respond under the
// new one. The save wakes it up, but it is asleep again by the time the slow voters respond.
TEST(SimKeeper, is_not_taken_for_hung_if_it_is_asleep_when_the_promise_is_shortened) {
  for (Duration delay = 0ms; delay < 500ms; delay += 100ms) {
    Working it;
    post(it.cluster, it.goose, "/settings", R"({"promise_ms":10000})");
    it.cluster.run_for(3s + delay);
    for (const std::size_t other : {1U, 2U}) it.cluster.freeze((it.goose + other) % 3);
    post(it.cluster, it.goose, "/settings", R"({"promise_ms":1000})");
    it.cluster.run_for(500ms);
    for (const std::size_t other : {1U, 2U}) it.cluster.resume((it.goose + other) % 3);
    it.cluster.run_for(3s);
    EXPECT_EQ(it.cluster.status(it.goose).promise_ms, 1000U);
    EXPECT_THAT(it.programs, ElementsAre()) << "after " << delay / 1ms << " ms";
  }
}

// The goose shortens the promise while it is partitioned. The other nodes still use the old, long
// promise, so they take over the virtual IP without any extra wait.
TEST(SimKeeper, does_not_renew_the_vip_under_a_promise_that_no_other_node_knows) {
  Addressed it{1, 10s};
  it.cluster.run_for(10s);
  const std::size_t goose = *it.cluster.goose();
  for (std::size_t place = 0; place < 5; ++place) {
    it.cluster.world.cut(goose, place);
    it.cluster.world.cut(place, goose);
  }
  post(it.cluster, goose, "/settings", R"({"promise_ms":100})");
  ASSERT_TRUE(it.cluster.run_until(
      [&] { return it.cluster.status(goose).lease_ms.value_or(0) <= 500; }, 10s));
  it.cluster.kill_both(goose);
  it.cluster.run_for(10s);
  EXPECT_EQ(it.most, 1);
}

// The next goose dies before it takes over the virtual IP, and the previous goose is re-elected.
// The re-elected goose's machine still has the address, but is blocking traffic to it.
TEST(SimKeeper, unblocks_the_vip_if_its_node_is_re_elected_immediately) {
  int times = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Addressed it{seed, 1s};
    it.cluster.run_for(3s);
    const std::size_t first = *it.cluster.goose();
    post(it.cluster, first, "/handover", "{}");
    for (int i = 0; i < 10000 && it.cluster.goose().value_or(first) == first; ++i) {
      it.cluster.run_for(100us);
    }
    if (it.machines > 0) continue;  // the next goose has already taken the address
    it.cluster.kill(*it.cluster.goose());
    it.cluster.run_for(50ms);
    if (it.cluster.goose() == first) ++times;
    it.cluster.run_for(3s);
    EXPECT_EQ(it.machines, 1) << "expected one machine to have the VIP in the end; seed " << seed;
    EXPECT_EQ(it.most, 1) << "expected the VIP never to be on two machines at once; seed " << seed;
  }
  EXPECT_GT(times, 0);
}

/// Feeds the program starts and exits of two machines in one cluster to a ProgramChecker.
struct Seen {
  void run(std::size_t place, SimProgram program) {
    began(place, program);
    programs.ended(place, program, 0, Instant{});
  }
  void began(std::size_t place, SimProgram program) {
    programs.began(place, program, ClusterId{1}, Instant{});
  }
  [[nodiscard]] std::string violation() const {
    return checker.violation() ? checker.violation()->invariant : "";
  }

  ClusterChecker checker;
  ProgramChecker programs{checker, 2};
};

TEST(ProgramChecker, detects_programs_running_on_two_machines_at_once) {
  Seen it;
  for (std::size_t place = 0; place < 2; ++place) it.run(place, SimProgram::on_duck);
  it.run(0, SimProgram::on_goose);
  it.began(0, SimProgram::command);
  EXPECT_EQ(it.violation(), "");
  it.began(1, SimProgram::on_goose);
  EXPECT_EQ(it.violation(), "one command");
}

TEST(ProgramChecker, detects_a_new_goose_starting_before_the_old_goose_runs_on_duck) {
  Seen it;
  for (std::size_t place = 0; place < 2; ++place) it.run(place, SimProgram::on_duck);
  it.run(0, SimProgram::on_goose);
  it.run(0, SimProgram::command);
  it.began(1, SimProgram::on_goose);
  EXPECT_EQ(it.violation(), "on-duck first");
}

TEST(ProgramChecker, detects_an_on_goose_hook_before_the_initial_on_duck_hook) {
  Seen it;
  it.began(0, SimProgram::on_goose);
  EXPECT_EQ(it.violation(), "order of hooks");
}

}  // namespace
}  // namespace duckduckgoose::sim
