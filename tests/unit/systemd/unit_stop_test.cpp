#include "systemd/unit_stop.hpp"

#include <gtest/gtest.h>

#include <bit>
#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "systemd/unit_group.hpp"

namespace duckduckgoose::systemd {
namespace {

using namespace std::chrono_literals;
using enum UnitPhase;
using Method = StopPlan::Method;
using Record = OneshotState;

constexpr Instant at(int second) { return Instant{std::chrono::seconds{second}}; }

constexpr StopPlan oneshot{.method = Method::graceful_oneshot,
                           .start_wait_max = 5s,
                           .hurry_at = at(10),
                           .kill_leftovers_at = at(20),
                           .kill_at = at(30)};
constexpr StopPlan killing{.method = Method::kill, .can_repeat_cleanup = true};

UnitReport with_record(UnitReport report, Record oneshot_state) {
  report.prior_oneshot_state = report.oneshot_state = oneshot_state;
  return report;
}
UnitReport busy(UnitPhase phase) { return {.phase = phase, .has_processes = true}; }

enum class Verdict { open, confirmed, unconfirmed };
Verdict verdict_of(const UnitStop& stop) {
  if (!stop.is_over()) return Verdict::open;
  return stop.is_confirmed() ? Verdict::confirmed : Verdict::unconfirmed;
}

struct Row {
  int second = 0;
  std::optional<UnitReport> report;
  UnitJob job = UnitJob::none;
  CgroupAction cgroup_action = CgroupAction::none;
  Verdict verdict = Verdict::open;
};

void expect_steps(const StopPlan& plan, const std::vector<Row>& rows) {
  UnitStop stop{plan};
  for (const Row& row : rows) {
    SCOPED_TRACE("row " + std::to_string(&row - rows.data()));
    const StopEffects effects = stop.step(at(row.second), row.report);
    EXPECT_EQ(effects.job, row.job);
    EXPECT_EQ(effects.cgroup_action, row.cgroup_action);
    ASSERT_EQ(verdict_of(stop), row.verdict);
  }
}

TEST(UnitStop, waits_for_a_oneshot_unit_to_finish_starting_or_reloading) {
  expect_steps(oneshot,
               {{19, busy(checking)},
                {40, busy(starting)},
                {40, busy(reloading)},
                {40, {{.phase = active, .start_elapsed = 4s}}},
                {40, {{.phase = active, .start_elapsed = 5s}}, UnitJob::stop_unless_starting}});
}

TEST(UnitStop, is_confirmed_for_a_oneshot_unit_only_if_its_recorded_state_is_stopped) {
  for (const UnitPhase phase : {inactive, failed}) {
    for (const Record record : {Record::stopped, Record::started, Record::in_doubt}) {
      const Verdict verdict = record == Record::stopped ? Verdict::confirmed : Verdict::unconfirmed;
      expect_steps(oneshot,
                   {{.report = with_record({.phase = phase}, record), .verdict = verdict}});
    }
  }
}

TEST(UnitStop, stays_undecided_if_the_recorded_oneshot_state_has_just_changed) {
  expect_steps(oneshot,
               {{0, {{.prior_oneshot_state = Record::stopped, .oneshot_state = Record::started}}}});
}

TEST(UnitStop, kills_leftover_processes_at_the_deadline_for_each_stop_phase) {
  expect_steps(oneshot, {{19, busy(terminating)},
                         {19, busy(inactive)},
                         {19, busy(cleaning_up)},
                         {20, busy(terminating), {}, CgroupAction::kill},
                         {20, busy(inactive), {}, CgroupAction::kill},
                         {20, busy(cleaning_up), {}, CgroupAction::kill_leftovers},
                         {29, busy(stopping)},
                         {30, busy(stopping), {}, CgroupAction::kill_leftovers},
                         {30, UnitReport{}, {}, {}, Verdict::confirmed}});
}

TEST(UnitStop, kills_leftover_processes_even_while_a_start_job_is_queued) {
  const auto queued = [](UnitPhase phase) {
    return UnitReport{.phase = phase, .has_job = true, .has_processes = true};
  };
  expect_steps(oneshot, {{19, queued(checking)},
                         {20, queued(checking), {}, CgroupAction::kill_leftovers},
                         {20, queued(inactive), {}, CgroupAction::kill_leftovers},
                         {20, queued(failed), {}, CgroupAction::kill_leftovers},
                         {20, queued(starting)}});
}

TEST(UnitStop, stops_waiting_for_dependent_units_after_a_deadline) {
  const UnitReport held_up{.phase = active, .has_job = true};
  expect_steps(oneshot, {{0, busy(active), UnitJob::stop_unless_starting},
                         {9, held_up},
                         {10, held_up, UnitJob::stop_now}});
  expect_steps(oneshot, {{10, busy(active), UnitJob::stop_unless_starting},
                         {10, busy(active), UnitJob::stop_now}});
}

TEST(UnitStop, still_requests_a_stop_job_when_it_times_out_unconfirmed) {
  StopPlan plan = oneshot;
  plan.give_up_at = at(30);
  const Row gives_up{30, {}, UnitJob::stop_unless_starting, {}, Verdict::unconfirmed};
  expect_steps(plan, {gives_up});
  expect_steps(plan,
               {{29, busy(starting)}, {30, busy(starting), gives_up.job, {}, gives_up.verdict}});
  expect_steps(oneshot, {{.report = {}, .verdict = Verdict::unconfirmed}});
}

TEST(UnitStop, ends_a_pause_early_at_the_next_deadline) {
  const UnitStop stop{oneshot};
  EXPECT_EQ(stop.wake_at(at(5), 2s), at(7));
  EXPECT_EQ(stop.wake_at(at(9), 2s), at(10));
  EXPECT_EQ(stop.wake_at(at(10), 2s), at(12));
  EXPECT_EQ(stop.wake_at(at(29), 2s), at(30));
}

TEST(UnitStop, is_requested_again_if_a_start_replaces_its_job) {
  expect_steps({}, {{0, busy(starting), UnitJob::stop},
                    {0, busy(terminating)},
                    {0, busy(active), UnitJob::stop}});
}

TEST(UnitStop, forced_stop_thaws_the_cgroup_only_to_run_exec_stop_post) {
  const UnitReport cleanup{.phase = cleaning_up, .has_processes = true, .has_only_cleanup = true};
  expect_steps(killing, {{0, busy(starting), {}, CgroupAction::freeze_and_kill},
                         {0, {{.has_job = true}}, {}, CgroupAction::freeze},
                         {0, busy(cleaning_up), {}, CgroupAction::freeze_and_kill},
                         {0, cleanup, {}, CgroupAction::thaw},
                         {0, busy(starting), {}, CgroupAction::freeze_and_kill},
                         {0, busy(inactive), {}, CgroupAction::freeze_and_kill},
                         {0, {}, {}, CgroupAction::freeze_and_kill, Verdict::unconfirmed}});
}

TEST(UnitStop, reruns_a_killed_exec_stop_post_once_and_only_if_the_unit_has_a_start_guard) {
  UnitReport killed{.phase = failed, .cleanup_was_killed = true};
  const Row confirms{.report = killed, .verdict = Verdict::confirmed};
  expect_steps(killing, {{0, killed, UnitJob::refused_start, CgroupAction::thaw}, confirms});
  expect_steps({.method = Method::kill}, {confirms});
  killed.is_guarded = false;
  expect_steps(killing, {{.report = killed, .verdict = Verdict::confirmed}});
}

TEST(UnitStop, forced_stop_cancels_a_start_that_is_stuck_without_processes) {
  std::vector<Row> rows(UnitStop::stuck_reports_max,
                        {0, {{.phase = starting}}, {}, CgroupAction::freeze});
  rows.back().job = UnitJob::stop;
  expect_steps(killing, rows);
}

std::vector<std::optional<UnitReport>> all_reports() {
  std::vector<std::optional<UnitReport>> all{std::nullopt};
  for (int phase = 0; phase <= int(cleaning_up); ++phase) {
    for (unsigned bits = 0; bits < 32; ++bits) {
      const auto has = [bits](unsigned bit) { return (bits >> bit & 1U) != 0; };
      if (has(2) && UnitPhase(phase) != cleaning_up) continue;
      all.emplace_back(with_record({.phase = UnitPhase(phase),
                                    .has_job = has(0),
                                    .has_processes = has(1),
                                    .has_only_cleanup = has(2),
                                    .cleanup_was_killed = has(3)},
                                   has(4) ? Record::started : Record::stopped));
    }
  }
  return all;
}

/// Checks the invariants that must hold for any report, regardless of earlier reports.
bool is_safe(const StopPlan& plan, const UnitStop& stop, const StopEffects& effects,
             const std::optional<UnitReport>& unit) {
  const bool is_oneshot = plan.method == Method::graceful_oneshot;
  if (!unit) return !stop.is_confirmed();
  if (stop.is_confirmed()) {
    return unit->has_ended() && !unit->has_processes &&
           (!is_oneshot || unit->oneshot_state == Record::stopped);
  }
  if (!is_oneshot) return effects.cgroup_action != CgroupAction::thaw || !unit->has_started();
  const bool runs_command = unit->has_started() || unit->is(checking, stopping, cleaning_up);
  const bool spares_command = effects.cgroup_action == CgroupAction::none ||
                              (effects.cgroup_action == CgroupAction::kill_leftovers &&
                               unit->is(checking, stopping, cleaning_up));
  return (!runs_command || spares_command) && (effects.job == UnitJob::none || unit->is(active));
}

TEST(UnitStop, every_pair_of_reports_keeps_the_invariants_and_all_transitions_are_reached) {
  const auto reports = all_reports();
  std::set<Transition> seen;
  for (const StopPlan& plan : {StopPlan{}, oneshot, killing}) {
    for (const int second : {0, 40}) {
      for (const auto& first : reports) {
        UnitStop before{plan};
        const StopEffects effects = before.step(at(0), first);
        seen.insert(effects.transitions.begin(), effects.transitions.end());
        ASSERT_TRUE(is_safe(plan, before, effects, first));
        for (const auto& next : reports) {
          if (before.is_over()) break;
          UnitStop stop = before;
          const StopEffects later = stop.step(at(second), next);
          seen.insert(later.transitions.begin(), later.transitions.end());
          ASSERT_TRUE(is_safe(plan, stop, later, next));
        }
      }
    }
  }
  std::size_t listed = 0;
  for (const auto& row : UnitStopStates::table)
    listed += std::size_t(std::popcount(row.successors));
  EXPECT_EQ(seen.size(), listed);
}

TEST(OneshotState, is_updated_from_the_unit_phase_that_systemd_reports) {
  struct Change {
    UnitReport report;
    Record from, to;
  };
  const std::vector<Change> changes{
      {{.phase = checking}, Record::stopped, Record::stopped},
      {{.phase = failed}, Record::stopped, Record::stopped},
      {{.phase = starting}, Record::stopped, Record::in_doubt},
      {{.phase = reloading}, Record::started, Record::in_doubt},
      {{.phase = active}, Record::in_doubt, Record::started},
      {{.phase = inactive}, Record::in_doubt, Record::in_doubt},
      {{.phase = failed}, Record::in_doubt, Record::started},
      {{.phase = failed}, Record::started, Record::started},
      {{.phase = inactive, .has_job = true}, Record::started, Record::started},
      {{.phase = inactive, .has_stop_command = false}, Record::started, Record::started},
      {{.phase = inactive}, Record::started, Record::stopped}};
  for (const Change& it : changes) {
    EXPECT_EQ(next_oneshot_state(with_record(it.report, it.from)), it.to) << &it - changes.data();
  }
}

TEST(OneshotState, is_not_overwritten_by_a_stale_report_from_systemd) {
  EXPECT_EQ(next_oneshot_state({.phase = active, .prior_oneshot_state = Record::started}),
            Record::stopped);
  EXPECT_EQ(next_oneshot_state({.phase = inactive, .oneshot_state = Record::started}),
            Record::started);
}

TEST(OneshotState, failed_unit_is_reset_only_if_it_has_no_stop_command) {
  EXPECT_FALSE(must_reset_failure(with_record({.phase = failed}, Record::started)));
  EXPECT_TRUE(must_reset_failure(
      with_record({.phase = failed, .has_stop_command = false}, Record::started)));
}

TEST(StrayUnit, is_a_started_unit_that_has_our_drop_in_but_no_runner) {
  for (const UnitPhase phase : {starting, active, reloading}) {
    EXPECT_TRUE(is_stray(busy(phase), true, false));
    EXPECT_FALSE(is_stray(busy(phase), false, false));
    EXPECT_FALSE(is_stray(busy(phase), true, true));
  }
  for (const UnitPhase phase : {inactive, failed, checking, stopping, terminating, cleaning_up}) {
    EXPECT_FALSE(is_stray(busy(phase), true, false));
  }
}

/// A oneshot unit, and an ordinary unit that starts after it.
class Group : public testing::Test {
 protected:
  using Job = std::pair<UnitJob, std::size_t>;
  static constexpr Job no_job{UnitJob::none, 0};

