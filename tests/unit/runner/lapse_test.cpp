#include "disturbed_cluster.hpp"

/// What happens after a disturbance that is too long to ride out (rules N9 and N17).
namespace duckduckgoose::runner::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<wire::Lapse> lapses_of(DisturbedCluster& it) {
  return wire::parse_status(it.get(it.holder, "/status?figures"))
      .value()
      .diagnostics.value()
      .lapses;
}

TEST(LapsedService, stops_cleanly_under_a_renewed_lease_and_restarts_in_place) {
  DisturbedCluster it{{.adapt = [](auto& workload) { workload.programs.on_duck = "on-duck"; }}};
  it.freeze_holder(1660ms);
  it.cluster.run_for(1s);
  EXPECT_FALSE(it.was_killed);
  EXPECT_THAT(it.starts, ElementsAre(it.holder));
  EXPECT_EQ(it.causes["on-duck"], "DUCK_CAUSE=the lease on web was not renewed in time");
  EXPECT_EQ(it.causes["web"], "DUCK_CAUSE=the previous lease on web was not renewed in time");
  EXPECT_THAT(it.get(it.holder, "/metrics"), HasSubstr("name_lapses_total{name=\"web\"} 1\n"));
}

TEST(LapsedService, is_killed_after_its_stop_timeout_even_under_a_renewed_lease) {
  DisturbedCluster it{{.adapt = [](auto& workload) { workload.stop_timeout = 400ms; }}};
  it.freeze_holder(1660ms);
  it.cluster.run_for(1s);
  EXPECT_TRUE(it.was_killed);
}

TEST(LapsedService, returns_within_half_a_second_after_a_long_outage) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    DisturbedCluster it{{.role = DisturbedCluster::Holder(seed % 3), .seed = seed}};
    if (seed % 4 == 1) it.cluster.world.addresses.links_down = {0, 1, 2, 3};
    it.cut_all(seed % 2 == 0 ? 3s : 20s);
    it.cluster.world.addresses.links_down.clear();
    it.cluster.run_for(500ms);
    EXPECT_THAT(it.starts, ElementsAre(it.holder));
    EXPECT_FALSE(it.has_overlapped);
  }
}

TEST(LapsedService, still_waits_out_its_takeover_delay) {
  DisturbedCluster it{{.adapt = [](auto& workload) { workload.takeover_delay = 5s; }}};
  it.cut_all(4s);
  it.cluster.run_for(6900ms);
  EXPECT_THAT(it.starts, IsEmpty());
  it.cluster.run_for(1s);
  EXPECT_THAT(it.starts, ElementsAre(it.holder));
}

TEST(LapsedService, is_not_taken_back_from_a_later_holder_that_reconnects_late) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    DisturbedCluster it{{.seed = seed}};
    it.isolate(it.holder);
    it.cluster.run_for(5s);
    const std::size_t later = it.starts.at(0);
    it.cut_all(5s);
    it.isolate(later);
    it.cluster.run_for(1s);
    it.cluster.world.heal_all();
    it.cluster.run_for(5s);
    EXPECT_THAT(it.starts, ElementsAre(later, later));
  }
}

// The holder's link to its elector stays up, so it has not fetched the turn that it missed.
TEST(LapsedService, is_not_taken_back_by_a_new_goose_that_was_cut_off_only_from_the_old_one) {
  DisturbedCluster it{{}};
  const std::size_t elector = 3 - it.goose - it.holder;
  const std::size_t observer = 3;
  fake::ask({.from = elector,
             .to = elector,
             .port = 4001,
             .method = net::Method::post,
             .target = "/cordon",
             .body = R"({"node":")" + it.cluster.status(elector).address + "\"}"},
            20s, [](const auto& /*response*/) {});
  it.cluster.run_for(2s);
  it.cluster.world.cut(it.holder, it.goose);
  it.cluster.world.cut(it.goose, it.holder);
  it.cluster.run_for(5s);
  it.isolate(it.goose);
  it.cluster.run_for(8s);
  ASSERT_EQ(it.cluster.goose(), it.holder);
  EXPECT_THAT(it.starts, ElementsAre(it.goose, observer));
}

