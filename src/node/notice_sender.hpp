#pragma once

#include <optional>

#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// Announces the goose to the nodes that do not receive heartbeats.
///
/// After a handover, a new goose usually announces itself to all observers within milliseconds.
/// Until then this node is busy with the election, in which observers play no part. The notice that
/// there is no goose is therefore delayed, and usually never sent.
class NoticeSender {
 public:
  NoticeSender(net::Loop& loop, const Engine& engine, Peers& peers)
      : loop_{loop}, engine_{engine}, peers_{peers} {}

  /// Sends the notice to the connected nodes that do not receive heartbeats. A no-goose notice
  /// caused by a handover is delayed by `no_goose_delay`.
  void send(const Message& notice);
  /// Sends the delayed notice immediately, if there is one.
  void send_delayed();
  /// Discards the delayed no-goose notice. Call this when there is a new goose.
  void discard_delayed() { delayed_.reset(); }

  static constexpr Duration no_goose_delay = std::chrono::milliseconds{50};

 private:
  net::Loop& loop_;
  const Engine& engine_;
  Peers& peers_;
  std::optional<Message> delayed_;  ///< The notice to send when `timer_` fires, if any.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
