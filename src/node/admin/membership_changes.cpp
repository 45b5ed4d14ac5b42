#include "node/admin/membership_changes.hpp"

#include <memory>
#include <utility>

#include "wire/ids.hpp"

namespace duckduckgoose::node {

void MembershipChanges::remove(const AdminRequest& request, OnResult on_result) {
  const std::string id_text = request.target.substr(wire::members_path.size());
  const auto id = wire::parse_node_id(id_text);
  if (!id) return on_result(unknown_node(id.error().reason));
  const std::string name = node_.names.name_of(*id);
  const auto removed_by = engine_.config().removed_by(*id);
  if (removed_by && !engine_.raft().leader()->change) {
    return on_result(applied(removed_by == RemovedBy::operator_
                                 ? name + " has already been removed."
                                 : name + " was already removed automatically because it was "
                                          "unreachable or had lost its data. If it comes back, it "
                                          "will join as a new node, which you can then remove."));
  }
  const auto leader_view = engine_.leader_view();
  if (!leader_view) return on_result(not_goose());
  const auto why_not = membership::why_not_remove(engine_.config(), *leader_view, *id);
  if (why_not == Outcome::last_leader) {
    return on_result(conflict(
        "last_leader", name + " is the last voter that can be the goose; add another node first."));
  }
  // For one promise after its election, a new goose might not be connected to every node yet. If
  // the node is unknown during that time, retry before refusing.
  const Instant now = net::Loop::now();
  if (why_not && now < engine_.raft().leader()->since + engine_.config().promise) {
    auto again = [this, request, on_result = std::move(on_result)]() mutable {
      if (engine_.raft().leader() == nullptr) return on_result(not_goose());
      remove(request, std::move(on_result));
    };
    return node_.pending.run_at(now + retry_interval, std::move(again));
  }
  if (why_not) return on_result(unknown_node("No node in the cluster has the ID " + id_text + "."));
  if (!engine_.remove(*id)) {
    return on_result(conflict("change_in_flight", "Too many removals are in progress; try again."));
  }
  const auto outcome = [this, id = *id, name]() -> std::optional<Result> {
    const Leader* const leader = engine_.raft().leader();
    if (leader == nullptr) return goose_was_lost();
    if (leader->change || !engine_.config().removed_by(id)) return std::nullopt;
    return applied(name + " has been removed.");
  };
  node_.pending.wait({.outcome = outcome,
                      .on_timeout = [this, id = *id, name] { return on_removal_timeout(id, name); },
                      .on_result = std::move(on_result),
                      .timeout = removal_timeout(engine_.config().promise)});
}

/// The response to a removal that has timed out, possibly because a required voter is down.
Result MembershipChanges::on_removal_timeout(NodeId id, const std::string& name) {
  const auto leader_view = engine_.leader_view();
  const bool is_stuck = leader_view && !leader_view->in_flight &&
                        !membership::handover_due(engine_.config(), *leader_view) &&
                        !membership::reconcile(engine_.config(), *leader_view);
  if (!is_stuck) return accepted(name + " is being removed.");
  engine_.cancel_removal(id);
  std::vector<NodeId> silent;
  for (const auto& it : leader_view->peers) {
    if (it.is_voter && !membership::is_responsive(it, engine_.config().promise)) {
      silent.push_back(it.member.id);
    }
  }
  return conflict("voters_silent", name +
                                       " cannot be removed now: " + node_.describe_silent(silent) +
                                       ", so the cluster would lose its quorum.");
}

void MembershipChanges::invite(const AdminRequest& request, OnResult on_result) {
  const auto wanted = wire::parse_request<wire::InviteRequest>(request.body);
  if (!wanted) return on_result(invalid_request(wanted.error().reason));
  const std::string& address = wanted->address;
  // The first callback to run sends the response. The link is kept until the next request, because
  // its own callbacks must not destroy it.
  const auto answer = std::make_shared<OnResult>(std::move(on_result));
  const auto reply = [answer](Result result) {
    if (*answer) std::exchange(*answer, nullptr)(std::move(result));
  };
  const auto on_hello = [this, address, answer, reply](TemporaryLink& link,
                                                       const wire::Hello& theirs) {
    const NodeId id = theirs.incarnation.id;
    const HelloDecision greeting = greet(me_.hello(), theirs, link.is_remote());
    const std::string name = engine_.record().cluster.name;
    if (const auto* refused = std::get_if<RefusePeer>(&greeting)) {
      reply(conflict("other_cluster", address + " cannot be invited: " + refused->to_log + "."));
    } else if (engine_.config().removed_by(id) == RemovedBy::operator_) {
      reply(conflict("removed", address + " (ID " + wire::to_text(id) +
                                    ") was removed from the cluster; run `duckduckgoose reset` "
                                    "on that machine so that it can join as a new node."));
    } else if (!std::holds_alternative<WelcomePeer>(greeting)) {
      reply(applied(address + " is already in the cluster with ID " + wire::to_text(id) + "."));
    } else if (theirs.cluster != name) {
      reply(conflict("other_cluster", address + " is configured to join cluster \"" +
                                          theirs.cluster + "\", but this cluster is named \"" +
                                          name + "\"."));
    } else {
      link.send(wire::encode(wire::Invite{node_.context.address}));
      const auto outcome = [this, address, id]() -> std::optional<Result> {
        if (!node_.peers.has(id)) return std::nullopt;
        return applied(address + " has joined with ID " + wire::to_text(id) + ".");
      };
      const auto on_timeout = [address] {
        return accepted(address + " was invited but has not joined yet.");
      };
      node_.pending.wait({.outcome = outcome,
                          .on_timeout = on_timeout,
                          .on_result = std::exchange(*answer, nullptr)});
    }
    link.finish();
  };
  const auto on_failed = [address, reply](const std::string& why) {
    reply(conflict("unreachable", address + " cannot be invited: " + why + "."));
  };
  invitations_.emplace_back(
      node_.context.loop, address, node_.context.keyring.dial_options(), me_.hello(),
      node_.peers.counts(), change_timeout / 2,
      TemporaryLink::Listener{on_hello, [](TemporaryLink&, const wire::Frame&) {}, on_failed});
}

std::size_t MembershipChanges::prune_invitations() {
  invitations_.remove_if([](const TemporaryLink& it) { return it.is_over(); });
  return invitations_.size();
}

}  // namespace duckduckgoose::node
