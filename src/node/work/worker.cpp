#include "node/work/worker.hpp"

#include <chrono>
#include <utility>

#include "membership/words.hpp"
#include "os/program.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::node {

Worker::Worker(WorkContext context, Permit& permit, Listener listener)
    : context_{std::move(context)},
      permit_{permit},
      listener_{std::move(listener)},
      shift_{context_.job ? &*context_.job : nullptr, context_.words} {
  if (!context_.job) return;
  stand_in_.emplace(context_.loop, context_.log, *context_.job, context_.words.owner,
                    [this](const Shift::Event& event) { step(event); });
  if (context_.job->job.addresses.empty()) return;
  addresses_.emplace(
      context_.loop, context_.log, *context_.job,
      AddressWatch::Listener{.has_addresses = [this] { return shift_.has_addresses(); },
                             .on_free = [this] { step(Shift::AddressesFree{}); },
                             .on_change = [this] { listener_.on_change(); }});
}

void Worker::start() {
  const auto note = context_.notes.run_note();
  if (!note) context_.log.warn("earlier_run", note.error().sentence);
  const auto earlier = os::note_of_earlier_run(note.value_or(""));
  if (earlier) {
    earlier_run_.emplace(*earlier);
    earlier_run_timer_ =
        context_.loop.timer_at(net::Loop::now(), [this] { look_at_earlier_run(); });
  } else if (context_.job) {
    note_this_run();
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
    addresses_->look();
  }
  step(Shift::Starts{.has_earlier_run = earlier.has_value()});
}

/// Replaces the note of the earlier run by one of this run. This must wait until the processes of
/// the earlier run are dead. If this process ended before, the next run would not know of them.
void Worker::note_this_run() {
  const auto& job = context_.job;
  const std::string note = job ? os::to_text(os::note_of_this_run(job->job.containment)) : "";
  const auto written = context_.notes.write_run_note(note);
  if (!written) context_.log.warn("earlier_run", written.error().sentence);
}

void Worker::look_at_earlier_run() {
  const Instant now = net::Loop::now();
  const auto killed = earlier_run_->killed();
  if (!killed) {
    if (now - context_.began > std::chrono::seconds{1}) {
      context_.log.repeat(LogLevel::warn, "earlier_run", "earlier run",
                          context_.words.self + " " + cleanup_text(), now);
    }
    earlier_run_timer_ =
        context_.loop.timer_at(now + look_at_earlier_run_every, [this] { look_at_earlier_run(); });
    return;
  }
  if (!killed->empty()) {
    context_.log.warn("earlier_run", "killed what an earlier run of " + context_.words.self +
                                         " had left behind: " + membership::joined(*killed));
  }
  earlier_run_.reset();
  note_this_run();
  step(Shift::EarlierRunEnded{});
}

void Worker::step(const Shift::Event& event) {
  const Shift::Moment moment{.now = net::Loop::now(),
                             .turn = permit_.turn(),
                             .promise = permit_.promise(),
                             .is_guarded = context_.keeper.guards(),
                             .is_unguarded = context_.keeper.is_silent(),
                             .was_killed = stand_in_ && stand_in_->has_killed()};
  carry_out(shift_.step(moment, event));
}

/// Each order may lead to another step at once, whose orders are then carried out first.
void Worker::carry_out(const Shift::Orders& orders) {
  KeeperLine& keeper = context_.keeper;
  for (std::size_t i = 0; i < Shift::alarms; ++i) {
    const auto& at = orders.wake_at.at(i);
    if (at == Instant::max()) {
      alarms_.at(i).cancel();
    } else if (at) {
      alarms_.at(i) = context_.loop.timer_at(*at, [this, i] { step(Shift::Alarm(i)); });
    }
  }
  for (const Shift::Line& line : orders.lines) write(line);
  if (orders.disarm) stand_in_->disarm();
  if (orders.kill_at) stand_in_->arm(*orders.kill_at);
  if (orders.take_over) stand_in_->kill();
  if (orders.forget_keeper) context_.job->job.containment.end();
  if (orders.hook) {
    std::vector<std::string> variables = environment_;
    os::set_variable(variables, "DUCK_CAUSE", permit_.why_it_ends(*orders.hook));
    stand_in_->run_hook(variables);
  }
  if (orders.aside_until) permit_.stand_aside(*orders.aside_until);
  if (orders.ask) ask(*orders.ask);
  if (orders.begin) step(Shift::Told{begin(*orders.begin)});
  if (orders.halt) static_cast<void>(keeper.tell(guard::Halt{*orders.halt}));
  if (orders.take_addresses) step(Shift::Told{take_addresses()});
  if (orders.start) step(Shift::Told{keeper.tell(guard::Start{*orders.start}), orders.start});
  if (orders.start_standby) {
    context_.job->job.containment.permit_all();
    step(Shift::Told{keeper.tell(guard::StartStandby{environment_at_start()}),
                     guard::Part::command});
  }
  if (orders.work_ended) permit_.work_ended(*orders.work_ended);
  if (const auto& end = orders.end) {
    const std::string why = end->why ? permit_.why_it_ends(*end->why) : why_it_ends_;
    static_cast<void>(keeper.tell(guard::End{{end->limit}, why}));
  }
  if (orders.give_back) give_back(*orders.give_back);
  if (orders.has_changed) listener_.on_change();
  if (orders.done) listener_.on_done(orders.done->exit_code, orders.done->why);
  if (orders.look) look();
}

