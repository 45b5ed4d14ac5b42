#include "supervise/driver/supervisor_driver.hpp"

#include <chrono>
#include <utility>

#include "base/ensure.hpp"
#include "os/memory.hpp"
#include "os/process/check_command.hpp"
#include "os/process/program.hpp"
#include "raft/text.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::supervise {

namespace {

constexpr Duration orphan_poll_interval = std::chrono::milliseconds{5};
/// The effects of one step cause a few events at most, so a longer queue is a bug.
constexpr std::size_t events_max = 64;

/// The note reaches other machines, so it omits the check's URL and the redirect target, either of
/// which might contain a password.
std::string redirect_note(const std::string& variable) {
  return "the URL in " + variable +
         " responds with a redirect, which is not followed and counts as success, so the check "
         "might pass even if the service is broken; use the URL that the redirect points to";
}

}  // namespace

SupervisorDriver::SupervisorDriver(DriverContext context, LeaseSource& lease_source,
                                   Listener listener)
    : context_{std::move(context)},
      lease_source_{lease_source},
      listener_{std::move(listener)},
      supervisor_{context_.workload ? &*context_.workload : nullptr, context_.phrases} {
  if (!context_.workload) return;
  fallback_.emplace(context_.loop, context_.log, *context_.workload, context_.phrases.owner,
                    [this](const Supervisor::Event& event) { post(event); });
  if (os::OutputPipe* const pipe = context_.workload->programs.health_output.get()) {
    check_watch_.emplace(context_.loop, pipe->read_end(),
                         [pipe] { pipe->read(os::OutputPipe::tail_bytes, true); });
  }
  if (context_.make_publisher) {
    publisher_ = context_.make_publisher(context_.loop, context_.log, listener_.on_change);
  }
  if (context_.workload->programs.addresses.empty()) return;
  vip_monitor_.emplace(
      context_.loop, context_.log, *context_.workload,
      VipMonitor::Listener{
          .has_addresses = [this] { return supervisor_.service().has_addresses(); },
          .on_free = [this] { post(Supervisor::AddressesFree{}); },
          .on_change = [this] { listener_.on_change(); }});
}

void SupervisorDriver::start() {
  const auto marker = context_.directory.run_marker();
  if (!marker) context_.log.warn("earlier_run", marker.error().message);
  const auto earlier = os::parse_earlier_marker(marker.value_or(""));
  if (earlier) {
    orphan_reaper_.emplace(*earlier);
    orphans_timer_ = context_.loop.timer_at(net::Loop::now(), [this] { poll_orphans(); });
  } else if (context_.workload) {
    save_run_marker();
  }
  if (context_.workload) {
    for (const std::string& it : context_.workload->private_warnings())
      context_.log.warn("setting", it);
  }
  if (vip_monitor_) {
    if (!os::has_guarded_vips(context_.workload->programs)) {
      context_.log.warn(
          "address",
          "virtual IP failover will take up to 1.5 s longer if this machine becomes unreachable: " +
              context_.workload->why_unguarded);
    }
    vip_monitor_->poll();
  }
  post(Supervisor::Started{.has_orphans = earlier.has_value()});
}

/// Replaces the earlier run's marker with the marker of this run. This must wait until the earlier
/// run's processes are dead, because otherwise the next run would not know about them if this
/// process exited while they were still alive.
void SupervisorDriver::save_run_marker() {
  const auto& workload = context_.workload;
  const std::string marker =
      workload ? os::to_text(os::current_run_marker(workload->programs.containment)) : "";
  const auto written = context_.directory.write_run_marker(marker);
  if (!written) context_.log.warn("earlier_run", written.error().message);
}

