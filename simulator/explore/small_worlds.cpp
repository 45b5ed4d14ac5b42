#include "core/names.hpp"
#include "explore/small_world.hpp"

namespace duckduckgoose::sim {

namespace {

Edit add(std::size_t node) { return AddVoter{{id_of(node - 1, 0), {}}}; }
Edit drop(std::size_t node) { return DropVoter{id_of(node - 1, 0)}; }

}  // namespace

const std::vector<SmallWorld>& small_worlds() {
  constexpr std::string_view n1_leads = "1 *";
  static const std::vector<SmallWorld> worlds{
      {.name = "pair",
       .nodes = 2,
       .voters = 2,
       .prelude = n1_leads,
       .limits = {.time = 3, .elections = 2, .restarts = 1, .handovers = 1}},
      {.name = "first_leader", .nodes = 3, .voters = 3, .limits = {.elections = 2, .restarts = 1}},
      {.name = "late_first_leader", .nodes = 3, .voters = 3, .limits = {.time = 1, .elections = 2}},
      {.name = "next_leader",
       .nodes = 3,
       .voters = 3,
       .prelude = n1_leads,
       .limits = {.time = 3, .elections = 1}},
      {.name = "handover",
       .nodes = 3,
       .voters = 3,
       .prelude = n1_leads,
       .limits = {.time = 1, .elections = 1, .handovers = 1}},
      {.name = "hold",
       .nodes = 3,
       .voters = 3,
       .prelude = n1_leads,
       .limits = {.time = 2, .elections = 1, .restarts = 1, .holds = 1}},
      {.name = "proven_deaths",
       .nodes = 3,
       .voters = 3,
       .prelude = n1_leads,
       .limits = {.time = 2, .elections = 1, .restarts = 1},
       .keepers_tell = true},
      {.name = "shrinking",
       .nodes = 3,
       .voters = 3,
       .prelude = n1_leads,
       .limits = {.time = 2, .elections = 1},
       .edits = {drop(3), drop(2)}},
      // The list of disabled services has to survive a change of the voters and of the leader.
      {.name = "disabling",
       .nodes = 3,
       .voters = 3,
       .prelude = n1_leads,
       .limits = {.time = 2, .elections = 1},
       .edits = {SetDisabled{{{.name = "mail"}}}, drop(3)}},
      {.name = "growing",
       .nodes = 5,
       .voters = 3,
       .prelude = n1_leads,
       .limits = {.time = 2, .elections = 1},
       .edits = {add(4), add(5)}},
      {.name = "four_voters",
       .nodes = 4,
       .voters = 4,
       .prelude = n1_leads,
       .limits = {.time = 2, .elections = 1}},
      // n1 has dropped n4, but all its messages about that were lost and its lease has expired. n2,
      // n3 and n4 have elected n4. n1 knows the new term because n3 refused it a pre-vote.
      {.name = "next_leader_changes",
       .nodes = 4,
       .voters = 4,
       .prelude = "1 * 1! - + + - 4 4/1 4>2 2>4 4>3 3>4 4/1 4>2 2>4 4>3 3>4 1 1>3 3>1 -",
       .limits = {.time = 2, .elections = 1},
       .edits = {drop(4), drop(1)}},
      // In the first term, n1 is leader with the votes of n2 and n3. n4 has n5's vote, and its
      // requests to the others are still in flight.
      {.name = "split_votes",
       .nodes = 5,
       .voters = 5,
       .prelude = "4 4>3 3>4 4/1 4/2 4>5 5>4 4>5 5>4 "
                  "1 1>2 2>1 1/4 1/5 1>3 3>1 1/4 1/5 1>2 2>1 1>3 3>1",
       .edits = {drop(3), drop(2)}},
  };
  return worlds;
}

const std::vector<SmallWorld>& worlds_without_shortcuts() {
  static const std::vector<SmallWorld> worlds{
      // Any two voters compete for the vote of the third, and their ids decide which one yields.
      {.name = "exact_rivals",
       .nodes = 3,
       .voters = 3,
       .limits = {.elections = 2},
       .takes_shortcuts = false},
      // Enough time passes for requests to be repeated, and for rivals and leases to expire.
      {.name = "exact_timers",
       .nodes = 2,
       .voters = 2,
       .limits = {.time = 2, .elections = 3},
       .takes_shortcuts = false},
  };
  return worlds;
}

}  // namespace duckduckgoose::sim
