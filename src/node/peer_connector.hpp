#pragma once

#include <vector>

#include "membership/address_book.hpp"
#include "node/status/reporter.hpp"
#include "node/status/warning_monitor.hpp"

namespace duckduckgoose::node {

/// Keeps this node connected to its cluster. It chooses which nodes to dial, pings silent voters
/// and shares addresses with its peers. While there is no goose, it looks for nodes that know more
/// about the cluster. It also maintains the list of voters that the keeper notifies if this node
/// dies.
class PeerConnector {
 public:
  /// `on_reconnect` is called at the end of each reconnect_soon(), as there might be new links.
  PeerConnector(const StatusInputs& inputs, Engine& engine, Peers& peers,
                membership::AddressBook& address_book, Reporter& reporter,
                std::function<void()> on_reconnect);
  PeerConnector(const PeerConnector&) = delete;
  PeerConnector& operator=(const PeerConnector&) = delete;

  /// Recomputes which nodes to dial. Call this when a link, the configuration, the goose or an
  /// address has changed.
  void reconnect();
  /// Schedules reconnect() on the loop, because a link's callbacks must not call it directly.
  void reconnect_soon();
  /// Calls reconnect() after `wait`. Later calls do not restart the timer, because a cluster that
  /// keeps losing its goose would otherwise postpone dialling indefinitely.
  void reconnect_after(Duration wait);

  /// Call this when node `id` connects. This node then sends it the other nodes' addresses shortly
  /// afterwards, in case it does not know them.
  void on_link_up(NodeId id);
  void on_link_down();
  void on_goose_change(const Leadership& leadership);
  /// Call this when the configuration changes. If this node is the goose, it sends the existing and
  /// the new voters each other's addresses.
  void on_voters_change(const Configuration& before);
  /// Starts the timer that runs while there is no goose. Each time it fires, this node logs a
  /// warning and calls reconnect().
  void wait_for_goose();
  /// Call this when the node is about to stop, so that it no longer redials after losing a link.
  void prepare_to_stop() { is_stopping_ = true; }

  /// Shorter stalls of this process are not logged.
  static constexpr Duration logged_stall_min = std::chrono::seconds{1};
  /// The maximum delay before an observer redials after losing a link.
  static constexpr Duration observer_wait_max = std::chrono::milliseconds{400};
  /// The TCP acknowledgement timeout on links between voters is one promise, clamped to these
  /// bounds. With a shorter timeout, a few lost packets would break a link.
  static constexpr Duration ack_timeout_min = std::chrono::milliseconds{200};
  static constexpr Duration ack_timeout_max = std::chrono::seconds{1};

 private:
  void dial_others();
  void hurry();
  void poll_links_after(Duration wait);
  void prioritise_voters();
  void ping_silent_voters();
  void introduce(NodeId id);
  void on_goose_missing();
  [[nodiscard]] DialPolicy policy() const;
  [[nodiscard]] bool is_lone_voter() const;

  const Context& context_;
  Engine& engine_;
  Peers& peers_;
  membership::AddressBook& address_book_;
  Reporter& reporter_;
  const names::NameAgent& agent_;
  WarningMonitor warnings_;  ///< Checked each time `silence_timer_` fires.
  std::function<void()> on_reconnect_;
  /// The nodes that have not been sent the other nodes' addresses yet.
  std::vector<NodeId> newly_linked_;
  net::Timer soon_timer_;     ///< For reconnect_soon().
  net::Timer later_timer_;    ///< For reconnect_after().
  net::Timer silence_timer_;  ///< Calls ping_silent_voters(), twice per promise on a voter.
  /// When `silence_timer_` is due. If it fires much later, the node has stalled.
  Instant silence_due_at_;
  Instant hurry_until_ = Instant::min();  ///< See hurry().
  net::Timer poll_timer_;                 ///< For poll_links_after().
  net::Timer goose_timer_;                ///< Runs while there is no goose.
  Duration goose_backoff_{0};  ///< The time until the next warning about the missing goose.
  bool is_stopping_ = false;   ///< prepare_to_stop() was called.
};

}  // namespace duckduckgoose::node
