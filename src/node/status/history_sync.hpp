#pragma once

#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// Completes the history of this node from the histories of other nodes, and answers their requests
/// for its own. A node that was off or cut off has gaps, so it asks a node that saw the events.
/// Only the goose sees which machine has which name. The goose sends that to the voters, so that
/// the facts survive the death of its machine.
class HistorySync {
 public:
  HistorySync(const StatusInputs& facts, Peers& peers)
      : facts_{facts}, peers_{peers}, history_{facts.context.history} {}

  /// The body of the reply to another node's call. None: the call is not about the history.
  [[nodiscard]] std::optional<std::string> answer(const wire::Call& call);

  /// Asks the goose for the tenures that this node has missed while it was off or cut off.
  /// Otherwise the web page of a node that was off for a night would show no goose for that night.
  void ask_for_missed_tenures(NodeId goose);
  /// Asks a linked node for the newest tenure that it has seen. `on_tenure` is called only if the
  /// node names one.
  void ask_for_newest_tenure(NodeId node,
                             const std::function<void(const wire::PastTenure&)>& on_tenure);

  /// To be called after each step of the core. Calls update_names() at intervals, because no event
  /// says that a machine has fallen silent.
  void poll_names();
  /// Notes which machine has which name, and sends the changes to the voters. To be called when a
  /// machine has got a name or given it back.
  void update_names();
  /// Sends these voters, which are new or newly linked, the last turn of each name: which machine
  /// has the name or had it last.
  void send_last_turns(const std::vector<Member>& voters);

 private:
  void send_turns(const std::vector<wire::NamedHistory>& turns, const std::vector<Member>& voters);
  [[nodiscard]] wire::History tenures(std::size_t limit) const;

  const StatusInputs& facts_;
  Peers& peers_;
  History& history_;
  Instant names_due_;  ///< When poll_names() calls update_names() next.
};

/// The shortest time without a goose that the log mentions, and after which a node asks for the
/// tenures that it may have missed.
inline constexpr Duration long_gap_min = std::chrono::seconds{2};

}  // namespace duckduckgoose::node
