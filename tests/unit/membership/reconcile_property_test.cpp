#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

#include "base/prng.hpp"
#include "membership/reconcile.hpp"
#include "test_cluster.hpp"

/// Properties of reconcile() in any cluster: every change is safe, and the changes converge.
namespace duckduckgoose::membership {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

constexpr std::size_t steps_max = 24;
constexpr std::size_t eligible_wanted = 2;

bool is_responsive(const TestCluster& cluster, NodeId id) {
  if (id == cluster.leader_view.leader) return true;
  for (const PeerView& it : cluster.leader_view.peers) {
    if (it.member.id == id) return it.has_acked && it.silent_for < cluster.config.promise / 3;
  }
  return false;
}

Duration silence(const TestCluster& cluster, NodeId id) {
  for (const PeerView& it : cluster.leader_view.peers) {
    if (it.member.id == id) return it.silent_for;
  }
  return {};
}

std::size_t answering(const TestCluster& cluster, const std::vector<Member>& members) {
  return static_cast<std::size_t>(std::ranges::count_if(
      members, [&](const Member& it) { return is_responsive(cluster, it.id); }));
}

bool holds(const TestCluster& cluster) {
  return answering(cluster, cluster.config.members) >= majority_of(cluster.config.members.size());
}

bool has_majority_without(TestCluster cluster, NodeId id) {
  cluster.config.drop(id);
  return holds(cluster);
}

std::size_t eligible(const Configuration& config) {
  return static_cast<std::size_t>(std::ranges::count(config.members, true, &Member::may_lead));
}

bool is_asked_for(const TestCluster& cluster, NodeId id) {
  return std::ranges::find(cluster.leader_view.removals, id) != cluster.leader_view.removals.end();
}

std::vector<Member> newcomers(const TestCluster& cluster) {
  std::vector<Member> found;
  for (const PeerView& it : cluster.leader_view.peers) {
    const NodeId id = it.member.id;
    const bool is_prompt =
        it.is_linked && it.has_acked && it.silent_for < cluster.config.promise / 5;
    const bool is_out =
        cluster.config.has(id) || cluster.config.removed_by(id) || is_asked_for(cluster, id);
    if (is_prompt && !is_out) found.push_back(it.member);
  }
  return found;
}

/// The cluster after `edit` has taken effect, with all responsive nodes having acknowledged it.
TestCluster after(const TestCluster& cluster, const Edit& edit) {
  TestCluster next = cluster;
  next.config = edited(cluster.config, edit);
  for (PeerView& it : next.leader_view.peers) {
    it.is_voter = next.config.has(it.member.id);
    it.has_current_config = is_responsive(next, it.member.id);
  }
  return next;
}

std::string picture(const TestCluster& cluster) {
  std::string text = "limit " + std::to_string(cluster.config.limits.voters);
  for (const Member& it : cluster.config.members) {
    text += " " + std::to_string(it.id.value) + (it.may_lead ? "" : "w");
    if (!is_responsive(cluster, it.id))
      text += "~" + duckduckgoose::to_text(silence(cluster, it.id));
  }
  text += " |";
  for (const PeerView& it : cluster.leader_view.peers) {
    if (cluster.config.has(it.member.id)) continue;
    text += " " + std::to_string(it.member.id.value) + (it.member.may_lead ? "" : "w");
    if (!it.is_linked) text += "u";
    text += "~" + duckduckgoose::to_text(it.silent_for);
  }
  for (const RemovedNode& it : cluster.config.removed) text += " -" + std::to_string(it.id.value);
  for (const NodeId id : cluster.leader_view.removals)
    text += " remove " + std::to_string(id.value);
  return text;
}

void expect_sound_drop(const TestCluster& before, const DropVoter& drop) {
  const Configuration& config = before.config;
  const std::size_t size = config.members.size();
  const auto limit = static_cast<std::size_t>(config.limits.voters);
  EXPECT_NE(drop.id, before.leader_view.leader);
  if (drop.removed == RemovedBy::operator_) {
    EXPECT_TRUE(is_asked_for(before, drop.id));
    return;
  }
  if (drop.removed == RemovedBy::upkeep) {
    EXPECT_GE(silence(before, drop.id), 30s);
  } else {
    EXPECT_TRUE(size % 2 == 0 || size > limit)
        << "expected a demotion only if the number of voters is even or above the limit";
  }
  if (is_responsive(before, drop.id) && size % 2 == 0 && size < limit) {
    for (const Member& it : newcomers(before)) {
      EXPECT_FALSE(it.may_lead && holds(before))
          << "expected no demotion, because observer " << it.id.value << " could be promoted";
    }
  }
  Configuration next = config;
  next.drop(drop.id);
  const bool is_fewer = config.may_lead(drop.id) && eligible(next) < eligible_wanted;
  const bool is_replaced =
      drop.removed && std::ranges::any_of(newcomers(before), &Member::may_lead);
  EXPECT_FALSE(is_fewer && next.members.size() >= 3 && !is_replaced)
      << "expected two voters that can lead to remain, or a replacement to be available";
}

void expect_sound(const TestCluster& before, const Reconciliation& upkeep,
                  const TestCluster& next) {
  EXPECT_TRUE(holds(next)) << "expected a quorum of the voters to be responsive after the change";
  if (const auto* add = std::get_if<AddVoter>(&upkeep.edit)) {
    EXPECT_FALSE(before.config.removed_by(add->member.id));
    EXPECT_FALSE(is_asked_for(before, add->member.id));
    EXPECT_TRUE(holds(before))
        << "expected a responsive quorum before a promotion, because the new voter might die";
    EXPECT_TRUE(next.config.members.size() < 3 || eligible(next.config) >= eligible_wanted);
  } else if (const auto* drop = std::get_if<DropVoter>(&upkeep.edit)) {
    expect_sound_drop(before, *drop);
  } else {
    EXPECT_TRUE(std::holds_alternative<BarNode>(upkeep.edit));
  }
}

/// One voter dies just after the change from `before` to `next`. If the cluster would have survived
/// that failure before the change, it must still survive: either the change is undone, or the next
/// change repairs the damage.
void expect_survives(const TestCluster& before, const TestCluster& next, NodeId victim,
                     bool is_in_force) {
  TestCluster hurt = next;
  for (PeerView& it : hurt.leader_view.peers) {
    if (!is_in_force) it.has_current_config = false;
    if (it.member.id == victim) it.silent_for = silent_after(hurt.config.promise);
  }
  const std::size_t left = answering(hurt, before.config.members);
  if (left < majority_of(before.config.members.size()) || holds(hurt)) return;
  if (!is_in_force) hurt.leader_view.in_flight = InFlightChange{before.config.members};
  const auto cure = reconcile(hurt.config, hurt.leader_view);
  ASSERT_TRUE(cure) << "expected a change to restore the quorum after the death of node "
                    << victim.value;
  EXPECT_EQ(std::holds_alternative<Undo>(cure->edit), !is_in_force);
  hurt.config = edited(hurt.config, cure->edit, before.config.members);
  EXPECT_TRUE(holds(hurt))
      << "expected the next change to restore the quorum after the death of node " << victim.value;
}

void expect_at_rest(const TestCluster& cluster) {
  const std::size_t size = cluster.config.members.size();
  const auto limit = static_cast<std::size_t>(cluster.config.limits.voters);
  const auto ready = newcomers(cluster);
  const bool one_may_lead = std::ranges::any_of(ready, &Member::may_lead);
  EXPECT_EQ(size % 2, 1U) << "expected the final number of voters to be odd, but it is " << size;
  EXPECT_LE(size, limit);
  if (size + 2 <= limit && ready.size() >= 2) {
    EXPECT_LT(eligible(cluster.config) + (one_may_lead ? 1U : 0U), eligible_wanted)
        << "expected two waiting observers to be promoted, unless too few voters could then lead";
  }
  std::size_t long_dead = 0;
  for (const Member& it : cluster.config.members) {
    const bool is_dead = silence(cluster, it.id) >= 30s && has_majority_without(cluster, it.id);
    EXPECT_FALSE(is_dead && one_may_lead)
        << "expected an observer to replace the dead voter " << it.id.value;
    if (silence(cluster, it.id) >= 120s && has_majority_without(cluster, it.id)) ++long_dead;
    if (is_asked_for(cluster, it.id) && it.id != cluster.leader_view.leader) {
      EXPECT_FALSE(has_majority_without(cluster, it.id))
          << "expected voter " << it.id.value
          << " to be removed as requested, because the quorum does not need it";
    }
  }
  if (size >= 5 && eligible(cluster.config) > 3) {
    EXPECT_LT(long_dead, 2U) << "expected at most one long-dead voter to remain";
  }
}

/// Applies changes until reconcile() proposes no more, and checks each one.
void expect_sound_until_rest(TestCluster cluster) {
  SCOPED_TRACE(picture(cluster));
  const bool is_held = holds(cluster);
  std::vector<Configuration> past;
  std::string path;
  for (std::size_t step = 0;; ++step) {
    ASSERT_LT(step, steps_max) << "expected the voters to converge within the step limit" << path;
    past.push_back(cluster.config);
    const auto upkeep = reconcile(cluster.config, cluster.leader_view);
    if (!upkeep) break;
    path += "; " + to_text(*upkeep, cluster.config, cluster.leader_view, Numbers{});
    SCOPED_TRACE(path);
    const TestCluster next = after(cluster, upkeep->edit);
    expect_sound(cluster, *upkeep, next);
    for (const PeerView& it : cluster.leader_view.peers) {
      expect_survives(cluster, next, it.member.id, false);
      expect_survives(cluster, next, it.member.id, true);
    }
    ASSERT_TRUE(std::ranges::find(past, next.config) == past.end())
        << "expected the change not to return to an earlier configuration";
    if (testing::Test::HasFailure()) return;
    cluster = next;
  }
  SCOPED_TRACE(path);
  if (is_held && !handover_due(cluster.config, cluster.leader_view)) expect_at_rest(cluster);
}

constexpr std::array silences{50ms, 250ms, 400ms, 5'000ms, 31'000ms, 180'000ms};

PeerView peer(std::uint64_t number, bool is_voter, Duration silent_for) {
  const NodeId id{number};
  return {.member = {.id = id, .address = "n" + std::to_string(number)},
          .is_voter = is_voter,
          .is_linked = silent_for < 1s,
          .has_acked = true,
          .has_current_config = true,
          .silent_for = silent_for};
}

TestCluster with_peers(const std::vector<PeerView>& peers, int limit) {
  TestCluster made = cluster("1", "");
  made.config.limits.voters = limit;
  made.leader_view.peers = peers;
  for (const PeerView& it : peers) {
    if (it.is_voter) made.config.add(it.member);
  }
  return made;
}

// Up to five voters and three observers, with every combination of times since their last response.
TEST(UpkeepProperty, every_small_cluster_converges) {
  constexpr std::array voter_silences{50ms, 400ms, 31'000ms, 180'000ms};
  constexpr std::array observer_silences{50ms, 400ms};
  for (std::size_t voters = 0; voters < 5; ++voters) {
    for (std::size_t observers = 0; observers <= 3; ++observers) {
      const std::size_t worlds = (std::size_t{1} << (2 * voters)) << observers;
      for (std::size_t world = 0; world < worlds; ++world) {
        std::vector<PeerView> peers;
        std::size_t rest = world;
        for (std::size_t i = 0; i < voters; ++i, rest /= voter_silences.size()) {
          peers.push_back(peer(2 + i, true, voter_silences.at(rest % voter_silences.size())));
        }
        for (std::size_t i = 0; i < observers; ++i, rest /= observer_silences.size()) {
          peers.push_back(
              peer(2 + voters + i, false, observer_silences.at(rest % observer_silences.size())));
        }
        for (const int limit : {1, 3, 5}) expect_sound_until_rest(with_peers(peers, limit));
        if (HasFailure()) return;
      }
    }
  }
}

TestCluster random_cluster(Prng& prng) {
  std::vector<PeerView> peers;
  const std::uint64_t others = prng.below(9);
  for (std::uint64_t number = 2; number < 2 + others; ++number) {
    const Duration silent_for =
        prng.below(2) == 0 ? 50ms : silences.at(prng.below(silences.size()));
    PeerView made = peer(number, prng.below(2) == 0, silent_for);
    made.member.may_lead = prng.below(4) != 0;
    if (!made.is_voter && prng.below(8) == 0) made.has_acked = false;
    peers.push_back(made);
  }
  TestCluster made = with_peers(peers, 1 + 2 * static_cast<int>(prng.below(4)));
  for (std::uint64_t number = 1; number < 2 + others; ++number) {
    if (prng.below(8) == 0) made.leader_view.removals.push_back(NodeId{number});
    if (!made.config.has(NodeId{number}) && prng.below(8) == 0) {
      made.config.mark_removed(NodeId{number}, RemovedBy::operator_);
    }
  }
  return made;
}

// Clusters with witnesses, removed nodes, pending removals and up to nine voters, sometimes an even
// number of them.
TEST(UpkeepProperty, random_clusters_converge) {
  constexpr std::uint64_t seeds = 5'000;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    Prng prng{seed};
    SCOPED_TRACE("seed " + std::to_string(seed));
    expect_sound_until_rest(random_cluster(prng));
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace duckduckgoose::membership
