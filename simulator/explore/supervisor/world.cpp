#include "explore/supervisor/world.hpp"

#include <array>
#include <chrono>

namespace duckduckgoose::sim {

std::string_view to_text(Deviation deviation) {
  constexpr std::array<std::string_view, 21> texts{"nothing",
                                                   "the node stalls",
                                                   "the keeper stalls",
                                                   "the renewals stall",
                                                   "the node resumes",
                                                   "the keeper resumes",
                                                   "the renewals resume",
                                                   "the node is killed",
                                                   "the keeper is killed",
                                                   "the command is killed",
                                                   "a save is slow",
                                                   "a save is stuck",
                                                   "an operator hands over",
                                                   "the node is deposed",
                                                   "the turn is superseded",
                                                   "the checks begin to fail",
                                                   "SIGTERM",
                                                   "SIGINT twice",
                                                   "the next program fails",
                                                   "the next program is slow",
                                                   "the next program hangs"};
  return texts.at(std::size_t(deviation));
}

std::span<const SupervisorWorld> supervisor_worlds() {
  using enum Deviation;
  using namespace std::chrono_literals;
  static const std::vector all{
      resume_keeper, resume_renewals, stall_node,    stall_keeper,  stall_renewals,  kill_node,
      kill_keeper,   kill_command,    slow_save,     stuck_save,    handover,        depose,
      supersede,     sigterm,         second_sigint, program_fails, program_is_slow, program_hangs};
  static const std::vector programs{stall_keeper,  kill_node,       kill_command,
                                    program_fails, program_is_slow, program_hangs};
  static const std::vector stalls{stall_node, stall_keeper, program_hangs};
  static const std::vector deaths{stall_keeper, kill_node, kill_keeper, program_fails,
                                  program_hangs};
  static const std::vector<SupervisorWorld> worlds{
      {.name = "work-start", .has_address = true, .deviations = all},
      {.name = "work-handover", .has_address = true, .plot = handover, .deviations = all},
      {.name = "work-cut", .has_address = true, .plot = stall_renewals, .deviations = all},
      {.name = "work-crash", .plot = kill_command, .deviations = all},
      {.name = "work-unhealthy", .has_check = true, .plot = unhealthy, .deviations = programs},
      {.name = "work-alone", .is_alone = true, .plot = stall_keeper, .deviations = all},
      {.name = "work-bare", .has_hooks = false, .plot = stall_renewals, .deviations = all},
      {.name = "work-runner", .is_runner = true, .plot = stall_renewals, .deviations = all},
      {.name = "work-delay-cut",
       .has_address = true,
       .delay = 1s,
       .is_runner = true,
       .plot = stall_renewals,
       .deviations = all},
      {.name = "work-delay-handover",
       .delay = 1s,
       .is_runner = true,
       .plot = handover,
       .deviations = all},
      {.name = "work-warm-start", .is_warm = true, .is_runner = true, .deviations = all},
      {.name = "work-warm-handover",
       .is_warm = true,
       .is_runner = true,
       .plot = handover,
       .deviations = all},
      {.name = "work-warm-cut",
       .is_warm = true,
       .is_runner = true,
       .plot = stall_renewals,
       .deviations = all},
      {.name = "work-stalls", .plot = handover, .deviations_max = 3, .deviations = stalls},
      // The keeper dies just when an interrupted last hook is to be repeated.
      {.name = "work-late-death",
       .plot = handover,
       .deviations_max = 3,
       .states_factor = 2,
       .deviations = {stall_keeper, kill_keeper}},
      {.name = "work-deaths", .plot = handover, .deviations_max = 3, .deviations = deaths},
  };
  return worlds;
}

}  // namespace duckduckgoose::sim
