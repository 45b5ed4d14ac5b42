#include <algorithm>
#include <chrono>
#include <cstdio>
#include <type_traits>

#include "core/names.hpp"
#include "explore/holder_search.hpp"
#include "explore/record_search.hpp"
#include "explore/search.hpp"
#include "explore/supervisor/coverage.hpp"
#include "explore/supervisor/search.hpp"
#include "explore/turn/turn_search.hpp"
#include "explore/voter_search.hpp"
#include "program/commands.hpp"

namespace duckduckgoose::sim {

namespace {

std::string number(std::size_t value) { return std::to_string(value); }

/// Searches one world. False if an invariant is violated.
template <class Search, class World>
bool search_one(const World& world, std::size_t states_max) {
  const auto began = std::chrono::steady_clock::now();
  Search search{world};
  search.run(states_max);
  const std::chrono::duration<double> gone = std::chrono::steady_clock::now() - began;
  const std::string name{world.name};
  std::printf("%s: %s%s states, up to %s events, in %.1f s\n", name.c_str(),
              search.has_seen_all() ? "all " : "the first ", number(search.states()).c_str(),
              number(search.depth()).c_str(), gone.count());
  std::fflush(stdout);  // the next world can take minutes
  if (!search.violation()) return true;
  const Violation& violation = *search.violation();
  std::printf("violation of %s in %s after %s: %s\n%s", violation.invariant.c_str(), name.c_str(),
              in_ms(violation.at.time_since_epoch()).c_str(), violation.what.c_str(),
              search.story().c_str());
  return false;
}

/// False if the supervisor's or the keeper's tables list a transition that no run exercised.
bool has_exercised_all_transitions() {
  const auto unexercised = TransitionCoverage::install().unexercised();
  for (const std::string& it : unexercised) std::printf("never exercised: %s\n", it.c_str());
  if (unexercised.empty()) std::puts("all transitions were exercised");
  return unexercised.empty();
}

/// With fewer states per world than this, a search does not reach all transitions.
constexpr std::size_t states_for_all_transitions = 250'000;
/// A search of fewer states per world skips the worlds without shortcuts, unless it names one.
constexpr std::size_t states_for_no_shortcuts = 1'000'000;

}  // namespace

int search(std::size_t states_max, const std::optional<std::string>& only) {
  bool all_held = true;
  bool is_known = false;
  const auto search_each = [&]<class Search>(const auto& worlds, std::type_identity<Search>) {
    for (const auto& world : worlds) {
      if (only && *only != world.name && !(only == "work" && world.name.starts_with("work-")))
        continue;
      is_known = true;
      all_held &= search_one<Search>(world, states_max);
    }
  };
  search_each(small_worlds(), std::type_identity<Search>{});
  if (only || states_max >= states_for_no_shortcuts)
    search_each(worlds_without_shortcuts(), std::type_identity<Search>{});
  search_each(holder_worlds(), std::type_identity<HolderSearch>{});
  search_each(voter_worlds(), std::type_identity<VoterSearch>{});
  search_each(turn_worlds(), std::type_identity<TurnSearch>{});
  search_each(supervisor_worlds(), std::type_identity<SupervisorSearch>{});
  if (only.value_or("work") == "work" && states_max >= states_for_all_transitions) {
    all_held &= has_exercised_all_transitions();
  }
  // Each of these states takes several kilobytes while it is queued.
  states_max = std::max<std::size_t>(1, states_max / 10);
  search_each(record_worlds(), std::type_identity<RecordSearch>{});
  if (is_known) return all_held ? 0 : 1;
  std::fprintf(stderr, "--only is the name of a world, not '%s'\n", only->c_str());
  return 2;
}

}  // namespace duckduckgoose::sim
