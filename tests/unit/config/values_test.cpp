#include "config/values.hpp"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <ifaddrs.h>
#include <netdb.h>

#include <array>
#include <optional>
#include <string>

#include "config/environment.hpp"
#include "config/node_settings.hpp"
#include "net/address.hpp"

namespace duckduckgoose::config {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Values values(Values::Flags flags, Environment::Variables variables = {}) {
  return Values{std::move(flags), Environment{std::move(variables)}};
}

TEST(Values, flag_overrides_variable_which_overrides_default) {
  EXPECT_EQ(values({{Opt::port, "1"}}, {{"DUCK_PORT", "2"}}).find(Opt::port),
            (SettingValue{.text = "1", .source = "--port"}));
  EXPECT_EQ(values({}, {{"DUCK_PORT", "2"}}).find(Opt::port),
            (SettingValue{.text = "2", .source = "DUCK_PORT"}));
  EXPECT_EQ(values({}).find(Opt::port), std::nullopt);
  EXPECT_EQ(values({}).port(), 4001);
}

TEST(Values, treat_an_empty_variable_as_unset) {
  EXPECT_EQ(values({}, {{"DUCK_PORT", ""}}).port(), 4001);
  EXPECT_EQ(values({}, {{"DUCK_WITNESS", ""}}).is_on(Opt::witness), false);
}

TEST(Values, ignore_a_duck_port_injected_by_kubernetes_and_warn) {
  const Environment environment{{{"DUCK_PORT", "tcp://10.0.0.1:80"}}};
  EXPECT_EQ(Values({}, environment).port(), 4001);
  ASSERT_EQ(environment.warnings().size(), 1U);
  EXPECT_THAT(environment.warnings().front(), HasSubstr("tcp://10.0.0.1:80"));
  EXPECT_THAT(environment.warnings().front(), HasSubstr("--port"));
}

struct Bad {
  Opt opt;
  const char* text;
  const char* said;
};

class BadValue : public testing::TestWithParam<Bad> {};

TEST_P(BadValue, is_rejected_with_its_source_and_the_reason) {
  const auto& [opt, text, said] = GetParam();
  const auto from_flag = node_settings(values({{Opt::data, "d"}, {opt, text}}));
  ASSERT_FALSE(from_flag);
  EXPECT_EQ(from_flag.error().exit_code, exit_code::usage);
  EXPECT_THAT(from_flag.error().message, HasSubstr(std::string{spec_of(opt).flag} + ": "));
  EXPECT_THAT(from_flag.error().message, HasSubstr(said));
  const auto from_variable =
      node_settings(values({{Opt::data, "d"}}, {{std::string{spec_of(opt).variable}, text}}));
  ASSERT_FALSE(from_variable);
  EXPECT_THAT(from_variable.error().message, HasSubstr(std::string{spec_of(opt).variable} + ": "));
}

INSTANTIATE_TEST_SUITE_P(
    Values, BadValue,
    testing::Values(
        Bad{Opt::port, "x", "1 to 65535"}, Bad{Opt::port, "65536", "1 to 65535"},
        Bad{Opt::port, "-1", "1 to 65535"}, Bad{Opt::port, "04001", "1 to 65535"},
        Bad{Opt::listen, "localhost:4001", "--port"},
        Bad{Opt::listen, "a b", "expected an IP address"}, Bad{Opt::listen, "[::g]", "--port"},
        Bad{Opt::join, "localhost", "missing port"}, Bad{Opt::join, "a:1,a:1", "is listed twice"},
        Bad{Opt::join, "a:1;b:1", "with commas"}, Bad{Opt::cluster, "a b", "invalid cluster name"},
        Bad{Opt::advertise, "a", "missing port"}, Bad{Opt::promise, "1000", "a number with a unit"},
        Bad{Opt::promise, "49ms", "between 50ms and 60s"},
        Bad{Opt::promise, "61s", "between 50ms and 60s"},
        Bad{Opt::allowed_hosts, ",", "comma-separated list"},
        Bad{Opt::allowed_hosts, "a # b", "comment"}, Bad{Opt::log_level, "loud", "debug, info"},
        Bad{Opt::log_level, "debug info", "debug, info"}, Bad{Opt::log_format, "xml", "logfmt"},
        Bad{Opt::host, "rack 1", "without spaces"},
        Bad{Opt::host, "a-name-of-sixty-bytes-that-does-not-fit-into-one-feature-xxx", "1 to 59"},
        Bad{Opt::priority, "0", "1 to 255"}, Bad{Opt::priority, "256", "1 to 255"},
        Bad{Opt::expect, "3 # machines", "comment to its own line"},
        Bad{Opt::promise, "2s # slow disks", "comment to its own line"},
        Bad{Opt::port, "\"4001", "remove the quotes"},
        Bad{Opt::advertise, "$HOSTNAME:4001", "placeholder"},
        Bad{Opt::advertise, "%H:4001", "placeholder"},
        Bad{Opt::cluster, "`hostname`", "placeholder"},
        Bad{Opt::join, "<host>:4001", "placeholder"},
        Bad{Opt::cluster, "\"mail\"", "remove the quotes"}));

// If the placeholder were used literally, all nodes would report the same failure domain, and one
// machine could get most of the votes.
TEST(Host, is_ignored_if_it_is_an_unexpanded_placeholder) {
  for (const char* typed : {"$(hostname)", "$HOSTNAME", "${HOSTNAME}", "`hostname`", "%H",
                            "rack-%H", "{{ inventory_hostname }}", "<host>", "<%= @hostname %>"}) {
    EXPECT_TRUE(is_placeholder(typed)) << typed;
    const auto settings = node_settings(values({{Opt::data, "d"}}, {{"DUCK_HOST", typed}}));
    ASSERT_TRUE(settings) << settings.error().message;
    EXPECT_EQ(settings->host, std::nullopt) << typed;
  }
  for (const char* typed : {"rack1", "a.example", "100%", "rack_1", "5$", "fe80::1%eth0"}) {
    EXPECT_FALSE(is_placeholder(typed)) << typed;
  }
}

// A node that used a mistyped path would lose its identity once the path was corrected.
TEST(DataDirectory, is_rejected_if_it_has_a_placeholder_quotes_or_a_comment) {
  const auto reason = [](const char* path) {
    return values({}, {{"DUCK_DATA", path}}).data_directory().error().message;
  };
  EXPECT_THAT(reason("~/duck"), HasSubstr("use the full path"));
  EXPECT_THAT(reason("$HOME/duck"), HasSubstr("placeholder"));
  EXPECT_THAT(reason("\"/no/such\""), HasSubstr("remove the quotes"));
  EXPECT_THAT(reason("/no/such "), HasSubstr("use /no/such"));
  EXPECT_THAT(reason("/no/such # disk"), HasSubstr("comment"));
  EXPECT_EQ(values({}, {{"DUCK_DATA", "/no/it's so"}}).data_directory()->text, "/no/it's so");
}

// Docker keeps quotes, templates write True, and editors leave spaces and carriage returns.
TEST(Values, tolerate_quotes_whitespace_and_mixed_case) {
  const auto settings =
      node_settings(values({{Opt::data, "d"}}, {{"DUCK_JOIN", "\"A:4001, localhost:4002,\" "},
                                                {"DUCK_EXPECT", "'3'"},
                                                {"DUCK_PORT", " 4002\r"},
                                                {"DUCK_LISTEN", "LocalHost"},
                                                {"DUCK_ADVERTISE", "Db1.Example:4002"},
                                                {"DUCK_PROMISE", "1.5s"},
                                                {"DUCK_WITNESS", "True"},
                                                {"DUCK_LEAVE_ON_STOP", "No"},
                                                {"DUCK_ALLOWED_HOSTS", "Duck, https://goose:8443/"},
                                                {"DUCK_LOG_LEVEL", "WARNING"},
                                                {"DUCK_LOG_FORMAT", "JSON"}}));
  ASSERT_TRUE(settings) << settings.error().message;
  EXPECT_THAT(settings->join, ElementsAre("a:4001", "localhost:4002"));
  EXPECT_EQ(settings->expect, 3U);
  EXPECT_EQ(settings->port, 4002);
  EXPECT_EQ(settings->listen, "localhost");
  EXPECT_EQ(settings->advertise, "db1.example:4002");
  EXPECT_EQ(settings->promise, Duration{1500ms});
  EXPECT_TRUE(settings->witness);
  EXPECT_FALSE(settings->leave_on_stop);
  EXPECT_THAT(settings->allowed_hosts, ElementsAre("Duck", "goose"));
  EXPECT_EQ(settings->log.level, LogLevel::warn);
  EXPECT_EQ(settings->log.format, LogFormat::json);
}

TEST(Values, are_unset_if_they_contain_only_quotes_or_whitespace) {
  for (const char* nothing : {"", " ", "\"\"", "''", "\r"}) {
    EXPECT_EQ(values({}, {{"DUCK_JOIN", nothing}}).find(Opt::join), std::nullopt) << nothing;
  }
}

TEST(Values, of_commands_paths_reasons_and_cluster_names_are_kept_verbatim) {
  for (const Opt opt : {Opt::on_goose, Opt::on_duck, Opt::health, Opt::on_change, Opt::data,
                        Opt::secret_file, Opt::because, Opt::cluster, Opt::confirm}) {
    EXPECT_EQ(values({{opt, " 'A\u00a0b' "}}).find(opt)->text, " 'A\u00a0b' ");
  }
}

TEST(Values, accept_the_usual_boolean_words_in_variables) {
  for (const char* word : {"1", "true", "yes", "on"}) {
    EXPECT_EQ(values({}, {{"DUCK_WITNESS", word}}).is_on(Opt::witness), true) << word;
  }
  for (const char* word : {"0", "false", "no", "off"}) {
    EXPECT_EQ(values({}, {{"DUCK_WITNESS", word}}).is_on(Opt::witness), false) << word;
  }
  const auto refused = values({}, {{"DUCK_WITNESS", "maybe"}}).is_on(Opt::witness);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("DUCK_WITNESS: invalid value \"maybe\""));
}

