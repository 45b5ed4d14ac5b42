#include <algorithm>
#include <numeric>

#include "core/chaos.hpp"

/// The actions that a chaos run performs on the cluster.
namespace duckduckgoose::sim {

namespace {

/// How many saves a backup must lag behind. A node restored from a newer backup might catch up
/// before any other node sees it.
constexpr std::uint64_t copy_lag = 8;

}  // namespace

void Chaos::act() {
  const auto sum = std::accumulate(plan_.weights.begin(), plan_.weights.end(), std::uint32_t{0});
  std::uint64_t drawn = prng_.below(sum);
  for (std::size_t action = 0; action < actions; ++action) {
    if (drawn < plan_.weights.at(action)) return take(static_cast<Action>(action));
    drawn -= plan_.weights.at(action);
  }
}

PlaceIndex Chaos::goose_or_any() {
  const auto goose = world_.goose();
  return goose && prng_.below(4) != 0 ? *goose : any_place();
}

void Chaos::take(Action action) {
  const PlaceIndex place = any_place();
  switch (action) {
    case Action::start:
      for (PlaceIndex i = 0; i < clones_place_; ++i) {
        const PlaceIndex at = (place + i) % clones_place_;
        if (!world_.lives(at)) return world_.start(at);
      }
      return;
    case Action::kill:
      return world_.kill(goose_or_any(), plan_.keepers && prng_.below(3) != 0
                                             ? World::Keeper::tells
                                             : World::Keeper::is_silent);
    case Action::doom:
      return world_.doom(goose_or_any(), static_cast<Boundary>(prng_.below(boundaries)));
    case Action::stop: {
      const PlaceIndex victim = goose_or_any();
      world_.stop(victim);
      const Duration longest = prng_.below(3) == 0 ? plan_.promise * 10 : plan_.promise * 3 / 2;
      return later(Later::What::resume, victim, victim,
                   std::chrono::milliseconds{10} + prng_.up_to(longest));
    }
    case Action::hold:
      return world_.hold(goose_or_any(), prng_.up_to(plan_.promise * 2));
    case Action::work:
      if (world_.places()[place].works) return world_.end_work(place, prng_.below(4) != 0);
      return world_.begin_work(goose_or_any());
    case Action::stand_aside:
      return world_.stand_aside(place, prng_.up_to(plan_.promise * 4));
    case Action::remove:
      return world_.remove(goose_or_any(), world_.id(any_place()));
    case Action::drain: {
      const auto reason = prng_.below(3) == 0 ? ReleaseReason::stopped : ReleaseReason::handover;
      const auto successor = prng_.below(2) == 0 ? std::optional{world_.id(place)} : std::nullopt;
      world_.drain(goose_or_any(), reason, successor);
      return;
    }
    case Action::confirm:
      world_.confirm(goose_or_any());
      return;
    case Action::repeat_release:
      return world_.repeat_release(prng_.below(world_.proofs()));
    case Action::isolate:
    case Action::deafen:
    case Action::mute:
    case Action::cut_one_way:
    case Action::split:
    case Action::flap:
    case Action::heal:
    case Action::break_link:
    case Action::change_faults:
      return take_on_network(action);
    case Action::fail_host:
      return fail_host();
    case Action::cordon:
      return cordon();
    case Action::add_voter:
    case Action::drop_voter:
    case Action::set_promise:
    case Action::undo:
    case Action::change_half_heard:
      return take_on_members(action);
    case Action::wipe:
    case Action::foreign:
    case Action::back_up:
    case Action::restore:
    case Action::clone:
      return take_on_data(action);
  }
}

void Chaos::take_on_network(Action action) {
  const PlaceIndex a = goose_or_any();
  const PlaceIndex b = any_place();
  if (action == Action::isolate) {
    isolate(a, true, true);
  } else if (action == Action::deafen) {
    isolate(a, false, true);
  } else if (action == Action::mute) {
    isolate(a, true, false);
  } else if (action == Action::split) {
    split();
  } else if (action == Action::heal) {
    world_.heal_all();
  } else if (action == Action::change_faults) {
    world_.faults = make_faults(prng_, plan_.promise);
  } else if (a == b) {
    return;
  } else if (action == Action::cut_one_way) {
    world_.cut(a, b);
  } else if (action == Action::break_link) {
    world_.break_link(a, b);
  } else {  // flap: for 0.5 to 3 promises
    world_.cut(a, b);
    if (prng_.below(3) != 0) world_.cut(b, a);
    if (prng_.below(2) == 0) world_.break_link(a, b);
    later(Later::What::heal, a, b, plan_.promise / 2 + prng_.up_to(plan_.promise * 5 / 2));
  }
}

void Chaos::isolate(PlaceIndex place, bool out, bool in) {
  for (PlaceIndex other = 0; other < world_.places().size(); ++other) {
    if (other == place) continue;
    if (out) world_.cut(place, other);
    if (in) world_.cut(other, place);
  }
}

void Chaos::split() {
  const std::uint64_t side = prng_.next();
  const auto is_here = [side](PlaceIndex place) { return ((side >> place) & 1U) != 0; };
  for (PlaceIndex a = 0; a < world_.places().size(); ++a) {
    for (PlaceIndex b = 0; b < world_.places().size(); ++b) {
      if (is_here(a) != is_here(b)) world_.cut(a, b);
    }
  }
}

/// Kills all nodes on one host. They might stay down long enough to be replaced as voters.
void Chaos::fail_host() {
  const std::string host = world_.places()[any_place()].profile.host;
  const Duration away = prng_.up_to(plan_.promise * 15);
  for (PlaceIndex place = 0; place < clones_place_; ++place) {
    if (world_.places()[place].profile.host != host) continue;
    world_.kill(place, World::Keeper::is_silent);
    later(Later::What::start, place, place, away);
  }
}

/// An operator cordons or uncordons a node.
void Chaos::cordon() {
  const PlaceIndex leader = goose_or_any();
  const PlaceIndex place = prng_.below(clones_place_);
  if (!world_.lives(leader) || !world_.places()[place].may_lead) return;
  const NodeId id = world_.id(place);
  const Configuration& config = world_.places()[leader].process->record().config;
  const bool may_lead = prng_.below(2) == 0;
  if (may_lead || !membership::why_not_cordon(config, id))
    world_.change(leader, SetMayLead{id, may_lead});
}

void Chaos::take_on_members(Action action) {
  const PlaceIndex leader = goose_or_any();
  if (action == Action::add_voter) {
    add_voter();
  } else if (action == Action::drop_voter) {
    std::optional<RemovedBy> removed;
    if (prng_.below(3) == 0) removed = RemovedBy::operator_;
    if (prng_.below(3) == 0) removed = RemovedBy::upkeep;
    world_.change(leader, DropVoter{world_.id(any_place()), removed});
  } else if (action == Action::undo) {
    world_.change(leader, Undo{});
  } else if (action == Action::change_half_heard) {
    change_half_heard();
  } else {
    // Sometimes the goose's messages with the new promise are lost, while acknowledgements of
    // rounds with the old promise are still in flight.
    const bool goose_is_mute = prng_.below(3) == 0;
    if (goose_is_mute) {
      isolate(leader, true, false);
      for (PlaceIndex other = 0; other < world_.places().size(); ++other) {
        later(Later::What::heal, leader, other, plan_.promise * 3);
      }
    }
    ChangeSettings settings;
    settings.promise =
        plan_.shortest_promise + prng_.up_to(plan_.longest_promise - plan_.shortest_promise);
    world_.change(leader, settings);
  }
}

/// Sometimes the new voter dies immediately, and sometimes the change is undone immediately.
void Chaos::add_voter() {
  const PlaceIndex leader = goose_or_any();
  const PlaceIndex place = prng_.below(clones_place_);
  const Place& newcomer = world_.places()[place];
  world_.change(leader, AddVoter{{world_.id(place), newcomer.address, newcomer.may_lead}});
  if (prng_.below(6) == 0) world_.kill(place, World::Keeper::is_silent);
  if (plan_.takes(Action::undo) && prng_.below(4) == 0) {
    world_.change(leader, Undo{});
  }
}

/// The goose raises the promise, grants holds and repeatedly changes the voters. Some nodes see all
/// of this. The others are cut off from the goose and learn the newer configurations from each
/// other. Some of the cut-off nodes receive the goose's earlier messages late and respond.
void Chaos::change_half_heard() {
  const auto goose = world_.goose();
  if (!goose) return;
  std::vector<PlaceIndex> cut_off;
  for (PlaceIndex other = 0; other < world_.places().size(); ++other) {
    if (other == *goose || prng_.below(3) == 0) continue;
    cut_off.push_back(other);
    if (prng_.below(2) == 0) world_.add_filter({*goose, other, Kind::any, Filter::Fate::hold_back});
  }
  run_until(world_.now() + prng_.up_to(plan_.promise));
  world_.clear_filters();
  constexpr int longer = 5;
  for (const PlaceIndex other : cut_off) {
    world_.cut(*goose, other);
    later(Later::What::heal, *goose, other, plan_.promise * longer);
  }
  world_.change(*goose, ChangeSettings{.promise = plan_.promise * longer, .limits = {}});
  constexpr std::uint64_t changes = 16;
  const std::uint64_t late = prng_.below(changes);
  for (std::uint64_t i = 0; i < changes && !world_.violation(); ++i) {
    run_until(world_.now() + plan_.promise / changes);
    if (i == late) world_.deliver_kept();
    world_.hold(*goose, plan_.promise * longer);
    const PlaceIndex place = prng_.below(clones_place_);
    const Place& it = world_.places()[place];
    if (prng_.below(4) == 0) {
      world_.change(*goose, DropVoter{world_.id(place), std::nullopt});
    } else {
      world_.change(*goose, AddVoter{{world_.id(place), it.address, it.may_lead}});
    }
  }
}

/// A disk can be wiped only if the other nodes can continue without it, under the newest
/// configuration that any of them has, is about to save or could revert to. Otherwise the cluster
/// would be lost permanently and the run would prove nothing.
bool Chaos::may_lose_disk(PlaceIndex place) const {
  const auto& configurations = world_.checker().configurations();
  const NodeId id = world_.id(place);
  const auto can_do_without = [&](const Configuration* config) {
    if (config == nullptr || !config->has(id)) return true;
    std::size_t others = 0;
    bool may_lead = false;
    for (const Member& member : config->members) {
      if (member.id == id || configurations.is_lost(member.id)) continue;
      ++others;
      may_lead |= member.may_lead;
    }
    return may_lead && others >= majority_of(config->members.size());
  };
  const Configuration* const newest = configurations.newest();
  const auto may_save = [&](const Place& it) {
    const bool is_newer = it.saving && newest != nullptr && it.saving->config.stamp > newest->stamp;
    return !is_newer || can_do_without(&it.saving->config);
  };
  // A leader can undo its last change until a majority has acknowledged it.
  const auto may_undo = [&](const Place& it) {
    const Leader* const leader = it.process ? it.process->leader() : nullptr;
    const bool can_undo = leader != nullptr && leader->change && leader->change->undo_config;
    return !can_undo || can_do_without(&*leader->change->undo_config);
  };
  return can_do_without(newest) && can_do_without(configurations.newest(id)) &&
         std::ranges::all_of(world_.places(), may_save) &&
         std::ranges::all_of(world_.places(), may_undo);
}

void Chaos::take_on_data(Action action) {
  const PlaceIndex place = prng_.below(clones_place_);
  if (action == Action::wipe) {
    if (may_lose_disk(place)) world_.wipe(place);
  } else if (action == Action::foreign) {
    foreign_message();
  } else if (action == Action::back_up) {
    world_.back_up(place);
  } else if (action == Action::restore) {
    if (!may_lose_disk(place) || !world_.restore(place, copy_lag)) return;
    run_stale();
    if (!world_.violation()) world_.wipe(place);
  } else if (world_.clone(place, clones_place_)) {
    run_stale();
    if (world_.violation()) return;
    world_.discard_clone(clones_place_);
    // A node that has seen both the original and the clone rejects both until the original
    // restarts.
    world_.kill(place, World::Keeper::is_silent);
    later(Later::What::start, place, place, prng_.up_to(plan_.promise));
  }
}

/// Runs a process with stale data, which every node must reject. While it runs, no node that could
/// detect the stale data dies or leaves.
void Chaos::run_stale() {
  world_.upkeep = false;
  world_.run_for(prng_.up_to(plan_.promise * 3));
  world_.upkeep = plan_.upkeep;
}

/// Injects a message that every node must reject: a real one with the wrong receiver, the wrong
/// cluster or a far too high term, or a forged proof of death.
void Chaos::foreign_message() {
  auto message = world_.sample();
  if (!message) return;
  const PlaceIndex to = any_place();
  switch (prng_.below(4)) {
    case 0:
      ++message->cluster.value;
      break;
    case 1:
      message->to.value ^= std::uint64_t{1} << 40U;
      break;
    case 2:
      if (message->config && prng_.below(2) == 0) {
        message->config->stamp.term.value += term_jump_max * 2;
      } else {
        message->term.value += term_jump_max * 2;
      }
      break;
    default:  // this proof hashes to a nonce that no node has seen
      message->from.starts += prng_.below(3);
      message->from.nonce.back() ^= 1U;
      message->to = world_.id(to);
      message->body = Release{message->from, {}, ReleaseReason::dead, std::nullopt};
  }
  world_.inject(to, *message, prng_.up_to(plan_.promise));
}

}  // namespace duckduckgoose::sim
