#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "fake/http.hpp"
#include "name_runner.hpp"
#include "node/history/name_history.hpp"
#include "wire/history.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

class SharedNames : public ::testing::Test {
 protected:
  wire::NamesPage names(const std::string& node) {
    const auto answer = cluster.ask(node, "GET", "/names");
    EXPECT_EQ(answer.status, 200U) << answer.body;
    return wire::parse_names(answer.body).value_or(wire::NamesPage{});
  }
  wire::NameStatus status(const std::string& node, const std::string& name) {
    const auto answer = cluster.ask(node, "GET", "/names/" + name + "/status");
    EXPECT_EQ(answer.status, 200U) << answer.body;
    return wire::parse_name_status(name, answer.body).value_or(wire::NameStatus{});
  }
  unsigned code(const std::string& node, const std::string& method, const std::string& target,
                const std::string& body = {}) {
    return cluster.ask(node, method, target, body).status;
  }

  ThreeNodeCluster cluster;
};

TEST_F(SharedNames, service_list_is_empty_in_a_cluster_without_services) {
  for (const char* node : {"a", "b"}) {
    EXPECT_EQ(cluster.ask(node, "GET", "/names").body, R"({"names":[]})");
    const auto answer = cluster.ask(node, "GET", "/names/mail/status");
    EXPECT_EQ(answer.status, 404U);
    EXPECT_THAT(answer.body, HasSubstr("No machine is running mail or waiting to run it."));
    EXPECT_EQ(code(node, "GET", "/names/mail/goose"), 404U);
    EXPECT_EQ(code(node, "POST", "/names/mail/handover", "{}"), 404U);
  }
  EXPECT_THAT(cluster.ask("a", "GET", "/").body, ::testing::Not(HasSubstr("/names")));
}

TEST_F(SharedNames, service_state_is_unknown_if_an_older_runner_does_not_report_a_state) {
  const NameRunner old{cluster, "b", "mail"};
  const NameRunner library{cluster, "b", "web", {.version = "library"}};
  ASSERT_TRUE(cluster.until([&] { return old.has_name() && library.has_name(); }));
  cluster.run_for(100ms);
  EXPECT_EQ(names("c").names.at(0).state, names::ServiceState::unknown);
  EXPECT_EQ(code("b", "GET", "/names/mail/running"), 503U);
  EXPECT_EQ(names("c").names.at(1).state, names::ServiceState::running);
  EXPECT_EQ(code("b", "GET", "/names/web/running"), 200U);
  EXPECT_EQ(code("b", "GET", "/running"), 404U);
}

TEST_F(SharedNames, goose_still_knows_a_services_state_after_its_holder_reconnects) {
  const std::string goose = cluster.goose();
  const std::string duck = goose == "b" ? "c" : "b";
  const NameRunner runner{cluster, duck, "web", {.version = "library"}};
  cluster.run_for(5s);
  ASSERT_EQ(names(goose).names.at(0).state, names::ServiceState::running);
  const auto term = cluster.status(goose).term;
  cluster.cut_off(duck, true);
  cluster.run_for(20ms);
  cluster.cut_off(duck, false);
  cluster.run_for(5s);
  ASSERT_EQ(cluster.status(goose).term, term)
      << "expected no election, because a new goose would be sent every service's state anyway";
  EXPECT_EQ(names(goose).names.at(0).state, names::ServiceState::running);
}

// The state reports are too large for a single call or a single page of the service list.
TEST_F(SharedNames, all_service_states_reach_the_goose_and_are_not_resent) {
  const std::string duck = cluster.goose() == "b" ? "c" : "b";
  std::deque<NameRunner> runners;
  for (std::size_t i = 0; i < names::names_max; ++i) {
    runners.emplace_back(cluster, duck, "name" + std::to_string(i));
    cluster.run_for(1ms);
    runners.back().send({.state = names::ServiceState::failing, .why = std::string(1900, '"')});
  }
  const auto calls = [&] {
    const std::string all = cluster.ask(duck, "GET", "/metrics").body;
    const auto begin = all.find(R"({type="call",direction="sent"})");
    return all.substr(begin, all.find('\n', begin) - begin);
  };
  cluster.run_for(5s);
  const std::string before = calls();
  cluster.run_for(10s);
  EXPECT_EQ(calls(), before);
  const auto all = names(duck).names;
  EXPECT_EQ(std::ranges::count(all, names::ServiceState::failing, &wire::ServiceStatus::state),
            names::names_max);
}

