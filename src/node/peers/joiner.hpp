#pragma once

#include <functional>
#include <list>
#include <string>
#include <vector>

#include "membership/discovery.hpp"
#include "node/peers/keyring.hpp"
#include "node/peers/temporary_link.hpp"

namespace duckduckgoose::node {

/// Finds a cluster for a node that is not in one yet. The node polls its targets (the --join
/// addresses) in rounds, until either one target is in the desired cluster or all targets bootstrap
/// a new cluster together with this node.
class Joiner {
 public:
  struct Listener {
    /// Called when there is a cluster to join, whether existing or new.
    std::function<void(membership::JoinDecision)> on_join;
    /// Called after each round that finds no cluster. `message` is wait_reason().
    std::function<void(const std::string& message)> on_wait;
    /// Called if the node cannot join the cluster that it found and must exit.
    std::function<void(membership::StartError)> on_refuse;
  };

  /// `hello` is the first frame sent to each target. `unreachable` explains why other machines
  /// cannot reach this node, and is empty if they can. An unreachable node neither joins nor
  /// bootstraps a cluster with nodes on other machines. Callbacks must not destroy this object.
  Joiner(net::Loop& loop, const Keyring& keyring, membership::Discovery search, wire::Hello hello,
         LinkCounts& counts, std::string unreachable, Listener listener);
  Joiner(const Joiner&) = delete;
  Joiner& operator=(const Joiner&) = delete;

  /// Postpones polling until `when`.
  void wait_until(Instant when);
  /// Adds a target and brings the next round forward.
  void invite(const std::string& target);
  /// Call when `who`, which is not in a cluster either, has dialled this node. If `who` is needed
  /// for bootstrapping and was previously unknown, the next round is brought forward.
  void on_fresh_dial(NodeId who);
  /// Call when a member of a cluster with the desired name has dialled this node, expecting to find
  /// one of its voters. That proves the cluster exists, even if --join no longer lists any of its
  /// members, so this node must not bootstrap another one.
  void on_member_dial(const std::string& address);
  /// Call when a node has dialled this one and sent `welcome`. This is the only way to learn about
  /// a cluster whose members are behind NAT. `is_remote` is true if it is on another machine.
  void on_welcome(const wire::Hello& theirs, const wire::Welcome& welcome, bool is_remote);

  /// The target that turned out to be this node itself. None: no such target is known.
  [[nodiscard]] const std::optional<std::string>& own_slot() const { return discovery_.own_slot(); }

  /// A sentence that lists which nodes responded, which did not, and why. Empty until the first
  /// round has finished.
  [[nodiscard]] const std::string& wait_reason() const { return wait_reason_; }

  /// How long each target has to respond.
  static constexpr Duration response_timeout = std::chrono::seconds{2};
  /// The short delay used instead of the backoff when a round is brought forward, for example after
  /// a target is added.
  static constexpr Duration delay_min = std::chrono::milliseconds{10};

 private:
  void expedite();
  void poll_all();
  void poll(const std::string& target);
  void poll_all_after(Duration delay);
  void on_response(membership::PollResult heard);
  void decide();
  [[nodiscard]] std::string why_unreachable() const;

  net::Loop& loop_;
  const Keyring& keyring_;
  membership::Discovery discovery_;
  wire::Hello hello_;
  LinkCounts& counts_;
  std::string unreachable_reason_;  ///< Why other machines cannot reach this node. Empty: they can.
  Listener listener_;
  std::list<TemporaryLink> temporary_links_;  ///< One link per target in the current round.
  std::string wait_reason_;
  std::vector<NodeId> responders_;  ///< The nodes that responded in the last round.
  /// The number of failed rounds, which determines the backoff. expedite() resets it.
  unsigned failed_rounds_ = 0;
  Instant first_poll_at_{};  ///< No target is polled before this time.
  bool is_polling_ = false;  ///< A round is in progress.
  /// True if expedite() was called since this round started, so the next round skips the backoff.
  bool must_poll_soon_ = false;
  net::Timer timer_;
  bool is_over_ = false;  ///< on_join or on_refuse was called.
};

}  // namespace duckduckgoose::node
