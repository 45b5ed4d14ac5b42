#include "cli/demo/view.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace duckduckgoose::cli::demo {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const Colorizer plain{false};

DemoNode node(int number) {
  DemoNode one;
  one.number = number;
  one.port = static_cast<std::uint16_t>(40000 + number);
  one.relay_port = static_cast<std::uint16_t>(5000 + number);
  one.pid = 100 + number;
  one.state = NodeState::running;
  one.status = wire::Status{};
  one.status->role = wire::NodeRole::follower;
  one.status->term = Term{2};
  one.status->goose = wire::GooseStatus{};
  return one;
}

void make_goose(DemoNode& one, Term term) {
  one.status->mode = wire::Mode::goose;
  one.status->role = wire::NodeRole::leader;
  one.status->term = term;
  one.status->voters = 3;
  one.status->voters_connected = 3;
  one.status->cause = "127.0.0.1:5001 is it";
}

std::vector<DemoNode> cluster(int count) {
  std::vector<DemoNode> nodes;
  for (int number = 1; number <= count; ++number) nodes.push_back(node(number));
  return nodes;
}

TEST(Names, relay_addresses_in_messages_are_replaced_with_node_names) {
  const auto nodes = cluster(2);
  EXPECT_EQ(with_node_names("127.0.0.1:5001 beat 127.0.0.1:5002.", nodes), "node 1 beat node 2.");
  EXPECT_EQ(with_node_names("127.0.0.1:50019", nodes), "127.0.0.1:50019");
}

TEST(Goose, is_the_leader_with_the_highest_term) {
  auto nodes = cluster(3);
  EXPECT_EQ(find_goose(nodes), nullptr);
  make_goose(nodes[0], Term{1});
  make_goose(nodes[2], Term{2});
  EXPECT_EQ(find_goose(nodes)->number, 3);
}

TEST(NodeLines, show_the_state_of_each_node_and_which_peers_it_reaches) {
  auto nodes = cluster(4);
  make_goose(nodes[0], Term{2});
  wire::MemberStatus heard;
  heard.address = "127.0.0.1:5003";
  heard.connected = true;
  wire::MemberStatus cut = heard;
  cut.address = "127.0.0.1:5002";
  nodes[0].status->members = {heard, cut};
  nodes[1].is_cut_off = true;
  nodes[3].state = NodeState::dead;
  nodes[3].status.reset();
  EXPECT_THAT(node_lines(nodes, 2, plain),
              ElementsAre("  #  ADDRESS          ROLE   TERM  REACHES  PID  STATE",
                          "  1  localhost:40001  GOOSE  2     -.3.     101  running",
                          "> 2  localhost:40002  duck   2     .-..     102  cut off",
                          "  3  localhost:40003  duck   2     ..-.     103  running",
                          "  4  localhost:40004  -      -     ...-     -    dead"));
}

// The smallest terminal that the demo supports is 80 by 24.
TEST(Picture, fits_into_80_by_24_with_all_nodes_and_many_events) {
  auto nodes = cluster(DemoCluster::nodes_max);
  make_goose(nodes[0], Term{2});
  nodes[0].status->cause = std::string(300, 'x');
  const std::vector<std::string> events(100, std::string(200, 'e'));
  const auto lines = render_screen(nodes, 1, events, ScreenSize{}, plain);
  EXPECT_EQ(lines.size(), 24U);
  for (const std::string& line : lines) EXPECT_LE(line.size(), 80U) << line;
  EXPECT_THAT(lines.front(), HasSubstr("the goose is node 1, term 2"));
  EXPECT_THAT(lines.back(), HasSubstr("[q]uit"));
}

TEST(Picture, shows_the_newest_events) {
  const auto nodes = cluster(1);
  std::vector<std::string> events;
  for (int i = 0; i < 50; ++i) events.push_back("event " + std::to_string(i));
  const auto lines = render_screen(nodes, 1, events, ScreenSize{}, plain);
  EXPECT_EQ(lines[lines.size() - 3], "event 49");
}

TEST(ChangeNarrator, reports_each_change_once_and_measures_the_time_without_a_goose) {
  auto nodes = cluster(3);
  ChangeNarrator narrator;
  EXPECT_THAT(narrator.narrate(nodes, 0ms), IsEmpty());
  make_goose(nodes[0], Term{1});
  EXPECT_THAT(narrator.narrate(nodes, 10ms),
              ElementsAre("node 1 is the goose, term 1: node 1 is it", "3 of 3 voters connected"));
  EXPECT_THAT(narrator.narrate(nodes, 20ms), IsEmpty());
  EXPECT_EQ(narrator.leaderless_time(), std::nullopt);

  nodes[0].status.reset();
  EXPECT_THAT(narrator.narrate(nodes, 100ms), IsEmpty())
      << "expected no report, because the ducks have not noticed that the goose is down";
  nodes[1].status->goose.reset();
  nodes[1].status->cause = "nothing heard from 127.0.0.1:5001";
  EXPECT_THAT(narrator.narrate(nodes, 110ms), ElementsAre("no goose: nothing heard from node 1"));
  EXPECT_THAT(narrator.narrate(nodes, 200ms), IsEmpty());
  EXPECT_FALSE(narrator.has_goose());

  make_goose(nodes[1], Term{2});
  EXPECT_THAT(
      narrator.narrate(nodes, 1150ms),
      ElementsAre("node 2 is the goose, term 2, after 1050 ms without a goose: node 1 is it"));
  EXPECT_EQ(narrator.leaderless_time(), Duration{1050ms});
}

}  // namespace
}  // namespace duckduckgoose::cli::demo
