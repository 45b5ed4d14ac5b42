#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.hpp"
#include "membership/spread.hpp"
#include "test_cluster.hpp"

/// Properties of reconcile() when whole hosts fail and some nodes cannot run the workload. Each
/// random cluster makes changes and hands over until it has converged, and again after its dead
/// nodes return.
namespace duckduckgoose::membership {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

/// A cluster in which every change that reconcile() proposes takes effect immediately.
class Village {
 public:
  static constexpr std::size_t steps_max = 40;

  explicit Village(TestCluster cluster) : cluster_(std::move(cluster)) { refresh(); }

  /// Applies changes until the cluster has converged.
  void rest() {
    std::vector<std::string> past;
    for (std::size_t step = 0; step < steps_max; ++step) {
      past.push_back(picture());
      SCOPED_TRACE(past.back());
      const bool did = step_once();
      if (!did || testing::Test::HasFailure()) return;
      ASSERT_TRUE(std::ranges::find(past, picture()) == past.end())
          << "expected the change not to return to an earlier state, but it led to " << picture();
    }
    FAIL() << "expected the voters to converge within " << steps_max << " steps";
  }

  void set_silence(NodeId id, Duration silent_for) {
    view(id).silent_for = silent_for;
    // In reality a removed node returns under a new id. Here it keeps its id.
    if (is_responsive(id))
      std::erase_if(cluster_.config.removed, [id](const RemovedNode& it) { return it.id == id; });
    refresh();
  }

  [[nodiscard]] const TestCluster& cluster() const { return cluster_; }
  [[nodiscard]] NodeId leader() const { return cluster_.leader_view.leader; }
  PeerView& view(NodeId id) {
    return *std::ranges::find(cluster_.leader_view.peers, id,
                              [](const PeerView& it) { return it.member.id; });
  }
  [[nodiscard]] bool is_responsive(NodeId id) { return view(id).silent_for < 300ms; }

  [[nodiscard]] std::vector<Vote> votes() {
    std::vector<Vote> votes;
    for (const Member& it : cluster_.config.members) {
      votes.push_back({.host = view(it.id).host, .is_responsive = is_responsive(it.id)});
    }
    return votes;
  }
  /// The number of node failures that the cluster can survive, or -1 if it has already lost its
  /// quorum.
  [[nodiscard]] std::ptrdiff_t tolerated_nodes() {
    const auto answering = std::ranges::count(votes(), true, &Vote::is_responsive);
    return std::max<std::ptrdiff_t>(
        answering - static_cast<std::ptrdiff_t>(majority_of(cluster_.config.members.size())), -1);
  }
  [[nodiscard]] std::size_t votes_on(const std::string& host) {
    return static_cast<std::size_t>(std::ranges::count(votes(), host, &Vote::host));
  }

  std::string picture() {
    std::string text = "leader " + std::to_string(leader().value) + ":";
    for (const PeerView& it : cluster_.leader_view.peers) {
      text += (cluster_.config.has(it.member.id) ? " *" : " ") +
              std::to_string(it.member.id.value) + "/" + it.host + (it.can_do_work ? "" : "-") +
              (is_responsive(it.member.id) ? "" : "~" + duckduckgoose::to_text(it.silent_for));
    }
    return text;
  }

 private:
  /// False if nothing is left to do.
  bool step_once() {
    const std::ptrdiff_t nodes = tolerated_nodes();
    const std::size_t hosts = tolerated_hosts(votes());
    if (const auto change = reconcile(cluster_.config, cluster_.leader_view)) {
      SCOPED_TRACE(to_text(*change, cluster_.config, cluster_.leader_view, Numbers{}));
      cluster_.config = edited(cluster_.config, change->edit);
      refresh();
      EXPECT_GE(tolerated_nodes(), nodes)
          << "expected the change not to reduce the number of tolerated node failures";
      // An even number of voters lasts only until the next change, which can follow immediately.
      if (cluster_.config.members.size() % 2 == 0) {
        hosts_before_ = hosts_before_.value_or(hosts);
      } else {
        EXPECT_GE(tolerated_hosts(votes()), std::exchange(hosts_before_, {}).value_or(hosts))
            << "expected the change not to reduce the number of tolerated host failures";
      }
      return true;
    }
    const auto successor = handover_due(cluster_.config, cluster_.leader_view);
    if (!successor) return false;
    EXPECT_TRUE(view(*successor).can_do_work && !view(leader()).can_do_work)
        << "expected a handover only from a leader that cannot run the workload to a node that can";
    cluster_.leader_view.leader = *successor;
    refresh();
    return true;
  }

