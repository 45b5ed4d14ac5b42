#include "wire/history.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

TEST(History, round_trips_in_the_documented_format) {
  const std::string json =
      R"({"cluster_id":"5b0e4c1d77aa9e20","tenures":[)"
      R"({"goose":{"id":"b1b2c3d4e5f60718","address":"localhost:4002"},"term":8,)"
      R"("token":1795478400124,"from":"2026-11-24T00:07:00.001Z","lasted_ms":5000,"gap_ms":3,)"
      R"("cause":"localhost:4001 handed over to localhost:4002","cause_code":"handover",)"
      R"("because":"kernel update","about":["gap_ms"]},)"
      R"({"goose":{"id":"9f3c1a7be204d856"},"term":7,"token":1795478400123,)"
      R"("from":"2026-11-23T21:14:09.510Z","until":"2026-11-24T00:06:59.998Z",)"
      R"("cause":"localhost:4001 founded the cluster","cause_code":"founded"}],)"
      R"("now":"2026-11-24T00:07:05.001Z"})";
  const auto history = parse_history(json);
  ASSERT_TRUE(history) << history.error().reason;
  ASSERT_EQ(history->tenures.size(), 2U);
  EXPECT_EQ(history->tenures[0].because, "kernel update");
  EXPECT_EQ(history->tenures[0].until, std::nullopt);
  EXPECT_TRUE(history->tenures[0].is_estimate("gap_ms"));
  EXPECT_FALSE(history->tenures[1].is_estimate("gap_ms"));
  EXPECT_EQ(history->tenures[1].token, Token{1795478400123});
  EXPECT_EQ(to_json(*history), json);
}

TEST(History, is_rejected_if_it_is_truncated_or_incomplete) {
  for (const std::string_view text : {"", "{", "{}", R"({"cluster_id":"0","tenures":[]})",
                                      R"({"cluster_id":"5b0e4c1d77aa9e20","tenures":[{}]})"}) {
    EXPECT_FALSE(parse_history(text)) << text;
  }
}

}  // namespace
}  // namespace duckduckgoose::wire
