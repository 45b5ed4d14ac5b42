#include "explore/search.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "core/names.hpp"
#include "core/world.hpp"

namespace duckduckgoose::sim {

namespace {

/// The Tally counter for this kind of move. Null if such moves are unlimited.
std::uint8_t Tally::* counter_of(Move::Kind kind) {
  switch (kind) {
    case Move::Kind::deliver:
    case Move::Kind::tick:
      return nullptr;
    case Move::Kind::time:
      return &Tally::time;
    case Move::Kind::restart:
      return &Tally::restarts;
    case Move::Kind::hand_over:
      return &Tally::handovers;
    case Move::Kind::hold:
      return &Tally::holds;
    case Move::Kind::edit:
      return &Tally::edits;
  }
  std::unreachable();
}

constexpr unsigned bits_of_place = 4;

/// The leader of `term`: its place plus 1, or 0.
std::uint32_t leader_in(std::uint32_t led, std::size_t term) {
  return led >> (term * bits_of_place) & 0xfU;
}

/// True if the renaming does not affect any node that the world's edits refer to.
bool keeps_named(const SmallWorld& world, const Renaming& names) {
  return std::ranges::all_of(world.edits, [&](const Edit& edit) {
    std::optional<NodeId> named;
    if (const auto* added = std::get_if<AddVoter>(&edit)) named = added->member.id;
    if (const auto* dropped = std::get_if<DropVoter>(&edit)) named = dropped->id;
    return !named || names.at(place_of(*named)) == place_of(*named);
  });
}

}  // namespace

Search::Search(const SmallWorld& world) : Search(world, symmetries_of(world)) {}

Search::Search(const SmallWorld& world, std::vector<Renaming> renamings)
    : world_(world),
      renamings_(std::move(renamings)),
      inboxes_(renamings_),
      steps_(world, inboxes_, renamings_) {
  State& first = states_.emplace_back();
  for (std::size_t place = 0; place < world.nodes; ++place)
    first.nodes.at(place) = steps_.start(place);
  std::string_view rest = world.prelude;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find(' '), rest.size());
    play(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  ensure(!violation_);
  first.tally = {.edits = first.tally.edits};
  first.place = 0;
  first.move = {};
}

/// The node permutations that leave the initial state unchanged. After a proof of death, the voter
/// with the lowest id campaigns first, so worlds with such proofs have no symmetry. In other
/// worlds, the symmetry is only approximate, because ids also decide which of two rivals yields.
std::vector<Renaming> Search::symmetries_of(const SmallWorld& world) {
  std::vector<Renaming> found{own_names};
  if (world.keepers_tell || !world.takes_shortcuts) return found;
  std::vector<Renaming> all;
  Renaming names = own_names;
  const auto end = names.begin() + static_cast<std::ptrdiff_t>(world.nodes);
  do {
    if (keeps_named(world, names)) all.push_back(names);
  } while (std::next_permutation(names.begin(), end));
  const Search search{world, all};
  const State& first = search.states_.front();
  const std::uint64_t own = search.fingerprint_of(first, 0);
  for (std::size_t i = 1; i < all.size(); ++i) {
    if (search.fingerprint_of(first, i) == own) found.push_back(all[i]);
  }
  return found;
}

/// Plays one word of the prelude.
void Search::play(std::string_view word) {
  State& state = states_.front();
  const auto place_at = [&](std::size_t at) { return static_cast<std::size_t>(word.at(at) - '1'); };
  if (word == "*") return play_all();
  if (word == "-") return state.inboxes.fill(Inboxes::empty);
  if (word == "+") {
    state = after_time(state);
    return;
  }
  if (word.size() < 3) {
    const bool is_tick = word.size() == 1;
    const auto next =
        after(state, place_at(0),
              is_tick ? Move{Move::Kind::tick} : Move{Move::Kind::edit, state.tally.edits});
    ensure(next.has_value());
    state = *next;
    return;
  }
  const std::size_t to = place_at(2);
  const auto waiting = inboxes_.in(state.inboxes.at(to));
  const auto message = std::ranges::find_if(waiting, [&](Inboxes::MessageIndex it) {
    return place_of(inboxes_.message(it).from.id) == place_at(0);
  });
  ensure(message != waiting.end());
  const Move move{Move::Kind::deliver, *message};
  const auto next = word.at(1) == '>' ? after(state, to, move) : std::nullopt;
  if (next) {
    state = *next;
  } else {
    state.inboxes.at(to) = inboxes_.without(state.inboxes.at(to), *message);
  }
}

void Search::play_all() {
  State& state = states_.front();
  for (std::size_t to = 0; to < world_.nodes; ++to) {
    const auto waiting = inboxes_.in(state.inboxes.at(to));
    if (waiting.empty()) continue;
    const NodeId from = inboxes_.message(waiting.front()).from.id;
    play(std::to_string(place_of(from) + 1) + ">" + std::to_string(to + 1));
    return play_all();
  }
}

void Search::run(std::size_t states_max) {
  seen_.add(print_of(states_.front()), 0);
  while (next_ < states_.size() && states_.size() < states_max && !violation_) go_on_from(next_++);
}

void Search::go_on_from(StateIndex index) {
  for (std::size_t place = 0; place < world_.nodes && !violation_; ++place) {
    if (!is_out_of_order(states_[index], place)) go_on_from(index, place);
  }
  if (violation_ || states_[index].tally.time >= world_.limits.time) return;
  State next = after_time(states_[index]);
  next.parent = index;
  add(next);
}

void Search::go_on_from(StateIndex index, std::size_t place) {
  const State& state = states_[index];
  for (const Inboxes::MessageIndex message : inboxes_.in(state.inboxes.at(place))) {
    try_move(index, place, {Move::Kind::deliver, message});
  }
  try_move(index, place, {Move::Kind::tick});
  try_move(index, place, {Move::Kind::restart});
  if (steps_.view(state.nodes.at(place)).leads_in == 0) return;
  for (std::uint32_t heir = 0; heir < world_.nodes; ++heir) {
    if (heir != place) try_move(index, place, {Move::Kind::hand_over, heir});
  }
  try_move(index, place, {Move::Kind::hold});
  if (state.tally.edits < world_.edits.size()) {
    try_move(index, place, {Move::Kind::edit, state.tally.edits});
  }
}

void Search::try_move(StateIndex index, std::size_t place, Move move) {
  if (violation_) return;
  const State& state = states_[index];
  std::uint8_t Tally::* const counter = counter_of(move.kind);
  const bool is_edit = move.kind == Move::Kind::edit;  // limited by the list of edits
  if (counter != nullptr && !is_edit && state.tally.*counter >= world_.limits.*counter) return;
  auto next = after(state, place, move);
  if (!next || (next->tally.elections > world_.limits.elections && !violation_)) return;
  next->parent = index;
  add(*next);
}

/// Advances time for all nodes together. Each node notices expired leases and promises, but its
/// reaction is a separate move, which can come later.
Search::State Search::after_time(const State& before) {
  State state = before;
  for (std::size_t place = 0; place < world_.nodes; ++place) {
    if (const auto next = after(state, place, {Move::Kind::time})) state = *next;
  }
  state.tally.time = before.tally.time;
  ++state.tally.time;
  state.place = 0;
  return state;
}

/// None: the move changes nothing.
std::optional<Search::State> Search::after(const State& before, std::size_t place, Move move) {
  const NodeSteps::Step* const step = steps_.step(before.nodes.at(place), move);
  if (step == nullptr) return std::nullopt;
  State state = before;
  state.nodes.at(place) = step->next;
  if (move.kind == Move::Kind::deliver && !world_.doubles) {
    state.inboxes.at(place) = inboxes_.without(state.inboxes.at(place), move.detail);
  }
  for (const auto& [to, message] : step->sent) {
    state.inboxes.at(to) = inboxes_.with(state.inboxes.at(to), message);
  }
  state.move = move;
  state.place = static_cast<std::uint8_t>(place);
  if (std::uint8_t Tally::* const counter = counter_of(move.kind)) ++(state.tally.*counter);
  if (step->campaigns) ++state.tally.elections;
  if (step->violation && !violation_) violation_ = step->violation;
  check(before, state, place);
  return state;
}

/// Moves of two different nodes commute, unless the first move sends a message to the second node,
/// so it is enough to try them in order of place. The start of a tenure is an exception, because
/// the invariants compare the new tenure with earlier ones.
bool Search::is_out_of_order(const State& state, std::size_t place) const {
  if (!world_.takes_shortcuts) return false;
  if (place >= state.place || renamings_.size() > 1) return false;
  if (state.move.kind != Move::Kind::deliver && state.move.kind != Move::Kind::tick) return false;
  const State& before = states_[state.parent];
  return before.inboxes.at(place) == state.inboxes.at(place) && before.led == state.led;
}

void Search::check(const State& before, State& state, std::size_t place) {
  const NodeSteps::View view = steps_.view(state.nodes.at(place));
  if (view.leads_in == 0) return;
  const std::string who = name_of(id_of(place, 0));
  const bool begins = steps_.view(before.nodes.at(place)).leads_in != view.leads_in;
  for (std::size_t other = 0; other < world_.nodes; ++other) {
    const NodeSteps::View theirs = steps_.view(state.nodes.at(other));
    const std::string rival = name_of(id_of(other, 0));
    if (other != place && theirs.leads_in != 0) {
      std::string what = who;
      what.append(" (term ").append(std::to_string(view.leads_in)).append(") and ").append(rival);
      what.append(" (term ").append(std::to_string(theirs.leads_in)).append(") both hold a lease");
      violate("I3", std::move(what), state);
    }
    if (begins && (other == place ? theirs.held_before_restart : theirs.holds)) {
      std::string what = who;
      violate("hold", what.append(" leads inside a hold that ").append(rival).append(" gave"),
              state);
    }
  }
  if (!begins) return;
  for (std::size_t term = view.leads_in; term < NodeSteps::terms_max; ++term) {
    const std::uint32_t earlier = leader_in(state.led, term);
    if (earlier == 0) continue;
    const bool is_same = term == view.leads_in;
    violate(is_same ? "I1" : "I5",
            who + " leads in term " + std::to_string(view.leads_in) + " after n" +
                std::to_string(earlier) + " has led in term " + std::to_string(term),
            state);
  }
  state.led |= static_cast<std::uint32_t>(place + 1) << (view.leads_in * bits_of_place);
}

void Search::violate(std::string invariant, std::string what, const State& state) {
  if (violation_) return;
  const Duration passed = state.tally.time * time_step;
  violation_ = Violation{std::move(invariant), std::move(what), TrueTime{passed}};
}

void Search::add(const State& state) {
  const bool is_new = seen_.add(print_of(state), static_cast<StateIndex>(states_.size()));
  if (is_new || violation_) states_.push_back(state);
}

/// A hash that is equal for all equivalent states.
std::uint64_t Search::print_of(const State& state) const {
  std::uint64_t print = fingerprint_of(state, 0);
  for (std::size_t i = 1; i < renamings_.size(); ++i) {
    print = std::min(print, fingerprint_of(state, i));
  }
  return print;
}

std::uint64_t Search::fingerprint_of(const State& state, std::size_t renaming) const {
  const Renaming& names = renamings_[renaming];
  std::uint64_t sum = 0;
  for (std::size_t place = 0; place < world_.nodes; ++place) {
    sum += stirred(steps_.fingerprint_of(state.nodes[place], renaming) ^
                   stirred(inboxes_.fingerprint_of(state.inboxes[place], renaming)));
  }
  const auto add_number = [&sum](std::uint64_t number) { sum = stirred(sum ^ number); };
  for (std::size_t term = 1; term < NodeSteps::terms_max; ++term) {
    const std::uint32_t leader = leader_in(state.led, term);
    if (leader != 0) add_number(term * 16 + names[leader - 1]);
  }
  const Tally& tally = state.tally;
  for (const std::uint8_t count :
       {tally.time, tally.elections, tally.restarts, tally.handovers, tally.holds, tally.edits}) {
    add_number(count);
  }
  return sum;
}

std::vector<Search::StateIndex> Search::path_to_last() const {
  std::vector<StateIndex> path{static_cast<StateIndex>(states_.size() - 1)};
  while (path.back() != 0) path.push_back(states_[path.back()].parent);
  std::ranges::reverse(path);
  return path;
}

std::string Search::story() const {
  std::string text;
  for (const StateIndex index : path_to_last()) {
    if (index == 0) continue;
    const State& state = states_[index];
    const bool is_event = state.move.kind != Move::Kind::time;
    const Raft& core = steps_.core(state.nodes.at(state.place));
    text += is_event ? name_of(id_of(state.place, 0)) + " " : "";
    text += steps_.text_of(state.move);
    if (is_event) {
      text += "; now it is a " + role_of(core) + " in term " +
              std::to_string(core.record().term.value) + ", configuration " +
              name_of(core.record().config.stamp) + " {" + names_of(core.record().config) + "}";
    }
    text += "\n";
  }
  return text;
}

}  // namespace duckduckgoose::sim
