#pragma once

#include <optional>
#include <string>
#include <variant>

#include "base/process_exit.hpp"
#include "membership/address_book.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "wire/frame.hpp"

/// Finds out when a node has to join its cluster again, under a new id.
namespace duckduckgoose::node {

/// A reason to end a NodeInstance: the other nodes do not accept the id of this node any more, so
/// it needs a new one. If `in_cluster` is true, the node joins the same cluster again. If false,
/// that cluster cannot go on either, and the node looks for a cluster as at its first start.
struct NewId {
  bool in_cluster = true;
  std::string why;  ///< The reason, in words for the log.
};
/// The reason why a NodeInstance ends before its node is stopped. With a ProcessExit the process
/// must end.
using InstanceEnd = std::variant<ProcessExit, NewId>;

/// Finds out whether this node can stay in its cluster under its present id. If not, the node joins
/// again under a new id.
class Rejoining {
 public:
  Rejoining(const Context& context, const Engine& engine, membership::AddressBook& address_book)
      : context_{context}, engine_{engine}, address_book_{address_book} {}

  /// True if the goose has removed this node by itself, because the node was silent for long.
  [[nodiscard]] bool is_replaced() const {
    return engine_.config().removed_by(engine_.id()) == RemovedBy::upkeep;
  }

  /// True if the message comes from a goose whose term is lower than that of this node. To be
  /// called before the core gets the message.
  [[nodiscard]] bool is_from_goose_behind(const Message& message) const;
  /// To be called after a message for which is_from_goose_behind() was true. `stamp` is the version
  /// of the configuration in that message. Returns a NewId if such messages have been coming for
  /// three times the length of a promise, because this node can never follow that goose.
  [[nodiscard]] std::optional<InstanceEnd> on_goose_behind(ConfigVersion stamp);
  void goose_changed() { goose_behind_.reset(); }

  /// Returns a NewId if the cluster can never have a goose again. To be called when a node has
  /// answered at the address of a voter.
  [[nodiscard]] std::optional<InstanceEnd> if_cluster_ended();

  /// To be called when the node at the address `who` is in another cluster of the same name. If
  /// that node was a voter of this cluster, `duckduckgoose recover` may have made a new cluster
  /// from it. Then this instance must end, or there could be two geese. Returns the reason to end,
  /// or none.
  [[nodiscard]] std::optional<InstanceEnd> met_foreign(const std::string& who,
                                                       const wire::Hello& theirs) const;

 private:
  /// The first and the last time at which this node has heard a goose whose term is lower than its
  /// own. An observer can never follow such a goose, because the goose adopts a higher term only
  /// from a voter.
  struct GooseBehind {
    Instant first;
    Instant last;
  };

  const Context& context_;
  const Engine& engine_;
  membership::AddressBook& address_book_;
  std::optional<GooseBehind> goose_behind_;
};

}  // namespace duckduckgoose::node
