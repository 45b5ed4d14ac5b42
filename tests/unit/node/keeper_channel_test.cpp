#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "one_machine.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "test_cluster.hpp"

/// Tests what a node sends to its keeper, and how the node behaves when the keeper is gone.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class NodeWithKeeper : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster.world().lines[keeper] = {
        .on_packet = [this](std::string_view packet) { on_packet(packet); },
        .to_node = {},
        .end = {}};
    Settings settings = cluster.settings("a");
    settings.keeper = keeper;
    settings.liveness = liveness;
    live();
    cluster.start_as("a", settings);
    ASSERT_TRUE(cluster.until([this] { return cluster.goose() == "a"; }));
  }

  void on_packet(std::string_view packet) {
    const auto message = keeper::decode_from_node(packet);
    ASSERT_TRUE(message);
    messages.push_back(*message);
  }
  /// Simulates the keeper's periodic liveness tick.
  void live() {
    if (lives) ++liveness->keeper_ticks;
    cluster.world().call_at(cluster.world().now() + 20ms, 0, [this] { live(); });
  }
  void say(const keeper::FromKeeper& reply) {
    cluster.world().lines.at(keeper).to_node(keeper::encode(reply));
  }

  template <class L>
  [[nodiscard]] const L* last() const {
    for (auto it = messages.rbegin(); it != messages.rend(); ++it) {
      if (const auto* message = std::get_if<L>(&*it)) return message;
    }
    return nullptr;
  }

  static constexpr int keeper = 3;  ///< The file descriptor of the channel to the keeper.
  std::vector<keeper::FromNode> messages;
  os::SharedLiveness liveness = std::make_shared<os::Liveness>();
  bool lives = true;
  TestCluster cluster;
};

// A message would wake the keeper, which costs more than everything else that an idle goose does.
TEST_F(NodeWithKeeper, publishes_its_lease_expiry_without_sending_a_message) {
  EXPECT_TRUE(cluster.status("a").guarded);
  cluster.run_for(1s);
  messages.clear();
  for (int i = 0; i < 20; ++i) {
    cluster.run_for(100ms);
    EXPECT_GT(os::Liveness::get(liveness->lease_end), net::Loop::now());
    EXPECT_LE(net::Loop::now() - os::Liveness::get(liveness->goose_alive_at),
              keeper::beat_interval(promise_default));
  }
  EXPECT_THAT(messages, IsEmpty());
}

TEST_F(NodeWithKeeper, notifies_the_keeper_before_and_after_each_save) {
  const auto is_saving = [](const keeper::FromNode& it) {
    return std::holds_alternative<keeper::Saving>(it);
  };
  const auto is_saved = [](const keeper::FromNode& it) {
    return std::holds_alternative<keeper::Saved>(it);
  };
  ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"promise_ms":2000})").status, 200U);
  const auto begun = std::ranges::count_if(messages, is_saving);
  EXPECT_GT(begun, 0);
  EXPECT_EQ(std::ranges::count_if(messages, is_saved), begun);
}

// The keeper must know of a hold before the client does. If the node died in between, the keeper
// would release the promises too early.
TEST_F(NodeWithKeeper, notifies_the_keeper_of_a_hold_before_responding) {
  const Instant before = net::Loop::now();
  const auto answer = cluster.ask("a", "POST", "/hold", R"({"ms":100})");
  EXPECT_THAT(answer.body, HasSubstr(R"("held_for_ms":100)"));
  ASSERT_NE(last<keeper::HoldGranted>(), nullptr);
  EXPECT_GT(last<keeper::HoldGranted>()->until, before + 100ms);
}

TEST_F(NodeWithKeeper, does_not_grant_a_hold_if_the_keeper_is_unreachable) {
  cluster.world().lines.erase(keeper);
  const auto answer = cluster.ask("a", "POST", "/hold", R"({"ms":100})");
  EXPECT_THAT(answer.body, HasSubstr(R"("held_for_ms":0)"));
}

TEST_F(NodeWithKeeper, does_not_report_a_hold_if_its_lease_expires_before_it_responds) {
  cluster.start("b", {"a"});
  cluster.start("c", {"a"});
  cluster.run_for(10s);
  ASSERT_EQ(cluster.status("a").voters, 3U);  // a lone voter's lease never expires
  // Simulates a stall while the node is notifying the keeper, by making the node's clock jump
  // forward.
  cluster.world().lines.at(keeper).during_send = [this] { cluster.world().here().fast = 1000; };
  const auto answer = cluster.ask("a", "POST", "/hold", R"({"ms":100})");
  EXPECT_THAT(answer.body, StartsWith(R"({"mode":"duck")"));
  EXPECT_THAT(answer.body, HasSubstr(R"("held_for_ms":0)"));
}

// Voters accept a node's proof of death even while the node is alive, so only the keeper is allowed
// to see the proof.
TEST_F(NodeWithKeeper, gives_the_keeper_a_proof_of_death_that_the_voters_accept) {
  cluster.start("b", {"a"});
  cluster.start("c", {"a"});
  ASSERT_TRUE(cluster.until([this] {
    const auto* proof = last<keeper::Proof>();
    return proof != nullptr && proof->voters.size() == 2;
  }));
  const std::string request = last<keeper::Proof>()->request;
  EXPECT_THAT(request, StartsWith("POST /death HTTP/1.1"));
  const std::string body = request.substr(request.find("\r\n\r\n") + 4);
  EXPECT_EQ(cluster.ask("b", "POST", "/death", body).status, 204U);
  EXPECT_TRUE(cluster.until([this] { return cluster.status("b").cause_code == "proof_of_death"; }));
}

