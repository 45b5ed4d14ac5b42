#pragma once

#include <functional>

#include "node/admin/leader_forwarder.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/notices.hpp"
#include "node/peer_connector.hpp"
#include "node/peers/peers.hpp"
#include "supervise/driver/supervisor_driver.hpp"

namespace duckduckgoose::node {

/// Makes the node leave its cluster and stop, in such a way that the others notice it as little as
/// possible.
class GracefulStop {
 public:
  GracefulStop(const Context& context, Engine& engine, supervise::SupervisorDriver& work,
               Peers& peers, LeaderForwarder& forwarder, Notices& notices,
               PeerConnector& connector);
  GracefulStop(const GracefulStop&) = delete;
  GracefulStop& operator=(const GracefulStop&) = delete;

  /// Asks the goose to remove this node from its cluster, and calls `done` when the answer has come
  /// or the time is over. If the node could not be removed, it stays a member.
  void leave_cluster(std::function<void()> done);

  /// Hands over if this node is the goose, closes all links, and then calls `done`. Its argument
  /// `owes` is true if the keeper still has to tell the voters of this node's death. That is so if
  /// this node is still the goose, or if a hold (a time in which it must not release the voters
  /// from their promises) is not over.
  void stop(ReleaseReason why, std::function<void(bool owes)> done);

  /// To be called when there is another goose, or none. A stopping node waits for the next goose.
  void goose_changed(const Leadership& leadership);

  /// True as soon as stop() was called.
  [[nodiscard]] bool has_begun() const { return phase_ == Phase::stopping; }
  /// True as soon as leave_cluster() or stop() was called.
  [[nodiscard]] bool is_under_way() const { return phase_ != Phase::running; }
  /// True while this node stops, and still has its links.
  [[nodiscard]] bool waits_for_next_goose() const { return on_stopped_ != nullptr; }

  /// How long a stopping node waits for its links to close, and then for its HTTP connections.
  static constexpr Duration link_close_time = std::chrono::milliseconds{250};
  /// How long a stopping node waits for the next goose. The election may need the vote of this
  /// node, and a slow disk needs time to save that vote.
  static constexpr Duration next_goose_time = std::chrono::seconds{1};
  /// How long a stopping node keeps its links after a new goose was elected. The other nodes can
  /// then follow the new goose first, and handle the closed links afterwards.
  static constexpr Duration settle_time = std::chrono::milliseconds{2};
  /// Replaces `settle_time` if this node has many links, because the news of the new goose then
  /// takes longer to reach all nodes. Closing a thousand links earlier would keep the processors
  /// busy, and delay the new goose.
  static constexpr Duration settle_time_if_many = std::chrono::milliseconds{100};

 private:
  /// A node goes through these phases in this order. A node is `leaving` only with --leave-on-stop.
  enum class Phase { running, leaving, stopping };

  void ask_to_leave(Instant until, std::function<void()> done);
  void close_links();
  void close_links_after(Duration wait);

  const Context& context_;
  Engine& engine_;
  supervise::SupervisorDriver& work_;
  Peers& peers_;
  LeaderForwarder& forwarder_;
  Notices& notices_;
  PeerConnector& connector_;
  Phase phase_ = Phase::running;
  std::function<void(bool)> on_stopped_;  ///< Set while this node stops, until it closes its links.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
