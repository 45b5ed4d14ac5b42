#pragma once

#include <vector>

#include "membership/address_book.hpp"
#include "node/status/reporter.hpp"
#include "node/status/warnings.hpp"

namespace duckduckgoose::node {

/// Keeps this node linked to its cluster. The connector chooses the nodes to dial, pings silent
/// voters, and sends linked nodes the addresses of the others. While there is no goose, it looks
/// for nodes that know more about the cluster. It also updates the list of the voters that the
/// keeper notifies if this node dies.
class PeerConnector {
 public:
  /// `on_reconnect` is called at the end of each reconnect_soon(), when there may be new links.
  PeerConnector(const StatusInputs& facts, Engine& engine, Peers& peers,
                membership::AddressBook& address_book, Reporter& reporter,
                std::function<void()> on_reconnect);
  PeerConnector(const PeerConnector&) = delete;
  PeerConnector& operator=(const PeerConnector&) = delete;

  /// Decides anew which nodes are dialled. To be called when a link, the configuration, the goose
  /// or an address has changed.
  void reconnect();
  /// Calls reconnect() from the loop, because a callback of a link must not call it directly.
  void reconnect_soon();
  /// Calls reconnect() after `wait`. A later call does not restart the timer, because a cluster
  /// that keeps losing its goose would otherwise postpone the dials for ever.
  void reconnect_after(Duration wait);

  /// To be called when the node `id` is linked. The connector soon sends it the addresses of the
  /// other nodes, which it may not know.
  void linked(NodeId id);
  void link_lost();
  void goose_changed(const Leadership& leadership);
  /// To be called when the configuration has changed from `before`. If this node is the goose, it
  /// sends the old and the new voters each other's addresses.
  void voters_changed(const Configuration& before);
  /// Starts the timer that runs while there is no goose. Each time it fires, this node logs a
  /// warning and calls reconnect().
  void wait_for_goose();
  /// To be called when this node is about to stop. The connector then no longer searches for other
  /// nodes after it has lost one.
  void prepare_to_end() { is_ending_ = true; }

  /// The shortest stall of this process that is logged.
  static constexpr Duration standstill_logged_min = std::chrono::seconds{1};
  /// The longest time that an observer waits before it dials again after it has lost a link.
  static constexpr Duration observer_wait_max = std::chrono::milliseconds{400};
  /// The bounds of the TCP acknowledgement timeout on links between voters. Within these bounds the
  /// timeout is one promise. With a shorter timeout a few lost packets would end a link.
  static constexpr Duration acknowledgement_time_min = std::chrono::milliseconds{200};
  static constexpr Duration acknowledgement_time_max = std::chrono::seconds{1};

 private:
  void dial_others();
  void favour_voters();
  void ask_silent_voters();
  void introduce(NodeId id);
  void miss_goose();
  [[nodiscard]] Need need() const;
  [[nodiscard]] bool is_lone_voter() const;

  const Context& context_;
  Engine& engine_;
  Peers& peers_;
  membership::AddressBook& address_book_;
  Reporter& reporter_;
  Warnings warnings_;  ///< Checked each time `silence_timer_` fires.
  std::function<void()> on_reconnect_;
  /// The nodes that still have to be told where the others are.
  std::vector<NodeId> newly_linked_;
  net::Timer soon_timer_;     ///< The timer of reconnect_soon().
  net::Timer later_timer_;    ///< The timer of reconnect_after().
  net::Timer silence_timer_;  ///< Calls ask_silent_voters(), on a voter twice in each promise.
  /// When `silence_timer_` is due. If the timer fires much later, the node stood still.
  Instant silence_due_;
  net::Timer goose_timer_;     ///< Runs while there is no goose.
  Duration goose_backoff_{0};  ///< The time until the next warning about the missing goose.
  bool is_ending_ = false;     ///< prepare_to_end() was called.
};

}  // namespace duckduckgoose::node
