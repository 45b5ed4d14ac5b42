#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/loop.hpp"
#include "net/packets.hpp"
#include "os/liveness.hpp"
#include "os/process/inspector.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::supervise {

/// The connection from a node or runner to its keeper (docs/internals/safety.md). It also detects a
/// hung keeper. If there is no keeper, this class does nothing.
class KeeperChannel {
 public:
  struct Listener {
    std::function<keeper::Beat()> beat;  ///< Returns the node's current promise and lease.
    std::function<void()> on_stop;       ///< An operator wants the node to stop.
    /// Receives the keeper's messages about the programs and the virtual IPs.
    std::function<void(const keeper::FromKeeper&)> on_workload_message;
    std::function<void()> on_silent;  ///< The keeper is alive but not responding.
    std::function<void()> on_dead;
    /// The keeper is responding again after on_silent. Can be empty.
    std::function<void()> on_alive{};
  };

  /// `fd` is one end of a socketpair (SOCK_SEQPACKET), which this object closes. None: there is no
  /// keeper, and `liveness` is not used.
  KeeperChannel(net::Loop& loop, std::optional<int> fd, os::SharedLiveness liveness,
                Listener listener);
  KeeperChannel(const KeeperChannel&) = delete;
  KeeperChannel& operator=(const KeeperChannel&) = delete;

  /// True if a responsive keeper is watching this node. If the node dies, that keeper proves its
  /// death to the voters, so they need not wait for their promises to expire.
  [[nodiscard]] bool is_responsive() const { return socket_ && !is_silent_; }

  /// True if there is a keeper, but it is not responding.
  [[nodiscard]] bool is_silent() const { return socket_ && is_silent_; }
  /// True if the keeper has been silent for keeper::follower_hang_timeout. On the goose, a much
  /// shorter stall is enough for is_silent().
  [[nodiscard]] bool is_hung(Instant now) const;

  /// Sends the keeper the current promise (election timeout) and lease expiry time. After the first
  /// call, a timer sends regular signs of life.
  void beat();

  /// Gives the keeper a sign of life while this node is the goose. Call it after each event,
  /// because the beat timer queues behind all ready events. If a thousand connections close at once
  /// on a busy machine, that delay is long enough for the keeper to kill this node as hung. A
  /// renewal is always passed on immediately, because it might have arrived just in time.
  void keep_alive();

  /// Tells the keeper if this node has become the goose or is no longer the goose. Call it on every
  /// leader change, before any other node learns of it. A duck that stays a duck sends nothing, to
  /// leave the CPU free for the election.
  void leader_changed();

  /// begin_save() and end_save() bracket a disk write. The node sends no signs of life in between,
  /// so the keeper could otherwise consider it hung. A duck usually sends neither message, because
  /// the keeper tolerates a much longer silence from a duck.
  void begin_save(std::optional<Instant> lease_end);
  void end_save();

  /// Sends the keeper the status line for `systemctl status`. Does nothing if there is no service
  /// manager.
  void send_status(const std::string& message);

  /// Returns false if the message could not be sent or there is no keeper.
  bool send(const keeper::FromNode& message);

  /// Tells the keeper about a hold: a guarantee that the lease is not released before `until`, even
  /// if the node dies. Returns false if the keeper could not be told, in which case the node must
  /// not grant the hold.
  bool send_hold(Instant until) { return !socket_ || send(keeper::HoldGranted{until}); }

  /// Gives the keeper the request to send to the voters if this process dies. An unchanged request
  /// is not resent.
  void set_proof(keeper::Proof proof);

 private:
  void on_packet(std::string_view packet) const;
  void check_keeper(Instant now, const keeper::Beat& beat);
  void share_lease(Instant now, const keeper::Beat& beat);
  void publish_liveness(const keeper::Beat& beat);

  net::Loop& loop_;
  Listener listener_;
  std::unique_ptr<net::PacketSocket> socket_;  ///< Null: there is no keeper.
  os::SharedLiveness liveness_;
  net::Timer timer_;                               ///< Sends the next sign of life.
  Instant timer_at_;                               ///< When `timer_` is due.
  Instant keep_alive_after_;                       ///< The earliest time for the next sign of life.
  std::optional<os::ProcessInspector> inspector_;  ///< Samples the keeper's process.
  /// The last value read from the keeper's liveness counter (os::Liveness::keeper_ticks).
  std::uint64_t last_ticks_ = 0;
  Instant heard_at_;  ///< When this process last saw that counter change.
  /// Measures the keeper's silence since `last_ticks_` last changed.
  std::optional<keeper::Silence> silence_;
  Instant sleeps_until_;      ///< A runner's keeper is not expected to wake up before this time.
  bool is_silent_ = false;    ///< The keeper has exceeded its timeout, or is dead.
  bool has_service_manager_;  ///< $NOTIFY_SOCKET is set.
  bool is_goose_ = false;     ///< The last Beat had a lease.
  Duration promise_ = promise_default;  ///< The promise in the last Beat.
  bool is_saving_ = false;              ///< Saving has been sent, so Saved must follow.
  /// The request that the keeper sends to the voters if this process dies.
  keeper::Proof proof_;
  /// False: the next beat() resends `proof_`.
  bool is_proof_sent_ = true;
};

}  // namespace duckduckgoose::supervise
