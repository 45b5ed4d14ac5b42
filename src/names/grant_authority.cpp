#include "names/grant_authority.hpp"

namespace duckduckgoose::names {

std::optional<GrantAuthority> authority_of(const Raft& raft) {
  if (!raft.configuration_is_in_force()) return std::nullopt;
  const Configuration& config = raft.record().config;
  return GrantAuthority{*raft.lease_end(), config.promise, config.stamp.version};
}

}  // namespace duckduckgoose::names
