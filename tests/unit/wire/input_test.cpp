#include "wire/input.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(Files, lose_only_the_byte_order_mark_of_utf8) {
  EXPECT_EQ(without_bom("a\r\nb"), "a\r\nb");
  EXPECT_EQ(without_bom("\ufeffz\ufeff"), "z\ufeff");
}

TEST(Files, are_recognised_as_utf16_with_or_without_a_byte_order_mark) {
  for (const std::string& text : {"\xff\xfez\0"s, "\xfe\xff\0z"s, "z\0y\0"s, "\0z\0y"s})
    EXPECT_EQ(encoding_of(text), Encoding::utf16);
  for (const std::string& text : {""s, "z"s, "zy\0"s, "\0\0\0\0"s})
    EXPECT_EQ(encoding_of(text), Encoding::utf8);
}

TEST(Values, are_stripped_of_quotes_whitespace_and_copy_paste_artifacts) {
  for (const char* typed :
       {"a:1", " a:1 ", "\ta:1\r\n", "\"a:1\"", "'a:1'", "`a:1`", "\" 'a:1' \"", "\u201ca:1\u201d",
        "\u201ea:1\u201c", "\u2018a:1\u2019", "\u00aba:1\u00bb", "\u00a0a:1\u202f",
        "\ufeff"
        "a:1",
        "a\u200b:1"}) {
    EXPECT_EQ(normalize(typed), "a:1") << typed;
  }
  EXPECT_EQ(normalize("db\u20111\u22122\u20133"), "db-1-2-3");
  EXPECT_EQ(normalize("\uff41\uff1a\uff14\uff10"), "a:40")
      << "expected full-width characters (East Asian keyboards) to be converted to ASCII";
  EXPECT_EQ(normalize("\U0001f4ab \xa0\x93"), "\U0001f4ab \xa0\x93")
      << "expected no single byte to be mistaken for a character";
  EXPECT_EQ(normalize("\"\""), "");
  EXPECT_EQ(normalize(""), "");
}

TEST(Values, keep_unmatched_quotes_inner_spaces_and_non_ascii_text) {
  for (const char* typed :
       {"\"a:1", "a:1'", "\"a\" or \"b\"", "a b", "\"", "g\u00e4nse", "\U0001f986"}) {
    EXPECT_EQ(normalize(typed), typed);
  }
}

TEST(Lists, accept_commas_whitespace_quotes_and_brackets) {
  for (const char* typed :
       {"a:1,b:2", "a:1, b:2", " a:1 ,\tb:2 ", "a:1,b:2,", ",a:1,,b:2", "a:1 b:2", "a:1\n  b:2\r\n",
        "\"a:1,b:2\"", "'a:1','b:2'", "['a:1', 'b:2']", R"(["a:1","b:2"])", "[a:1 b:2]"}) {
    EXPECT_THAT(split_list(typed), ElementsAre("a:1", "b:2")) << typed;
  }
  EXPECT_THAT(split_list("[::1]:1,[::2]"), ElementsAre("[::1]:1", "[::2]"));
  EXPECT_THAT(split_list("[[::1]:1, [::2]:2]"), ElementsAre("[::1]:1", "[::2]:2"));
  for (const char* typed : {"", " ", ",", "[]", "\"\""}) EXPECT_THAT(split_list(typed), IsEmpty());
}

TEST(Mistakes, such_as_inline_comments_and_placeholders_are_explained) {
  for (const char* typed : {"3 # machines", "3\t# machines", "# machines"}) {
    EXPECT_THAT(describe_mistake(typed), HasSubstr("comment to its own line"));
  }
  for (const char* typed : {"$HOSTNAME:4001", "${NAME}", "{{ name }}", "<host>:4001",
                            "REPLACE: the line that `x` has written"}) {
    EXPECT_THAT(describe_mistake(typed), HasSubstr("placeholder")) << typed;
  }
  EXPECT_THAT(describe_mistake("a:1;b:2"), HasSubstr("comma"));
  EXPECT_THAT(describe_mistake("\"a:1"), HasSubstr("remove the quotes"));
  EXPECT_THAT(describe_mistake("mail\r"), HasSubstr("Windows"));
  EXPECT_EQ(describe_mistake("a#1:4001"), "");
}

TEST(Names, are_compared_and_converted_using_ascii_case_rules) {
  EXPECT_TRUE(iequals("Db-1.Example:4001", "dB-1.eXAMPLE:4001"));
  EXPECT_FALSE(iequals("a:1", "a:10"));
  EXPECT_EQ(to_lower("Db-1 \u00c4"), "db-1 \u00c4");
  EXPECT_EQ(to_upper("duck_Join"), "DUCK_JOIN");
}

}  // namespace
}  // namespace duckduckgoose::wire
