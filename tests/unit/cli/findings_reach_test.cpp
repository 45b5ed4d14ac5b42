#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/client/status_text.hpp"
#include "health/findings.hpp"
#include "results_example.hpp"

/// Tests the findings about nodes that do not respond although other nodes might be connected to
/// them, and about services whose spares are cordoned.
namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;
using test::b;
using test::c;
using testing::ElementsAre;
using testing::IsEmpty;

/// Formats each finding as "WHAT [on HOSTS] $ COMMAND".
std::vector<std::string> told(const ProbeResults& results) {
  std::vector<std::string> texts;
  for (const wire::Finding& it : diagnose(results)) {
    texts.push_back(it.what + (it.on.empty() ? "" : " [on " + abbreviate_list(it.on) + "]") +
                    (it.command ? " $ " + *it.command : ""));
  }
  return texts;
}

/// The results of `status --all` on machine a when node c fails to respond.
ProbeResults asked_on_a(QueryError silence, const std::string& error) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].dial_address = "localhost:4001";
  test::silence(results.nodes[2], silence, error);
  return results;
}

TEST(Reach, runner_of_the_same_service_outside_the_cluster_is_reported) {
  ProbeResults results = test::three_nodes();
  results.services = {{.name = "web", .holder = wire::GooseStatus{.id = b}, .runners = 2}};
  results.nodes[0].diagnostics.names = results.nodes[1].diagnostics.names = {"web"};
  const auto finding =
      testing::HasSubstr("c:4001 runs web outside this cluster (with a different DUCK_PORT");
  results.nodes[2].diagnostics.foreign_names = {"report"};
  EXPECT_THAT(told(results), testing::Not(testing::Contains(testing::HasSubstr("DUCK_PORT"))));
  results.nodes[2].diagnostics.foreign_names = {"report", "web"};
  EXPECT_THAT(told(results), testing::Contains(finding));
}

TEST(Reach, network_check_is_suggested_if_only_existing_connections_to_a_node_work) {
  for (const auto& [silence, error] :
       {std::pair{QueryError::silent, "is not responding"},
        std::pair{QueryError::refused, "refused the connection: nobody listens there"}}) {
    EXPECT_THAT(
        told(asked_on_a(silence, error)),
        ElementsAre(
            "c:4001 is not accepting new connections on TCP port 4001, although the local node is "
            "connected to it; check its firewall, DUCK_LISTEN and DUCK_PORT [on c] $ nft "
            "list ruleset; ss -ltn"));
  }
  EXPECT_THAT(
      told(asked_on_a(QueryError::stuck, "accepts connections but is not responding")),
      ElementsAre("c:4001 accepts connections but is not responding, although the local node is "
                  "connected to it: the network is slow or is dropping large packets $ ping -s "
                  "1400 c"));
}

TEST(Reach, local_firewall_is_suspected_if_no_node_accepts_new_connections) {
  ProbeResults results = asked_on_a(QueryError::silent, "is not responding");
  test::silence(results.nodes[1], QueryError::silent, "is not responding");
  EXPECT_THAT(told(results),
              ElementsAre("b:4001 is connected to the local node, but this machine cannot open new "
                          "connections to it (TCP port 4001) or to any other node; check the local "
                          "firewall first, then the remote ones; the same applies to c:4001 "
                          "$ nft list ruleset"));
}

TEST(Reach, name_resolution_failure_mentions_a_firewall_only_if_the_node_is_not_connected) {
  ProbeResults results = asked_on_a(QueryError::unresolved, "cannot be resolved");
  EXPECT_THAT(told(results), ElementsAre("c:4001 cannot be resolved; check the name server and "
                                         "/etc/hosts on this machine $ getent hosts c"));
  results.nodes[0].status->members[2].connected = false;
  EXPECT_THAT(told(results), ElementsAre(testing::HasSubstr("machine is behind NAT and blocked")));
  results.nodes[1].status->members[2].connected = false;
  EXPECT_THAT(told(results),
              ElementsAre(testing::StartsWith("c:4001 is down, or cannot be resolved")));
  test::silence(results.nodes[1], QueryError::unresolved, "cannot be resolved");
  results.nodes[0].status->members[1].connected = false;
  EXPECT_THAT(told(results), testing::Each(testing::HasSubstr("the network, the name server")));
  EXPECT_THAT(told(results), testing::Each(testing::HasSubstr("behind NAT")));
}

