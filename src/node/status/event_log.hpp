#pragma once

#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// True if `trace` reports that a node was rejected because it runs on a copy of its data.
[[nodiscard]] bool is_about_copied_data(const Trace& trace);

/// Writes the lines of the log about the goose, the voters and the links. Each line gives the
/// reason for the new state, and no line comes so often that it hides the others.
class EventLog {
 public:
  explicit EventLog(const StatusInputs& facts) : facts_{facts} {}

  /// There is a new goose. `gap` is the time without a goose before it, if that was long.
  void new_goose(const Leadership& leadership, std::optional<Duration> gap);
  void goose_lost(const Leadership& leadership);
  /// Logs the voters if they differ from those in `before`, the previous configuration.
  void voters(const Configuration& before);
  /// Warns if a new promise does not suit this node, or if an operator has removed this node.
  /// `before` is the previous configuration.
  void config_warnings(const Configuration& before);
  void linked(NodeId who);
  void link_ended(NodeId who, const LostLink& lost, bool is_stopping);
  /// Logs a trace of the core: as a warning if this node has refused another node, as an error if
  /// this node was refused, and otherwise at the debug level.
  void trace(const Trace& trace);
  /// Logs that this node is still waiting to join or found a cluster. `message` says for which
  /// nodes it waits.
  void waits(const std::string& message);

 private:
  const StatusInputs& facts_;
  const Engine& engine_ = facts_.engine;
  Log& log_ = facts_.context.log;
  /// The last warning that other nodes run something as the goose that this node is not set up for.
  /// The text is kept so that it is not logged twice.
  std::string lack_logged_;
};

}  // namespace duckduckgoose::node
