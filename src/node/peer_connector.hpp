#pragma once

#include <vector>

#include "membership/address_book.hpp"
#include "node/status/reporter.hpp"
#include "node/status/warnings.hpp"

namespace duckduckgoose::node {

/// Keeps this node linked to its cluster. It has the others dialled, asks silent ones for a sign of
/// life, and tells linked nodes where the others are. While there is no goose, it looks for nodes
/// that know more. It also keeps the keeper's list of the voters that hear of this node's death.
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
  /// Calls reconnect() after `wait`. Later calls do not make the wait longer: if one goose after
  /// the other were lost, no node would be dialled any more.
  void reconnect_after(Duration wait);

  /// The node `id` is linked, and may not know where the others are. So it is told soon.
  void linked(NodeId id);
  void link_lost();
  void goose_changed(const Leadership& leadership);
  /// The configuration has replaced `before`. The goose tells the voters where new voters are.
  void voters_changed(const Configuration& before);
  /// Begins to warn of the missing goose, and to look for other nodes that may know more.
  void wait_for_goose();
  /// This node ends soon, so it does not look for other nodes any more when it loses one.
  void prepare_to_end() { is_ending_ = true; }

  /// If this node did nothing for at least this time, the log says so.
  static constexpr Duration standstill_logged_min = std::chrono::seconds{1};
  /// The longest time that an observer waits before it dials again after it has lost a link.
  static constexpr Duration observer_wait_max = std::chrono::milliseconds{400};
  /// A link between voters ends if sent data are not acknowledged for one promise, but never sooner
  /// or later than these times. If it ended sooner, a few lost packets would be enough to end it.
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