TEST(Reach, members_do_not_become_outsiders_if_the_seed_stops_responding) {
  ProbeResults results = test::three_nodes();
  results.seed_cluster = results.nodes[0].status->cluster_id;
  test::silence(results.nodes[0], QueryError::refused, "refused the connection");
  EXPECT_THAT(told(results), ElementsAre(testing::StartsWith("a:4001 refused the connection")));
  results.nodes[2].status->cluster_id = ClusterId{8};
  EXPECT_THAT(told(results),
              testing::Contains(testing::StartsWith("c:4001 belongs to a different cluster")));
}

TEST(Reach, no_reset_is_advised_while_the_seed_has_no_cluster) {
  ProbeResults results = test::three_nodes();
  wire::Status& seed = *results.nodes[0].status;
  seed.cluster_id.reset();
  seed.goose.reset();
  EXPECT_THAT(told(results), ElementsAre(testing::StartsWith("a:4001 sees no goose")));
}

TEST(Relay, prefers_the_local_node_and_falls_back_to_any_connected_node) {
  ProbeResults results = asked_on_a(QueryError::silent, "is not responding");
  const auto relay_of_c = [&] {
    const auto entry = choose_relay(results.nodes[2], results);
    return entry ? entry->relay->dial_address : "none";
  };
  EXPECT_EQ(relay_of_c(), "localhost:4001");
  results.nodes[0].status->members[2].connected = false;
  EXPECT_EQ(relay_of_c(), "b:4001");
  results.nodes[1].status->members[2].connected = false;
  EXPECT_EQ(relay_of_c(), "none");
}

TEST(Relay, is_not_used_for_a_node_that_hangs_or_has_a_different_secret) {
  for (const QueryError silence : {QueryError::stuck, QueryError::secret_mismatch}) {
    const ProbeResults results = asked_on_a(silence, "failed");
    for (const ProbedNode& it : results.nodes) EXPECT_FALSE(choose_relay(it, results));
  }
}

TEST(Relay, is_used_if_a_private_address_leads_to_another_member) {
  ProbeResults results = test::three_nodes();
  results.nodes[2] = results.nodes[0];
  results.nodes[2].address = "c:4001";
  const auto entry = choose_relay(results.nodes[2], results);
  ASSERT_TRUE(entry);
  EXPECT_EQ(entry->id, c);
  results.nodes[2].status->cluster_id = ClusterId{8};
  EXPECT_FALSE(choose_relay(results.nodes[2], results))
      << "expected no relay, because a node of another cluster must be reported, not bypassed";
}

/// Node c is dead, and node a also responds at its address.
ProbeResults with_borrowed_address() {
  ProbeResults results = test::three_nodes();
  for (ProbedNode& it : results.nodes) it.status->members[2].connected = false;
  results.nodes[2] = results.nodes[0];
  results.nodes[2].address = "c:4001";
  return results;
}

TEST(BorrowedAddress, makes_its_owner_unresponsive) {
  ProbeResults results = with_borrowed_address();
  discard_borrowed_responses(results);
  EXPECT_EQ(results.nodes[2].id, c);
  EXPECT_THAT(told(results), ElementsAre("c:4001 is not responding, and its address leads to "
                                         "a:4001 [on c] $ journalctl -u duckduckgoose -n 30"));
}

TEST(BorrowedAddress, is_not_assumed_if_the_response_has_another_explanation) {
  const auto is_kept = [](const auto& change) {
    ProbeResults results = with_borrowed_address();
    change(results.nodes[0], *results.nodes[2].status);
    discard_borrowed_responses(results);
    return results.nodes[2].status.has_value();
  };
  EXPECT_TRUE(is_kept([](auto&, auto& there) { there.token = Token{5}; })) << "a clone";
  EXPECT_TRUE(is_kept([](auto&, auto& there) { there.started.emplace(); }))
      << "a clone while there is no goose";
  EXPECT_TRUE(is_kept([](auto& own, auto&) { own.id = own.status->id = NodeId{0xd}; }))
      << "another node has responded at the address of a";
  EXPECT_TRUE(is_kept([](auto&, auto& there) { there.members[0].voter = false; }))
      << "the successor of a voter that has lost its data";
  EXPECT_TRUE(is_kept([](auto&, auto& there) { there.members[2].connected = true; }))
      << "the owner is up";
  EXPECT_TRUE(is_kept([](auto& own, auto&) { test::silence(own, QueryError::silent, ""); }))
      << "the only response from a";
}

