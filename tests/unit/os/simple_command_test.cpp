#include <gtest/gtest.h>

#include <cstdio>
#include <memory>
#include <string>

#include "children.hpp"
#include "os/process/command_line.hpp"
#include "os/process/shell_advice.hpp"

/// Tests which commands can run without a shell. Such commands must be split into the same words as
/// the local shell would produce.
namespace duckduckgoose::os {
namespace {

std::string printed_by_shell(const std::string& arguments) {
  const std::string command = "printf '[%s]' " + arguments;
  const std::unique_ptr<FILE, int (*)(FILE*)> shell{popen(command.c_str(), "r"), pclose};
  std::string text;
  for (char it = 0; read_from_child(fileno(shell.get()), &it, 1) == 1;) text += it;
  return text;
}

TEST(Shell, remains_the_main_process_unless_a_single_program_replaces_it) {
  for (const char* const text : {"worker -q mail", "cd /srv && exec worker $QUEUE 2>&1"}) {
    EXPECT_FALSE(stays_in_shell(shell_argv(text))) << text;
  }
  for (const char* const text : {"worker $QUEUE", "exec 2>&1; worker", "exec worker | cat"}) {
    EXPECT_TRUE(stays_in_shell(shell_argv(text))) << text;
  }
}

TEST(SimpleCommand, is_split_into_the_same_words_as_in_a_shell) {
  for (const std::string text :
       {"worker", " worker\t--queue  mail ", "worker 'a b'\"c d\"e f'g'", "worker '' \"\" ''x",
        "/opt/my.app/run a=b %u,x:y@z +1", R"('my worker' '$HOME; \n' "#1 * ~ ' |")",
        "w\xC3\xB6rker 'two\nlines'"}) {
    const auto words = simple_command(text);
    ASSERT_TRUE(words) << text;
    std::string printed;
    for (const std::string& word : *words) printed += "[" + word + "]";
    EXPECT_EQ(printed, printed_by_shell(text));
  }
}

TEST(SimpleCommand, is_rejected_if_it_needs_shell_features) {
  for (const char* const text :
       {"",      " ",         "a; b",  "a && b", "a | b",  "a >b",    "a <b",    "a $B",
        "a `b`", "a \"$B\"",  "a *.b", "a [b]",  "a ?",    "~/a",     "a ~",     "B=c a",
        "a\nb",  "a 'b",      "a \"b", "a\\ b",  "a #b",   "a {b,c}", "a &",     "(a)",
        "a\r",   "a \"\\b\"", "! a",   "cd /",   "exec a", "echo a",  "test -e", ". a",
        "[ a ]", "'' a",      "-a",    "time a", "if a",   "kill 1",  "a^b",     "a !"}) {
    EXPECT_FALSE(simple_command(text)) << text;
  }
}

}  // namespace
}  // namespace duckduckgoose::os
