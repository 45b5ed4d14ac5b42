#include "cluster/store_chaos.hpp"

#include <array>
#include <chrono>
#include <csignal>

#include "cluster/name_checker.hpp"
#include "core/names.hpp"

namespace duckduckgoose::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::array<Duration, 3> waits{elector::lease_ttl_min, seconds{15},
                                        elector::lease_ttl_default};
constexpr std::uint64_t machines_max = 4;
constexpr std::uint64_t actions_max = 40;
/// A command can ignore SIGTERM, in which case it is killed after --stop-timeout (8 s).
constexpr Duration time_to_stop = seconds{9};
constexpr int actions_on_store = 8;
constexpr int actions_on_runner = 7;

/// A read returns the latest record almost immediately, and a machine acquires the lease after
/// `wait`. The margin allows for a slow clock and for requests in flight.
Duration holder_after(Duration wait) { return wait * 3 / 2 + seconds{3}; }

}  // namespace

StoreChaos::StoreChaos(std::uint64_t seed)
    : prng_{seed * 0x9e3779b97f4a7c15U + 1},
      wait_{waits.at(prng_.below(waits.size()))},
      request_time_{seed % 2 == 0 ? elector::script_timeout(wait_) : elector::api_timeout(wait_)},
      has_sidecars_{seed % 3 == 0 && seed % 9 != 0},
      store_{cluster_.world, Prng{prng_.next()}},
      cluster_{prng_.next()} {
  cluster_.on_program = [this](const fake::Program& program) { see(program); };
  cluster_.world.programs.behaviour = [this](const fake::Program&) { return behaviour(); };
  store_.on_change = [this](const std::string& text) { see_record(text); };
  if (seed % 3 == 0) clients_.emplace(cluster_.world, Prng{seed}, wait_);
  const std::uint64_t many = 2 + prng_.below(machines_max - 1);
  for (std::size_t place = 0; place < many; ++place) add_runner(place);
}

void StoreChaos::add_runner(std::size_t place) {
  const auto machine = cluster_.world.add_machine("10.0.0." + std::to_string(place + 1));
  cluster_.world.machine(machine).fast = static_cast<int>(prng_.below(3)) * 10 - 10;  // up to 1%
  SimCluster::Runner& runner = cluster_.add_runner(machine, "mail");
  runner.on_line = [this, place](std::string_view line) {
    cluster_.tell(name_of_place(place) + " " + std::string{line});
  };
  if (prng_.below(3) == 0) runner.settings.workload->on_exit = supervise::OnExit::handover;
  runner.settings.external_store = runner::StoreSettings{
      .location = "the store",
      .machine = name_of_place(place),
      .ttl = wait_,
      .open =
          [this](net::Loop& loop, const elector::StoreListener& /*listener*/) {
            return store_.open(loop, request_time_);
          },
      .release_address = SimKeeper::mailbox};
  if (clients_) {
    runner.settings.external_store->probe_port = StoreClients::port;
    clients_->start(machine);
  }
  if (has_sidecars_) {
    runner.settings.workload->programs.command.clear();
    runner.settings.workload->programs.on_goose = "report-turn";
  }
  runners_.push_back(&runner);
}

ChaosResult StoreChaos::run() {
  ChaosResult result;
  start_all();
  const std::uint64_t many = prng_.below(actions_max);
  for (std::uint64_t i = 0; i < many && !is_over(); ++i) {
    cluster_.run_for(prng_.up_to(prng_.below(3) == 0 ? wait_ : wait_ / 10));
    act();
  }
  if (!is_over()) clear_sky(result);
  if (!is_over()) expect_peace();
  if (!is_over()) expect_patience();
  if (!is_over()) expect_nothing_left();
  result.violation = checker_.violation();
  cluster_.add_to(result);
  result.counts.faults = faults_;
  result.elections = turns_;
  return result;
}

/// Starts the stopped runners, as a service manager would. Only a sidecar has to honour the holds
/// of its previous run, because a command dies with its runner (docs/external-stores.md).
void StoreChaos::start_all() {
  for (SimCluster::Runner* const it : runners_) {
    const bool has_started = it->start();
    if (has_started && clients_ && !has_sidecars_) clients_->forget_holds(it->machine);
  }
}

