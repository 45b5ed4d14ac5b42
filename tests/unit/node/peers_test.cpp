#include "node/peers/peers.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <utility>
#include <vector>

#include "net/dialer.hpp"
#include "one_machine.hpp"
#include "wire/frame.hpp"

namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

constexpr ClusterId cluster{7};
constexpr Incarnation me{.id = NodeId{1}, .starts = 1, .nonce = {9}};

wire::Hello hello_of(NodeId id, std::uint64_t starts = 1, std::uint64_t link = 0) {
  wire::Hello hello;
  hello.version = "0.1.0";
  hello.cluster_id = cluster;
  hello.incarnation = {.id = id, .starts = starts, .nonce = {9}};
  hello.saves = 1;
  hello.address = "localhost:9";
  hello.link = link;
  return hello;
}

/// A node that accepts every peer and records the callbacks that it receives.
class AcceptingOwner final : public ThisNode, public PeersOwner {
 public:
  [[nodiscard]] NodeId id() const override { return me.id; }
  [[nodiscard]] wire::Hello hello() const override {
    wire::Hello hello = hello_of(me.id);
    if (fresh) hello.cluster_id.reset();
    return hello;
  }
  [[nodiscard]] wire::Welcome welcome() const override {
    return {.enrolment = wire::Welcome::Enrolment{}};
  }
  void on_local_address(const std::string& /*local*/) override {}
  [[nodiscard]] bool on_self_dial(const std::string& address) override {
    found.push_back(address);
    return false;
  }
  [[nodiscard]] bool is_old_copy(const wire::Hello& /*joiner*/) override { return false; }
  [[nodiscard]] std::optional<Refusal> on_link_up(const wire::Hello& theirs,
                                                  bool is_reconnect) override {
    if (is_reconnect) anew.push_back(theirs.incarnation.id);
    return std::nullopt;
  }
  [[nodiscard]] Message rejection(NodeId /*to*/, Refusal /*why*/) const override { return {}; }
  void on_peer_hosts(NodeId who, const std::vector<std::string>& hosts) override {
    met.emplace_back(who, hosts);
  }
  void on_link_down(NodeId /*who*/, const LostLink& link) override { losses.push_back(link.why); }
  void on_message(Message /*message*/, const wire::NamePayload& /*name_payload*/) override {}
  void on_names(const Incarnation& /*from*/, const wire::NamePayload& /*name_payload*/) override {}
  void on_unsupported(NodeId /*who*/, const std::string& /*type*/) override {}
  void on_call(NodeId /*who*/, const wire::Call& /*call*/) override {}
  void on_introduction(const std::string& /*address*/) override {}
  void on_dial_result(NodeId /*looked_for*/, const wire::Hello& /*theirs*/) override {}
  void on_foreign_cluster(const std::string& /*who*/, const wire::Hello& /*theirs*/) override {}
  [[nodiscard]] Joiner* joiner() override { return nullptr; }

  bool fresh = false;
  std::vector<std::pair<NodeId, std::vector<std::string>>> met;
  std::vector<NodeId> anew;
  std::vector<std::string> losses;
  std::vector<std::string> found;
};

/// One node's `Peers`, and fake nodes that dial it.
class OneNode : public OneMachine {
 protected:
  struct Other {
    net::DialAttempt dial;
    net::Link link;
    std::vector<std::string> heard;
    std::string end;
    bool is_over = false;
  };

  void SetUp() override {
    server = serve_links(loop, [this](net::Link link) { peers.accept(std::move(link)); });
    ASSERT_TRUE(server);
  }

  /// Dials in as another node, and sends a hello if `id` is set.
  Other& join(std::optional<NodeId> id, std::uint64_t starts = 1, std::uint64_t link = 0) {
    Other& other = others.emplace_back();
    other.dial = net::DialAttempt{
        loop, "localhost:" + std::to_string(server->port()), net::DialOptions{},
        [&other, id, starts, link](std::expected<net::Link, net::DialError> done) {
          ASSERT_TRUE(done) << done.error().text();
          other.link = std::move(*done);
          other.link.start([&other](std::string_view text) { other.heard.emplace_back(text); },
                           [&other](net::LinkEnd, std::string_view text) {
                             other.end = text;
                             other.is_over = true;
                           });
          if (id) other.link.send(wire::encode(hello_of(*id, starts, link)));
        }};
    return other;
  }

  AcceptingOwner owner;
  static constexpr std::size_t links_borne = 100;
  Log log{{.sink = [](std::string_view) {}}};
  Keyring keyring;
  Peers peers{loop, log, keyring, owner, owner, 1, links_borne};
  std::optional<net::Server> server;
  std::list<Other> others;
};

