#pragma once

#include <functional>
#include <list>
#include <string>
#include <vector>

#include "membership/discovery.hpp"
#include "node/peers/keyring.hpp"
#include "node/peers/temporary_link.hpp"

namespace duckduckgoose::node {

/// Finds a cluster for a node that is in no cluster yet. The node asks its targets, the addresses
/// of --join, in rounds. The search ends when one target is in the wanted cluster, or when all
/// targets create a new cluster together with this node.
class Joiner {
 public:
  struct Listener {
    /// Called when there is a cluster to join, old or new.
    std::function<void(membership::Join)> on_join;
    /// Called after each round that has found no cluster. `message` is waits_for().
    std::function<void(const std::string& message)> on_wait;
    /// Called if the node cannot join the cluster that it has found, and must end.
    std::function<void(membership::Refuse)> on_refuse;
  };

  /// `hello` is the first frame that this node sends to each target. `unreachable` says why no
  /// other machine can reach this node, and is empty if they can. An unreachable node neither joins
  /// nor creates a cluster with nodes on other machines. No callback may destroy this object.
  Joiner(net::Loop& loop, const Keyring& keyring, membership::Discovery search, wire::Hello hello,
         Counts& counts, std::string unreachable, Listener listener);
  Joiner(const Joiner&) = delete;
  Joiner& operator=(const Joiner&) = delete;

  /// Asks no target before this time.
  void wait_until(Instant when);
  /// Adds a target, and asks all targets soon.
  void invite(const std::string& target);
  /// To be called when the node `who`, which is in no cluster either, has dialled this node. If
  /// `who` is needed to create a cluster and was not known yet, all targets are asked soon.
  void met(NodeId who);
  /// To be called when a node has dialled this one, expects a voter of its cluster here, and that
  /// cluster has the wanted name. This shows that the cluster exists, even if none of its members
  /// is in --join any more. So this node must not create another cluster.
  void sought_by_member(const std::string& address);

  /// The target at which this node has reached itself. None: no such target is known.
  [[nodiscard]] const std::optional<std::string>& own_slot() const { return search_.own_slot(); }

  /// One sentence that names the nodes that have answered, and those that have not, with the
  /// reason. Empty before the first round is over.
  [[nodiscard]] const std::string& waits_for() const { return waits_for_; }

  /// How long each target has to answer.
  static constexpr Duration answer_time = std::chrono::seconds{2};
  /// The short wait that replaces the backoff before the next round, for example after a new target
  /// was added.
  static constexpr Duration delay_min = std::chrono::milliseconds{10};

 private:
  void hurry();
  void ask_all();
  void ask(const std::string& target);
  void ask_all_after(Duration delay);
  void on_answer(membership::Heard heard);
  void decide();
  [[nodiscard]] std::string why_unreachable() const;

  net::Loop& loop_;
  const Keyring& keyring_;
  membership::Discovery search_;
  wire::Hello hello_;
  Counts& counts_;
  std::string unreachable_;  ///< Why other machines cannot reach this node. Empty: they can.
  Listener listener_;
  std::list<TemporaryLink> temporary_links_;  ///< One link for each target of this round.
  std::string waits_for_;
  std::vector<NodeId> known_;  ///< The nodes that answered in the last round.
  /// The number of failed rounds, with which the backoff grows. hurry() resets it.
  unsigned rounds_ = 0;
  Instant begins_{};        ///< No target is asked before this time.
  bool is_asking_ = false;  ///< A round is under way.
  /// True if the next round is to begin without a backoff, because hurry() was called since this
  /// round began.
  bool must_ask_soon_ = false;
  net::Timer timer_;
  bool over_ = false;  ///< on_join or on_refuse was called.
};

}  // namespace duckduckgoose::node