  static Job job_in(const GroupEffects& effects) {
    return effects.job == UnitJob::none ? no_job : Job{effects.job, effects.unit};
  }
  Job step(const UnitReport& first, const UnitReport& second, int time = 0) {
    return job_in(group.step(at(time), std::vector{first, second}));
  }
  void start() {
    ASSERT_EQ(job_in(group.begin()), Job(UnitJob::start, 0));
    ASSERT_EQ(step(busy(starting), {}), no_job);
    ASSERT_EQ(step(busy(active), {}), Job(UnitJob::start, 1));
    ASSERT_EQ(step(busy(active), busy(active)), no_job);
    ASSERT_TRUE(group.is_running());
  }

  UnitGroup group{std::vector{StopPlan{.method = Method::graceful_oneshot}, StopPlan{}}};
};

TEST_F(Group, stops_units_in_reverse_start_order) {
  start();
  EXPECT_EQ(job_in(group.leave(at(10))), Job(UnitJob::stop, 1));
  EXPECT_EQ(step(busy(active), busy(terminating), 20), no_job);
  EXPECT_EQ(step(busy(active), {}), Job(UnitJob::stop_unless_starting, 0));
  EXPECT_EQ(step(busy(inactive), {}), no_job);
  EXPECT_FALSE(group.has_ended());
  EXPECT_EQ(step({}, {}), no_job);
  EXPECT_TRUE(group.has_ended());
}

TEST_F(Group, tolerates_a_unit_restart_but_stops_when_a_unit_fails) {
  start();
  EXPECT_EQ(step(busy(active), {.has_job = true}), no_job);
  EXPECT_FALSE(group.is_running() || group.is_stopping());
  EXPECT_EQ(step(busy(active), {.phase = failed}), Job(UnitJob::stop_unless_starting, 0));
  EXPECT_EQ(step(busy(inactive), {}), no_job);
  EXPECT_TRUE(group.has_ended());
}

TEST_F(Group, stops_if_a_unit_is_stuck_starting_without_a_process) {
  start();
  EXPECT_EQ(step(busy(active), {.phase = starting}), no_job);
  EXPECT_EQ(step(busy(active), {.phase = starting}, 2), Job(UnitJob::stop, 1));
}

TEST_F(Group, kills_processes_after_the_stop_timeout_except_during_a_handover) {
  group = UnitGroup{std::vector{StopPlan{}}, at(8) - at(0)};
  const auto kill_at = [this](int time, UnitPhase phase) {
    const auto kills = group.step(at(time), std::vector{busy(phase)}).kills;
    return kills.empty() ? CgroupAction::none : kills.front().second;
  };
  ASSERT_EQ(job_in(group.begin()), Job(UnitJob::start, 0));
  EXPECT_EQ(kill_at(0, starting), CgroupAction::none);
  EXPECT_EQ(kill_at(10, terminating), CgroupAction::none);
  EXPECT_EQ(kill_at(17, terminating), CgroupAction::none);
  EXPECT_EQ(kill_at(18, terminating), CgroupAction::kill);
  EXPECT_EQ(kill_at(19, cleaning_up), CgroupAction::none);
  EXPECT_EQ(kill_at(27, cleaning_up), CgroupAction::kill_leftovers);
  EXPECT_EQ(job_in(group.leave(at(30))), Job(UnitJob::stop, 0));
  EXPECT_EQ(kill_at(30, terminating), CgroupAction::none);
  EXPECT_EQ(kill_at(40, terminating), CgroupAction::none);
}

TEST_F(Group, suspends_the_stop_timeout_only_while_a_restart_job_is_queued) {
  group = UnitGroup{std::vector{StopPlan{}}, at(8) - at(0)};
  const auto kills_at = [this](int time, bool is_restarting) {
    const UnitReport report{.phase = terminating,
                            .has_job = true,
                            .is_restarting = is_restarting,
                            .has_processes = true};
    return !group.step(at(time), std::vector{report}).kills.empty();
  };
  ASSERT_EQ(job_in(group.begin()), Job(UnitJob::start, 0));
  EXPECT_FALSE(kills_at(0, true));
  EXPECT_FALSE(kills_at(900, true));
  EXPECT_FALSE(kills_at(901, false));  // A stop job has replaced the restart.
  EXPECT_TRUE(kills_at(909, false));
}

TEST_F(Group, limits_how_long_leftover_processes_delay_stopping_the_next_unit) {
  group = UnitGroup{std::vector{StopPlan{}, StopPlan{.method = Method::graceful_oneshot}}};
  start();
  EXPECT_EQ(job_in(group.leave(at(10))), no_job);
  EXPECT_EQ(step(busy(active), busy(terminating), 9), no_job);
  EXPECT_EQ(step(busy(active), busy(terminating), 10), Job(UnitJob::stop, 0));
  EXPECT_EQ(step({.phase = active, .has_job = true}, busy(terminating), 10),
            Job(UnitJob::stop_now, 0));
}

}  // namespace
}  // namespace duckduckgoose::systemd