Message notice() {
  return {.cluster = cluster,
          .from = me,
          .to = {},
          .saves = 1,
          .term = Term{1},
          .stamp = {},
          .config = Configuration{},
          .body = Notice{.leader = me, .cause = {}}};
}

TEST_F(OneNode, encodes_a_broadcast_message_only_once_for_all_peers) {
  constexpr std::size_t ducks = 50;
  for (std::size_t i = 0; i < ducks; ++i) join(NodeId{100 + i});
  ASSERT_TRUE(until([&] { return peers.size() == ducks; }));
  ASSERT_EQ(peers.counts().encoded_messages, 0U);
  peers.send_to_others(notice(), {NodeId{100}, NodeId{101}});
  EXPECT_EQ(peers.counts().encoded_messages, 1U);
  const auto has_heard = [](const Other& it) { return it.heard.size() == 2; };  // after the hello
  ASSERT_TRUE(until([&] { return std::ranges::count_if(others, has_heard) == ducks - 2; }));
  EXPECT_FALSE(has_heard(others.front()))
      << "expected no notice for node 100, because the broadcast excludes it";
  for (const Other& it : others) {
    if (!has_heard(it)) continue;
    EXPECT_EQ(it.heard.back(), wire::encode(notice()));
  }
  peers.send_to_others(notice(), peers.ids());
  EXPECT_EQ(peers.counts().encoded_messages, 1U)
      << "expected no further encoding for a broadcast that excludes every peer";
}

TEST_F(OneNode, accepts_new_peers_beyond_the_link_limit_only_if_they_are_voters) {
  for (std::size_t i = 0; i < links_borne; ++i) join(NodeId{100 + i});
  ASSERT_TRUE(until([&] { return peers.size() == links_borne; }));
  const Other& one_more = join(NodeId{1000});
  ASSERT_TRUE(until([&] { return one_more.is_over; }));
  peers.set_targets({{.address = "localhost:1", .id = NodeId{1001}}}, {});
  join(NodeId{1001});
  EXPECT_TRUE(until([&] { return peers.has(NodeId{1001}); }));
  const Other& again = join(NodeId{100});
  EXPECT_TRUE(until([&] { return others.front().is_over; }))
      << "expected node 100's old link to be closed in favour of its new link";
  EXPECT_FALSE(again.is_over);
  EXPECT_FALSE(peers.has(NodeId{1000}));
}

TEST_F(OneNode, drops_the_oldest_link_when_too_many_peers_have_not_sent_a_hello) {
  const Other& oldest = join(std::nullopt);
  ASSERT_TRUE(until([&] { return !oldest.heard.empty(); }));
  for (std::size_t i = 0; i < Peers::unbound_max; ++i) join(std::nullopt);
  ASSERT_TRUE(until([&] { return oldest.is_over; }));
  EXPECT_EQ(std::ranges::count(others, true, &Other::is_over), 1);
  EXPECT_EQ(peers.counts().refused_links, 1U);
  join(NodeId{100});
  EXPECT_TRUE(until([&] { return peers.size() == 1; }))
      << "expected a peer that sends a hello to be accepted despite the idle links";
}

// If the node kept those links open, the peer would wait 20 s before redialling.
TEST_F(OneNode, closes_its_earlier_links_when_it_joins_a_cluster) {
  owner.fresh = true;
  const Other& other = join(NodeId{100});
  ASSERT_TRUE(until([&] { return !other.heard.empty(); }));
  owner.fresh = false;
  peers.on_joined();
  ASSERT_TRUE(until([&] { return other.is_over; }));
  EXPECT_EQ(other.end, "the peer has just joined a cluster and needs a new connection");
}

TEST_F(OneNode, fails_pending_calls_when_the_peer_restarts) {
  join(NodeId{100});
  ASSERT_TRUE(until([&] { return peers.has(NodeId{100}); }));
  std::optional<bool> was_answered;
  ASSERT_TRUE(peers.call(NodeId{100}, "GET", "/status", {}, [&](std::optional<wire::Reply> reply) {
    was_answered = reply.has_value();
  }));
  join(NodeId{100}, 2);
  ASSERT_TRUE(until([&] { return was_answered.has_value(); }));
  EXPECT_FALSE(*was_answered);
  EXPECT_EQ(owner.met.size(), 2U)
      << "expected the peer's address to be recorded both before and after its restart";
}

