#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <list>
#include <set>

#include "net/dialer.hpp"
#include "node/notice_sender.hpp"
#include "test_cluster.hpp"
#include "wire/frame.hpp"
#include "wire/ids.hpp"

/// Tests for clusters with many observers.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::size_t flock_size = 70;
static_assert(flock_size > Engine::eager_links_max, "else they count as few");

/// A cluster that is limited to three voters and has many observers, each running a full node.
class Flock : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"voters":3})").status, 200U);
    for (std::size_t i = 0; i < flock_size; ++i) {
      cluster.start("duck" + std::to_string(i), {"a"});
    }
    ASSERT_TRUE(cluster.until([this] { return is_whole(); }));
  }

  /// True if all nodes agree on the goose, "a", "b" and "c" are the only voters, and each of them
  /// is connected to every node.
  [[nodiscard]] bool is_whole() {
    const std::size_t ducks = cluster.names().size() - 3;
    for (const char* voter : {"a", "b", "c"}) {
      const wire::Status status = cluster.status(voter);
      const bool sees_voters = status.voters == 3U && status.voters_connected == 3U;
      if (!sees_voters || status.observers != ducks) return false;
    }
    return cluster.agree();
  }

  ThreeNodeCluster cluster;
};

TEST_F(Flock, observers_learn_of_the_new_goose_after_the_old_one_is_stopped_or_killed) {
  for (const bool is_planned : {true, false}) {
    const std::string old = cluster.goose();
    const auto term = cluster.status(old).term;
    if (is_planned) {
      cluster.stop(old);
    } else {
      cluster.kill(old);
    }
    ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }))
        << "expected all running nodes to agree on a successor to " << old;
    EXPECT_GT(cluster.status("duck0").term, term);
    cluster.restart(old);
    ASSERT_TRUE(cluster.until([this] { return is_whole(); }));
  }
}

TEST_F(Flock, observers_are_promoted_when_the_voter_limit_is_raised) {
  ASSERT_LE(cluster.ask("b", "POST", "/settings", R"({"voters":5})").status, 202U);
  EXPECT_TRUE(
      cluster.until([this] { return cluster.agree() && cluster.status("b").voters == 5U; }));
}

TEST_F(Flock, dead_observers_are_no_longer_counted) {
  for (std::size_t i = 0; i < flock_size; i += 2) cluster.kill("duck" + std::to_string(i));
  ASSERT_TRUE(cluster.until([this] { return is_whole(); }));
  EXPECT_EQ(cluster.status("b").observers, flock_size / 2);
}

/// Fake observers, each consisting of a single link to a real node. They are much cheaper than full
/// nodes, and the real node cannot tell the difference.
class WatchingDucks {
 public:
  WatchingDucks(TestCluster& cluster, const std::string& name, std::size_t count)
      : cluster_{cluster} {
    for (std::size_t i = 0; i < count; ++i) join(cluster[name].address());
  }

  /// How many ducks were told which node is the goose or, with `no_goose`, that there is none.
  [[nodiscard]] auto told(bool no_goose = false) const {
    return std::ranges::count_if(ducks_, no_goose ? &Duck::knows_no_goose : &Duck::knows_goose);
  }

  /// Makes every duck ask to be removed. The ducks must be connected to the goose.
  void leave() {
    for (Duck& duck : ducks_) {
      const wire::Call call{.id = 1, .method = "DELETE", .target = "/members/" + duck.id};
      duck.link.send(wire::encode(call));
    }
  }

 private:
  struct Duck {
    net::DialAttempt dial;
    net::Link link;
    std::string id;
    bool knows_goose = false;
    bool knows_no_goose = false;
  };

