#include <algorithm>

#include "checked_service.hpp"

/// A command that keeps crashing between 10 s and 2 min after its start.
namespace duckduckgoose::runner::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

/// One runner, whose command crashes 20 s after each start.
struct LateCrashReport : ::testing::Test {
  static constexpr auto trouble =
      "the program keeps crashing (its command failed with exit code 3 after 20 s)";

  LateCrashReport() {
    it.behaviours["command"] = {.runs_for = 20s, .exit_code = 3};
    it.give(7);
  }
  void until_start(int count) {
    it.until([&] { return std::ranges::count(it.programs, "command starts") == count; });
    it.run_for(100ms);
  }

  Machine it{[](auto& workload) { workload.programs.health_check = "check"; }};
};

TEST_F(LateCrashReport, begins_at_the_second_crash_and_lasts_until_a_run_of_2_min) {
  until_start(2);
  EXPECT_EQ(it.report.trouble, "");
  it.behaviours["command"] = {};
  until_start(3);
  it.run_for(119s);
  EXPECT_EQ(it.report.state, names::ServiceState::running);
  EXPECT_EQ(it.report.trouble, trouble);
  it.run_for(5s);
  EXPECT_EQ(it.report.trouble, "");
}

TEST_F(LateCrashReport, is_not_hidden_by_a_slow_start) {
  until_start(2);
  it.run_for(19s);
  it.behaviours["check"] = {.runs_for = 1ms, .exit_code = 1};
  until_start(3);
  EXPECT_EQ(it.report.state, names::ServiceState::starting);
  EXPECT_EQ(it.report.why, trouble);
}

TEST_F(LateCrashReport, becomes_a_note_and_a_lower_rank_for_10_min_after_the_move) {
  it.until_said("leaves 7");
  it.revoke();
  it.run_for(1s);
  EXPECT_EQ(it.report.state, names::ServiceState::waiting);
  EXPECT_EQ(it.report.trouble, "");
  EXPECT_FALSE(it.last_request.last_resort);
  it.run_for(598s);
  EXPECT_THAT(it.report.why, HasSubstr("kept crashing (its command failed with exit code 3 after"));
  EXPECT_TRUE(it.last_request.failed);
  it.run_for(2s);
  EXPECT_EQ(it.report.why, "");
  EXPECT_FALSE(it.last_request.failed);
}

/// The parameter is true for runners with an external store.
struct LateCrashes : ::testing::TestWithParam<bool> {
  /// Starts the service on machine 0. On a machine in `crashing`, it crashes after 11 s.
  void begin(std::size_t machines) {
    service.emplace(CheckedService::Options{
        .machines = machines, .has_store = GetParam(), .adapt = [](Settings& it) {
          if (it.external_store) it.external_store->probe_port = 4001;
        }});
    auto& behaviour = service->cluster.world.programs.behaviour;
    behaviour = [this, usual = behaviour](const fake::Program& it) {
      service->command = {};
      if (crashing.contains(it.machine)) service->command = {.runs_for = 11s, .exit_code = 1};
      return usual(it);
    };
    service->cluster.run_for(2min);
    service->cluster.world.programs.signal(service->command_pid, SIGKILL);
  }
  /// The machines that have run the service, in order.
  [[nodiscard]] CheckedService::Machines turns() const {
    CheckedService::Machines all = service->starts;
    all.erase(std::ranges::unique(all).begin(), all.end());
    return all;
  }
  void until_starts(std::size_t count) {
    ASSERT_TRUE(service->cluster.run_until([&] { return service->starts.size() == count; }, 2min));
  }
  net::Response get(const std::string& target) {
    std::optional<net::Response> response;
    fake::ask({0, 0, 4001, net::Method::get, target}, 1s, [&](const auto& it) { response = it; });
    service->cluster.run_for(1s);
    return response.value();
  }

  std::set<std::size_t> crashing{0};
  std::optional<CheckedService> service;
};

TEST_P(LateCrashes, move_the_service_at_the_third) {
  begin(2);
  service->cluster.run_for(45s);
  EXPECT_THAT(service->starts, ElementsAre(0, 0, 0, 1));
  EXPECT_THAT(service->log, HasSubstr("handing over to another machine, because the program kept"));
  EXPECT_THAT(service->log, Not(HasSubstr("for 1 min")));
  EXPECT_EQ(get("/healthz").status, 200U);
}

