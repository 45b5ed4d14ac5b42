#include "cluster/cluster_chaos.hpp"
#include "cluster/store_chaos.hpp"
#include "core/seeds.hpp"
#include "program/commands.hpp"

namespace duckduckgoose::sim {

int nodes(std::uint64_t seeds, std::uint64_t from, bool keeps_going, bool with_names) {
  Report report{"nodes"};
  const std::uint64_t done =
      with_names
          ? run_seeds<ClusterNamesChaos>("nodes --names --only", seeds, from, keeps_going, report)
          : run_seeds<ClusterChaos>("nodes --only", seeds, from, keeps_going, report);
  const std::string liveness = report.liveness();
  if (!liveness.empty()) std::printf("%s\n", liveness.c_str());
  std::printf("%s\n", report.closing("seeds", done).c_str());
  return report.violations() == 0 ? 0 : 1;
}

int replay_nodes(std::uint64_t seed, bool with_names) {
  return with_names ? replay_seed<ClusterNamesChaos>("nodes --names --only", seed)
                    : replay_seed<ClusterChaos>("nodes --only", seed);
}

int stores(std::uint64_t seeds, std::uint64_t from, bool keeps_going) {
  Report report{"stores"};
  const std::uint64_t done =
      run_seeds<StoreChaos>("stores --only", seeds, from, keeps_going, report);
  std::printf("%s\n", report.closing("seeds", done).c_str());
  return report.violations() == 0 ? 0 : 1;
}

int replay_stores(std::uint64_t seed) { return replay_seed<StoreChaos>("stores --only", seed); }

}  // namespace duckduckgoose::sim