void StoreChaos::act() {
  ++faults_;
  if (prng_.below(2) == 0) start_all();
  if (prng_.below(2) == 0) return act_on_store(prng_.below(actions_on_store));
  act_on(*runners_[holder_or_any()], prng_.below(actions_on_runner));
}

/// Half of the faults hit the machine that is running the command.
std::size_t StoreChaos::holder_or_any() {
  if (prng_.below(2) == 0 && !commands_.empty()) return commands_.begin()->second;
  if (has_sidecars_ && prng_.below(2) == 0) return last_machine_;
  return prng_.below(runners_.size());
}

void StoreChaos::act_on_store(std::uint64_t action) {
  SimStore::FaultProfile& faults = store_.faults;
  switch (action) {
    case 0:
      cluster_.tell("the store is away");
      faults.is_away = true;
      return;
    case 1:
      cluster_.tell("nobody has a record any more");
      return store_.overwrite(prng_.below(2) == 0 ? "" : "no record");
    case 2:
      cluster_.tell("the store has lost its last writes");
      return store_.restore();
    case 3:
      return ask_for_heir();
    case 4:
      cluster_.tell("the store is well");
      return store_.come_back();
    case 5: {
      const std::size_t place = holder_or_any();
      cluster_.tell(name_of_place(place) + " is cut off from the store");
      store_.cut_off.insert(runners_[place]->machine);
      return;
    }
    default:
      cluster_.tell("the store makes mistakes");
      faults = {.delay_max = prng_.up_to(wait_ / 15),
                .lost = static_cast<std::uint32_t>(prng_.below(300)),
                .stale = static_cast<std::uint32_t>(prng_.below(300)),
                .doubled = static_cast<std::uint32_t>(prng_.below(300)),
                .unseen = static_cast<std::uint32_t>(prng_.below(500))};
  }
}

/// Requests a handover as an operator would.
void StoreChaos::ask_for_heir() {
  auto record = elector::parse_record(store_.text());
  if (!record || record->holder.empty()) return;
  cluster_.tell("another machine is to take over");
  record->handover_to = elector::any_machine;
  record->nonce = prng_.next();
  store_.overwrite(elector::to_text(*record));
}

/// Never freezes both a runner and its keeper. If neither of them can run, nothing can kill the
/// command (docs/internals/safety.md).
void StoreChaos::act_on(SimCluster::Runner& runner, std::uint64_t action) {
  constexpr std::array<std::string_view, actions_on_runner> words{
      "kill", "kill the keeper of", "kill both of", "freeze", "freeze the keeper of",
      "stop", "cut the power of"};
  cluster_.tell(std::string{words.at(action)} + " " + name_of_place(runner.machine));
  runner.resume();
  fake::Machine& machine = cluster_.world.machine(runner.machine);
  switch (action) {
    case 0:
      return runner.kill();
    case 1:
      return runner.kill_keeper();
    case 2:
      return runner.kill_both();
    case 3:
      runner.freeze();
      break;
    case 4:
      runner.freeze_keeper();
      break;
    case 5:
      if (runner.keeper) runner.keeper->take_signal(SIGTERM);
      return;
    default:
      runner.kill_both();
      machine.disk = machine.disk.after_a_power_cut(cluster_.world.prng);
      return;
  }
  cluster_.world.call_at(cluster_.world.now() + prng_.up_to(2 * wait_), 0,
                         [&runner] { runner.resume(); });
}

void StoreChaos::clear_sky(ChaosResult& result) {
  cluster_.tell("the faults stop");
  is_calm_ = true;
  store_.come_back();
  for (SimCluster::Runner* const it : runners_) it->resume();
  const Instant began = cluster_.world.now();
  const auto is_there = [this] {
    start_all();
    return is_over() || working_count() > 0;
  };
  bool has_holder = cluster_.run_until(is_there, holder_after(wait_));
  // A runner that is backing off after a failure might be the only one to know the token of a lost
  // record. It restores that token when it returns, which restarts everyone's wait (rule E6).
  if (!has_holder && token_restored_at_ > began)
    has_holder = cluster_.run_until(is_there, token_restored_at_ - began);
  if (!has_holder) {
    return violate("a holder after the faults",
                   "there is none after " + in_ms(cluster_.world.now() - began));
  }
  result.goose_after = static_cast<double>((cluster_.world.now() - began).count()) /
                       static_cast<double>(wait_.count());
}

