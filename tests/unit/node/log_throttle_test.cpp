#include "log/throttle.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

namespace duckduckgoose::node {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

constexpr Instant start{};

/// The number of lines suppressed before `message`, or nullopt if `message` is suppressed too.
std::optional<std::uint64_t> written(LogThrottle& repeats, const std::string& message,
                                     Instant now) {
  const auto due = repeats.admit("topic", {.message = message}, now);
  return due ? std::optional{due->suppressed} : std::nullopt;
}

TEST(LogThrottle, backs_off_exponentially_for_a_repeated_line) {
  LogThrottle repeats;
  std::vector<int> seconds;
  for (int second = 0; second <= 2400; ++second) {
    if (written(repeats, "the same", start + second * 1s)) seconds.push_back(second);
  }
  EXPECT_THAT(seconds, ElementsAre(0, 1, 3, 7, 15, 31, 63, 127, 255, 511, 1023, 1623, 2223));
  EXPECT_EQ(written(repeats, "the same", start + 2823s), 177U)
      << "expected the next line to report how many repeats were suppressed";
}

// Without the backoff, a link that flaps ten times a second would log a line every second
// indefinitely.
TEST(LogThrottle, backs_off_for_two_alternating_lines) {
  LogThrottle repeats;
  int lines = 0;
  for (int i = 0; i < 600; ++i) {
    const char* const message = i % 2 == 0 ? "linked" : "no link";
    if (written(repeats, message, start + i * 100ms)) ++lines;
  }
  EXPECT_LE(lines, 7) << "expected at most 7 lines in one minute";
}

TEST(LogThrottle, does_not_delay_a_new_message) {
  LogThrottle repeats;
  for (int second = 0; second <= 100; ++second) {
    static_cast<void>(written(repeats, "refused", start + second * 1s));
  }
  EXPECT_TRUE(written(repeats, "an old copy of the data", start + 101s));
}

// Each message contains a different number, so each one counts as new.
TEST(LogThrottle, limits_the_rate_even_if_every_line_differs) {
  LogThrottle repeats;
  int lines = 0;
  for (int second = 0; second < 600; ++second) {
    if (written(repeats, std::to_string(second), start + second * 1s)) ++lines;
  }
  EXPECT_LE(lines, 20) << "expected at most 20 lines in ten minutes";
}

// The log must not end with "no link" if the link has come back.
TEST(LogThrottle, writes_the_last_suppressed_line_after_a_delay) {
  LogThrottle repeats;
  EXPECT_EQ(written(repeats, "linked", start), 0U);
  EXPECT_EQ(written(repeats, "no link", start), 0U);
  EXPECT_FALSE(written(repeats, "linked", start + 100ms));
  EXPECT_FALSE(written(repeats, "no link", start + 200ms));
  EXPECT_EQ(repeats.wake_at(), std::nullopt)
      << "expected no delayed line, because the last suppressed line equals the last written one";
  EXPECT_FALSE(written(repeats, "linked", start + 300ms));
  ASSERT_EQ(repeats.wake_at(), start + 1s);
  EXPECT_TRUE(repeats.take_overdue(start + 999ms).empty());
  const auto late = repeats.take_overdue(start + 1s);
  ASSERT_EQ(late.size(), 1U);
  EXPECT_EQ(late.front().line.message, "linked");
  EXPECT_EQ(late.front().suppressed, 2U);
  EXPECT_EQ(repeats.wake_at(), std::nullopt);
}

TEST(LogThrottle, resets_the_backoff_after_a_quiet_period) {
  LogThrottle repeats;
  for (int second = 0; second <= 20; ++second) {
    static_cast<void>(written(repeats, "no link", start + second * 1s));
  }
  EXPECT_EQ(written(repeats, "no link", start + 140s), 0U);
  EXPECT_EQ(written(repeats, "no link", start + 141s), 0U)
      << "expected the line to be written, because the backoff is 1 s again";
  repeats.forget("topic");
  EXPECT_EQ(written(repeats, "no link", start + 141s), 0U);
}

}  // namespace
}  // namespace duckduckgoose::node
