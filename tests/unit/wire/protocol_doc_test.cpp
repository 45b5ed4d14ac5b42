#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "examples.hpp"
#include "wire/frame.hpp"
#include "wire/limits.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::wire {
namespace {

std::string page() {
  std::ifstream file(std::string{DDG_DOCS} + "/protocol.md");
  return {std::istreambuf_iterator<char>(file), {}};
}

/// Returns the fenced code blocks in `text` that start with `opening`. Each JSON block is one
/// frame.
std::vector<std::string> examples_of(const std::string& text,
                                     std::string_view opening = "```json\n") {
  constexpr std::string_view closing = "```";
  std::vector<std::string> blocks;
  for (auto at = text.find(opening); at != std::string::npos; at = text.find(opening, at)) {
    at += opening.size();
    const auto end = text.find(closing, at);
    blocks.push_back(text.substr(at, end - at));
    at = end;
  }
  return blocks;
}

/// The same JSON without the white space between its tokens.
std::string compact(const std::string& json) {
  std::string out;
  bool in_string = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (c == '"') in_string = !in_string;
    if (in_string || (c != ' ' && c != '\n')) out += c;
    if (in_string && c == '\\') out += json[++i];
  }
  return out;
}

std::string encoded(const WireMessage& unbound) {
  return encode(to_message(unbound, a_to_b), unbound.name_payload);
}

template <class F>
std::string encoded(const F& frame) {
  return encode(frame);
}

std::string encoded(const UnknownFrame& /*unknown*/) { return "a frame that is not known"; }

std::string type_of_frame(const std::string& json) {
  const auto begin = json.find(':') + 2;
  return json.substr(begin, json.find('"', begin) - begin);
}

TEST(ProtocolPage, shows_every_frame_type_exactly_as_it_is_encoded) {
  std::set<std::string> shown;
  for (const std::string& example : examples_of(page())) {
    const auto frame = decode_frame(example);
    ASSERT_TRUE(frame) << frame.error().reason << "\n" << example;
    EXPECT_EQ(std::visit([](const auto& it) { return encoded(it); }, *frame), compact(example));
    shown.insert(type_of_frame(compact(example)));
  }
  std::set<std::string> known;
  for (const std::string& frame : example_frames()) known.insert(type_of_frame(frame));
  EXPECT_EQ(shown, known);
}

std::string rewritten(const std::string& line) {
  const auto encoded = [](const auto& it) -> std::string {
    if constexpr (requires { encode_line(it); }) return encode_line(it);
    return {};
  };
  const auto of_runner = decode_runner_message(line);
  const auto of_node = decode_node_message(line);
  EXPECT_TRUE(of_runner && of_node) << line;
  if (!of_runner || !of_node) return {};
  return std::visit(encoded, *of_runner) + std::visit(encoded, *of_node);
}

TEST(ProtocolPage, shows_every_message_type_between_a_runner_and_its_node) {
  std::set<std::string> shown;
  for (const std::string& example : examples_of(page(), "```jsonl\n")) {
    std::istringstream lines{example};
    for (std::string line; std::getline(lines, line);) {
      EXPECT_EQ(rewritten(line), line + "\n");
      shown.insert(type_of_frame(line));
    }
  }
  EXPECT_EQ(shown, (std::set<std::string>{"answer", "ask", "call", "held", "hold", "job", "node",
                                          "notice", "report", "run", "runner"}));
}

TEST(ProtocolPage, mentions_every_enum_value_that_is_sent) {
  const std::string text = page();
  for (const std::string& frame : example_frames()) {
    for (const std::string_view key :
         {"code", "release", "reason", "refused", "ballot", "refusal", "is"}) {
      const std::string opening = "\"" + std::string{key} + "\":\"";
      const auto at = frame.find(opening);
      if (at == std::string::npos) continue;
      const auto begin = at + opening.size();
      const std::string word = frame.substr(begin, frame.find('"', begin) - begin);
      EXPECT_NE(text.find("`" + word + "`"), std::string::npos) << word;
    }
  }
}

TEST(ProtocolPage, states_the_same_limits_as_the_code) {
  const std::string text = page();
  const auto is_told = [&](std::string_view name, std::uint64_t value) {
    return text.find("| `" + std::string{name} + "` | " + std::to_string(value) + " |") !=
           std::string::npos;
  };
  EXPECT_TRUE(is_told("frame_bytes_max", frame_bytes_max));
  EXPECT_TRUE(is_told("depth_max", depth_max));
  EXPECT_TRUE(is_told("integer_max", integer_max));
  EXPECT_TRUE(is_told("body_bytes_max", body_bytes_max));
  EXPECT_TRUE(is_told("target_bytes_max", target_bytes_max));
  EXPECT_TRUE(is_told("type_bytes_max", type_bytes_max));
  EXPECT_TRUE(is_told("cluster_name_bytes_max", cluster_name_bytes_max));
  EXPECT_TRUE(is_told("version_bytes_max", version_bytes_max));
  EXPECT_TRUE(is_told("feature_bytes_max", feature_bytes_max));
  EXPECT_TRUE(is_told("features_max", features_max));
  EXPECT_TRUE(is_told("host_bytes_max", host_bytes_max));
  EXPECT_TRUE(is_told("members_max", Configuration::members_max));
  EXPECT_TRUE(is_told("removed_max", Configuration::removed_max));
  EXPECT_TRUE(is_told("term_jump_max", term_jump_max));
  EXPECT_TRUE(is_told("name_bytes_max", names::name_bytes_max));
  EXPECT_TRUE(is_told("names_max", names::names_max));
}

}  // namespace
}  // namespace duckduckgoose::wire
