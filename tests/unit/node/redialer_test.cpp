#include "node/peers/redialer.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "one_machine.hpp"

namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;

/// A `Redialer` with a single target, which accepts every link.
class OneRoute : public OneMachine {
 protected:
  void SetUp() override {
    server = serve_links(loop, [this](net::Link link) { accepted.push_back(std::move(link)); });
    ASSERT_TRUE(server);
    target = {.address = "localhost:" + std::to_string(server->port()), .id = NodeId{2}};
    reach();
    routes.on_bound(target, NodeId{2});
  }

  /// Sets the targets, and waits for one more dial to succeed.
  void reach(const DialPolicy& policy = {}, const std::vector<DialTarget>& more = {}) {
    const std::size_t before = dialled.size();
    std::vector<DialTarget> targets{target};
    targets.insert(targets.end(), more.begin(), more.end());
    routes.set(targets, [](NodeId) { return false; }, policy);
    ASSERT_TRUE(until([&] { return dialled.size() == before + 1; }));
  }

  /// Makes this node an observer with this redial timeout, and treats the target as connected.
  void be_patient(Duration timeout) {
    routes.set({target}, [](NodeId) { return true; }, {.timeout = timeout});
  }

  std::optional<net::Server> server;
  std::vector<net::Link> accepted;
  std::vector<net::Link> dialled;
  DialTarget reached;  ///< The target of the last successful dial.
  Keyring keyring;
  Redialer routes{loop, keyring, 1, [this](net::Link link, const DialTarget& to) {
                    dialled.push_back(std::move(link));
                    reached = to;
                  }};
  DialTarget target;
};

TEST_F(OneRoute, observer_waits_before_redialling) {
  const Instant lost_at = net::Loop::now();
  be_patient(400ms);
  routes.on_link_down(NodeId{2}, Redialer::settled_after, {.why = "lost"});
  reach({.timeout = 400ms});
  EXPECT_GE(net::Loop::now() - lost_at, 200ms);
}

// Without the delay, a thousand observers searching for a lost goose would all dial simultaneously.
TEST_F(OneRoute, observer_waits_before_dialling_a_new_address) {
  target.id.reset();
  const Instant new_at = net::Loop::now();
  reach({.timeout = 400ms});
  EXPECT_GE(net::Loop::now() - new_at, 200ms);
}

// The old link might be dead, and an observer would be slow to notice.
TEST_F(OneRoute, observer_redials_when_the_voter_changes_its_address) {
  be_patient(400ms);
  target.address = "127.0.0.1:" + std::to_string(server->port());
  be_patient(400ms);
  be_patient(400ms);  // set() might be called again before the dial starts
  ASSERT_TRUE(until([&] { return dialled.size() == 2; }));
  EXPECT_EQ(reached.address, target.address);
}

TEST_F(OneRoute, backs_off_after_a_short_lived_link) {
  const Instant lost_at = net::Loop::now();
  routes.on_link_down(NodeId{2}, Redialer::settled_after / 2, {.why = "lost"});
  reach();
  EXPECT_GE(net::Loop::now() - lost_at, net::DialBackoff::backoff_min / 2);
}