  void join(const std::string& address) {
    Duck& duck = ducks_.emplace_back();
    duck.dial =
        net::DialAttempt{cluster_.loop(), address, net::DialOptions{},
                         [&duck](std::expected<net::Link, net::DialError> done) {
                           ASSERT_TRUE(done) << done.error().text();
                           duck.link = std::move(*done);
                           duck.link.start([&duck](std::string_view text) { hear(duck, text); },
                                           [](net::LinkEnd, std::string_view) {});
                         }};
  }

  static void hear(Duck& duck, std::string_view text) {
    const auto frame = wire::decode_frame(text);
    if (const auto* message = frame ? std::get_if<wire::WireMessage>(&*frame) : nullptr) {
      const auto* const notice = std::get_if<Notice>(&message->body);
      if (notice != nullptr) (notice->leader ? duck.knows_goose : duck.knows_no_goose) = true;
    }
    const auto* const theirs = frame ? std::get_if<wire::Hello>(&*frame) : nullptr;
    if (theirs == nullptr) return;
    static std::uint64_t last_id = 1000;  // never reused, because removal of an ID is permanent
    wire::Hello hello = *theirs;
    hello.incarnation = {.id = NodeId{++last_id}, .starts = 1, .nonce = {5}};
    hello.saves = 1;
    hello.address = "localhost:" + std::to_string(hello.incarnation.id.value % 60'000 + 1);
    duck.id = wire::to_text(hello.incarnation.id);
    duck.link.send(wire::encode(hello));
  }

  TestCluster& cluster_;
  std::list<Duck> ducks_;
};

class ManyDucks : public ::testing::Test {
 protected:
  void await_ducks(std::size_t count) {
    ASSERT_TRUE(cluster.until([&] { return cluster.status("a").observers == count; }));
  }

  SingleNodeCluster cluster;
};

// The goose sends a notice to each observer that connects. Otherwise the observer would have to
// wait for the periodic notice, which is sent once per election timeout.
TEST(WatchingDucks, learn_which_node_is_the_goose_as_soon_as_they_connect) {
  TestCluster cluster;
  Settings patient = cluster.settings("a");
  patient.promise = 60s;
  cluster.start_as("a", patient);
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "a"; }));
  const WatchingDucks ducks{cluster, "a", 2 * Raft::heartbeat_observers_max};
  EXPECT_TRUE(cluster.until([&] { return ducks.told() == 2 * Raft::heartbeat_observers_max; }));
}

// After a handover, the old goose waits briefly before announcing that there is no goose, because a
// successor is usually elected within milliseconds.
TEST(WatchingDucks, are_not_notified_of_the_brief_gap_during_a_handover) {
  ThreeNodeCluster cluster;
  const WatchingDucks ducks{cluster, "a", 20};
  ASSERT_TRUE(cluster.until([&] { return ducks.told() == 20; }));
  ASSERT_EQ(cluster.ask("a", "POST", "/handover", "{}").status, 200U);
  cluster.run_for(2 * NoticeSender::no_goose_delay);
  EXPECT_EQ(ducks.told(true), 0);
}

TEST(WatchingDucks, are_notified_if_no_successor_is_elected) {
  ThreeNodeCluster cluster;
  const WatchingDucks ducks{cluster, "a", 20};
  ASSERT_TRUE(cluster.until([&] { return ducks.told() == 20; }));
  cluster.cut_off("b", true);
  cluster.cut_off("c", true);
  cluster.begin_to_stop("a");
  // The first few observers receive heartbeats, so they get the goose's Release instead of a notice
  // that there is no goose.
  EXPECT_TRUE(cluster.until(
      [&] { return ducks.told(true) >= 20 - static_cast<int>(Raft::heartbeat_observers_max); }));
}

