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

/// The node's end of the connection to its keeper (docs/safety.md). Without a keeper it does
/// nothing.
class KeeperChannel {
 public:
  struct Listener {
    std::function<keeper::Beat()> beat;  ///< What the node is now.
    std::function<void()> on_stop;       ///< An operator wants the node to stop.
    std::function<void(const keeper::FromKeeper&)> on_work;  ///< About the command and the hooks.
    std::function<void()> on_silent;  ///< The keeper does not answer, but lives.
    std::function<void()> on_dead;    ///< The keeper is dead.
    /// The keeper answers again, after on_silent. May be empty.
    std::function<void()> on_alive{};
  };

  /// `fd`: of a socketpair (SOCK_SEQPACKET), taken over; none: there is no keeper, and no
  /// `liveness`.
  KeeperChannel(net::Loop& loop, std::optional<int> fd, os::SharedLiveness liveness,
                Listener listener);
  KeeperChannel(const KeeperChannel&) = delete;
  KeeperChannel& operator=(const KeeperChannel&) = delete;

  /// True if a keeper watches this node and answers. When this node dies, such a keeper proves it
  /// to the voters, so that they need not wait for the end of their promises.
  [[nodiscard]] bool guards() const { return line_ && !silent_; }

  /// True if there is a keeper, and it does not answer.
  [[nodiscard]] bool is_silent() const { return line_ && silent_; }

  /// Tells the keeper what this node is now. From now on the node says as often as the keeper
  /// expects it that it lives.
  void beat();

  /// To be called after each event. The loop takes everything that is ready in its order. So if a
  /// thousand links end at once, the timer for the next word comes after all of them. On a busy
  /// machine that takes so long that the keeper would kill this node, as one that hangs. So this
  /// node says in between that it lives.
  void keep_alive();

  /// To be called whenever this node may have become the goose, or stopped being the goose, before
  /// any other node hears of it. A duck sends the keeper nothing then, because an election needs
  /// all cores.
  void leader_changed();

  /// To be called before and after each write of the record, because the node cannot beat while it
  /// waits for the disk. A duck mostly tells the keeper nothing: the keeper waits much longer for a
  /// duck.
  void saving(std::optional<Instant> lease_end);
  void saved();

  /// Says in one sentence what this node is or waits for. The keeper passes it on to the service
  /// manager, if there is one.
  void report(const std::string& message);

  /// False if the keeper has not got the message, or if there is no keeper.
  bool tell(const keeper::FromNode& message);

  /// Tells the keeper of a hold, so that it releases nothing before `until`. False if the keeper
  /// could not be told: then the node must not give the hold.
  bool tell_hold(Instant until) { return !line_ || tell(keeper::Held{until}); }

  /// Gives the keeper this proof of the death of this process, unless it has it already.
  void arm(keeper::Proof proof);

 private:
  void on_packet(std::string_view packet) const;
  void notice_silence(Instant now, const keeper::Beat& beat);
  void say_that_it_lives(const keeper::Beat& beat);

  net::Loop& loop_;
  Listener listener_;
  std::unique_ptr<net::Packets> line_;
  os::SharedLiveness liveness_;
  net::Timer timer_;
  Instant timer_at_;                               ///< When the next word is due.
  Instant rests_until_;                            ///< It need not come earlier than this.
  std::optional<os::ProcessInspector> inspector_;  ///< Looks at the keeper's process.
  std::uint64_t heard_ = 0;                 ///< The turns of the keeper when it was looked at.
  std::optional<keeper::Silence> silence_;  ///< Since then.
  bool silent_ = false;
  bool has_service_manager_;
  bool is_goose_ = false;  ///< As the keeper was told last. The same for `promise_`.
  Duration promise_ = promise_default;
  bool is_saving_ = false;  ///< As the keeper was told last.
  keeper::Proof told_;      ///< How to prove this node's death, and to which voters.
  bool is_told_ = true;     ///< The keeper has got `told_`.
};

}  // namespace duckduckgoose::supervise