// The order is $STATE_DIRECTORY, $XDG_STATE_HOME/duckduckgoose/PORT, and then ~/.local/state/...
TEST(DataDirectory, defaults_to_the_systemd_or_xdg_state_directory) {
  const Environment::Variables all{{"STATE_DIRECTORY", "/var/lib/duckduckgoose:/var/lib/other"},
                                   {"XDG_STATE_HOME", "/state"},
                                   {"HOME", "/me"}};
  EXPECT_EQ(values({}, all).data_directory()->text, "/var/lib/duckduckgoose");
  EXPECT_EQ(values({}, {{"XDG_STATE_HOME", "/state"}, {"HOME", "/me"}}).data_directory()->text,
            "/state/duckduckgoose/4001");
  EXPECT_EQ(values({}, {{"XDG_STATE_HOME", "relative"}, {"HOME", "/me"}}).data_directory()->text,
            "/me/.local/state/duckduckgoose/4001");
  EXPECT_EQ(values({{Opt::port, "4007"}}, {{"HOME", "/me"}}).data_directory()->text,
            "/me/.local/state/duckduckgoose/4007");
  EXPECT_EQ(values({{Opt::data, "here"}}, all).data_directory(),
            (SettingValue{.text = "here", .source = "--data"}));
}

TEST(DataDirectory, is_required_if_there_is_no_default) {
  const auto homeless = values({}).data_directory();
  ASSERT_FALSE(homeless);
  EXPECT_EQ(homeless.error().exit_code, exit_code::configuration);
  EXPECT_THAT(homeless.error().message, HasSubstr("--data"));
  const auto any_port = values({{Opt::port, "0"}}, {{"HOME", "/me"}}).data_directory();
  ASSERT_FALSE(any_port);
  EXPECT_EQ(any_port.error().exit_code, exit_code::usage);
  EXPECT_THAT(any_port.error().message, HasSubstr("--port 0 requires --data"));
  EXPECT_EQ(values({{Opt::port, "0"}, {Opt::data, "d"}}).port(), 0);
}

