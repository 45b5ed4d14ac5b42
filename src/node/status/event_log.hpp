#pragma once

#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// True if `trace` reports that a node was rejected because it runs on a copy of its data.
[[nodiscard]] bool reports_copied_data(const Trace& trace);

/// Logs events about the goose, the voters and the links. Each line gives the reason for the new
/// state, and none repeats so often that it drowns out the others.
class EventLog {
 public:
  explicit EventLog(const StatusInputs& inputs) : inputs_{inputs} {}

  /// Logs a new goose. `gap` is the preceding time without a goose, if it was long.
  void log_new_goose(const Leadership& leadership, std::optional<Duration> gap);
  void log_goose_lost(const Leadership& leadership);
  /// Logs the voters if they differ from those in `before`, the previous configuration.
  void log_voters(const Configuration& before);
  /// Warns if a new promise is unsuitable for this node, or if an operator has removed this node.
  /// `before` is the previous configuration.
  void warn_about_config(const Configuration& before);
  void log_link_up(NodeId who);
  void log_link_down(NodeId who, const LostLink& lost, bool is_stopping);
  /// Logs a trace from the core: as a warning if this node rejected another node, as an error if
  /// this node was rejected, and otherwise at debug level.
  void trace(const Trace& trace);
  /// Logs that this node is still waiting to join or bootstrap a cluster. `message` says which
  /// nodes it is waiting for.
  void log_waiting(const std::string& message);

 private:
  const StatusInputs& inputs_;
  const Engine& engine_ = inputs_.engine;
  Log& log_ = inputs_.context.log;
  /// The last warning about work that other nodes run as the goose but this node is not configured
  /// for. Kept to avoid logging it twice.
  std::string last_work_warning_;
};

}  // namespace duckduckgoose::node
