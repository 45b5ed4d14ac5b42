#include "parties.hpp"

/// Rule N13: a disabled name stops, and is not given away.
namespace duckduckgoose::names {
namespace {

bool has_stopped(const Goose& goose, Duration now) {
  return goose.allocator.has_stopped(at(now), goose.authority(now), "mail");
}

TEST(Disabled, name_stops_on_its_holder_and_starts_again_when_it_is_enabled) {
  Goose goose;
  goose.ask(2s, node(2), {waits("mail")});
  goose.ask(2s, node(2), {runs("mail", first)});
  goose.disabled = {{.name = "mail"}};
  EXPECT_EQ(Goose::told(node(2), goose.effects(2s)), "mail 1011001 late, end mail");
  EXPECT_FALSE(has_stopped(goose, 2s));
  EXPECT_EQ(goose.ask(2100ms, node(2), {waits("mail", first)}), "");
  EXPECT_TRUE(has_stopped(goose, 2100ms));
  goose.disabled.clear();
  EXPECT_FALSE(has_stopped(goose, 2100ms));
  EXPECT_EQ(Goose::told(node(2), goose.effects(2100ms)), "mail 1011002");
}

TEST(Disabled, name_leaves_other_names_alone) {
  Goose goose;
  goose.disabled = {{.name = "mail"}};
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail"), waits("web")}), "web 1011001 late");
}

TEST(Disabled, name_has_not_stopped_while_a_machine_blocks_it) {
  Goose goose;
  goose.disabled = {{.name = "mail"}};
  Claim blocks = over("mail", Token{0});
  blocks.blocks = true;
  goose.ask(3s, node(2), {blocks});
  EXPECT_FALSE(has_stopped(goose, 3s));
  goose.ask(3100ms, node(2), {waits("mail")});
  EXPECT_TRUE(has_stopped(goose, 3100ms));
}

}  // namespace
}  // namespace duckduckgoose::names
