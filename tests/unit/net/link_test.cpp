#include "net/link.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <string>

#include "children.hpp"
#include "test_network.hpp"

namespace duckduckgoose::net::test {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

TEST(Link, carries_frames_both_ways_in_order) {
  TestNetwork network;
  const auto [ours, theirs] = network.link();
  EXPECT_TRUE(ours->link.send("one"));
  EXPECT_TRUE(ours->link.send("two"));
  EXPECT_TRUE(theirs->link.send("three"));
  ASSERT_TRUE(
      network.until([&] { return theirs->frames.size() == 2 && ours->frames.size() == 1; }));
  EXPECT_EQ(theirs->frames, (std::vector<std::string>{"one", "two"}));
  EXPECT_EQ(ours->frames, std::vector<std::string>{"three"});
}

TEST(Link, reports_its_direction_and_remote_address) {
  TestNetwork network;
  const auto [ours, theirs] = network.link();
  EXPECT_TRUE(ours->link.dialled());
  EXPECT_FALSE(theirs->link.dialled());
  EXPECT_EQ(ours->link.remote(), "[::1]:" + std::to_string(network.server().port()));
  EXPECT_TRUE(theirs->link.remote().starts_with("[::1]:"));
  EXPECT_EQ(network.server().connections(), 0U)
      << "expected an established link not to count as an HTTP connection";
}

TEST(Link, sends_one_shared_buffer_to_many_peers) {
  TestNetwork network;
  const SharedFrame text = std::make_shared<const std::string>("for all");
  for (int i = 0; i < 3; ++i) network.link();
  for (LinkSide& side : network.accepted) EXPECT_TRUE(side.link.send(text));
  ASSERT_TRUE(network.until([&] {
    return std::ranges::all_of(network.dialled,
                               [](const auto& side) { return !side.frames.empty(); });
  }));
  for (const LinkSide& side : network.dialled) EXPECT_EQ(side.frames.front(), "for all");
}

TEST(Link, accepts_a_frame_at_the_size_limit_but_closes_on_a_larger_frame) {
  ServerOptions options;
  options.link_limits.frame_bytes_max = 70'000;
  TestNetwork network{options};
  const auto [ours, theirs] = network.link();
  ours->link.send(std::string(70'000, 'x'));
  ASSERT_TRUE(network.until([&] { return !theirs->frames.empty(); }));
  EXPECT_EQ(theirs->frames.front(), std::string(70'000, 'x'));
  ours->link.send(std::string(70'001, 'x'));
  ASSERT_TRUE(network.until([&] { return theirs->end && ours->end; }));
  EXPECT_EQ(theirs->end, LinkEnd::frame_too_large);
  EXPECT_EQ(ours->end, LinkEnd::closed_by_peer);
  EXPECT_TRUE(ours->why.contains("1009")) << ours->why;
}

TEST(Link, closes_when_the_send_queue_overflows) {
  TestNetwork network;
  network.starts_accepted = false;
  DialOptions limits;
  limits.link.queue_frames_max = 1'000'000;
  const auto [ours, theirs] = network.link(limits);
  const SharedFrame text = std::make_shared<const std::string>(10'000, 'x');
  int sent = 0;
  while (ours->link.send(text)) ++sent;
  EXPECT_GE(sent, 100) << "expected the 1 MiB send queue to accept at least 100 frames of 10 kB";
  EXPECT_FALSE(ours->end) << "expected the end callback not to be called from inside send()";
  EXPECT_FALSE(ours->link.is_open());
  EXPECT_FALSE(ours->link.send("more"));
  ASSERT_TRUE(network.until([&] { return ours->end.has_value(); }));
  EXPECT_EQ(ours->end, LinkEnd::queue_full);
  EXPECT_FALSE(theirs->end);
}

TEST(Link, limits_the_number_of_queued_frames) {
  TestNetwork network;
  network.starts_accepted = false;
  DialOptions limits;
  limits.link.queue_frames_max = 10;
  limits.link.queue_bytes_max = 1U << 30U;
  const auto [ours, theirs] = network.link(limits);
  const SharedFrame text = std::make_shared<const std::string>(10'000'000, 'x');
  int sent = 0;
  while (ours->link.send(text)) ++sent;
  EXPECT_EQ(sent, 10);
  ASSERT_TRUE(network.until([&] { return ours->end.has_value(); }));
  EXPECT_EQ(ours->end, LinkEnd::queue_full);
}

TEST(Link, close_delivers_the_queued_frames_first_and_then_the_reason) {
  TestNetwork network;
  const auto [ours, theirs] = network.link();
  ours->link.send(std::string(200'000, 'x'));
  ours->link.send("last");
  ours->link.close(1001, "going away");
  EXPECT_FALSE(ours->link.send("too late"));
  ASSERT_TRUE(network.until([&] { return ours->end && theirs->end; }));
  EXPECT_EQ(theirs->frames.size(), 2U);
  EXPECT_EQ(theirs->frames.back(), "last");
  EXPECT_EQ(theirs->end, LinkEnd::closed_by_peer);
  EXPECT_EQ(theirs->why, "going away");
  EXPECT_EQ(ours->end, LinkEnd::closed_here);
}

TEST(Link, can_be_closed_by_both_sides_simultaneously) {
  TestNetwork network;
  const auto [ours, theirs] = network.link();
  ours->link.close(1000, "a");
  theirs->link.close(1000, "b");
  ASSERT_TRUE(network.until([&] { return ours->end && theirs->end; }));
  EXPECT_EQ(ours->end, LinkEnd::closed_here);
  EXPECT_EQ(theirs->end, LinkEnd::closed_here);
}

TEST(Link, times_out_waiting_for_the_reply_to_its_close_frame) {
  TestNetwork network;
  network.starts_accepted = false;
  DialOptions limits;
  limits.link.handshake_timeout = 1s;  // also applies to the upgrade, which must succeed
  const auto [ours, theirs] = network.link(limits);
  ours->link.close(1000, "bye");
  ASSERT_TRUE(network.until([&] { return ours->end.has_value(); }));
  EXPECT_EQ(ours->end, LinkEnd::closed_here);
}

TEST(Link, truncates_a_long_close_reason) {
  TestNetwork network;
  const auto [ours, theirs] = network.link();
  ours->link.close(1008, std::string(500, 'r'));
  ASSERT_TRUE(network.until([&] { return theirs->end.has_value(); }));
  EXPECT_EQ(theirs->why, std::string(123, 'r'));
}

TEST(Link, destroying_a_link_notifies_the_peer_but_not_the_local_callback) {
  TestNetwork network;
  const auto [ours, theirs] = network.link();
  ours->link = Link{};
  ASSERT_TRUE(network.until([&] { return theirs->end.has_value(); }));
  EXPECT_EQ(theirs->end, LinkEnd::lost);
  EXPECT_FALSE(ours->end);
}

TEST(Link, can_be_destroyed_from_inside_its_own_callbacks) {
  TestNetwork network;
  network.starts_accepted = false;
  const auto [ours, theirs] = network.link();
  int frames = 0;
  theirs->link.start(
      [&, side = theirs](std::string_view) {
        ++frames;
        side->link = Link{};
      },
      [](LinkEnd, std::string_view) { FAIL(); });
  ours->link.send("one");
  ours->link.send("two");
  ASSERT_TRUE(network.until([&] { return ours->end.has_value(); }));
  EXPECT_EQ(frames, 1);

  const auto [dialled, accepted] = network.link();
  bool ended = false;
  accepted->link.start([](std::string_view) {},
                       [&, side = accepted](LinkEnd, std::string_view) {
                         side->link = Link{};
                         ended = true;
                         network.changed();
                       });
  dialled->link = Link{};
  EXPECT_TRUE(network.until([&] { return ended; }));
}

TEST(Link, pings_keep_an_idle_link_open) {
  TestNetwork network;
  DialOptions limits;
  limits.link.idle_timeout = 40ms;
  constexpr int tries = 20;  // on a busy machine one try may take too long
  bool has_stayed = false;
  for (int i = 0; i < tries && !has_stayed; ++i) {
    const auto [ours, theirs] = network.link(limits);
    bool passed = false;
    const TimerId timer = network.loop.wake_at(Loop::now() + 5 * limits.link.idle_timeout, [&] {
      passed = true;
      network.changed();
    });
    ASSERT_TRUE(network.until([&] { return passed || ours->end; }));
    network.loop.cancel(timer);
    has_stayed = ours->link.is_open();
  }
  EXPECT_TRUE(has_stayed);
}

TEST(Link, pong_updates_the_last_heard_time) {
  TestNetwork network;
  const auto [ours, theirs] = network.link();
  const Instant before = ours->link.last_heard_at();
  ours->link.ping();
  ours->link.ping();  // only one ping is outstanding at a time
  ASSERT_TRUE(network.until([&] {
    network.loop.wake_at(Loop::now() + 1ms, [&] { network.changed(); });
    return ours->link.last_heard_at() > before;
  }));
  EXPECT_TRUE(ours->frames.empty());
}

TEST(Link, closes_after_the_idle_timeout_if_the_peer_is_unresponsive) {
  TestNetwork network;
  network.starts_accepted = false;  // the peer reads nothing, so it answers no ping
  DialOptions limits;
  limits.link.idle_timeout = 40ms;
  const auto [ours, theirs] = network.link(limits);
  ASSERT_TRUE(network.until([&] { return ours->end.has_value(); }));
  EXPECT_EQ(ours->end, LinkEnd::idle);
}

// The kernel closes a dead process's connections immediately, so the peer does not have to wait for
// a timeout.
TEST(Link, detects_a_killed_peer_immediately) {
  TestNetwork network;
  int ready[2];
  ASSERT_EQ(pipe(ready), 0);
  const std::string address = network.address();
  const pid_t peer = fork();
  if (peer == 0) {
    Loop loop;
    Link link;
    const DialAttempt dial{loop, address, {}, [&](std::expected<Link, DialError> result) {
                             link = std::move(*result);
                             link.start([](std::string_view) {}, [](LinkEnd, std::string_view) {});
                             link.send("here");
                           }};
    loop.run();
    _exit(0);
  }
  ASSERT_GT(peer, 0);
  ASSERT_TRUE(network.until(
      [&] { return !network.accepted.empty() && !network.accepted.front().frames.empty(); }));
  const Instant killed = Loop::now();
  kill(peer, SIGKILL);
  EXPECT_TRUE(network.until([&] { return network.accepted.front().end.has_value(); }));
  EXPECT_EQ(network.accepted.front().end, LinkEnd::lost);
  EXPECT_LT(Loop::now() - killed, LinkLimits{}.idle_timeout / 2)
      << "expected the peer's death to be detected well before the idle timeout";
  EXPECT_EQ(wait_for_child(peer), peer);
}

}  // namespace
}  // namespace duckduckgoose::net::test
