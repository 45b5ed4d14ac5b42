#include "checked_service.hpp"

/// Both checks test something that the machines share, such as a gateway.
namespace duckduckgoose::runner::testing {
namespace {

/// The dependency fails and recovers on all machines at the same time, 50 times in all.
void expect_no_move_in_outages(CheckedService::Options options, Duration shortest) {
  for (options.seed = 1; options.seed <= 5; ++options.seed) {
    options.machines = 2 + options.seed % 2;
    CheckedService it{options};
    it.check_time_max = options.seed <= 2 ? 1ms : 1900ms;
    for (int outage = 0; outage < 10; ++outage) {
      it.run_with_broken({0, 1, 2}, shortest + it.cluster.world.prng.up_to(10s));
      it.run_with_broken({}, 9s);
    }
    EXPECT_THAT(it.starts, ::testing::IsEmpty()) << "seed " << options.seed;
  }
}

/// Ends an outage everywhere but on the active machine, and waits until the spare has noticed.
void repair_only_the_spare(CheckedService& it) {
  it.run_with_broken({0, 1}, 12s);
  it.broken = {0};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.notifications[1].size() > 1; }, 3s));
}

TEST(SharedDependency, returns_without_moving_the_service) { expect_no_move_in_outages({}, 1s); }

TEST(SharedDependency, returns_without_a_move_even_if_an_offer_outlasts_several_checks) {
  expect_no_move_in_outages({.promise = 5s}, 1s);
  CheckedService it{{.promise = 5s, .adapt = [](Settings& settings) {
                       settings.workload->health_interval = settings.ready->interval = 200ms;
                       settings.workload->health_timeout = settings.ready->timeout = 200ms;
                     }}};
  it.run_with_broken({0, 1}, 1s);
  it.run_with_broken({}, 9s);
  EXPECT_THAT(it.starts, ::testing::IsEmpty());
  EXPECT_EQ(it.notifications[0], (CheckedService::States{"failed", "running"}));
}

TEST(SharedDependency, returns_without_moving_a_service_that_uses_a_store) {
  expect_no_move_in_outages({.has_store = true}, 10s);
}

TEST(SharedDependency, holder_that_stays_broken_loses_the_service_after_one_wait) {
  for (const bool has_store : {false, true}) {
    CheckedService it{{.has_store = has_store}};
    repair_only_the_spare(it);
    EXPECT_FALSE(it.moves_within(3900ms));
    EXPECT_TRUE(it.moves_within(500ms));
  }
}

TEST(SharedDependency, spare_does_not_wait_if_the_holder_dies) {
  for (const bool has_store : {false, true}) {
    CheckedService it{{.has_store = has_store}};
    repair_only_the_spare(it);
    it.runners[0]->kill();
    EXPECT_TRUE(it.moves_within(500ms));
  }
}

TEST(SharedDependency, spare_does_not_wait_if_no_spare_is_expected) {
  CheckedService it{{.adapt = [](Settings& settings) { settings.expects_spare = false; }}};
  repair_only_the_spare(it);
  EXPECT_TRUE(it.moves_within(500ms));
}

TEST(SharedDependency, spare_does_not_make_an_operator_wait) {
  for (const std::string target : {"/names/web/handover", "/cordon"}) {
    for (const bool is_holder_broken : {false, true}) {
      CheckedService it{{}};
      if (is_holder_broken) {
        repair_only_the_spare(it);
      } else {
        it.run_with_broken({1}, 12s);
        it.run_with_broken({}, 2100ms);
      }
      CheckedService::post(target);
      EXPECT_TRUE(it.moves_within(1s)) << target;
    }
  }
}

TEST(SharedDependency, spare_with_a_store_does_not_delay_a_handover_from_a_healthy_machine) {
  CheckedService it{{.has_store = true}};
  it.run_with_broken({1}, 12s);
  it.run_with_broken({}, 2100ms);
  elector::LeaseRecord record = elector::parse_record(it.store.text()).value();
  record.handover_to = elector::any_machine;
  ++record.nonce;
  it.store.overwrite(to_text(record));
  EXPECT_TRUE(it.moves_within(1s));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
