#include "cli/dispatch/dispatch.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <sstream>

#include "config/did_you_mean.hpp"

namespace duckduckgoose::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

Expected<ParsedCommand> parsed(const std::vector<std::string>& words) {
  return parse(words, Environment{{}});
}

TEST(Parse, runs_a_node_if_there_are_no_arguments) {
  const auto call = parsed({});
  ASSERT_TRUE(call);
  EXPECT_EQ(call->command.name, "");
}

TEST(Parse, finds_command_options_and_argument) {
  const auto call = parsed({"remove", "--timeout=2s", "9f3c", "--json"});
  ASSERT_TRUE(call);
  EXPECT_EQ(call->command.name, "remove");
  EXPECT_THAT(call->arguments, ElementsAre("9f3c"));
  EXPECT_TRUE(call->values.has_flag(Opt::json));
  EXPECT_FALSE(call->values.has_flag(Opt::quiet));
  EXPECT_EQ(call->values.find(Opt::timeout)->text, "2s");
}

TEST(Parse, accepts_short_options_and_the_version_flag) {
  EXPECT_EQ(parsed({"demo", "-n", "5"})->values.find(Opt::nodes)->text, "5");
  EXPECT_EQ(parsed({"demo", "-n5"})->values.find(Opt::nodes)->text, "5");
  EXPECT_TRUE(parsed({"status", "-h"})->values.has_flag(Opt::help));
  EXPECT_EQ(parsed({"--version"})->command.name, "version");
}

TEST(Parse, distinguishes_short_help_from_long_help) {
  EXPECT_EQ(parsed({"-h"})->help, HelpStyle::summary);
  EXPECT_EQ(parsed({"history", "-hn5"})->help, HelpStyle::summary);
  EXPECT_EQ(parsed({"run", "-h", "--", "ls", "--help"})->help, HelpStyle::summary);
  EXPECT_EQ(parsed({"remove", "--help"})->help, HelpStyle::details);
  EXPECT_EQ(parsed({"run", "--", "ls", "--help"})->help, std::nullopt);
}

// CLI11 would read brackets as a list of values.
TEST(Parse, passes_option_values_through_unchanged) {
  EXPECT_EQ(parsed({"--listen", "[::1]"})->values.find(Opt::listen)->text, "[::1]");
  EXPECT_EQ(parsed({"--data=[a,b]"})->values.find(Opt::data)->text, "[a,b]");
  EXPECT_EQ(parsed({"--data", "a b"})->values.find(Opt::data)->text, "a b");
}

TEST(Parse, accepts_commands_in_upper_case) {
  EXPECT_EQ(parsed({"STATUS"})->command.name, "status");
}

TEST(Parse, set_accepts_a_space_equals_sign_or_colon_before_the_value) {
  using Words = std::vector<std::string>;
  for (const Words& typed :
       {Words{"promise", "2 s"}, Words{"promise", "2", "s"}, Words{"promise=2 s"},
        Words{"promise", "=", "2", "s"}, Words{"promise:", "2 s"}}) {
    Words words{"set"};
    words.insert(words.end(), typed.begin(), typed.end());
    words.insert(words.end(), {"--node", "a:1"});
    const auto call = parsed(words);
    ASSERT_TRUE(call) << call.error().message;
    EXPECT_EQ(call->arguments, (Words{"promise", "2 s"}));
    EXPECT_EQ(call->values.find(Opt::node)->text, "a:1");
  }
  EXPECT_TRUE(parsed({"set", "promise", "2s", "-h"})->values.has_flag(Opt::help));
}

struct Wrong {
  std::vector<std::string> words;
  const char* said;
};

class WrongUse : public testing::TestWithParam<Wrong> {};

TEST_P(WrongUse, is_rejected_with_exit_code_2_and_a_one_line_hint) {
  const auto call = parsed(GetParam().words);
  ASSERT_FALSE(call);
  EXPECT_EQ(call.error().exit_code, exit_code::usage);
  EXPECT_THAT(call.error().message, HasSubstr(GetParam().said));
  EXPECT_THAT(call.error().message, Not(HasSubstr("\n")));
}

