#include "membership/quorum.hpp"

#include <algorithm>
#include <functional>
#include <tuple>

namespace duckduckgoose::membership {

namespace {

NodeId id_of(const Member* member) { return member->id; }

bool is_silent(const PeerView& seen, Duration promise) {
  return !seen.has_acked || seen.silent_for >= silent_after(promise);
}

}  // namespace

std::string_view host_of(const PeerView& seen) {
  return seen.host.empty() ? host_of(seen.member.address) : std::string_view{seen.host};
}

int penalty_of(const PeerView& seen) {
  if (seen.observer_only) return 2;
  return seen.can_do_work ? 0 : 1;
}

bool is_responsive(const PeerView& seen, Duration promise) {
  return seen.is_linked && !is_silent(seen, promise);
}

Quorum::Quorum(const Configuration& config, const LeaderView& leader_view)
    : config_(config), leader_view_(leader_view) {
  members_.reserve(config.members.size() + 1);
  for (const Member& it : config.members) members_.push_back(&it);
}

Quorum Quorum::with(const Member& newcomer) const {
  Quorum next = *this;
  next.members_.insert(std::ranges::lower_bound(next.members_, newcomer.id, {}, id_of), &newcomer);
  return next;
}

Quorum Quorum::without(NodeId voter) const {
  Quorum next = *this;
  std::erase_if(next.members_, [voter](const Member* it) { return it->id == voter; });
  return next;
}

const Member* Quorum::find(NodeId id) const {
  const auto it = std::ranges::find(members_, id, id_of);
  return it == members_.end() ? nullptr : *it;
}

bool Quorum::is_being_removed(NodeId id) const {
  return std::ranges::find(leader_view_.removals, id) != leader_view_.removals.end();
}

bool Quorum::may_lead(NodeId id) const {
  const Member* const member = find(id);
  return member != nullptr && member->may_lead;
}

const PeerView* Quorum::view(NodeId id) const {
  const auto it =
      std::ranges::find(leader_view_.peers, id, [](const PeerView& at) { return at.member.id; });
  return it == leader_view_.peers.end() ? nullptr : &*it;
}

Duration Quorum::silence(NodeId voter) const {
  const PeerView* const seen = view(voter);
  return seen == nullptr ? Duration{0} : seen->silent_for;
}

std::size_t Quorum::limit() const {
  const int voters = std::max(config_.limits.voters, 1);
  return static_cast<std::size_t>(voters % 2 == 1 ? voters : voters - 1);
}

std::size_t Quorum::eligible_count() const {
  return static_cast<std::size_t>(std::ranges::count(members_, true, &Member::may_lead));
}

std::size_t Quorum::eligible_without(NodeId voter) const {
  return eligible_count() - (may_lead(voter) ? 1 : 0);
}

bool Quorum::is_responsive(NodeId id) const {
  if (id == leader_view_.leader) return true;
  const PeerView* const seen = view(id);
  return seen != nullptr && membership::is_responsive(*seen, config_.promise);
}

bool Quorum::is_dead(NodeId voter, Duration after) const {
  // The promise can be longer than `after`. A voter that might still be bound by its promise is not
  // considered dead.
  return voter != leader_view_.leader && silence(voter) >= std::max(after, config_.promise);
}

bool Quorum::is_displaced(NodeId voter, const Member& newcomer) const {
  const PeerView* const seen = view(voter);
  return voter != leader_view_.leader && seen != nullptr && seen->is_displaced &&
         !is_responsive(voter) && find(voter)->address == newcomer.address;
}

std::size_t Quorum::responsive_count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(members_, [this](const Member* it) { return is_responsive(it->id); }));
}

bool Quorum::is_acknowledged() const {
  const auto is_current = [this](const Member* it) {
    const PeerView* const seen = view(it->id);
    return it->id == leader_view_.leader || (seen != nullptr && seen->has_current_config);
  };
  const auto current = static_cast<std::size_t>(std::ranges::count_if(members_, is_current));
  return current >= majority_of(size());
}

bool Quorum::has_majority_without(NodeId voter) const {
  return responsive_count() - (is_responsive(voter) ? 1 : 0) >= majority_of(size() - 1);
}

bool Quorum::may_add(const Member& newcomer) const {
  return newcomer.may_lead || size() + 1 < 3 || eligible_count() >= eligible_min;
}

bool Quorum::may_drop(NodeId voter) const {
  return !may_lead(voter) || size() - 1 < 3 || eligible_without(voter) >= eligible_min;
}

std::string_view Quorum::host(NodeId id) const {
  const PeerView* const seen = view(id);
  return seen != nullptr ? membership::host_of(*seen) : membership::host_of(find(id)->address);
}

int Quorum::penalty(NodeId id) const {
  const PeerView* const seen = view(id);
  return seen == nullptr ? 0 : penalty_of(*seen);
}

std::vector<Vote> Quorum::votes() const {
  std::vector<Vote> votes;
  votes.reserve(members_.size());
  for (const Member* const it : members_) {
    votes.push_back(
        {.host = host(it->id), .penalty = penalty(it->id), .is_responsive = is_responsive(it->id)});
  }
  return votes;
}