  void refresh() {
    for (PeerView& it : cluster_.leader_view.peers) {
      it.is_voter = cluster_.config.has(it.member.id);
      it.is_linked = is_responsive(it.member.id);
      it.has_current_config = it.is_linked;
    }
  }

  TestCluster cluster_;
  std::optional<std::size_t> hosts_before_;  ///< tolerated_hosts() before the count became even.
};

/// Up to 12 nodes on up to 6 hosts. The nodes with the lowest ids are the voters.
Village random_village(Prng& prng) {
  TestCluster made = cluster("", "");
  made.config.limits.voters = prng.below(3) == 0 ? 3 : 5;
  const std::uint64_t nodes = 1 + prng.below(12);
  const std::uint64_t hosts = 1 + prng.below(6);
  const auto limit = static_cast<std::uint64_t>(made.config.limits.voters);
  const std::uint64_t voters = std::min({nodes, limit, 1 + 2 * prng.below(3)});
  for (std::uint64_t number = 1; number <= nodes; ++number) {
    PeerView seen = node_in(std::to_string(number));
    seen.host = std::string(1, static_cast<char>('a' + prng.below(hosts)));
    seen.can_do_work = prng.below(2) == 0;
    if (number <= voters) made.config.add(seen.member);
    made.leader_view.peers.push_back(seen);
  }
  if (made.config.members.size() % 2 == 0) made.config.drop(made.config.members.back().id);
  return Village{made};
}

/// Checks that no single swap of a voter for an observer would be an improvement.
void expect_best_voters(Village& village) {
  SCOPED_TRACE("at rest, " + village.picture());
  const TestCluster& cluster = village.cluster();
  for (const Member& voter : cluster.config.members) {
    for (const PeerView& observer : cluster.leader_view.peers) {
      const bool is_exchange = voter.id != village.leader() && !observer.is_voter &&
                               village.is_responsive(observer.member.id) &&
                               !cluster.config.removed_by(observer.member.id) &&
                               cluster.config.members.size() >= 3;
      if (!is_exchange) continue;
      const std::string& from = village.view(voter.id).host;
      const std::size_t there = village.votes_on(from);
      const std::size_t here = village.votes_on(observer.host);
      EXPECT_LE(there, here + 1) << "expected voter " << voter.id.value
                                 << " to be swapped for observer " << observer.member.id.value
                                 << ", whose host has fewer voters";
      const bool is_as_spread = from == observer.host || there == here + 1;
      EXPECT_FALSE(is_as_spread && observer.can_do_work && !village.view(voter.id).can_do_work)
          << "expected voter " << voter.id.value << " to be swapped for observer "
          << observer.member.id.value << ", which can run the workload";
    }
  }
  const auto is_able_voter = [&](const PeerView& it) { return it.is_voter && it.can_do_work; };
  if (std::ranges::any_of(cluster.leader_view.peers, is_able_voter)) {
    EXPECT_TRUE(village.view(village.leader()).can_do_work)
        << "expected a leader that can run the workload, because at least one voter can";
  }
}

/// All possible sets of `size` voters that consist of the leader and responsive nodes.
std::vector<std::vector<Vote>> possible_sets(Village& village, std::size_t size) {
  std::vector<Vote> others;
  for (const PeerView& it : village.cluster().leader_view.peers) {
    if (it.member.id != village.leader() && village.is_responsive(it.member.id))
      others.push_back({.host = it.host});
  }
  std::vector<std::vector<Vote>> sets;
  for (std::uint32_t chosen = 0; chosen < (1U << others.size()); ++chosen) {
    if (std::popcount(chosen) + 1 != static_cast<int>(size)) continue;
    std::vector<Vote> set{{.host = village.view(village.leader()).host}};
    for (std::size_t i = 0; i < others.size(); ++i) {
      if ((chosen >> i & 1U) != 0) set.push_back(others[i]);
    }
    sets.push_back(std::move(set));
  }
  return sets;
}

// A dead voter is replaced, unless the failure of one host would then cost the quorum. If the
// cluster shrinks, there must be no set of the original size that survives the failure of any host.
TEST(SpreadProperty, cluster_shrinks_only_if_no_replacement_would_survive_a_host_failure) {
  constexpr std::uint64_t seeds = 1'000;
  std::size_t fewer = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    Prng prng{seed};
    Village village = random_village(prng);
    village.rest();
    const std::size_t voters = village.cluster().config.members.size();
    const auto& members = village.cluster().config.members;
    const NodeId dead = members[prng.below(members.size())].id;
    if (voters < 3 || dead == village.leader()) continue;
    for (const Duration silent_for : {400ms, 31'000ms, 180'000ms}) {
      village.set_silence(dead, silent_for);
      village.rest();
    }
    if (HasFailure()) return;
    if (village.cluster().config.members.size() == voters) continue;
    ++fewer;
    for (const std::vector<Vote>& set : possible_sets(village, voters)) {
      ASSERT_EQ(tolerated_hosts(set), 0U) << "seed " << seed << ": " << village.picture();
    }
  }
  EXPECT_GT(fewer, 10U);
}