// Many nodes leave simultaneously when a group of machines is scaled down. The goose queues only a
// limited number of removals and rejects the rest, so those nodes must retry.
TEST(WatchingDucks, do_not_prevent_other_nodes_from_leaving_when_all_leave_at_once) {
  ThreeNodeCluster cluster;
  ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"voters":3})").status, 200U);
  const std::vector<std::string> last{"x", "y", "z"};
  for (const std::string& name : last) {
    Settings settings = cluster.settings(name, {"a"});
    settings.leave_on_stop = true;
    cluster.start_as(name, settings);
  }
  constexpr std::size_t count = 2 * Engine::removals_max;
  const std::string goose = cluster.goose();
  WatchingDucks ducks{cluster, goose, count};
  ASSERT_TRUE(cluster.until(
      [&] { return cluster.agree() && cluster.status(goose).observers == count + last.size(); }));
  ducks.leave();
  for (const std::string& name : last) cluster.begin_to_stop(name);
  for (const std::string& name : last) {
    ASSERT_TRUE(cluster.until([&] { return cluster.ended(name).has_value(); })) << name;
    EXPECT_THAT(cluster.log(name), Not(HasSubstr("is still a member")));
  }
}

TEST_F(ManyDucks, appear_exactly_once_in_the_paginated_member_list) {
  const WatchingDucks ducks{cluster, "a", 100};
  await_ducks(100);
  std::vector<std::string> ids;
  std::string next;
  int pages = 0;
  do {
    const auto page = wire::parse_members(cluster.ask("a", "GET", "/members?limit=30" + next).body);
    ASSERT_TRUE(page) << page.error().reason;
    EXPECT_LE(page->members.size(), 30U);
    for (const wire::MemberStatus& it : page->members) ids.push_back(wire::to_text(it.id));
    next = page->next ? "&after=" + wire::to_text(*page->next) : std::string{};
    ++pages;
  } while (!next.empty() && pages < 10);
  EXPECT_EQ(pages, 4);
  EXPECT_EQ(ids.size(), 101U);
  EXPECT_TRUE(std::ranges::is_sorted(ids));
  EXPECT_EQ(std::set(ids.begin(), ids.end()).size(), ids.size());
  EXPECT_TRUE(std::ranges::binary_search(ids, cluster.id("a"))) << "expected node a to list itself";
  const auto last =
      wire::parse_members(cluster.ask("a", "GET", "/members?after=" + ids.back()).body);
  ASSERT_TRUE(last);
  EXPECT_TRUE(last->members.empty());
  EXPECT_FALSE(last->next);
}

TEST_F(ManyDucks, do_not_grow_the_status_response_beyond_a_limit) {
  const WatchingDucks some{cluster, "a", wire::Status::observers_shown_max};
  await_ducks(wire::Status::observers_shown_max);
  const std::size_t before = cluster.ask("a", "GET", "/status").body.size();
  const WatchingDucks more{cluster, "a", 200};
  await_ducks(wire::Status::observers_shown_max + 200);
  const auto status = wire::parse_status(cluster.ask("a", "GET", "/status").body);
  ASSERT_TRUE(status);
  EXPECT_EQ(status->members.size(), 1 + wire::Status::observers_shown_max);
  EXPECT_EQ(status->peers.size(), wire::Status::observers_shown_max);
  // The ages in the response might have gained digits. Listing the 200 extra ducks would make it
  // four times as long.
  EXPECT_LT(cluster.ask("a", "GET", "/status").body.size(), 2 * before);
}

// Once a peer has left, a node keeps only its address, for up to AddressBook::nodes_max peers.
TEST_F(ManyDucks, leave_little_memory_allocated_after_they_disconnect) {
  const auto come_and_go = [this] {
    const WatchingDucks ducks{cluster, "a", 100};
    await_ducks(100);
  };
  const auto in_use = [this] {
    await_ducks(0);
    return mallinfo2().uordblks;
  };
  come_and_go();
  const std::size_t before = in_use();
  constexpr std::size_t times = 5;
  for (std::size_t i = 0; i < times; ++i) come_and_go();
  constexpr std::size_t bytes_of_a_name = 1024;
  EXPECT_LT(in_use(), before + times * 100 * bytes_of_a_name);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
