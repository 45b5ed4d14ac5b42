#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/context/context.hpp"
#include "node/peers/peers.hpp"
#include "node/status/metrics.hpp"
#include "node/status/observed.hpp"
#include "node/status/sequence.hpp"
#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// All that a node tells people: its log, its history, its metrics, and the on-change hook. It is
/// told what happens, and remembers what a later sentence needs. Nothing that the node does depends
/// on it.
class Reporter {
 public:
  struct Listener {
    std::function<StatusInputs()> facts;
    std::function<void()> on_news;  ///< Another node has told why the last goose is gone.
  };
  Reporter(const Context& context, const Engine& engine, Peers& peers,
           const membership::AddressBook& names, Listener listener);

  /// All parts of the node, for other things that people are told.
  [[nodiscard]] StatusInputs facts() const { return listener_.facts(); }
  [[nodiscard]] wire::Status status() const;
  /// A sentence: what this node is, or waits for.
  [[nodiscard]] std::string why() const;
  /// Says that to the service manager, by way of the keeper.
  void report() const { context_.keeper.report(why()); }

  [[nodiscard]] const Observed& observed() const { return observed_; }
  [[nodiscard]] const Metrics& metrics() const { return metrics_; }
  [[nodiscard]] const std::optional<ForeignPeer>& foreigner() const { return foreigner_; }
  [[nodiscard]] StatusSequence& sequence() { return sequence_; }

  // The goose.
  void stepped(const Effects& effects);
  void goose_changed(const Leadership& leadership);
  /// To be called after each step of the core, when all other parts know of it.
  void note_present();
  void config_changed(const Configuration& before);
  /// Notes which machine has which name. To be called when one has got a name or given it back.
  void update_names();
  /// The goose has told this node, by a request to `history_told`, which machines have had names.
  void learn_turns(std::string_view history);
  /// There has been no goose for long. To be called again and again.
  void tell_of_no_goose(Instant now);

  // The links.
  void linked(const wire::Hello& theirs);
  void link_ended(NodeId who, const LostLink& lost, bool is_stopping);
  void received(const Message& message);
  void met_foreign(const std::string& who, const wire::Hello& theirs);

  void disk_failed(const std::string& why) { observed_.disk_failure = why; }

  /// This fresh node still waits for its cluster, as the sentence says.
  void waits(const std::string& message);
  /// Warns of all that lasts and that an operator should know. To be called again and again.
  void warn_of_lasting_trouble(Instant now);
  /// The variables that docs/services.md lists.
  [[nodiscard]] std::vector<std::string> environment_of_work() const;

  /// A goose that has just started asks this of the nodes that have voted for it.
  static constexpr std::string_view newest_tenure = "/history?limit=1";
  [[nodiscard]] std::string newest_tenure_seen() const;
  /// A node that was away asks this of the goose, with the last token that it has seen at the end.
  static constexpr std::string_view tenures_after = "/history?after=";
  [[nodiscard]] std::string tenures_seen_after(std::string_view token) const;
  static constexpr std::string_view history_told = "/history";

  /// The log does not mention a shorter time without a goose.
  static constexpr Duration gap_logged_min = std::chrono::seconds{2};

 private:
  struct Lack {
    std::string text;  ///< " runs without --vip 10.0.0.5". Empty: the node can do all work.
    LogLevel level = LogLevel::info;
  };
  /// Says when to warn of something that lasts: after a while, and then with longer and longer
  /// pauses.
  struct Reminder {
    Duration delay{0};  ///< 0: nothing was asked yet.
    Instant due;
    bool is_due(bool lasts, Instant now);
  };

  void tell_goose(const Leadership& leadership);
  void tell_loss(const Leadership& leadership) const;
  void note_previous_tenure(const Leadership& next);
  [[nodiscard]] Cause cause_known_here(const Leadership& next) const;
  [[nodiscard]] bool has_elected(const Leadership& goose) const;
  void keep_history(const Leadership& leadership);
  void note_refusal(NodeId who, const LostLink& lost);
  void ask_electors();
  void ask_for_missed_tenures(NodeId goose);
  void learn_cause(std::string_view history);
  void tell_turns(const std::vector<wire::NamedHistory>& turns, const std::vector<Member>& voters);
  void run_change_hook();
  void log_trace(const Trace& trace);
  void warn_of_lacks(Instant now);
  void warn_of_promise();
  void warn_of_slow_observers();
  [[nodiscard]] Lack lack_of(NodeId node) const;
  [[nodiscard]] NodeId id() const { return engine_.id(); }

  const Context& context_;
  const Engine& engine_;
  Peers& peers_;  ///< Only to ask other nodes what they remember.
  const membership::AddressBook& names_;
  Listener listener_;
  Observed observed_;
  Metrics metrics_{net::Loop::now()};
  StatusSequence sequence_;
  std::optional<ForeignPeer> foreigner_;
  std::optional<Duration> long_gap_;      ///< The time without a goose that has just ended.
  std::string lack_noted_;                ///< What this node lacks, as it has said it last.
  Instant names_due_;                     ///< When note_present() looks at the names next.
  bool hook_knows_no_goose_ = false;      ///< The on-change hook was told that there is no goose.
  std::map<NodeId, int> slow_observers_;  ///< How often in turn each of them has answered late.
  Reminder voters_reminder_;
  Reminder work_reminder_;
};

}  // namespace duckduckgoose::node
