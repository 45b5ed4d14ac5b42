#include <algorithm>
#include <tuple>
#include <utility>

#include "membership/quorum.hpp"

namespace duckduckgoose::membership {

std::vector<PeerView> peer_views(const Raft& raft, Instant now, ObserverFilter observers) {
  const Leader* const leader = raft.leader();
  if (leader == nullptr) return {};
  const Configuration& config = raft.record().config;
  std::vector<PeerView> views;
  const auto view = [&](const Member& member, bool is_linked) {
    PeerView seen{.member = member,
                  .is_voter = config.has(member.id),
                  .is_linked = is_linked,
                  .silent_for = now - leader->since};
    if (const auto* progress = leader->find(member.id)) {
      seen.has_acked = progress->acked_stamp.has_value();
      seen.has_current_config = progress->acked_stamp == config.stamp;
      seen.silent_for = now - progress->heard_at;
      seen.declines_to_lead = now < progress->aside_until;
    }
    views.push_back(std::move(seen));
  };
  const auto link_to = [&](NodeId id) -> const LinkedPeer* {
    const auto id_of = [](const LinkedPeer& it) { return it.who.id; };
    const auto it = std::ranges::lower_bound(raft.links(), id, {}, id_of);
    return it != raft.links().end() && it->who.id == id ? &*it : nullptr;
  };
  for (const Member& it : config.members) {
    if (it.id == raft.self().id) continue;
    const LinkedPeer* const link = link_to(it.id);
    view(link != nullptr ? link->member : it, link != nullptr);
  }
  const auto view_observer = [&](const LinkedPeer& link) {
    if (!config.has(link.who.id)) view(link.member, true);
  };
  if (observers == ObserverFilter::all) {
    std::ranges::for_each(raft.links(), view_observer);
  } else {
    for (const Leader::Progress& it : leader->progress) {
      const LinkedPeer* const link = it.acked_stamp ? link_to(it.id) : nullptr;
      if (link != nullptr) view_observer(*link);
    }
  }
  std::ranges::sort(views, {}, [](const PeerView& it) { return it.member.id; });
  return views;
}

std::optional<LeaderView> leader_view_of(const Raft& raft, Instant now,
                                         std::vector<NodeId> removals,
                                         const std::vector<NodeId>& displaced,
                                         ObserverFilter observers) {
  const Leader* const leader = raft.leader();
  if (leader == nullptr || leader->drain) return {};
  LeaderView leader_view{.leader = raft.self().id,
                         .peers = peer_views(raft, now, observers),
                         .in_flight = {},
                         .removals = std::move(removals)};
  const Cause& cause = leader->cause;
  const bool is_new = now - leader->since < 2 * raft.record().config.promise;
  for (PeerView& it : leader_view.peers) {
    it.is_displaced = std::ranges::find(displaced, it.member.id) != displaced.end();
    it.has_handed_over =
        is_new && cause.code == CauseCode::handover && cause.previous == it.member.id;
  }
  if (leader->change && leader->change->undo_config) {
    leader_view.in_flight = InFlightChange{leader->change->undo_config->members};
  } else if (leader->change || !raft.has_claimed_configuration()) {
    leader_view.in_flight = InFlightChange{};
  }
  return leader_view;
}

void add_profiles(LeaderView& leader_view, const Profiles& profiles,
                  const std::vector<std::string>& work) {
  for (PeerView& it : leader_view.peers) {
    const auto known = profiles.find(it.member.id);
    it.has_profile = known != profiles.end();
    if (!it.has_profile) continue;
    const Profile& profile = known->second;
    it.host = profile.host;
    // A witness only votes, so it never has to do the work.
    it.can_do_work = profile.is_witness || can_do(profile, work);
    it.observer_only = profile.observer_only;
    it.priority = profile.priority;
    // Keep the cordon if the node is promoted.
    if (profile.is_cordoned && !it.is_voter) it.member.may_lead = false;
  }
}

std::optional<NodeId> handover_due(const Configuration& config, const LeaderView& leader_view) {
  const Quorum quorum{config, leader_view};
  const bool is_free = !leader_view.in_flight && quorum.is_acknowledged();
  // If too few other voters are responding, the next leader could not remove this one either.
  const bool must_go = quorum.is_being_removed(leader_view.leader) &&
                       quorum.has_majority_without(leader_view.leader);
  const bool is_unable = quorum.penalty(leader_view.leader) > 0;
  if ((!must_go && !is_unable) || !is_free) return {};
  const PeerView* best = nullptr;
  const auto rank = [&](const PeerView& it) {
    const NodeId id = it.member.id;
    return std::tuple{quorum.penalty(id), -it.priority, it.silent_for, id};
  };
  for (const PeerView& it : leader_view.peers) {
    const NodeId id = it.member.id;
    const bool is_fit = id != leader_view.leader && quorum.may_lead(id) && it.has_current_config &&
                        !it.declines_to_lead;
    if (!is_fit || !quorum.is_responsive(id)) continue;
    // A successor that had to hand over again would cause two pointless leader changes.
    const bool will_stay = !it.has_handed_over && !quorum.is_being_removed(id);
    const bool is_reason = will_stay && (must_go || quorum.penalty(id) == 0);
    if (is_reason && (best == nullptr || rank(it) < rank(*best))) best = &it;
  }
  return best == nullptr ? std::nullopt : std::optional{best->member.id};
}

std::optional<Outcome> why_not_remove(const Configuration& config, const LeaderView& leader_view,
                                      NodeId id) {
  const Quorum quorum{config, leader_view};
  if (quorum.is_voter(id)) {
    if (!quorum.may_lead(id) || quorum.eligible_without(id) > 0) return {};
    const auto may_lead = [](const Member* it) { return it->may_lead; };
    const bool can_be_followed = std::ranges::any_of(quorum.newcomers(), may_lead);
    return can_be_followed ? std::nullopt : std::optional{Outcome::last_leader};
  }
  const auto is_it = [&](const PeerView& at) { return at.member.id == id; };
  if (quorum.is_removed(id) || std::ranges::any_of(leader_view.peers, is_it)) return {};
  return Outcome::unknown_node;
}

std::optional<Outcome> why_not_cordon(const Configuration& config, NodeId id) {
  if (!config.has(id)) return Outcome::unknown_node;
  const auto may_follow = [id](const Member& it) { return it.id != id && it.may_lead; };
  const bool is_needed = std::ranges::none_of(config.members, may_follow);
  return is_needed ? std::optional{Outcome::last_leader} : std::nullopt;
}

}  // namespace duckduckgoose::membership
