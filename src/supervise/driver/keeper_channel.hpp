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

/// The connection from a node or a runner to its keeper (docs/safety.md). This class also
/// finds out whether the keeper hangs. Without a keeper it does nothing.
class KeeperChannel {
 public:
  struct Listener {
    std::function<keeper::Beat()> beat;  ///< Returns the present promise and lease of the node.
    std::function<void()> on_stop;       ///< An operator wants the node to stop.
    /// Gets each message of the keeper about the programs and the addresses.
    std::function<void(const keeper::FromKeeper&)> on_work;
    std::function<void()> on_silent;  ///< The keeper does not answer, but lives.
    std::function<void()> on_dead;    ///< The keeper is dead.
    /// The keeper answers again, after on_silent. May be empty.
    std::function<void()> on_alive{};
  };

  /// `fd` is one end of a socketpair (SOCK_SEQPACKET), which this object closes. None: there is no
  /// keeper, and `liveness` is not used.
  KeeperChannel(net::Loop& loop, std::optional<int> fd, os::SharedLiveness liveness,
                Listener listener);
  KeeperChannel(const KeeperChannel&) = delete;
  KeeperChannel& operator=(const KeeperChannel&) = delete;

  /// True if a keeper watches this node and answers. When this node dies, such a keeper proves it
  /// to the voters, so that they need not wait for the end of their promises.
  [[nodiscard]] bool guards() const { return socket_ && !silent_; }

  /// True if there is a keeper, and it does not answer.
  [[nodiscard]] bool is_silent() const { return socket_ && silent_; }

  /// Sends the keeper the present promise (the failover time) and the end of the lease. After the
  /// first call a timer gives the keeper regular signs of life.
  void beat();

  /// Gives the keeper a sign of life while this node is the goose. To be called after each event,
  /// because the timer of the next beat waits behind all events that are ready. If a thousand links
  /// end at once on a busy machine, that wait is so long that the keeper would kill this node as
  /// hung. A renewal is always passed on immediately, because it might have come just in time.
  void keep_alive();

  /// Tells the keeper if this node has become the goose, or has stopped being the goose. To be
  /// called at each change of the goose, before any other node hears of the change. A duck that
  /// stays a duck sends nothing, to leave the CPU to the election.
  void leader_changed();

  /// saving() and saved() tell the keeper that a write to the disk begins and ends. The node gives
  /// no sign of life meanwhile, and the keeper could take it for hung. A duck usually sends neither
  /// message, because the keeper tolerates a much longer silence of a duck.
  void saving(std::optional<Instant> lease_end);
  void saved();

  /// Sends the keeper the status line for `systemctl status`. Does nothing if there is no service
  /// manager.
  void report(const std::string& message);

  /// Sends a message. False: the keeper has not got the message, or there is no keeper.
  bool tell(const keeper::FromNode& message);

  /// Tells the keeper of a hold: a guarantee that the lease is not released before `until`, even if
  /// the node dies. Returns false if the keeper could not be told. In that case the node must not
  /// give the hold.
  bool tell_hold(Instant until) { return !socket_ || tell(keeper::Held{until}); }

  /// Gives the keeper the request that it sends to the voters if this process dies. An unchanged
  /// request is not sent to the keeper again.
  void arm(keeper::Proof proof);

 private:
  void on_packet(std::string_view packet) const;
  void check_keeper(Instant now, const keeper::Beat& beat);
  void share_lease(Instant now, Instant lease_end);
  void show_liveness(const keeper::Beat& beat);

  net::Loop& loop_;
  Listener listener_;
  std::unique_ptr<net::Packets> socket_;  ///< Null: there is no keeper.
  os::SharedLiveness liveness_;
  net::Timer timer_;          ///< Gives the next sign of life.
  Instant timer_at_;          ///< When `timer_` is due.
  Instant keep_alive_after_;  ///< When the next sign of life is due at the earliest.
  std::optional<os::ProcessInspector> inspector_;  ///< Samples the process of the keeper.
  /// The keeper's counter of signs of life (os::Liveness::keeper_passes), as it was last read.
  std::uint64_t heard_ = 0;
  /// Measures how long the keeper has shown no sign of life: since `heard_` last changed.
  std::optional<keeper::Silence> silence_;
  bool silent_ = false;                 ///< The keeper has exceeded its timeout, or is dead.
  bool has_service_manager_;            ///< $NOTIFY_SOCKET is set.
  bool is_goose_ = false;               ///< The last Beat had a lease.
  Duration promise_ = promise_default;  ///< The promise in the last Beat.
  bool is_saving_ = false;              ///< The keeper has got Saving, and Saved has to follow.
  /// The request that the keeper sends to the voters if this process dies.
  keeper::Proof proof_;
  bool is_proof_sent_ =
      true;  ///< The keeper has got `proof_`. If not, the next beat() sends it again.
};

}  // namespace duckduckgoose::supervise
