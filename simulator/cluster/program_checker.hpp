#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "cluster/cluster_checker.hpp"

namespace duckduckgoose::sim {

/// The goose's programs, as described in docs/services.md.
enum class SimProgram : std::uint8_t { on_goose, command, on_duck, health };
[[nodiscard]] SimProgram program_of(const std::vector<std::string>& words);
[[nodiscard]] std::string to_text(SimProgram program);

/// Checks when the goose's programs run. It sees them start and exit on their machines, and knows
/// only the guarantees in docs/services.md.
class ProgramChecker {
 public:
  ProgramChecker(ClusterChecker& checker, std::size_t places)
      : checker_{checker}, places_(places) {}

  /// True while neither the node at `place` nor its keeper can run, so nothing can kill its work.
  std::function<bool(std::size_t place)> is_stalled = [](std::size_t) { return false; };

  /// Records that a program has started. `cluster` is the local node's cluster.
  void began(std::size_t place, SimProgram program, const std::optional<ClusterId>& cluster,
             Instant now);
  void ended(std::size_t place, SimProgram program, int exit_code, Instant now);

  /// Records that both the node and its keeper are dead.
  void lose(std::size_t place) {
    places_[place].may_prepare = false;
    places_[place].failed_at.reset();
    excuse_hook(place);
  }

  /// Lets other nodes proceed without waiting for this place's on-duck hook, because nothing can
  /// run the hook or it takes too long.
  void excuse_hook(std::size_t place) { places_[place].owes_hook = false; }

  /// When this place's last on-duck hook failed. None: it did not fail.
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
    /// The on-goose hook is allowed to run: either the on-duck hook succeeded and no other program
    /// has run since, or the on-goose hook failed and is being retried.
    bool may_prepare = false;
    bool is_prepared = false;  ///< The on-goose hook has succeeded since the last on-duck hook.
    /// When the last on-duck hook failed. None: it did not fail.
    std::optional<Instant> failed_at{};
    bool owes_hook = false;  ///< The next goose must wait for the on-duck hook.
  };
  void work_began(std::size_t place, SimProgram program, Instant now);
  void violate(std::string promise, std::size_t place, const std::string& what, Instant now);

  ClusterChecker& checker_;
  std::vector<Place> places_;
};

}  // namespace duckduckgoose::sim
