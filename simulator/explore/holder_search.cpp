#include "explore/holder_search.hpp"

#include <algorithm>
#include <utility>

#include "core/names.hpp"
#include "explore/holder_prints.hpp"

namespace duckduckgoose::sim {

namespace {

using HolderEvent = HolderMachines::Event;

}  // namespace

/// Creates one initial state for each combination of clocks. n1 has been leader for a long time,
/// the last machine holds all names, and the others are waiting for them.
HolderSearch::HolderSearch(const HolderWorld& world)
    : world_(world),
      disabled_{{.name = holder_name(0), .delay = world.delay * fast_step}},
      machines_(world, mails_) {
  for (std::size_t place = 0; place < world.machines; ++place)
    voters_.push_back({.id = id_of(place, 0), .address = {}});
  witnesses_.keep({}, print_of(names::GrantHistory{}));
  for (std::size_t clocks = 0; clocks < std::size_t{1} << world.machines; ++clocks) {
    State first{.promise = world.was_longer ? Promise::is_long : Promise::is_short};
    for (std::size_t place = 0; place < world.machines; ++place) {
      first.machines.at(place) = machines_.begin(place, (clocks >> place & 1U) != 0);
    }
    lead(first, world.comes_late ? 1 : 0);
    const std::size_t wait = (world.was_longer ? 4U : 2U) * world.steps_of_promise + 1 +
                             world.delay + world.default_delay;
    while (first.step < wait) pass(first, true);
    first.mail.fill(none);
    for (std::size_t place = world.machines; place-- > (world.comes_late ? 1U : 0U);) {
      move_machine(first, place, {HolderEvent::Kind::ask, first.term});
      deliver_all(first);
      // An unguarded machine gets its name only after the next heartbeat.
      if (world.unguarded != place) continue;
      pass(first, true);
      deliver_all(first);
    }
    if (world.loses_guard) move_machine(first, *world.unguarded, {HolderEvent::Kind::lose_guard});
    if (world.default_delay > 0) confirm_default_delay(first);
    first.left = world.limits;
    add(first);
  }
}

void HolderSearch::run(std::size_t states_max) {
  while (next_ < states_.size() && states_.size() < states_max && !violation_) go_on_from(next_++);
}

void HolderSearch::go_on_from(Index index) {
  using Kind = Move::Kind;
  const State state = states_[index];
  const HolderTally& left = state.left;
  const bool is_led = state.allocator != none;
  if (left.time > 0) {
    try_move(index, Kind::time);
    const bool may_renew = !world_.has_witness || left.renewals > 0;
    if (is_led && may_renew) try_move(index, Kind::time_and_promises);
  }
  if (left.resets > 0) try_move(index, Kind::reset);
  if (is_led && left.strays > 0) try_move(index, Kind::stray);
  for (std::size_t i = 0; i < mail_max && state.mail.at(i) != none; ++i) {
    try_move(index, Kind::read, 0, i);
    if (left.repeats > 0) try_move(index, Kind::read_and_repeat, 0, i);
  }
  for (std::size_t place = 0; place < world_.machines; ++place) {
    const HolderMachine& machine = machines_[state.machines.at(place)];
    const bool is_up = machine.agent.has_value();
    const bool may_ask = is_up && left.questions > 0;
    if (may_ask && is_led) try_move(index, Kind::ask, place);
    if (may_ask && state.old_allocator != none) try_move(index, Kind::ask_old, place);
    if (is_up && !is_led && state.are_free && left.elections > 0) {
      try_move(index, Kind::lead, place);
    }
    if (is_up && left.crashes > 0) try_move(index, Kind::crash, place);
    // If there is an unguarded machine, only its death is of interest, and only while it has the
    // VIP.
    const bool may_die = !world_.unguarded || (machine.is_unguarded && machine.runs(0));
    if (may_die && left.machines > 0) try_move(index, Kind::die, place);
    if (!is_up) try_move(index, Kind::start, place);
    if (is_up && is_led && left.lists > 0) try_move(index, Kind::hear, place);
    if (machine.must_save()) try_move(index, Kind::save, place);
    if (is_up && left.edits > 0 && !machine.runs(1)) try_move(index, Kind::edit, place);
    for (std::size_t slot = 0; slot < world_.runners(); ++slot) {
      if (is_up && !machine.is_linked.at(slot)) try_move(index, Kind::link, place, slot);
      if (machine.runs(slot) && left.ends > 0) try_move(index, Kind::end, place, slot);
    }
  }
  if (is_led && state.promise == Promise::is_long) try_move(index, Kind::want_shorter);
  if (is_led && may_get_shorter(state)) try_move(index, Kind::get_shorter);
  if (is_led && left.handovers > 0) try_move(index, Kind::hand_over);
  if (is_led && left.switches > 0) {
    try_move(index, state.first_name == Switch::enabled ? Kind::disable : Kind::enable);
  }
  for (std::size_t target = 0; is_led && left.moves > 0 && target <= world_.machines; ++target)
    try_move(index, Kind::move_name, target);
  if (!is_led && state.can_prove && !state.are_free) try_move(index, Kind::prove_death);
}

void HolderSearch::try_move(Index index, Move::Kind kind, std::size_t place, std::size_t detail) {
  if (violation_) return;
  State next = states_[index];
  next.parent = index;
  next.move = {kind, static_cast<std::uint8_t>(place), static_cast<std::uint8_t>(detail)};
  make(next, next.move);
  if (world_.is_prompt) deliver_all(next);
  note_stop(next);
  tidy(next);
  add(next);
}

void HolderSearch::want_shorter_promise(State& state) {
  names::NameAllocator allocator = allocators_[state.allocator];
  static_cast<void>(allocator.next_promise(now_at(state, state.goose), holder_promise));
  const std::uint64_t print = print_of(allocator);
  state.allocator = allocators_.keep(std::move(allocator), print);
  state.promise = Promise::gets_shorter;
}

void HolderSearch::make(State& state, Move move) {
  HolderTally& left = state.left;
  switch (move.kind) {
    case Move::Kind::begin:
      return;
    case Move::Kind::time:
    case Move::Kind::time_and_promises:
      --left.time;
      if (move.kind == Move::Kind::time_and_promises && world_.has_witness) --left.renewals;
      return pass(state, move.kind == Move::Kind::time_and_promises);
    case Move::Kind::read:
      return read(state, std::exchange(state.mail.at(move.detail), none));
    case Move::Kind::read_and_repeat:
      --left.repeats;
      return read(state, state.mail.at(move.detail));
    case Move::Kind::ask:
      --left.questions;
      return move_machine(state, move.place, {HolderEvent::Kind::ask, state.term});
    case Move::Kind::ask_old:
      --left.questions;
      return move_machine(state, move.place, {HolderEvent::Kind::ask, state.old_term});
    case Move::Kind::lead:
      --left.elections;
      return lead(state, move.place);
    case Move::Kind::crash:
      --left.crashes;
      return crash(state, move.place, false);
    case Move::Kind::die:
      --left.machines;
      return crash(state, move.place, true);
    case Move::Kind::start:
      return move_machine(state, move.place, {HolderEvent::Kind::start});
    case Move::Kind::link:
      return move_machine(state, move.place, {HolderEvent::Kind::link, move.detail});
    case Move::Kind::end:
      --left.ends;
      return move_machine(state, move.place, {HolderEvent::Kind::end, move.detail});
    case Move::Kind::want_shorter:
      return want_shorter_promise(state);
    case Move::Kind::get_shorter:
      state.promise = Promise::is_short;
      return;
    case Move::Kind::hand_over:
      --left.handovers;
      end_tenure(state);
      state.are_free = true;
      return;
    case Move::Kind::move_name:
      --left.moves;
      return move_name(state, move.place);
    case Move::Kind::prove_death:
      state.are_free = true;
      return;
    case Move::Kind::disable:
    case Move::Kind::enable:
      --left.switches;
      state.first_name = move.kind == Move::Kind::disable ? Switch::disabled : Switch::enabled;
      return step_allocator(state, none, false);
    case Move::Kind::reset:
      --left.resets;
      return keep_witness(state, {});
    case Move::Kind::stray:
      --left.strays;
      return hear_heartbeat(state);
    case Move::Kind::hear:
      --left.lists;
      return hear_list(state, move.place);
    case Move::Kind::save:
      return move_machine(state, move.place, {HolderEvent::Kind::save});
    case Move::Kind::edit:
      --left.edits;
      return move_machine(state, move.place, {HolderEvent::Kind::edit});
  }
  std::unreachable();
}

/// Delivers the event to the machine. If that starts a command, its token must be higher than all
/// earlier ones.
/// A `target` beyond the last machine leaves the choice to the goose.
void HolderSearch::move_name(State& state, std::size_t target) {
  names::NameAllocator allocator = allocators_[state.allocator];
  const auto successor = target < world_.machines ? std::optional{id_of(target, 0)} : std::nullopt;
  static_cast<void>(allocator.move(now_at(state, state.goose), holder_name(0), successor));
  const std::uint64_t print = print_of(allocator);
  state.allocator = allocators_.keep(std::move(allocator), print);
}

void HolderSearch::move_machine(State& state, std::size_t place, HolderEvent event) {
  Index& index = state.machines.at(place);
  const HolderMachine& before = machines_[index];
  const HolderMachines::Step step = machines_.after(index, state.step, event);
  index = step.next;
  if (step.question != none) post(state, step.question);
  const HolderMachine& after = machines_[index];
  for (std::size_t slot = 0; slot < world_.runners(); ++slot) {
    const auto token = after.runners.at(slot).token();
    if (!after.runs(slot) || (before.runs(slot) && before.runners.at(slot).token() == token)) {
      continue;
    }
    const std::size_t name = world_.name_of(slot);
    std::uint32_t& highest = state.tokens.at(name);
    const auto number = static_cast<std::uint32_t>(token->value);
    if (number <= highest) {
      violate("token",
              "the token of " + holder_name(name) + " is " + std::to_string(number) + " after " +
                  std::to_string(highest),
              state);
    }
    highest = std::max(highest, number);
  }
}

/// Advances time by one step. With `renews`, the goose then reaches a majority.
void HolderSearch::pass(State& state, bool renews) {
  ++state.step;
  for (std::size_t place = 0; place < world_.machines; ++place) {
    move_machine(state, place, {HolderEvent::Kind::time});
  }
  if (state.step >= state.renewed + world_.steps_of_promise) state.are_free = true;
  if (state.allocator == none) return;
  if (now_at(state, state.goose) >= authority(state, false).lease_end) {
    if (world_.hears_the_old) {
      state.old_allocator = state.allocator;
      state.old_goose = state.goose;
      state.old_term = state.term;
    }
    return end_tenure(state);
  }
  if (renews) {
    state.renewed = state.step;
    state.are_free = false;
    hear_heartbeat(state);
  }
  step_allocator(state, none, false);
}

void HolderSearch::hear_heartbeat(State& state) {
  if (!world_.has_witness) return;
  const bool is_cautious = world_.older == state.goose ||
                           allocators_[state.allocator].is_cautious(now_at(state, state.goose));
  names::GrantHistory witness = witnesses_[state.witness];
  witness.on_heartbeat(Term{state.term}, Round{}, is_cautious,
                       time_at(true, state.step) + holder_promise);
  keep_witness(state, std::move(witness));
}

void HolderSearch::hear_list(State& state, std::size_t place) {
  const HolderMail mail{
      .content = HolderList{Term{state.term}, allocators_[state.allocator].delay_list()}};
  move_machine(state, place, {HolderEvent::Kind::hear, mails_.keep(mail, print_of(mail))});
}

/// The request overtakes all messages in flight.
void HolderSearch::ask_at_once(State& state, std::size_t place) {
  Index& index = state.machines.at(place);
  const HolderMachines::Step step =
      machines_.after(index, state.step, {HolderEvent::Kind::ask, state.term});
  index = step.next;
  if (step.question != none) read(state, step.question);
}

/// Ends with a renewal that allows the extra time, or else at a time when a renewal is due.
void HolderSearch::confirm_default_delay(State& state) {
  pass(state, true);
  for (std::size_t place = world_.machines - world_.confirmed; place < world_.machines; ++place) {
    hear_list(state, place);
    move_machine(state, place, {HolderEvent::Kind::save});
    ask_at_once(state, place);
    deliver_all(state);
  }
  if (world_.confirmed < world_.machines) return pass(state, true);
  if (!machines_[state.machines.at(world_.machines - 1)].runners.front().delayed_until())
    violate("extra time", "all voters have confirmed the default delay, but it is not granted",
            state);
}

void HolderSearch::keep_witness(State& state, names::GrantHistory witness) {
  const std::uint64_t print = print_of(witness);
  state.witness = witnesses_.keep(std::move(witness), print);
}

void HolderSearch::deliver_all(State& state) {
  for (;;) {
    std::ranges::sort(state.mail);
    if (state.mail.front() == none) return;
    read(state, std::exchange(state.mail.front(), none));
  }
}

void HolderSearch::read(State& state, Index index) {
  const HolderMail& mail = mails_[index];
  if (std::holds_alternative<names::RenewResponse>(mail.content)) {
    const bool is_up = machines_[state.machines.at(mail.node)].agent.has_value();
    if (is_up) move_machine(state, mail.node, {HolderEvent::Kind::read, index});
    return;
  }
  if (state.allocator != none) step_allocator(state, index, false);
  if (state.old_allocator != none) step_allocator(state, index, true);
}

/// The goose processes a request, or just the passage of time, and sends its responses.
/// NameAllocator steps are memoised.
void HolderSearch::step_allocator(State& state, Index question, bool is_old) {
  Index& kept = is_old ? state.old_allocator : state.allocator;
  const std::uint8_t goose = is_old ? state.old_goose : state.goose;
  const std::uint64_t key =
      print_of(kept, question, is_old, machines_[state.machines.at(goose)].is_fast, state.step,
               state.renewed, state.promise, state.first_name, world_.older == goose);
  auto known = step_of_allocator_.find(key);
  if (!known) {
    known = static_cast<std::uint32_t>(allocator_steps_.size());
    step_of_allocator_.add(key, *known);
    allocator_steps_.push_back(computed(state, question, is_old));
  }
  const AllocatorStep& step = allocator_steps_[*known];
  kept = step.next;
  for (const Index answer : step.answers) {
    if (answer != none) post(state, answer);
  }
}

HolderSearch::AllocatorStep HolderSearch::computed(const State& state, Index question,
                                                   bool is_old) {
  const Instant now = now_at(state, is_old ? state.old_goose : state.goose);
  names::NameAllocator allocator = allocators_[is_old ? state.old_allocator : state.allocator];
  if (question != none) {
    const HolderMail& mail = mails_[question];
    auto asked = std::get<names::RenewRequest>(mail.content);
    for (names::Claim& claim : asked.list) {
      if (world_.claims_lapses && claim.is == names::ClaimState::waits) claim.lapsed = Token{none};
      if (world_.claims_failures && claim.is == names::ClaimState::waits) claim.failed = true;
    }
    const Incarnation from{.id = id_of(mail.node, 0), .starts = asked.number >> 32U};
    allocator.on_request(now, from, asked, names::Transport::own_frame);
  }
  AllocatorStep step;
  std::size_t count = 0;
  for (auto& [to, answer] : allocator.effects(now, authority(state, is_old)).responses) {
    HolderMail mail{static_cast<std::uint8_t>(place_of(to.id)), state.step, std::move(answer)};
    const std::uint64_t print = print_of(mail);
    step.answers.at(count++) = mails_.keep(std::move(mail), print);
  }
  const std::uint64_t print = print_of(allocator);
  step.next = allocators_.keep(std::move(allocator), print);
  return step;
}

void HolderSearch::lead(State& state, std::size_t place) {
  ++state.term;
  state.goose = static_cast<std::uint8_t>(place);
  state.renewed = state.step;
  state.are_free = false;
  state.can_prove = false;
  // A new goose does not know what the operator requested.
  if (state.promise == Promise::gets_shorter) state.promise = Promise::is_long;
  const Tenure tenure{.who = {}, .term = Term{state.term}, .token = Token{state.term}};
  const Duration promise = authority(state, false).promise;
  const Instant now = now_at(state, place);
  names::GrantHistory witness = witnesses_[state.witness];
  names::EarlierGrants earlier{.has_all_turns = world_.claims_lapses, .version = 1};
  if (world_.has_witness && world_.older != place) {
    const auto left = witness.grants_left(time_at(true, state.step), promise);
    if (left || state.term == 1) earlier.end = now + left.value_or(Duration{0});
  }
  names::NameAllocator allocator{tenure, promise, now, earlier, world_.delay_times()};
  const std::uint64_t print = print_of(allocator);
  state.allocator = allocators_.keep(std::move(allocator), print);
  hear_heartbeat(state);  // It grants nothing before a quorum has acknowledged its configuration.
  if (!machines_[state.machines.at(place)].agent->echoes().heard().empty())
    ask_at_once(state, place);
}

void HolderSearch::end_tenure(State& state) { state.allocator = none; }

void HolderSearch::crash(State& state, std::size_t place, bool whole_machine) {
  move_machine(state, place, {whole_machine ? HolderEvent::Kind::die : HolderEvent::Kind::crash});
  if (state.goose != place) return;
  end_tenure(state);
  state.can_prove = !whole_machine;
}

/// Drops the message if all slots are taken.
void HolderSearch::post(State& state, Index mail) {
  if (std::ranges::find(state.mail, mail) != state.mail.end()) return;
  const auto place = std::ranges::find(state.mail, none);
  if (place != state.mail.end()) *place = mail;
}

/// Drops messages that can no longer have any effect, so that more states are equivalent.
void HolderSearch::tidy(State& state) const {
  const std::size_t oldest = std::size_t{world_.steps_of_promise} * (world_.was_longer ? 4 : 2);
  for (Index& index : state.mail) {
    if (index == none) continue;
    const HolderMail& mail = mails_[index];
    const auto* const question = std::get_if<names::RenewRequest>(&mail.content);
    const bool is_for_nobody = question != nullptr && !world_.hears_the_old &&
                               (state.allocator == none || question->term.value != state.term);
    if (is_for_nobody || state.step >= mail.step + oldest) index = none;
  }
  std::ranges::sort(state.mail);
}

Instant HolderSearch::time_at(bool is_fast, std::size_t step) const {
  return clock_at(is_fast, step, world_.steps_of_promise);
}

Instant HolderSearch::now_at(const State& state, std::size_t place) const {
  return time_at(machines_[state.machines.at(place)].is_fast, state.step);
}

names::GrantAuthority HolderSearch::authority(const State& state, bool is_old) const {
  const bool is_fast = machines_[state.machines.at(state.goose)].is_fast;
  const Instant renewed = time_at(is_fast, state.renewed);
  const Instant lease_end = renewed + minus_clock_drift(holder_promise);
  return {.lease_end = is_old ? Instant{} : lease_end,
          .promise = holder_promise * (state.promise == Promise::is_short ? 1 : 2),
          .version = 1,
          .disabled = std::span{disabled_}.first(state.first_name == Switch::enabled ? 0 : 1),
          // A goose on the older protocol never limits its grants, just like a goose that has
          // warned its voters of unlimited grants.
          .confirmed_at = world_.older == state.goose ? Instant::max() : renewed,
          .voters = voters_};
}

void HolderSearch::note_stop(State& state) const {
  if (state.first_name != Switch::disabled || state.allocator == none) return;
  const bool has_stopped = allocators_[state.allocator].has_stopped(
      now_at(state, state.goose), authority(state, false), holder_name(0));
  if (has_stopped) state.first_name = Switch::stopped;
}

bool HolderSearch::may_get_shorter(const State& state) const {
  if (state.promise != Promise::gets_shorter) return false;
  names::NameAllocator allocator = allocators_[state.allocator];
  return allocator.next_promise(now_at(state, state.goose), holder_promise).has_value();
}

}  // namespace duckduckgoose::sim
