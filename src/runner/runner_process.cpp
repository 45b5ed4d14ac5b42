#include "runner/runner_process.hpp"

#include <algorithm>
#include <csignal>
#include <iterator>
#include <utility>

#include "datadir/version.hpp"
#include "os/exit_code.hpp"
#include "os/process/orphan_reaper.hpp"
#include "runner/job_messages.hpp"
#include "runner/name_lease_source.hpp"
#include "runner/store_lease_source.hpp"
#include "supervise/keeper_core/keeper_core.hpp"

namespace duckduckgoose::runner {

namespace {

constexpr Duration lock_backoff_max = std::chrono::seconds{1};
constexpr Duration unit_interval = std::chrono::milliseconds{500};

}  // namespace

RunnerProcess::RunnerProcess(net::Loop& loop, const Settings& settings,
                             std::function<void(ProcessExit why)> on_end)
    : loop_{loop},
      settings_{settings},
      on_end_{std::move(on_end)},
      started_at_{net::Loop::now()},
      log_{settings_.log, &loop},
      keeper_{loop,
              settings_.keeper,
              settings_.liveness,
              {.beat =
                   [this] {
                     const auto lease = lease_source_->lease();
                     return keeper::Beat{
                         .promise = lease_source_->promise(),
                         .lease_end = lease ? std::optional{lease->until} : std::nullopt,
                         .is_granted_by_goose = !settings_.external_store,
                         .delay_end = lease ? lease->delay_end : Instant{}};
                   },
               .on_stop = [this] { stop(); },
               .on_workload_message =
                   [this](const keeper::FromKeeper& message) { on_workload_message(message); },
               .on_silent = [this] { on_keeper_silent(); },
               .on_dead = [this] { on_keeper_dead(); },
               .on_alive = [this] { on_lease_changed(); }}},
      lease_source_{make_lease_source()},
      status_line_{loop, log_, keeper_, *lease_source_, settings_.external_store.has_value()},
      notifier_{loop, log_, settings_, [this] { return state_facts_of(facts()); }},
      file_watch_{loop, log_, settings_.check_file, [this] { on_state_changed(); }},
      pending_exit_{settings_.workload->once ? exit_code::try_again : exit_code::success, {}} {
  log_.set_node({}, settings_.name);
}

std::unique_ptr<RunnerLeaseSource> RunnerProcess::make_lease_source() {
  const RunnerLeaseSource::Listener listener{
      .on_change = [this] { on_lease_changed(); },
      .on_end = [this](const ProcessExit& exit) { stop(ReleaseReason::stopped, exit); },
      .on_unconfirmed_stop =
          [this](bool has_unconfirmed_stop) { save_unconfirmed_stop(has_unconfirmed_stop); },
      .on_renewal =
          [this] {
            driver_->reconcile();
            keeper_.keep_alive();
          },
      .send_hold = [this](Instant until) { return keeper_.send_hold(until); },
      .describe = [this] { return status_sentence(facts(), report_of(facts()).trouble); }};
  if (settings_.external_store)
    return std::make_unique<StoreLeaseSource>(loop_, log_, settings_, listener);
  return std::make_unique<NameLeaseSource>(loop_, log_, settings_, listener);
}

void RunnerProcess::start() {
  log_.info("start", "duckduckgoose " + std::string{datadir::program_version} +
                         " is starting the runner for service " + settings_.name);
  log_.info("containment",
            "process containment method (--contain) for the service's command and hooks: " +
                std::string{os::to_text(settings_.workload->programs.containment.level())});
  if (const auto port =
          settings_.external_store ? settings_.external_store->probe_port : std::nullopt) {
    probes_.emplace(settings_.name, *lease_source_, [this] { return probe_state(); });
    const auto listens = probes_->listen(loop_, *port);
    if (!listens)
      return exit_with({listens.error().exit_code(), "--probe-port: " + listens.error().text});
  }
  if (!settings_.schedule) return lock_directory();
  pending_exit_.exit_code = exit_code::signalled + SIGTERM;
  job_.emplace(
      loop_, log_, settings_, *lease_source_, [this] { lock_directory(); },
      [this](const ProcessExit& exit) { stop(ReleaseReason::command_ended, exit); });
}

void RunnerProcess::on_workload_message(const keeper::FromKeeper& message) {
  const auto* const exit = std::get_if<keeper::ProgramExited>(&message);
  if (exit != nullptr && exit->kind == keeper::ProgramKind::command) {
    if (library_) library_->reset();
    if (job_ && is_stopping_ && pending_exit_.message.empty())
      pending_exit_ = {exit->exit_code, interruption_message(settings_.name, "by SIGTERM")};
  }
  if (job_) job_->on_keeper_message(message);
  if (driver_) driver_->on_keeper_message(message);
}

/// If another runner for the same name is running on this machine, this runner does nothing until
/// the other has exited, because this runner's hooks would interfere with the other runner's work.
void RunnerProcess::lock_directory() {
  std::string error = "no runtime directory is available";
  for (const std::string& path : settings_.marker_directories) {
    auto opened = datadir::Directory::open(files_, path);
    if (opened) {
      if (settings_.take_lock && !settings_.take_lock()) return wait_for_lock();
      directory_.emplace(*std::move(opened));
      return start_components();
    }
    if (opened.error().kind == datadir::ErrorKind::in_use) return wait_for_lock();
    error = opened.error().message;
  }
  exit_with({exit_code::disk, error});
}

void RunnerProcess::wait_for_lock() {
  status_line_.show("another runner for " + settings_.name +
                    " is running on this machine; waiting for it to exit");
  timer_ = loop_.timer_at(net::Loop::now() + lock_backoff_, [this] { lock_directory(); });
  lock_backoff_ = std::min(2 * lock_backoff_, lock_backoff_max);
}

void RunnerProcess::warn_if_failed(const os::RunDirectory::Result& result) {
  if (!result) log_.repeat(LogLevel::warn, "name", "run directory", result.error());
}

void RunnerProcess::start_components() {
  if (settings_.record_units) warn_if_failed(settings_.record_units());
  if (settings_.uses_library) {
    library_.emplace(loop_, *lease_source_, settings_.name, directory_->path() + "/line");
    if (const auto why = library_->listen(); !why.empty()) return exit_with({exit_code::disk, why});
  }
  if (!settings_.start_socket.empty()) {
    start_socket_.emplace(loop_, settings_.start_socket, [this] {
      if (may_start_unit()) return StartResponse::yes;
      return lease_source_->standing().is_disabled ? StartResponse::disabled : StartResponse::no;
    });
    const std::string why = start_socket_->listen();
    if (!why.empty()) {
      log_.warn("name",
                why +
                    "; without this socket, the service's systemd unit can start only if it can "
                    "reach the node over the network");
    }
  }
  if (!settings_.active_socket.empty()) {
    unit_news_.emplace(loop_, settings_, driver_, [this] { on_state_changed(); });
  }
  if (settings_.ready) {
    const auto on_dead = [this] {
      stop(ReleaseReason::stopped,
           {exit_code::try_again, "the helper process that runs DUCK_READY has died"});
    };
    const auto on_output = [this](std::string_view output) {
      driver_->note_redirect("DUCK_READY", settings_.ready->command, output);
    };
    ready_check_.emplace(
        loop_, *settings_.ready, settings_.workload->health_retries,
        ReadyCheck::Listener{[this](bool had_failed) { on_ready_changed(had_failed); }, on_dead,
                             on_output});
    ready_check_->start();
    ready_timer_ =
        loop_.timer_at(started_at_ + StatusLine::warning_delay, [this] { log_readiness(); });
  }
  // The driver replaces the run marker when it starts, so the marker is read first.
  const std::string last_run = os::finished_run_id(directory_->run_marker().value_or(""));
  driver_.emplace(supervise::DriverContext{.loop = loop_,
                                           .log = log_,
                                           .keeper = keeper_,
                                           .workload = settings_.workload,
                                           .make_publisher = settings_.make_publisher,
                                           .directory = *directory_,
                                           .started_at = started_at_,
                                           .phrases = log_vocabulary_of(settings_)},
                  *lease_source_,
                  supervise::SupervisorDriver::Listener{
                      .environment = [this] { return environment(); },
                      .on_done =
                          [this](int code, ReleaseReason why) {
                            if (job_) return job_->finish(code);
                            stop(why, {code, {}});
                          },
                      .on_change = [this] { on_workload_changed(); },
                      .vip_refusal = [this] { return lease_source_->standing().vip_refusal; },
                      .waits_for_unit = [this] { return unit_news_ && unit_news_->is_waiting(); }});
  driver_->start();
  if (settings_.workload->has_explicit_delay() && directory_->has_unconfirmed_stop())
    inherit_unconfirmed_stop();
  keeper_.beat();
  lease_source_->set_carrier(driver_->carrier_state());
  lease_source_->start(last_run);
  if (settings_.unit_problems) poll_unit();
}

/// The keeper stops the work one grace period before the lease expires. Nothing would kill a unit
/// that started after that point.
bool RunnerProcess::may_start_unit() const {
  const auto lease = lease_source_->lease();
  if (!lease || lease->revocation || is_stopping_ || lease_source_->turn().stop_has_failed())
    return false;
  const Duration promise = lease_source_->promise();
  return net::Loop::now() <
         keeper::sigterm_time(lease->until, promise, settings_.workload->grace_for(promise));
}

void RunnerProcess::poll_unit() {
  const UnitProblems before = std::exchange(unit_problems_, settings_.unit_problems());
  for (const std::string& it : unit_problems_.risks) {
    if (std::ranges::find(before.risks, it) == before.risks.end()) log_.warn("setting", it);
  }
  if (unit_problems_.stray_starts != before.stray_starts) {
    log_.repeat(LogLevel::error, "name_twice", "stray unit", unit_problems_.stray_message);
  }
  if (!unit_problems_.lost_daemon.empty() && before.lost_daemon.empty())
    log_.warn("health", unit_problems_.lost_daemon);
  if (unit_problems_ != before) on_state_changed();
  report_spare();
  unit_timer_ = loop_.timer_at(net::Loop::now() + unit_interval, [this] { poll_unit(); });
}

/// A failing on-duck hook must not switch off the safety net.
void RunnerProcess::report_spare() const {
  if (!settings_.set_spare || !driver_) return;
  const supervise::Supervisor& supervisor = driver_->supervisor();
  settings_.set_spare(!lease_source_->has_lease() &&
                      (supervisor.is_clean() || supervisor.last_hook().failure()));
}

std::vector<std::string> RunnerProcess::environment() const {
  std::vector<std::string> variables = lease_source_->variables();
  variables.push_back("DUCK_NAME=" + settings_.name);
  if (job_) variables.push_back("DUCK_ATTEMPT=" + std::to_string(job_->attempt()));
  if (settings_.schedule && !settings_.schedule->service.empty()) {
    variables.push_back(os::beside_variable(settings_.schedule->service));
    variables.push_back(os::job_beside_variable(settings_.schedule->service));
  }
  if (library_) variables.push_back("DUCK_LINE=" + library_->path());
  return variables;
}

/// The --ready check runs only while the service is not on this machine. After a lapse, a spare
/// would get the service before the first check had finished, so the machine counts as ready until
/// then, unless the goose knows of a later turn.
void RunnerProcess::update_readiness() {
  if (!ready_check_) return;
  if (lease_source_->has_lease() || is_stopping_) {
    ready_check_->stop();
  } else {
    ready_check_->start();
  }
  using enum Turn::Readiness;
  const bool is_unchecked = !ready_check_->verdict() && lease_source_->standing().has_lapsed;
  const Turn::Readiness result = ready_check_->is_ready() ? ready : unready;
  lease_source_->set_readiness(is_unchecked ? unchecked : result);
}

/// Suppose that HAProxy is stopped on n1, the VIP moves to n2, and HAProxy is restarted on n1. If
/// n1 stood aside for the full minute, the VIP could not move back when HAProxy is stopped on n2. A
/// successful --ready check proves such a repair only if that check had failed before, or if it is
/// also the health check.
void RunnerProcess::on_ready_changed(bool had_failed) {
  const bool proves_repair =
      had_failed || settings_.ready->command == settings_.workload->programs.health_check;
  if (ready_check_->is_ready() && proves_repair) driver_->clear_health_failure();
  // If the checks test something that the machines share, the active machine's next check passes
  // too.
  if (ready_check_->is_ready() && had_failed && settings_.expects_spare) {
    lease_source_->dampen_until(net::Loop::now() + settings_.ready->interval +
                                settings_.ready->timeout);
  }
  log_readiness();
  on_lease_changed();
}

void RunnerProcess::log_readiness() {
  const std::string& line = ready_check_->last_line();
  if (line.empty()) return;
  const bool warns =
      settings_.expects_spare && net::Loop::now() >= started_at_ + StatusLine::warning_delay;
  log_.repeat(warns ? LogLevel::warn : LogLevel::info, "health",
              warns ? "ready check" : "ready check at start",
              "the readiness check failed: " + ready_check_->verdict().value_or("") +
                  supervise::output_suffix(line));
}

/// The marker lets the next runner keep blocking the service if this one exits before confirming
/// the stop. Otherwise restarting the runner would let the service run twice.
void RunnerProcess::save_unconfirmed_stop(bool has_unconfirmed_stop) {
  block_timer_.cancel();
  start_to_confirm_ = driver_->supervisor().service().counts().starts;
  const auto noted = directory_->set_unconfirmed_stop(has_unconfirmed_stop);
  if (!noted) log_.warn("earlier_run", noted.error().message);
}

/// The previous runner exited without confirming that the service had stopped. The goose keeps a
/// block for a whole takeover delay unless this machine requests the service, and a warm command
/// might take minutes to start before the runner can request it. A warm runner therefore blocks
/// only if the old processes are still alive after half of the delay.
void RunnerProcess::inherit_unconfirmed_stop() {
  if (!driver_->supervisor().is_warm()) return lease_source_->set_unconfirmed_stop(true);
  block_timer_ = loop_.timer_at(net::Loop::now() + settings_.workload->takeover_delay / 2, [this] {
    if (is_stop_confirmed()) return save_unconfirmed_stop(false);
    lease_source_->set_unconfirmed_stop(true);
    on_state_changed();
  });
}

/// A failed last hook is retried without a lease, and its success confirms the stop. A dead warm
/// command needs no hook (docs/protocol.md, rule N11), and a new warm command starts only after the
/// previous one has died.
bool RunnerProcess::is_stop_confirmed() const {
  const supervise::Supervisor& supervisor = driver_->supervisor();
  return supervisor.is_clean() ||
         (supervisor.is_warm() && supervisor.service().counts().starts > start_to_confirm_);
}

void RunnerProcess::on_lease_changed() {
  // The owner of the virtual IP can connect while the keeper is still waiting to add it.
  if (driver_ && driver_->has_addresses() == false &&
      !lease_source_->standing().vip_refusal.empty())
    lease_source_->give_back(ReleaseReason::handover, {});
  if (job_) job_->follow_lease();
  update_readiness();
  report_spare();
  run_change_hook();  // A service without programs might give up its lease in the next line.
  if (driver_) driver_->reconcile();
  publish_soon();
  if (is_stopping_) resume_stopping();
}

/// A failed on-duck hook is reported before the lease is released, because `handover` and `cordon`
/// ask about it as soon as the service has moved.
void RunnerProcess::on_workload_changed() {
  if (!lease_source_->has_lease()) return on_state_changed();
  if (driver_ && driver_->supervisor().last_hook().displayed_failure()) report_state();
  publish_soon();
}

/// Deferred, so that the command starts first.
void RunnerProcess::publish_soon() {
  publish_timer_ = loop_.timer_at(net::Loop::now(), [this] {
    keeper_.leader_changed();
    keeper_.set_proof(lease_source_->death_proof());
    keeper_.keep_alive();
    on_state_changed();
  });
}

void RunnerProcess::on_keeper_silent() {
  log_.warn("keeper",
            "the keeper (watchdog process) is not responding, so this runner is stopping the "
            "service itself");
  if (driver_) driver_->fall_back(ReleaseReason::keeper_silent);
  lease_source_->give_back(ReleaseReason::keeper_silent, {});
  on_lease_changed();  // without a keeper this machine does not want the name
}

void RunnerProcess::on_keeper_dead() {
  log_.error("keeper", "the keeper (watchdog process) died, so this runner is releasing " +
                           settings_.name + " and exiting" + stop_condition(*lease_source_));
  if (driver_) driver_->fall_back(ReleaseReason::keeper_dead);
  stop(ReleaseReason::keeper_dead,
       {exit_code::try_again, "this runner stopped because its keeper died"});
}

void RunnerProcess::stop(ReleaseReason why, ProcessExit exit) {
  if (std::exchange(is_stopping_, true)) return;
  status_line_.close();
  if (job_) static_cast<void>(job_->abandon());
  pending_exit_ = std::move(exit);
  log_.info("stop", "stopping the runner" + stop_condition(*lease_source_));
  if (driver_) driver_->begin_shutdown();
  lease_source_->stop(why);
  resume_stopping();
}

/// Exits once all programs are dead and the node has confirmed the release. If the node does not
/// respond or the last hook failed, the keeper sends the release when it is safe to do so.
void RunnerProcess::resume_stopping() {
  if (has_ended_) return;
  const bool stop_has_failed = lease_source_->turn().stop_has_failed();
  if (lease_source_->has_lease() && !stop_has_failed) return;  // on_lease_changed() resumes
  if (driver_ && driver_->is_cleaning_up()) {
    timer_ = loop_.timer_at(net::Loop::now() + supervise::KeeperFallback::first_poll_delay,
                            [this] { resume_stopping(); });
    return;
  }
  if (!lease_source_->await_release()) return;
  if (!stop_has_failed && lease_source_->is_release_confirmed()) keeper_.send(keeper::CleanExit{});
  const bool is_all_dead = driver_ && driver_->supervisor().is_clean() &&
                           !driver_->supervisor().is_unkillable() &&
                           !driver_->supervisor().is_warm();  // the keeper stops the command later
  if (directory_ && is_all_dead) static_cast<void>(directory_->write_run_marker(""));
  const supervise::HookFailure hook =
      driver_ ? driver_->supervisor().last_hook().failure() : std::nullopt;
  if (pending_exit_.exit_code == exit_code::success && hook) {
    std::string why = unit_stop_failure(settings_);
    if (why.empty()) {
      why = settings_.last_hook_name + " failed (" + *hook +
            "), so the service might not have stopped completely; check this machine";
    }
    return exit_with({exit_code::try_again, why});
  }
  exit_with(pending_exit_);
}

void RunnerProcess::exit_with(ProcessExit why) {
  if (std::exchange(has_ended_, true)) return;
  run_change_hook();
  const auto finish = [this, why = std::move(why)] {
    timer_ = loop_.timer_at(net::Loop::now(), [this, why] { on_end_(why); });
  };
  // The keeper resends an unconfirmed release once this process has exited, so in that case the
  // exit must not be delayed.
  const bool may_linger =
      lease_source_->is_release_confirmed() || lease_source_->turn().stop_has_failed();
  if (!driver_ || !may_linger) return finish();
  driver_->withdraw_endpoint(finish);
}

/// Call this whenever the state of the service or of this machine might have changed.
void RunnerProcess::on_state_changed() {
  if (!driver_) return;
  update_request();
  report_state();
}

/// Passes on the facts that determine what this runner asks of its node or its store.
void RunnerProcess::update_request() {
  if (is_stop_confirmed() && !lease_source_->has_lease())
    lease_source_->set_unconfirmed_stop(false);
  const supervise::Supervisor& supervisor = driver_->supervisor();
  const supervise::StandAside& aside = supervisor.stand_aside();
  lease_source_->set_failures(aside.recent_retry(net::Loop::now()) != nullptr,
                              std::max(aside.demotion().until, file_watch_.unfit_until()));
  if (lease_source_->turn().has_offer(ReleaseReason::unhealthy) &&
      supervisor.service().health().is_passing())
    lease_source_->withdraw_offer();
  lease_source_->set_carrier(driver_->carrier_state());
}

/// Reports the service's state to the node (through the lease source), the on-change hook, the run
/// directory, the log and the service manager.
void RunnerProcess::report_state() {
  const std::string warning = grace_warning(facts());
  if (std::exchange(grace_warning_, warning) != warning && !warning.empty())
    log_.warn("setting", warning);
  names::Report report = report_of(facts());
  failed_start_.amend(report, net::Loop::now(), driver_->supervisor().stand_aside().demotion(),
                      *lease_source_);
  std::ranges::move(driver_->notes(), std::back_inserter(report.notes));
  if (const std::string& it = file_watch_.problems().warning; !it.empty())
    report.notes.push_back(it);
  lease_source_->report(report);
  run_change_hook();
  // While the on-duck hook is still due, the record of its previous run stays.
  if (settings_.record_hook_result &&
      (report.on_duck_failure || driver_->supervisor().is_clean())) {
    warn_if_failed(settings_.record_hook_result(report.on_duck_failure.has_value()));
  }
  status_line_.show(status_sentence(facts(), report.trouble), status_detail(facts(), report));
}

void RunnerProcess::run_change_hook() {
  if (driver_) notifier_.update();
}

RunnerFacts RunnerProcess::facts() const {
  return {.settings = settings_,
          .lease_source = *lease_source_,
          .driver = *driver_,
          .unit = unit_problems_,
          .ready_check = ready_check_,
          .waits_for_library = library_ && !library_->has_program(),
          .library_wants_delay = library_ && library_->wants_delay(),
          .units = unit_news_,
          .lacks_program = file_watch_.problems().lacks_program,
          .is_stopping = is_stopping_};
}

ProbeState RunnerProcess::probe_state() const {
  if (driver_) return probe_state_of(facts());
  return {.why_unready = "another runner for " + settings_.name + " is running on this machine"};
}

}  // namespace duckduckgoose::runner
