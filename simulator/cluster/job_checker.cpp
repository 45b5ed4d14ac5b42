#include "cluster/job_checker.hpp"

#include <algorithm>
#include <csignal>
#include <string_view>

#include "cluster/name_checker.hpp"
#include "core/names.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::sim {

namespace {

using std::chrono::milliseconds;

constexpr std::string_view job_name = "backup";
/// The maximum clock skew. The rest of the window allows for clock drift and requests in transit.
constexpr Duration skew_max = JobChecker::window * 3 / 4;
/// After this long with a quorum, every earlier lease has expired and an attempt must have started.
constexpr Duration start_time_max = std::chrono::seconds{7};

int attempt_of(const fake::Program& program) {
  constexpr std::string_view variable = "DUCK_ATTEMPT=";
  for (const std::string& it : program.what.environment) {
    if (it.starts_with(variable)) return std::stoi(it.substr(variable.size()));
  }
  return 0;
}

}  // namespace

JobChecker::JobChecker(SimCluster& cluster, ClusterChecker& checker, Prng prng)
    : cluster_{cluster}, checker_{checker}, prng_{prng} {}

void JobChecker::expect(bool holds, const std::string& invariant, const std::string& what) {
  if (!holds) checker_.violate(invariant, what, cluster_.world.now());
}

void JobChecker::tick() {
  ticks_.push_back(cluster_.world.now());
  const Duration skew = prng_.below(2) == 0 ? skew_max : milliseconds{5};
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) {
    if (prng_.below(4) == 0) continue;
    cluster_.world.call_at(ticks_.back() + prng_.up_to(skew), 0, [this, place] { invoke(place); });
  }
}

JobChecker::Invocation& JobChecker::invoke(std::size_t place, bool is_now,
                                           const std::string& service) {
  const std::string number = std::to_string(invocations_.size());
  const std::string who = name_of_place(place) + " invocation " + number;
  SimCluster::Runner& runner = cluster_.add_runner(cluster_[place].machine, std::string{job_name});
  runner.on_line = [this, who](std::string_view line) {
    cluster_.tell(who + ": " + std::string{line});
  };
  runner.settings.workload->programs.command.push_back(number);
  runner.settings.workload->on_exit = supervise::OnExit::stop;
  runner.settings.workload->programs.is_foreground = true;
  runner.settings.schedule = {.period = period,
                              .invocation = prng_.below(wire::integer_max),
                              .exit_code_elsewhere = elsewhere,
                              .warn = runner.on_line,
                              .inform = runner.on_line,
                              .runs_now = is_now,
                              .service = service};
  cluster_.tell(who + " begins");
  Invocation& it =
      invocations_.emplace_back(&runner, place, ticks_.size() - 1, cluster_.world.now());
  static_cast<void>(runner.start());
  return it;
}

/// Half of the faults hit the invocation that is running the command. As with services, a runner
/// and its keeper are never frozen together.
void JobChecker::act(Duration promise) {
  if (invocations_.empty() || prng_.below(2) == 0) return;
  const std::size_t recent = prng_.below(std::min(invocations_.size(), cluster_.ducks().size()));
  Invocation& it =
      *(is_running() && prng_.below(2) == 0
            ? std::ranges::find(invocations_, attempts_.back().by->runner, &Invocation::runner)
            : invocations_.end() - 1 - static_cast<std::ptrdiff_t>(recent));
  SimCluster::Runner* const runner = it.runner;
  if (!runner->lives()) return;
  it.is_harmed = true;
  runner->resume();
  const std::size_t action = prng_.below(6);
  runner->on_line("fault " + std::to_string(action));
  if (action == 0) runner->kill();
  if (action == 1) runner->kill_keeper();
  if (action == 2) runner->kill_both();
  if (action == 3) runner->freeze();
  if (action == 4) runner->freeze_keeper();
  if (action == 5 && runner->keeper) runner->keeper->take_signal(SIGTERM);
  cluster_.world.call_at(cluster_.world.now() + prng_.up_to(3 * promise), 0,
                         [runner] { runner->resume(); });
}

bool JobChecker::is_job(const fake::Program& program) {
  return program.what.argv.front() == job_name || program.what.argv.front() == service_name;
}

/// A few commands outlast the period, and some ignore SIGTERM or leave a process behind.
fake::Behaviour JobChecker::behaviour_of(const fake::Program& program) {
  if (program.what.argv.front() == service_name) return {};
  const bool ignores_sigterm = service_place_.has_value();
  if (runs_for_) {
    return {.runs_for = runs_for_,
            .exit_code = exit_code_,
            .stops_after = ignores_sigterm ? std::nullopt : std::optional{Duration{0}},
            .leftover_runs_for = leftover_runs_for_};
  }
  const Duration longest = prng_.below(8) == 0   ? 2 * period
                           : prng_.below(2) == 0 ? window
                                                 : milliseconds{200};
  fake::Behaviour command{.runs_for = prng_.up_to(longest),
                          .exit_code = static_cast<int>(prng_.below(2)),
                          .stops_after = prng_.up_to(milliseconds{20})};
  if (prng_.below(4) == 0) command.stops_after.reset();
  if (prng_.below(4) == 0) command.leftover_runs_for = prng_.up_to(std::chrono::seconds{4});
  return command;
}

