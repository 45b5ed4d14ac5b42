#include "node/status/sequence.hpp"

#include <utility>

namespace duckduckgoose::node {

std::uint64_t StatusSequence::number_of(wire::Status state) {
  state.lease_ms.reset();
  state.lease_slack_ms.reset();
  state.since_ms.reset();
  state.was_goose_ms.reset();
  state.cause.clear();
  state.cause_parts.reset();
  if (state.goose) state.goose->heard_ms.reset();
  for (wire::MemberStatus& it : state.members) {
    it.heard_ms.reset();
    it.trouble.reset();
  }
  if (state != last_) ++number_;
  last_ = std::move(state);
  return number_;
}

}  // namespace duckduckgoose::node
