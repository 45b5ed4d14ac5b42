#include <gtest/gtest.h>

#include <map>
#include <set>

#include "cluster/name_checker.hpp"
#include "machine.hpp"

/// Rule N16 with complete nodes and runners: a machine resumes from a pause that stopped its clock.
namespace duckduckgoose::runner::testing {
namespace {

enum class Holder { duck, goose, observer };

/// Three voters and an observer, each with a runner for `web`. The service has a virtual IP, and
/// its command ignores SIGTERM.
struct PausableCluster {
  explicit PausableCluster(Holder role, std::uint64_t seed = 1,
                           const std::function<void(supervise::WorkloadSettings&)>& adapt = {})
      : cluster{seed} {
    watch_holder();
    node::Settings settings = voter_settings();
    for (int i = 0; i < 3; ++i) cluster.start(cluster.add(settings));
    settings.expect = {};
    settings.observer = true;
    cluster.start(cluster.add(settings));
    cluster.run_for(3s);
    const std::size_t goose = cluster.goose().value();
    holder = role == Holder::observer ? 3 : role == Holder::goose ? goose : (goose + 1) % 3;
    for (std::size_t i = 0; i < 4; ++i) {
      sim::SimCluster::Runner& runner = cluster.add_runner((holder + i) % 4, "web");
      runner.settings.workload->programs.addresses = {
          {.text = "10.0.9.9", .interface = "eth1", .is_guarded = true}};
      if (adapt) adapt(*runner.settings.workload);
      runner.start();
      if (i == 0) active = &runner;
      cluster.run_for(i == 0 ? 15s : 1s + seed * 17ms);
    }
    EXPECT_TRUE(running.contains("web"));
  }

  void watch_holder() {
    cluster.world.programs.behaviour = [this](const fake::Program& it) {
      if (it.what.argv.back().starts_with("on-")) return fake::Behaviour{.runs_for = hook_time};
      return fake::Behaviour{.stops_after = std::nullopt};
    };
    cluster.on_program = [this](const fake::Program& it) {
      const std::string& name = it.what.argv.back();
      if (name == "web" && !it.exit_code)
        starts.push_back({it.machine, sim::token_of(it), cluster.world.now()});
      if (name == "web" && it.exit_code) ++exits;
      if (it.machine != holder) return;
      if (!it.exit_code) running.insert(name);
      if (it.exit_code) running.erase(name);
      if (it.exit_code) ended_at[name] = cluster.world.now();
    };
    cluster.world.addresses.on_change = [this](std::size_t machine, bool is_here) {
      if (machine == holder && !is_here) ended_at["vip"] = cluster.world.now();
    };
  }

  void start_job(const std::string& service) {
    sim::SimCluster::Runner& job = cluster.add_runner(holder, "dump");
    job.settings.workload->on_exit = supervise::OnExit::stop;
    job.settings.workload->programs.is_foreground = true;
    job.settings.schedule = {.period = 1h,
                             .invocation = 1,
                             .warn = job.on_line,
                             .inform = job.on_line,
                             .service = service};
    job.start();
    EXPECT_TRUE(cluster.run_until([this] { return running.contains("dump"); }, 10s));
  }

  /// Runs for a while, and returns how long `program` kept running on the old holder.
  Duration time_until_end_of(const std::string& program) {
    ended_at.clear();
    const Instant began = cluster.world.now();
    cluster.run_for(10s);
    return ended_at.at(program) - began;
  }

  /// Pauses the holder until the service has moved. The goose loses power `early` before the holder
  /// resumes. Returns the goose's place.
  std::size_t pause_and_lose_the_goose(Duration early) {
    const std::size_t goose = cluster.goose().value();
    cluster.world.call_at(cluster.world.now() + 10s - early, 0,
                          [this, goose] { cluster.cut_power(goose); });
    cluster.pause(holder, 10s);
    return goose;
  }

