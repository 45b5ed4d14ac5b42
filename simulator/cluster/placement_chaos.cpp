#include "cluster/placement_chaos.hpp"

#include <chrono>
#include <csignal>

#include "core/names.hpp"

namespace duckduckgoose::sim {

namespace {

constexpr std::size_t placement_machines = 3;
/// Time for the first turn to begin, and for a start to count as complete.
constexpr Duration placement_settle_time = std::chrono::seconds{45};
constexpr Duration late_uptime_max = std::chrono::seconds{40};
/// Three late crashes on each of two machines, with their restarts and offers.
constexpr Duration placement_time = 6 * (late_uptime_max + std::chrono::seconds{10});

}  // namespace

/// With a store, a warm command that crashes frees the record without asking for a successor, so
/// the rule does not cover it (docs/limitations.md).
PlacementChaos::PlacementChaos(std::uint64_t seed)
    : prng_{seed * 0x9e3779b97f4a7c15U + 1},
      source_{static_cast<Source>(seed % 3)},
      is_warm_{source_ != Source::store && prng_.below(4) == 0},
      store_{cluster_.world, Prng{prng_.next()}},
      cluster_{prng_.next()} {
  cluster_.on_program = [this](const fake::Program& it) { see(it); };
  cluster_.world.programs.behaviour = [this](const fake::Program& it) { return behaviour_of(it); };
  node::Settings settings;
  settings.listen = "0.0.0.0";
  settings.insecure = true;
  settings.join = {"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"};
  settings.expect = placement_machines;
  for (std::size_t place = 0; place < placement_machines; ++place) {
    if (source_ == Source::goose) {
      settings.keeper = 0;
      settings.workload = make_workload();
      settings.priority = static_cast<std::uint8_t>(100 + prng_.below(3));
    }
    cluster_.add(settings);
    if (source_ != Source::store) static_cast<void>(cluster_.start(place));
    if (source_ != Source::goose) add_runner(place);
  }
}

supervise::WorkloadSettings PlacementChaos::make_workload() const {
  supervise::WorkloadSettings workload{
      .programs = {.command = {"command"},
                   .on_goose = "on-goose",
                   .on_duck = "on-duck",
                   .health_check = "health",
                   .containment = *os::Containment::choose({}, "")}};
  if (is_warm_) workload.programs.warm_stop_timeout = workload.stop_timeout;
  return workload;
}

void PlacementChaos::add_runner(std::size_t place) {
  SimCluster::Runner& runner = cluster_.add_runner(cluster_[place].machine, "mail");
  runner.on_line = [this, place](std::string_view line) {
    cluster_.tell(name_of_place(place) + " " + std::string{line});
  };
  runner.settings.workload = make_workload();
  runner.settings.priority = static_cast<std::uint8_t>(100 + prng_.below(3));
  if (source_ == Source::store) {
    runner.settings.external_store =
        runner::StoreSettings{.location = "the store",
                              .machine = name_of_place(place),
                              .ttl = std::chrono::seconds{15},
                              .open =
                                  [this](net::Loop& loop, const auto& /*listener*/) {
                                    return store_.open(loop, std::chrono::seconds{1});
                                  },
                              .release_address = SimKeeper::mailbox};
  }
  static_cast<void>(runner.start());
}

ChaosResult PlacementChaos::run() {
  cluster_.run_for(placement_settle_time);
  if (turns_.empty()) {
    checker_.violate("placement", "the work has not started", cluster_.world.now());
  } else {
    expect_healthy_machine();
  }
  ChaosResult result;
  result.violation = checker_.violation();
  cluster_.add_to(result);
  result.elections = starts_;
  return result;
}

void PlacementChaos::expect_healthy_machine() {
  const std::size_t first = turns_.back();
  const std::size_t healthy = (first + 1 + prng_.below(2)) % placement_machines;
  for (std::size_t place = 0; place < placement_machines; ++place) {
    // The first machine has already run its hook.
    if (place != healthy) faults_[place] = static_cast<Fault>(prng_.below(place == first ? 3 : 4));
  }
  cluster_.tell("the work fails everywhere but on " + name_of_place(healthy));
  turns_ = {first};
  crash_later(first);
  const auto is_decided = [&] { return turns_.back() == healthy || turns_.size() > 2; };
  static_cast<void>(cluster_.run_until(is_decided, placement_time));
  if (turns_.back() != healthy) {
    std::string names;
    for (const std::size_t it : turns_) names += " " + name_of_place(it);
    return checker_.violate("placement",
                            name_of_place(healthy) + " is healthy, but the turns went to" + names,
                            cluster_.world.now());
  }
  const std::size_t starts = starts_;
  cluster_.run_for(2 * supervise::StandAside::stand_aside_time);
  if (starts_ != starts)
    checker_.violate("peace", "the work has left the healthy machine", cluster_.world.now());
}

fake::Behaviour PlacementChaos::behaviour_of(const fake::Program& program) {
  const std::string& name = program.what.argv.back();
  if (name == "command") return {};
  const auto fault = faults_.find(program.machine);
  const bool fails =
      fault != faults_.end() && ((name == "health" && fault->second == Fault::health_check) ||
                                 (name == "on-goose" && fault->second == Fault::hook));
  return {.runs_for = std::chrono::milliseconds{1}, .exit_code = fails ? 1 : 0};
}

void PlacementChaos::see(const fake::Program& program) {
  if (program.exit_code) return;
  const std::string& name = program.what.argv.back();
  if (name == "command") commands_[program.machine] = program.id;
  if (name == (is_warm_ ? "on-goose" : "command")) crash_later(program.machine);
  if (name != "on-goose") return;
  cluster_.tell(name_of_place(program.machine) + " gets the work");
  ++starts_;
  if (turns_.empty() || turns_.back() != program.machine) turns_.push_back(program.machine);
}

/// Schedules the death of the machine's command, if that is how the work fails there.
void PlacementChaos::crash_later(std::size_t place) {
  const auto fault = faults_.find(place);
  if (fault == faults_.end() || fault->second > Fault::late_crash) return;
  constexpr Duration stable = supervise::RestartPolicy::stable_uptime;
  const Duration uptime = fault->second == Fault::late_crash
                              ? stable + prng_.up_to(late_uptime_max - stable)
                              : prng_.up_to(stable / 2);
  fake::World& world = cluster_.world;
  world.call_at(world.now() + uptime, 0,
                [&world, id = commands_.at(place)] { world.programs.signal(id, SIGKILL); });
}

}  // namespace duckduckgoose::sim
