#include "node/peers/redialer.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "one_machine.hpp"

namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;

/// One target that accepts links, and the links that were dialled to it.
class OneRoute : public OneMachine {
 protected:
  void SetUp() override {
    server = serve_links(loop, [this](net::Link link) { accepted.push_back(std::move(link)); });
    ASSERT_TRUE(server);
    target = {.address = "localhost:" + std::to_string(server->port()), .id = NodeId{2}};
    reach();
    routes.bound(target, NodeId{2});
  }

  /// Sets the targets, and waits until one more of them has been reached.
  void reach(const DialPolicy& policy = {}, const std::vector<DialTarget>& more = {}) {
    const std::size_t before = dialled.size();
    std::vector<DialTarget> targets{target};
    targets.insert(targets.end(), more.begin(), more.end());
    routes.set(targets, [](NodeId) { return false; }, policy);
    ASSERT_TRUE(until([&] { return dialled.size() == before + 1; }));
  }

  /// From now on this node is an observer with this patience. The target is linked.
  void be_patient(Duration timeout) {
    routes.set({target}, [](NodeId) { return true; }, {.timeout = timeout});
  }

  std::optional<net::Server> server;
  std::vector<net::Link> accepted;
  std::vector<net::Link> dialled;
  DialTarget reached;  ///< The last one.
  Keyring keyring;
  Redialer routes{loop, keyring, 1, [this](net::Link link, const DialTarget& to) {
                    dialled.push_back(std::move(link));
                    reached = to;
                  }};
  DialTarget target;
};

TEST_F(OneRoute, of_an_observer_is_dialled_again_after_a_wait) {
  const Instant lost_at = net::Loop::now();
  be_patient(400ms);
  routes.lost(NodeId{2}, Redialer::settled_after, {.why = "lost"});
  reach({.timeout = 400ms});
  EXPECT_GE(net::Loop::now() - lost_at, 200ms);
}

// If there were no wait, a thousand observers that search for a lost goose would all dial in the
// same moment.
TEST_F(OneRoute, of_an_observer_to_a_new_address_is_dialled_after_a_wait) {
  target.id.reset();
  const Instant new_at = net::Loop::now();
  reach({.timeout = 400ms});
  EXPECT_GE(net::Loop::now() - new_at, 200ms);
}

// The old link may be dead, and an observer would not notice it soon.
TEST_F(OneRoute, of_an_observer_is_replaced_when_the_voter_has_moved) {
  be_patient(400ms);
  target.address = "127.0.0.1:" + std::to_string(server->port());
  be_patient(400ms);
  be_patient(400ms);  // the links of this node may change meanwhile
  ASSERT_TRUE(until([&] { return dialled.size() == 2; }));
  EXPECT_EQ(reached.address, target.address);
}

TEST_F(OneRoute, that_ends_soon_is_dialled_again_after_growing_waits) {
  const Instant lost_at = net::Loop::now();
  routes.lost(NodeId{2}, Redialer::settled_after / 2, {.why = "lost"});
  reach();
  EXPECT_GE(net::Loop::now() - lost_at, net::DialBackoff::wait_min / 2);
}

// When a voter refuses this node, the address is a target again as soon as the link has ended. Its
// waits must go on growing.
TEST_F(OneRoute, to_an_address_without_an_id_keeps_its_growing_waits) {
  target.id.reset();
  reach();
  routes.bound(target, NodeId{2});
  const Instant began = net::Loop::now();
  for (int i = 0; i < 4; ++i) {
    routes.set({}, [](NodeId) { return true; }, {.is_urgent = true});
    routes.lost(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
    target.had_voter = !target.had_voter;  // it still is the same address
    reach({.is_urgent = true});
    routes.bound(target, NodeId{2});
  }
  EXPECT_GE(net::Loop::now() - began, (1 + 2 + 4 + 8) * net::DialBackoff::wait_min / 2);
}

// A voter is dialled by its name, and also at the numeric address where it was met. A voter that
// refuses this node would refuse it twice as often.
TEST_F(OneRoute, to_a_voter_that_refuses_uses_its_name_while_that_works) {
  const DialTarget place{"127.0.0.1:" + std::to_string(server->port()), std::nullopt, true};
  const DialPolicy policy{.is_urgent = true};
  const auto refuse = [&] {
    routes.bound(reached, NodeId{2});
    routes.lost(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
  };
  routes.lost(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
  reach(policy, {place});
  while (reached.id) {  // the place is new, so it is dialled once
    refuse();
    reach(policy, {place});
  }
  for (int i = 0; i < 4; ++i) {
    refuse();
    reach(policy, {place});
    EXPECT_EQ(reached.id, NodeId{2});
  }
  refuse();
  target.address = "localhost:1";
  reach(policy, {place});
  EXPECT_EQ(reached.id, std::nullopt);
}

TEST_F(OneRoute, of_a_lone_voter_is_dialled_after_long_waits) {
  const Instant lost_at = net::Loop::now();
  routes.set({target}, [](NodeId) { return true; }, {.backoff_min = 300ms});
  routes.lost(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
  reach({.backoff_min = 300ms});
  EXPECT_GE(net::Loop::now() - lost_at, 300ms);
}

TEST_F(OneRoute, to_a_voter_is_dialled_at_once_when_the_goose_is_lost) {
  be_patient(1h);
  routes.lost(NodeId{2}, Redialer::settled_after, {.why = "lost"});
  reach({.is_urgent = true});  // within 50 s, not half an hour
}

// A network that comes and goes ends each link soon. But the growing waits are only for nodes that
// refuse this one.
TEST_F(OneRoute, to_a_voter_is_dialled_soon_each_time_the_network_fails) {
  constexpr int times = 20;
  const Instant begin = net::Loop::now();
  for (int i = 0; i < times; ++i) {
    routes.lost(NodeId{2}, Duration{0}, {.why = "lost"});
    reach({.is_urgent = true});
    routes.bound(target, NodeId{2});
  }
  EXPECT_LT(net::Loop::now() - begin, 15s) << "growing waits are as long together, at least";
}

TEST_F(OneRoute, of_a_voter_is_dialled_again_as_soon_as_there_can_be_a_goose) {
  const Instant lost_at = net::Loop::now();
  routes.lost(NodeId{2}, Redialer::settled_after, {.why = "lost"});
  reach();
  EXPECT_GE(net::Loop::now() - lost_at, Redialer::election_delay);
  EXPECT_LT(net::Loop::now() - lost_at, net::DialBackoff::wait_min / 2);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
