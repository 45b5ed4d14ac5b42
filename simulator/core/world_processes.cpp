#include <array>
#include <bit>
#include <utility>

#include "base/ensure.hpp"
#include "core/names.hpp"
#include "core/world.hpp"

/// Starting and killing processes, and wiping, backing up and cloning disks.
namespace duckduckgoose::sim {

PlaceIndex World::add_place(std::string address, NodeClock clock, bool may_lead) {
  ensure(places_.size() < places_max);
  Place place;
  place.address = std::move(address);
  place.clock = clock;
  place.may_lead = may_lead;
  places_.push_back(std::move(place));
  return places_.size() - 1;
}

NodeId World::id(PlaceIndex place) const {
  const Place& it = places_[place];
  if (it.process) return it.process->self().id;
  return it.disk ? it.disk->node.id : id_of(place, it.wiped);
}

void World::found(std::span<const PlaceIndex> voters, Duration promise, const Limits& limits) {
  constexpr std::uint64_t born = 1'700'000'000'000;
  Configuration config;
  config.stamp = {Term{}, 1};
  config.token_base = born;
  config.promise = promise;
  config.limits = limits;
  for (const PlaceIndex voter : voters) {
    config.add({id_of(voter, 0), places_[voter].address, places_[voter].may_lead});
  }
  for (const PlaceIndex voter : voters) {
    Record record;
    record.saves = 1;
    record.node = {id_of(voter, 0), born, places_[voter].may_lead};
    record.cluster.id = the_cluster;
    record.config = config;
    places_[voter].disk = std::move(record);
  }
}

void World::start(PlaceIndex index) {
  if (lives(index)) return;
  Place& place = places_[index];
  Record record;
  if (place.disk) {
    record = *place.disk;
  } else {
    record.node = {id_of(index, place.wiped), 1, place.may_lead};
  }
  launch(index, count_start(std::move(record)), place.data);
}

void World::launch(PlaceIndex index, const Record& record, Checker::Data data) {
  Place& place = places_[index];
  place.disk = record;
  place.data = data;
  place.saving.reset();
  ++place.life;
  place.stopped = false;
  place.busy = false;
  place.works = false;
  place.unsent.reset();
  place.doom.reset();
  place.inbox.clear();
  place.tick_at.reset();
  place.linked_to = {};
  place.known = {{record.node.id, place.profile}};
  place.preferred.clear();
  const Raft::Options options{
      .nonce = std::bit_cast<Nonce>(std::array{prng_.next(), std::uint64_t{0}}),
      .seed = prng_.next(),
      .short_delay_max = short_delay_max,
      .observer_only = place.profile.observer_only};
  place.process.emplace(record, options, place.clock.at(now_));
  checker_.born(index, place.process->self(), record, place.clock, data, now_);
  if (keepers && data == Checker::Data::own) hire_keeper(index);
  if (log_ != nullptr) note(place.address + " starts as " + name_of(record.node.id));
  for (PlaceIndex other = 0; other < places_.size(); ++other) {
    if (other != index && lives(other)) dial(index, other, faults.delay(prng_));
  }
  step(index, Tick{});
}

void World::kill(PlaceIndex index, Keeper keeper) {
  Place& place = places_[index];
  if (!place.process) return;
  ++counts_.faults;
  if (log_ != nullptr) note(place.address + " is killed");
  if (place.saving) {
    // A save was in progress. Saves are atomic, so the disk has either the old record or the new
    // one.
    if (prng_.below(2) == 0) {
      place.disk = place.saving;
      checker_.saved(index, *place.disk, now_);
    }
    place.saving.reset();
  }
  if (keeper == Keeper::tells && place.data == Checker::Data::own) {
    see_death(index);
  } else if (place.keeper) {
    keepers_[*place.keeper].lives = false;
    // No process is left to kill the work that the node started.
    checker_.contained(keepers_[*place.keeper].who, false);
  }
  place.keeper.reset();
  const std::uint32_t life = place.life;
  for (PlaceIndex other = 0; other < places_.size(); ++other) {
    if (places_[other].linked_to[index].life != life || cuts_.is_cut(index, other)) continue;
    queue_.push({.at = now_ + faults.delay(prng_),
                 .detail = life,
                 .what = EntryKind::link_breaks,
                 .place = static_cast<std::uint8_t>(other),
                 .other = static_cast<std::uint8_t>(index)});
  }
  place.process.reset();
  ++place.life;
  place.stopped = false;
  place.busy = false;
  place.inbox.clear();
  place.unsent.reset();
  place.doom.reset();
  place.removals.clear();
  place.tick_at.reset();
  place.linked_to = {};
  checker_.died(index, now_);
}

void World::stop(PlaceIndex index) {
  if (!lives(index)) return;
  ++counts_.faults;
  if (log_ != nullptr) note(places_[index].address + " is stopped");
  places_[index].stopped = true;
  if (const auto keeper = places_[index].keeper) excuse(keepers_[*keeper]);
}

void World::resume(PlaceIndex index) {
  Place& place = places_[index];
  if (!place.process || !place.stopped) return;
  if (log_ != nullptr) note(place.address + " goes on");
  place.stopped = false;
  if (!place.busy) drain_inbox(index);
}

void World::pause_guest(PlaceIndex index, Duration span) {
  if (log_ != nullptr) note("the machine of " + places_[index].address + " stands still");
  places_[index].stopped = true;
  run_for(span);
  Place& place = places_[index];
  const Duration missed{span.count() * place.clock.rate() / NodeClock::right};
  place.clock = NodeClock{place.clock.rate(), place.clock.at(TrueTime{}) - missed};
  checker_.clock_changed(index, place.clock, now_);
  resume(index);
}

void World::wipe(PlaceIndex index) {
  kill(index, Keeper::is_silent);
  lose_names(index);
  Place& place = places_[index];
  if (!place.disk) return;
  ++counts_.faults;
  if (log_ != nullptr) note(place.address + " loses its disk");
  checker_.disk_lost(place.disk->node.id);
  place.disk.reset();
  place.copy.reset();
  place.data = Checker::Data::own;
  place.profile.is_cordoned = false;
  ++place.wiped;
}

void World::back_up(PlaceIndex place) { places_[place].copy = places_[place].disk; }

bool World::restore(PlaceIndex index, std::uint64_t lag) {
  Place& place = places_[index];
  if (!place.copy || !place.process || place.copy->node.id != id(index)) return false;
  // A sole voter would become leader without asking any other node.
  if (place.copy->config.has_single_voter()) return false;
  Record copy = count_start(*place.copy);
  for (PlaceIndex other = 0; other < places_.size(); ++other) {
    if (other == index || !lives(other)) continue;
    const Place::Linked& known = places_[other].linked_to[index];
    if (known.life != place.life || known.saves < copy.saves + lag) return false;
    // A node does not remember everything that it has seen from non-voters.
    if (!places_[other].process->record().config.has(copy.node.id)) return false;
  }
  kill(index, Keeper::is_silent);
  ++counts_.faults;
  launch(index, copy, Checker::Data::stale);
  return true;
}

bool World::clone(PlaceIndex original, PlaceIndex index) {
  if (lives(index) || !lives(original)) return false;
  const Configuration& config = places_[original].process->record().config;
  constexpr std::size_t enough = 3;  // with fewer voters, a clone might go undetected
  if (config.members.size() < enough) return false;
  for (PlaceIndex other = 0; other < places_.size(); ++other) {
    const bool is_newest = places_[other].linked_to[original].life == places_[original].life;
    if (other != original && lives(other) && !is_newest) return false;
  }
  ++counts_.faults;
  places_[index].profile = places_[original].profile;  // same settings as the original
  // The copy predates the original's last start, so both processes have the same start count.
  launch(index, *places_[original].disk, Checker::Data::stale);
  return true;
}

void World::discard_clone(PlaceIndex index) {
  kill(index, Keeper::is_silent);
  places_[index].disk.reset();
  places_[index].data = Checker::Data::own;
}

}  // namespace duckduckgoose::sim
