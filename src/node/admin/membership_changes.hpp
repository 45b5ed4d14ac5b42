#pragma once

#include <list>

#include "node/admin/admin_context.hpp"
#include "node/peers/temporary_link.hpp"

namespace duckduckgoose::node {

/// Removes nodes from the cluster and invites nodes to it, at an operator's request to the goose.
class MembershipChanges {
 public:
  /// `me` provides the hello (the first frame of a link) for the nodes that this node invites.
  MembershipChanges(AdminContext& node, const ThisNode& me) : node_{node}, me_{me} {}

  void remove(const AdminRequest& request, OnResult on_result);  ///< DELETE /members/ID.
  void invite(const AdminRequest& request, OnResult on_result);  ///< POST /members.

  /// Destroys the links of the invitations that are over, and returns the number of the others.
  [[nodiscard]] std::size_t prune_invitations();

  /// How long a removal may wait for the voters whose answers it needs. After this timeout the
  /// goose refuses the removal.
  [[nodiscard]] static constexpr Duration removal_timeout(Duration promise) {
    return std::min<Duration>(2 * promise, change_time);
  }

 private:
  [[nodiscard]] Result why_not_removed(NodeId id, const std::string& name);

  AdminContext& node_;
  Engine& engine_ = node_.engine;
  const ThisNode& me_;
  std::list<TemporaryLink> invitations_;  ///< One link to each node that is being invited.
};

}  // namespace duckduckgoose::node