void JobChecker::see_service(const fake::Program& program) {
  if (program.exit_code) return;
  service_place_ = program.machine;
  expect(!is_running() || attempts_.back().by->place == program.machine, "a job holds its service",
         "the service starts while the job is still running on another machine");
}

void JobChecker::see(const fake::Program& program) {
  if (program.what.argv.front() == service_name) return see_service(program);
  if (program.is_leftover) {
    leftovers_ += program.exit_code ? -1 : 1;
    return;
  }
  const Invocation& by = invocations_.at(std::stoul(program.what.argv.back()));
  const Instant now = cluster_.world.now();
  if (program.exit_code) {
    by.runner->on_line("the command exits with " + std::to_string(*program.exit_code));
    attempts_.back().ended = now;
    attempts_.back().has_finished = *program.exit_code <= 1;
    return;
  }
  const Attempt attempt{&by, now, token_of(program), attempt_of(program), program.id};
  by.runner->on_line("the command starts, attempt " + std::to_string(attempt.number));
  expect(!is_running() && leftovers_ == 0, "one copy of a job",
         "it starts while it is still running");
  expect(attempts_.empty() || attempt.token > attempts_.back().token, "growing tokens",
         "an attempt has an old token");
  expect(attempt.number >= 1 && attempt.number <= 3, "three attempts",
         "DUCK_ATTEMPT is " + std::to_string(attempt.number));
  attempts_.push_back(attempt);
}

void JobChecker::observe(bool is_calm) {
  const Instant now = cluster_.world.now();
  const Duration elapsed = now - std::exchange(observed_, now);
  const auto goose = is_calm && !is_running() ? cluster_.goose() : std::nullopt;
  const bool has_attempt = !attempts_.empty() && attempts_.back().started >= now - elapsed;
  for (Invocation& it : invocations_) {
    if (it.exited) continue;
    if (!it.runner->lives()) {
      it.exited = now;
      if (const auto& end = it.runner->ended)
        it.runner->on_line("exited with " + std::to_string(end->exit_code) + " " + end->message);
      continue;
    }
    const bool has_quorum = goose && !has_attempt && !it.is_harmed && cluster_[it.place].lives() &&
                            cluster_.status(it.place).token == cluster_.status(*goose).token &&
                            cluster_.status(it.place).role != wire::NodeRole::removed;
    it.with_quorum = has_quorum ? it.with_quorum + std::min(elapsed, now - it.began) : Duration{0};
    expect(it.with_quorum < start_time_max, "no missed run",
           name_of_place(it.place) + " has waited with a quorum for " + in_ms(it.with_quorum));
  }
}

bool JobChecker::have_all_exited() {
  observe(false);
  return std::ranges::all_of(invocations_,
                             [](const Invocation& it) { return it.exited.has_value(); });
}

void JobChecker::judge() {
  for (const Invocation& it : invocations_) it.runner->resume();
  expect(cluster_.run_until([this] { return have_all_exited(); }, 8 * period),
         "every wait has a limit", "an invocation is still waiting");
  judge_repeats();
  for (const Invocation& it : invocations_) judge_silence(it);
}

/// True if the invocation has reported this attempt's exit code without a warning.
bool JobChecker::is_saved(const Attempt& attempt) const {
  const auto& end = attempt.by->runner->ended;
  const bool is_last = std::ranges::none_of(attempts_, [&](const Attempt& it) {
    return it.by == attempt.by && it.token > attempt.token;
  });
  return attempt.has_finished && is_last && !attempt.by->is_harmed && end && end->exit_code <= 1 &&
         end->message.empty();
}

/// Each saved result settles one tick. An invocation that is still waiting when the next tick comes
/// can run the job for the new tick. An attempt therefore counts as a repeat only if it cannot be
/// attributed to any unsettled tick.
void JobChecker::judge_repeats() {
  std::size_t unsettled = 0;
  for (const Attempt& it : attempts_) {
    const std::size_t tick = std::max(unsettled, it.by->tick);
    const bool is_due = tick < ticks_.size() && ticks_[tick] <= it.started;
    const bool is_excused = std::ranges::any_of(losses_, [&](Instant lost) {
      return lost > ticks_[it.by->tick] - period && lost <= it.started;
    });
    expect(is_due || is_excused, "no repeated run",
           "the attempt with token " + std::to_string(it.token.value) + " repeats a saved run");
    if (is_due && is_saved(it)) unsettled = tick + 1;
  }
}

/// Checks that an invocation exited silently only if the run had finished, or if the run had
/// started and the invocation had waited for a whole period.
void JobChecker::judge_silence(const Invocation& invocation) {
  const auto& end = invocation.runner->ended;
  if (!end || end->exit_code != elsewhere || !invocation.exited) return;
  const Instant due = ticks_[invocation.tick];
  const bool has_waited = *invocation.exited - invocation.began >= period * 9 / 10;
  const bool has_run = std::ranges::any_of(attempts_, [&](const Attempt& it) {
    return it.started >= due && (has_waited || (it.has_finished && it.ended <= invocation.exited));
  });
  expect(has_run, "no missed run",
         name_of_place(invocation.place) + " exited silently from tick " +
             std::to_string(invocation.tick) + ", which never ran");
}

}  // namespace duckduckgoose::sim
