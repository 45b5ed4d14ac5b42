#include "config/ignored_settings.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "config/node_settings.hpp"

namespace duckduckgoose::config {
namespace {

using namespace std::string_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

TEST(ConfigurationFile, assignment_is_recognised_however_the_value_is_quoted) {
  for (const char* text :
       {"DUCK_HEALTH=test -e /up", "# a\n DUCK_HEALTH = 'test -e /up'\r\nDUCK_PORT=1\n",
        "export DUCK_HEALTH=\"test -e /up\"", "DUCK_HEALTH=test \\\n  -e /up\n",
        "DUCK_HEALTH=\nDUCK_HEALTH=\"test\n-e /up\"\n"}) {
    EXPECT_TRUE(sets_variable(text, "DUCK_HEALTH", "test -e /up")) << text;
  }
  for (const char* text : {"", "#DUCK_HEALTH=test -e /up", "DUCK_HEALTH=test -e /upper",
                           "DUCK_HEALTH=test", "DUCK_READY=test -e /up"}) {
    EXPECT_FALSE(sets_variable(text, "DUCK_HEALTH", "test -e /up")) << text;
  }
}

TEST(IgnoredSettings, are_reported_for_lines_that_systemd_cannot_parse) {
  EXPECT_THAT(why_ignored("# like this:\nexport DUCK_JOIN=a:4001\n"),
              AllOf(HasSubstr("line 2 of /etc/default/duckduckgoose"),
                    HasSubstr("\"export DUCK_JOIN=\""), Not(HasSubstr("a:4001"))));
  for (const char* line :
       {"export DUCK_JOIN=a:4001", "set DUCK_JOIN=a:4001", "DUCK_JOIN: a:4001", "duck_join=a:4001",
        "DUCK_JOIN a:4001", "$DUCK_JOIN=a:4001", "DUCK-JOIN=a:4001", "DUCK\u2013JOIN=a:4001",
        "--join a:4001", "Environment=DUCK_JOIN=a:4001", "Environment=\"DUCK_JOIN=a:4001\""}) {
    EXPECT_THAT(why_ignored(line), AllOf(HasSubstr("line 1"), Not(HasSubstr("a:4001")))) << line;
    EXPECT_EQ(why_ignored(line), why_ignored(line, "JOIN"));
    EXPECT_EQ(why_ignored(line, "EXPECT"), "");
  }
  EXPECT_THAT(why_ignored("# as in C:\\\n  or D:\\\nDUCK_JOIN=a:4001"),
              AllOf(HasSubstr("line 3"), HasSubstr("backslash")));
  EXPECT_THAT(why_ignored("DUCK_JOIN=a:4001\nDUCK_HOST=k\xfc"
                          "che"),
              AllOf(HasSubstr("ignores all of"), HasSubstr("line 2 is not valid UTF-8")));
  EXPECT_THAT(why_ignored("\xef\xbb\xbf"
                          "DUCK_JOIN=a:4001"),
              HasSubstr("byte order mark"));
  EXPECT_THAT(why_ignored("\xff\xfe"
                          "D\0U\0C\0K\0"s),
              HasSubstr("UTF-16"));
}

TEST(IgnoredSettings, are_reported_if_they_lack_the_duck_prefix) {
  EXPECT_EQ(
      why_ignored("DUCK_EXPECT=3\nVIP=10.0.0.7@eth0\n"),
      "line 2 of /etc/default/duckduckgoose has no effect without the DUCK_ prefix; use DUCK_VIP=");
  EXPECT_NE(why_ignored("JOIN=a:4001", "JOIN"), "");
  EXPECT_EQ(why_ignored("JOIN=a:4001", "EXPECT"), "");
  EXPECT_EQ(why_ignored("PORT=80\nVIPS=10.0.0.7"), "")
      << "expected no warning, because a hook might use these variables";
}

TEST(IgnoredSettings, are_not_reported_for_lines_that_systemd_accepts) {
  EXPECT_EQ(why_ignored(""), "");
  EXPECT_EQ(why_ignored("# export DUCK_JOIN=a\n; export DUCK_JOIN=a\n\nPATH=/opt/duck_1\n"
                        "  DUCK_JOIN = a:4001\r\nDUCK_ON_GOOSE=\"export DUCK_X=1\"\nDUCK_EXPECT=3\n"
                        "# f\xfcr alle\nEnvironment=PATH=/opt/duck_1\n"
                        "DUCK_ON_GOOSE=worker \\\n  --join a:4001\nDUCK_HOST=k\u00fcche"),
            "");
}

TEST(IgnoredSettings, are_mentioned_when_a_node_refuses_to_start_without_duck_join) {
  const auto needs = [](Environment::Variables variables) {
    variables.emplace("DUCK_DATA", "d");
    const auto settings = node_settings(Values{{}, Environment{std::move(variables)}});
    return settings->needs_cluster.value_or("nothing");
  };
  EXPECT_EQ(needs({}), "nothing");
  EXPECT_EQ(needs({{"DUCK_ALONE", "yes"}}), "nothing");
  EXPECT_EQ(needs({{"DUCK_ALONE", "no"}, {"DUCK_JOIN", "localhost:4001"}}), "nothing");
  EXPECT_THAT(needs({{"DUCK_ALONE", "no"}, {"DUCK_EXPECT", "3"}}),
              AllOf(HasSubstr("in /etc/default/duckduckgoose"), HasSubstr("DUCK_JOIN="),
                    HasSubstr("DUCK_ALONE=yes")));
  EXPECT_THAT(needs({{"DUCK_ALONE", "no"}, {"DUCK_COLOUR", "red"}, {"DUCK_JION", "a:1"}}),
              StartsWith("ignoring DUCK_JION: this version has no such setting; did you mean "
                         "DUCK_JOIN? List the cluster's nodes in"));
  EXPECT_THAT(needs({{"DUCK_ALONE", ""}}), HasSubstr("DUCK_ALONE=yes"));
  EXPECT_THAT(needs({{"DUCK_ALONE", "yes"}, {"DUCK_JION", "a:1"}}),
              AllOf(HasSubstr("did you mean DUCK_JOIN?"), HasSubstr("remove the ignored line")));
  EXPECT_EQ(needs({{"DUCK_ALONE", "yes"}, {"DUCK_PROMSE", "2s"}}), "nothing");
  // Kubernetes sets DUCK_PORT and DUCK_SERVICE_HOST if there is a Service named duck.
  EXPECT_THAT(needs({{"DUCK_ALONE", "no"},
                     {"DUCK_PORT", "tcp://10.0.0.1:80"},
                     {"DUCK_SERVICE_HOST", "10.0.0.1"}}),
              Not(HasSubstr("no such setting")));
}

}  // namespace
}  // namespace duckduckgoose::config
