#include "supervise/supervisor/supervisor.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "fake/world.hpp"

/// What a Supervisor orders, without any process. work_test.cpp has the same with a whole cluster.
namespace duckduckgoose::node {
namespace {

using namespace std::chrono_literals;

class ShiftOfGoose : public ::testing::Test {
 protected:
  static supervise::JobSettings job() {
    return {.job = {.command = {"command"},
                    .on_goose = "on-goose",
                    .on_duck = "on-duck",
                    .health = "check",
                    .containment = *os::Containment::choose(os::Level::sweep, "")}};
  }

  /// Does the step, and answers each question well until nothing more is asked.
  supervise::Supervisor::Effects step(const supervise::Supervisor::Event& event) {
    supervise::Supervisor::Effects orders = supervisor.step(at, event);
    if (orders.start) started.push_back(*orders.start);
    if (orders.ask) return step(supervise::Supervisor::Asked{true});
    if (orders.begin) return step(supervise::Supervisor::Told{true});
    if (orders.start) return step(supervise::Supervisor::Told{true, orders.start});
    if (orders.start_standby)
      return step(supervise::Supervisor::Told{true, keeper::ProgramKind::command});
    return orders;
  }
  /// The on-duck hook has succeeded, as after each start.
  void clean_up() {
    step(supervise::Supervisor::Starts{});
    step(supervise::Supervisor::Alarm::hook);
    step(keeper::LastHookBegan{});
    step(keeper::ProgramExited{.part = keeper::ProgramKind::on_duck});
    step(keeper::WorkEnded{});
    ASSERT_TRUE(supervisor.is_clean());
  }
  void get_permit() {
    at.lease = supervise::LeaseSource::WorkLease{.until = at.now + 1s};
    step(supervise::Supervisor::Look{});
  }

  fake::World world{1};
  supervise::JobSettings settings = job();
  supervise::Supervisor supervisor{&settings, {}};
  supervise::Supervisor::Moment at{.now = Instant{1h}, .promise = 1s, .is_guarded = true};
  std::vector<keeper::ProgramKind> started;
};

TEST_F(ShiftOfGoose, starts_one_part_after_the_other) {
  clean_up();
  get_permit();
  EXPECT_TRUE(started.empty()) << "the permit has to hear of it first";
  step(supervise::Supervisor::Alarm::next);
  EXPECT_THAT(started, ::testing::ElementsAre(keeper::ProgramKind::on_goose));
  step(keeper::ProgramExited{.part = keeper::ProgramKind::on_goose});
  EXPECT_THAT(started,
              ::testing::ElementsAre(keeper::ProgramKind::on_goose, keeper::ProgramKind::command,
                                     keeper::ProgramKind::health));
}

/// A node saves before it begins, which may take longer than its lease lasts.
TEST_F(ShiftOfGoose, starts_nothing_if_the_lease_has_ended_meanwhile) {
  clean_up();
  get_permit();
  ASSERT_TRUE(supervisor.step(at, supervise::Supervisor::Alarm::next).ask);
  at.now += 2s;
  const supervise::Supervisor::Effects orders =
      supervisor.step(at, supervise::Supervisor::Asked{true});
  EXPECT_FALSE(orders.begin);
  EXPECT_EQ(orders.work_ended, true);
}

TEST_F(ShiftOfGoose, starts_nothing_if_the_keeper_has_become_silent_meanwhile) {
  clean_up();
  get_permit();
  ASSERT_TRUE(supervisor.step(at, supervise::Supervisor::Alarm::next).ask);
  at.is_guarded = false;
  EXPECT_FALSE(
      supervisor.step(at, supervise::Supervisor::TakeOver{ReleaseReason::keeper_silent}).take_over);
  EXPECT_FALSE(supervisor.step(at, supervise::Supervisor::Asked{true}).begin);
}

/// The keeper had run the last hook well, but came so late with this news that the node ran it
/// again.
class LateKeeper : public ShiftOfGoose, public ::testing::WithParamInterface<bool> {};

TEST_P(LateKeeper, is_not_believed_if_the_later_hook_was_killed_or_has_failed) {
  clean_up();
  get_permit();
  step(supervise::Supervisor::Alarm::next);
  step(keeper::WorkStopping{});
  step(keeper::LastHookBegan{});
  step(supervise::Supervisor::TakeOver{ReleaseReason::keeper_silent});
  EXPECT_TRUE(step(supervise::Supervisor::AllDead{}).hook);
  const supervise::Supervisor::HookOver failed{.failure = "it failed", .was_disturbed = GetParam()};
  EXPECT_EQ(step(failed).aside_until, Instant::max());
  EXPECT_FALSE(step(supervise::Supervisor::Look{}).aside_until)
      << "a lone node would keep the permit for ever";
  step(keeper::ProgramExited{.part = keeper::ProgramKind::on_duck});
  step(keeper::WorkEnded{});
  EXPECT_FALSE(supervisor.is_clean());
  at.lease.reset();
  EXPECT_TRUE(supervisor.step(at, supervise::Supervisor::Alarm::hook).ask);
}

INSTANTIATE_TEST_SUITE_P(Hooks, LateKeeper, ::testing::Bool());

/// The command of --warm. Its machine may get the permit when the on-duck hook has succeeded.
class ShiftOfStandby : public ShiftOfGoose {
 protected:
  ShiftOfStandby() { settings.job.warm = 8s; }

