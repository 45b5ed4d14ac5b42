#include "runner/runner_process.hpp"

#include <algorithm>
#include <utility>

#include "os/exit_code.hpp"
#include "os/process/orphan_reaper.hpp"
#include "runner/name_lease_source.hpp"
#include "runner/store_lease_source.hpp"
#include "store/version.hpp"
#include "supervise/keeper_core/keeper_core.hpp"

namespace duckduckgoose::runner {

namespace {

constexpr Duration lock_backoff_max = std::chrono::seconds{1};
constexpr Duration warnings_interval = std::chrono::milliseconds{500};

}  // namespace

RunnerProcess::RunnerProcess(net::Loop& loop, const Settings& settings,
                             std::function<void(ProcessExit why)> on_end)
    : loop_{loop},
      settings_{settings},
      on_end_{std::move(on_end)},
      began_{net::Loop::now()},
      log_{settings_.log, &loop},
      keeper_{loop,
              settings_.keeper,
              settings_.liveness,
              {.beat =
                   [this] {
                     const auto lease = lease_source_->lease();
                     return keeper::Beat{
                         .promise = lease_source_->promise(),
                         .lease_end = lease ? std::optional{lease->until} : std::nullopt};
                   },
               .on_stop = [this] { stop(); },
               .on_work =
                   [this](const keeper::FromKeeper& message) {
                     const auto* const it = std::get_if<keeper::ProgramExited>(&message);
                     if (library_ && it && it->part == keeper::ProgramKind::command)
                       library_->reset();
                     if (driver_) driver_->on_keeper_message(message);
                   },
               .on_silent = [this] { on_keeper_silent(); },
               .on_dead = [this] { on_keeper_dead(); },
               .on_alive = [this] { on_lease_changed(); }}},
      lease_source_{make_lease_source()},
      exit_{settings_.job->once ? exit_code::try_again : exit_code::success, {}} {
  log_.set_node({}, settings_.name);
}

std::unique_ptr<RunnerLeaseSource> RunnerProcess::make_lease_source() {
  const RunnerLeaseSource::Listener listener{
      .on_change = [this] { on_lease_changed(); },
      .on_end = [this](const ProcessExit& exit) { stop(ReleaseReason::stopped, exit); }};
  if (settings_.store) return std::make_unique<StoreLeaseSource>(loop_, log_, settings_, listener);
  return std::make_unique<NameLeaseSource>(loop_, settings_, listener);
}

void RunnerProcess::start() {
  log_.info("start", "duckduckgoose " + std::string{store::program_version} +
                         " runs the command of " + settings_.name +
                         " while that name is on this machine");
  log_.info("containment", "processes that it starts are contained by " +
                               std::string{os::to_text(settings_.job->job.containment.level())});
  lock_directory();
}

/// Locks the folder of this name. If another runner of the same name runs on this machine, this one
/// does nothing before that one has ended: its hooks would disturb the work of the other.
void RunnerProcess::lock_directory() {
  std::string error = "there is no folder";
  for (const std::string& folder : settings_.notes) {
    auto opened = store::Directory::open(files_, folder);
    if (opened) {
      if (settings_.take_lock && !settings_.take_lock()) return wait_for_lock();
      directory_.emplace(*std::move(opened));
      return begin();
    }
    if (opened.error().kind == store::StoreErrorKind::in_use) return wait_for_lock();
    error = opened.error().message;
  }
  end({exit_code::disk, error});
}

void RunnerProcess::wait_for_lock() {
  report_state();
  timer_ = loop_.timer_at(net::Loop::now() + lock_backoff_, [this] { lock_directory(); });
  lock_backoff_ = std::min(2 * lock_backoff_, lock_backoff_max);
}

void RunnerProcess::begin() {
  if (settings_.uses_library) {
    library_.emplace(loop_, *lease_source_, directory_->path() + "/line");
    if (const auto why = library_->listen(); !why.empty()) return end({exit_code::disk, why});
  }
  if (!settings_.start_socket.empty()) {
    start_socket_.emplace(loop_, settings_.start_socket, [this] { return may_start_unit(); });
    const std::string why = start_socket_->listen();
    if (!why.empty()) log_.warn("name", why + ", so the unit needs the network to start");
  }
  // The driver replaces the run marker when it starts, so the marker is read first.
  const std::string last_run = os::last_run_in(directory_->run_marker().value_or(""));
  driver_.emplace(supervise::DriverContext{.loop = loop_,
                                           .log = log_,
                                           .keeper = keeper_,
                                           .job = settings_.job,
                                           .directory = *directory_,
                                           .began = began_,
                                           .words = words()},
                  *lease_source_,
                  supervise::SupervisorDriver::Listener{
                      .environment = [this] { return environment(); },
                      .on_done = [this](int code, ReleaseReason why) { stop(why, {code, {}}); },
                      .on_change = [this] { report_state(); }});
  driver_->start();
  keeper_.beat();
  lease_source_->start(last_run);
  if (settings_.present_warnings) update_warnings();
}

/// The keeper ends the work one grace before the lease ends. No process would kill a unit that
/// started after that.
bool RunnerProcess::may_start_unit() const {
  const auto lease = lease_source_->lease();
  if (!lease || lease->end || is_stopping_ || lease_source_->stop_has_failed()) return false;
  const Duration promise = lease_source_->promise();
  return net::Loop::now() <
         lease->until - keeper::kill_margin(promise) - settings_.job->grace_for(promise);
}

void RunnerProcess::update_warnings() {
  const auto before = std::exchange(warnings_, settings_.present_warnings());
  for (const std::string& it : warnings_) {
    if (std::ranges::find(before, it) == before.end()) log_.warn("setting", it);
  }
  if (warnings_ != before) report_state();
  warnings_timer_ =
      loop_.timer_at(net::Loop::now() + warnings_interval, [this] { update_warnings(); });
}

supervise::LogVocabulary RunnerProcess::words() const {
  const std::string& name = settings_.name;
  return {.self = "this runner",
          .owner = name,
          .begin = "take " + name,
          .stays_away = "this machine does not take " + name,
          .nobody_else = "no other machine waits for " + name,
          .has_started = "its runner starts",
          .was_late = "this machine could not keep " + name,
          .last_hook = settings_.uses_library ? "the call to the library in the command"
                                              : "the on-duck hook"};
}

std::vector<std::string> RunnerProcess::environment() const {
  std::vector<std::string> variables = lease_source_->variables();
  variables.push_back("DUCK_NAME=" + settings_.name);
  if (library_) variables.push_back("DUCK_LINE=" + library_->path());
  return variables;
}

/// The lease may have changed. The state is published later, so that the command starts first.
void RunnerProcess::on_lease_changed() {
  if (driver_) driver_->reconcile();
  publish_timer_ = loop_.timer_at(net::Loop::now(), [this] { publish_state(); });
  if (is_stopping_) resume_stopping();
}

void RunnerProcess::publish_state() {
  keeper_.leader_changed();
  keeper_.arm(lease_source_->death_proof());
  keeper_.keep_alive();
  report_state();
}

/// Reports where the name is and what this runner waits for: to the node, to the log, and to the
/// service manager. The first report tells the service manager that this service is ready.
void RunnerProcess::report_state() {
  std::vector<std::string> notes = settings_.job->warnings;
  notes.insert(notes.end(), warnings_.begin(), warnings_.end());
  lease_source_->report({.trouble = trouble(),
                         .on_duck_failure = driver_ && !library_
                                                ? driver_->supervisor().last_hook().any_failure()
                                                : std::nullopt,
                         .notes = std::move(notes)});
  std::string now = state();
  if (now == reported_state_ || is_stopping_) return;
  reported_state_ = std::move(now);
  keeper_.report(reported_state_);
  if (lease_source_->trouble().empty()) return log_.info("name", reported_state_);
  // A node that cannot start may come and go many times a second.
  log_.repeat(LogLevel::warn, "name", "no node", reported_state_, net::Loop::now());
}

std::string RunnerProcess::state() const {
  const std::string& name = settings_.name;
  if (!directory_)
    return "another runner for " + name + " runs on this machine: this one waits for it";
  std::string source_trouble = lease_source_->trouble();
  if (lease_source_->has_lease()) {
    const std::string but = source_trouble.empty() ? trouble() : source_trouble;
    return name + " is on this machine" + (but.empty() ? "" : ", but " + but);
  }
  if (!source_trouble.empty()) return source_trouble;
  if (driver_ && !waits_for_library()) {
    const supervise::Supervisor& supervisor = driver_->supervisor();
    if (!supervisor.is_clean() && !supervisor.last_hook().failure())
      return "this runner " + driver_->cleanup_text();
  }
  const std::string why_not = trouble();
  return why_not.empty() ? lease_source_->waits_for() : why_not;
}

/// Why the work of the name may not be done here, as a sentence. Empty: no reason is known.
std::string RunnerProcess::trouble() const {
  if (!driver_) return {};
  const Instant now = net::Loop::now();
  if (lease_source_->has_lease()) {
    const auto* const kept = driver_->supervisor().aside().kept(now);
    return kept != nullptr ? kept->why() : driver_->address_trouble();
  }
  if (waits_for_library()) {
    return "its command has not called ddg_join() yet. If it does not use the library, give it "
           "hooks, even idle ones: DUCK_ON_GOOSE=true and DUCK_ON_DUCK=true";
  }
  if (const auto& hook = driver_->supervisor().last_hook().failure()) {
    return "the on-duck hook fails (" + *hook + "), so this machine does not take " +
           settings_.name;
  }
  const auto* const aside = driver_->supervisor().aside().moved(now);
  if (aside == nullptr) return driver_->address_trouble();
  return "this machine does not take " + settings_.name + " for 1 min, because " + aside->why();
}

void RunnerProcess::on_keeper_silent() {
  log_.warn("keeper", "the keeper does not answer, so this runner ends its work itself");
  if (driver_) driver_->take_over(ReleaseReason::keeper_silent);
  lease_source_->give_back(ReleaseReason::keeper_silent, {});
  on_lease_changed();  // without a keeper this machine does not want the name
}

void RunnerProcess::on_keeper_dead() {
  log_.error("keeper",
             "the keeper is dead, so this runner gives " + settings_.name + " back and stops");
  if (driver_) driver_->take_over(ReleaseReason::keeper_dead);
  stop(ReleaseReason::keeper_dead,
       {exit_code::try_again, "the keeper is dead, so this runner has stopped"});
}

void RunnerProcess::stop(ReleaseReason why, ProcessExit exit) {
  if (std::exchange(is_stopping_, true)) return;
  exit_ = std::move(exit);
  log_.info("stop", "this runner stops");
  release_deadline_ = Instant::max();
  if (driver_) driver_->stay_duck();
  lease_source_->stop(why);
  resume_stopping();
}

/// Ends the process when all programs are dead and the node has confirmed the release. If the node
/// does not answer, or if the last hook has failed, the keeper sends the release when that is safe.
void RunnerProcess::resume_stopping() {
  if (has_ended_) return;
  const auto again_at = [this](Instant at) {
    timer_ = loop_.timer_at(at, [this] { resume_stopping(); });
  };
  const Instant now = net::Loop::now();
  const bool stop_has_failed = lease_source_->stop_has_failed();
  if (lease_source_->has_lease() && !stop_has_failed) return;  // on_lease_changed() resumes
  if (driver_ && driver_->is_busy_alone())
    return again_at(now + supervise::KeeperFallback::first_poll_delay);
  const bool awaits_confirmation = !stop_has_failed && !lease_source_->is_release_confirmed();
  release_deadline_ = std::min(release_deadline_, now + lease_source_->release_timeout());
  if (awaits_confirmation && lease_source_->trouble().empty() && now < release_deadline_) {
    return again_at(release_deadline_);
  }
  if (!awaits_confirmation && !stop_has_failed) keeper_.tell(keeper::CleanExit{});
  const bool is_all_dead = driver_ && driver_->supervisor().is_clean() &&
                           !driver_->supervisor().is_unkillable() &&
                           !driver_->supervisor().is_warm();  // the keeper ends the command later
  if (directory_ && is_all_dead) static_cast<void>(directory_->write_run_marker(""));
  const supervise::HookFailure hook =
      driver_ ? driver_->supervisor().last_hook().failure() : std::nullopt;
  if (exit_.exit_code == exit_code::success && hook) {
    return end({exit_code::try_again, "the on-duck hook failed (" + *hook +
                                          "), so what it undoes may still be there: check this "
                                          "machine"});
  }
  end(exit_);
}

void RunnerProcess::end(ProcessExit why) {
  if (std::exchange(has_ended_, true)) return;
  timer_ = loop_.timer_at(net::Loop::now(), [this, why = std::move(why)] { on_end_(why); });
}

}  // namespace duckduckgoose::runner