/// Checks that the command stays on the same machine.
void StoreChaos::expect_peace() {
  // Settle first: a runner might have been told to stop earlier, and a late write can end a turn.
  const auto is_wrong = [this] {
    start_all();
    return is_over();
  };
  if (cluster_.run_until(is_wrong, 3 * wait_)) return;
  const std::size_t turns = turns_;
  cluster_.run_for(3 * wait_);
  if (turns_ != turns || working_count() != 1) {
    violate("peace", std::to_string(turns_ - turns) + " turns have begun, and " +
                         std::to_string(working_count()) + " machines are working");
  }
}

/// Checks that a store outage of half the wait (--lease) changes nothing. With the shortest wait,
/// the outage has to be shorter, because the final requests themselves can take too long.
void StoreChaos::expect_patience() {
  const std::size_t turns = turns_;
  cluster_.tell("the store is away for a while");
  store_.faults.is_away = true;
  cluster_.run_for(wait_ == elector::lease_ttl_min ? wait_ * 2 / 5 : wait_ / 2);
  store_.come_back();
  cluster_.run_for(2 * wait_);
  if (turns_ != turns || working_count() != 1) violate("patience", "the command has ended");
}

void StoreChaos::expect_nothing_left() {
  for (const SimCluster::Runner* const it : runners_) {
    if (it->keeper) it->keeper->take_signal(SIGTERM);
  }
  cluster_.run_for(time_to_stop);
  for (const SimCluster::Runner* const it : runners_) {
    if (it->loop || it->keeper) {
      violate("nothing left", name_of_place(it->machine) + " has not ended");
    }
  }
  const auto record = elector::parse_record(store_.text());
  const bool is_free = record && record->holder.empty() && record->ttl == Duration{0};
  if (!commands_.empty() || !is_free) violate("nothing left", "the record is " + store_.text());
}

/// A sidecar's hook sometimes fails, which makes its runner hand over as a failed check would.
fake::Behaviour StoreChaos::behaviour() {
  if (has_sidecars_)
    return {.runs_for = Duration{0}, .exit_code = !is_calm_ && prng_.below(4) == 0 ? 1 : 0};
  fake::Behaviour command{.stops_after = prng_.up_to(milliseconds{500})};
  if (is_calm_) return command;
  if (prng_.below(2) == 0) command.stops_after.reset();
  if (prng_.below(4) == 0) command.runs_for = prng_.up_to(wait_);
  return command;
}

void StoreChaos::see_record(const std::string& text) {
  cluster_.tell("record " + text);
  const auto record = elector::parse_record(text);
  if (!record) return;
  if (record->holder.empty() && record->token > stored_token_)
    token_restored_at_ = cluster_.world.now();
  stored_token_ = record->token;
}

void StoreChaos::see(const fake::Program& program) {
  const std::string what = name_of_place(program.machine);
  if (program.exit_code) {
    cluster_.tell(what + " ends");
    commands_.erase(program.id);
    return;
  }
  const Token token = token_of(program);
  cluster_.tell(what + " starts with token " + std::to_string(token.value));
  if (!commands_.empty()) {
    violate("one holder", what + " starts, and the command still runs on " +
                              name_of_place(commands_.begin()->second));
  }
  if (const auto rival = clients_ ? clients_->rival_of(program.machine) : std::nullopt)
    violate("hold", what + " starts during the hold of " + name_of_place(*rival));
  const bool is_new = token != last_token_;
  if (token < last_token_ || (!is_new && program.run_id != last_run_)) {
    violate("growing tokens", what + " has an old token");
  }
  if (is_new) ++turns_;
  last_token_ = token;
  last_run_ = program.run_id;
  last_machine_ = program.machine;
  commands_[program.id] = program.machine;
}

}  // namespace duckduckgoose::sim
