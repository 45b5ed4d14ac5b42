#pragma once

#include <optional>

#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// Tells the nodes that get no heartbeats which node is the goose.
///
/// After a handover there is usually a new goose within milliseconds, which announces itself to all
/// observers. Until then this node is busy with the election, and the observers cannot help. So the
/// notice that there is no goose is delayed, and usually never sent.
class Notices {
 public:
  Notices(net::Loop& loop, const Engine& engine, Peers& peers)
      : loop_{loop}, engine_{engine}, peers_{peers} {}

  /// Sends the notice to the linked nodes that get no heartbeats. Only a notice that there is no
  /// goose because of a handover waits for `no_goose_delay`.
  void send(const Message& notice);
  /// Sends the notice that waits, if there is one, without further delay.
  void send_waiting();
  /// Drops the delayed notice that there is no goose. To be called when there is a new goose.
  void forget_waiting() { waiting_.reset(); }

  /// How long the notice that there is no goose waits after a handover.
  static constexpr Duration no_goose_delay = std::chrono::milliseconds{50};

 private:
  net::Loop& loop_;
  const Engine& engine_;
  Peers& peers_;
  std::optional<Message> waiting_;  ///< The notice that waits for `timer_`, if any.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
