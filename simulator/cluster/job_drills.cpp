#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include "cluster/job_checker.hpp"
#include "fake/http.hpp"
#include "os/exit_code.hpp"

/// The drills for jobs. They use a healthy cluster, in which each situation has exactly one correct
/// outcome. With random faults, several outcomes would be acceptable.
namespace duckduckgoose::sim {

namespace {

using std::chrono::days;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration short_run = milliseconds{100};
constexpr Duration settling_time = seconds{30};
const std::string drill_invariant = "rules for jobs";

/// The ways in which a job can lose its service.
enum class ServiceFault {
  runner_killed,
  power_cut,
  machine_frozen,
  runner_stopped,
  /// The job's command then fails, because its service has stopped.
  runner_stopped_and_job_fails,
};
constexpr std::size_t service_fault_count = 5;

bool is_listed(SimCluster& cluster, std::size_t place, const char* text = "backup") {
  std::optional<bool> has_job;
  const fake::MachineIndex machine = cluster[place].machine;
  fake::ask({.from = machine, .to = machine, .port = wire::port_default, .target = "/jobs"},
            settling_time, [&](const std::optional<net::Response>& got) {
              has_job = got && got->body.contains(text);
            });
  while (!has_job) cluster.world.run_once();
  return *has_job;
}

}  // namespace

int JobChecker::exit_code_of(const Invocation& invocation) {
  static_cast<void>(cluster_.run_until([&] { return !invocation.runner->lives(); }, 4 * period));
  return invocation.runner->ended.value_or(ProcessExit{-1, {}}).exit_code;
}

void JobChecker::expect_run(std::size_t place, bool runs, const std::string& what) {
  const std::size_t before = attempts_.size();
  const int exit_code = exit_code_of(invoke(place));
  expect(exit_code == (runs ? 0 : elsewhere) && attempts_.size() == before + (runs ? 1 : 0),
         drill_invariant,
         what + (runs ? " must run" : " must not run") + ", but exited with " +
             std::to_string(exit_code));
}

/// The nodes' monotonic clocks do not see the downtime, as after a reboot.
void JobChecker::restart_all(Duration downtime) {
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) cluster_.cut_power(place);
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) {
    cluster_.world.machine(cluster_[place].machine).set_ahead += downtime;
    static_cast<void>(cluster_.start(place));
  }
  static_cast<void>(cluster_.run_until([this] { return cluster_.agree(); }, settling_time));
}

void JobChecker::drill() {
  std::vector<std::size_t> places;
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) {
    if (cluster_.status(place).role == wire::NodeRole::removed) return;
    places.push_back(place);
  }
  const wire::Status status = cluster_.status(0);
  if (places.size() < 3 || status.voters != status.voters_connected) return;
  std::ranges::rotate(places,
                      places.begin() + static_cast<std::ptrdiff_t>(prng_.below(places.size())));
  const auto [a, b, c] = std::array{places[0], places[1], places[2]};
  runs_for_ = short_run;
  cluster_.run_for(period);
  expect_run(a, true, "the first invocation");
  expect_run(b, false, "an invocation within the window");
  expect_run(b, true, "a second invocation on the same machine");
  expect_run(a, true, "a second invocation after another machine's");
  restart_all(Duration{0});
  if (checker_.violation()) return;
  if (cluster_.world.now() < attempts_.back().started + window / 2)
    expect_run(c, false, "an invocation within the window after a power cut");
  expect_run(b, true, "a second invocation after a power cut");
  cluster_.run_for(period);
  expect_run(a, true, "an invocation after the window");
  restart_all(period);
  expect_run(b, true, "an invocation after a period of downtime");

  runs_for_ = 2 * period;
  cluster_.run_for(period);
  const Invocation& slow = invoke(a);
  cluster_.run_for(seconds{1});
  expect(exit_code_of(invoke(b)) == elsewhere && is_running(), drill_invariant,
         "a wait must end after one period");
  const Invocation& next = invoke(c);
  expect(exit_code_of(next) == exit_code::try_again &&
             next.runner->ended->message.starts_with("skipped"),
         drill_invariant, "a run must be skipped while the last one is in progress");
  expect(exit_code_of(slow) == 0, drill_invariant, "a slow run must finish");
  drill_interruptions(places);
  drill_head_start(a, b);
  drill_now(a, b);
  drill_leftovers(a, b);
  drill_service(a, b);

  restart_all(days{34});
  expect(is_listed(cluster_, a), drill_invariant, "a job must be remembered for 35 days");
  restart_all(days{2});
  expect(!is_listed(cluster_, a), drill_invariant, "a job must be forgotten after 35 days");
}

