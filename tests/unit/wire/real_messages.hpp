#pragma once

#include <vector>

#include "raft/message.hpp"

namespace duckduckgoose::wire {

/// The messages that five real cores send each other, in order: three voters found a cluster, elect
/// a leader and hand over. The fourth node becomes a voter, the fifth is refused, and a leader is
/// lost.
[[nodiscard]] std::vector<Message> real_messages();

}  // namespace duckduckgoose::wire