TEST_P(LateCrashes, raise_the_alert_but_leave_the_probes_alone) {
  begin(1);
  until_starts(4);
  service->cluster.run_for(1s);
  const std::string metrics = get("/metrics").body;
  EXPECT_THAT(metrics, HasSubstr(R"(name_healthy{name="web"} 0)"));
  EXPECT_THAT(metrics, HasSubstr(R"(name_running{name="web"} 1)"));
  const std::string for_balancers = GetParam() ? "/names/web/goose" : "/names/web/running";
  for (const std::string& target : std::vector<std::string>{"/healthz", "/readyz", for_balancers})
    EXPECT_EQ(get(target).status, 200U) << target;
}

TEST_P(LateCrashes, never_stop_a_running_program_for_a_spare_that_comes_later) {
  begin(1);
  until_starts(3);
  crashing.clear();
  until_starts(4);
  service->start_runner(1, {.has_store = GetParam()});
  service->cluster.run_for(5min);
  EXPECT_THAT(service->starts, ElementsAre(0, 0, 0, 0));
}

TEST_P(LateCrashes, settle_during_a_shared_outage) {
  crashing = {0, 1, 2};
  begin(3);
  service->cluster.run_for(15min);
  // A store cannot choose the spare that has waited longest, so the second round can take longer.
  EXPECT_LE(turns().size(), 1U + 3U + (GetParam() ? 4U : 3U));
  crashing.clear();
  service->cluster.run_for(30s);
  const std::size_t starts = service->starts.size();
  EXPECT_FALSE(service->command.runs_for) << "expected a start since the end of the outage";
  service->cluster.run_for(15min);
  EXPECT_EQ(service->starts.size(), starts);
}

TEST_P(LateCrashes, do_not_delay_the_return_if_the_spare_fails) {
  begin(2);
  until_starts(4);
  service->runners.back()->keeper->take_signal(SIGTERM);
  service->cluster.run_for(5s);
  EXPECT_THAT(turns(), ElementsAre(0, 1, 0));
}

TEST_P(LateCrashes, move_a_service_that_has_returned_to_a_spare_on_which_it_has_not_failed) {
  begin(2);
  until_starts(4);
  service->runners.back()->keeper->take_signal(SIGTERM);
  until_starts(5);
  service->start_runner(2, {.has_store = GetParam()});
  service->cluster.run_for(1min);
  EXPECT_THAT(service->starts, ElementsAre(0, 0, 0, 1, 0, 0, 0, 2));
}

TEST_P(LateCrashes, leave_a_service_that_has_returned_if_it_has_failed_on_the_spare_too) {
  crashing = {0, 1};
  begin(2);
  service->cluster.run_for(9min);
  EXPECT_THAT(turns(), ElementsAre(0, 1, 0));
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutStore, LateCrashes, ::testing::Bool());

struct LateCrashHistory : LateCrashes {
  std::string last_turn() {
    service->cluster.run_for(5s);
    return get("/names/web/history?limit=1").body;
  }
};

TEST_P(LateCrashHistory, gives_the_machine_and_the_exit_as_the_cause_of_the_move) {
  begin(2);
  until_starts(4);
  EXPECT_THAT(last_turn(), HasSubstr(":4001, which had reported: the program keeps crashing (its "
                                     "command failed with exit code 1"));
}

TEST_P(LateCrashHistory, does_not_blame_a_planned_stop_on_a_failure_that_is_over) {
  crashing.clear();
  begin(2);
  service->cluster.run_for(15s);
  service->runners.front()->keeper->take_signal(SIGTERM);
  until_starts(2);
  const std::string turn = last_turn();
  EXPECT_THAT(turn, ::testing::ContainsRegex("the service stopped on [^,]*:4001\""));
}

INSTANTIATE_TEST_SUITE_P(WithNodes, LateCrashHistory, ::testing::Values(false));

}  // namespace
}  // namespace duckduckgoose::runner::testing
