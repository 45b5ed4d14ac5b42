#include "membership/profile.hpp"

#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include "base/fingerprint.hpp"

namespace duckduckgoose::membership {

namespace {

constexpr std::string_view host_feature = "host=";
constexpr std::string_view priority_feature = "priority=";
constexpr std::string_view watches_feature = "observer";
constexpr std::string_view cordon_feature = "cordoned";
constexpr std::string_view frees_vip_feature = "frees_vip";
/// The features that describe work. A node without a complete profile announces no hooks.
constexpr std::string_view command_feature = "command";
constexpr std::string_view hook_features = "on_";

bool is_work(std::string_view feature) {
  return feature == command_feature || feature.starts_with(fingerprint::vip) ||
         feature.starts_with(hook_features);
}

int priority_in(std::string_view text) {
  int priority = priority_default;
  std::from_chars(text.data(), text.data() + text.size(), priority);
  return std::clamp(priority, priority_min, priority_max);
}

/// Falls back to the host part of the address if `profile` is null (unknown node) or has no host.
std::string_view host_of(const Profile* profile, std::string_view address) {
  const bool is_named = profile != nullptr && !profile->host.empty();
  return is_named ? std::string_view{profile->host} : membership::host_of(address);
}

}  // namespace

std::vector<std::string> features_of(const Profile& profile) {
  std::vector<std::string> features = profile.work;
  if (!profile.host.empty()) features.push_back(std::string{host_feature} + profile.host);
  // Always included, because it tells peers that the profile is complete.
  features.push_back(std::string{priority_feature} + std::to_string(profile.priority));
  if (profile.observer_only) features.emplace_back(watches_feature);
  if (profile.is_cordoned) features.emplace_back(cordon_feature);
  if (profile.frees_vip) features.emplace_back(frees_vip_feature);
  return features;
}

Profile parse_profile(const std::vector<std::string>& features, const std::string& address,
                      bool may_lead) {
  Profile profile{.address = address,
                  .host = std::string{host_of(address)},
                  .is_witness = !may_lead,
                  .is_complete = false};
  for (const std::string& feature : features) {
    if (is_work(feature)) {
      profile.work.push_back(feature);
    } else if (feature.starts_with(host_feature)) {
      profile.host = feature.substr(host_feature.size());
    } else if (feature.starts_with(priority_feature)) {
      profile.priority = priority_in(std::string_view{feature}.substr(priority_feature.size()));
      profile.is_complete = true;
    }
    profile.observer_only |= feature == watches_feature;
    profile.is_cordoned |= feature == cordon_feature;
    profile.frees_vip |= feature == frees_vip_feature;
  }
  std::ranges::sort(profile.work);
  return profile;
}

std::string_view host_of(std::string_view address) {
  const std::string_view host = address.substr(0, address.rfind(':'));
  const bool is_loopback = host == "localhost" || host == "[::1]" || host.starts_with("127.");
  return is_loopback ? "localhost" : host;
}

bool has_host_name(std::string_view address) {
  const std::string_view host = host_of(address);
  const bool is_numeric =
      host.starts_with('[') || host.find_first_not_of("0123456789.") == std::string_view::npos;
  return !is_numeric && host != "localhost";
}

std::vector<std::string> all_work(const Profiles& profiles) {
  std::vector<std::string> all;  // only a few entries, even with thousands of nodes
  for (const auto& [id, profile] : profiles) {
    for (const std::string& it : profile.work) {
      if (std::ranges::find(all, it) == all.end()) all.push_back(it);
    }
  }
  std::ranges::sort(all);
  return all;
}

bool can_do(const Profile& profile, const std::vector<std::string>& work) {
  return std::ranges::all_of(work, [&](const std::string& it) {
    const bool is_unsaid = !profile.is_complete && it.starts_with(hook_features);
    return is_unsaid || std::ranges::binary_search(profile.work, it);
  });
}

bool might_keep_vip(const Configuration& config, const Profiles& profiles, NodeId self) {
  const auto is_unknown = [&](const Member& it) { return !profiles.contains(it.id); };
  const auto may_keep = [&](const auto& it) {
    const bool has_one = std::ranges::any_of(
        it.second.work, [](const std::string& work) { return work.starts_with(fingerprint::vip); });
    return it.first != self && has_one && !it.second.frees_vip;
  };
  return std::ranges::any_of(config.members, is_unknown) || std::ranges::any_of(profiles, may_keep);
}

std::vector<NodeId> succession_of(const Configuration& config, const Profiles& profiles) {
  const std::vector<std::string> work = all_work(profiles);
  const Profile unknown;
  const auto merit = [&](NodeId id) {
    const auto known = profiles.find(id);
    const Profile& profile = known == profiles.end() ? unknown : known->second;
    return std::tuple{profile.observer_only || !can_do(profile, work), -profile.priority};
  };
  std::vector<NodeId> voters;
  voters.reserve(config.members.size());
  for (const Member& it : config.members) voters.push_back(it.id);
  std::ranges::sort(voters, {}, [&](NodeId id) { return std::pair{merit(id), id}; });
  if (voters.empty() || merit(voters.front()) == merit(voters.back())) return {};
  return voters;
}

void refresh_profiles(Profiles& profiles, const Raft& raft) {
  const Configuration& config = raft.record().config;
  const auto is_present = [&](NodeId id) {
    const auto id_of = [](const LinkedPeer& it) { return it.who.id; };
    return id == raft.self().id || std::ranges::binary_search(raft.links(), id, {}, id_of);
  };
  const auto is_taken = [&](const std::string& address) {
    return std::ranges::any_of(profiles, [&](const auto& it) {
      return it.second.address == address && is_present(it.first);
    });
  };
  std::erase_if(profiles, [&](const auto& it) {
    const auto& [id, profile] = it;
    const bool is_expected = config.has(id) || config.removed_by(id) == RemovedBy::upkeep;
    return !is_present(id) && (!is_expected || is_taken(profile.address));
  });
  for (auto& [id, profile] : profiles) {
    // A witness is never allowed to lead, so only its own hello shows whether it is cordoned.
    if (config.has(id) && !profile.is_witness) profile.is_cordoned = !config.may_lead(id);
  }
}

std::vector<NodeId> preferred_by_follower(const Configuration& config, const Profiles& profiles) {
  const auto knows_order = [&](const Member& it) {
    const auto known = profiles.find(it.id);
    return known == profiles.end() || known->second.is_complete;
  };
  if (!std::ranges::all_of(config.members, knows_order)) return {};
  return succession_of(config, profiles);
}

std::vector<NodeId> preferred_by_leader(const Configuration& config,
                                        const std::vector<LinkedPeer>& links,
                                        const Profiles& profiles) {
  const std::vector<std::string> work = all_work(profiles);
  const auto profile_of = [&](NodeId id) {
    const auto known = profiles.find(id);
    return known == profiles.end() ? nullptr : &known->second;
  };
  std::vector<std::string_view> hosts;  // the voters' hosts
  hosts.reserve(config.members.size());
  for (const Member& it : config.members) hosts.push_back(host_of(profile_of(it.id), it.address));
  struct Candidate {
    std::ptrdiff_t votes_beside = 0;
    bool is_unable = false;
    NodeId id;
  };
  std::vector<Candidate> observers;
  for (const LinkedPeer& it : links) {
    const Profile* const profile = profile_of(it.who.id);
    if (config.has(it.who.id) || (profile != nullptr && profile->observer_only)) continue;
    const bool can_do_work = profile == nullptr || profile->is_witness || can_do(*profile, work);
    const std::string_view host = host_of(profile, it.member.address);
    observers.push_back({std::ranges::count(hosts, host), !can_do_work, it.who.id});
  }
  // Half of the slots go to nodes on other hosts, and half to nodes that can do the work. If one
  // group took all the slots, nodes in the other group could never be promoted.
  const auto first_half = [](const Candidate& it) {
    return std::tuple{it.votes_beside, it.is_unable, it.id};
  };
  const auto second_half = [](const Candidate& it) {
    return std::tuple{it.is_unable, it.votes_beside, it.id};
  };
  constexpr std::ptrdiff_t half = Raft::heartbeat_observers_max / 2;
  const auto middle = observers.begin() + std::min(half, std::ssize(observers));
  std::ranges::partial_sort(observers, middle, {}, first_half);
  const auto end = middle + std::min(half, observers.end() - middle);
  std::ranges::partial_sort(middle, end, observers.end(), {}, second_half);
  std::vector<NodeId> all = succession_of(config, profiles);
  for (auto it = observers.begin(); it != end; ++it) all.push_back(it->id);
  return all;
}

}  // namespace duckduckgoose::membership
