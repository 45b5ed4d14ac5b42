#include "core/chaos.hpp"
#include "core/seeds.hpp"
#include "program/commands.hpp"

namespace duckduckgoose::sim {

int chaos(std::uint64_t seeds, std::uint64_t from, bool keeps_going, bool with_names) {
  Report report{"chaos"};
  const std::uint64_t done =
      with_names ? run_seeds<NamesChaos>("replay --names", seeds, from, keeps_going, report)
                 : run_seeds<Chaos>("replay", seeds, from, keeps_going, report);
  const std::string liveness = report.liveness();
  if (!liveness.empty()) std::printf("%s\n", liveness.c_str());
  if (!report.is_lively()) std::printf("the limits of liveness are not kept\n");
  std::printf("%s\n", report.closing("seeds", done).c_str());
  return report.violations() == 0 && report.is_lively() ? 0 : 1;
}

int replay(std::uint64_t seed, bool with_names) {
  return with_names ? replay_seed<NamesChaos>("replay --names", seed)
                    : replay_seed<Chaos>("replay", seed);
}

}  // namespace duckduckgoose::sim
