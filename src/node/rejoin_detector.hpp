#pragma once

#include <optional>
#include <string>
#include <variant>

#include "base/process_exit.hpp"
#include "membership/address_book.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "wire/frame.hpp"

namespace duckduckgoose::node {

/// Ends a NodeInstance because the other nodes no longer accept this node's ID. If `in_cluster` is
/// true, the node rejoins the same cluster under a new ID. Otherwise that cluster is defunct too,
/// and the node looks for a cluster as it did on its first start.
struct NewId {
  bool in_cluster = true;
  std::string why;  ///< For the log.
};
/// Why a NodeInstance ends, other than by a request to stop the node. A ProcessExit means that the
/// process must exit.
using InstanceEnd = std::variant<ProcessExit, NewId>;

/// Detects when this node cannot keep its current ID and must rejoin under a new one.
class RejoinDetector {
 public:
  RejoinDetector(const Context& context, const Engine& engine,
                 membership::AddressBook& address_book)
      : context_{context}, engine_{engine}, address_book_{address_book} {}

  /// True if the goose has automatically removed this node for being unreachable too long.
  [[nodiscard]] bool is_replaced() const {
    return engine_.config().removed_by(engine_.id()) == RemovedBy::upkeep;
  }

  /// True if the message is from a goose with a lower term than this node's. Call this before
  /// passing the message to the core.
  [[nodiscard]] bool is_from_stale_goose(const Message& message) const;
  /// Call this after a message for which is_from_stale_goose() was true. `stamp` is the message's
  /// configuration version. Returns a NewId once such messages have been arriving for three
  /// promises, because this node can never follow that goose.
  [[nodiscard]] std::optional<InstanceEnd> on_stale_goose(ConfigVersion stamp);
  void on_goose_change() { stale_goose_.reset(); }

  /// Returns a NewId if the cluster can never elect a goose again. Call this when a node has
  /// responded at a voter's address.
  [[nodiscard]] std::optional<InstanceEnd> check_cluster_defunct();

  /// Call this when the node at address `who` belongs to another cluster with the same name. If
  /// that node was a voter in this cluster, `duckduckgoose recover` might have created a new
  /// cluster from it, and this instance must end to prevent split brain. Returns the reason to end,
  /// if any.
  [[nodiscard]] std::optional<InstanceEnd> on_foreign_cluster(const std::string& who,
                                                              const wire::Hello& theirs) const;

 private:
  /// When this node first and last heard from a goose with a lower term than its own. An observer
  /// can never follow such a goose, because the goose adopts a higher term only from a voter.
  struct StaleGoose {
    Instant first;
    Instant last;
  };

  const Context& context_;
  const Engine& engine_;
  membership::AddressBook& address_book_;
  std::optional<StaleGoose> stale_goose_;
};

}  // namespace duckduckgoose::node
