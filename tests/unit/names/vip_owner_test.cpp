#include "parties.hpp"

/// Rule N20: one owner for each virtual IP.
namespace duckduckgoose::names {
namespace {

Claim with_vip(Claim claim, std::string vip = "10.0.0.7") {
  claim.vips = {std::move(vip)};
  claim.frees_vip = holds_name(claim.is);
  return claim;
}
Claim waiting_copy() { return with_vip(waits("copy")); }

/// A goose that granted `web` to n3 at 30 s. `copy` sorts first, so it is the first to be offered.
Goose with_owner() {
  Goose goose;
  EXPECT_EQ(goose.ask(30s, node(3), {with_vip(waits("web"))}), "web 1011001 late");
  goose.ask(30s, node(3), {with_vip(runs("web", first))});
  return goose;
}

TEST(VipOwner, keeps_another_service_from_starting_and_is_named_in_its_view) {
  Goose goose = with_owner();
  EXPECT_EQ(goose.ask(31s, node(2), {waiting_copy(), with_vip(waits("dns"), "10.0.0.8")}),
            "dns 1011002 late");
  const auto owner = goose.allocator.view(at(31s)).front().vip_owner;
  ASSERT_TRUE(owner);
  EXPECT_EQ(owner->vip + " " + owner->name, "10.0.0.7 web");
}

TEST(VipOwner, keeps_its_address_in_a_handover) {
  Goose goose = with_owner();
  goose.take(31s, node(2), {waiting_copy(), with_vip(waits("web"))});
  goose.take(31s, node(3), {waiting_copy(), over("web", first)});
  const auto effects = goose.effects(31s);
  EXPECT_EQ(Goose::told(node(2), effects), "web 1011002");
  EXPECT_EQ(Goose::told(node(3), effects), "");
}

// The copy has the later turn, because it had another address until its file was edited.
TEST(VipOwner, keeps_its_address_in_a_failover_although_the_other_service_ran_later) {
  Goose goose = with_owner();
  EXPECT_EQ(goose.ask(30s, node(2), {with_vip(waits("copy"), "10.0.0.8")}), "copy 1011002 late");
  const std::vector spare{with_vip(waits("copy", second)), with_vip(waits("web"))};
  EXPECT_EQ(goose.ask(31s, node(2), spare), "");
  EXPECT_EQ(goose.ask(32s, node(2), spare), "web 1011003");
}

TEST(VipOwner, is_the_service_with_the_latest_turn_for_a_new_goose) {
  Goose goose;
  EXPECT_EQ(goose.ask(30s, node(2), {waiting_copy(), with_vip(waits("web", earlier))}),
            "web 1011001 late");
}

TEST(VipOwner, loses_its_address_once_it_is_free_and_has_no_spare) {
  Goose goose = with_owner();
  EXPECT_EQ(goose.ask(31999ms, node(2), {waiting_copy()}), "");
  EXPECT_EQ(goose.ask(32s, node(2), {waiting_copy()}), "copy 1011002 late");
}

TEST(VipOwner, loses_its_address_once_it_is_disabled_and_has_stopped) {
  Goose goose = with_owner();
  goose.disabled = {{.name = "web"}};
  const std::vector spare{waiting_copy(), with_vip(waits("web"))};
  EXPECT_EQ(goose.ask(31s, node(2), spare), "");
  goose.take(31s, node(3), {over("web", first)});
  EXPECT_EQ(goose.ask(31s, node(2), spare), "copy 1011002 late");
}

TEST(VipOwner, keeps_its_address_while_it_might_be_stopping_even_if_it_is_disabled) {
  Goose goose;
  Claim slow = with_vip(waits("web"));
  slow.delay = 5s;
  EXPECT_EQ(goose.ask(30s, node(3), {slow}), "web 1011001 late");
  goose.disabled = {{.name = "web"}};
  EXPECT_EQ(goose.ask(36s, node(2), {waiting_copy()}), "");
  EXPECT_EQ(goose.ask(37s, node(2), {waiting_copy()}), "copy 1011002 late");
}

TEST(VipOwner, keeps_its_address_while_all_its_runners_restart) {
  Goose goose = with_owner();
  EXPECT_EQ(goose.ask(31s, node(3), {waiting_copy(), over("web", first)}), "");
  EXPECT_EQ(goose.ask(32999ms, node(3), {waiting_copy()}), "");
  EXPECT_EQ(goose.ask(33s, node(3), {waiting_copy()}), "copy 1011002 late");
}

Claim with_both_vips(Claim claim) {
  claim.vips = {"10.0.0.7", "10.0.0.8"};
  return claim;
}

TEST(VipOwner, is_never_a_service_that_cannot_start) {
  Goose goose = with_owner();
  EXPECT_EQ(
      goose.ask(31s, node(2), {with_both_vips(waits("copy")), with_vip(waits("mail"), "10.0.0.8")}),
      "mail 1011002 late");
}

TEST(VipOwner, is_one_of_two_services_that_each_had_one_of_their_addresses_last) {
  Goose goose = with_owner();
  EXPECT_EQ(goose.ask(30s, node(1), {with_vip(waits("copy"), "10.0.0.8")}), "copy 1011002 late");
  EXPECT_EQ(goose.ask(40s, node(2), {with_both_vips(waits("copy")), with_both_vips(waits("web"))}),
            "copy 1011003 late");
}

TEST(VipOwner, keeps_its_only_address_from_a_service_that_had_just_another_of_its_own) {
  Goose goose = with_owner();
  EXPECT_EQ(goose.ask(30s, node(1), {with_vip(waits("copy"), "10.0.0.8")}), "copy 1011002 late");
  EXPECT_EQ(goose.ask(32s, node(2), {with_both_vips(waits("copy")), with_vip(waits("web"))}),
            "web 1011003");
}

TEST(VipOwner, never_ends_a_turn_that_an_earlier_goose_has_granted) {
  Goose goose;
  for (Duration now = 1s; now < 5s; now += 1s) {
    EXPECT_EQ(goose.ask(now, node(2), {with_vip(runs("copy", earlier))}), "copy 1009003");
    EXPECT_EQ(goose.ask(now, node(3), {with_vip(runs("web", earlier))}), "web 1009003");
  }
}

TEST(VipOwner, might_not_have_reported_to_a_new_goose_yet) {
  for (const std::string vip : {"10.0.0.7", "10.0.0.8"}) {
    Goose goose;
    goose.ask(500ms, node(2), {with_vip(runs("copy", earlier), "10.0.0.8")});
    const Claim next = with_vip(waits("copy", earlier), vip);
    EXPECT_EQ(goose.ask(1s, node(2), {next}).empty(), vip == "10.0.0.7");
    EXPECT_TRUE(
        Goose::told(node(2), goose.effects(2s)).starts_with(vip == "10.0.0.7" ? "copy" : "-"));
  }
}

TEST(VipOwner, keeps_a_service_from_moving_to_a_spare_that_has_its_address) {
  Goose goose = with_owner();
  EXPECT_EQ(goose.ask(30s, node(1), {with_vip(waits("copy"), "10.0.0.8")}), "copy 1011002 late");
  goose.ask(30s, node(2), {waiting_copy()});
  EXPECT_EQ(goose.allocator.move(at(30s), "copy", std::nullopt),
            NameAllocator::MoveResult::none_waiting);
}

}  // namespace
}  // namespace duckduckgoose::names
