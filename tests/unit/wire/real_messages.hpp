#pragma once

#include <vector>

#include "raft/message.hpp"

namespace duckduckgoose::wire {

/// The messages that five real Raft cores exchange, in order. Three voters bootstrap a cluster,
/// elect a leader and hand over. Then the fourth node becomes a voter, the fifth is barred from
/// voting, and the leader loses its lease.
[[nodiscard]] std::vector<Message> real_messages();

}  // namespace duckduckgoose::wire