TEST_F(SharedNames, all_nodes_report_the_same_holder_for_a_service) {
  NameRunner first{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return first.has_name(); }));
  NameRunner second{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return names("a").names.front().waiting.size() == 1; }));
  for (const char* node : {"a", "b", "c"}) {
    const wire::NamesPage page = names(node);
    ASSERT_EQ(page.names.size(), 1U);
    const wire::ServiceStatus& mail = page.names.front();
    EXPECT_EQ(mail.name, "mail");
    EXPECT_EQ(mail.holder->id, cluster["b"].id());
    EXPECT_EQ(mail.holder->address, cluster["b"].address());
    EXPECT_EQ(mail.runners, 2U);
    EXPECT_EQ(mail.waiting.front().id, cluster["c"].id());
    EXPECT_FALSE(mail.free_in_ms);
    EXPECT_FALSE(mail.longer)
        << "expected since_ms to be exact, because the current goose granted the service";
    const bool is_here = node == std::string{"b"};
    const wire::NameStatus it = status(node, "mail");
    EXPECT_EQ(it.mode, is_here ? wire::Mode::goose : wire::Mode::duck) << node;
    EXPECT_EQ(it.id, cluster[node].id());
    EXPECT_EQ(it.goose->id, cluster["b"].id());
    EXPECT_EQ(it.goose->address, cluster["b"].address());
    EXPECT_EQ(it.token, mail.token);
    EXPECT_EQ(it.lease_ms.has_value(), is_here);
    EXPECT_LE(it.since_ms, 1000U);
    EXPECT_EQ(code(node, "GET", "/names/mail/goose"), is_here ? 200U : 503U);
    EXPECT_EQ(code(node, "GET", "/names/mail/duck"), is_here ? 503U : 200U);
    EXPECT_EQ(code(node, "GET", "/names/mail/goose?redirect"), is_here ? 200U : 307U);
  }
  EXPECT_THAT(cluster.ask("a", "GET", "/names/mail/goose").body,
              HasSubstr("mail is on " + cluster["b"].address()));
  EXPECT_THAT(cluster.ask("b", "GET", "/").body, HasSubstr("/names/NAME/"));
}

// A node does not need to ask the goose in order to report that it holds a service.
TEST_F(SharedNames, holder_reports_itself_as_active_after_quorum_loss_until_its_lease_expires) {
  NameRunner runner{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  cluster.kill("a");
  cluster.kill("c");
  EXPECT_EQ(code("b", "GET", "/names/mail/goose"), 200U);
  ASSERT_TRUE(cluster.until([&] { return !cluster.status("b").goose; }));
  const auto none = cluster.ask("b", "GET", "/names");
  EXPECT_EQ(none.status, 503U);
  EXPECT_THAT(none.body, HasSubstr("no_goose"));
  ASSERT_TRUE(cluster.until([&] { return !runner.has_name(); }));
  EXPECT_EQ(code("b", "GET", "/names/mail/goose"), 503U);
}

TEST_F(SharedNames, holder_reports_a_failing_service_as_unhealthy) {
  NameRunner runner{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  EXPECT_EQ(status("b", "mail").healthy, true);
  EXPECT_EQ(status("a", "mail").healthy, std::nullopt)
      << "expected no health status on node a, because it has no runner for the service";
  runner.report("its command fails");
  ASSERT_TRUE(cluster.until([&] { return status("b", "mail").healthy == false; }));
  EXPECT_EQ(status("b", "mail").cause, "its command fails");
  EXPECT_EQ(status("b", "mail").mode, wire::Mode::goose)
      << "expected b to keep the service while it is unhealthy";
  EXPECT_EQ(status("a", "mail").cause, "");
  EXPECT_THAT(cluster.ask("b", "GET", "/metrics").body,
              HasSubstr("\nduckduckgoose_name_healthy{name=\"mail\"} 0\n"));
  const auto diagnostics =
      wire::parse_status(cluster.ask("b", "GET", "/status?figures").body)->diagnostics;
  EXPECT_EQ(diagnostics->names, std::vector<std::string>{"mail"});
  EXPECT_EQ(diagnostics->troubled_services, diagnostics->names);
  runner.report("");
  ASSERT_TRUE(cluster.until([&] { return status("b", "mail").healthy == true; }));
}

// A runner whose on-duck hook fails does not request its service, so the goose does not know about
// that runner.
TEST_F(SharedNames, runners_local_node_explains_why_the_service_is_unassigned) {
  NameRunner runner{cluster, "b", "mail"};
  runner.report("its on-duck hook fails");
  runner.end();
  ASSERT_TRUE(cluster.until([&] {
    const auto all = names("b").names;
    return all.size() == 1 && all.front().cause && !all.front().holder;
  }));
  EXPECT_EQ(names("b").names.front().cause,
            "on " + cluster["b"].address() + ", its on-duck hook fails");
  EXPECT_THAT(status("b", "mail").cause, HasSubstr("its on-duck hook fails"));
  EXPECT_FALSE(status("b", "mail").goose);
}

TEST_F(SharedNames, handover_moves_a_service_to_the_requested_spare) {
  NameRunner first{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return first.has_name(); }));
  const auto alone = cluster.ask("c", "POST", "/names/mail/handover", "{}");
  EXPECT_EQ(alone.status, 409U);
  EXPECT_THAT(alone.body, HasSubstr("There is no spare to take over mail."));
  NameRunner second{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return names("a").names.front().waiting.size() == 1; }));
  const auto to = [&](const std::string& node) {
    return cluster.ask("c", "POST", "/names/mail/handover",
                       R"({"to":")" + cluster.id(node) + R"("})");
  };
  EXPECT_THAT(to("a").body, HasSubstr("is not a spare for mail"));
  EXPECT_THAT(to("b").body,
              HasSubstr("mail is on " + cluster["b"].address() + ", so there is nothing to move."));
  const auto moved = to("c");
  EXPECT_EQ(moved.status, 200U) << moved.body;
  EXPECT_THAT(moved.body, HasSubstr("mail is on " + cluster["c"].address() + "."));
  EXPECT_TRUE(second.has_name());
  EXPECT_FALSE(first.has_name());
  EXPECT_EQ(status("b", "mail").was_goose_ms.has_value(), true);
  EXPECT_EQ(code("a", "POST", "/names/mail/handover"), 200U)
      << "expected a handover without a target to succeed, because b is now a spare";
  EXPECT_TRUE(first.has_name());
}