INSTANTIATE_TEST_SUITE_P(
    Parse, WrongUse,
    testing::Values(Wrong{{"stauts"}, "did you mean \"status\"?"},
                    Wrong{{"restart"}, "has a spare, it then moves to the spare"},
                    Wrong{{"frobnicate"}, "see `duckduckgoose --help`"},
                    Wrong{{""}, "unknown command"}, Wrong{{"--prot", "1"}, "did you mean --port?"},
                    Wrong{{"status", "--port", "1"}, "`duckduckgoose status` has no option"},
                    Wrong{{"status", "--service", "web"}, "did you mean --name?"},
                    Wrong{{"members", "--service=web"}, "see `duckduckgoose members --help`"},
                    Wrong{{"--election-timeout", "3s"}, "did you mean --promise?"},
                    Wrong{{"set", "--election-timeout", "3s"}, "`duckduckgoose set promise TIME`"},
                    Wrong{{"--colour", "3"}, "has no option \"--colour\""},
                    Wrong{{"--port"}, "--port requires a value: --port PORT"},
                    Wrong{{"--port="}, "--port requires a value"},
                    Wrong{{"--port", "1", "--port", "2"}, "--port was specified more than once"},
                    Wrong{{"status", "--json", "--json"}, "--json was specified more than once"},
                    Wrong{{"status", "--json=yes"}, "--json takes no value"},
                    Wrong{{"status", "x", "y"}, "does not take \"y\""},
                    Wrong{{"leave", "x"}, "--node x"},
                    Wrong{{"--port", "1", "status"}, "the command must come first"},
                    Wrong{{"--node", "a:1", "status"}, "duckduckgoose status --node"},
                    Wrong{{"--witness", "yes"}, "--witness takes no value: omit \"yes\""},
                    Wrong{{"only", "true"}, "put -- before the command"},
                    Wrong{{"--join", "a:4001", "b:4001"}, "--join a:4001,b:4001"},
                    Wrong{{"DUCK_PORT=1"}, "DUCK_PORT=1 duckduckgoose"},
                    Wrong{{"DUCK_HOST=a b"}, "DUCK_HOST='a b' duckduckgoose"},
                    Wrong{{"leave", "x;y"}, "--node 'x;y' would"},
                    Wrong{{"handover", "mail", "b"}, "`duckduckgoose handover --name NAME NODE`"},
                    Wrong{{"only", "mail", "--", "x"}, "--name before a service name"},
                    Wrong{{"history", "-5"}, "has no option \"-5\""},
                    Wrong{{"remove"}, "requires a NODE"}, Wrong{{"remove", ""}, "requires a NODE"},
                    Wrong{{"remove", "a", "b"}, "does not take \"b\""},
                    Wrong{{"status", "--", "x"}, "takes no arguments after `--`"},
                    Wrong{{"completion"}, "requires a SHELL"}));

std::string answer_to(const std::vector<std::string>& words) {
  const auto call = parsed(words);
  return call ? "" : call.error().message;
}

TEST(ForeignWords, commands_from_other_tools_produce_a_hint_with_our_equivalent) {
  const std::map<std::string, std::vector<std::vector<std::string>>> meant{
      {"handover --name",
       {{"move", "mail", "b"},
        {"failover"},
        {"switchover"},
        {"promote"},
        {"demote"},
        {"Move"},
        {"resource", "move", "mail", "b"},
        {"standby", "switchover"},
        {"move-leader"}}},
      {"`duckduckgoose status`", {{"leader"}, {"ps"}, {"info"}, {"cluster", "show"}, {"resource"}}},
      {"status --all", {{"health"}, {"endpoint", "health"}}},
      {"`duckduckgoose members`", {{"ls"}, {"list"}, {"member", "list"}, {"raft", "list-peers"}}},
      {"`duckduckgoose cordon`", {{"maintenance"}, {"drain"}, {"node", "standby", "a"}}},
      {"systemctl stop", {{"stop"}}},
      {"systemctl start", {{"start"}}},
      {"did you mean \"status\"?", {{"cluster", "status"}}}};
  for (const auto& [said, lines] : meant) {
    for (const auto& words : lines) {
      EXPECT_THAT(answer_to(words), HasSubstr(said)) << words.front();
    }
  }
}

