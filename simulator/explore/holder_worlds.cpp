#include "explore/holder_world.hpp"

namespace duckduckgoose::sim {

const std::vector<HolderWorld>& holder_worlds() {
  static const std::vector<HolderWorld> worlds{
      {.name = "names_handover",
       .limits = {.time = 6, .questions = 3, .elections = 1, .handovers = 1}},
      {.name = "names_repeats",
       .limits =
           {.time = 4, .questions = 2, .repeats = 1, .elections = 1, .ends = 1, .handovers = 1}},
      {.name = "names_crash",
       .limits = {.time = 6, .questions = 2, .elections = 1, .crashes = 1, .ends = 1}},
      {.name = "names_restart", .limits = {.time = 4, .questions = 3, .crashes = 1}},
      {.name = "names_machine",
       .limits = {.time = 6, .questions = 2, .elections = 1, .machines = 1}},
      {.name = "names_shorter",
       .limits = {.time = 8, .questions = 2, .elections = 1, .handovers = 1},
       .was_longer = true},
      {.name = "names_two_changes",
       .limits = {.time = 6, .questions = 2, .elections = 2, .ends = 1, .handovers = 2}},
      {.name = "names_old_goose",
       .limits = {.time = 6, .questions = 1, .elections = 1},
       .hears_the_old = true},
      {.name = "names_old_questions",
       .limits = {.questions = 2, .elections = 1, .ends = 1, .handovers = 1},
       .hears_the_old = true},
      {.name = "names_three",
       .machines = 3,
       .limits = {.time = 5, .questions = 2, .elections = 1, .ends = 1, .handovers = 1}},
      {.name = "names_three_crash",
       .machines = 3,
       .limits = {.time = 4, .questions = 2, .elections = 1, .crashes = 1}},
      {.name = "names_two",
       .names = 2,
       .limits = {.time = 5, .questions = 2, .elections = 1, .ends = 1, .handovers = 1}},
      {.name = "names_two_crash", .names = 2, .limits = {.time = 4, .questions = 1, .crashes = 1}},
      {.name = "names_delay", .limits = {.time = 7, .questions = 2, .ends = 1}, .delay = 2},
      {.name = "names_delay_silent",
       .limits = {.time = 6, .questions = 2},
       .delay = 2,
       .stops_silently = true},
      {.name = "names_delay_goose",
       .limits = {.time = 7, .questions = 2, .elections = 1, .ends = 1, .handovers = 1},
       .delay = 2},
      {.name = "names_delay_crash",
       .limits = {.time = 6, .questions = 2, .elections = 1, .crashes = 1, .ends = 1},
       .delay = 2},
      {.name = "names_delay_restart",
       .limits = {.time = 5, .questions = 2, .crashes = 1, .ends = 1},
       .delay = 2},
      {.name = "names_delay_chain",
       .machines = 3,
       .limits = {.time = 5, .questions = 2, .elections = 1, .ends = 1, .handovers = 1},
       .delay = 2},
      {.name = "names_delay_old_questions",
       .limits = {.time = 5, .questions = 2, .elections = 1, .ends = 1, .handovers = 1},
       .hears_the_old = true,
       .delay = 2},
  };
  return worlds;
}

}  // namespace duckduckgoose::sim
