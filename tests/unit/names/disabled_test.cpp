#include "parties.hpp"

/// Rule N13: a disabled name is stopped and is not granted to any node.
namespace duckduckgoose::names {
namespace {

bool has_stopped(const Goose& goose, Duration now) {
  return goose.allocator.has_stopped(at(now), goose.authority(now), "mail");
}

TEST(Disabled, service_is_stopped_on_its_holder_and_starts_again_when_it_is_enabled) {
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

/// n2 holds the name, which has just been disabled.
Goose disabled_on_n2() {
  Goose goose;
  goose.ask(2s, node(2), {waits("mail")});
  goose.ask(2s, node(2), {runs("mail", first)});
  goose.disabled = {{.name = "mail"}};
  goose.effects(2s);
  return goose;
}

/// Enables the name and returns the node that gets it. n3 is waiting, and would win any ordinary
/// placement.
std::optional<NodeId> holder_after_enable(Goose& goose, Duration now, Claim of_n2) {
  Claim preferred = waits("mail");
  preferred.priority = 200;
  goose.ask(now, node(3), {preferred});
  goose.ask(now, node(2), {std::move(of_n2)});
  goose.disabled.clear();
  goose.effects(now);
  return goose.allocator.view(at(now)).at(0).holder;
}

TEST(Disabled, service_returns_to_its_last_machine_however_long_it_was_disabled) {
  for (const Duration enabled : {2200ms, 60'000ms}) {
    Goose goose = disabled_on_n2();
    goose.ask(2100ms, node(2), {waits("mail", first)});
    Claim claim = waits("mail", first);
    claim.failed = true;
    EXPECT_EQ(holder_after_enable(goose, enabled, claim), node(2).id);
    EXPECT_FALSE(goose.allocator.last_holder_of("mail"));
  }
}

TEST(Disabled, service_is_placed_as_usual_when_enabled_if_its_last_machine_is_not_ready) {
  Claim unplugged = waits("mail", first);
  unplugged.link = CarrierState::down;
  Claim aside = waits("mail", first);
  aside.last_resort = true;
  for (const Claim& claim : {over("mail", first), unplugged, aside}) {
    Goose goose = disabled_on_n2();
    EXPECT_EQ(holder_after_enable(goose, 2100ms, claim), node(3).id);
  }
}

TEST(Disabled, service_that_is_enabled_again_before_it_stops_can_still_be_moved) {
  Goose goose = disabled_on_n2();
  EXPECT_EQ(holder_after_enable(goose, 2100ms, runs("mail", first)), node(2).id);
  EXPECT_EQ(goose.allocator.move(at(2100ms), "mail", {}), NameAllocator::MoveResult::started);
  goose.effects(2100ms);
  goose.ask(2100ms, node(2), {waits("mail", first)});
  EXPECT_EQ(goose.allocator.view(at(2100ms)).at(0).holder, node(3).id);
}

TEST(Disabled, service_does_not_affect_other_services) {
  Goose goose;
  goose.disabled = {{.name = "mail"}};
  EXPECT_EQ(goose.ask(2s, node(2), {waits("mail"), waits("web")}), "web 1011001 late");
}

TEST(Disabled, service_does_not_count_as_stopped_while_a_machine_might_still_be_running_it) {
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
