#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "cluster/cluster_checker.hpp"

namespace duckduckgoose::sim {

/// The programs of a goose, as docs/services.md has them.
enum class SimProgram : std::uint8_t { on_goose, command, on_duck, health };
[[nodiscard]] SimProgram program_of(const std::vector<std::string>& words);
[[nodiscard]] std::string to_text(SimProgram program);

/// Checks when the programs of the geese run. It sees them start and end on their machines, and
/// knows only what docs/services.md promises.
class ProgramChecker {
 public:
  ProgramChecker(ClusterChecker& checker, std::size_t places)
      : checker_{checker}, places_(places) {}

  /// Notes that a program has started. `cluster` is the cluster of the node on this machine.
  void began(std::size_t place, SimProgram program, const std::optional<ClusterId>& cluster,
             Instant now);
  void ended(std::size_t place, SimProgram program, int exit_code, Instant now);

  /// Notes that both the node and its keeper are dead.
  void lose(std::size_t place) {
    places_[place].may_prepare = false;
    places_[place].failed_at.reset();
    excuse_hook(place);
  }

  /// No other node has to wait for the on-duck hook of this place: nobody can run it, or it takes
  /// too long.
  void excuse_hook(std::size_t place) { places_[place].owes_hook = false; }

  /// When the last on-duck hook of this place failed. None: it has not failed.
  [[nodiscard]] std::optional<Instant> hook_failed_at(std::size_t place) const {
    return places_[place].failed_at;
  }

  [[nodiscard]] bool runs(std::size_t place, SimProgram program) const {
    return places_[place].runs.at(std::size_t(program));
  }

 private:
  struct Place {
    std::array<bool, 4> runs{};
    std::optional<ClusterId> cluster{};
    /// The on-goose hook may run: the on-duck hook has succeeded, and no other program ran since,
    /// or the on-goose hook has failed and is tried again.
    bool may_prepare = false;
    bool is_prepared = false;  ///< The on-goose hook has succeeded since the last on-duck hook.
    /// When the last on-duck hook failed. None: it has not failed.
    std::optional<Instant> failed_at{};
    bool owes_hook = false;  ///< The next goose must wait for the on-duck hook.
  };
  void work_began(std::size_t place, SimProgram program, Instant now);
  void violate(std::string promise, std::size_t place, const std::string& what, Instant now);

  ClusterChecker& checker_;
  std::vector<Place> places_;
};

}  // namespace duckduckgoose::sim