std::size_t Quorum::votes_on(std::string_view host) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      members_, [&](const Member* it) { return this->host(it->id) == host; }));
}

std::size_t Quorum::tolerated_hosts() const {
  std::vector<Vote> all = votes();
  for (Vote& it : all) it.is_responsive = true;
  return membership::tolerated_hosts(all);
}

std::size_t Quorum::tolerated_hosts_now() const { return membership::tolerated_hosts(votes()); }

bool Quorum::is_stable() const {
  return std::ranges::all_of(members_, [this](const Member* it) {
    const PeerView* const seen = view(it->id);
    return is_responsive(it->id) && (seen == nullptr || seen->has_profile);
  });
}

const Member* Quorum::silent_newcomer(const std::vector<Member>& former_voters) const {
  // A lost connection might be re-established immediately, so a newcomer is given as much time to
  // respond as any other voter.
  const auto is_it = [&](const Member* it) {
    const PeerView* const seen = view(it->id);
    const bool is_newcomer =
        std::ranges::find(former_voters, it->id, &Member::id) == former_voters.end();
    return is_newcomer && it->id != leader_view_.leader &&
           (seen == nullptr || is_silent(*seen, config_.promise));
  };
  const auto it = std::ranges::find_if(members_, is_it);
  return it == members_.end() ? nullptr : *it;
}

std::vector<const Member*> Quorum::newcomers() const {
  using Key = std::tuple<std::size_t, int, bool, NodeId, const Member*>;
  // Two voters must not share an address. A newcomer can take over an address only from a dead
  // voter.
  const auto is_taken = [this](const std::string& address) {
    return std::ranges::any_of(members_, [&](const Member* it) {
      return it->address == address && is_responsive(it->id);
    });
  };
  std::vector<Key> keys;
  for (const PeerView& seen : leader_view_.peers) {
    const NodeId id = seen.member.id;
    const bool is_prompt =
        seen.is_linked && seen.has_acked && seen.silent_for < promote_within(config_.promise);
    // Other nodes have to dial a voter, so a node without an address cannot become one.
    const bool is_welcome = !is_voter(id) && !is_removed(id) && !is_being_removed(id) &&
                            !seen.observer_only && !seen.member.address.empty();
    if (!is_prompt || !is_welcome || id == leader_view_.leader) continue;
    // A node with only protocol version 1 never receives a configuration that lists disabled
    // services, so as a voter it could not acknowledge one.
    if (!config_.disabled.empty() && !seen.has_current_config) continue;
    if (is_taken(seen.member.address)) continue;
    keys.emplace_back(votes_on(host(id)), penalty(id), !seen.member.may_lead, id, &seen.member);
  }
  std::ranges::sort(keys);
  std::vector<const Member*> found;
  found.reserve(keys.size());
  for (const Key& it : keys) found.push_back(std::get<const Member*>(it));
  return found;
}

std::optional<NodeId> Quorum::replaced_by(const Member& newcomer) const {
  // Fast path: this check usually rules out any improvement without comparing whole sets.
  const auto may_give_way = [&](const Member* it) {
    return it->id != leader_view_.leader &&
           (votes_on(host(it->id)) > votes_on(host(newcomer.id)) + 1 ||
            penalty(it->id) > penalty(newcomer.id));
  };
  if (!std::ranges::any_of(members_, may_give_way)) return {};
  const Quorum more = with(newcomer);
  const auto dispensable = more.most_dispensable();
  if (dispensable.empty() || dispensable.front() == newcomer.id) return {};
  const bool is_better = more.without(dispensable.front()).score() < score();
  return is_better ? std::optional{dispensable.front()} : std::nullopt;
}

std::vector<NodeId> Quorum::dead_voters(Duration after) const {
  std::vector<NodeId> found;
  for (const Member* const member : members_) {
    if (is_dead(member->id, after)) found.push_back(member->id);
  }
  std::ranges::sort(found, {}, [this](NodeId id) { return std::tuple{-silence(id), id}; });
  return found;
}

std::vector<NodeId> Quorum::most_dispensable() const {
  using Key = std::tuple<bool, Duration, std::size_t, int, bool, NodeId>;
  std::vector<Key> keys;
  for (const Member* const member : members_) {
    const NodeId id = member->id;
    if (id == leader_view_.leader || !may_drop(id)) continue;
    const PeerView* const seen = view(id);
    // A cordoned voter is not a witness.
    const bool is_witness = seen == nullptr ? !member->may_lead : !seen->member.may_lead;
    const bool is_missing = !is_responsive(id);
    keys.emplace_back(is_missing, is_missing ? silence(id) : Duration{0}, votes_on(host(id)),
                      penalty(id), is_witness, id);
  }
  std::ranges::sort(keys, std::greater{});
  std::vector<NodeId> found;
  found.reserve(keys.size());
  for (const Key& it : keys) found.push_back(std::get<NodeId>(it));
  return found;
}

}  // namespace duckduckgoose::membership
