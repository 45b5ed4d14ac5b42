#include "rules.h"

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "../../unit/names/holder_cases.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::names {
namespace {

/// Drives the library through encoded messages, which also tests that both sides agree on the
/// format.
struct OfLibrary final : Holder {
  std::unique_ptr<rules, decltype(&rules_free)> its{rules_for("mail", 8'000'000), rules_free};
  RunnerRequest request(Instant now) override {
    std::array<char, 4096> line{};
    rules_ask(its.get(), now.time_since_epoch() / 1us, line.data());
    std::string text = line.data();
    EXPECT_TRUE(text.ends_with('\n'));
    text.pop_back();
    const auto read = wire::decode_runner_message(text);
    EXPECT_TRUE(read) << text;
    RunnerRequest ask = std::get<RunnerRequest>(read.value());
    EXPECT_EQ(ask.stop, ask.is == ClaimState::runs ? 8s : 0s);
    ask.stop = {};
    return ask;
  }
  void on_response(const RunnerResponse& told) override {
    rules_read(its.get(), start.time_since_epoch() / 1us, wire::encode_line(told).c_str(), 0);
  }
  void stopped() override { rules_stopped(its.get()); }
  std::optional<Instant> until() override {
    const auto until = rules_until(its.get());
    return until == 0 ? std::nullopt : std::optional{Instant{until * 1us}};
  }
  bool must_end() override { return until() && rules_good_until(its.get()) == 0; }
};

TEST(Library, follows_the_same_lease_rules_as_the_runner) {
  for (const Case& it : cases) {
    OfLibrary holder;
    play(it, holder);
  }
}

// ---- Behaviour specific to the library.

constexpr std::int64_t ms = 1000;
constexpr const char* given =
    R"({"type":"answer","number":1,"token":7,"lasts_us":2020000,"promise_us":1000000,)"
    R"("cluster_id":"0000000000000009"})";

struct LibraryAlone : testing::Test {
  std::unique_ptr<rules, decltype(&rules_free)> its{rules_for("mail", 300 * ms), rules_free};
  std::array<char, 4096> line{};

