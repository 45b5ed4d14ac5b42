#pragma once

#include <functional>
#include <map>

#include "core/checker.hpp"
#include "fake/world.hpp"
#include "node/engine/step_watcher.hpp"

namespace duckduckgoose::sim {

/// The checkers of the cores in whole nodes.
struct CoreCheckers {
  /// One checker for each cluster, because terms and tokens begin again in the next cluster.
  std::map<ClusterId, Checker> checkers{};
  /// No rule is checked any more, because a person has put old data in place of newer ones or has
  /// recovered a cluster, or there are more nodes than a checker has places.
  bool are_excused = false;
  /// Called when the node in `place` has broken a rule.
  std::function<void(PlaceIndex place, const Violation& violation)> on_violation =
      [](PlaceIndex, const Violation&) {};
};

/// Gives the steps of one node to the checker of its cluster.
class CoreWatcher final : public node::StepWatcher {
 public:
  CoreWatcher(CoreCheckers& cores, fake::World& world, PlaceIndex place)
      : cores_{cores}, world_{world}, place_{place} {
    if (place >= places_max) cores_.are_excused = true;
  }

  void before(const Raft& core, const Event& event) override;
  void after(const Raft& core, const Event& event, const Effects& effects) override;
  void withdrawn(const Tenure& tenure) override;
  void saved(const Record& record) override;
  void sends(const Effects& effects) override;
  void announces(const Effects& effects) override;

  /// The process has ended.
  void died();
  /// The node's keeper tells the voters of its death.
  void proven_dead();
  void disk_lost();

 private:
  void ask(const Raft& core, const Event& event);
  void look();
  [[nodiscard]] bool is_watched() const { return lives_ && !cores_.are_excused; }
  [[nodiscard]] TrueTime now() const {
    return TrueTime{world_.now().time_since_epoch() - fake::World::began};
  }

  CoreCheckers& cores_;
  fake::World& world_;
  PlaceIndex place_;
  Incarnation who_{};
  Checker* checker_ = nullptr;  ///< The checker of the last cluster of this node.
  bool lives_ = false;          ///< `checker_` knows this incarnation.
};

}  // namespace duckduckgoose::sim
