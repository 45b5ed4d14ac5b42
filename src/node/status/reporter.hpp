#pragma once

#include "node/status/event_log.hpp"
#include "node/status/history_sync.hpp"

namespace duckduckgoose::node {

/// Gets the events of the node that people should learn of. The reporter remembers in Observed and
/// Metrics what /status and /metrics show later, enters each tenure in the history, runs the
/// on-change hook, and passes the events on to the EventLog and the HistorySync. No decision of the
/// node depends on the reporter.
class Reporter {
 public:
  /// `observed` and `metrics` are the objects to which `facts` refers, but writable. `on_cause` is
  /// called when another node has said why the last goose is gone.
  Reporter(const StatusInputs& facts, Observed& observed, Metrics& metrics, HistorySync& history,
           std::function<void()> on_cause);

  /// Sends a status sentence to the service manager, by way of the keeper. The sentence says what
  /// role this node has, or what it waits for.
  void report() const;

  /// To be called after each step of the core, before all other functions.
  void stepped(const Effects& effects);
  void goose_changed(const Leadership& leadership);
  void config_changed(const Configuration& before);
  /// Updates Observed::goose_until and Observed::is_ready, and polls the history of the names. To
  /// be called after each step of the core, when all other parts know of the step.
  void note_present();
  /// Warns that there has been no goose for long. To be called with a backoff while that lasts.
  void warn_of_no_goose(Instant now);
  /// Logs that this node is still waiting to join or found a cluster. `message` says for which
  /// nodes it waits.
  void waits(const std::string& message) { log_.waits(message); }

  void linked(const wire::Hello& theirs);
  void link_ended(NodeId who, const LostLink& lost, bool is_stopping);
  /// To be called before the core gets the message.
  void received(const Message& message);
  /// The node at the address `who` is in another cluster of the same name.
  void met_foreign(const std::string& who, const wire::Hello& theirs);

 private:
  void note_previous_tenure(const Leadership& next);
  [[nodiscard]] Cause cause_known_here(const Leadership& next) const;
  [[nodiscard]] bool has_elected(const Leadership& goose) const;
  void note_new_tenure(const Leadership& leadership);
  void learn_cause(const wire::PastTenure& tenure);
  void run_change_hook();

  const StatusInputs& facts_;
  const Context& context_ = facts_.context;
  const Engine& engine_ = facts_.engine;
  Observed& observed_;
  Metrics& metrics_;
  HistorySync& history_;
  std::function<void()> on_cause_;
  EventLog log_{facts_};
  bool hook_knows_no_goose_ = false;  ///< The on-change hook was last told that there is no goose.
};

}  // namespace duckduckgoose::node