void SupervisorDriver::poll_orphans() {
  const Instant now = net::Loop::now();
  const auto killed = orphan_reaper_->killed();
  if (!killed) {
    if (now - context_.started_at > std::chrono::seconds{1}) {
      context_.log.repeat(LogLevel::warn, "earlier_run", "earlier run",
                          context_.phrases.self + " " + cleanup_text(), now);
    }
    orphans_timer_ = context_.loop.timer_at(now + orphan_poll_interval, [this] { poll_orphans(); });
    return;
  }
  if (!killed->empty()) {
    context_.log.warn("earlier_run", "killed processes left over from a previous run of " +
                                         context_.phrases.self + ": " + joined(*killed));
  }
  orphan_reaper_.reset();
  save_run_marker();
  post(Supervisor::OrphansReaped{});
}

void SupervisorDriver::post(Supervisor::Event event) {
  ensure(events_.size() < events_max);
  const bool is_repeated = std::holds_alternative<Supervisor::LeaseChanged>(event) &&
                           !events_.empty() && events_.back().index() == event.index();
  if (!is_repeated) events_.push_back(std::move(event));
  if (std::exchange(is_processing_, true)) return;
  while (!events_.empty()) {
    const Supervisor::Event next = std::move(events_.front());
    events_.pop_front();
    step(next);
  }
  is_processing_ = false;
}

void SupervisorDriver::step(const Supervisor::Event& event) {
  KeeperChannel& keeper = context_.keeper;
  const Inputs inputs{.now = net::Loop::now(),
                      .lease = lease_source_.lease(),
                      .promise = lease_source_.promise(),
                      .keeper_responds = keeper.is_responsive(),
                      .keeper_is_silent = keeper.is_silent(),
                      .watchdog_has_killed = fallback_ && fallback_->has_killed(),
                      .check_output = check_output_,
                      .unit_failure = unit_failure_,
                      .wait_end = wait_end_,
                      .waits_for_unit = listener_.waits_for_unit()};
  const Effects effects = supervisor_.step(inputs, event);
  for (std::size_t i = 0; i < timer_count; ++i) {
    const auto& at = effects.wake_at.at(i);
    if (at == Instant::max()) {
      timers_.at(i).cancel();
    } else if (at) {
      timers_.at(i) = context_.loop.timer_at(*at, [this, i] { post(Timer(i)); });
    }
  }
  for (const Transition& it : effects.transitions) context_.log.transition(it);
  for (const Effects::LogEntry& entry : effects.log) write(entry);
  if (effects.disarm_watchdog) fallback_->disarm();
  if (effects.arm_watchdog) fallback_->arm(*effects.arm_watchdog);
  if (effects.kill_all) fallback_->kill();
  if (effects.remove_containment) context_.workload->programs.containment.remove();
  if (effects.run_hook) {
    std::vector<std::string> variables = environment_;
    os::set_variable(variables, "DUCK_CAUSE", lease_source_.end_cause(*effects.run_hook));
    fallback_->run_hook(variables);
  }
  if (effects.aside_until) lease_source_.stand_aside(*effects.aside_until);
  if (const auto request = effects.request) {
    const bool ok = send(*request, effects);
    events_.emplace_front(Supervisor::Response{*request, ok});
  }
  if (effects.kill) keeper.send(keeper::KillProgram{*effects.kill});
  if (effects.work_ended) lease_source_.on_work_ended(*effects.work_ended);
  if (const auto& stop = effects.stop) {
    const std::string why = stop->why ? lease_source_.end_cause(*stop->why) : end_cause_;
    keeper.send(keeper::StopWork{{stop->deadline, stop->is_superseded}, why});
  }
  if (effects.give_back) lease_source_.give_back(*effects.give_back, {});
  if (const auto cause = effects.offer) {
    lease_source_.pass_on(release_reason_of(*cause), effects.takers, [this, cause](bool is_taken) {
      post(Supervisor::OfferAnswered{*cause, is_taken});
    });
  }
  if (publisher_) publish_endpoint();
  if (effects.status_changed) listener_.on_change();
  if (effects.exit) listener_.on_done(effects.exit->code, effects.exit->why);
  if (effects.reconcile) reconcile();
}

