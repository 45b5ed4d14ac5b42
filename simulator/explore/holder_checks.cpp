#include <algorithm>
#include <utility>

#include "explore/holder_prints.hpp"
#include "explore/holder_search.hpp"

/// The checks that HolderSearch applies to each state, and the trace that leads to the last state.
namespace duckduckgoose::sim {

namespace {

/// Once the faults stop, every name has a holder within 3.5 promises, or 5.5 if the promise was
/// just shortened, plus any takeover delay.
constexpr std::size_t steps_to_holders = 7;
constexpr std::size_t steps_to_holders_after_change = 11;

using HolderEvent = HolderMachines::Event;

}  // namespace

/// A machine that has not been told to wait adds the virtual IP as soon as its turn starts.
void HolderSearch::check_vips(const State& state) {
  if (!world_.unguarded) return;
  const std::size_t owner = *world_.unguarded;
  if (now_at(state, owner) >= machines_[state.machines.at(owner)].vip_until) return;
  for (std::size_t place = 0; place < world_.machines; ++place) {
    const HolderMachine& machine = machines_[state.machines.at(place)];
    if (place != owner && machine.runs(0) && !machine.runners.front().is_late())
      violate("vip", "two machines have the virtual IP", state);
  }
}

void HolderSearch::check_shared_vip(const State& state) {
  int users = 0;
  for (std::size_t place = 0; place < world_.machines; ++place) {
    const HolderMachine& machine = machines_[state.machines.at(place)];
    for (std::size_t name = 0; name < world_.names; ++name)
      users += machine.has_shared_vip.at(name) && machine.runs(name) ? 1 : 0;
  }
  if (users > 1) violate("one owner", "two services have the virtual IP", state);
}

/// No clock stops in these worlds, so a turn with a valid lease is always the latest (N16, N18).
void HolderSearch::check_superseded(const State& state) {
  for (std::size_t place = 0; place < world_.machines; ++place) {
    const HolderMachine& machine = machines_[state.machines.at(place)];
    for (std::size_t name = 0; machine.agent && name < world_.names; ++name) {
      const auto entry = machine.agent->entries().find(holder_name(name));
      const bool is_superseded =
          entry != machine.agent->entries().end() && entry->second.is_superseded;
      if (is_superseded && machine.runners.at(name).until() > now_at(state, place))
        violate("needless stop", "a turn is superseded although its lease is valid", state);
    }
  }
}

/// A node must listen to the runner whose command is alive, whichever runner reconnected first.
void HolderSearch::check_siblings(const State& state) {
  if (!world_.has_siblings) return;
  for (std::size_t place = 0; place < world_.machines; ++place) {
    const HolderMachine& machine = machines_[state.machines.at(place)];
    if (machine.runs(0) && machine.runs(1)) violate("one holder", "both siblings run", state);
    const std::size_t slot = machine.runs(0) ? 0 : 1;
    if (!machine.runs(slot) || !machine.is_linked.at(slot)) continue;
    const names::RunnerLease& runner = machine.runners.at(slot);
    const names::NameAgent::Entry& entry = machine.agent->entries().at(holder_name(0));
    const bool has_lease = runner.until() > now_at(state, place);
    if (has_lease && entry.token != runner.token())
      violate("needless stop", "a node ignores a runner with a valid lease", state);
    if (!has_lease && !entry.blocks) violate("block", "a node ignores a block", state);
  }
}

bool HolderSearch::runs(const State& state, std::size_t place, std::size_t name) const {
  const HolderMachine& machine = machines_[state.machines.at(place)];
  return machine.runs(name) || (world_.has_siblings && machine.runs(1));
}

void HolderSearch::check(const State& state) {
  check_siblings(state);
  check_vips(state);
  check_shared_vip(state);
  check_superseded(state);
  for (std::size_t name = 0; name < world_.names; ++name) {
    std::string holders;
    std::size_t count = 0;
    for (std::size_t place = 0; place < world_.machines; ++place) {
      if (!runs(state, place, name)) continue;
      holders += (count++ == 0 ? "n" : " and n") + std::to_string(place + 1);
    }
    if (count > 1) violate("one holder", holders + " have the name " + holder_name(name), state);
    if (count > 0 && name == 0 && state.first_name == Switch::stopped)
      violate("disabled", holders + " runs a name that was reported as stopped", state);
  }
}

bool HolderSearch::is_settled(const State& state) const {
  if (state.first_name == Switch::enabled) return are_all_held(state);
  return state.first_name == Switch::stopped && (!world_.shares_vip || are_all_held(state));
}

/// The command of a disabled name exits once its runner has been told to stop it.
void HolderSearch::obey_ends(State& state) {
  if (state.first_name == Switch::enabled) return;
  for (std::size_t place = 0; place < world_.machines; ++place) {
    const bool must_end = machines_[state.machines.at(place)].runners.front().must_end();
    if (must_end) move_machine(state, place, {HolderEvent::Kind::end, 0});
  }
  note_stop(state);
}

/// Names that share a virtual IP count as one.
bool HolderSearch::are_all_held(const State& state) const {
  std::size_t held = 0;
  for (std::size_t name = 0; name < world_.names; ++name) {
    bool is_held = false;
    for (std::size_t place = 0; place < world_.machines; ++place) {
      is_held = is_held || runs(state, place, name);
    }
    held += is_held ? 1 : 0;
  }
  return held >= (world_.shares_vip ? 1 : world_.names);
}

/// Checks liveness once the faults stop: nodes restart, voters elect and all messages arrive. Only
/// one state in eight is checked, because a name that is permanently vacant in one state is also
/// vacant in all its successors.
void HolderSearch::check_that_names_get_holders(State state) {
  const std::uint64_t print =
      print_of(state.machines, state.allocator, state.witness, state.tokens, state.step, state.term,
               state.goose, state.renewed, state.are_free, state.promise, state.first_name);
  constexpr std::uint64_t one_in = 8;
  // Messages in flight are ignored, so many states are equivalent here.
  if (print % one_in != 0 || !hopeful_.add(print, 0)) return;
  state.mail.fill(none);
  for (std::size_t place = 0; place < world_.machines; ++place) {
    const HolderMachine& machine = machines_[state.machines.at(place)];
    if (!machine.agent) move_machine(state, place, {HolderEvent::Kind::start});
    for (std::size_t slot = 0; slot < world_.runners(); ++slot) {
      if (!machines_[state.machines.at(place)].is_linked.at(slot)) {
        move_machine(state, place, {HolderEvent::Kind::link, static_cast<Index>(slot)});
      }
    }
  }
  const std::size_t steps = (world_.was_longer ? steps_to_holders_after_change : steps_to_holders) *
                                world_.steps_of_promise / 2 +
                            world_.delay + world_.default_delay;
  for (std::size_t step = 0; !violation_; ++step) {
    if (state.allocator == none && state.are_free) lead(state, step % world_.machines);
    constexpr int rounds = 3;
    for (int round = 0; round < rounds && state.allocator != none; ++round) {
      for (std::size_t place = 0; place < world_.machines; ++place) {
        move_machine(state, place, {HolderEvent::Kind::ask, state.term});
        for (Index& mail : state.mail) {
          if (mail != none) read(state, std::exchange(mail, none));
        }
      }
      obey_ends(state);
    }
    check(state);
    if (is_settled(state)) return;
    if (step == steps && state.first_name == Switch::disabled)
      return violate("never stops", "a disabled name does not stop", state);
    if (step == steps) return violate("vacant", "a name gets no holder any more", state);
    pass(state, true);
  }
}

void HolderSearch::violate(std::string invariant, std::string what, const State& state) {
  if (violation_) return;
  violation_ = Violation{std::move(invariant), std::move(what),
                         TrueTime{state.step * holder_promise / world_.steps_of_promise}};
}

void HolderSearch::add(const State& state) {
  check(state);
  const bool is_new = seen_.add(print_of_state(state), static_cast<std::uint32_t>(states_.size()));
  if (is_new || violation_) states_.push_back(state);
  if (is_new && !violation_) check_that_names_get_holders(state);
}

std::uint64_t HolderSearch::print_of_state(const State& state) {
  const HolderTally& left = state.left;
  return print_of(state.machines, state.mail, state.allocator, state.old_allocator, state.tokens,
                  left.time, left.questions, left.repeats, left.elections, left.crashes,
                  left.machines, left.ends, left.handovers, left.switches, left.renewals,
                  left.resets, left.strays, left.moves, left.lists, left.edits, state.witness,
                  state.first_name, state.step, state.term, state.goose, state.old_goose,
                  state.old_term, state.renewed, state.are_free, state.can_prove, state.promise);
}

std::vector<HolderSearch::Index> HolderSearch::path_to_last() const {
  std::vector<Index> path{static_cast<Index>(states_.size() - 1)};
  while (states_[path.back()].move.kind != Move::Kind::begin) {
    path.push_back(states_[path.back()].parent);
  }
  std::ranges::reverse(path);
  return path;
}

std::string HolderSearch::story() const {
  std::string text;
  for (const Index index : path_to_last()) text += "  " + text_of(states_[index]) + "\n";
  return text;
}

std::string HolderSearch::text_of(const State& state) const {
  const std::string node = "n" + std::to_string(state.move.place + 1);
  const std::string name = world_.has_siblings ? "sibling " + std::to_string(state.move.detail + 1)
                                               : holder_name(state.move.detail);
  switch (state.move.kind) {
    case Move::Kind::begin: {
      std::string text = "n" + std::to_string(state.goose + 1) + " leads. Clocks:";
      for (std::size_t place = 0; place < world_.machines; ++place) {
        text += machines_[state.machines.at(place)].is_fast ? " fast" : " slow";
      }
      return text;
    }
    case Move::Kind::time:
      return "a step of time passes";
    case Move::Kind::time_and_promises:
      return "a step of time passes, and the goose renews its lease";
    case Move::Kind::read:
    case Move::Kind::read_and_repeat: {
      const HolderMail& mail = mails_[states_[state.parent].mail.at(state.move.detail)];
      const std::string who = "n" + std::to_string(mail.node + 1);
      const bool is_question = std::holds_alternative<names::RenewRequest>(mail.content);
      const bool repeats = state.move.kind == Move::Kind::read_and_repeat;
      return (is_question ? "the goose reads the question of " + who : who + " reads an answer") +
             (repeats ? ", which comes again later" : "");
    }
    case Move::Kind::ask:
      return node + " asks";
    case Move::Kind::ask_old:
      return node + " asks the goose whose lease is over";
    case Move::Kind::lead:
      return node + " becomes the goose";
    case Move::Kind::crash:
      return "the node " + node + " crashes, and its commands go on";
    case Move::Kind::die:
      return "the machine of " + node + " dies";
    case Move::Kind::start:
      return node + " starts again";
    case Move::Kind::link:
      return node + " hears from the runner of " + name;
    case Move::Kind::end:
      return "on " + node + " the command of " + name + " ends";
    case Move::Kind::want_shorter:
      return "an operator wants a shorter promise";
    case Move::Kind::get_shorter:
      return "the promise gets shorter";
    case Move::Kind::hand_over:
      return "the goose hands over";
    case Move::Kind::move_name:
      return "an operator moves " + holder_name(0) +
             (state.move.place < world_.machines ? " to " + node : "");
    case Move::Kind::prove_death:
      return "the voters get the proof that the last goose is dead";
    case Move::Kind::reset:
      return "the witness loses its memory";
    case Move::Kind::stray:
      return "the witness alone acknowledges a heartbeat";
    case Move::Kind::hear:
      return node + " hears the goose's list of default delays";
    case Move::Kind::save:
      return node + " saves its default delays";
    case Move::Kind::edit:
      return "on " + node + ", " + holder_name(1) + " gets the address of " + holder_name(0);
    case Move::Kind::disable:
      return "an operator disables " + holder_name(0);
    case Move::Kind::enable:
      return "an operator enables " + holder_name(0);
  }
  std::unreachable();
}

}  // namespace duckduckgoose::sim
