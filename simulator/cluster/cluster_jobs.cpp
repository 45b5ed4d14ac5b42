#include <algorithm>
#include <chrono>

#include "cluster/cluster_chaos.hpp"

/// The part of ClusterChaos that interleaves its faults with the runs of a scheduled job.
namespace duckduckgoose::sim {

namespace {

constexpr int job_ticks = 4;
constexpr Duration observe_interval = std::chrono::milliseconds{50};

}  // namespace

/// In these runs the goose has no programs, because failing programs would keep a healthy cluster
/// from having a goose. The wall clocks differ by up to JobChecker::window.
void ClusterChaos::add_jobs(std::uint64_t seed) {
  Prng prng{seed ^ 0x27d4eb2f};
  plan_.has_programs = plan_.has_vip = false;
  cluster_.world.behind_nat.clear();  // a repair must connect all nodes
  for (SimCluster::Duck& duck : cluster_.ducks()) {
    duck.settings.workload.reset();
    cluster_.world.machine(duck.machine).set_ahead = prng.up_to(JobChecker::window);
  }
  jobs_.emplace(cluster_, checker_, prng);
}

/// Alternates bursts of faults with repairs, so that faults hit the job's runs at every stage but
/// some runs still finish.
void ClusterChaos::faults_around_jobs() {
  fake::World& world = cluster_.world;
  const auto repair = [&] {
    cluster_.tell("repair");
    world.faults = {};
    world.heal_all();
    start_all();
    is_calm_ = !plan_.has_bad_names && plan_.late_keepers == 0;
  };
  for (int tick = 0; tick < job_ticks; ++tick) {
    world.call_at(world.now() + tick * JobChecker::period, 0, [this] {
      if (!is_clear_) jobs_->tick();
    });
  }
  const Instant end = world.now() + job_ticks * JobChecker::period;
  while (world.now() < end && !is_over()) {
    is_calm_ = false;
    if (prng_.below(2) == 0) set_faults(plan_.faults);
    for (std::size_t left = prng_.below(std::min<std::size_t>(plan_.actions, 16)); left > 0;
         --left) {
      act();
      watch_jobs_for(prng_.up_to(plan_.gap_max));
    }
    if (prng_.below(4) > 0) repair();
    watch_jobs_for(prng_.up_to(JobChecker::window * 3 / 2));
  }
  repair();
  if (!is_over()) jobs_->judge();
}

/// When a voter is replaced or loses its disk, a new ID appears and the old voter's records are
/// lost.
void ClusterChaos::watch_jobs_for(Duration time) {
  for (const Instant end = cluster_.world.now() + time; cluster_.world.now() < end;) {
    if (const auto goose = cluster_.goose()) {
      std::set<NodeId> ids;
      for (const wire::MemberStatus& it : cluster_.status(*goose).members) {
        if (it.voter) ids.insert(it.id);
      }
      if (!std::ranges::includes(ids, job_voters_)) jobs_->excuse_repeats();
      job_voters_ = ids;
    }
    jobs_->observe(is_calm_);
    cluster_.run_for(std::min(observe_interval, end - cluster_.world.now()));
  }
}

}  // namespace duckduckgoose::sim
