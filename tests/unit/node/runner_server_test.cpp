#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "net/local.hpp"
#include "node/names/runner_server.hpp"
#include "test_cluster.hpp"
#include "wire/runner_protocol.hpp"

/// Tests how a node treats runner connections that send nothing, too much, or invalid messages.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

/// A local process that connects to the runner socket and sends whatever the test tells it to.
struct Caller {
  explicit Caller(TestCluster& cluster) {
    line = net::LocalConnection::connect(
        cluster.loop(), net::runner_socket_paths(cluster["a"].port(), "/a").front(),
        {.on_line = [this](std::string_view text) { heard += std::string{text} + "\n"; },
         .on_end = [this] { has_ended = true; }});
  }
  /// Sends the hello of a runner for this name.
  void greet(const std::string& name, names::RunnerProtocolRange versions = {}) const {
    line->send(wire::encode_line(names::RunnerHello{.versions = versions, .name = name}));
  }

  std::unique_ptr<net::LocalConnection> line;
  std::string heard;
  bool has_ended = false;
};

/// Lets the invocation `job` create a run of the job `backup`.
void create_run(TestCluster& cluster, Caller& job) {
  jobs::JobResponse response;
  for (const auto verdict : {jobs::JobVerdict::stale, jobs::JobVerdict::waiting}) {
    job.heard.clear();
    job.line->send(wire::encode_line(
        jobs::JobRequest{.name = "backup", .period = 1h, .clock = response.clock}));
    ASSERT_TRUE(cluster.until([&] { return !job.heard.empty(); }));
    response = std::get<jobs::JobResponse>(wire::decode_node_message(job.heard).value());
    ASSERT_EQ(response.verdict, verdict);
  }
}

class RunnerServer : public ::testing::Test {
 protected:
  SingleNodeCluster cluster;
};

TEST_F(RunnerServer, closes_a_connection_that_does_not_send_a_hello_in_time) {
  Caller silent{cluster};
  Caller runner{cluster};
  runner.greet("mail");
  cluster.run_for(node::RunnerServer::hello_timeout - 100ms);
  EXPECT_FALSE(silent.has_ended);
  cluster.run_for(200ms);
  EXPECT_TRUE(silent.has_ended);
  EXPECT_FALSE(runner.has_ended);
  EXPECT_THAT(runner.heard, HasSubstr(R"("cluster":"default","id":")" + cluster.id("a")));
}

TEST_F(RunnerServer, closes_a_connection_that_sends_an_invalid_message) {
  const std::string ask = wire::encode_line(names::RunnerRequest{.number = 1});
  for (const std::string& wrong : {std::string{"quack\n"}, ask}) {
    Caller caller{cluster};
    caller.line->send(wrong);
    EXPECT_TRUE(cluster.until([&] { return caller.has_ended; })) << wrong;
    EXPECT_THAT(caller.heard, HasSubstr(R"("refused":)")) << wrong;
  }
  Caller twice{cluster};
  twice.greet("mail");
  twice.greet("web");
  EXPECT_TRUE(cluster.until([&] { return twice.has_ended; }));
  EXPECT_THAT(cluster.log("a"), HasSubstr("a runner that sent an invalid message"));
}

TEST_F(RunnerServer, rejects_a_job_request_for_a_job_that_the_runner_did_not_announce) {
  const jobs::JobRequest done{
      .name = "backup", .period = 1h, .run = 1, .token = Token{1}, .exit_code = 0};
  Caller anonymous{cluster};
  Caller other{cluster};
  other.line->send(wire::encode_line(names::RunnerHello{.name = "mine", .records = true}));
  for (const Caller* it : {&anonymous, &other}) {
    it->line->send(wire::encode_line(done));
    EXPECT_TRUE(cluster.until([it] { return it->has_ended; }));
    EXPECT_THAT(it->heard, ::testing::Not(HasSubstr("verdict")));
  }
}

TEST(JobRecords, are_not_confirmed_until_a_quorum_has_saved_them) {
  ThreeNodeCluster cluster;
  ASSERT_EQ(cluster.goose(), "a");
  cluster.run_for(10s);
  Caller job{cluster};
  job.line->send(wire::encode_line(names::RunnerHello{.name = "backup", .records = true}));
  const auto send = [&](Duration clock) {
    EXPECT_TRUE(cluster.until([&] { return !job.heard.empty(); }));
    job.heard.clear();
    job.line->send(
        wire::encode_line(jobs::JobRequest{.name = "backup", .period = 1h, .clock = clock}));
    EXPECT_TRUE(cluster.until([&] { return !job.heard.empty(); }));
    return std::get<jobs::JobResponse>(wire::decode_node_message(job.heard).value());
  };
  const jobs::JobResponse first = send(Duration{0});
  ASSERT_EQ(first.verdict, jobs::JobVerdict::stale);
  for (const char* const voter : {"b", "c"}) cluster.cut_off(voter, true);
  EXPECT_EQ(send(first.clock).verdict, jobs::JobVerdict::unconfirmed);
}

TEST(JobRecords, do_not_prevent_the_retirement_of_a_task_with_the_same_name) {
  SingleNodeCluster cluster;
  cluster.run_for(10s);
  {
    const Caller task{cluster};
    task.line->send(wire::encode_line(names::RunnerHello{.name = "backup", .stays = true}));
    cluster.run_for(1s);
  }
  cluster.run_for(10s);
  Caller job{cluster};
  job.line->send(wire::encode_line(names::RunnerHello{.name = "backup", .records = true}));
  ASSERT_TRUE(cluster.until([&] { return !job.heard.empty(); }));
  ASSERT_NO_FATAL_FAILURE(create_run(cluster, job));
  for (const std::string it : {"disable", "enable"})
    EXPECT_LE(cluster.ask("a", "POST", "/names/backup/" + it, "{}").status, 202U) << it;
  EXPECT_THAT(cluster.ask("a", "POST", "/names/backup/disable", "{}").body,
              HasSubstr("is a scheduled job"));
}

/// Invokes `backup` on a cluster that has no job records, and returns the goose's response.
jobs::JobResponse first_run(TestCluster& cluster) {
  cluster.run_for(10s);
  Caller job{cluster};
  job.line->send(wire::encode_line(names::RunnerHello{.name = "backup", .records = true}));
  EXPECT_TRUE(cluster.until([&] { return !job.heard.empty(); }));
  create_run(cluster, job);
  return std::get<jobs::JobResponse>(wire::decode_node_message(job.heard).value());
}

// The monotonic clock starts again at each boot, so only the wall clock shows the downtime.
TEST(JobRecords, continue_the_clock_and_the_run_numbers_of_a_lost_table) {
  SingleNodeCluster cluster;
  const jobs::JobResponse lost = first_run(cluster);
  cluster.stop("a");
  cluster.disk().remove_at("/a/jobs");
  cluster.world().machine(0).set_ahead = 1h;
  cluster.restart("a");
  const jobs::JobResponse next = first_run(cluster);
  EXPECT_GE(next.clock, lost.clock + 1h + 10s);
  EXPECT_GT(next.run, lost.run);
}

// The table's clock stops at its limit, and no run would be due after that.
TEST(JobRecords, have_a_running_clock_even_if_the_wall_clock_was_centuries_ahead) {
  SingleNodeCluster cluster;
  cluster.world().machine(0).set_ahead = std::chrono::years{200};
  EXPECT_LT(first_run(cluster).clock, jobs::clock_max - std::chrono::years{100});
}

// After the restart, no request makes the goose read the records in its new term.
TEST(JobRecords, reach_new_voters_without_waiting_for_a_job) {
  SingleNodeCluster cluster;
  cluster.run_for(10s);
  Caller job{cluster};
  job.line->send(wire::encode_line(names::RunnerHello{.name = "backup", .records = true}));
  ASSERT_TRUE(cluster.until([&] { return !job.heard.empty(); }));
  ASSERT_NO_FATAL_FAILURE(create_run(cluster, job));
  cluster.stop("a");
  cluster.restart("a");
  for (const char* const voter : {"b", "c"}) cluster.start(voter, {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.agree() && cluster.status("a").voters == 3U; }));
  cluster.run_for(1s);
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_THAT(cluster.ask("b", "GET", "/jobs").body, HasSubstr(R"("name":"backup")"));
}

