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

/// It speaks only in lines, so this also shows that both sides understand them.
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

TEST(Library, keeps_the_rules_of_a_holder) {
  for (const Case& it : cases) {
    OfLibrary holder;
    play(it, holder);
  }
}

// ---- Rules of the library alone.

constexpr std::int64_t ms = 1000;
constexpr const char* given =
    R"({"type":"answer","number":1,"token":7,"lasts_us":2020000,"promise_us":1000000,)"
    R"("cluster_id":"0000000000000009"})";

struct LibraryAlone : testing::Test {
  std::unique_ptr<rules, decltype(&rules_free)> its{rules_for("mail", 300 * ms), rules_free};
  std::array<char, 4096> line{};

  /// The last question said this about the name.
  bool said(const std::string& is) { return std::string{line.data()}.contains("\"" + is + "\""); }
  void request(std::int64_t now) { rules_ask(its.get(), now, line.data()); }
};

TEST_F(LibraryAlone, has_a_quarter_of_a_promise_to_end_its_work_if_no_node_answers) {
  request(0);
  rules_read(its.get(), 1 * ms, given, 0);
  EXPECT_EQ(rules_good_until(its.get()), (1979 - 250) * ms);
  EXPECT_EQ(rules_over_at(its.get()), 1979 * ms);
  rules_lapse(its.get(), 1729 * ms);
  EXPECT_EQ(rules_good_until(its.get()), 0) << "for ever";
  EXPECT_EQ(rules_over_at(its.get()), 1979 * ms);
  EXPECT_STREQ(rules_why(its.get()), "the lease was not renewed");
}

TEST_F(LibraryAlone, has_its_own_time_to_end_its_work_if_the_name_moves) {
  request(0);
  rules_read(its.get(), 1 * ms, given, 0);
  request(100 * ms);
  std::string end = given;
  end.replace(end.find("\"number\":1"), 10, "\"number\":2,\"end\":true");
  rules_read(its.get(), 101 * ms, end.c_str(), 0);
  EXPECT_EQ(rules_good_until(its.get()), 0);
  EXPECT_EQ(rules_over_at(its.get()), 401 * ms);
}

TEST_F(LibraryAlone, gives_a_turn_back_that_the_program_does_not_fetch) {
  request(0);
  rules_read(its.get(), 1 * ms, given, 1);
  rules_lapse(its.get(), 300 * ms);
  EXPECT_NE(rules_until(its.get()), 0);
  rules_lapse(its.get(), 301 * ms);
  EXPECT_EQ(rules_until(its.get()), 0);
  request(302 * ms);
  EXPECT_TRUE(said("over")) << line.data();
}

TEST_F(LibraryAlone, reads_lines_with_texts_and_keys_that_it_does_not_know) {
  request(0);
  const std::string more = R"({ "new" : {"token": 1, "list": ["}", "\"type\":", "\\"]}, "type" : )"
                           R"("answer" , "number" : 1 , "goose": "b:4001", "why": "\"\u001b b\\"})";
  rules_read(its.get(), 1 * ms, more.c_str(), 0);
  EXPECT_STREQ(rules_why(its.get()), "\"? b\\");
  EXPECT_EQ(rules_until(its.get()), 0);
  // A line that was cut anywhere gives no turn, and nothing is read beyond its end.
  for (std::size_t size = 0; size + 1 < std::string{given}.size(); ++size) {
    const std::string cut = std::string{given}.substr(0, size);
    rules_read(its.get(), 1 * ms, std::vector<char>(cut.c_str(), cut.c_str() + size + 1).data(), 0);
    if (rules_until(its.get()) != 0) {
      EXPECT_GT(size, std::string{given}.find("cluster_id"));
    }
  }
}

// The address sanitizer sees the fault.
TEST(Library, reads_nothing_beyond_a_hello_that_is_cut) {
  const std::string hello = R"({"type":"node","protocol":[1,1],"refused":"no \\ \u001b"})";
  for (std::size_t size = 0; size <= hello.size(); ++size) {
    const std::string cut = hello.substr(0, size);
    rules_hear(std::vector<char>(cut.c_str(), cut.c_str() + size + 1).data());
  }
}

}  // namespace
}  // namespace duckduckgoose::names