TEST(Findings, report_a_voter_that_has_lost_its_data_until_it_is_replaced) {
  ProbeResults results = test::three_nodes();
  const wire::MemberStatus successor{.id = NodeId{0xd}, .address = "c:4001", .connected = true};
  results.nodes[2] = test::answer(successor.id, "c:4001");
  for (ProbedNode& it : results.nodes) {
    it.status->members[2].connected = false;
    it.status->members.push_back(successor);
  }
  EXPECT_THAT(told(results), ElementsAre(testing::StartsWith("c:4001 has lost its data")));
  ProbeResults without_goose = results;
  for (ProbedNode& it : without_goose.nodes) it.status->goose.reset();
  EXPECT_THAT(told(without_goose), testing::Contains(testing::StartsWith("c:4001 has lost its")));
  for (ProbedNode& it : results.nodes) it.status->members.erase(it.status->members.begin() + 2);
  EXPECT_THAT(told(results), IsEmpty());
}

/// The data directory of b has been copied over that of c, and the copy was started later.
ProbeResults with_copy_of_b() {
  ProbeResults results = test::three_nodes();
  results.nodes[2] = test::answer(b, "c:4001");
  results.nodes[1].status->started = wire::WallTime{1s};
  results.nodes[2].status->started = wire::WallTime{2s};
  for (ProbedNode& it : results.nodes) it.status->members[2].connected = false;
  return results;
}

TEST(Findings, advise_keeping_a_copy_only_if_the_cluster_has_accepted_it) {
  ProbeResults results = with_copy_of_b();
  const std::string what =
      "c:4001 now belongs to another voter, and the old voter at this address is missing";
  EXPECT_THAT(told(results),
              testing::Contains(what + "; if a data directory was copied here, keep the copy, and "
                                       "reset the original if its log says that it was rejected"));
  results.nodes[2].status->goose.reset();
  EXPECT_THAT(told(results), testing::Contains(what));
  for (ProbedNode& it : results.nodes) it.status->members[2].connected = true;
  EXPECT_THAT(told(results), testing::Not(testing::Contains(what)));
}

TEST(Findings, let_the_first_of_two_rejected_clones_restart_if_it_is_the_original) {
  ProbeResults results = with_copy_of_b();
  for (ProbedNode& it : results.nodes) it.status->goose.reset();
  results.nodes[0].status->mode = wire::Mode::duck;
  results.nodes[0].status->members[1].trouble_code = wire::old_copy_code;
  results.nodes[0].status->started = wire::WallTime{3s};
  EXPECT_THAT(
      told(results),
      testing::Contains("b:4001 is rejected because c:4001 was started later with the same "
                        "ID; if this node's data directory is the original, not a copy or a "
                        "restored backup, restart the node; otherwise reset it"));
  EXPECT_THAT(told(results), testing::Contains(testing::StartsWith(
                                 "c:4001 is rejected because its data directory is a copy")));
  EXPECT_THAT(told(results), testing::Contains(testing::HasSubstr("duckduckgoose reset")).Times(1));
  EXPECT_THAT(told(results), testing::Not(testing::Contains(testing::HasSubstr("same applies"))));
  results.is_from_goose = true;
  test::silence(results.nodes[1], QueryError::silent, "is not responding");
  EXPECT_THAT(told(results), testing::Not(testing::Contains(testing::HasSubstr("started later"))));
}

TEST(Findings, do_not_advise_starting_a_spare_if_only_the_witness_is_left) {
  ProbeResults results = asked_on_a(QueryError::silent, "is not responding");
  const wire::GooseStatus holder{.id = b, .address = "b:4001"};
  results.services = {{.name = "web", .holder = holder, .runners = 1}};
  EXPECT_THAT(told(results), testing::Contains(testing::HasSubstr("start a spare")));
  results.nodes[0].status->role = wire::NodeRole::witness;
  EXPECT_THAT(
      told(results),
      testing::Contains(testing::HasSubstr("can run web until an unreachable machine is back")));
}

TEST(Findings, do_not_report_a_service_as_down_if_the_goose_is_unreachable) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.names = {"web"};
  results.nodes[0].diagnostics.runners = {{.name = "web", .state = names::ServiceState::waiting}};
  const auto says_down = testing::Contains(testing::HasSubstr("web is not running on any machine"));
  EXPECT_THAT(told(results), says_down);
  test::silence(results.nodes[1], QueryError::silent, "is not responding");
  EXPECT_THAT(told(results), testing::Not(says_down));
}

TEST(Findings, do_not_report_a_service_as_down_while_its_node_is_restarting) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.runners = {{.name = "web", .state = names::ServiceState::waiting}};
  results.services = {
      {.name = "web", .holder = {{.id = c, .address = "c:4001"}}, .waiting = {{.id = test::a}}}};
  test::silence(results.nodes[2], QueryError::refused, "refused the connection");
  EXPECT_THAT(told(results), ElementsAre(testing::StartsWith("c:4001 refused the connection")));
}