TEST(NodeToAsk, defaults_to_localhost_on_the_configured_port) {
  EXPECT_EQ(values({}).node_address(), "localhost:4001");
  EXPECT_EQ(values({}, {{"DUCK_PORT", "4002"}}).node_address(), "localhost:4002");
  EXPECT_EQ(values({}, {{"DUCK_NODE", "a:1"}, {"DUCK_PORT", "4002"}}).node_address(), "a:1");
  EXPECT_EQ(values({{Opt::node, "[::1]:2"}}, {{"DUCK_NODE", "a:1"}}).node_address(), "[::1]:2");
  EXPECT_EQ(values({{Opt::node, "a"}}).node_address().error().exit_code, exit_code::usage);
}

TEST(NodeSettings, record_the_source_of_each_value) {
  const auto settings = node_settings(
      values({{Opt::port, "4002"}, {Opt::witness, ""}}, {{"DUCK_JOIN", "localhost:4001,[::1]:4003"},
                                                         {"DUCK_DATA", "/data"},
                                                         {"DUCK_PROMISE", "250ms"},
                                                         {"DUCK_LISTEN", "[::1]"},
                                                         {"DUCK_ALLOWED_HOSTS", "a,b"}}));
  ASSERT_TRUE(settings) << settings.error().message;
  EXPECT_EQ(settings->port, 4002);
  EXPECT_EQ(settings->listen, "::1");
  EXPECT_THAT(settings->join, ElementsAre("localhost:4001", "[::1]:4003"));
  EXPECT_EQ(settings->promise, Duration{250ms});
  EXPECT_TRUE(settings->witness);
  EXPECT_FALSE(settings->insecure);
  EXPECT_THAT(settings->allowed_hosts, ElementsAre("a", "b"));
  EXPECT_EQ(settings->cluster, std::nullopt);

  std::vector<std::string> sources;
  for (const auto& [name, value, source] : settings->sources) {
    sources.emplace_back(name).append("=").append(value).append(" ").append(source);
  }
  EXPECT_THAT(
      sources,
      ElementsAre("join=localhost:4001,[::1]:4003 DUCK_JOIN", "cluster=default default",
                  "data=/data DUCK_DATA", "leave-on-stop=no default", "port=4002 --port",
                  "listen=[::1] DUCK_LISTEN", "allowed-hosts=a,b DUCK_ALLOWED_HOSTS",
                  "secret-file=none default", "insecure=no default", "promise=250ms DUCK_PROMISE",
                  "priority=100 default", "host=the host of its address default",
                  "witness=yes --witness", "observer=no default", "no-keeper=no default",
                  "log-level=info default", "log-format=auto default"));
}