  /// Whether the library's last request reported the state `is`.
  bool said(const std::string& is) { return std::string{line.data()}.contains("\"" + is + "\""); }
  void request(std::int64_t now) { rules_ask(its.get(), now, line.data()); }
};

TEST_F(LibraryAlone, ends_a_turn_a_quarter_of_the_promise_before_its_lease_expires) {
  request(0);
  rules_read(its.get(), 1 * ms, given, 0);
  EXPECT_EQ(rules_good_until(its.get()), (1979 - 250) * ms);
  EXPECT_EQ(rules_over_at(its.get()), 1979 * ms);
  rules_lapse(its.get(), 1729 * ms);
  EXPECT_EQ(rules_good_until(its.get()), 0) << "expected the lapse to end the turn permanently";
  EXPECT_EQ(rules_over_at(its.get()), 1979 * ms);
  EXPECT_STREQ(rules_why(its.get()), "the lease was not renewed");
}

TEST_F(LibraryAlone, gives_the_program_its_configured_stop_time_on_a_handover) {
  request(0);
  rules_read(its.get(), 1 * ms, given, 0);
  request(100 * ms);
  std::string end = given;
  end.replace(end.find("\"number\":1"), 10, "\"number\":2,\"end\":true");
  rules_read(its.get(), 101 * ms, end.c_str(), 0);
  EXPECT_EQ(rules_good_until(its.get()), 0);
  EXPECT_EQ(rules_over_at(its.get()), 401 * ms);
}

TEST_F(LibraryAlone, gives_the_program_a_quarter_of_the_promise_if_its_turn_is_superseded) {
  request(0);
  rules_read(its.get(), 1 * ms, given, 0);
  request(100 * ms);
  rules_read(its.get(), 101 * ms, R"({"type":"answer","number":2})", 0);
  EXPECT_EQ(rules_over_at(its.get()), 1979 * ms);
  rules_read(its.get(), 101 * ms, R"({"type":"answer","number":2,"superseded":true})", 0);
  EXPECT_EQ(rules_good_until(its.get()), 0);
  EXPECT_EQ(rules_over_at(its.get()), 351 * ms);
}

TEST_F(LibraryAlone, releases_a_turn_that_the_program_does_not_accept_in_time) {
  request(0);
  rules_read(its.get(), 1 * ms, given, 1);
  rules_lapse(its.get(), 300 * ms);
  EXPECT_NE(rules_until(its.get()), 0);
  rules_lapse(its.get(), 301 * ms);
  EXPECT_EQ(rules_until(its.get()), 0);
  request(302 * ms);
  EXPECT_TRUE(said("over")) << line.data();
}

TEST_F(LibraryAlone, forgets_the_holder_when_a_reason_names_none) {
  request(0);
  rules_read(its.get(), 1 * ms, R"({"type":"answer","number":1,"goose":"b:4001","why":"b"})", 0);
  rules_read(its.get(), 2 * ms, R"({"type":"answer","number":1})", 0);
  EXPECT_STREQ(rules_goose(its.get()), "b:4001");
  rules_read(its.get(), 3 * ms, R"({"type":"answer","number":1,"why":"mail is disabled"})", 0);
  EXPECT_STREQ(rules_goose(its.get()), "");
}

TEST_F(LibraryAlone, handles_unknown_keys_escaped_strings_and_truncated_lines) {
  request(0);
  const std::string more = R"({ "new" : {"token": 1, "list": ["}", "\"type\":", "\\"]}, "type" : )"
                           R"("answer" , "number" : 1 , "goose": "b:4001", "why": "\"\u001b b\\"})";
  rules_read(its.get(), 1 * ms, more.c_str(), 0);
  EXPECT_STREQ(rules_why(its.get()), "\"? b\\");
  EXPECT_EQ(rules_until(its.get()), 0);
  // A line truncated before cluster_id grants no turn, and nothing is read past the end of a line.
  for (std::size_t size = 0; size + 1 < std::string{given}.size(); ++size) {
    const std::string cut = std::string{given}.substr(0, size);
    rules_read(its.get(), 1 * ms, std::vector<char>(cut.c_str(), cut.c_str() + size + 1).data(), 0);
    if (rules_until(its.get()) != 0) {
      EXPECT_GT(size, std::string{given}.find("cluster_id"));
    }
  }
}

/// A turn whose lease expires at 1,979 ms. The takeover delay is 20.2 s, of which N10 grants
/// 19,799 ms.
struct LibraryWithDelay : LibraryAlone {
  static constexpr std::int64_t expiry = 1979 * ms;
  static constexpr std::int64_t deadline = expiry + 19'799 * ms;