  struct Start {
    std::size_t machine = 0;
    Token token{};
    Instant at{};
  };
  std::vector<Start> starts;  ///< Every start of `web`, on any machine.
  std::size_t exits = 0;      ///< How often `web` has exited, on any machine.
  std::size_t holder = 0;
  sim::SimCluster::Runner* active = nullptr;  ///< The holder's runner.
  Duration hook_time = 1ms;
  std::set<std::string> running;            ///< The holder's programs.
  std::map<std::string, Instant> ended_at;  ///< When each last exited, or "vip" was last removed.
  sim::SimCluster cluster;
};

void add_delay_and_hook(supervise::WorkloadSettings& workload) {
  workload.takeover_delay = 5s;
  workload.programs.on_duck = "on-duck";
}

TEST(ResumedMachine, drops_the_vip_and_then_gives_the_command_its_grace_period) {
  for (const Holder role : {Holder::duck, Holder::goose, Holder::observer}) {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
      SCOPED_TRACE(std::to_string(std::to_underlying(role)) + ", seed " + std::to_string(seed));
      PausableCluster it{role, seed};
      it.cluster.pause(it.holder, seed % 2 == 0 ? 4s : 60s);
      EXPECT_LT(it.time_until_end_of("web") / 1ms, 800);
      EXPECT_NEAR(double((it.ended_at.at("web") - it.ended_at.at("vip")) / 1ms), 250, 2);
    }
  }
}

TEST(ResumedMachine, ignores_the_takeover_delay_but_runs_the_on_duck_hook) {
  PausableCluster it{Holder::duck, 1, add_delay_and_hook};
  it.cluster.pause(it.holder, 10s);
  EXPECT_LT(it.time_until_end_of("web"), 800ms);
  EXPECT_GT(it.ended_at.at("web") - it.ended_at.at("vip"), 120ms)
      << "expected the command to get half of the 250 ms grace period after the VIP was removed";
  EXPECT_GT(it.ended_at.at("on-duck"), it.ended_at.at("web"));
}

TEST(ResumedMachine, cuts_a_planned_stop_short) {
  PausableCluster it{Holder::duck};
  it.active->keeper->take_signal(SIGTERM);
  it.cluster.run_for(1s);
  it.cluster.pause(it.holder, 10s);
  EXPECT_LT(it.time_until_end_of("web"), 800ms);
}

TEST(ResumedMachine, kills_a_warm_command_whose_hook_is_still_running) {
  PausableCluster it{Holder::duck, 1, [](supervise::WorkloadSettings& workload) {
                       add_delay_and_hook(workload);
                       workload.programs.on_goose = "on-goose";
                       workload.programs.warm_stop_timeout = 8s;
                     }};
  it.hook_time = 7s;
  it.active->keeper->take_signal(SIGTERM);
  it.cluster.run_for(1s);
  it.cluster.pause(it.holder, 10s);
  EXPECT_LT(it.time_until_end_of("web"), 800ms);
}

TEST(ResumedMachine, cuts_the_takeover_delay_short_if_the_proof_arrives_after_the_lease) {
  PausableCluster it{Holder::duck, 1, add_delay_and_hook};
  for (std::size_t other = 0; other < 4; ++other) it.cluster.world.cut(other, it.holder);
  it.cluster.pause(it.holder, 10s);
  it.cluster.run_for(2500ms);
  it.cluster.world.heal_all();
  EXPECT_LT(it.time_until_end_of("web"), 1s);
}

TEST(ResumedMachine, stops_a_job_that_holds_the_service) {
  PausableCluster it{Holder::duck};
  it.start_job("web");
  it.cluster.pause(it.holder, 10s);
  EXPECT_LT(it.time_until_end_of("web"), 800ms);
  EXPECT_LT(it.ended_at.at("dump"), it.ended_at.at("web") + 70ms);
}

TEST(ResumedMachine, keeps_its_service_after_a_short_pause) {
  PausableCluster it{Holder::duck};
  it.cluster.pause(it.holder, 1s);
  it.cluster.run_for(10s);
  EXPECT_FALSE(it.ended_at.contains("web"));
}

/// Returns true if the later holder survived the loss of the goose and kept the service.
bool check_that_the_old_turn_ends(std::uint64_t seed, Duration early, bool has_delay) {
  SCOPED_TRACE("seed " + std::to_string(seed) + ", goose lost " + std::to_string(early / 1ms) +
               " ms before the end of the pause" + (has_delay ? ", with a takeover delay" : ""));
  PausableCluster it{Holder::duck, seed, has_delay ? add_delay_and_hook : nullptr};
  const std::size_t goose = it.pause_and_lose_the_goose(early);
  EXPECT_EQ(it.starts.size(), 2U) << "expected the service to move during the pause";
  const Instant resumed_at = it.cluster.world.now();
  it.cluster.run_for(20s);
  EXPECT_EQ(it.starts.size(), it.exits + 1) << "expected exactly one running command";
  EXPECT_TRUE(std::ranges::is_sorted(it.starts, {}, &PausableCluster::Start::token));
  if (!it.ended_at.contains("web")) {
    ADD_FAILURE() << "the resumed machine still runs its old turn";
    return false;
  }
  EXPECT_LT(it.ended_at.at("web") - resumed_at, 2s);
  if (it.starts.size() == 2) return true;
  EXPECT_GT(it.starts.at(2).at, it.ended_at.at("web"));
  EXPECT_TRUE(it.starts.at(1).machine == goose || early > 1s)
      << "expected a later holder that is still running to keep the service";
  return false;
}

TEST(ResumedMachine, cannot_reclaim_its_old_turn_from_a_new_goose) {
  std::set<bool> outcomes;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    for (const Duration early : {100ms, 2500ms})
      outcomes.insert(check_that_the_old_turn_ends(seed, early, seed % 3 == 0));
  }
  EXPECT_EQ(outcomes.size(), 2U) << "expected runs with and without a surviving later holder";
}

TEST(SupersededRunner, runs_its_next_turn_normally_and_can_be_superseded_again) {
  Machine it{[](auto& workload) {
    workload.programs.on_duck = "on-duck";
    workload.programs.addresses = {{.text = "10.0.9.9", .interface = "eth1", .is_guarded = true}};
  }};
  it.behaviours["command"].stops_after.reset();
  for (const std::uint64_t token : {7U, 9U}) {
    it.give(token);
    it.until_runs();
    it.run_for(10s);
    EXPECT_EQ(it.programs.back(), "command starts");
    EXPECT_TRUE(it.world.addresses.is_set(0, "10.0.9.9"));
    it.say("{\"type\":\"answer\",\"number\":0,\"superseded\":true}\n");
    EXPECT_LT(it.until_said("waits " + std::to_string(token)), 500ms);
    EXPECT_EQ(it.variables["CAUSE"], "another machine has already taken over mail");
  }
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
