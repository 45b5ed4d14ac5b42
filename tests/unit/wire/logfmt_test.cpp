#include "wire/logfmt.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

std::string field(std::string_view value) {
  std::string line;
  append_field(line, "key", value);
  return line;
}

TEST(Logfmt, plain_values_are_not_quoted) {
  EXPECT_EQ(field("localhost:4001"), "key=localhost:4001");
  EXPECT_EQ(field("-1.5"), "key=-1.5");
}

TEST(Logfmt, empty_values_and_values_with_special_characters_are_quoted) {
  EXPECT_EQ(field(""), R"(key="")");
  EXPECT_EQ(field("two words"), R"(key="two words")");
  EXPECT_EQ(field("a=b"), R"(key="a=b")");
  EXPECT_EQ(field(R"(say "hi")"), R"(key="say \"hi\"")");
  EXPECT_EQ(field(R"(a\b)"), R"(key="a\\b")");
  EXPECT_EQ(field("g\xc3\xa4nse"), "key=\"g\xc3\xa4nse\"");
}

TEST(Logfmt, values_cannot_inject_newlines_or_control_characters) {
  EXPECT_EQ(field("a\nlevel=error"), R"(key="a\nlevel=error")");
  EXPECT_EQ(field("a\r\x1b[2J\x7f"), R"(key="a??[2J?")");
}

TEST(JsonFields, are_always_valid_json) {
  std::string line;
  append_json_field(line, "a", "say \"hi\"\n\\");
  append_json_field(line, "b", "M\xfcnster");  // Windows-1252, not valid UTF-8
  EXPECT_EQ(line, R"("a":"say \"hi\"\n\\","b":"M)"
                  "\ufffd"
                  R"(nster")");
}

TEST(Logfmt, fields_are_separated_by_a_space) {
  std::string line;
  append_field(line, "a", "1");
  append_field(line, "b", "2");
  EXPECT_EQ(line, "a=1 b=2");
}

}  // namespace
}  // namespace duckduckgoose::wire
