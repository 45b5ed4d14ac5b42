#include "cli/base/terminal.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace duckduckgoose::cli {
namespace {

using testing::ElementsAre;

TEST(Folded, breaks_a_line_between_words) {
  EXPECT_THAT(wrap_line("one two three", 13, 2), ElementsAre("one two three"));
  EXPECT_THAT(wrap_line("one two three", 12, 2), ElementsAre("one two", "  three"));
  EXPECT_THAT(wrap_line("  one  two three four", 7, 3),
              ElementsAre("  one", "   two", "   three", "   four"));
  EXPECT_THAT(wrap_line("", 12, 2), ElementsAre(""));
}

TEST(Folded, keeps_a_long_word_whole) {
  EXPECT_THAT(wrap_line("a http://a.example/path b", 10, 1),
              ElementsAre("a", " http://a.example/path", " b"));
}

TEST(Folded, ignores_colour_codes_when_measuring_width) {
  const std::string red = Colorizer{true}(Style::red, "two");
  EXPECT_THAT(wrap_line("one " + red + " three", 7, 0), ElementsAre("one " + red, "three"));
  EXPECT_EQ(display_width(red), 3U);
  EXPECT_EQ(display_width("Gänse"), 5U);
}

TEST(Colorizer, replaces_control_characters_in_its_input) {
  EXPECT_EQ(Colorizer{false}(Style::bold, "a\nb\x1b[31mc\x7f\xc2\x9b"), "a?b?[31mc??");
  EXPECT_EQ(Colorizer{true}(Style::bold, "\x1b[8m"), "\x1b[1m?[8m\x1b[0m");
}

TEST(ShellWord, is_quoted_only_if_the_shell_requires_it) {
  EXPECT_EQ(shell_quote("localhost:4001"), "localhost:4001");
  EXPECT_EQ(shell_quote("a;b $(c)"), "'a;b $(c)'");
  EXPECT_EQ(shell_quote("it's"), "'it'\\''s'");
  EXPECT_EQ(shell_quote(""), "''");
}

TEST(Table, wraps_the_last_cell_onto_further_lines) {
  Table table;
  table.add({{.text = "NODE"}, {.text = "WHY"}});
  table.add({{.text = "a:4001"}, {.text = "one two three four five six seven"}});
  EXPECT_THAT(table.lines(Colorizer{false}),
              ElementsAre("NODE    WHY", "a:4001  one two three four five six seven"));
  EXPECT_THAT(table.lines(Colorizer{false}, 38),
              ElementsAre("NODE    WHY", "a:4001  one two three four five six", "        seven"));
  EXPECT_THAT(table.lines(Colorizer{false}, 30),
              ElementsAre("NODE    WHY", "a:4001", "    one two three four five", "    six seven"));
}

}  // namespace
}  // namespace duckduckgoose::cli