  void greet(bool delays) {
    rules_greet(its.get(), wire::encode_line(NodeHello{.delays = delays}).c_str());
  }
  void begin(bool delays = true, int hangs = 0) {
    rules_set_delay(its.get(), 20'200 * ms);
    greet(delays);
    request(0);
    rules_read(its.get(), 1 * ms, given, hangs);
  }
  template <class Message>
  Message sent() {
    const std::string text = line.data();
    return std::get<Message>(wire::decode_runner_message(text.substr(0, text.size() - 1)).value());
  }
  RunnerRequest ask(std::int64_t now) {
    rules_lapse(its.get(), now);
    request(now);
    return sent<RunnerRequest>();
  }
  void answer(std::int64_t now, RunnerResponse response) {
    response.number = ask(now).number;
    rules_read(its.get(), now, wire::encode_line(response).c_str(), 0);
  }
  void renew(std::int64_t now, bool end = false) {
    answer(now, {.token = Token{7}, .lasts = 2020ms, .cluster_id = ClusterId{9}, .end = end});
  }
};

TEST_F(LibraryWithDelay, announces_the_delay_only_if_it_has_one) {
  rules_hello(its.get(), line.data());
  EXPECT_FALSE(said("delay_us"));
  begin();
  rules_hello(its.get(), line.data());
  EXPECT_EQ(sent<RunnerHello>().delay, 20'200ms);
}

TEST_F(LibraryWithDelay, postpones_the_kill_but_not_the_end_of_the_turn) {
  begin();
  EXPECT_EQ(rules_good_until(its.get()), expiry - 250 * ms);
  EXPECT_EQ(rules_over_at(its.get()), deadline);
  rules_lapse(its.get(), expiry - 250 * ms);
  EXPECT_EQ(rules_good_until(its.get()), 0);
  EXPECT_EQ(rules_over_at(its.get()), deadline);
}

TEST_F(LibraryWithDelay, gains_no_time_from_a_pause_or_from_a_renewal_after_the_expiry) {
  begin();
  renew(10'000 * ms);
  EXPECT_EQ(rules_good_until(its.get()), 0);
  EXPECT_EQ(rules_over_at(its.get()), deadline);
}

TEST_F(LibraryWithDelay, blocks_the_name_from_the_expiry_until_the_stop) {
  begin();
  EXPECT_FALSE(ask(expiry - 1).blocks);
  for (const std::int64_t now : {expiry, deadline + 1}) {
    const RunnerRequest blocking = ask(now);
    EXPECT_TRUE(blocking.blocks);
    EXPECT_EQ(blocking.is, ClaimState::over);
    EXPECT_FALSE(blocking.token) << "expected no token, because it would confirm the stop";
    rules_lapse(its.get(), now);
    EXPECT_EQ(rules_ask_at(its.get()), now + 2000 * ms);
  }
  rules_stopped(its.get());
  const RunnerRequest stopped = ask(deadline + 2);
  EXPECT_FALSE(stopped.blocks);
  EXPECT_EQ(stopped.token, Token{7});
}

TEST_F(LibraryWithDelay, does_not_block_for_a_turn_that_the_program_never_accepted) {
  begin(true, 1);
  EXPECT_EQ(ask(expiry).is, ClaimState::waits);
}

TEST_F(LibraryWithDelay, stops_renewing_and_then_blocks_if_a_handover_outlasts_the_delay) {
  begin();
  EXPECT_EQ(ask(500 * ms).stop, 20'200ms);
  for (std::int64_t second = 1; second <= 21; ++second) renew(second * 1000 * ms, true);
  EXPECT_EQ(rules_over_at(its.get()), 21'200 * ms);
  rules_lapse(its.get(), 21'200 * ms);
  EXPECT_EQ(rules_ask_at(its.get()), rules_until(its.get()));
  EXPECT_TRUE(ask(rules_ask_at(its.get())).blocks);
}

TEST_F(LibraryWithDelay, keeps_a_stop_time_that_is_longer_than_the_delay) {
  rules_set_delay(its.get(), 100 * ms);
  renew(0);
  EXPECT_EQ(ask(1 * ms).stop, 300ms);
}

TEST_F(LibraryWithDelay, loses_the_extra_time_if_it_is_superseded_during_its_lease) {
  begin();
  answer(100 * ms, {.superseded = true});
  EXPECT_EQ(rules_over_at(its.get()), 350 * ms);
}

TEST_F(LibraryWithDelay, loses_the_extra_time_if_it_is_superseded_during_the_delay) {
  begin();
  answer(5000 * ms, {.superseded = true});
  answer(5100 * ms, {.superseded = true});
  EXPECT_EQ(rules_over_at(its.get()), 5250 * ms);
  EXPECT_STREQ(rules_why(its.get()), "another machine has already taken over");
}

TEST_F(LibraryWithDelay, gets_no_extra_time_in_a_turn_granted_by_a_node_without_delays) {
  begin(false);
  greet(true);
  EXPECT_EQ(rules_over_at(its.get()), expiry);
  EXPECT_FALSE(ask(expiry).blocks);
}

TEST_F(LibraryWithDelay, keeps_the_extra_time_only_if_a_restarted_node_supports_delays) {
  begin();
  greet(true);
  EXPECT_EQ(rules_over_at(its.get()), deadline);
  greet(false);
  EXPECT_EQ(rules_over_at(its.get()), expiry);
}

// Relies on AddressSanitizer to detect an out-of-bounds read.
TEST(Library, does_not_read_past_the_end_of_a_truncated_hello) {
  const std::string hello = R"({"type":"node","protocol":[1,1],"refused":"no \\ \u001b"})";
  for (std::size_t size = 0; size <= hello.size(); ++size) {
    const std::string cut = hello.substr(0, size);
    rules_hear(std::vector<char>(cut.c_str(), cut.c_str() + size + 1).data());
  }
}

}  // namespace
}  // namespace duckduckgoose::names