// When a voter rejects this node, its address becomes a target again as soon as the link closes.
// That must not reset the backoff.
TEST_F(OneRoute, keeps_backing_off_after_rejections_from_a_target_with_an_unknown_id) {
  target.id.reset();
  reach();
  routes.on_bound(target, NodeId{2});
  const Instant began = net::Loop::now();
  for (int i = 0; i < 4; ++i) {
    routes.set({}, [](NodeId) { return true; }, {.is_urgent = true});
    routes.on_link_down(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
    target.had_voter = !target.had_voter;  // the address is still the same
    reach({.is_urgent = true});
    routes.on_bound(target, NodeId{2});
  }
  EXPECT_GE(net::Loop::now() - began, (1 + 2 + 4 + 8) * net::DialBackoff::backoff_min / 2);
}

// The targets are updated a few milliseconds after a link has closed. Until then, the IP address of
// a voter that has just rejected this node is neither connected nor a target.
TEST_F(OneRoute, keeps_backing_off_while_the_address_of_a_rejecting_voter_is_briefly_no_target) {
  const DialTarget place{target.address, std::nullopt, true};
  const DialPolicy policy{.is_urgent = true};
  target.address = "localhost:1";
  routes.stop();
  reach(policy, {place});
  const Instant began = net::Loop::now();
  for (int i = 0; i < 4; ++i) {
    routes.on_bound(place, NodeId{2});
    routes.set({target}, [](NodeId) { return true; }, policy);
    routes.on_link_down(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
    routes.set({target}, [](NodeId) { return false; }, policy);
    reach(policy, {place});
  }
  EXPECT_GE(net::Loop::now() - began, (1 + 2 + 4 + 8) * net::DialBackoff::backoff_min / 2);
}

// The node might have adopted the name by mistake, which it can find out only by dialling it.
TEST_F(OneRoute, dials_a_connected_peers_former_name_after_reaching_itself_there) {
  const DialTarget name{.address = target.address};
  const auto is_linked = [](NodeId) { return true; };
  routes.set({target, name}, is_linked, {});
  ASSERT_TRUE(until([&] { return dialled.size() == 2; }));
  routes.on_bound(name, NodeId{2});
  routes.on_self_dial(target);
  routes.set({target, name}, is_linked, {});
  EXPECT_TRUE(until([&] { return dialled.size() == 3; }));
}

// A voter is dialled both by its host name and at the IP address where it was last seen. Redialling
// both addresses would double the load on a voter that rejects this node.
TEST_F(OneRoute, redials_a_rejecting_voter_by_ip_address_only_if_its_host_name_fails) {
  const DialTarget place{"127.0.0.1:" + std::to_string(server->port()), std::nullopt, true};
  const DialPolicy policy{.is_urgent = true};
  const auto refuse = [&] {
    routes.on_bound(reached, NodeId{2});
    routes.on_link_down(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
  };
  routes.on_link_down(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
  reach(policy, {place});
  while (reached.id) {  // the IP address is a new target, so it is dialled once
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

TEST_F(OneRoute, sole_voter_waits_for_the_minimum_backoff_before_redialling) {
  const Instant lost_at = net::Loop::now();
  routes.set({target}, [](NodeId) { return true; }, {.backoff_min = 300ms});
  routes.on_link_down(NodeId{2}, 0ms, {.why = "refused", .was_closed = true});
  reach({.backoff_min = 300ms});
  EXPECT_GE(net::Loop::now() - lost_at, 300ms);
}

TEST_F(OneRoute, redials_a_voter_immediately_when_the_goose_is_lost) {
  be_patient(1h);
  routes.on_link_down(NodeId{2}, Redialer::settled_after, {.why = "lost"});
  reach({.is_urgent = true});  // within 50 s, not half an hour
}

// On a flapping network every link is short-lived, but the backoff is meant only for peers that
// reject this node.
TEST_F(OneRoute, urgent_redial_does_not_back_off_after_network_failures) {
  constexpr int times = 20;
  const Instant begin = net::Loop::now();
  for (int i = 0; i < times; ++i) {
    routes.on_link_down(NodeId{2}, Duration{0}, {.why = "lost"});
    reach({.is_urgent = true});
    routes.on_bound(target, NodeId{2});
  }
  EXPECT_LT(net::Loop::now() - begin, 15s)
      << "expected 20 redials in less than 15 s, the minimum that they would take with backoff";
}

TEST_F(OneRoute, voter_delays_redialling_a_lost_peer_just_long_enough_for_an_election) {
  const Instant lost_at = net::Loop::now();
  routes.on_link_down(NodeId{2}, Redialer::settled_after, {.why = "lost"});
  reach();
  EXPECT_GE(net::Loop::now() - lost_at, Redialer::election_delay);
  EXPECT_LT(net::Loop::now() - lost_at, net::DialBackoff::backoff_min / 2);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