TEST(Findings, name_a_removed_machine_that_still_runs_a_service) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.names = {"web"};
  results.nodes[0].diagnostics.runners = {{.name = "web", .state = names::ServiceState::waiting}};
  const wire::GooseStatus removed{.id = NodeId{0xd}, .address = "d:4001"};
  results.services = {{.name = "web", .holder = removed, .runners = 2}};
  results.services[0].state = names::ServiceState::running;
  EXPECT_THAT(told(results), testing::Contains(testing::HasSubstr("web is running on d:4001")));
  results.services[0].state = names::ServiceState::starting;
  EXPECT_THAT(told(results), testing::Contains(testing::HasSubstr("web is not running")));
}

TEST(Findings, advise_a_reset_for_a_node_that_another_rejects_as_an_old_copy) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].status->goose.reset();
  wire::MemberStatus& listed = results.nodes[1].status->members[2];
  listed.connected = false;
  listed.trouble_code = wire::old_copy_code;
  EXPECT_THAT(told(results),
              ElementsAre(testing::EndsWith("[on c] $ systemctl stop duckduckgoose; duckduckgoose "
                                            "reset; systemctl start duckduckgoose")));
}

TEST(Findings, do_not_suggest_starting_a_node_without_its_data_directory) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].address = "localhost:4003";
  test::silence(results.nodes[2], QueryError::refused, "refused the connection");
  const auto findings = diagnose(results);
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings.front().code, "unreachable");
  EXPECT_FALSE(findings.front().command.has_value());
  EXPECT_THAT(findings.front().what, testing::HasSubstr("restart it with the same --data option"));
  results.nodes[2].error_kind = QueryError::secret_mismatch;
  EXPECT_THAT(told(results),
              ElementsAre(testing::EndsWith("DUCK_PORT=4003 duckduckgoose --data DIR")));
}

TEST(Reach, hung_former_goose_is_reported_as_possibly_still_running_its_command) {
  ProbeResults results = test::three_nodes();
  test::silence(results.nodes[2], QueryError::stuck, "accepts connections but is not responding");
  const auto tenure = [](NodeId goose, std::string why) {
    return wire::PastTenure{.goose = {.id = goose}, .cause_code = std::move(why)};
  };
  results.tenures = {tenure(test::b, "promise_ran_out"), tenure(test::c, "founded")};
  EXPECT_THAT(told(results),
              ElementsAre("c:4001 accepts connections but is not responding; it was the goose, so "
                          "its command might still be running [on c] $ systemctl restart "
                          "duckduckgoose"));
  results.tenures[0].cause_code = "proof_of_death";
  EXPECT_THAT(told(results),
              testing::Not(testing::Contains(testing::HasSubstr("might still be running"))));
}

// To a non-voter, a connection to a dead machine still looks healthy, because a non-voter does not
// request heartbeats.
TEST(Reach, machine_is_reported_as_down_despite_stale_connections_to_it) {
  ProbeResults results = asked_on_a(QueryError::silent, "is not responding");
  const std::string dead =
      "c:4001 is not responding: its machine or network is down, or a firewall is blocking it $ "
      "ping c";
  results.nodes.push_back(test::answer(NodeId{0xd}, "d:4001"));
  wire::MemberStatus watcher = test::member(NodeId{0xd}, "d:4001");
  watcher.voter = false;
  for (const std::size_t i : {0U, 1U, 3U}) results.nodes[i].status->members.push_back(watcher);
  for (const std::size_t i : {0U, 1U}) results.nodes[i].status->members[2].connected = false;
  EXPECT_THAT(told(results), ElementsAre(dead));
  // The goose has not heard from c for a long time, but has not yet dropped the connection.
  results.nodes[0].status->members[2].connected = false;
  results.nodes[1].status->members[2].connected = true;
  results.nodes[1].status->members[2].heard_ms = 1500;
  EXPECT_THAT(told(results), ElementsAre(dead));
}

wire::ServiceStatus on_b(std::string name) {
  return {.name = std::move(name),
          .holder = wire::GooseStatus{.id = b, .address = "b:4001"},
          .runners = 1};
}

TEST(Reach, machine_that_cannot_run_a_service_is_reported) {
  ProbeResults results = test::three_nodes();
  results.services = {on_b("mail"),
                      {.name = "web", .cause = "c:4001: its on-duck hook fails", .runners = 0}};
  results.nodes[2].diagnostics.troubled_services = {"mail", "web"};
  EXPECT_THAT(told(results),
              ElementsAre("b:4001 reports that web is down: c:4001: its on-duck hook fails",
                          "c:4001 cannot run mail $ duckduckgoose status "
                          "--name mail c:4001"));
}

