#include "cluster/cluster_plan.hpp"

#include <algorithm>

namespace duckduckgoose::sim {

namespace {

using std::chrono::milliseconds;

template <class T, std::size_t N>
T choose(Prng& prng, const std::array<T, N>& choices) {
  return choices.at(prng.below(N));
}

/// The relative frequency of each action when the seed enables it.
constexpr std::array<std::uint32_t, cluster_actions> cluster_weights{
    20, 8, 4, 5, 6, 6, 5, 10, 4, 2, 1, 4, 3, 2,  // start to move
    6,  6, 6, 4, 2, 2, 4,                        // ask to set_limits
    6,  3, 5, 2};                                // with keepers

}  // namespace

fake::FaultProfile make_cluster_faults(Prng& prng, Duration promise) {
  fake::FaultProfile faults;
  switch (prng.below(4)) {
    case 0:
      break;
    case 1:
      faults.delay_max = promise / 20;
      faults.lost = static_cast<std::uint32_t>(prng.below(20));
      break;
    case 2:
      faults.lost = static_cast<std::uint32_t>(prng.below(300));
      break;
    default:
      faults.slow_saves = static_cast<std::uint32_t>(prng.below(200));
      faults.slow_save_max = promise * 2;
      break;
  }
  faults.delay_max = std::max(faults.delay_max, faults.delay_min);
  return faults;
}

ClusterPlan make_cluster_plan(Prng& prng) {
  ClusterPlan plan;
  plan.nodes = choose(prng, std::array<std::size_t, 12>{1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 7, 9});
  const std::size_t founders = choose(prng, std::array<std::size_t, 4>{1, 3, 3, 5});
  plan.founders = founders <= plan.nodes ? founders : 1;
  plan.promise = choose(prng, std::array{milliseconds{100}, milliseconds{300}, milliseconds{1000}});
  plan.actions = 4 + prng.below(12);
  plan.gap_max = plan.promise * static_cast<Duration::rep>(1 + prng.below(8)) / 2;
  // Some runs last long enough for silent voters to be replaced.
  if (prng.below(4) == 0) {
    plan.promise = milliseconds{1000};
    plan.gap_max = milliseconds{5000};
  }
  plan.faults = make_cluster_faults(prng, plan.promise);
  plan.is_founded_in_storm = prng.below(4) == 0;
  if (plan.is_founded_in_storm && prng.below(2) == 0) plan.mistaken = 1 + prng.below(plan.nodes);
  plan.weights = cluster_weights;
  for (std::size_t action = 0; action < cluster_actions_without_keeper; ++action) {
    const bool is_needed = action == std::to_underlying(ClusterAction::start) ||
                           action == std::to_underlying(ClusterAction::heal);
    if (!is_needed && prng.below(2) == 0) plan.weights.at(action) = 0;
  }
  return plan;
}

void add_keepers(ClusterPlan& plan, Prng prng) {
  plan.has_keepers = prng.below(2) == 0;
  plan.has_programs = plan.has_keepers && prng.below(4) > 0;
  if (prng.below(2) == 0) plan.bad_programs = 100;
  if (prng.below(3) == 0) plan.late_keepers = static_cast<std::uint32_t>(prng.below(200));
  for (std::size_t action = cluster_actions_without_keeper; action < cluster_actions; ++action) {
    if (!plan.has_keepers || prng.below(3) == 0) plan.weights.at(action) = 0;
  }
  plan.has_vip = plan.has_programs && prng.below(2) == 0;
}

void add_foundings_in_vain(ClusterPlan& plan, Prng prng) {
  if (plan.founders > 1 && prng.below(8) == 0) plan.foundings_in_vain = 1 + prng.below(4);
}

void add_names(ClusterPlan& plan, Prng prng) {
  plan.has_names = prng.below(8) > 0;
  plan.has_bad_names = plan.has_names && prng.below(4) == 0;
  // All machines might change their addresses together, and are then reachable only by name.
  if (!plan.has_names) plan.weights.at(std::to_underlying(ClusterAction::move)) = 0;
  plan.is_rolled = plan.has_names && plan.founders > 1 && prng.below(4) == 0;
}

void add_parts(ClusterPlan& plan, Prng prng) {
  plan.parts.resize(plan.nodes);
  if (prng.below(2) == 0) return;
  const bool has_racks = prng.below(2) == 0;
  const bool has_watchers = prng.below(2) == 0;
  for (std::size_t place = 0; place < plan.nodes; ++place) {
    NodeDuty& it = plan.parts[place];
    if (has_racks) it.host = "rack" + std::to_string(prng.below(plan.nodes));
    if (prng.below(3) == 0) it.priority = static_cast<int>(1 + prng.below(255));
    it.works = !has_watchers || prng.below(2) == 0;
    it.wants_no_vote = place >= plan.founders && !it.works && prng.below(2) == 0;
  }
  plan.parts.front().works = true;  // at least one node must be able to do the work
}

void add_guards(ClusterPlan& plan, Prng prng) {
  const bool are_alike = prng.below(2) == 0;
  for (NodeDuty& it : plan.parts) it.guards_address = are_alike || prng.below(3) == 0;
}

void add_nat(ClusterPlan& plan, Prng prng) {
  if (plan.nodes != plan.founders || prng.below(2) != 0) return;
  for (NodeDuty& it : plan.parts) it.is_behind_nat = prng.below(2) == 0;
}

void add_storm(ClusterPlan& plan, Prng prng) {
  if (prng.below(2) != 0) return;
  plan.actions *= 10;
  plan.gap_max = std::min<Duration>(plan.gap_max, plan.promise * 3 / 2);
  plan.late_packets = static_cast<std::uint32_t>(prng.below(100));
  plan.weights.at(std::to_underlying(ClusterAction::kill)) = 10;
  plan.weights.at(std::to_underlying(ClusterAction::hold)) = 20;
  if (plan.has_keepers) plan.weights.at(std::to_underlying(ClusterAction::kill_both)) = 3;
  for (NodeDuty& it : plan.parts) it.fast = static_cast<int>(prng.below(3)) * 10 - 10;  // up to 1%
}

}  // namespace duckduckgoose::sim
