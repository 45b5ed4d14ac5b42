#pragma once

#include <list>

#include "node/admin/admin_context.hpp"
#include "node/peers/temporary_link.hpp"

namespace duckduckgoose::node {

/// Removes and invites nodes at an operator's request. Runs on the goose.
class MembershipChanges {
 public:
  /// `me` provides the hello (the first frame of a link) for the nodes that this node invites.
  MembershipChanges(AdminContext& node, const ThisNode& me) : node_{node}, me_{me} {}

  void remove(const AdminRequest& request, OnResult on_result);  ///< DELETE /members/ID.
  void invite(const AdminRequest& request, OnResult on_result);  ///< POST /members.

  /// Destroys the links of finished invitations, and returns how many remain.
  [[nodiscard]] std::size_t prune_invitations();

  /// How long a removal waits for the voters that it needs, before the goose refuses it.
  [[nodiscard]] static constexpr Duration removal_timeout(Duration promise) {
    return std::min<Duration>(2 * promise, change_timeout);
  }

 private:
  [[nodiscard]] Result on_removal_timeout(NodeId id, const std::string& name);

  AdminContext& node_;
  Engine& engine_ = node_.engine;
  const ThisNode& me_;
  std::list<TemporaryLink> invitations_;  ///< One link to each node that is being invited.
};

}  // namespace duckduckgoose::node