// The older link's packets are being dropped, so no reply arrives on it.
TEST_F(OneNode, fails_pending_calls_on_a_dead_link_even_if_a_newer_link_exists) {
  Other& older = join(NodeId{100}, 1, 1);
  ASSERT_TRUE(until([&] { return peers.has(NodeId{100}); }));
  std::optional<bool> was_answered;
  ASSERT_TRUE(peers.call(NodeId{100}, "GET", "/status", {}, [&](std::optional<wire::Reply> reply) {
    was_answered = reply.has_value();
  }));
  join(NodeId{100}, 1, 2);
  ASSERT_TRUE(until([&] { return owner.anew.size() == 1; }));
  EXPECT_FALSE(was_answered) << "expected the call to stay pending while the older link is open";
  older.link.close(1000, "the cable is out");
  ASSERT_TRUE(until([&] { return was_answered.has_value(); }));
  EXPECT_FALSE(*was_answered);
  EXPECT_TRUE(peers.has(NodeId{100}));
}

/// A fake peer that accepts a link and sends a hello.
struct DialledNode {
  DialledNode(net::Loop& loop, NodeId id, std::uint64_t links = 0)
      : server{serve_links(loop, [this, id, links](net::Link taken) {
          link = std::move(taken);
          link.start([this](std::string_view) { ++frames; },
                     [this](net::LinkEnd, std::string_view) { is_over = true; });
          link.send(wire::encode(hello_of(id, 1, links)));
        })} {}
  [[nodiscard]] std::string address() const {
    return "localhost:" + std::to_string(server->port());
  }
  net::Link link;
  std::size_t frames = 0;
  bool is_over = false;
  std::optional<net::Server> server;
};

TEST_F(OneNode, records_the_address_at_which_a_dialled_peer_listens) {
  const DialledNode two{loop, NodeId{2}};
  join(NodeId{2});
  ASSERT_TRUE(until([&] { return peers.has(NodeId{2}); }));
  peers.set_targets({{two.address(), std::nullopt}}, {});
  ASSERT_TRUE(until([&] { return owner.met.size() == 2; }))
      << "expected the peer's address to be recorded for both the inbound and the dialled link";
  EXPECT_THAT(owner.met.back().second, ::testing::ElementsAre("127.0.0.1"));
}

// n2 has lost the link that this node, n1, dialled, so n2 dials back. n1 might not notice the loss
// for a long time, but must send on the new link.
TEST_F(OneNode, sends_on_the_link_that_both_sides_consider_newer) {
  const DialledNode two{loop, NodeId{2}, 5};
  peers.set_targets({{two.address(), NodeId{2}}}, {});
  ASSERT_TRUE(until([&] { return peers.has(NodeId{2}) && two.frames == 1; }));
  const Other& anew = join(NodeId{2}, 1, 6);
  ASSERT_TRUE(until([&] { return owner.anew.size() == 1; }));
  peers.introduce(NodeId{2}, "localhost:3");
  EXPECT_TRUE(until([&] { return anew.heard.size() == 2; }));
  EXPECT_EQ(two.frames, 1U);
}

TEST_F(OneNode, sends_on_the_link_dialled_by_the_lower_id_after_a_simultaneous_dial) {
  const DialledNode two{loop, NodeId{2}, 6};
  peers.set_targets({{two.address(), NodeId{2}}}, {});
  ASSERT_TRUE(until([&] { return peers.has(NodeId{2}) && two.frames == 1; }));
  const Other& other = join(NodeId{2}, 1, 5);
  ASSERT_TRUE(until([&] { return owner.met.size() == 1 && other.is_over; }))
      << "expected the inbound link to be closed without the peer's address being recorded again";
  peers.introduce(NodeId{2}, "localhost:3");
  EXPECT_TRUE(until([&] { return two.frames == 2; }));
  EXPECT_TRUE(owner.anew.empty());
}

// n2 dialled this node, n1, while both were voters. n1 is now an observer, so n2 will never redial
// it.
TEST_F(OneNode, observer_renews_an_inbound_link_from_a_voter_after_secret_rotation) {
  const DialledNode two{loop, NodeId{2}};
  join(NodeId{2});
  ASSERT_TRUE(until([&] { return peers.has(NodeId{2}); }));
  peers.set_targets({{two.address(), NodeId{2}}}, {.timeout = 2ms});
  peers.renew_one_link();
  world.run_until(world.now() + 1s);
  ASSERT_EQ(two.frames, 0U) << "expected no redial before the secret is rotated";
  keyring = Keyring{*trust::Secrets::parse(trust::Secret::generate().text()), true};
  peers.renew_one_link();
  EXPECT_TRUE(until([&] { return two.frames == 1; }));
}

// A node sends its hello only once per link, so an updated hello needs a new link.
TEST_F(OneNode, redials_a_voter_that_received_an_outdated_hello) {
  const DialledNode two{loop, NodeId{2}};
  peers.set_targets({{two.address(), NodeId{2}}}, {.timeout = 2ms});
  ASSERT_TRUE(until([&] { return two.frames == 1; }));
  peers.resend_hello();
  ASSERT_TRUE(until([&] { return two.frames == 2; }));
  peers.set_targets({{two.address(), NodeId{2}}}, {.timeout = 2ms});
  world.run_until(world.now() + 1s);
  EXPECT_EQ(two.frames, 2U)
      << "expected no further hello, because the voter has received the current one";
}