void SupervisorDriver::publish_endpoint() {
  const auto lease = lease_source_.lease();
  if (!lease || !supervisor_.service().is_active()) return publisher_->follow(std::nullopt);
  publisher_->follow(EndpointPublisher::Turn{.token = lease->token, .is_up = is_up()});
}

void SupervisorDriver::withdraw_endpoint(std::function<void()> done) {
  if (publisher_) {
    publisher_->withdraw(std::move(done));
  } else {
    done();
  }
}

bool SupervisorDriver::is_up() const {
  const Service& service = supervisor_.service();
  return service.is_active() && service.condition(net::Loop::now(), *context_.workload).state ==
                                    names::ServiceState::running;
}

std::string SupervisorDriver::address_trouble() const {
  std::string trouble = vip_monitor_ ? listener_.vip_refusal() : "";
  if (trouble.empty() && vip_monitor_) trouble = vip_monitor_->trouble();
  return trouble.empty() && publisher_ ? publisher_->trouble() : trouble;
}

void SupervisorDriver::write(const Effects::LogEntry& entry) {
  Log& log = context_.log;
  if (entry.message.empty()) {
    log.forget(entry.topic);
  } else if (!entry.topic.empty()) {
    log.repeat(entry.topic, {entry.level, entry.event, entry.message, entry.exit_code});
  } else if (entry.exit_code) {
    log.write(entry.level, entry.event, entry.message,
              {{"exit_code", std::to_string(*entry.exit_code)}});
  } else {
    log.write(entry.level, entry.event, entry.message);
  }
}

/// A fallback forbids the keeper to start programs, so each new start has to lift that ban.
bool SupervisorDriver::send(Request request, const Effects& effects) {
  KeeperChannel& keeper = context_.keeper;
  switch (request) {
    case Request::acquire:
    case Request::prepare_hook:
    case Request::acquire_for_hook:
      return acquire(request);
    case Request::begin:
      end_cause_ = effects.begin->end_cause;
      context_.workload->programs.containment.permit_starts();
      return keeper.send(keeper::BeginWork{effects.begin->work, end_cause_, environment_});
    case Request::take_addresses:
      return take_addresses();
    case Request::start_hook:
      return keeper.send(keeper::StartProgram{keeper::ProgramKind::on_goose});
    case Request::start_command:
      return keeper.send(keeper::StartProgram{keeper::ProgramKind::command});
    case Request::start_check:
      static_cast<void>(take_check_output());  // left by a check whose exit was not reported
      return keeper.send(keeper::StartProgram{keeper::ProgramKind::health});
    case Request::start_warm_command:
      context_.workload->programs.containment.permit_starts();
      return keeper.send(keeper::StartWarmCommand{environment_without_lease()});
  }
  std::unreachable();
}

/// When the last hook runs on its own, it gets the environment of the work that it undoes. This
/// does not apply if the warm command has just started, because that command has done no work yet.
bool SupervisorDriver::acquire(Request request) {
  const bool ok = request == Request::prepare_hook || lease_source_.try_begin_work();
  if (request == Request::acquire) {
    environment_ = listener_.environment();
  } else if (environment_.empty() || (supervisor_.is_warm() && !lease_source_.lease())) {
    environment_ = environment_without_lease();
  }
  context_.keeper.beat();  // tell the keeper about the lease, or that there is none
  return ok;
}

/// The token and the term are omitted, because they would belong to another goose.
std::vector<std::string> SupervisorDriver::environment_without_lease() const {
  std::vector<std::string> variables = listener_.environment();
  std::erase_if(variables, [](const std::string& it) {
    return it.starts_with("DUCK_TOKEN=") || it.starts_with("DUCK_TERM=");
  });
  return variables;
}