bool JobChecker::starts_on(std::size_t place, std::size_t attempts_before, Duration limit) {
  return cluster_.run_until([&] { return attempts_.size() > attempts_before; }, limit) &&
         attempts_.back().by->place == place;
}

void JobChecker::drill_head_start(std::size_t broken, std::size_t other) {
  const Duration head_start = jobs::head_start_of(period);
  const auto next_run = [this](int exit_code) {
    static_cast<void>(cluster_.run_until([this] { return have_all_exited(); }, period));
    cluster_.run_for(period);
    exit_code_ = exit_code;
    return attempts_.size();
  };
  runs_for_ = short_run;
  next_run(1);
  expect(exit_code_of(invoke(broken)) == 1, drill_invariant, "a failed run must not be repeated");
  for (int run = 0; run < 2; ++run) {
    const std::size_t before = next_run(0);
    invoke(broken);
    cluster_.run_for(head_start / 4);
    invoke(other);
    expect(starts_on(other, before, window), drill_invariant,
           "a machine whose last attempt failed must let another one go first");
  }
  std::size_t before = next_run(1);
  invoke(broken, true);
  expect(starts_on(broken, before, head_start), drill_invariant, "--now must give no head start");
  before = next_run(0);
  invoke(broken);
  expect(starts_on(broken, before, window), drill_invariant,
         "a machine that gives a head start must run the job if no other does");
  before = next_run(0);
  invoke(broken);
  expect(starts_on(broken, before, head_start), drill_invariant,
         "a success must end the head start");
  next_run(0);
}

void JobChecker::drill_now(std::size_t a, std::size_t b) {
  expect_run(a, true, "a scheduled invocation");
  runs_for_ = window / 2;
  const std::size_t before = attempts_.size();
  const Invocation& retry = invoke(b, true);
  expect(starts_on(b, before, window) && attempts_.back().number == 1, drill_invariant,
         "--now must start a new run within the window");
  expect(exit_code_of(invoke(a, true)) == exit_code::try_again && is_running(), drill_invariant,
         "--now must fail immediately while a run is in progress");
  expect(exit_code_of(retry) == 0, drill_invariant, "the run of --now must finish");
  runs_for_ = short_run;
  cluster_.run_for(period);
  static_cast<void>(exit_code_of(invoke(b, true)));
  expect_run(a, true, "a scheduled invocation just after --now");
  expect_run(b, false, "the same scheduled run on the machine that used --now");
}

void JobChecker::drill_leftovers(std::size_t a, std::size_t b) {
  runs_for_ = short_run;
  leftover_runs_for_ = period;
  const Invocation& first = invoke(a, true);
  static_cast<void>(cluster_.run_until([this] { return leftovers_ > 0; }, window));
  leftover_runs_for_.reset();
  const Invocation& second = invoke(b, true);
  cluster_.run_for(seconds{1});
  expect(leftovers_ == 1, drill_invariant, "a leftover process must have time to finish");
  expect(exit_code_of(first) == 0 && exit_code_of(second) == 0 &&
             cluster_.world.now() < second.began + window,
         drill_invariant, "a leftover process must be killed in the end");

  leftover_runs_for_ = period;
  expect(exit_code_of(invoke(a, true)) == 0 && is_listed(cluster_, b, "leftover"), drill_invariant,
         "the record must name the killed processes");
  const Invocation& last = invoke(a, true);
  static_cast<void>(cluster_.run_until([this] { return leftovers_ > 0; }, window));
  leftover_runs_for_.reset();
  cluster_.run_for(seconds{1});
  expect(is_listed(cluster_, b, "succeeded") && exit_code_of(last) == 0, drill_invariant,
         "the result must be saved without waiting for its notes");
}

