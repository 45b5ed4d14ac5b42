#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "name_runner.hpp"
#include "node/names/runner_server.hpp"
#include "test_cluster.hpp"

/// Tests what happens to a service when its runner dies before running the on-duck hook.
namespace duckduckgoose::node::testing {
namespace {

class DeadRunner : public ::testing::Test {
 protected:
  void SetUp() override { die(mark(1)); }
  void die(const names::RunnerHello& hello) {
    cluster.found({"a", "b"}, 1);
    dead = std::make_unique<NameRunner>(cluster, "a", "web", hello);
    ASSERT_TRUE(cluster.until([this] { return dead->has_name(); }));
    other = std::make_unique<NameRunner>(cluster, "b", "web");
    cluster.run_for(1s);
    dead.reset();
  }
  static names::RunnerHello mark(std::uint8_t run) { return {.run = {run}, .hook = true}; }

  TestCluster cluster;
  std::unique_ptr<NameRunner> dead;
  std::unique_ptr<NameRunner> other;
};

TEST_F(DeadRunner, keeps_its_service_until_the_restarted_runner_has_run_the_on_duck_hook) {
  cluster.run_for(node::RunnerServer::restart_timeout - 1s);
  NameRunner next{cluster, "a", "web", mark(2)};
  next.end();  // the runner requests the service only after its on-duck hook has finished
  cluster.run_for(20s);
  EXPECT_FALSE(other->has_name());
  next.wait();
  EXPECT_TRUE(cluster.until([&] { return other->has_name() || next.has_name(); }));
}

class DeadRunnerWithoutAddress : public DeadRunner {
 protected:
  void SetUp() override { die({.run = {1}, .hook = true, .has_vip = false}); }
};

// The dead runner's last lease expires 1.65 to 2 s after its death.
TEST_F(DeadRunnerWithoutAddress, loses_its_service_after_the_on_duck_hook_and_lease_expiry) {
  cluster.run_for(1300ms);
  const NameRunner next{cluster, "a", "web", mark(2)};
  cluster.run_for(300ms);
  EXPECT_FALSE(other->has_name() || next.has_name());
  cluster.run_for(450ms);
  EXPECT_TRUE(other->has_name());
}

// An unguarded virtual IP might outlast the lease.
TEST_F(DeadRunner, keeps_its_service_past_lease_expiry_if_it_might_have_a_virtual_ip) {
  cluster.run_for(1300ms);
  const NameRunner next{cluster, "a", "web", mark(2)};
  cluster.run_for(1700ms);
  EXPECT_FALSE(other->has_name() || next.has_name());
}

TEST_F(DeadRunner, keeps_its_service_until_its_keeper_has_run_the_on_duck_hook) {
  cluster.run_for(node::RunnerServer::restart_timeout - 1s);
  EXPECT_FALSE(other->has_name());
  NameRunner keeper{cluster, "a", "web", mark(1)};
  keeper.end();
  EXPECT_TRUE(cluster.until([this] { return other->has_name(); }));
}

TEST_F(DeadRunner, loses_its_service_if_the_runner_is_not_restarted_in_time) {
  cluster.run_for(node::RunnerServer::restart_timeout - 1s);
  EXPECT_FALSE(other->has_name());
  EXPECT_TRUE(cluster.until([this] { return other->has_name(); }));
}

TEST_F(DeadRunner, loses_its_service_if_the_on_duck_hook_fails) {
  NameRunner next{cluster, "a", "web", mark(2)};
  next.end();
  cluster.run_for(10s);
  EXPECT_FALSE(other->has_name());
  next.send(names::Report{.trouble = "the on-duck hook fails", .on_duck_failure = "exit code 2"});
  EXPECT_TRUE(cluster.until([this] { return other->has_name(); }));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
