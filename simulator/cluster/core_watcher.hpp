#pragma once

#include <functional>
#include <map>

#include "core/checker.hpp"
#include "fake/world.hpp"
#include "node/engine/step_watcher.hpp"

namespace duckduckgoose::sim {

/// The checkers for the cores inside complete nodes.
struct CoreCheckers {
  /// One checker per cluster, because terms and tokens start over in a new cluster.
  std::map<ClusterId, Checker> checkers{};
  /// True if checking is disabled, either because an operator has restored old data or recovered a
  /// cluster, or because there are more nodes than a checker can track.
  bool are_excused = false;
  /// Called when the node at `place` violates an invariant.
  std::function<void(PlaceIndex place, const Violation& violation)> on_violation =
      [](PlaceIndex, const Violation&) {};
};

/// Feeds one node's steps to its cluster's checker.
class CoreWatcher final : public node::StepWatcher {
 public:
  CoreWatcher(CoreCheckers& cores, fake::World& world, PlaceIndex place)
      : cores_{cores}, world_{world}, place_{place} {
    if (place >= places_max) cores_.are_excused = true;
  }

  void before_step(const Raft& core, const Event& event) override;
  void after_step(const Raft& core, const Event& event, const Effects& effects) override;
  void on_withdraw(const Tenure& tenure) override;
  void on_saved(const Record& record) override;
  void on_send(const Effects& effects) override;
  void on_announce(const Effects& effects) override;

  /// The process has exited.
  void died();
  /// The node's keeper is reporting its death to the voters.
  void proven_dead();
  /// The on-duck hook has succeeded. If the keeper is late to report that, the node runs the hook
  /// again. The keeper cannot know the second result, and need not wait if it is a failure.
  void cleaned_up() { is_clean_ = true; }
  void disk_lost();

  /// The record that the node last saved. It is empty if the disk has been lost since.
  [[nodiscard]] const Record& saved() const { return saved_; }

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
  Checker* checker_ = nullptr;  ///< The checker for this node's most recent cluster.
  bool lives_ = false;          ///< `checker_` knows this incarnation.
  bool is_clean_ = false;       ///< The on-duck hook has succeeded since the work began.
  Record saved_;
};

}  // namespace duckduckgoose::sim