TEST_F(RunnerServer, sends_its_hello_and_disconnects_if_there_is_no_common_protocol_version) {
  Caller newer{cluster};
  newer.greet("mail", {.min = 2, .max = 3});
  ASSERT_TRUE(cluster.until([&] { return newer.has_ended; }));
  EXPECT_THAT(newer.heard, HasSubstr(R"("protocol":[1,1])"));
}

// Flooding the socket with idle connections must not lock out the runners.
TEST_F(RunnerServer, drops_the_oldest_connection_when_too_many_have_not_sent_a_hello) {
  std::deque<Caller> strangers;
  for (std::size_t i = 0; i <= node::RunnerServer::awaiting_hello_max; ++i)
    strangers.emplace_back(cluster);
  cluster.run_for(10ms);
  EXPECT_TRUE(strangers.front().has_ended);
  EXPECT_FALSE(strangers.back().has_ended);
}

TEST_F(RunnerServer, rejects_a_runner_that_would_exceed_the_service_limit) {
  std::deque<Caller> runners;
  for (std::size_t i = 0; i <= names::names_max; ++i) {
    runners.emplace_back(cluster).greet("name" + std::to_string(i));
    cluster.run_for(1ms);
  }
  EXPECT_THAT(runners.back().heard, HasSubstr("reached its limit of 256 services"));
  EXPECT_TRUE(runners.back().has_ended);
  EXPECT_FALSE(runners.front().has_ended);
}

// A service that fails and restarts every second must not exhaust the runner slots.
TEST_F(RunnerServer, limits_the_number_of_concurrent_runners) {
  std::deque<Caller> runners;
  const auto is_refused = [&] {
    runners.emplace_back(cluster).greet("mail");
    cluster.run_for(1ms);
    return runners.back().heard.contains("already has too many runners");
  };
  for (std::size_t i = 0; i < node::RunnerServer::runners_max; ++i) ASSERT_FALSE(is_refused()) << i;
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(is_refused());
  runners.pop_front();
  cluster.run_for(1ms);
  EXPECT_FALSE(is_refused());
  EXPECT_TRUE(is_refused());
}

}  // namespace
}  // namespace duckduckgoose::node::testing
