#include "supervise/driver/supervisor_driver.hpp"

#include <chrono>
#include <utility>

#include "membership/words.hpp"
#include "os/process/program.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::supervise {

SupervisorDriver::SupervisorDriver(DriverContext context, LeaseSource& lease_source,
                                   Listener listener)
    : context_{std::move(context)},
      lease_source_{lease_source},
      listener_{std::move(listener)},
      supervisor_{context_.job ? &*context_.job : nullptr, context_.words} {
  if (!context_.job) return;
  fallback_.emplace(context_.loop, context_.log, *context_.job, context_.words.owner,
                    [this](const Supervisor::Event& event) { step(event); });
  if (context_.job->job.addresses.empty()) return;
  addresses_.emplace(
      context_.loop, context_.log, *context_.job,
      VipMonitor::Listener{.has_addresses = [this] { return supervisor_.has_addresses(); },
                           .on_free = [this] { step(Supervisor::AddressesFree{}); },
                           .on_change = [this] { listener_.on_change(); }});
}

void SupervisorDriver::start() {
  const auto note = context_.notes.run_marker();
  if (!note) context_.log.warn("earlier_run", note.error().message);
  const auto earlier = os::marker_of_earlier_run(note.value_or(""));
  if (earlier) {
    orphans_.emplace(*earlier);
    orphans_timer_ = context_.loop.timer_at(net::Loop::now(), [this] { poll_orphans(); });
  } else if (context_.job) {
    mark_this_run();
  }
  if (context_.job) {
    for (const std::string& it : context_.job->warnings) context_.log.warn("setting", it);
  }
  if (addresses_) {
    if (!os::frees_addresses(context_.job->job)) {
      context_.log.warn(
          "address", "if this machine falls silent, its address moves up to 1.5 s later than " +
                         context_.words.owner +
                         ": its kernel does not take rules of nftables, or the address is on lo");
    }
    addresses_->poll();
  }
  step(Supervisor::Starts{.has_orphans = earlier.has_value()});
}

/// Replaces the note of the earlier run by one of this run. This must wait until the processes of
/// the earlier run are dead. If this process ended before, the next run would not know of them.
void SupervisorDriver::mark_this_run() {
  const auto& job = context_.job;
  const std::string note = job ? os::to_text(os::marker_of_this_run(job->job.containment)) : "";
  const auto written = context_.notes.write_run_marker(note);
  if (!written) context_.log.warn("earlier_run", written.error().message);
}

void SupervisorDriver::poll_orphans() {
  const Instant now = net::Loop::now();
  const auto killed = orphans_->killed();
  if (!killed) {
    if (now - context_.began > std::chrono::seconds{1}) {
      context_.log.repeat(LogLevel::warn, "earlier_run", "earlier run",
                          context_.words.self + " " + cleanup_text(), now);
    }
    orphans_timer_ = context_.loop.timer_at(now + orphan_poll_interval, [this] { poll_orphans(); });
    return;
  }
  if (!killed->empty()) {
    context_.log.warn("earlier_run", "killed what an earlier run of " + context_.words.self +
                                         " had left behind: " + membership::joined(*killed));
  }
  orphans_.reset();
  mark_this_run();
  step(Supervisor::OrphansReaped{});
}

void SupervisorDriver::step(const Supervisor::Event& event) {
  const Supervisor::Moment moment{.now = net::Loop::now(),
                                  .lease = lease_source_.lease(),
                                  .promise = lease_source_.promise(),
                                  .is_guarded = context_.keeper.guards(),
                                  .is_unguarded = context_.keeper.is_silent(),
                                  .was_killed = fallback_ && fallback_->has_killed()};
  carry_out(supervisor_.step(moment, event));
}

/// Each order may lead to another step at once, whose orders are then carried out first.
void SupervisorDriver::carry_out(const Supervisor::Effects& effects) {
  KeeperChannel& keeper = context_.keeper;
  for (std::size_t i = 0; i < Supervisor::alarms; ++i) {
    const auto& at = effects.wake_at.at(i);
    if (at == Instant::max()) {
      alarms_.at(i).cancel();
    } else if (at) {
      alarms_.at(i) = context_.loop.timer_at(*at, [this, i] { step(Supervisor::Alarm(i)); });
    }
  }
  for (const Supervisor::Line& line : effects.lines) write(line);
  if (effects.disarm) fallback_->disarm();
  if (effects.kill_at) fallback_->arm(*effects.kill_at);
  if (effects.take_over) fallback_->kill();
  if (effects.forget_keeper) context_.job->job.containment.end();
  if (effects.hook) {
    std::vector<std::string> variables = environment_;
    os::set_variable(variables, "DUCK_CAUSE", lease_source_.why_it_ends(*effects.hook));
    fallback_->run_hook(variables);
  }
  if (effects.aside_until) lease_source_.stand_aside(*effects.aside_until);
  if (effects.ask) ask(*effects.ask);
  if (effects.begin) step(Supervisor::Told{begin(*effects.begin)});
  if (effects.halt) static_cast<void>(keeper.tell(keeper::KillProgram{*effects.halt}));
  if (effects.take_addresses) step(Supervisor::Told{take_addresses()});
  if (effects.start)
    step(Supervisor::Told{keeper.tell(keeper::StartProgram{*effects.start}), effects.start});
  if (effects.start_standby) {
    context_.job->job.containment.permit_all();
    step(Supervisor::Told{keeper.tell(keeper::StartWarmCommand{environment_at_start()}),
                          keeper::ProgramKind::command});
  }
  if (effects.work_ended) lease_source_.work_ended(*effects.work_ended);
  if (const auto& end = effects.end) {
    const std::string why = end->why ? lease_source_.why_it_ends(*end->why) : why_it_ends_;
    static_cast<void>(keeper.tell(keeper::StopWork{{end->limit}, why}));
  }
  if (effects.give_back) give_back(*effects.give_back);
  if (effects.has_changed) listener_.on_change();
  if (effects.done) listener_.on_done(effects.done->exit_code, effects.done->why);
  if (effects.look) reconcile();
}

