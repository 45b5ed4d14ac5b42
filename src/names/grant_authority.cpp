#include "names/grant_authority.hpp"

namespace duckduckgoose::names {

namespace {

/// The configuration that a quorum has acknowledged. Null: this node has no such configuration.
const Configuration* acknowledged_by_quorum(const Raft& raft) {
  const Configuration& config = raft.record().config;
  if (raft.configuration_is_in_force()) return &config;
  const Leader* const leader = raft.leader();
  if (leader == nullptr || !leader->change || !leader->change->undo_config) return nullptr;
  // Disabling one service must not delay the renewals of the others. Such a change affects neither
  // the voters nor the promise, so the previous configuration remains a safe basis.
  const Configuration& before = *leader->change->undo_config;
  return before.disabled != config.disabled ? &before : nullptr;
}

}  // namespace

std::optional<GrantAuthority> authority_of(const Raft& raft) {
  const Configuration* const config = acknowledged_by_quorum(raft);
  if (config == nullptr) return std::nullopt;
  return GrantAuthority{*raft.lease_end(),
                        config->promise,
                        config->stamp.version,
                        config->disabled,
                        raft.leader()->lease.confirmed_at(*config, raft.self().id),
                        config->members,
                        raft.links()};
}

}  // namespace duckduckgoose::names
