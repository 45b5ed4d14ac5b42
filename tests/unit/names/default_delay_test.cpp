#include "names/runner_lease.hpp"
#include "parties.hpp"

/// Rule N19: the default takeover delay.
namespace duckduckgoose::names {
namespace {

Claim with_default(Claim claim) {
  claim.default_delay = true;
  claim.delay = delay_default;
  return claim;
}
Claim echoing(Claim claim, std::uint64_t confirms = 1) {
  claim.echo = {.confirms = confirms, .own_delay = claim.delay};
  claim.delay = delay_default;
  return claim;
}
Claim echo_only(std::uint64_t confirms = 1) { return echoing(over("db", Token{0}), confirms); }
Claim confirming_holder(std::uint64_t confirms = 1) {
  return echoing(with_default(runs("db", first)), confirms);
}

/// The voters are n1, n2 and n3. At 30 s, n3 got `db`, and n1 confirmed its delay.
Goose with_default_holder() {
  Goose goose;
  for (const std::uint64_t id : {1U, 2U, 3U}) goose.voters.push_back({.id = {id}, .address = {}});
  EXPECT_EQ(goose.ask(30s, node(3), {with_default(waits("db"))}), "db 1011001 late");
  goose.ask(30s, node(1), {echo_only()});
  return goose;
}

TEST(DefaultDelay, is_granted_only_once_every_voter_has_confirmed_it) {
  Goose goose = with_default_holder();
  EXPECT_EQ(goose.ask(30100ms, node(3), {confirming_holder()}), "db 1011001 late");
  goose.ask(30200ms, node(2), {echo_only(0)});
  EXPECT_EQ(goose.ask(30300ms, node(3), {confirming_holder()}), "db 1011001 late");
  goose.ask(30400ms, node(2), {echo_only()});
  EXPECT_EQ(goose.ask(30500ms, node(3), {confirming_holder()}), "db 1011001 late delayed");
}

TEST(DefaultDelay, stays_granted_while_a_voter_is_silent_but_not_once_it_has_restarted) {
  Goose goose = with_default_holder();
  goose.ask(30s, node(2), {echo_only()});
  for (Duration now = 31s; now < 100s; now += 1s)
    EXPECT_EQ(goose.ask(now, node(3), {confirming_holder()}), "db 1011001 late delayed");
  goose.links = {{.who = node(2, 2), .member = {}}};
  EXPECT_EQ(goose.ask(100s, node(3), {confirming_holder()}), "db 1011001 late");
  goose.links.clear();
  EXPECT_EQ(goose.ask(100100ms, node(3), {confirming_holder()}), "db 1011001 late");
  goose.ask(100200ms, node(2, 2), {echo_only()});
  EXPECT_EQ(goose.ask(100300ms, node(3), {confirming_holder()}), "db 1011001 late delayed");
}

TEST(DefaultDelay, must_be_confirmed_again_after_the_name_has_been_off_the_list) {
  DelayLister lister;
  lister.add("db", at(10s));
  EXPECT_TRUE(lister.is_confirmed_by(echo_only(1)));
  lister.expire(at(10s));
  lister.add("db", at(30s));
  lister.add("web", at(30s));
  EXPECT_FALSE(lister.is_confirmed_by(echo_only(1)));
  EXPECT_TRUE(lister.is_confirmed_by(echo_only(3)));
}

TEST(DefaultDelay, is_listed_only_for_a_runner_and_until_its_extra_time_is_over) {
  Goose goose;
  goose.ask(30s, node(2), {echo_only()});
  EXPECT_TRUE(goose.allocator.delay_list().names.empty());
  goose.ask(30s, node(3), {with_default(waits("db"))});
  goose.ask(41999ms, node(2), {echo_only()});
  EXPECT_EQ(goose.allocator.delay_list().names, std::vector<std::string>{"db"});
  goose.ask(42s, node(2), {echo_only()});
  EXPECT_TRUE(goose.allocator.delay_list().names.empty());
}

TEST(DefaultDelay, holds_up_a_new_goose_even_if_the_echoing_voter_goes_silent) {
  Goose goose;
  goose.ask(100ms, node(1), {echo_only(0)});
  for (Duration now = 1s; now < 12s; now += 1s)
    EXPECT_EQ(goose.ask(now, node(2), {waits("db")}), "");
  EXPECT_EQ(goose.ask(12s, node(2), {waits("db")}), "db 1011001 late");
}

TEST(DefaultDelay, does_not_slow_the_failover_of_a_service_that_has_opted_out) {
  Goose goose;
  EXPECT_EQ(goose.ask(30s, node(3), {echoing(waits("db"))}), "db 1011001 late");
  EXPECT_EQ(goose.ask(32s, node(2), {echoing(waits("db"))}), "db 1011002 late");
}

/// The node's claims for the goose in `goose`.
std::vector<Claim> claims_of(Node& voter, Duration now, Term goose = term) {
  voter.ask(now, goose);
  return voter.request ? voter.request->list : std::vector<Claim>{};
}

TEST(DefaultDelay, is_echoed_immediately_but_confirmed_only_while_it_is_saved_and_listed) {
  Node voter;
  voter.agent.on_delay_list(at(0s), term, {1, {"db"}});
  EXPECT_EQ(claims_of(voter, 0s), std::vector{echo_only(0)});
  voter.agent.on_delays_saved(voter.agent.echoes().names());
  EXPECT_EQ(claims_of(voter, 1s), std::vector{echo_only(1)});
  voter.agent.on_delay_list(at(2s), term, {2, {}});
  voter.agent.on_delay_list(at(2s), term, {1, {"db"}});  // a delayed heartbeat
  EXPECT_EQ(claims_of(voter, 2s), std::vector{echo_only(0)});
  voter.agent.on_delay_list(at(3s), term, {3, {"db"}});
  EXPECT_EQ(claims_of(voter, 3s, Term{term.value + 1}), std::vector{echo_only(0)});
}

TEST(DefaultDelay, is_echoed_until_30_s_after_a_goose_has_stopped_listing_it) {
  Node voter;
  voter.agent.on_delay_list(at(0s), term, {1, {"db"}});
  for (const Duration now : {Duration{1h}, Duration{1h + 29s}}) {
    voter.agent.on_delay_list(at(now), term, {2, {}});
    EXPECT_EQ(voter.agent.echoes().names(), std::vector<std::string>{"db"});
  }
  voter.agent.on_delay_list(at(1h + 30s), term, {2, {}});
  EXPECT_TRUE(voter.agent.echoes().names().empty());
}

TEST(DefaultDelay, counts_towards_the_limit_of_claims) {
  Node voter;
  voter.agent.on_delay_list(at(0s), term, {1, {"db"}});
  for (std::uint64_t i = 1; i < names_max; ++i)
    voter.attach(0s, RunnerId{i}, "s" + std::to_string(i));
  EXPECT_FALSE(voter.agent.attach(at(0s), RunnerId{1000}, "extra", priority_default));
  voter.agent.on_delay_list(at(0s), term, {2, {"db", "extra", "s1"}});
  EXPECT_EQ(voter.agent.echoes().names(), (std::vector<std::string>{"db", "s1"}));
  voter.attach(0s, RunnerId{1001}, "db");
}

TEST(DefaultDelay, reaches_the_runner_only_with_the_grant_that_allows_it) {
  Node holder;
  holder.hold(0s);
  const auto is_delayed_after = [&holder](Duration now, bool delayed) {
    holder.ask(now);
    holder.read(now, {{.name = "mail", .token = first, .delayed = delayed}});
    return holder.run(now, r1, first).delayed;
  };
  EXPECT_FALSE(is_delayed_after(100ms, false));
  EXPECT_TRUE(is_delayed_after(200ms, true));
  EXPECT_FALSE(is_delayed_after(300ms, false));
}

TEST(DefaultDelay, follows_only_the_renewals_that_allow_it_and_ends_with_the_turn) {
  RunnerLease runner;
  const auto renew = [&runner](Duration now, bool delayed) {
    runner.on_response({.number = runner.request(at(now)).number,
                        .token = first,
                        .lasts = 2s,
                        .promise = promise,
                        .cluster_id = cluster,
                        .delayed = delayed});
  };
  renew(0s, false);
  EXPECT_FALSE(runner.delayed_until());
  renew(1s, true);
  const auto delayed_until = runner.until();
  renew(2s, false);
  EXPECT_GT(runner.until(), delayed_until);
  EXPECT_EQ(runner.delayed_until(), delayed_until);
  runner.set_state(ClaimState::waits);
  EXPECT_FALSE(runner.delayed_until());
}

}  // namespace
}  // namespace duckduckgoose::names
