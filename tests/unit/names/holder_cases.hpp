#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "names/runner_protocol.hpp"

namespace duckduckgoose::names {

using namespace std::chrono_literals;

inline constexpr Instant start{1h};
inline constexpr ClusterId its_cluster{9};
inline constexpr ClusterId other_cluster{10};

/// The holder's side of a lease on a name. Both the runner and the library implement these rules.
struct Holder {
  Holder() = default;
  Holder(const Holder&) = delete;
  Holder& operator=(const Holder&) = delete;
  virtual ~Holder() = default;
  virtual RunnerRequest request(Instant now) = 0;
  virtual void on_response(const RunnerResponse& told) = 0;
  virtual void stopped() = 0;
  virtual std::optional<Instant> until() = 0;
  virtual bool must_end() = 0;
};

/// The response to the holder's latest request, or to the one `back` requests before it.
struct Reply {
  int back = 0;
  std::uint64_t token = 0;  ///< 0: the response grants no token.
  Duration lasts = 2020ms;  ///< The holder uses 99/101 of this, minus 1 ms: 1979 ms (N2).
  ClusterId from = its_cluster;
  bool end = false;
};
/// The holder sends a request at the time `at` and receives `answers`. It must then hold the name
/// until `until`.
struct Step {
  Duration at{};
  std::vector<Reply> answers{};
  Duration until{};  ///< 0: it does not hold the name.
  bool must_end = false;
  bool stops = false;  ///< Its command has stopped before the request.
};
struct Case {
  const char* name;
  std::vector<Step> steps;
};

inline const std::vector<Case> cases{
    {"measures its lease from the time of the request",
     {{.at = 0ms, .answers = {{.token = 1}}, .until = 1979ms},
      {.at = 500ms, .answers = {{.token = 1}}, .until = 2479ms}}},
    {"accepts only the response to its latest request",
     {{.at = 0ms}, {.at = 1s, .answers = {{.back = 1, .token = 1}}}}},
    {"keeps its lease if a response grants no token",
     {{.at = 0ms, .answers = {{.token = 1}}, .until = 1979ms},
      {.at = 1s, .answers = {{}}, .until = 1979ms}}},
    {"never accepts a token twice (N7)",
     {{.at = 0ms, .answers = {{.token = 2}}, .until = 1979ms},
      {.at = 1s, .answers = {{.token = 2}, {.token = 1}}, .stops = true}}},
    // All nodes have lost their data, and the clock was wrong when they created a new cluster.
    {"accepts a lower token from another cluster",
     {{.at = 0ms, .answers = {{.token = 2}}, .until = 1979ms},
      {.at = 1s,
       .answers = {{.token = 1, .from = other_cluster}},
       .until = 2979ms,
       .stops = true}}},
    {"ends its turn even if the goose stops asking for a handover",
     {{.at = 0ms, .answers = {{.token = 1}}, .until = 1979ms},
      {.at = 100ms, .answers = {{.token = 1, .end = true}}, .until = 2079ms, .must_end = true},
      {.at = 200ms, .answers = {{.token = 1}}, .until = 2179ms, .must_end = true},
      {.at = 300ms, .answers = {{.token = 2}}, .until = 2279ms, .stops = true}}},
    {"does not revive a turn that had expired at the time of the request",
     {{.at = 0ms, .answers = {{.token = 1}}, .until = 1979ms},
      {.at = 1979ms, .answers = {{.token = 1}}, .until = 1979ms}}},
    {"never shortens its lease",
     {{.at = 0ms, .answers = {{.token = 1}}, .until = 1979ms},
      {.at = 100ms, .answers = {{.token = 1, .lasts = 1010ms}}, .until = 1979ms}}},
};

/// Runs one case. Also checks that each request reports the last turn and the remaining time.
inline void play(const Case& it, Holder& holder) {
  RunnerRequest expected;
  for (const Step& step : it.steps) {
    SCOPED_TRACE(std::string{it.name} + ", at " + std::to_string(step.at / 1ms) + " ms");
    if (step.stops) holder.stopped();
    const Instant now = start + step.at;
    const auto until = holder.until();
    ++expected.number;
    expected.is = until ? ClaimState::runs : ClaimState::waits;
    expected.left = until ? *until - now : Duration{0};
    EXPECT_EQ(holder.request(now), expected);
    for (const Reply& answer : step.answers) {
      RunnerResponse told{.number = expected.number - static_cast<std::uint64_t>(answer.back)};
      if (answer.token != 0) {
        told.token = Token{answer.token};
        told.lasts = answer.lasts;
        told.promise = 1s;
        told.cluster_id = answer.from;
        told.end = answer.end;
      }
      const bool had_turn = holder.until().has_value();
      holder.on_response(told);
      if (!had_turn && holder.until()) {
        expected.token = told.token;
        expected.cluster_id = told.cluster_id;
      }
    }
    EXPECT_EQ(holder.until(), step.until == 0s ? std::nullopt : std::optional{start + step.until});
    EXPECT_EQ(holder.must_end(), step.must_end);
  }
}

}  // namespace duckduckgoose::names
