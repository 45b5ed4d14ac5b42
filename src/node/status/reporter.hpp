#pragma once

#include "node/status/event_log.hpp"
#include "node/status/history_sync.hpp"

namespace duckduckgoose::node {

/// Receives the node events that operators should know about. It records them in Observed and
/// Metrics for /status and /metrics, adds each tenure to the history, runs the on-change hook, and
/// forwards them to the EventLog and HistorySync. None of the node's decisions depend on it.
class Reporter {
 public:
  /// `observed` and `metrics` are mutable references to the objects in `inputs`. `on_cause` is
  /// called when another node has reported why the last goose was lost.
  Reporter(const StatusInputs& inputs, Observed& observed, Metrics& metrics, HistorySync& history,
           std::function<void()> on_cause);

  /// Sends a status line to the service manager through the keeper. It gives this node's role, or
  /// what the node is waiting for.
  void report() const;

  /// Call after each step of the core, before any other method.
  void on_step(const Effects& effects);
  void on_goose_change(const Leadership& leadership);
  void on_config_change(const Configuration& before);
  /// Updates Observed::goose_until and Observed::is_ready, and polls the name history. Call after
  /// each step of the core, once all other components have been notified.
  void update_observed();
  /// Warns that there has been no goose for a long time. Call with backoff while that persists.
  void warn_of_no_goose(Instant now);
  /// Logs that this node is still waiting to join or bootstrap a cluster. `message` says which
  /// nodes it is waiting for.
  void log_waiting(const std::string& message) { log_.log_waiting(message); }

  void on_link_up(const wire::Hello& theirs);
  void on_link_down(NodeId who, const LostLink& lost, bool is_stopping);
  /// Call before passing the message to the core.
  void on_message(const Message& message);
  /// The node at address `who` is in a different cluster with the same name.
  void on_foreign_cluster(const std::string& who, const wire::Hello& theirs);
  void on_incoming_hello(const wire::Hello& theirs);

 private:
  void record_previous_tenure(const Leadership& next);
  [[nodiscard]] Cause cause_known_here(const Leadership& next) const;
  [[nodiscard]] bool helped_elect(const Leadership& goose) const;
  void record_new_tenure(const Leadership& leadership);
  void track_quorum();
  [[nodiscard]] bool was_quorum_lost(const Leadership& goose) const;
  void learn_cause(const wire::PastTenure& theirs);
  void run_change_hook();

  const StatusInputs& inputs_;
  const Context& context_ = inputs_.context;
  const Engine& engine_ = inputs_.engine;
  Observed& observed_;
  Metrics& metrics_;
  HistorySync& history_;
  std::function<void()> on_cause_;
  EventLog log_{inputs_};
  /// Since when this node has been without both a goose and a quorum. None: it has one of them.
  std::optional<Instant> no_quorum_since_;
  Duration no_quorum_for_{0};  ///< The sum of such periods that have ended since the last goose.
  bool hook_knows_no_goose_ = false;  ///< The on-change hook was last told that there is no goose.
};

}  // namespace duckduckgoose::node
