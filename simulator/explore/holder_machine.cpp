#include "explore/holder_machine.hpp"

#include <algorithm>
#include <utility>

#include "explore/holder_prints.hpp"

namespace duckduckgoose::sim {

namespace {

constexpr ClusterId cluster{1};

/// Each of a runner's connections has its own id.
names::RunnerId line_of(const HolderMachine& machine, std::size_t name) {
  return {machine.starts * holder_names_max + name + 1};
}

/// Called once all of the command's processes are dead and its runner has noticed.
void stop(names::RunnerLease& runner) {
  runner.set_unconfirmed_stop(false);
  runner.set_state(names::ClaimState::waits);
}

/// Delivers the node's repeated answers. True if the runner has no reason to ask.
bool follow_repeats(HolderMachine& machine, std::size_t name, Instant now) {
  names::RunnerLease& runner = machine.runners.at(name);
  const names::NameAgent::Effects effects = machine.agent->effects(now, {});
  for (const auto& [to, response] : effects.repeats) runner.on_response(response);
  return runner.until() && effects.wakeups.empty() &&
         machine.agent->entries().at(holder_name(name)).repeats_left > 0;
}

}  // namespace

std::string holder_name(std::size_t index) { return index == 0 ? "mail" : "web"; }

Instant clock_at(bool is_fast, std::size_t step, int steps_of_promise) {
  constexpr Instant begin{std::chrono::seconds{10}};
  return begin + static_cast<int>(step) * (is_fast ? fast_step : slow_step) * 2 / steps_of_promise;
}

HolderMachines::Index HolderMachines::begin(std::size_t place, bool is_fast) {
  HolderMachine machine{
      .place = static_cast<std::uint8_t>(place),
      .is_fast = is_fast,
      .is_unguarded = world_.unguarded == place && !world_.loses_guard,
      .has_shared_vip = {world_.shares_vip, world_.shares_vip && world_.limits.edits == 0}};
  if (world_.has_siblings) {
    for (names::RunnerLease& runner : machine.runners) {
      runner.on_response({.token = Token{1}, .cluster_id = cluster});
      stop(runner);
    }
  }
  start(machine, clock_at(is_fast, 0));
  return keep(std::move(machine));
}

HolderMachines::Step HolderMachines::after(Index index, std::size_t step, Event event) {
  const std::uint64_t key = print_of(index, step, event.kind, event.detail);
  if (const auto known = step_of_.find(key)) return steps_[*known];
  HolderMachine machine = kept_[index];
  const Instant now = clock_at(machine.is_fast, step, world_.steps_of_promise);
  Index question = none;
  using Kind = Event::Kind;
  if (event.kind == Kind::ask) {
    if (auto asked = machine.agent->request(now, Term{event.detail}, names::Transport::own_frame)) {
      const HolderMail mail{machine.place, static_cast<std::uint8_t>(step), std::move(*asked)};
      question = mails_.keep(mail, print_of(mail));
    }
  } else if (event.kind == Kind::read) {
    machine.agent->on_response(now, std::get<names::RenewResponse>(mails_[event.detail].content));
  } else if (event.kind == Kind::crash || event.kind == Kind::die) {
    machine.agent.reset();
    machine.is_linked.fill(false);
    const auto until = machine.runners.front().until();
    if (event.kind == Kind::die && until && machine.is_unguarded)
      machine.vip_until = *until + holder_promise;
    if (event.kind == Kind::die) machine.runners = {};
  } else if (event.kind == Kind::start) {
    start(machine, now);
  } else if (event.kind == Kind::link) {
    link(machine, now, event.detail);
  } else if (event.kind == Kind::end) {
    stop(machine.runners.at(event.detail));
  } else if (event.kind == Kind::lose_guard) {
    machine.agent->detach(now, line_of(machine, 0));
    machine.runners.front() = {};
    machine.is_unguarded = true;
    link(machine, now, 0);
  } else if (event.kind == Kind::hear) {
    const auto& heard = std::get<HolderList>(mails_[event.detail].content);
    machine.agent->on_delay_list(now, heard.term, heard.list);
  } else if (event.kind == Kind::save) {
    machine.saved_delays = machine.agent->echoes().names();
  } else if (event.kind == Kind::edit) {
    machine.agent->detach(now, line_of(machine, 1));
    machine.runners.back() = {};
    machine.has_shared_vip.back() = true;
    link(machine, now, 1);
  }
  if (machine.agent && !machine.must_save()) machine.agent->on_delays_saved(machine.saved_delays);
  talk(machine, now);
  const Step result{keep(std::move(machine)), question};
  step_of_.add(key, steps_.keep(result, key));
  return result;
}

/// A waiting runner connects immediately. One whose command is still running connects later, and so
/// do siblings.
void HolderMachines::start(HolderMachine& machine, Instant now) const {
  ++machine.starts;
  machine.agent.emplace(
      names::NameAgent::Options{
          .starts = machine.starts,
          .cluster = cluster,
          .promise = holder_promise * (world_.was_longer ? 2 : 1),
          .echoes = names::DelayEchoes{world_.delay_times(), machine.saved_delays}},
      now);
  if (world_.has_siblings && machine.starts > 1) return;
  for (std::size_t slot = 0; slot < world_.runners(); ++slot) {
    if (!machine.runs(slot)) link(machine, now, slot);
  }
}

void HolderMachines::link(HolderMachine& machine, Instant now, std::size_t slot) const {
  const bool is_default = has_default_delay(machine);
  std::vector<std::string> vips;
  if (world_.shares_vip)
    vips.emplace_back(machine.has_shared_vip.at(slot) ? "10.0.0.7" : "10.0.0.8");
  machine.is_linked.at(slot) = machine.agent->attach(
      now, line_of(machine, slot), holder_name(world_.name_of(slot)), names::priority_default,
      (is_default ? world_.default_delay : world_.delay) * fast_step, machine.is_unguarded,
      is_default, std::move(vips));
}

bool HolderMachines::has_default_delay(const HolderMachine& machine) const {
  return world_.default_delay > 0 && machine.place + 1U == world_.machines;
}

/// When the command's processes are dead: once the lease and the takeover delay have expired.
Instant HolderMachines::killed_at(const names::RunnerLease& runner) const {
  const auto safe = [](int steps) {
    return std::max(Duration{0}, minus_clock_drift(steps * fast_step));
  };
  return std::max(*runner.until() + safe(world_.delay),
                  runner.delayed_until().value_or(Instant{}) + safe(world_.default_delay));
}

void HolderMachines::talk(HolderMachine& machine, Instant now) const {
  for (std::size_t slot = 0; slot < world_.runners(); ++slot) {
    names::RunnerLease& runner = machine.runners.at(slot);
    if (runner.until() && now >= killed_at(runner)) stop(runner);
    if (!machine.is_linked.at(slot)) {
      // The runner's node has exited, so the runner tries to reconnect.
      if (machine.agent && !runner.until() && !world_.has_siblings) link(machine, now, slot);
      if (!machine.is_linked.at(slot)) continue;
    }
    if (world_.stops_silently && runner.until() && now >= *runner.until()) continue;
    if (world_.repeats_answers && follow_repeats(machine, slot, now)) continue;
    names::RunnerRequest request = runner.request(now);
    request.repeat = world_.repeats_answers;
    if (world_.has_last_resorts) {
      request.link = names::CarrierState::down;
      request.last_resort =
          request.is == names::ClaimState::waits && (machine.place == 0 || runner.token());
    }
    runner.on_response(machine.agent->on_request(now, line_of(machine, slot), request));
    runner.set_unconfirmed_stop(world_.delay > 0 && runner.until());
  }
  // Discard the notifications, since the runners have just asked anyway.
  if (machine.agent) static_cast<void>(machine.agent->effects(now, {}));
}

HolderMachines::Index HolderMachines::keep(HolderMachine machine) {
  const std::uint64_t print =
      print_of(machine.place, machine.is_fast, machine.starts, machine.agent, machine.runners,
               machine.is_linked, machine.is_unguarded, machine.vip_until, machine.saved_delays,
               machine.has_shared_vip);
  return kept_.keep(std::move(machine), print);
}

}  // namespace duckduckgoose::sim
