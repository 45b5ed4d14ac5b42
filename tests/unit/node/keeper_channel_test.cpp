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

/// The messages of a node to its keeper, and its behaviour when the keeper is gone.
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
  /// The keeper says again and again that it lives.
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

  static constexpr int keeper = 3;  ///< The descriptor that leads to it.
  std::vector<keeper::FromNode> messages;
  os::SharedLiveness liveness = std::make_shared<os::Liveness>();
  bool lives = true;
  TestCluster cluster;
};

// A message would wake the keeper, and cost more than all else that an idle goose does.
TEST_F(NodeWithKeeper, tells_the_keeper_without_a_message_until_when_its_lease_lasts) {
  EXPECT_TRUE(cluster.status("a").guarded);
  cluster.run_for(1s);
  messages.clear();
  for (int i = 0; i < 20; ++i) {
    cluster.run_for(100ms);
    EXPECT_GT(os::Liveness::get(liveness->lease_end), net::Loop::now());
    EXPECT_LE(net::Loop::now() - os::Liveness::get(liveness->goose),
              keeper::beat_interval(promise_default));
  }
  EXPECT_THAT(messages, IsEmpty());
}

TEST_F(NodeWithKeeper, tells_the_keeper_before_and_after_each_save) {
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
TEST_F(NodeWithKeeper, tells_the_keeper_of_a_hold_before_it_answers) {
  const Instant before = net::Loop::now();
  const auto answer = cluster.ask("a", "POST", "/hold", R"({"ms":100})");
  EXPECT_THAT(answer.body, HasSubstr(R"("held_for_ms":100)"));
  ASSERT_NE(last<keeper::Held>(), nullptr);
  EXPECT_GT(last<keeper::Held>()->until, before + 100ms);
}

TEST_F(NodeWithKeeper, gives_no_hold_if_the_keeper_cannot_be_told) {
  cluster.world().lines.erase(keeper);
  const auto answer = cluster.ask("a", "POST", "/hold", R"({"ms":100})");
  EXPECT_THAT(answer.body, HasSubstr(R"("held_for_ms":0)"));
}

TEST_F(NodeWithKeeper, reports_no_hold_if_its_lease_expires_before_it_responds) {
  cluster.start("b", {"a"});
  cluster.start("c", {"a"});
  cluster.run_for(10s);
  ASSERT_EQ(cluster.status("a").voters, 3U);  // a lone voter's lease never expires
  // The node stalls while it tells the keeper: its clock jumps by the time elapsed so far.
  cluster.world().lines.at(keeper).during_send = [this] { cluster.world().here().fast = 1000; };
  const auto answer = cluster.ask("a", "POST", "/hold", R"({"ms":100})");
  EXPECT_THAT(answer.body, StartsWith(R"({"mode":"duck")"));
  EXPECT_THAT(answer.body, HasSubstr(R"("held_for_ms":0)"));
}

// Voters believe this proof even while the node is alive. So only the keeper may ever see it.
TEST_F(NodeWithKeeper, gives_the_keeper_the_proof_of_its_death) {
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

TEST_F(NodeWithKeeper, is_not_guarded_by_a_keeper_that_is_silent) {
  lives = false;
  const Instant since = net::Loop::now();
  ASSERT_TRUE(cluster.until([this] { return !cluster.status("a").guarded; }));
  EXPECT_GE(net::Loop::now() - since, keeper::leader_hang_timeout(promise_default) - 20ms);
  EXPECT_EQ(cluster.goose(), "a") << "there is no other node";
  lives = true;
  EXPECT_TRUE(cluster.until([this] { return cluster.status("a").guarded; }));
}

TEST_F(NodeWithKeeper, stops_and_owes_nothing_when_its_keeper_asks_for_it) {
  say(keeper::StopRequested{});
  ASSERT_TRUE(cluster.until([this] { return cluster.ended("a").has_value(); }));
  EXPECT_EQ(cluster.ended("a")->exit_code, exit_code::success);
  EXPECT_TRUE(cluster.until([this] { return last<keeper::CleanExit>() != nullptr; }));
}

TEST_F(NodeWithKeeper, stops_when_its_keeper_is_dead) {
  cluster.world().lines.at(keeper).end();
  ASSERT_TRUE(cluster.until([this] { return cluster.ended("a").has_value(); }));
  EXPECT_EQ(cluster.ended("a")->exit_code, exit_code::try_again);
  EXPECT_THAT(cluster.log("a"), HasSubstr("the keeper (watchdog process) died"));
}

// The keeper stops the command shortly before the end of the lease that it knows, so a renewal that
// comes just in time must not wait for the next sign of life.
TEST_F(OneMachine, keeper_learns_of_a_renewal_immediately) {
  constexpr int keeper = 3;
  world.lines[keeper] = {.on_packet = [](std::string_view) {}, .to_node = {}, .end = {}};
  const auto liveness = std::make_shared<os::Liveness>();
  Instant lease_end = net::Loop::now() + 200ms;
  supervise::KeeperChannel channel{loop,
                                   keeper,
                                   liveness,
                                   {.beat = [&] { return keeper::Beat{.lease_end = lease_end}; },
                                    .on_stop = {},
                                    .on_work = {},
                                    .on_silent = [] {},
                                    .on_dead = {}}};
  ++liveness->keeper_ticks;
  channel.beat();
  ++liveness->keeper_ticks;
  lease_end += 1s;
  channel.keep_alive();
  EXPECT_EQ(os::Liveness::get(liveness->lease_end), lease_end);
}

// A thousand links end at once on a busy machine. The timer of the next word comes after all of
// them, and the keeper would kill a goose that is silent for so long.
TEST_F(OneMachine, goose_with_very_much_to_do_says_in_between_that_it_lives) {
  constexpr int keeper = 3;
  world.lines[keeper] = {.on_packet = [](std::string_view) {}, .to_node = {}, .end = {}};
  const auto liveness = std::make_shared<os::Liveness>();
  supervise::KeeperChannel line{
      loop,
      keeper,
      liveness,
      {.beat = [] { return keeper::Beat{.lease_end = net::Loop::now() + 1s}; },
       .on_stop = {},
       .on_work = {},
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
      EXPECT_LT(world.now() - os::Liveness::get(liveness->goose),
                keeper::leader_hang_timeout(promise_default) / 2);
      ++turns;
    });
  }
  ASSERT_TRUE(until([&] { return turns == 1000; }));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