/// The keeper adds the addresses once no other machine can still have them.
bool SupervisorDriver::take_addresses() {
  if (const std::string why = listener_.vip_refusal(); !why.empty()) {
    context_.log.repeat(LogLevel::warn, "address", "address refused", why, net::Loop::now());
    post(Supervisor::AddressResult{.ok = false});
    return true;
  }
  fallback_->finish_vip_release();
  const keeper::TakeAddresses take = lease_source_.address_free_times();
  if (!context_.keeper.send(take)) return false;
  const Duration wait = take.free_at - net::Loop::now();
  if (wait > Duration{0}) {
    context_.log.info(
        "address",
        "waiting " + wire::format_duration(wait) +
            " before adding the virtual IP, because another machine might still have it");
  }
  return true;
}

std::string SupervisorDriver::take_check_output() const {
  if (!check_watch_) return {};
  os::OutputPipe& pipe = *context_.workload->programs.health_output;
  pipe.read(os::OutputPipe::tail_bytes, true);
  return pipe.take();
}

void SupervisorDriver::on_keeper_message(const keeper::FromKeeper& message) {
  const auto* const exit = std::get_if<keeper::ProgramExited>(&message);
  if (exit && exit->kind == keeper::ProgramKind::health) {
    const std::string& check = context_.workload->programs.health_check;
    check_output_ = take_check_output();
    if (os::echoes_password(check)) check_output_.clear();
    note_redirect("DUCK_HEALTH", check, check_output_);
  }
  if (exit && exit->kind == keeper::ProgramKind::command && context_.workload->read_unit_failure)
    unit_failure_ = context_.workload->read_unit_failure();
  if (exit && context_.workload->read_wait_end) wait_end_ = context_.workload->read_wait_end();
  if (const auto* const result = std::get_if<keeper::AddressResult>(&message)) {
    if (!result->ok) vip_monitor_->poll_now();  // needed to determine the cause
    post(Supervisor::AddressResult{result->ok, vip_monitor_->has_local_conflict()});
    if (supervisor_.service().has_addresses()) vip_monitor_->on_added();
  }
  if (const auto* const probe = std::get_if<keeper::AddressProbed>(&message))
    vip_monitor_->on_probe(*probe);
  if (const auto* const refusal = std::get_if<keeper::GuardRefused>(&message))
    vip_monitor_->on_guard_refused(*refusal);
  std::visit(
      [this](const auto& it) {
        if constexpr (std::is_constructible_v<Supervisor::Event, decltype(it)>) post(it);
      },
      message);
}

/// A check with no output was killed before it had a result, so it is ignored.
void SupervisorDriver::note_redirect(const std::string& variable, std::string_view check,
                                     std::string_view output) {
  const bool is_redirected = was_redirected(check, output);
  const bool is_known = redirected_checks_.contains(variable);
  if (output.empty() || (!is_redirected && !is_known)) return;
  if (!is_known) context_.log.warn("health", redirect_note(variable));
  if (std::exchange(redirected_checks_[variable], is_redirected) != is_redirected)
    listener_.on_change();
}

std::vector<std::string> SupervisorDriver::notes() const {
  std::vector<std::string> all;
  if (auto warning = os::swap_warning()) all.push_back(*std::move(warning));
  if (vip_monitor_ && !vip_monitor_->note().empty()) all.push_back(vip_monitor_->note());
  for (const auto& [variable, is_redirected] : redirected_checks_) {
    if (is_redirected) all.push_back(redirect_note(variable));
  }
  return all;
}

bool SupervisorDriver::is_healthy() const {
  return supervisor_.is_healthy(net::Loop::now()) &&
         !(vip_monitor_ && vip_monitor_->has_local_conflict());
}

std::string SupervisorDriver::cleanup_text() const {
  if (!orphan_reaper_) {
    return "is waiting for " + context_.phrases.last_hook + " to finish before it can " +
           context_.phrases.acquire_phrase;
  }
  const std::vector<std::string> found = orphan_reaper_->found();
  return "is waiting for leftover processes from a previous run to exit" +
         (found.empty() ? "" : ": " + joined(found));
}

}  // namespace duckduckgoose::supervise