void JobChecker::take_service_away(std::size_t place, SimCluster::Runner& service) {
  const auto fault = static_cast<ServiceFault>(prng_.below(service_fault_count));
  cluster_.tell("fault of the service: " + std::to_string(std::to_underlying(fault)));
  // Without the machine of its only voter, a cluster cannot move the service.
  const wire::Status status = cluster_.status(place);
  const bool is_only_voter = status.voters == 1U && status.role != wire::NodeRole::observer;
  const bool hits_machine =
      fault == ServiceFault::power_cut || fault == ServiceFault::machine_frozen;
  if (fault == ServiceFault::runner_killed || (hits_machine && is_only_voter))
    return service.kill();
  if (fault == ServiceFault::power_cut) return cluster_.cut_power(place);
  if (fault == ServiceFault::machine_frozen) return cluster_.freeze(place);
  service.keeper->take_signal(SIGTERM);
  if (fault == ServiceFault::runner_stopped) return;
  cluster_.run_for(milliseconds{30});
  cluster_.world.programs.signal(attempts_.back().process, SIGKILL);
}

/// Meanwhile, see_service() checks that the service never moves away from a running job.
void JobChecker::drill_service(std::size_t a, std::size_t b) {
  const std::string name{service_name};
  const auto start_service = [&](std::size_t place) -> SimCluster::Runner& {
    SimCluster::Runner& runner = cluster_.add_runner(cluster_[place].machine, name);
    static_cast<void>(runner.start());
    return runner;
  };
  cluster_.run_for(period);
  const Invocation& alone = invoke(a, false, name);
  expect(exit_code_of(alone) == exit_code::try_again &&
             alone.runner->ended->message.starts_with("missed"),
         drill_invariant, "a run must be missed if its service runs nowhere");
  SimCluster::Runner& first = start_service(b);
  cluster_.run_for(period);
  SimCluster::Runner& second = start_service(a);
  runs_for_ = period;
  const std::size_t before = attempts_.size();
  const Invocation& spare = invoke(a, false, name);
  cluster_.run_for(seconds{1});
  invoke(b, false, name);
  const bool has_started = starts_on(b, before, window);
  expect(has_started, drill_invariant, "a job must run where its service is running");
  if (!has_started) return;
  cluster_.run_for(prng_.up_to(window / 2));
  expect(is_running(), drill_invariant, "a job must keep running while its service stays");
  runs_for_ = short_run;
  take_service_away(b, first);
  expect(starts_on(a, before + 1, period) && attempts_.back().number == 2 && service_place_ == a &&
             exit_code_of(spare) == 0,
         drill_invariant, "a job must start again where its service comes up");
  first.end_all();
  second.end_all();
  cluster_.resume(b);
}

/// Stops each attempt with SIGTERM, until the attempts or the machines are used up.
void JobChecker::drill_interruptions(const std::vector<std::size_t>& places) {
  const std::size_t first = attempts_.size();
  for (const std::size_t place : places) invoke(place);
  for (int attempt = 1; attempt <= 3; ++attempt) {
    const auto has_started = [&] {
      return attempts_.size() == first + static_cast<std::size_t>(attempt);
    };
    const bool is_right =
        cluster_.run_until(has_started, window) && attempts_.back().number == attempt;
    expect(is_right, drill_invariant, "attempt " + std::to_string(attempt) + " must start");
    if (!is_right) return;
    attempts_.back().by->runner->keeper->take_signal(SIGTERM);
  }
  expect(cluster_.run_until([this] { return have_all_exited(); }, window), drill_invariant,
         "a run must be abandoned after three attempts");
}

}  // namespace duckduckgoose::sim
