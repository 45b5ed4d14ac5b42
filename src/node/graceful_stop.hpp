#pragma once

#include <functional>

#include "node/admin/leader_forwarder.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/notice_sender.hpp"
#include "node/peer_connector.hpp"
#include "node/peers/peers.hpp"
#include "supervise/driver/supervisor_driver.hpp"

namespace duckduckgoose::node {

/// Takes the node out of its cluster and stops it, with as little disruption as possible.
class GracefulStop {
 public:
  GracefulStop(const Context& context, Engine& engine, supervise::SupervisorDriver& work,
               Peers& peers, LeaderForwarder& forwarder, NoticeSender& notices,
               PeerConnector& connector);
  GracefulStop(const GracefulStop&) = delete;
  GracefulStop& operator=(const GracefulStop&) = delete;

  /// Asks the goose to remove this node from the cluster, and calls `done` on a response or a
  /// timeout. If the removal fails, the node remains a member.
  void leave_cluster(std::function<void()> done);

  /// Hands over if this node is the goose, closes all links, and then calls `done`. `must_report`
  /// is true if the keeper must still report this node's death to the voters, because this node is
  /// still the goose or a hold (during which it must not release the voters from their promises) is
  /// in effect.
  void stop(ReleaseReason why, std::function<void(bool must_report)> done);

  /// Call this when the goose changes or is lost. A stopping node waits for the next goose.
  void on_goose_change(const Leadership& leadership);

  /// True once stop() has been called.
  [[nodiscard]] bool is_stopping() const { return phase_ == Phase::stopping; }
  /// True once leave_cluster() or stop() has been called.
  [[nodiscard]] bool is_in_progress() const { return phase_ != Phase::running; }
  /// True while this node is stopping but has not closed its links yet.
  [[nodiscard]] bool waits_for_next_goose() const { return on_stopped_ != nullptr; }

  /// How long a stopping node waits for its links to close, and then for its HTTP connections.
  static constexpr Duration link_close_timeout = std::chrono::milliseconds{250};
  /// How long a stopping node waits for the next goose. The election might need this node's vote,
  /// and saving that vote takes time on a slow disk.
  static constexpr Duration next_goose_timeout = std::chrono::seconds{1};
  /// How long a stopping node keeps its links open after a new goose is elected. This lets the
  /// other nodes follow the new goose before they have to handle the closed links.
  static constexpr Duration settle_time = std::chrono::milliseconds{2};
  /// Replaces `settle_time` if this node has many links, because the new goose then needs longer to
  /// reach every node. Closing a thousand links any earlier would tie up the CPUs and delay the new
  /// goose.
  static constexpr Duration long_settle_time = std::chrono::milliseconds{100};

 private:
  /// In chronological order. `leaving` is used only with --leave-on-stop.
  enum class Phase { running, leaving, stopping };

  void ask_to_leave(Instant until, std::function<void()> done);
  void close_links();
  void close_links_after(Duration wait);

  const Context& context_;
  Engine& engine_;
  supervise::SupervisorDriver& work_;
  Peers& peers_;
  LeaderForwarder& forwarder_;
  NoticeSender& notices_;
  PeerConnector& connector_;
  Phase phase_ = Phase::running;
  std::function<void(bool)> on_stopped_;  ///< Set from stop() until the links are closed.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
