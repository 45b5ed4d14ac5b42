#include "explore/record_search.hpp"

#include <algorithm>
#include <utility>

#include "core/names.hpp"

namespace duckduckgoose::sim {

namespace {

/// Once the faults stop, a command must run within this many steps per promise of the longest wait.
/// Each step lasts half a promise.
constexpr int steps_to_command = 3;
/// How many times a machine reads and writes per step.
constexpr int rounds = 4;

std::string name_of_runner(std::size_t place, std::size_t start) {
  return name_of(id_of(place, 0)) + "." + std::to_string(start);
}

void replace(RecordState& state, elector::ReadResult read_result) {
  state.before = std::exchange(state.store, std::move(read_result));
}

void replace(RecordState& state, const elector::LeaseRecord& record) {
  replace(state, {.version = std::to_string(record.nonce), .record = record});
}

/// Someone edits one field of the record.
bool edit(RecordState& state, std::string elector::LeaseRecord::* word, std::string value) {
  if (!state.store.record || state.store.record->holder.empty()) return false;
  elector::LeaseRecord record = *state.store.record;
  record.*word = std::move(value);
  record.nonce = ++state.nonce;
  replace(state, record);
  return true;
}

/// Restores the backup while the store is down. Every machine without a turn must have read the
/// current record first. Otherwise it could not tell that the backup is older, and two commands
/// might run.
bool restore(RecordState& state) {
  bool all_know = true;
  for (std::size_t place = 0; place < state.machines.size(); ++place) {
    const RecordMachine& it = state.machines[place];
    all_know =
        all_know && (state.runs(place) || (it.claim && it.claim->last_read() == state.store));
  }
  if (!all_know || state.store.version == state.backup->version) return false;
  state.writes.clear();
  replace(state, *std::exchange(state.backup, std::nullopt));
  return true;
}

/// Grants a hold as StoreLeaseSource::hold() does, but even during a handover. False: the machine
/// has no lease, or the hold would not extend the previous one.
bool grant_hold(RecordMachine& machine, Instant now, Duration ttl) {
  const Instant until =
      std::min(now + elector::hold_max(ttl), machine.claim->until().value_or(now));
  if (until <= std::max(now, machine.held_until)) return false;
  machine.claim->hold_until(until);
  machine.held_until = until;
  return true;
}

/// Models StoreLeaseSource::inherit_hold().
void inherit_hold(RecordMachine& machine, Instant now) {
  elector::LeaseElector& claim = *machine.claim;
  if (!claim.is_held_by_previous_runner()) return;
  if (std::exchange(machine.has_inherited_hold, true)) return;
  claim.hold_until(now + elector::hold_max(claim.last_read()->record->ttl));
}

/// The runner dies. Its command, its keeper and an application that relies on a hold survive.
void crash_runner(RecordMachine& machine, const std::string& name, Instant now) {
  const elector::LeaseElector& claim = *machine.claim;
  machine.orphan_until = std::max(machine.orphan_until, claim.until().value_or(Instant{}));
  if (now < claim.held_until()) machine.keeper_holds[name] = claim.held_until();
  machine.volunteers = true;
  machine.has_inherited_hold = false;
  machine.claim.reset();
  machine.programs.forget_grants();
}

/// What a holder asks for after `sought`.
std::string_view next_request(std::string_view sought, const RecordWorld& world) {
  if (sought.empty() && world.limits.failures > 0) return elector::unfailed_machine;
  return sought == elector::any_machine ? "" : elector::any_machine;
}

}  // namespace

/// Creates one initial state for each combination of clocks.
RecordSearch::RecordSearch(const RecordWorld& world) : world_(world) {
  for (std::size_t clocks = 0; clocks < std::size_t{1} << world.waits.size(); ++clocks) {
    RecordState first{.left = world.limits, .nonce = 1, .token = Token{1}};
    replace(first, elector::LeaseRecord{.token = first.token, .nonce = first.nonce});
    for (std::size_t place = 0; place < world.waits.size(); ++place) {
      first.machines.push_back({.is_fast = (clocks >> place & 1U) != 0});
      static_cast<void>(make(first, Move::Kind::start, place));
    }
    first.machines[0].programs = RecordPrograms{world.programs, wait_of(0), world.stands_aside};
    if (world.has_sidecars || world.programs > 0) {
      using Kind = Move::Kind;
      const Kind grant = world.has_sidecars ? Kind::hold : Kind::request;
      for (const Kind kind : {Kind::read, Kind::write, Kind::arrive, Kind::read, grant}) {
        static_cast<void>(make(first, kind, 0));
      }
    }
    moves_.push_back({.place = static_cast<std::uint8_t>(clocks)});
    next_.push_back({static_cast<Index>(clocks), std::move(first)});
  }
}

void RecordSearch::run(std::size_t states_max) {
  while (!next_.empty() && moves_.size() < states_max && !violation_) {
    const Next from = std::move(next_.front());
    next_.pop_front();
    go_on_from(from);
  }
}

void RecordSearch::go_on_from(const Next& from) {
  using Kind = Move::Kind;
  const RecordState& state = from.state;
  const RecordTally& left = state.left;
  const bool is_there = !state.store.version.empty();
  try_move(from, Kind::time);
  if (left.requests > 0 && is_there) try_move(from, Kind::ask);
  if (left.edits > 0 && is_there) try_move(from, Kind::clear);
  if (left.deletions > 0 && is_there) try_move(from, Kind::drop);
  if (left.backups > 0 && is_there) try_move(from, Kind::back_up);
  if (state.backup) try_move(from, Kind::restore);
  for (std::size_t i = 0; i < state.writes.size(); ++i) {
    try_move(from, Kind::lose, i);
    if (state.writes[i].swap.version != state.store.version) continue;
    try_move(from, Kind::arrive, i);
    if (world_.repeats) try_move(from, Kind::arrive_and_repeat, i);
  }
  for (std::size_t place = 0; place < state.machines.size(); ++place) {
    const RecordMachine& machine = state.machines[place];
    const bool has_room = state.writes.size() < world_.writes_max;
    if (has_room) try_move(from, Kind::free_for_dead, place);
    if (!machine.claim) {
      try_move(from, Kind::start, place);
      continue;
    }
    const std::optional<elector::ReadResult>& last_read = machine.claim->last_read();
    if (!last_read || last_read->version != state.store.version) try_move(from, Kind::read, place);
    if (world_.shows_old && last_read != state.before) try_move(from, Kind::read_old, place);
    if (last_read && has_room) try_move(from, Kind::write, place);
    if (machine.claim->until()) try_move(from, Kind::end, place);
    if (machine.claim->until() && left.handovers > 0) try_move(from, Kind::look, place);
    if (left.stops > 0) try_move(from, Kind::stop, place);
    if (left.holds > 0) try_move(from, Kind::hold, place);
    if (left.dampenings > 0) try_move(from, Kind::dampen, place);
    if (left.failures > 0) try_move(from, Kind::fail, place);
    if (left.crashes > 0) try_move(from, Kind::crash, place);
  }
  for (std::size_t program = 0; program < world_.programs; ++program) {
    try_move(from, Kind::request, program);
    try_move(from, Kind::finish, program);
    if (left.misses > 0) try_move(from, Kind::miss_response, program);
  }
}

void RecordSearch::try_move(const Next& from, Move::Kind kind, std::size_t place) {
  if (violation_) return;
  RecordState state = from.state;
  if (!make(state, kind, place)) return;
  RecordMachine& sidecar = state.machines[0];
  if (sidecar.claim) sidecar.programs.steer(state.now(0), *sidecar.claim);
  std::erase_if(state.writes,
                [&state](const RecordWrite& it) { return !state.may_have(it.swap.version); });
  check(state);
  const std::uint64_t print = print_of(state);
  if (!seen_.add(print, 0) && !violation_) return;
  const bool is_at_store = kind == Move::Kind::arrive || kind == Move::Kind::arrive_and_repeat ||
                           kind == Move::Kind::lose;
  const std::size_t who = is_at_store ? from.state.writes[place].from : place;
  moves_.push_back({kind, static_cast<std::uint8_t>(who), from.index});
  // Sampling is enough: if no command can ever run after some state, the same is true of all its
  // successors.
  constexpr std::uint64_t one_in = 8;
  for (std::size_t off = 0; off <= state.machines.size() && print % one_in == 0; ++off) {
    check_that_a_command_runs(state, off);
  }
  next_.push_back({static_cast<Index>(moves_.size() - 1), std::move(state)});
}

/// False: the move has no effect.
bool RecordSearch::make(RecordState& state, Move::Kind kind, std::size_t place) {
  RecordTally& left = state.left;
  switch (kind) {
    case Move::Kind::begin:
      return false;
    case Move::Kind::time:
      ++state.step;
      return true;
    case Move::Kind::arrive_and_repeat:
      replace(state, state.writes[place].swap.record);
      return true;
    case Move::Kind::arrive:
      replace(state, state.writes[place].swap.record);
      [[fallthrough]];
    case Move::Kind::lose:
      state.writes.erase(state.writes.begin() + static_cast<std::ptrdiff_t>(place));
      return true;
    case Move::Kind::ask:
      --left.requests;
      return edit(state, &elector::LeaseRecord::handover_to, std::string{elector::any_machine});
    case Move::Kind::clear:
      --left.edits;
      return edit(state, &elector::LeaseRecord::holder, "");
    case Move::Kind::drop:
      --left.deletions;
      replace(state, elector::ReadResult{});
      return true;
    case Move::Kind::back_up:
      --left.backups;
      state.backup = state.store;
      return true;
    case Move::Kind::restore:
      return restore(state);
    case Move::Kind::request:
    case Move::Kind::miss_response:
    case Move::Kind::finish:
      return make_for_program(state, kind, place);
    default:
      return make_at(state, kind, place);
  }
}

bool RecordSearch::make_for_program(RecordState& state, Move::Kind kind, std::size_t program) {
  RecordMachine& machine = state.machines[0];
  if (kind == Move::Kind::finish) return machine.programs.finish(program);
  if (!machine.claim) return false;
  const bool is_missed = kind == Move::Kind::miss_response;
  if (is_missed) --state.left.misses;
  machine.programs.request(program, state.now(0), *machine.claim, is_missed);
  return true;
}

/// A restarted runner does not know about a command that survives from its previous start. A
/// sidecar that serves the library never reclaims its lease (rule L9).
void RecordSearch::start_runner(RecordState& state, std::size_t place) const {
  RecordMachine& machine = state.machines[place];
  const bool is_clean =
      machine.starts > 0 && state.now(place) >= machine.orphan_until && world_.programs == 0;
  const std::string previous_name = is_clean ? name_of_runner(place, machine.starts) : "";
  machine.claim.emplace(
      elector::LeaseElector::Settings{.own_name = name_of_runner(place, ++machine.starts),
                                      .previous_name = previous_name,
                                      .ttl = wait_of(place)});
}

bool RecordSearch::make_at(RecordState& state, Move::Kind kind, std::size_t place) {
  RecordTally& left = state.left;
  RecordMachine& machine = state.machines[place];
  const Instant now = state.now(place);
  switch (kind) {
    case Move::Kind::read:
      read(state, place, state.store);
      return true;
    case Move::Kind::read_old:
      read(state, place, state.before);
      return true;
    case Move::Kind::write:
      if (!write(state, place, *machine.claim)) return false;
      check_that_it_stands_aside(state, place);
      return true;
    case Move::Kind::end:
      machine.claim->end_turn("ended");
      machine.programs.follow(*machine.claim);
      return true;
    case Move::Kind::look:
      --left.handovers;
      machine.claim->seek_successor(next_request(machine.claim->sought_successor(), world_));
      return true;
    case Move::Kind::stop:
      --left.stops;
      machine.claim->set_wants_lease(!machine.claim->wants_lease());
      return true;
    case Move::Kind::hold:
      --left.holds;
      return grant_hold(machine, now, wait_of(place));
    case Move::Kind::dampen:
      --left.dampenings;
      machine.volunteers = !machine.volunteers;
      machine.claim->set_volunteers(machine.volunteers);
      return true;
    case Move::Kind::fail:
      --left.failures;
      machine.claim->set_has_failed(true);
      return true;
    case Move::Kind::crash:
      --left.crashes;
      if (world_.has_sidecars || world_.programs > 0) machine.claim->end_turn("died");
      crash_runner(machine, name_of_runner(place, machine.starts), now);
      return true;
    case Move::Kind::start:
      start_runner(state, place);
      return true;
    case Move::Kind::free_for_dead: {
      if (!state.store.record || now < machine.orphan_until || world_.programs > 0) return false;
      const std::string& holder = state.store.record->holder;
      const bool is_living = machine.claim && holder == name_of_runner(place, machine.starts);
      if (is_living || elector::machine_of(holder) != name_of(id_of(place, 0))) return false;
      const auto hold = machine.keeper_holds.find(holder);
      if (hold != machine.keeper_holds.end() && now < hold->second) return false;
      elector::LeaseElector claim{{.own_name = holder, .ttl = wait_of(place)}};
      claim.set_wants_lease(false);
      claim.end_turn("died");
      claim.on_read(now, state.store);
      return write(state, place, claim);
    }
    default:
      return false;
  }
}

void RecordSearch::read(RecordState& state, std::size_t place,
                        const elector::ReadResult& read_result) {
  elector::LeaseElector& claim = *state.machines[place].claim;
  const bool had_turn = claim.until().has_value();
  claim.on_read(state.now(place), read_result);
  if (world_.has_sidecars) inherit_hold(state.machines[place], state.now(place));
  state.machines[place].programs.follow(claim);
  if (had_turn || !claim.until()) return;
  if (claim.token() <= state.token) {
    violate("token",
            "the token of n" + std::to_string(place + 1) + " is " +
                std::to_string(claim.token().value) + " after " + std::to_string(state.token.value),
            state);
  }
  state.token = std::max(state.token, claim.token());
}

/// False: there is nothing to write, or the write could never succeed.
bool RecordSearch::write(RecordState& state, std::size_t place, elector::LeaseElector& claim) {
  const std::uint64_t nonce = state.nonce + 1;
  auto swap = claim.take_write(state.now(place), Token{nonce}, nonce);
  if (!swap || !state.may_have(swap->version)) return false;
  state.nonce = nonce;
  state.writes.push_back({*std::move(swap), static_cast<std::uint8_t>(place)});
  return true;
}

void RecordSearch::check(const RecordState& state) {
  std::string who;
  int count = 0;
  for (std::size_t place = 0; place < state.machines.size(); ++place) {
    if (!state.runs(place)) continue;
    who += (count++ == 0 ? "n" : " and n") + std::to_string(place + 1);
  }
  if (count > 1) violate("one holder", "the command runs on " + who, state);
  for (std::size_t place = 0; place < state.machines.size(); ++place) {
    const bool is_held = state.now(place) < state.machines[place].held_until;
    if (!is_held || count == 0 || state.runs(place)) continue;
    violate("hold", who + " has a turn during a hold of " + name_of(id_of(place, 0)), state);
  }
  const RecordPrograms& programs = state.machines[0].programs;
  const std::size_t working = programs.working(state.now(0));
  if (working > 1) violate("one program", "two programs are working on n1", state);
  if (working > 0 && count > 0 && !state.runs(0))
    violate("grant", who + " has a turn while a program is working on n1", state);
  if (programs.has_reused_token()) violate("token", "two programs had the same token", state);
}

/// Checks the write that this machine has just sent against rule L3.
void RecordSearch::check_that_it_stands_aside(const RecordState& state, std::size_t place) {
  const RecordMachine& machine = state.machines[place];
  const bool acquires = !machine.claim->until() && state.writes.back().swap.record.holder ==
                                                       name_of_runner(place, machine.starts);
  if (acquires && machine.programs.must_stand_aside(state.now(place)))
    violate("aside", "n1 competes although its program has just abandoned a turn", state);
}

/// Checks liveness once the faults stop, with machine `off` staying dead. All processes that dead
/// runners started are dead too.
void RecordSearch::check_that_a_command_runs(RecordState state, std::size_t off) {
  const auto arrive = [&state] {
    replace(state, state.writes.back().swap.record);
    state.writes.clear();
  };
  // A grant can delay the release by a whole wait, which is two steps per promise.
  const int steps_per_promise = steps_to_command + (world_.programs > 0 ? 2 : 0);
  state.writes.clear();
  for (RecordMachine& it : state.machines) it.orphan_until = Instant{};
  for (int step = 0; !violation_; ++step, ++state.step) {
    for (std::size_t place = 0; place < state.machines.size(); ++place) {
      if (place == off) continue;
      if (make_at(state, Move::Kind::free_for_dead, place)) arrive();
      if (!state.machines[place].claim) static_cast<void>(make_at(state, Move::Kind::start, place));
      elector::LeaseElector& claim = *state.machines[place].claim;
      if (claim.until() && state.now(place) >= claim.until()) claim.end_turn("late");
      claim.set_wants_lease(true);
      for (int round = 0; round < rounds; ++round) {
        read(state, place, state.store);
        if (!write(state, place, claim)) break;
        arrive();
      }
      if (claim.until()) return;
    }
    if (step > steps_per_promise * std::ranges::max(world_.waits)) {
      return violate("vacant", "no command runs any more", state);
    }
  }
}

void RecordSearch::violate(std::string invariant, std::string what, const RecordState& state) {
  if (violation_) return;
  violation_ = Violation{std::move(invariant), std::move(what), TrueTime{state.step * fast_step}};
}

}  // namespace duckduckgoose::sim