TEST_F(SharedNames, handover_waits_for_the_command_to_exit) {
  NameRunner first{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return first.has_name(); }));
  NameRunner second{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return names("a").names.front().waiting.size() == 1; }));
  first.clings(true);
  const auto asked = cluster.ask("a", "POST", "/names/mail/handover", "{}");
  EXPECT_EQ(asked.status, 202U) << asked.body;
  EXPECT_THAT(asked.body,
              HasSubstr("mail will move off " + cluster["b"].address() + " as soon as"));
  EXPECT_TRUE(first.has_name());
  first.clings(false);
  EXPECT_TRUE(cluster.until([&] { return second.has_name(); }));
}

TEST_F(SharedNames, handover_waits_for_a_hold_to_expire) {
  NameRunner first{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return first.has_name(); }));
  NameRunner second{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return names("a").names.front().waiting.size() == 1; }));
  const auto hold = [&](const std::string& node) {
    const auto answer = cluster.ask(node, "POST", "/names/mail/hold", R"({"ms":900})");
    return wire::parse_name_status("mail", answer.body).value_or(wire::NameStatus{}).held_for_ms;
  };
  EXPECT_EQ(hold("c"), 0U);
  const Instant began = net::Loop::now();
  EXPECT_EQ(hold("b"), 900U);
  EXPECT_EQ(code("a", "POST", "/names/mail/handover", "{}"), 200U);
  EXPECT_GE(net::Loop::now() - began, 900ms);
  EXPECT_TRUE(second.has_name());
  // Unauthenticated clients can send OPTIONS and HEAD, so neither method is allowed to create a
  // hold.
  for (const char* method : {"OPTIONS", "HEAD"}) {
    const auto answer = cluster.ask("c", method, "/names/mail/status?hold=900");
    EXPECT_EQ(answer.status, 200U);
    EXPECT_THAT(answer.body, ::testing::Not(HasSubstr("held_for_ms"))) << method;
  }
  EXPECT_EQ(code("c", "GET", "/names/mail/status?hold=1s"), 400U);
  EXPECT_EQ(code("c", "GET", "/names/mail/status?hold=10"), 200U);
  EXPECT_EQ(code("c", "GET", "/names/mail/status?confirm=quorum"), 400U);
}

TEST_F(SharedNames, status_reports_an_unresponsive_holder_until_a_spare_takes_over) {
  NameRunner first{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return first.has_name(); }));
  NameRunner second{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return names("a").names.front().waiting.size() == 1; }));
  cluster.kill("b");
  ASSERT_TRUE(cluster.until([&] { return names("a").names.front().free_in_ms.has_value(); }));
  const wire::ServiceStatus mail = names("a").names.front();
  EXPECT_EQ(mail.runners, 1U);
  const wire::NameStatus it = status("c", "mail");
  EXPECT_FALSE(it.goose);
  EXPECT_THAT(it.cause, HasSubstr("localhost:"));
  EXPECT_THAT(it.cause, HasSubstr(" is not responding; another machine can take over in "));
  EXPECT_EQ(code("a", "GET", "/names/mail/duck"), 503U);
  ASSERT_TRUE(cluster.until([&] { return second.has_name(); }));
  EXPECT_EQ(status("a", "mail").goose->id, cluster["c"].id());
}