// Every machine has the same loopback addresses, so a node learns nothing from reaching itself at
// one of them.
TEST_F(OneNode, reports_a_connection_to_itself_unless_the_address_is_loopback) {
  const std::string port = ":" + std::to_string(server->port());
  peers.set_targets({{"10.0.0.1" + port, NodeId{2}}, {"127.0.0.1" + port, NodeId{3}}}, {});
  world.run_until(world.now() + 10ms);
  EXPECT_EQ(owner.found, std::vector{"10.0.0.1" + port});
}

// n2 closes the older of two links in favour of the newer one. If the newer link has also closed,
// the node must report why the newer link closed.
TEST_F(OneNode, reports_why_the_newer_of_two_links_closed) {
  for (const bool has_ended : {true, false}) {
    const std::size_t anew = owner.anew.size();
    const std::size_t lost = owner.losses.size();
    Other& older = join(NodeId{200}, 1, 1);
    ASSERT_TRUE(until([&] { return peers.has(NodeId{200}); }));
    if (has_ended) {
      Other& newer = join(NodeId{200}, 1, 2);
      ASSERT_TRUE(until([&] { return owner.anew.size() == anew + 1; }));
      newer.link.close(1000, "the cable is out");
      ASSERT_TRUE(until([&] { return newer.is_over; }));
    }
    older.link.close(std::to_underlying(CloseCode::replaced), "duplicate connection");
    ASSERT_TRUE(until([&] { return owner.losses.size() == lost + 1; }));
    EXPECT_THAT(
        owner.losses.back(),
        HasSubstr(has_ended ? "the cable is out" : "a newer connection to the peer failed"));
  }
}

TEST_F(OneNode, detects_an_unresponsive_peer_by_pinging_it) {
  const DialledNode two{loop, NodeId{2}};
  peers.set_targets({{two.address(), NodeId{2}}}, {});
  ASSERT_TRUE(until([&] { return peers.has(NodeId{2}); }));
  const Instant linked = peers.find(NodeId{2})->last_heard;
  peers.ping_silent_voters(1h);
  EXPECT_FALSE(peers.find(NodeId{2})->pinged_at);
  world.run_until(world.now() + 1ms);
  peers.ping_silent_voters(0ms);
  const auto peer = peers.find(NodeId{2});
  ASSERT_TRUE(peer->pinged_at);
  EXPECT_TRUE(peer->is_responsive(10ms, *peer->pinged_at + 4ms));
  EXPECT_FALSE(peer->is_responsive(10ms, *peer->pinged_at + 5ms))
      << "expected the peer to be unresponsive once a ping is unanswered for half a promise";
  EXPECT_TRUE(until([&] { return peers.find(NodeId{2})->last_heard > linked; }));
  EXPECT_FALSE(peers.find(NodeId{2})->pinged_at);
}

TEST_F(OneNode, pings_a_founder_that_has_not_joined_yet) {
  net::Link link;
  int frames = 0;
  const auto founder = serve_links(loop, [&](net::Link taken) {
    link = std::move(taken);
    link.start([&frames](std::string_view) { ++frames; }, [](net::LinkEnd, std::string_view) {});
    wire::Hello fresh = hello_of(NodeId{2});
    fresh.cluster_id.reset();
    link.send(wire::encode(fresh));
  });
  peers.set_targets({{"localhost:" + std::to_string(founder->port()), NodeId{2}}}, {});
  ASSERT_TRUE(until([&] { return frames == 2; })) << "expected a hello and a welcome";
  const Instant welcomed = link.last_heard_at();
  world.run_until(world.now() + 10ms);
  peers.ping_silent_voters(5ms);
  world.run_until(world.now() + 10ms);
  EXPECT_GT(link.last_heard_at(), welcomed);
}

// An observer that is searching for the goose also dials other observers. If it kept those links,
// they would accumulate with every search.
TEST_F(OneNode, observer_closes_extra_links_once_it_has_found_the_goose) {
  const DialledNode two{loop, NodeId{2}};
  const DialledNode three{loop, NodeId{3}};
  peers.set_targets({{two.address(), std::nullopt}, {three.address(), std::nullopt}},
                    {.timeout = 2ms});
  ASSERT_TRUE(until([&] { return peers.size() == 2; }));
  peers.set_targets({{two.address(), NodeId{2}}}, {.timeout = 2ms});
  ASSERT_TRUE(until([&] { return three.is_over; }));
  EXPECT_FALSE(two.is_over)
      << "expected the link to node 2 to stay open, because that node is still a dial target";
}

}  // namespace
}  // namespace duckduckgoose::node::testing
