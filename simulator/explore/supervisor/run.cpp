#include "explore/supervisor/run.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <utility>

#include "core/names.hpp"
#include "explore/supervisor/coverage.hpp"

namespace duckduckgoose::sim {

using keeper::ProgramKind;

namespace {

using namespace std::chrono_literals;

/// One branch point before each deadline at the end of a lease: before SIGTERM, before the SIGKILL
/// that makes room for the last hook, before the keeper's final SIGKILL, before the node takes over
/// and before the node's watchdog thread kills the programs. The last point is after expiry.
constexpr std::array<Duration, 6> before_lease_end{400ms, 200ms, 60ms, 16ms, 11ms, -50ms};
/// The branch points at the end of a takeover delay: before the SIGKILL that makes room for the
/// last hook, before the keeper's final SIGKILL, and at expiry.
constexpr std::array<Duration, 3> before_delay_end{450ms, 60ms, 0ms};
constexpr Duration stall_max = 2500ms;
constexpr Duration slow_save_time = 400ms;
constexpr Duration stuck_save_time = 1200ms;
/// The command must be working again within this time. A failed machine stands aside for a minute.
constexpr Duration run_time_max = 3min;
constexpr int events_max = 100'000;

constexpr std::array program_names{"on-goose", "command", "on-duck", "health"};

ProgramKind kind_of(const fake::Program& program) {
  const auto is_named = [&](const char* name) { return program.what.argv.back().ends_with(name); };
  return ProgramKind(std::ranges::find_if(program_names, is_named) - program_names.begin());
}

}  // namespace

SupervisorRun::SupervisorRun(const SupervisorWorld& setup, std::span<const Branch> branches,
                             std::string* story)
    : setup_{setup},
      branches_{branches},
      story_{story},
      phase_{setup.plot == Deviation::none ? Phase::during : Phase::before},
      node_{world_,
            setup,
            checker_,
            {.on_input_of_node = [this] { node_has_input_ = true; },
             .on_input_of_keeper = [this] { keeper_has_input_ = true; },
             .on_lease = [this](Instant end, bool is_new) { on_lease(end, is_new); },
             .save_time =
                 [this] {
                   const Deviation it =
                       choose(std::array{Deviation::slow_save, Deviation::stuck_save});
                   if (it == Deviation::none) return Duration{500us};
                   return it == Deviation::slow_save ? slow_save_time : stuck_save_time;
                 }}} {
  world_.programs.behaviour = [this](const fake::Program& it) { return behaviour_of(it); };
  world_.programs.on_change = [this](const fake::Program& it) { on_program(it); };
  world_.addresses.on_change = [this](std::size_t /*machine*/, bool is_here) {
    note(is_here ? "the address comes" : "the address goes");
    checker_.on_address(is_here);
  };
  node_.writes_log = story != nullptr;
  node_.on_line = [this](std::string_view line) { note(line.substr(0, line.find('\n'))); };
}

void SupervisorRun::note(std::string_view what) {
  if (story_ == nullptr) return;
  *story_ += "  " + in_ms(world_.now().time_since_epoch() - fake::World::began) + "  ";
  story_->append(what) += '\n';
}

void SupervisorRun::play() {
  const Instant end = world_.now() + run_time_max;
  TransitionCoverage& transitions = TransitionCoverage::install();
  static_cast<void>(transitions.take_unlisted());  // from the teardown of the previous run
  node_.start();
  for (int events = 0; !checker_.violation(); ++events) {
    if (events == events_max || world_.now() >= end || !world_.run_once()) {
      checker_.fail("liveness", "the command does not work again");
    }
    checker_.check((node_.lives() && !is_frozen(false)) || (node_.keeper && !is_frozen(true)));
    restart_if_dead();
    if (node_has_input_ || keeper_has_input_) branch();
    calm_since_ = is_calm() ? calm_since_.value_or(world_.now()) : std::optional<Instant>{};
    if (!calm_since_ || world_.now() < *calm_since_ + 50ms) continue;
    if (phase_ != Phase::before) break;
    phase_ = Phase::during;
    note(to_text(setup_.plot));
    apply(setup_.plot);
    calm_since_.reset();
  }
  // Reported last, because a violated invariant says more about the bug.
  if (const auto it = transitions.take_unlisted()) checker_.fail("transition", *it);
  story_ = nullptr;
}

bool SupervisorRun::is_frozen(bool keeper) const {
  if (keeper) return node_.keeper && world_.is_frozen(node_.keeper->process());
  return node_.lives() && world_.is_frozen(node_.process());
}

/// The command is working, and nothing in progress would stop it.
bool SupervisorRun::is_calm() const {
  return checker_.works() && node_.lives() && node_.keeper && node_.keeps_lease() &&
         node_.is_renewed && !checks_fail_ && !is_frozen(false) && !is_frozen(true) &&
         world_.free_at(node_.process()) <= world_.now();
}

/// Acts like systemd: once both processes are gone, kills any leftovers and restarts the node.
void SupervisorRun::restart_if_dead() {
  if (node_.loop || node_.keeper || std::exchange(is_restarting_, true)) return;
  world_.call_at(world_.now() + 100ms, 0, [this] { world_.programs.kill_orphans(); });
  world_.call_at(world_.now() + 1s, 0, [this] {
    note("the node starts again");
    is_restarting_ = false;
    node_.start();
  });
}

/// True if the deviation counts towards the limit. The end of a stall counts only if its start did
/// not. SupervisorWorld::plot never counts.
bool SupervisorRun::counts(Deviation deviation) const {
  if (deviation < Deviation::resume_node || deviation > Deviation::resume_renewals) return true;
  constexpr int stalls = 3;
  return std::to_underlying(deviation) - stalls == std::to_underlying(setup_.plot);
}

Deviation SupervisorRun::choose(std::span<const Deviation> possible) {
  const auto point = static_cast<std::uint16_t>(points_++);
  if (branches_.empty()) {
    const bool may_deviate = phase_ == Phase::during && deviations_ < setup_.deviations_max;
    for (const Deviation it : possible) {
      const bool is_allowed = std::ranges::count(setup_.deviations, it) > 0;
      if (!counts(it) || (may_deviate && is_allowed)) further_.push_back({point, it});
    }
  }
  if (branches_.empty() || branches_.front().point != point) return Deviation::none;
  const Deviation chosen = branches_.front().deviation;
  branches_ = branches_.subspan(1);
  if (counts(chosen)) ++deviations_;
  note(to_text(chosen));
  return chosen;
}

/// Several deviations can happen at the same instant, so another branch point follows each one.
void SupervisorRun::branch() {
  for (Deviation chosen{}; phase_ != Phase::before;) {
    std::vector<Deviation> possible;
    // The order of simultaneous deviations hardly matters, so only ascending order is tried.
    for (auto i = std::to_underlying(chosen) + 1; Deviation(i) < Deviation::program_fails; ++i) {
      if (is_possible(Deviation(i))) possible.push_back(Deviation(i));
    }
    chosen = choose(possible);
    if (chosen == Deviation::none) break;
    apply(chosen);
  }
  node_has_input_ = keeper_has_input_ = false;
}

/// A process stalls only when it has input, because stalling earlier would be equivalent.
bool SupervisorRun::is_possible(Deviation deviation) const {
  const bool is_free = node_.lives() && world_.free_at(node_.process()) <= world_.now();
  const bool node_acts = is_free && !is_frozen(false);
  switch (deviation) {
    case Deviation::stall_node:
    case Deviation::slow_save:
    case Deviation::stuck_save:
      return node_has_input_ && node_acts;
    case Deviation::stall_keeper:
      return keeper_has_input_ && node_.keeper && !is_frozen(true);
    case Deviation::stall_renewals:
      return node_has_input_ && node_.is_renewed && node_.keeps_lease();
    case Deviation::resume_node:
      return is_frozen(false);
    case Deviation::resume_keeper:
      return is_frozen(true);
    case Deviation::resume_renewals:
      return !node_.is_renewed;
    case Deviation::kill_node:
      return is_free;
    case Deviation::kill_keeper:
    case Deviation::sigterm:
    case Deviation::second_sigint:
      return node_.keeper != nullptr;
    case Deviation::kill_command:
      return command_ != 0;
    case Deviation::handover:
    case Deviation::depose:
      return node_acts && node_.keeps_lease();
    case Deviation::supersede:
      return node_acts && node_.can_be_superseded();
    default:
      return false;
  }
}

void SupervisorRun::apply(Deviation deviation) {
  const auto in_node = [this](fake::World::Task task) {
    world_.call(node_.process(), std::move(task));
  };
  switch (deviation) {
    case Deviation::stall_node:
      node_.freeze();
      return stall_for_a_while(Deviation::resume_node);
    case Deviation::stall_keeper:
      node_.freeze_keeper();
      return stall_for_a_while(Deviation::resume_keeper);
    case Deviation::stall_renewals:
      node_.is_renewed = false;
      return stall_for_a_while(Deviation::resume_renewals);
    case Deviation::resume_node:
      return world_.resume(node_.process());
    case Deviation::resume_keeper:
      return world_.resume(node_.keeper->process());
    case Deviation::resume_renewals:
      node_.is_renewed = true;
      return;
    case Deviation::kill_node:
      node_.kill();
      return mark(world_.now());
    case Deviation::kill_keeper:
      node_.kill_keeper();
      return mark(world_.now());
    case Deviation::kill_command:
      return world_.programs.signal(command_, SIGKILL);
    case Deviation::slow_save:
      return in_node([this] { node_.save(slow_save_time); });
    case Deviation::stuck_save:
      return in_node([this] { node_.save(stuck_save_time); });
    case Deviation::handover:
      return in_node([this] { node_.hand_over(); });
    case Deviation::depose:
      return in_node([this] { node_.depose(); });
    case Deviation::supersede:
      return in_node([this] { node_.supersede(); });
    case Deviation::unhealthy:
      checks_fail_ = true;
      return;
    case Deviation::second_sigint:
      node_.keeper->take_signal(SIGINT);
      return node_.keeper->take_signal(SIGINT);
    case Deviation::sigterm:
      return node_.keeper->take_signal(SIGTERM);
    default:
      return;
  }
}

/// The branch point comes before the other process concludes that the stalled one is hung.
void SupervisorRun::stall_for_a_while(Deviation resume) {
  mark(world_.now() + 100ms);
  world_.call_at(world_.now() + stall_max, 0, [this, resume] {
    if (!is_possible(resume)) return;
    note(to_text(resume));
    apply(resume);
  });
}

void SupervisorRun::mark(Instant at) {
  world_.call_at(at, 0, [this] { node_has_input_ = keeper_has_input_ = true; });
}

void SupervisorRun::on_lease(Instant end, bool is_new) {
  for (const net::TimerId& it : std::exchange(marks_, {})) world_.cancel(0, it);
  for (const Duration before : before_lease_end) {
    marks_.push_back(
        world_.call_at(end - before, 0, [this] { node_has_input_ = keeper_has_input_ = true; }));
  }
  // The checker must run at exactly this moment.
  marks_.push_back(world_.call_at(end, 0, [] {}));
  if (setup_.delay > Duration{0}) {
    for (const Duration before : before_delay_end) {
      marks_.push_back(world_.call_at(end + setup_.delay - before, 0,
                                      [this] { node_has_input_ = keeper_has_input_ = true; }));
    }
  }
  if (!is_new) return;
  note("the node gets the lease");
  node_has_input_ = true;
  checks_fail_ = false;
  const bool has_deviated = setup_.plot != Deviation::none || deviations_ == setup_.deviations_max;
  if (phase_ == Phase::during && has_deviated) phase_ = Phase::after;
}

/// Every program has a child that survives the keeper's death.
fake::Behaviour SupervisorRun::behaviour_of(const fake::Program& program) {
  using enum Deviation;
  fake::Behaviour it{.runs_for = 10ms, .stops_after = 10ms, .outlives_parent = true};
  Deviation chosen = none;
  if (kind_of(program) == ProgramKind::command) {
    // The command's reaction to SIGTERM matters only later, so it is chosen even before the plot.
    const Phase phase = std::exchange(phase_, std::max(phase_, Phase::during));
    chosen = choose(std::array{program_hangs});
    phase_ = phase;
    it.runs_for.reset();
  } else {
    chosen = choose(std::array{program_fails, program_is_slow, program_hangs});
  }
  const bool is_ill = checks_fail_ && kind_of(program) == ProgramKind::health;
  if (chosen == program_fails || is_ill) it.exit_code = 1;
  if (chosen == program_is_slow) it.runs_for = 500ms;
  if (chosen == program_hangs) it.runs_for = it.stops_after = std::nullopt;
  return it;
}

void SupervisorRun::on_program(const fake::Program& program) {
  if (program.is_forbidden) return;
  const ProgramKind kind = kind_of(program);
  const std::string name = program_names.at(std::size_t(kind));
  if (kind == ProgramKind::command) command_ = program.exit_code ? 0 : program.id;
  const bool is_of_node = node_.lives() && program.parent == node_.process();
  (is_of_node ? node_has_input_ : keeper_has_input_) = true;
  if (!program.exit_code) {
    note(name + (is_of_node ? " starts as a child of the node" : " starts"));
    return checker_.on_start(kind);
  }
  note(name + " exits with " + std::to_string(*program.exit_code));
  checker_.on_exit(kind, *program.exit_code);
}

}  // namespace duckduckgoose::sim
