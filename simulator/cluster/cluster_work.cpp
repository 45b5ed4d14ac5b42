#include <chrono>

#include "cluster/cluster_chaos.hpp"

/// The goose's programs in ClusterChaos: how they behave, and how their starts and exits are
/// checked.
namespace duckduckgoose::sim {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

/// A quick hook takes less than half of any --grace, so it exits before there is another goose.
constexpr Duration quick_hook_max = milliseconds{2};

constexpr Duration planned_stop_time = milliseconds{2000};

}  // namespace

supervise::WorkloadSettings ClusterChaos::make_workload() {
  const auto containment = os::Containment::choose({}, "");
  std::vector<os::VirtualAddress> addresses;
  if (plan_.has_vip) addresses.push_back({.text = "10.0.9.9", .interface = "eth0"});
  return {.programs = {.command = {"command"},
                       .on_goose = "on-goose",
                       .on_duck = "on-duck",
                       .health_check = programs_chance_.below(3) == 0 ? "health" : "",
                       .addresses = std::move(addresses),
                       .containment = *containment},
          .on_exit = programs_chance_.below(3) == 0 ? supervise::OnExit::handover
                                                    : supervise::OnExit::restart,
          .stop_timeout = planned_stop_time};
}

fake::Behaviour ClusterChaos::behaviour_of(const fake::Program& program) {
  if (JobChecker::is_job(program)) return jobs_->behaviour_of(program);
  if (NameChecker::is_one(program.what.argv.back())) return names_->behaviour_of(program);
  const SimProgram it = program_of(program.what.argv);
  const bool is_bad = !is_clear_ && programs_chance_.below(1000) < plan_.bad_programs;
  if (is_bad && it == SimProgram::on_duck) programs_.excuse_hook(program.machine);
  if (is_bad) return bad_behaviour_of(it);
  if (it != SimProgram::command) return {.runs_for = programs_chance_.up_to(quick_hook_max)};
  fake::Behaviour command{.stops_after = programs_chance_.up_to(milliseconds{20})};
  if (programs_chance_.below(4) == 0) command.stops_after.reset();
  return command;
}

/// The program fails, is slow, or both.
fake::Behaviour ClusterChaos::bad_behaviour_of(SimProgram program) {
  const Duration longest = program == SimProgram::command ? milliseconds{2000} : milliseconds{500};
  return {.runs_for = programs_chance_.up_to(longest),
          .exit_code = static_cast<int>(programs_chance_.below(2))};
}

/// How long a keeper waits for a CPU. If the wait is long, the node takes over part of the keeper's
/// work, and the next goose can then start before the last hook runs.
Duration ClusterChaos::keeper_delay() {
  const bool is_late = !is_clear_ && programs_chance_.below(1000) < plan_.late_keepers;
  return programs_chance_.up_to(is_late ? shortest_promise_ / 4 : microseconds{50});
}

/// Kills the node first, its keeper first, or both at the same instant.
void ClusterChaos::kill_both(std::size_t place) {
  const Duration delay = prng_.up_to(milliseconds{10});
  switch (prng_.below(3)) {
    case 0:
      return cluster_.kill_both(place);
    case 1:
      cluster_.kill(place);
      cluster_.run_for(delay);
      return cluster_.kill_keeper(place);
    default:
      programs_.excuse_hook(place);
      cluster_.kill_keeper(place);
      cluster_.run_for(delay);
      return cluster_.kill(place);
  }
}

/// Checks that two machines never have the goose's virtual IP at the same time, no matter which
/// processes were killed or frozen.
void ClusterChaos::see_address(std::size_t place, bool is_here) {
  cluster_.tell(name_of_place(place) + (is_here ? " gets the address" : " loses the address"));
  if (!is_here) {
    has_address_.erase(place);
  } else if (has_address_.insert(place).second && has_address_.size() > 1) {
    checker_.violate("one address", name_of_place(place) + " gets it while another machine has it",
                     cluster_.world.now());
  }
}

/// If a node and its keeper are both dead, nothing runs the on-duck hook until the next start.
void ClusterChaos::note_the_dead() {
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) {
    if (!cluster_[place].loop && !cluster_[place].keeper) programs_.lose(place);
  }
}

/// Checks that a node reports the failure of its on-duck hook. The node normally learns of the
/// failure shortly afterwards, but not while it is busy or its keeper is frozen.
void ClusterChaos::expect_failed_hooks_to_be_shown() {
  const fake::World& world = cluster_.world;
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) {
    const auto failed_at = programs_.hook_failed_at(place);
    if (!failed_at || world.now() < *failed_at + plan_.promise || !cluster_[place].lives())
      continue;
    const fake::ProcessId process = cluster_[place].process();
    if (world.is_frozen(process) || world.now() < world.free_at(process)) continue;
    if (cluster_[place].keeper && world.is_frozen(cluster_[place].keeper->process())) continue;
    if (cluster_.status(place).healthy) {
      checker_.violate("failed hook", name_of_place(place) + " says that it is healthy",
                       world.now());
    }
  }
}

void ClusterChaos::see(const fake::Program& program) {
  if (JobChecker::is_job(program)) return jobs_->see(program);
  if (NameChecker::is_one(program.what.argv.back())) return names_->see(program);
  const std::size_t place = program.machine;
  const SimProgram it = program_of(program.what.argv);
  cluster_.tell(name_of_place(place) + " " + to_text(it) +
                (program.exit_code ? " ends: " + std::to_string(*program.exit_code) : " starts"));
  if (it == SimProgram::on_duck && program.exit_code == 0) cluster_[place].core->cleaned_up();
  if (program.exit_code)
    return programs_.ended(place, it, *program.exit_code, cluster_.world.now());
  const auto cluster = cluster_[place].lives() ? cluster_.status(place).cluster_id : std::nullopt;
  programs_.began(place, it, cluster, cluster_.world.now());
  if (plan_.late_keepers > 0) programs_.excuse_hook(place);
  if (it == SimProgram::on_goose) expect_failed_hooks_to_be_shown();
}

}  // namespace duckduckgoose::sim
