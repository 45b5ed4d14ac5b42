#pragma once

#include <vector>

#include "membership/address_book.hpp"
#include "node/admin/admin_handler.hpp"
#include "node/admin/leader_forwarder.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"
#include "node/status/reporter.hpp"

namespace duckduckgoose::node {

/// Keeps this node linked to its cluster. It has the others dialled, asks silent ones for a sign of
/// life, and tells linked nodes where the others are. While there is no goose, it looks for nodes
/// that know more. It also keeps the keeper's list of the voters that hear of this node's death.
class PeerConnector {
 public:
  PeerConnector(const Context& context, Engine& engine, Peers& peers,
                membership::AddressBook& address_book, Reporter& reporter, AdminHandler& changes,
                LeaderForwarder& forwarder);
  PeerConnector(const PeerConnector&) = delete;
  PeerConnector& operator=(const PeerConnector&) = delete;

  /// Something has changed that counts for the links: a link, the configuration, the goose, or an
  /// address.
  void reconnect();
  /// The same, but from the loop, because a callback of a link must not do that.
  void reconnect_soon();
  /// The same, after `wait`. Later calls do not make the wait longer: if one goose after the other
  /// were lost, no node would be dialled any more.
  void reconnect_after(Duration wait);

  /// The node is linked, and does not know yet where the others are, or not any more.
  void linked(NodeId id);
  void link_lost();
  void goose_changed(const Leadership& leadership);
  void voters_changed(const Configuration& before);
  /// Begins to warn of the missing goose, and to look for other nodes that may know more.
  void wait_for_goose();
  /// This node ends soon, so it does not look for other nodes any more when it loses one.
  void rest() { rests_ = true; }

  /// If this node did nothing for at least this time, the log says so.
  static constexpr Duration standstill_logged_min = std::chrono::seconds{1};
  /// The longest time that an observer waits before it dials again after it has lost a link.
  static constexpr Duration timeout_max = std::chrono::milliseconds{400};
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
  AdminHandler& admin_;
  LeaderForwarder& forwarder_;
  std::vector<NodeId> newly_linked_;
  net::Timer soon_timer_;
  net::Timer later_timer_;
  net::Timer silence_timer_;
  Instant silence_due_;  ///< When that timer is due. If it comes much later, the node stood still.
  net::Timer goose_timer_;     ///< Runs while there is no goose.
  Duration goose_backoff_{0};  ///< Until the next line about the missing goose.
  bool rests_ = false;
};

}  // namespace duckduckgoose::node