void Worker::write(const Shift::Line& line) {
  Log& log = context_.log;
  if (line.sentence.empty()) {
    log.forget(line.topic);
  } else if (!line.topic.empty()) {
    log.repeat(line.level, line.event, line.topic, line.sentence, net::Loop::now());
  } else if (line.exit_code) {
    log.write(line.level, line.event, line.sentence,
              {{"exit_code", std::to_string(*line.exit_code)}});
  } else {
    log.write(line.level, line.event, line.sentence);
  }
}

void Worker::ask(const Shift::Ask& ask) {
  const bool may_begin = !ask.needs_permit || permit_.work_begins();
  if (ask.is_turn) {
    environment_ = listener_.environment();
  } else if (environment_.empty() || (shift_.is_warm() && !permit_.turn())) {
    // A new standby had no turn yet.
    environment_ = environment_at_start();
  }
  context_.keeper.beat();  // for the keeper to know the lease, or that there is none
  step(Shift::Asked{may_begin});
}

/// The variables for a hook that runs before the first turn of this process. The token and the term
/// are left out, because they would be those of another goose.
std::vector<std::string> Worker::environment_at_start() const {
  std::vector<std::string> variables = listener_.environment();
  std::erase_if(variables, [](const std::string& it) {
    return it.starts_with("DUCK_TOKEN=") || it.starts_with("DUCK_TERM=");
  });
  return variables;
}

bool Worker::begin(const Shift::Begin& begin) {
  why_it_ends_ = begin.why;
  context_.job->job.containment.permit_all();
  return context_.keeper.tell(guard::Begin{begin.work, begin.why, environment_});
}

/// The keeper takes the addresses when no other machine can have them any more.
bool Worker::take_addresses() {
  stand_in_->leave_addresses();
  const guard::TakeAddresses take = permit_.addresses_free();
  if (!context_.keeper.tell(take)) return false;
  const Duration wait = take.free_at - net::Loop::now();
  if (wait > Duration{0}) {
    context_.log.info("address", "another machine may have the address for another " +
                                     wire::rough_text(wait) + ": this one waits for so long");
  }
  return true;
}

void Worker::give_back(const Shift::GiveBack& order) {
  if (order.why.empty()) return permit_.give_back(order.reason, {});
  permit_.give_back(order.reason, [this, order](bool is_given) {
    step(Shift::Answered{.is_given = is_given, .reason = order.reason, .why = order.why});
  });
}

void Worker::hear(const guard::FromKeeper& reply) {
  if (const auto* has = std::get_if<guard::HasAddresses>(&reply)) {
    if (!has->well) addresses_->look_now();  // the reason depends on it
    step(Shift::AddressesTaken{has->well, addresses_->are_set_by_others()});
    if (shift_.has_addresses()) addresses_->taken();
  } else if (const auto* asked = std::get_if<guard::NeighboursAsked>(&reply)) {
    addresses_->hear(*asked);
  } else if (const auto* part = std::get_if<guard::PartEnded>(&reply)) {
    step(*part);
  } else if (const auto* ended = std::get_if<guard::WorkEnded>(&reply)) {
    step(*ended);
  } else if (std::holds_alternative<guard::WorkEnds>(reply)) {
    step(guard::WorkEnds{});
  } else if (std::holds_alternative<guard::LastHookBegan>(reply)) {
    step(guard::LastHookBegan{});
  } else if (std::holds_alternative<guard::WorkLives>(reply)) {
    step(guard::WorkLives{});
  }
}

bool Worker::is_healthy() const {
  return shift_.is_healthy(net::Loop::now()) && !(addresses_ && addresses_->are_set_by_others());
}

std::optional<bool> Worker::has_addresses() const {
  return addresses_ ? std::optional{shift_.has_addresses()} : std::nullopt;
}

std::string Worker::address_trouble() const { return addresses_ ? addresses_->trouble() : ""; }

std::string Worker::cleanup_text() const {
  if (!earlier_run_) return "runs its on-duck hook before it may " + context_.words.begin;
  const std::vector<std::string> found = earlier_run_->found();
  return "waits until the processes are dead that an earlier run has left behind" +
         (found.empty() ? "" : ": " + membership::joined(found));
}

}  // namespace duckduckgoose::node