// A stored configuration can have a longer promise even if the cluster has services.
TEST_F(SharedNames, are_not_granted_if_the_promise_is_too_long_and_status_says_why) {
  ASSERT_EQ(code("a", "POST", "/settings", R"({"promise_ms":6000})"), 200U);
  NameRunner runner{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return !names("a").names.empty(); }));
  EXPECT_THAT(status("c", "mail").cause,
              HasSubstr("at most 5s, but it is set to 6s; run `duckduckgoose set promise"));
  EXPECT_FALSE(runner.has_name());
}

// The promise is shortened in steps, and the goose hands over after the first step.
TEST_F(SharedNames, shortening_the_promise_completes_across_a_handover) {
  NameRunner runner{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  std::optional<unsigned> answered;
  fake::ask({.from = 0,
             .to = 0,
             .port = cluster["c"].port(),
             .method = net::Method::post,
             .target = "/settings",
             .body = R"({"promise_ms":100})"},
            10s, [&](const std::optional<net::Response>& it) { answered = it->status; });
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").promise_ms < 1000U; }));
  // Until the hold expires, the old goose is stepping down and changes no more settings.
  ASSERT_EQ(code("a", "GET", "/status?hold=400"), 200U);
  ASSERT_EQ(code("a", "POST", "/handover", "{}"), 200U);
  ASSERT_TRUE(cluster.until([&] { return answered.has_value(); }));
  EXPECT_EQ(*answered, 200U);
  EXPECT_EQ(cluster.status("c").promise_ms, 100U);
}

TEST_F(SharedNames, service_history_records_each_tenure_and_survives_a_restart) {
  auto first = std::make_unique<NameRunner>(cluster, "b", "mail");
  ASSERT_TRUE(cluster.until([&] { return first->has_name(); }));
  NameRunner second{cluster, "c", "mail"};
  cluster.run_for(1s);
  ASSERT_EQ(code("a", "POST", "/names/mail/handover", R"({"because":"a new disk"})"), 200U);
  cluster.run_for(1s);
  const auto turns = [&](const std::string& node) {
    const auto answer = cluster.ask(node, "GET", "/names/mail/history");
    return wire::parse_history(answer.body).value_or(wire::History{}).tenures;
  };
  ASSERT_EQ(turns("a").size(), 2U);
  const wire::PastTenure last = turns("a")[0];
  EXPECT_EQ(last.goose.id, cluster["c"].id());
  EXPECT_EQ(last.cause_code, "moved");
  EXPECT_EQ(last.cause, "an operator moved the service from " + cluster["b"].address());
  EXPECT_EQ(last.because, "a new disk");
  EXPECT_FALSE(last.until);
  const wire::PastTenure before = turns("a")[1];
  EXPECT_EQ(before.goose.id, cluster["b"].id());
  EXPECT_EQ(before.cause_code, "free");
  EXPECT_GE(before.lasted_ms, 900U);
  EXPECT_THAT(cluster.ask("a", "GET", "/metrics").body,
              HasSubstr(R"(duckduckgoose_name_changes_total{name="mail",cause="moved"} 1)"));
  EXPECT_THAT(cluster.ask("c", "GET", "/metrics").body,
              HasSubstr(R"(duckduckgoose_name_is_goose{name="mail"} 1)"));
  EXPECT_THAT(cluster.ask("a", "GET", "/history").body, ::testing::Not(HasSubstr("mail")));
  // The history file survives a restart, and the next goose continues the history.
  cluster.run_for(3s);
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  cluster.restart("a");
  EXPECT_EQ(turns("a").size(), 2U);
  cluster.run_for(1s);
  ASSERT_FALSE(turns(cluster.goose()).empty());
}

// Jobs started with `--once` often exit immediately.
TEST_F(SharedNames, service_history_records_a_tenure_that_lasts_only_milliseconds) {
  NameRunner job{cluster, "b", "report"};
  ASSERT_TRUE(cluster.until([&] { return job.has_name(); }));
  job.end();
  cluster.run_for(500ms);
  const auto answer = cluster.ask("a", "GET", "/names/report/history");
  const wire::History history = wire::parse_history(answer.body).value_or(wire::History{});
  ASSERT_EQ(history.tenures.size(), 1U);
  EXPECT_EQ(history.tenures[0].goose.id, cluster["b"].id());
  EXPECT_LT(history.tenures[0].lasted_ms, 50U);
}

// A new goose delays its response until the nodes have reported which services they hold.
TEST_F(SharedNames, are_all_listed_right_after_a_goose_change) {
  NameRunner runner{cluster, "b", "mail"};
  NameRunner other{cluster, "c", "web"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name() && other.has_name(); }));
  ASSERT_EQ(code("a", "POST", "/handover", "{}"), 200U);
  const wire::NamesPage page = names("a");
  ASSERT_EQ(page.names.size(), 2U);
  EXPECT_EQ(page.names[0].holder->id, cluster["b"].id());
  EXPECT_EQ(page.names[0].longer, true)
      << "expected since_ms to be only a lower bound, because an earlier goose granted the service";
  EXPECT_EQ(page.names[1].holder->id, cluster["c"].id());
}

