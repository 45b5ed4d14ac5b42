#include <algorithm>
#include <utility>

#include "core/names.hpp"
#include "core/world.hpp"

namespace duckduckgoose::sim {

/// The voters that lost their disks: this node has seen different ids at their addresses.
std::vector<NodeId> World::displaced_for(PlaceIndex index) const {
  std::vector<NodeId> displaced;
  for (const Member& voter : places_[index].process->record().config.members) {
    for (PlaceIndex other = 0; other < places_.size(); ++other) {
      const Place::Linked& linked = places_[index].linked_to[other];
      const bool is_linked = linked.life != 0 && linked.life == places_[other].life;
      const bool is_there = is_linked && places_[other].address == voter.address;
      if (is_there && linked.id != voter.id) displaced.push_back(voter.id);
    }
  }
  return displaced;
}

std::optional<membership::LeaderView> World::leader_view_of(PlaceIndex index) const {
  const Place& place = places_[index];
  auto leader_view = membership::leader_view_of(*place.process, place.clock.at(now_),
                                                place.removals, displaced_for(index));
  if (!leader_view || !profiles) return leader_view;
  leader_view->peers.push_back({.member = {id(index), place.address, true},
                                .is_voter = true,
                                .is_linked = true,
                                .has_acked = true,
                                .has_current_config = true});
  membership::add_profiles(*leader_view, place.known, membership::all_work(place.known));
  return leader_view;
}

/// Tells the core which nodes it should prefer, if that has changed.
void World::prefer(PlaceIndex index) {
  Place& place = places_[index];
  if (!profiles || !place.process || place.stopped || place.busy) return;
  const Configuration& config = place.process->record().config;
  membership::refresh_profiles(place.known, *place.process);
  const auto own = place.known.find(id(index));
  if (own != place.known.end()) place.profile.is_cordoned = own->second.is_cordoned;
  auto preferred =
      place.process->leader() != nullptr
          ? membership::preferred_by_leader(config, place.process->links(), place.known)
          : membership::preferred_by_follower(config, place.known);
  if (preferred == place.preferred) return;
  place.preferred = preferred;
  give(index, Preference{std::move(preferred)});
}

std::optional<membership::Reconciliation> World::due_change(PlaceIndex index) const {
  const auto leader_view = leader_view_of(index);
  if (!leader_view) return {};
  return membership::reconcile(places_[index].process->record().config, *leader_view);
}

void World::remove(PlaceIndex index, NodeId id) {
  if (!upkeep || !lives(index)) return;
  const auto leader_view = leader_view_of(index);
  const Configuration& config = places_[index].process->record().config;
  if (!leader_view || membership::why_not_remove(config, *leader_view, id)) return;
  if (log_ != nullptr) note(places_[index].address + " is to remove " + name_of(id));
  places_[index].removals.push_back(id);
}

/// Explains why a handover initiated by the leader is unnecessary. Empty: it is necessary. Neither
/// a preference nor a better voter set justifies a handover.
std::string World::why_needless(PlaceIndex leader, NodeId successor) const {
  const Place& place = places_[leader];
  const auto is_being_removed = [&](NodeId it) {
    return std::ranges::find(place.removals, it) != place.removals.end();
  };
  if (is_being_removed(successor)) return "the next leader is to be removed";
  if (is_being_removed(id(leader))) return {};
  const std::vector<std::string> work = membership::all_work(place.known);
  const auto can_do_work = [&](const membership::Profile& profile) {
    return !profile.observer_only && membership::can_do(profile, work);
  };
  if (can_do_work(place.profile)) return "it can do the work";
  return can_do_work(places_[place_of(successor)].profile) ? ""
                                                           : "the next leader cannot do the work";
}

void World::keep_up(PlaceIndex index) {
  Place& place = places_[index];
  if (place.process->leader() == nullptr) return;
  const auto leader_view = leader_view_of(index);
  if (!leader_view) return;
  const Configuration before = place.process->record().config;
  if (auto next = membership::reconcile(before, *leader_view)) {
    change(index, std::move(next->edit));
    if (!lives(index)) return;
    const Configuration& after = place.process->record().config;
    if (after.stamp != before.stamp) checker_.kept_up(before, after, now_);
  } else if (const auto successor = membership::handover_due(before, *leader_view)) {
    const std::string why_not = why_needless(index, *successor);
    if (!why_not.empty()) {
      checker_.violate(
          "needless goose",
          name_of(id(index)) + " hands over to " + name_of(*successor) + ": " + why_not, now_);
    }
    const bool is_being_removed =
        std::ranges::find(place.removals, id(index)) != place.removals.end();
    drain(index, is_being_removed ? ReleaseReason::removed : ReleaseReason::handover, successor);
  }
}

}  // namespace duckduckgoose::sim
