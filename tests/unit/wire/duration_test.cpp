#include "wire/duration.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

using namespace std::chrono_literals;

std::string duration_refusal(std::string_view text) {
  const auto duration = parse_duration(text);
  return duration ? "accepted" : duration.error().reason;
}

TEST(Durations, are_a_number_with_its_unit) {
  EXPECT_EQ(parse_duration("250ms"), Duration{250ms});
  EXPECT_EQ(parse_duration("2s"), Duration{2s});
  EXPECT_EQ(parse_duration("5m"), Duration{5min});
  EXPECT_EQ(parse_duration("1h"), Duration{1h});
  EXPECT_EQ(parse_duration("1500us"), Duration{1500us});
  EXPECT_EQ(parse_duration("0s"), Duration{0});
  EXPECT_EQ(parse_duration("8784h"), duration_max);
}

TEST(Durations, accept_a_decimal_point_a_space_and_uppercase_units) {
  EXPECT_EQ(parse_duration("1.5s"), Duration{1500ms});
  EXPECT_EQ(parse_duration("0.05 S"), Duration{50ms});
  EXPECT_EQ(parse_duration("1.25h"), Duration{75min});
  EXPECT_EQ(parse_duration("1.0000005 s").error().reason,
            "invalid duration \"1.0000005 s\": must be a whole number of microseconds");
  EXPECT_EQ(parse_duration("2.0005us").error().reason,
            "invalid duration \"2.0005us\": must be a whole number of microseconds");
  EXPECT_EQ(parse_duration("2.000us"), Duration{2us});
  EXPECT_EQ(parse_duration("5 min"), Duration{5min});
  EXPECT_EQ(parse_duration("2sec"), Duration{2s});
}

TEST(Durations, round_trip_through_text) {
  for (const Duration duration : {Duration{0}, Duration{1us}, Duration{1001us}, Duration{50ms},
                                  Duration{1s}, Duration{90s}, Duration{2h}}) {
    EXPECT_EQ(parse_duration(to_text(duration)), duration) << to_text(duration);
  }
}

TEST(Durations, reject_a_number_without_a_unit) {
  EXPECT_EQ(duration_refusal("250"),
            "invalid duration \"250\": expected a number with a unit, such as 250ms, 2s, 5m or 1h");
  EXPECT_EQ(duration_refusal("0"),
            "invalid duration \"0\": expected a number with a unit, such as 250ms, 2s, 5m or 1h");
}

TEST(Durations, accept_spelled_out_units_and_days) {
  EXPECT_EQ(parse_duration("1 second"), 1s);
  EXPECT_EQ(parse_duration("2Minutes"), 2min);
  EXPECT_EQ(parse_duration("500 milliseconds"), 500ms);
  EXPECT_EQ(parse_duration("2d"), 48h);
  EXPECT_EQ(parse_duration("1 day"), 24h);
}

TEST(Durations, reject_malformed_numbers_and_unknown_units) {
  const std::string no_number = ": expected a non-negative number with a unit, such as 250ms or 2s";
  for (const std::string text : {"", "ms", "-2s", "-0s", " 2s", "+2s", "s2", ".5s"}) {
    EXPECT_EQ(duration_refusal(text), "invalid duration \"" + text + "\"" + no_number);
  }
  EXPECT_EQ(duration_refusal("2x"),
            "invalid duration \"2x\": unknown unit \"x\"; expected a single number followed by us, "
            "ms, s, m, h or d, such as 1.5s");
  for (const std::string_view text : {"1,5s", "1.5.s", "2s ", "2ss", "1e3ms", "2w", "2s2ms"}) {
    EXPECT_NE(duration_refusal(text).find("unknown unit"), std::string::npos)
        << duration_refusal(text);
  }
}

TEST(Durations, reject_values_above_the_maximum) {
  for (const std::string text : {"8785h", "8784.1h", "9223372036854775807h",
                                 "9223372036854775808us", "99999999999999999999999ms"}) {
    EXPECT_EQ(duration_refusal(text), "invalid duration \"" + text + "\": the maximum is 366 days");
  }
}

TEST(Durations, are_rounded_down_for_display) {
  EXPECT_EQ(format_duration(999us), "0 ms");
  EXPECT_EQ(format_duration(740ms), "740 ms");
  EXPECT_EQ(format_duration(999ms), "999 ms");
  EXPECT_EQ(format_duration(1s), "1.0 s");
  EXPECT_EQ(format_duration(9999ms), "9.9 s");
  EXPECT_EQ(format_duration(48211ms), "48 s");
  EXPECT_EQ(format_duration(119s), "119 s");
  EXPECT_EQ(format_duration(2min), "2 min");
  EXPECT_EQ(format_duration(119min), "119 min");
  EXPECT_EQ(format_duration(47h), "47 h");
  EXPECT_EQ(format_duration(48h), "2 d");
}

TEST(Times, are_rfc_3339_with_milliseconds) {
  EXPECT_EQ(to_text(WallTime{0ms}), "1970-01-01T00:00:00.000Z");
  EXPECT_EQ(to_text(WallTime{1795478771123ms}), "2026-11-24T00:06:11.123Z");
  EXPECT_EQ(to_text(WallTime{951782400001ms}), "2000-02-29T00:00:00.001Z");
}

TEST(Times, round_trip_through_text) {
  for (const auto time : {0ms, 1ms, 951782400001ms, 1795478771123ms, 253402300799999ms}) {
    EXPECT_EQ(parse_time(to_text(WallTime{time})), WallTime{time}) << to_text(WallTime{time});
  }
}

TEST(Times, reject_other_formats_and_invalid_dates) {
  for (const std::string_view text :
       {"", "2026-11-24T00:06:11Z", "2026-11-24 00:06:11.123Z", "2026-11-24T00:06:11.123z",
        "2026-13-24T00:06:11.123Z", "2026-02-29T00:06:11.123Z", "2026-11-24T24:06:11.123Z",
        "2026-11-24T00:60:11.123Z", "2026-11-24T00:06:60.123Z", "1969-11-24T00:06:11.123Z",
        "2026-11-24T00:06:11.12aZ", "+026-11-24T00:06:11.123Z"}) {
    ASSERT_FALSE(parse_time(text)) << text;
    EXPECT_EQ(parse_time(text).error().reason,
              "invalid timestamp \"" + std::string{text} +
                  "\": expected the format 2026-11-24T00:06:11.123Z");
  }
}

}  // namespace
}  // namespace duckduckgoose::wire