TEST_F(NodeWithKeeper, reports_itself_as_unguarded_while_the_keeper_is_unresponsive) {
  lives = false;
  const Instant since = net::Loop::now();
  ASSERT_TRUE(cluster.until([this] { return !cluster.status("a").guarded; }));
  EXPECT_GE(net::Loop::now() - since, keeper::leader_hang_timeout(promise_default) - 20ms);
  EXPECT_EQ(cluster.goose(), "a")
      << "expected node a to remain the goose, because no other node can take over";
  lives = true;
  EXPECT_TRUE(cluster.until([this] { return cluster.status("a").guarded; }));
}

TEST_F(NodeWithKeeper, exits_cleanly_when_the_keeper_requests_a_stop) {
  say(keeper::StopRequested{});
  ASSERT_TRUE(cluster.until([this] { return cluster.ended("a").has_value(); }));
  EXPECT_EQ(cluster.ended("a")->exit_code, exit_code::success);
  EXPECT_TRUE(cluster.until([this] { return last<keeper::CleanExit>() != nullptr; }));
}

TEST_F(NodeWithKeeper, exits_when_the_keeper_dies) {
  cluster.world().lines.at(keeper).end();
  ASSERT_TRUE(cluster.until([this] { return cluster.ended("a").has_value(); }));
  EXPECT_EQ(cluster.ended("a")->exit_code, exit_code::try_again);
  EXPECT_THAT(cluster.log("a"), HasSubstr("the keeper (watchdog process) died"));
}

// The keeper stops the command shortly before the last lease expiry that it was told about, so a
// last-moment renewal must not wait for the next periodic beat.
TEST_F(OneMachine, keeper_learns_of_a_lease_renewal_immediately) {
  constexpr int keeper = 3;
  world.lines[keeper] = {.on_packet = [](std::string_view) {}, .to_node = {}, .end = {}};
  const auto liveness = std::make_shared<os::Liveness>();
  Instant lease_end = net::Loop::now() + 200ms;
  supervise::KeeperChannel channel{loop,
                                   keeper,
                                   liveness,
                                   {.beat = [&] { return keeper::Beat{.lease_end = lease_end}; },
                                    .on_stop = {},
                                    .on_workload_message = {},
                                    .on_silent = [] {},
                                    .on_dead = {}}};
  ++liveness->keeper_ticks;
  channel.beat();
  ++liveness->keeper_ticks;
  lease_end += 1s;
  channel.keep_alive();
  EXPECT_EQ(os::Liveness::get(liveness->lease_end), lease_end);
}

// When a thousand links close simultaneously on a busy machine, the beat timer fires only after all
// of them have been handled. The keeper would kill a goose that stayed silent for that long.
TEST_F(OneMachine, busy_goose_signals_liveness_between_callbacks) {
  constexpr int keeper = 3;
  world.lines[keeper] = {.on_packet = [](std::string_view) {}, .to_node = {}, .end = {}};
  const auto liveness = std::make_shared<os::Liveness>();
  supervise::KeeperChannel line{
      loop,
      keeper,
      liveness,
      {.beat = [] { return keeper::Beat{.lease_end = net::Loop::now() + 1s}; },
       .on_stop = {},
       .on_workload_message = {},
       .on_silent = [] {},
       .on_dead = {}}};
  ++liveness->keeper_ticks;
  line.beat();
  int turns = 0;
  for (int i = 0; i < 1000; ++i) {
    loop.post([&] {
      world.spend(1ms);
      ++liveness->keeper_ticks;
      line.keep_alive();
      EXPECT_LT(world.now() - os::Liveness::get(liveness->goose_alive_at),
                keeper::leader_hang_timeout(promise_default) / 2);
      ++turns;
    });
  }
  ASSERT_TRUE(until([&] { return turns == 1000; }));
}

// A runner's keeper sleeps for a quarter of a promise, so its silence counts only after that.
TEST_F(OneMachine, runner_gives_its_keeper_the_full_timeout_after_the_keeper_is_due) {
  constexpr int keeper = 3;
  world.lines[keeper] = {.on_packet = [](std::string_view) {}, .to_node = {}, .end = {}};
  const auto liveness = std::make_shared<os::Liveness>();
  const Instant began = net::Loop::now();
  supervise::KeeperChannel channel{
      loop,
      keeper,
      liveness,
      {.beat = [&] { return keeper::Beat{.lease_end = began + 2s, .is_granted_by_goose = true}; },
       .on_stop = {},
       .on_workload_message = {},
       .on_silent = [] {},
       .on_dead = {}}};
  ++liveness->keeper_ticks;
  channel.beat();
  ASSERT_TRUE(until([&] { return channel.is_silent(); }));
  EXPECT_GE(net::Loop::now() - began, 500ms);
  EXPECT_LT(net::Loop::now() - began, 650ms);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