TEST(NodeSettings, listen_on_all_addresses_when_joining_a_remote_node) {
  const auto listen = [](const char* join, Values::Flags more = {}) {
    Values::Flags flags{{Opt::data, "d"}, {Opt::join, join}};
    flags.merge(more);
    const auto settings = node_settings(values(flags));
    return settings->listen + " for " + settings->remote_join_entry.value_or("nobody");
  };
  EXPECT_EQ(listen("localhost:4001,127.0.0.1:4002,[::1]:4003"), "localhost for nobody");
  EXPECT_EQ(listen("localhost:4001,n1:4001"), ":: for n1:4001");
  EXPECT_EQ(listen("192.0.2.1:4001"), ":: for 192.0.2.1:4001");
  EXPECT_EQ(listen("[2001:db8::1]:4001"), ":: for [2001:db8::1]:4001");
  EXPECT_EQ(listen("n1:4001", {{Opt::listen, "localhost"}}), "localhost for nobody");
  const auto settings = node_settings(values({{Opt::data, "d"}, {Opt::join, "n1:4001"}}));
  EXPECT_THAT(settings->sources, testing::Contains(testing::AllOf(
                                     testing::Field(&node::SettingSource::value, "::"),
                                     testing::Field(&node::SettingSource::source,
                                                    "default, because n1:4001 is not localhost"))));
}