  void begin_turn() {
    clean_up();
    get_permit();
    step(supervise::Supervisor::Alarm::next);
    step(keeper::ProgramExited{.part = keeper::ProgramKind::on_goose});
    ASSERT_THAT(started,
                ::testing::ElementsAre(keeper::ProgramKind::on_goose, keeper::ProgramKind::health));
  }
};

TEST_F(ShiftOfStandby, frees_the_name_when_its_command_ends_and_starts_it_after_the_turn) {
  begin_turn();
  const supervise::Supervisor::Effects ended =
      step(keeper::ProgramExited{.part = keeper::ProgramKind::command, .exit_code = 1});
  EXPECT_TRUE(ended.give_back && ended.give_back->why.empty());
  EXPECT_FALSE(supervisor.is_clean());
  EXPECT_FALSE(supervisor.step(at, supervise::Supervisor::Alarm::standby).start_standby)
      << "nobody would tell it";
  step(keeper::WorkStopping{});
  const supervise::Supervisor::Effects over = step(keeper::WorkEnded{});
  EXPECT_EQ(over.work_ended, true);
  EXPECT_EQ(over.aside_until, Instant::max()) << "the name would come back";
  at.lease.reset();
  EXPECT_TRUE(supervisor.step(at, supervise::Supervisor::Alarm::standby).start_standby);
  step(supervise::Supervisor::Told{true, keeper::ProgramKind::command});
  EXPECT_FALSE(supervisor.is_clean()) << "it has not heard that it is a standby";
  step(keeper::ProgramExited{.part = keeper::ProgramKind::on_duck});
  step(keeper::WorkEnded{});
  EXPECT_TRUE(supervisor.is_clean());
}

TEST_F(ShiftOfStandby, tries_the_on_goose_hook_again_if_no_other_machine_can) {
  clean_up();
  get_permit();
  step(supervise::Supervisor::Alarm::next);
  step(keeper::ProgramExited{.part = keeper::ProgramKind::on_goose, .exit_code = 1});
  step(supervise::Supervisor::Answered{
      .is_given = false, .reason = ReleaseReason::command_failed, .why = "x"});
  started.clear();
  step(supervise::Supervisor::Alarm::next);
  EXPECT_THAT(started, ::testing::ElementsAre(keeper::ProgramKind::on_goose));
}

TEST_F(ShiftOfStandby, kills_all_of_it_if_the_keeper_dies) {
  clean_up();
  EXPECT_FALSE(step(supervise::Supervisor::TakeOver{ReleaseReason::keeper_silent}).take_over);
  EXPECT_TRUE(step(supervise::Supervisor::TakeOver{ReleaseReason::keeper_dead}).take_over);
}

TEST_F(ShiftOfStandby, is_not_said_to_run_after_its_lease_if_it_had_none) {
  clean_up();
  const auto is_outlived = [](const supervise::Supervisor::Line& it) {
    return it.event == "outlived";
  };
  const auto ended = step(
      keeper::ProgramExited{.part = keeper::ProgramKind::command, .exit_code = 1, .at = at.now});
  EXPECT_TRUE(std::ranges::none_of(ended.lines, is_outlived));
  step(supervise::Supervisor::Alarm::standby);
  step(supervise::Supervisor::TakeOver{ReleaseReason::keeper_dead});
  EXPECT_TRUE(std::ranges::none_of(step(supervise::Supervisor::AllDead{true}).lines, is_outlived));
}

/// Whatever happens, and in whatever order: programs run only between the moment when the permit
/// hears of them and the moment when it hears that they are dead. A standby starts at other times.
TEST_F(ShiftOfGoose, starts_programs_only_while_the_permit_knows) {
  std::mt19937 random{1};
  const auto pick = [&](std::size_t most) { return random() % most; };
  const std::vector<supervise::Supervisor::Event> events{
      supervise::Supervisor::Alarm::next,
      supervise::Supervisor::Alarm::check,
      supervise::Supervisor::Alarm::end,
      supervise::Supervisor::Alarm::hook,
      supervise::Supervisor::Alarm::standby,
      supervise::Supervisor::Look{},
      supervise::Supervisor::Saves{},
      supervise::Supervisor::Starts{},
      supervise::Supervisor::TakeOver{ReleaseReason::keeper_silent},
      supervise::Supervisor::AllDead{},
      supervise::Supervisor::HookOver{},
      supervise::Supervisor::HookOver{.failure = "it failed"},
      supervise::Supervisor::Answered{.is_given = false, .why = "it fails"},
      keeper::WorkStopping{},
      keeper::LastHookBegan{},
      keeper::WorkUnkillable{},
      keeper::WorkEnded{},
      keeper::WorkEnded{false},
      keeper::ProgramExited{.part = keeper::ProgramKind::on_goose},
      keeper::ProgramExited{.part = keeper::ProgramKind::health},
      keeper::ProgramExited{.part = keeper::ProgramKind::command, .exit_code = 1},
      keeper::ProgramExited{.part = keeper::ProgramKind::on_duck, .exit_code = 1}};
  int starts = 0;
  for (int round = 0; round < 4000; ++round) {
    if (round == 2000) settings.job.warm = 8s;
    supervise::Supervisor it{&settings, {}};
    bool is_known = false;
    std::vector<supervise::Supervisor::Event> next{supervise::Supervisor::Starts{}};
    for (int steps = 0; steps < 200; ++steps) {
      if (next.empty()) {
        at.now += std::chrono::milliseconds{pick(300)};
        at.is_guarded = pick(8) > 0;
        if (pick(4) == 0) at.lease.reset();
        if (pick(2) == 0) at.lease = supervise::LeaseSource::WorkLease{.until = at.now + 1s};
        next.push_back(events[pick(events.size())]);
      }
      const supervise::Supervisor::Event event = next.front();
      next.erase(next.begin());
      const supervise::Supervisor::Effects orders = it.step(at, event);
      if (orders.ask && orders.ask->needs_lease) is_known = true;
      if (orders.start) {
        ASSERT_TRUE(is_known) << "round " << round << ", step " << steps;
        ++starts;
      }
      ASSERT_FALSE(is_known && orders.start_standby) << "round " << round << ", step " << steps;
      if (orders.start_standby)
        next.emplace_back(supervise::Supervisor::Told{pick(8) > 0, keeper::ProgramKind::command});
      if (orders.work_ended) is_known = false;
      if (orders.ask) next.emplace_back(supervise::Supervisor::Asked{pick(8) > 0});
      if (orders.begin) next.emplace_back(supervise::Supervisor::Told{pick(8) > 0});
      if (orders.start) next.emplace_back(supervise::Supervisor::Told{pick(8) > 0, orders.start});
    }
  }
  EXPECT_GT(starts, 100);
}

}  // namespace
}  // namespace duckduckgoose::node
