#include "cluster/program_checker.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "cluster/sim_cluster.hpp"
#include "os/exit_code.hpp"

namespace duckduckgoose::sim {

namespace {

constexpr std::array<std::string_view, 4> program_names{"on-goose", "command", "on-duck", "health"};

}  // namespace

/// The last word of each command line is the program's name.
SimProgram program_of(const std::vector<std::string>& words) {
  const auto* const found = std::ranges::find(program_names, words.back());
  return static_cast<SimProgram>(found - program_names.begin());
}

std::string to_text(SimProgram program) {
  return std::string{program_names.at(std::to_underlying(program))};
}

void ProgramChecker::violate(std::string promise, std::size_t place, const std::string& what,
                             Instant now) {
  checker_.violate(std::move(promise), name_of_place(place) + " " + what, now);
}

void ProgramChecker::began(std::size_t place, SimProgram program,
                           const std::optional<ClusterId>& cluster, Instant now) {
  Place& it = places_[place];
  if (cluster) it.cluster = cluster;
  const bool is_alone = std::ranges::none_of(it.runs, [](bool runs) { return runs; });
  switch (program) {
    case SimProgram::on_goose:
      if (!is_alone || !it.may_prepare) {
        violate("order of hooks", place, "runs on-goose before on-duck has succeeded", now);
      }
      work_began(place, program, now);
      break;
    case SimProgram::command:
      if (!it.is_prepared || runs(place, SimProgram::on_duck)) {
        violate("order of hooks", place, "runs its command without on-goose", now);
      }
      work_began(place, program, now);
      break;
    case SimProgram::on_duck:
      if (!is_alone) violate("order of hooks", place, "runs on-duck beside other programs", now);
      it.is_prepared = false;
      it.failed_at.reset();
      break;
    case SimProgram::health:
      break;
  }
  it.runs.at(std::to_underlying(program)) = true;
}

/// Called when the goose starts its work. Checks that no work of an earlier goose remains on
/// another machine.
void ProgramChecker::work_began(std::size_t place, SimProgram program, Instant now) {
  places_[place].may_prepare = false;
  places_[place].owes_hook = true;
  for (std::size_t other = 0; other < places_.size(); ++other) {
    const Place& it = places_[other];
    if (other == place || it.cluster != places_[place].cluster) continue;
    const std::string what = "runs " + to_text(program) + ", and " + name_of_place(other);
    const bool is_at_work = runs(other, SimProgram::command) || runs(other, SimProgram::on_goose);
    if (is_at_work && !is_stalled(other))
      violate("one command", place, what + " is at work too", now);
    if (it.owes_hook) violate("on-duck first", place, what + " has not run on-duck", now);
  }
}

/// If the on-duck hook fails, its node reports the failure and the other nodes continue. If the
/// hook was killed, it must run again.
void ProgramChecker::ended(std::size_t place, SimProgram program, int exit_code, Instant now) {
  Place& it = places_[place];
  it.runs.at(std::to_underlying(program)) = false;
  if (program == SimProgram::on_goose) {
    it.is_prepared = exit_code == 0;
    it.may_prepare = !it.is_prepared;
  }
  if (program != SimProgram::on_duck) return;
  it.may_prepare = exit_code == 0;
  it.failed_at = exit_code == 0 ? std::nullopt : std::optional{now};
  if (exit_code <= exit_code::signalled) it.owes_hook = false;
}

}  // namespace duckduckgoose::sim