TEST(Reach, cordon_that_leaves_a_service_down_or_without_a_spare_is_reported) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].status->members[2].cordoned = true;
  results.services = {on_b("mail"), {.name = "web"}};
  for (wire::ServiceStatus& it : results.services) it.waiting = {{.id = c, .address = "c:4001"}};
  EXPECT_THAT(told(results), ElementsAre("b:4001 reports that web is down: c:4001 is "
                                         "cordoned $ duckduckgoose uncordon c:4001",
                                         "b:4001 is the only machine that can run mail because "
                                         "c:4001 is cordoned $ duckduckgoose uncordon c:4001"));
  results.nodes[2].status->members[2].cordoned.reset();
  results.services.pop_back();
  EXPECT_THAT(told(results), IsEmpty());
}

// The versions of two builds of one release differ only in the build time after the plus sign.
TEST(Version, is_older_if_its_build_time_is_earlier_or_missing) {
  ProbeResults results = test::three_nodes();
  for (ProbedNode& it : results.nodes) it.status->version = "0.1.0+20261223.145539";
  for (const std::string old : {"0.1.0", "0.1.0+20261222.235959"}) {
    results.nodes[2].status->version = old;
    ASSERT_EQ(diagnose(results).size(), 1U);
    EXPECT_THAT(diagnose(results).front().nodes, ElementsAre("c:4001")) << old;
  }
}

TEST(Reach, pair_is_reported_only_if_new_connections_fail_in_both_directions) {
  ProbeResults results = test::three_nodes();
  const wire::Reach closed{.why = "no response"};
  results.pairs = {health::PairTest{{{"a:4001", closed}, {"c:4001", closed}}}};
  EXPECT_THAT(told(results),
              ElementsAre(testing::StartsWith("a:4001 cannot open a new connection to c:4001")));
  results.pairs[0][1].result = wire::Reach{.reached = true};
  EXPECT_THAT(told(results), IsEmpty());
  EXPECT_THAT(collect_notes(results), IsEmpty());
  results.pairs[0][1] = {.from = "c:4001"};
  EXPECT_THAT(told(results), IsEmpty());
  EXPECT_THAT(collect_notes(results),
              ElementsAre(testing::Field(&wire::Finding::what,
                                         testing::StartsWith("c:4001 did not complete a test"))));
}

TEST(Reach, address_that_a_machine_lacks_is_a_note_unless_the_node_is_behind_nat) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].diagnostics.lacks_address = true;
  results.nodes[0].diagnostics.seen_directly = {b, c};
  results.nodes[1].status->members[2].connected = false;
  EXPECT_THAT(collect_notes(results), IsEmpty()) << "expected no note, because the address works";
  results.nodes[2].dial_address = "localhost:4001";
  EXPECT_THAT(collect_notes(results), testing::SizeIs(1));
  results.nodes[2].dial_address.clear();
  results.nodes[2].relay = health::Relay{};
  EXPECT_THAT(collect_notes(results),
              ElementsAre(testing::Field(&wire::Finding::what,
                                         testing::ContainsRegex("^c:4001 .* HOST:PORT"))));
  results.nodes[0].diagnostics.seen_directly = {b};
  EXPECT_THAT(collect_notes(results), IsEmpty());
}

TEST(Reach, lost_connection_to_a_node_behind_nat_is_explained_from_its_side) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].relay = health::Relay{};
  wire::MemberStatus& inwards = results.nodes[0].status->members[2];
  wire::MemberStatus& outwards = results.nodes[2].status->members[0];
  inwards.connected = outwards.connected = false;
  inwards.trouble = "DNS lookup timed out";
  outwards.trouble = "connection refused";
  EXPECT_THAT(
      told(results),
      ElementsAre(testing::StartsWith(
          "c:4001 is not connected to a:4001: connection refused (in the other direction: DNS")));
}

TEST(Reach, other_cluster_is_reported_even_if_only_a_member_has_heard_from_it) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.foreign_node = wire::ForeignNode{"d:4001", ClusterId{8}};
  EXPECT_THAT(told(results), ElementsAre(testing::StartsWith("a:4001 has heard from d:4001")));
  results.nodes[0].diagnostics.foreign_node->address = "c:4001";
  EXPECT_THAT(told(results), IsEmpty())
      << "expected no finding, because c:4001 has since joined this cluster";
}

}  // namespace
}  // namespace duckduckgoose::cli