TEST_F(SharedNames, duck_fetches_a_long_service_list_from_the_goose_in_pages) {
  std::vector<std::unique_ptr<NameRunner>> runners;
  for (int i = 0; i < 400; ++i) {
    const std::string name = std::string(60, 'n') + std::to_string(1000 + i);
    runners.push_back(std::make_unique<NameRunner>(cluster, i % 2 == 0 ? "b" : "c", name));
  }
  ASSERT_TRUE(cluster.until([&] { return names("a").names.size() == runners.size(); }));
  const auto first = cluster.ask("b", "GET", "/names");
  EXPECT_GT(first.body.size(), wire::body_bytes_max / 2)
      << "expected a list longer than one page, because paging would otherwise go untested";
  const wire::NamesPage page = names("b");
  EXPECT_EQ(page.names.size(), runners.size());
  EXPECT_TRUE(std::ranges::is_sorted(page.names, {}, &wire::ServiceStatus::name));
  EXPECT_FALSE(page.next);
}

// Any client can request a service's status, and each query makes the goose scan all services.
TEST_F(SharedNames, concurrent_requests_share_one_query_to_the_goose) {
  NameRunner runner{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  const auto calls = [&] {
    const std::string metrics = cluster.ask("c", "GET", "/metrics").body;
    const std::string line = R"(duckduckgoose_messages_total{type="call",direction="sent"} )";
    const auto at = metrics.find(line);
    return at == std::string::npos ? 0 : std::stoi(metrics.substr(at + line.size()));
  };
  const int before = calls();
  int answers = 0;
  for (int i = 0; i < 100; ++i) {
    fake::ask({.from = 0,
               .to = 0,
               .port = cluster["c"].port(),
               .method = net::Method::get,
               .target = "/names/mail/status"},
              10s, [&](const std::optional<net::Response>& it) {
                if (it && it->status == 200) ++answers;
              });
  }
  ASSERT_TRUE(cluster.until([&] { return answers == 100; }));
  EXPECT_LE(calls() - before, 3);
}

TEST(NameHistory, evicts_the_oldest_services_when_the_history_is_full) {
  NameHistory turns;
  const auto look = [&](int day) {
    return turns.update({{.name = "job-" + std::to_string(1000 + day),
                          .holder = wire::GooseStatus{.id = NodeId{1}},
                          .token = Token{1000U + static_cast<std::uint64_t>(day)}}},
                        Term{1}, wire::WallTime{std::chrono::hours{24 * day}});
  };
  for (int day = 1; day <= 1000; ++day) EXPECT_TRUE(look(day));
  EXPECT_EQ(turns.all().size(), NameHistory::names_max);
  EXPECT_EQ(turns.changes().size(), NameHistory::names_max);
  EXPECT_EQ(turns.turns_for("job-2000").size(), 1U);
  EXPECT_EQ(turns.turns_for("job-1999").front().lasted_ms, 86'400'000U);
  EXPECT_TRUE(turns.turns_for("job-1001").empty());
}

TEST_F(SharedNames, api_rejects_unknown_paths_wrong_methods_and_malformed_requests) {
  for (const char* path : {"/names/", "/names/mail", "/names/mail/", "/names/mail/members",
                           "/names/a%20b/status", "/names/-a/status"}) {
    EXPECT_EQ(code("a", "GET", path), 404U) << path;
  }
  EXPECT_EQ(code("a", "GET", "/names/mail/hold"), 405U);
  EXPECT_EQ(code("a", "POST", "/names", "{}"), 405U);
  EXPECT_EQ(code("a", "POST", "/names/mail/hold", "{}"), 400U);
  EXPECT_EQ(code("a", "POST", "/names/mail/handover", R"({"node":"b"})"), 400U);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