TEST(Hints, never_suggest_a_destructive_command) {
  for (const char* typed :
       {"move", "leader", "remov", "removed", "leav", "leaves", "rest", "resets", "recovery",
        "recove", "delete", "rm", "destroy", "lave", "revert"}) {
    EXPECT_THAT(answer_to({typed, "b"}),
                Not(testing::ContainsRegex("[\" ](remove|leave|reset|recover)[\"`?]")))
        << typed;
  }
  EXPECT_THAT(answer_to({"node", "remove", "b"}), HasSubstr("members"));
  EXPECT_THAT(answer_to({"--secure"}), Not(HasSubstr("--insecure")));
  EXPECT_THAT(answer_to({"leave", "--name", "b"}), Not(HasSubstr("--node")));
  EXPECT_THAT(answer_to({"leave", "b"}), HasSubstr("permanently"));
}

// Chat clients, wikis and word processors turn two hyphens into a long dash.
TEST(LongDash, in_any_option_produces_a_hint_to_use_two_hyphens) {
  for (const Command& command : all_commands()) {
    for (const Opt opt : command.options) {
      const std::string flag{spec_of(opt).flag};
      for (const char* dash : {"\u2014", "\u2013", "\u2212", "\u2010\u2010", "-\u2013", "\u2015"}) {
        for (const char* value : {"", "=5"}) {
          std::vector<std::string> words{dash + flag.substr(2) + value, "5"};
          if (!command.name.empty()) words.emplace(words.begin(), command.name);
          EXPECT_THAT(answer_to(words), testing::EndsWith("; use " + flag)) << words.front();
        }
      }
    }
  }
  EXPECT_THAT(answer_to({"only", "\u2014", "true"}), testing::EndsWith("use --"));
  EXPECT_THAT(answer_to({"history", "\u2013n5"}), testing::EndsWith("use -n"));
  EXPECT_THAT(answer_to({"status", "\u2014al"}), testing::EndsWith("use --all"));
  EXPECT_THAT(answer_to({"set", "\u2014promise", "2s"}), testing::EndsWith("use --promise"));
  const auto text = parsed({"handover", "--because", "\u2014 a new disk"});
  ASSERT_TRUE(text);
  EXPECT_EQ(text->values.find(Opt::because)->text, "\u2014 a new disk");
}

TEST(CurlyQuotes, around_several_arguments_produce_a_hint_to_use_straight_quotes) {
  EXPECT_THAT(answer_to({"handover", "--because", "\u201ca", "new", "disk\u201d"}),
              HasSubstr("use \""));
  EXPECT_THAT(answer_to({"handover", "--because=\u2018a", "disk\u2019"}), HasSubstr("use '"));
  EXPECT_EQ(answer_to({"handover", "--because", "\u201ca new disk\u201d"}), "");
  EXPECT_EQ(answer_to({"set", "promise", "\u201c2", "s\u201d"}), "");
  EXPECT_THAT(answer_to({"status\u00a0--all"}), HasSubstr("passed as a single argument"));
  EXPECT_THAT(answer_to({"status", "--all\u00a0--json"}), HasSubstr("passed as a single argument"));
}