// Compares the chosen voters with every possible set that is at least as large.
TEST(SpreadProperty, no_other_set_of_voters_would_survive_more_host_failures) {
  constexpr std::uint64_t seeds = 1'000;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    Prng prng{seed};
    Village village = random_village(prng);
    village.rest();
    if (HasFailure()) return;
    const std::size_t hosts = tolerated_hosts(village.votes());
    const auto limit = static_cast<std::size_t>(village.cluster().config.limits.voters);
    for (std::size_t size = village.cluster().config.members.size(); size <= limit; size += 2) {
      for (const std::vector<Vote>& set : possible_sets(village, size)) {
        ASSERT_LE(tolerated_hosts(set), hosts) << "seed " << seed << ": " << village.picture();
      }
    }
  }
}

TEST(SpreadProperty, no_swap_would_improve_the_voters_before_or_after_a_host_outage) {
  constexpr std::uint64_t seeds = 2'000;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng{seed};
    Village village = random_village(prng);
    village.rest();
    if (HasFailure()) return;
    expect_best_voters(village);
    // One host is down long enough for its voters to be replaced, and then returns.
    const auto& peers = village.cluster().leader_view.peers;
    const std::string host = peers.at(prng.below(peers.size())).host;
    if (tolerated_hosts(village.votes()) == 0 || village.view(village.leader()).host == host)
      continue;
    std::vector<NodeId> lost;
    for (const PeerView& it : peers) {
      if (it.host == host) lost.push_back(it.member.id);
    }
    for (const Duration silent_for : {400ms, 31'000ms, 180'000ms}) {
      for (const NodeId id : lost) village.set_silence(id, silent_for);
      village.rest();
      if (HasFailure()) return;
    }
    for (const NodeId id : lost) village.set_silence(id, 50ms);
    village.rest();
    if (HasFailure()) return;
    expect_best_voters(village);
    if (HasFailure()) return;
  }
}

/// Checks that the cluster keeps its quorum, by an undo if necessary, if a whole host dies before
/// `edit` has taken effect.
void expect_undo(const Village& before, const Edit& edit) {
  for (const PeerView& victim : before.cluster().leader_view.peers) {
    Village hurt{before.cluster()};
    if (victim.host == hurt.view(hurt.leader()).host) continue;
    const bool was_enough = tolerated_hosts(hurt.votes()) > 0;
    for (const PeerView& it : before.cluster().leader_view.peers) {
      if (it.host == victim.host) hurt.set_silence(it.member.id, 400ms);
    }
    TestCluster middle = hurt.cluster();
    middle.config = edited(middle.config, edit);
    middle.leader_view.in_flight = InFlightChange{before.cluster().config.members};
    const bool is_undone = reconcile(middle.config, middle.leader_view).has_value();
    Village after{is_undone ? hurt.cluster() : middle};
    EXPECT_TRUE(!was_enough || after.tolerated_nodes() >= 0)
        << "expected the quorum to survive the failure of host " << victim.host << "; "
        << after.picture();
  }
}

// Any node can die between the two steps that swap one voter for another.
TEST(SpreadProperty, quorum_survives_a_node_failure_during_a_voter_swap) {
  constexpr std::uint64_t seeds = 1'000;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng{seed};
    Village village = random_village(prng);
    for (std::size_t step = 0; step < Village::steps_max; ++step) {
      const TestCluster& now = village.cluster();
      const auto change = reconcile(now.config, now.leader_view);
      if (!change) break;
      if (change->why == ChangeReason::vote_moves) {
        expect_undo(village, change->edit);
        TestCluster middle = now;
        middle.config = edited(now.config, change->edit);
        for (const PeerView& victim : now.leader_view.peers) {
          if (victim.member.id == village.leader()) continue;
          Village hurt{middle};
          hurt.set_silence(victim.member.id, 400ms);
          EXPECT_GE(hurt.tolerated_nodes(), 0) << hurt.picture();
          hurt.rest();
          EXPECT_GE(hurt.tolerated_nodes(), 0) << hurt.picture();
          if (HasFailure()) return;
        }
      }
      TestCluster next = now;
      next.config = edited(now.config, change->edit);
      village = Village{next};
    }
  }
}

}  // namespace
}  // namespace duckduckgoose::membership
