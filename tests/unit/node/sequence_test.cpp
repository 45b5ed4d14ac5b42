#include "node/status/status_view.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::node::testing {
namespace {

TEST(StatusSequence, increments_when_the_status_changes_but_not_when_only_time_passes) {
  StatusSequence sequence;
  wire::Status status{.members = {{.connected = true, .heard_ms = 3}}, .since_ms = 10};
  const auto first = sequence.number_of(status);
  status.since_ms = 20;
  status.members.front().heard_ms = 13;
  EXPECT_EQ(sequence.number_of(status), first);
  status.members.front().connected = false;
  EXPECT_EQ(sequence.number_of(status), first + 1);
  status.healthy = false;
  EXPECT_EQ(sequence.number_of(status), first + 2);
  EXPECT_EQ(sequence.number_of(status), first + 2);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
