#include <utility>

#include "cluster/cluster_chaos.hpp"
#include "cluster/placement_chaos.hpp"
#include "cluster/store_chaos.hpp"
#include "core/seeds.hpp"
#include "program/commands.hpp"

namespace duckduckgoose::sim {

namespace {

/// Calls `run` with the type of ClusterChaos for the workload, and the command that replays a seed.
template <class Run>
auto with_chaos_for(Workload workload, Run run) {
  switch (workload) {
    case Workload::none:
      return run.template operator()<ClusterChaos>("nodes --only");
    case Workload::names:
      return run.template operator()<ClusterNamesChaos>("nodes --names --only");
    case Workload::defaults:
      return run.template operator()<ClusterDefaultsChaos>("nodes --defaults --only");
    case Workload::jobs:
      return run.template operator()<ClusterJobsChaos>("nodes --jobs --only");
  }
  std::unreachable();
}

template <class Run>
int run_command(const std::string& name, std::uint64_t seeds, std::uint64_t from,
                bool keeps_going) {
  Report report{name};
  const std::string replay = name + " --only";
  const std::uint64_t done = run_seeds<Run>(replay, seeds, from, keeps_going, report);
  std::printf("%s\n", report.closing("seeds", done).c_str());
  return report.violations() == 0 ? 0 : 1;
}

}  // namespace

int nodes(std::uint64_t seeds, std::uint64_t from, bool keeps_going, Workload workload) {
  Report report{"nodes"};
  const std::uint64_t done = with_chaos_for(workload, [&]<class Run>(const char* replay) {
    return run_seeds<Run>(replay, seeds, from, keeps_going, report);
  });
  const std::string liveness = report.liveness();
  if (!liveness.empty()) std::printf("%s\n", liveness.c_str());
  std::printf("%s\n", report.closing("seeds", done).c_str());
  return report.violations() == 0 ? 0 : 1;
}

int replay_nodes(std::uint64_t seed, Workload workload) {
  return with_chaos_for(
      workload, [seed]<class Run>(const char* replay) { return replay_seed<Run>(replay, seed); });
}

int stores(std::uint64_t seeds, std::uint64_t from, bool keeps_going) {
  return run_command<StoreChaos>("stores", seeds, from, keeps_going);
}

int replay_stores(std::uint64_t seed) { return replay_seed<StoreChaos>("stores --only", seed); }

int placement(std::uint64_t seeds, std::uint64_t from, bool keeps_going) {
  return run_command<PlacementChaos>("placement", seeds, from, keeps_going);
}

int replay_placement(std::uint64_t seed) {
  return replay_seed<PlacementChaos>("placement --only", seed);
}

}  // namespace duckduckgoose::sim
