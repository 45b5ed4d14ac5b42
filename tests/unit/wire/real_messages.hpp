#pragma once

#include <vector>

#include "raft/message.hpp"

namespace duckduckgoose::wire {

/// Returns the messages that five real Raft cores (n1 to n5) exchange, in order. n1 to n3 bootstrap
/// a cluster, elect a leader and hand over. Then n4 becomes a voter, n5 is barred from voting, and
/// the leader loses its lease.
[[nodiscard]] std::vector<Message> real_messages();

}  // namespace duckduckgoose::wire
