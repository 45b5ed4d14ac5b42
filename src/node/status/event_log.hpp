#pragma once

#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// Writes the lines of the log about the goose, the voters and the links. Each line gives the
/// reason for the new state, and no line comes so often that it hides the others.
class EventLog {
 public:
  explicit EventLog(const StatusInputs& facts) : facts_{facts} {}

  /// There is a new goose. `gap` is the time without a goose before it, if that was long.
  void new_goose(const Leadership& leadership, std::optional<Duration> gap);
  void goose_lost(const Leadership& leadership);
  /// The configuration has replaced `before`. The log names the voters if they have changed.
  void voters(const Configuration& before);
  /// The configuration has replaced `before`. The log warns if a new promise does not suit this
  /// node, or if an operator has removed this node.
  void config_warnings(const Configuration& before);
  void linked(NodeId who);
  void link_ended(NodeId who, const LostLink& lost, bool is_stopping);
  /// Logs a refusal by or of this node as a warning or an error, and all other traces for
  /// debugging.
  void trace(const Trace& trace);
  /// Logs that this node is still waiting to join or found a cluster. `message` says for which
  /// nodes it waits.
  void waits(const std::string& message);

 private:
  const StatusInputs& facts_;
  const Engine& engine_ = facts_.engine;
  Log& log_ = facts_.context.log;
  /// The last logged text about the work that this node cannot do. It is kept so that the same text
  /// is not logged twice.
  std::string lack_logged_;
};

}  // namespace duckduckgoose::node