TEST(Commands, have_unique_names_and_no_duplicate_options) {
  std::set<std::string_view> names;
  for (const Command& command : all_commands()) {
    EXPECT_TRUE(names.insert(command.name).second) << command.name;
    EXPECT_NE(command.run, nullptr) << command.name;
    const std::set<Opt> options{command.options.begin(), command.options.end()};
    EXPECT_EQ(options.size(), command.options.size()) << command.name;
    EXPECT_EQ(options.contains(Opt::timeout), command.timeout != Duration{0}) << command.name;
  }
}

class EveryCommand : public testing::TestWithParam<const Command*> {};

TEST_P(EveryCommand, has_help_that_lists_its_options_and_examples) {
  const Command& command = *GetParam();
  const std::string help = help_text(command, HelpStyle::details);
  EXPECT_THAT(help, HasSubstr("Usage: " + full_name(command)));
  EXPECT_THAT(command.examples, Not(IsEmpty()));
  for (const config::Example& example : command.examples) {
    EXPECT_THAT(example.description, Not(IsEmpty())) << example.line;
    EXPECT_THAT(help, HasSubstr(std::string{example.line.substr(0, example.line.find('\n'))}));
  }
  for (const Opt opt : command.options) {
    EXPECT_THAT(help, HasSubstr(std::string{spec_of(opt).flag}));
  }
}

TEST_P(EveryCommand, has_each_option_in_exactly_one_group) {
  std::vector<Opt> grouped;
  for (const OptionGroup& group : option_groups_of(*GetParam())) {
    EXPECT_THAT(group.options, Not(IsEmpty())) << group.title;
    grouped.insert(grouped.end(), group.options.begin(), group.options.end());
  }
  EXPECT_THAT(grouped, testing::UnorderedElementsAreArray(options_of(*GetParam())));
}

// The parser must accept every command line that the help shows.
TEST_P(EveryCommand, has_examples_that_parse) {
  for (const config::Example& example : GetParam()->examples) {
    const std::string_view begin = "duckduckgoose ";
    if (!example.line.starts_with(begin)) continue;
    std::vector<std::string> words;
    std::istringstream line{std::string{example.line.substr(begin.size())}};
    for (std::string word; line >> word;) {
      if (word != "\\") words.push_back(word);
    }
    const auto stop = std::find_if(words.begin(), words.end(), [](const std::string& one) {
      return one == "&&" || one == "|";
    });
    words.erase(stop, words.end());
    const auto call = parsed(words);
    EXPECT_TRUE(call) << example.line << ": " << call.error().message;
  }
}

TEST_P(EveryCommand, has_completions_for_every_shell) {
  const Command& command = *GetParam();
  for (const char* shell : {"bash", "zsh", "fish"}) {
    const auto script = completion_script(shell);
    ASSERT_TRUE(script);
    EXPECT_THAT(*script, HasSubstr(std::string{command.name}));
    for (const Opt opt : command.options) {
      EXPECT_THAT(*script, HasSubstr(std::string{spec_of(opt).flag.substr(2)})) << shell;
    }
  }
}

std::vector<const Command*> pointers() {
  std::vector<const Command*> commands;
  for (const Command& command : all_commands()) commands.push_back(&command);
  return commands;
}

INSTANTIATE_TEST_SUITE_P(Commands, EveryCommand, testing::ValuesIn(pointers()),
                         [](const auto& one) {
                           std::string name{one.param->name};
                           std::erase(name, '-');
                           return name.empty() ? "node" : name;
                         });

TEST(Completion, exists_only_for_known_shells) { EXPECT_FALSE(completion_script("csh")); }

TEST(Closest, returns_a_similar_word_or_an_empty_string) {
  EXPECT_EQ(config::closest_match("handovre", {"handover", "help"}), "handover");
  EXPECT_EQ(config::closest_match("watch", {"wait", "version"}), "");
  EXPECT_EQ(config::closest_match("", {"", "demo"}), "");
  EXPECT_EQ(config::closest_match(std::string(100000, 'a'), {"wait"}), "");
}

}  // namespace
}  // namespace duckduckgoose::cli