TEST(LapsedService, moves_at_the_third_lapse_in_ten_minutes) {
  DisturbedCluster it{{}};
  for (const Duration calm : {601s, 5s, 5s, 5s}) {
    it.freeze_holder(1660ms);
    it.cluster.run_for(calm);
  }
  EXPECT_THAT(it.starts, ElementsAre(it.holder, it.holder, it.holder, ::testing::Ne(it.holder)));
  EXPECT_THAT(it.get(it.goose, "/names/web/history?limit=1"), HasSubstr("was not renewed in time"));
  EXPECT_THAT(it.get(it.holder, "/metrics"), HasSubstr("name_lapses_total{name=\"web\"} 4\n"));
}

TEST(Lapse, is_the_cause_of_an_early_return_in_the_history) {
  DisturbedCluster it{{}};
  it.cut_all(4s);
  it.cluster.run_for(3s);
  EXPECT_THAT(
      it.get(it.holder, "/names/web/history?limit=1"),
      HasSubstr("its lease was not renewed in time on 10.0.0." + std::to_string(it.holder + 1)));
}

TEST(Lapse, has_only_an_estimate_of_the_downtime_in_the_history) {
  DisturbedCluster it{{.role = DisturbedCluster::Holder::goose}};
  it.cut_all(4s);
  it.cluster.run_for(3s);
  EXPECT_THAT(it.get(it.holder, "/names/web/history?limit=1"), HasSubstr(R"("about":["gap_ms"])"));
}

TEST(Lapse, comes_with_the_election_timeout_that_would_have_prevented_it) {
  for (const auto disturb : {&DisturbedCluster::cut_holder, &DisturbedCluster::cut_all,
                             &DisturbedCluster::freeze_holder, &DisturbedCluster::pause_holder}) {
    for (const Duration length : {4s, 10s}) {
      DisturbedCluster it{{}};
      (it.*disturb)(length);
      it.cluster.run_for(3s);
      const wire::Lapse lapse = lapses_of(it).at(0);
      EXPECT_NEAR(double(lapse.gap_ms.value_or(0)), double(length / 1ms), 500);
      EXPECT_EQ(lapse.needed_promise_ms.value_or(0), length == 4s ? 3000U : 0U);
    }
  }
}

TEST(Lapse, needs_a_longer_timeout_if_the_disks_are_slow) {
  DisturbedCluster it{{}};
  it.cluster.world.faults.save_time = 400ms;
  it.cluster.pause(it.goose, 10s);
  EXPECT_EQ(lapses_of(it).at(0).needed_promise_ms, 4000U);
}

TEST(Lapse, does_not_mistake_a_frozen_file_system_for_a_slow_disk) {
  DisturbedCluster it{{.role = DisturbedCluster::Holder::goose}};
  it.freeze_holder(1500ms);
  const Duration usual = std::exchange(it.cluster.world.faults.save_time, 5s);
  it.cluster.run_for(300ms);
  it.cluster.world.faults.save_time = usual;
  it.cluster.run_for(10s);
  EXPECT_EQ(lapses_of(it).at(0).needed_promise_ms, 5000U);
}

TEST(Lapse, is_reported_even_if_the_on_duck_hook_is_killed_after_a_freeze) {
  DisturbedCluster it{{.adapt = [](auto& workload) { workload.programs.on_duck = "on-duck"; }}};
  it.cluster.world.programs.behaviour = [](const fake::Program& /*program*/) {
    return fake::Behaviour{.runs_for = 1ms, .exit_code = 128 + SIGKILL};
  };
  it.freeze_holder(4s);
  it.cluster.run_for(1s);
  EXPECT_EQ(lapses_of(it).size(), 1U);
}

TEST(Lapse, is_reported_once_for_a_day_even_if_the_node_restarts) {
  DisturbedCluster it{{}};
  it.cut_holder(4s);
  it.cluster.run_for(5s);
  const wire::Lapse lapse = lapses_of(it).at(0);
  it.cluster.kill(it.holder);
  it.cluster.start(it.holder);
  it.cluster.run_for(5s);
  it.cluster.world.machine(it.holder).set_ahead = 23h;
  EXPECT_THAT(lapses_of(it), ElementsAre(lapse));
  it.cluster.world.machine(it.holder).set_ahead = 24h;
  EXPECT_THAT(lapses_of(it), IsEmpty());
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