void SupervisorDriver::write(const Supervisor::Line& line) {
  Log& log = context_.log;
  if (line.message.empty()) {
    log.forget(line.topic);
  } else if (!line.topic.empty()) {
    log.repeat(line.level, line.event, line.topic, line.message, net::Loop::now());
  } else if (line.exit_code) {
    log.write(line.level, line.event, line.message,
              {{"exit_code", std::to_string(*line.exit_code)}});
  } else {
    log.write(line.level, line.event, line.message);
  }
}

void SupervisorDriver::ask(const Supervisor::Ask& ask) {
  const bool may_begin = !ask.needs_lease || lease_source_.work_begins();
  if (ask.is_turn) {
    environment_ = listener_.environment();
  } else if (environment_.empty() || (supervisor_.is_warm() && !lease_source_.lease())) {
    // A new standby had no turn yet.
    environment_ = environment_at_start();
  }
  context_.keeper.beat();  // for the keeper to know the lease, or that there is none
  step(Supervisor::Asked{may_begin});
}

/// The variables for a hook that runs before the first turn of this process. The token and the term
/// are left out, because they would be those of another goose.
std::vector<std::string> SupervisorDriver::environment_at_start() const {
  std::vector<std::string> variables = listener_.environment();
  std::erase_if(variables, [](const std::string& it) {
    return it.starts_with("DUCK_TOKEN=") || it.starts_with("DUCK_TERM=");
  });
  return variables;
}

bool SupervisorDriver::begin(const Supervisor::Begin& begin) {
  why_it_ends_ = begin.why;
  context_.job->job.containment.permit_all();
  return context_.keeper.tell(keeper::BeginWork{begin.work, begin.why, environment_});
}

/// The keeper takes the addresses when no other machine can have them any more.
bool SupervisorDriver::take_addresses() {
  fallback_->leave_addresses();
  const keeper::TakeAddresses take = lease_source_.addresses_free();
  if (!context_.keeper.tell(take)) return false;
  const Duration wait = take.free_at - net::Loop::now();
  if (wait > Duration{0}) {
    context_.log.info("address", "another machine may have the address for another " +
                                     wire::format_duration(wait) + ": this one waits for so long");
  }
  return true;
}

void SupervisorDriver::give_back(const Supervisor::GiveBack& order) {
  if (order.why.empty()) return lease_source_.give_back(order.reason, {});
  lease_source_.give_back(order.reason, [this, order](bool is_given) {
    step(Supervisor::Answered{.is_given = is_given, .reason = order.reason, .why = order.why});
  });
}

void SupervisorDriver::on_keeper_message(const keeper::FromKeeper& reply) {
  if (const auto* has = std::get_if<keeper::AddressResult>(&reply)) {
    if (!has->ok) addresses_->poll_now();  // the reason depends on it
    step(Supervisor::AddressesTaken{has->ok, addresses_->are_set_by_others()});
    if (supervisor_.has_addresses()) addresses_->taken();
  } else if (const auto* asked = std::get_if<keeper::AddressProbed>(&reply)) {
    addresses_->on_probe(*asked);
  } else if (const auto* part = std::get_if<keeper::ProgramExited>(&reply)) {
    step(*part);
  } else if (const auto* ended = std::get_if<keeper::WorkEnded>(&reply)) {
    step(*ended);
  } else if (std::holds_alternative<keeper::WorkStopping>(reply)) {
    step(keeper::WorkStopping{});
  } else if (std::holds_alternative<keeper::LastHookBegan>(reply)) {
    step(keeper::LastHookBegan{});
  } else if (std::holds_alternative<keeper::WorkUnkillable>(reply)) {
    step(keeper::WorkUnkillable{});
  }
}

bool SupervisorDriver::is_healthy() const {
  return supervisor_.is_healthy(net::Loop::now()) &&
         !(addresses_ && addresses_->are_set_by_others());
}

std::optional<bool> SupervisorDriver::has_addresses() const {
  return addresses_ ? std::optional{supervisor_.has_addresses()} : std::nullopt;
}

std::string SupervisorDriver::address_trouble() const {
  return addresses_ ? addresses_->trouble() : "";
}

std::string SupervisorDriver::cleanup_text() const {
  if (!orphans_) return "runs its on-duck hook before it may " + context_.words.begin;
  const std::vector<std::string> found = orphans_->found();
  return "waits until the processes are dead that an earlier run has left behind" +
         (found.empty() ? "" : ": " + membership::joined(found));
}

}  // namespace duckduckgoose::supervise