/// A non-loopback IPv4 address of this machine, or nullopt if there is none.
std::optional<std::string> own_address() {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return std::nullopt;
  std::optional<std::string> found;
  for (const ifaddrs* it = all; it != nullptr && !found; it = it->ifa_next) {
    std::array<char, INET_ADDRSTRLEN> text{};
    if (it->ifa_addr == nullptr || it->ifa_addr->sa_family != AF_INET) continue;
    getnameinfo(it->ifa_addr, sizeof(sockaddr_in), text.data(), text.size(), nullptr, 0,
                NI_NUMERICHOST);
    if (!net::is_loopback(text.data())) found = text.data();
  }
  freeifaddrs(all);
  return found;
}

TEST(NodeSettings, listen_on_localhost_if_the_other_nodes_are_on_this_machine) {
  const auto host = own_address();
  if (!host) GTEST_SKIP() << "this machine has loopback addresses only";
  const auto settings = node_settings(values({{Opt::data, "d"}, {Opt::join, *host + ":4001"}}));
  EXPECT_EQ(settings->listen, "localhost");
}

TEST(NodeSettings, assume_that_hostnames_are_pods_when_running_in_kubernetes) {
  const auto joins_pods = [](const char* join, Environment::Variables variables) {
    return node_settings(values({{Opt::data, "d"}, {Opt::join, join}}, std::move(variables)))
        ->joins_pods;
  };
  const Environment::Variables in_a_pod{{"KUBERNETES_SERVICE_HOST", "10.96.0.1"}};
  EXPECT_TRUE(joins_pods("localhost:4001,duck-0.duck:4001", in_a_pod));
  EXPECT_FALSE(joins_pods("localhost:4001,192.0.2.1:4001", in_a_pod));
  EXPECT_FALSE(joins_pods("duck-0.duck:4001", {}));
}

TEST(Environment, reports_unknown_settings_and_suggests_similar_ones) {
  const Environment environment{{{"DUCK_JION", "a:1"},
                                 {"DUCK_COLOUR", "red"},
                                 {"DUCK_EMPTY", ""},
                                 {"DUCK_PORT", "4001"},
                                 {"DUCK_NODE", "a:1"},
                                 {"OTHER", "x"}}};
  const auto unknown = environment.unknown_variables();
  ASSERT_EQ(unknown.size(), 2U);
  EXPECT_EQ(unknown[0].warning(), "ignoring DUCK_COLOUR: this version has no such setting");
  EXPECT_EQ(unknown[1].warning(),
            "ignoring DUCK_JION: this version has no such setting; did you mean DUCK_JOIN?");
  const auto small =
      Environment{{{"duck_join", "a:1"}, {"duck_of_a_game", "x"}}}.unknown_variables();
  ASSERT_EQ(small.size(), 1U);
  EXPECT_EQ(small[0].suggestion, "DUCK_JOIN");
}

// Kubernetes sets DUCK_SERVICE_* and DUCK_PORT_* for a Service named duck. A node sets the other
// variables below for its commands.
TEST(Environment, does_not_warn_about_variables_set_by_kubernetes_or_by_a_node) {
  const Environment environment{{{"DUCK_SERVICE_HOST", "10.0.0.1"},
                                 {"DUCK_PORT_80_TCP", "tcp://10.0.0.1:80"},
                                 {"DUCK_TOKEN", "1"},
                                 {"DUCK_TERM", "1"},
                                 {"DUCK_ID", "1"},
                                 {"DUCK_CLUSTER", "default"},
                                 {"DUCK_RUN_ID", "1"}}};
  EXPECT_THAT(environment.unknown_variables(), IsEmpty());
}

TEST(KeyValueText, is_split_without_trimming) {
  const std::vector<std::string_view> lines{"A = 1\r", "", "B=x=y"};
  EXPECT_EQ(split_lines("A = 1\r\n\nB=x=y"), lines);
  EXPECT_EQ(split_lines("A = 1\r\n\nB=x=y\n"), lines);
  using Parts = std::pair<std::string, std::string>;
  EXPECT_EQ(split_key_value(lines[0]), (Parts{"A ", " 1\r"}));
  EXPECT_EQ(split_key_value(lines[1]), std::nullopt);
  EXPECT_EQ(split_key_value(lines[2]), (Parts{"B", "x=y"}));
}

}  // namespace
}  // namespace duckduckgoose::config
