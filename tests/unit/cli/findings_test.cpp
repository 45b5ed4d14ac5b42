#include "health/findings.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>

#include "cli/client/status_text.hpp"
#include "results_example.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;
using test::a;
using test::b;
using test::c;
using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;

/// Formats a finding as "CODE: WHAT [on HOSTS] $ COMMAND".
std::string text_of_finding(const wire::Finding& it) {
  std::string text = it.code + ": " + it.what;
  if (!it.on.empty()) text += " [on " + abbreviate_list(it.on) + "]";
  return it.command ? text + " $ " + *it.command : text;
}

std::vector<std::string> texts_in(const ProbeResults& results) {
  std::vector<std::string> texts;
  for (const wire::Finding& it : diagnose(results)) texts.push_back(text_of_finding(it));
  return texts;
}

/// A fault to inject into a healthy cluster of a, b and c, and the single finding it must produce.
struct Trouble {
  std::string name;
  std::function<void(wire::Status& of_a, wire::Status& of_b, wire::Status& of_c)> make;
  std::string finding;
};

void PrintTo(const Trouble& it, std::ostream* out) { *out << it.name; }

void no_goose(wire::Status& status, std::string code, std::string cause) {
  status.mode = wire::Mode::duck;
  status.goose.reset();
  status.token.reset();
  status.cause_code = std::move(code);
  status.cause = std::move(cause);
}

class OneTrouble : public testing::TestWithParam<Trouble> {};

TEST_P(OneTrouble, produces_exactly_one_finding_with_its_fix) {
  ProbeResults results = test::three_nodes();
  GetParam().make(*results.nodes[0].status, *results.nodes[1].status, *results.nodes[2].status);
  EXPECT_THAT(texts_in(results), ElementsAre(GetParam().finding));
}

const std::vector<Trouble> troubles{
    {"two_geese",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       of_c.mode = wire::Mode::goose;
       of_c.token = Token{5};
       of_c.goose->id = c;
     },
     "two_geese: c:4001 also claims to be the goose, although b:4001 is the goose with the higher "
     "fencing token; check whether a machine was cloned [on c] $ systemctl stop duckduckgoose"},
    {"no_goose_while_electing",
     [](auto& of_a, auto& of_b, auto& of_c) {
       for (auto* it : {&of_a, &of_b, &of_c}) no_goose(*it, "electing", "an election is under way");
     },
     "no_goose: a:4001 sees no goose: an election is under way $ duckduckgoose wait"},
    {"no_goose_because_of_one_node",
     [](auto& of_a, auto& of_b, auto& of_c) {
       for (auto* it : {&of_a, &of_b}) no_goose(*it, "promised", "may not vote yet");
       no_goose(of_c, "undying", "a process survives SIGKILL");
     },
     "no_goose: c:4001 sees no goose: a process survives SIGKILL [on c] $ journalctl -u "
     "duckduckgoose -n 30"},
    {"no_goose_without_a_majority",
     [](auto& of_a, auto& of_b, auto& of_c) {
       for (auto* it : {&of_a, &of_b, &of_c}) {
         no_goose(*it, "no_majority", "2 of 3 voters unreachable: d (refused), e (no answer)");
         it->cause_parts = {.summary = "2 of 3 voters unreachable"};
       }
     },
     "no_goose: a:4001 sees no goose: 2 of 3 voters unreachable"},
    {"no_goose_if_the_majority_may_be_lost",
     [](auto& of_a, auto& of_b, auto& of_c) {
       for (auto* it : {&of_a, &of_b, &of_c}) {
         no_goose(*it, "no_majority",
                  "2 of 3 voters unreachable: d (refused); if they never come back, do this");
         it->cause_parts = {.summary =
                                "2 of 3 voters unreachable; if they never come back, do this"};
       }
     },
     "no_goose: a:4001 sees no goose: 2 of 3 voters unreachable; if they never come back, do "
     "this"},
    {"work_undone", [](auto& /*a*/, auto& of_b, auto& /*c*/) { of_b.undone = {{"command"}}; },
     "work_undone: b:4001 is the goose but is not running everything that other nodes are "
     "configured to run: it was started without a command $ duckduckgoose handover a:4001"},
    {"vip_trouble",
     [](auto& /*a*/, auto& of_b, auto& /*c*/) {
       of_b.vip_trouble = "another machine has 10.0.0.5 too: remove the address there";
     },
     "vip_trouble: b:4001 reports: another machine has 10.0.0.5 too: remove the address there"},
    {"other_cluster", [](auto& /*a*/, auto& /*b*/, auto& of_c) { of_c.cluster_id = ClusterId{8}; },
     "other_cluster: c:4001 belongs to a different cluster (default, ID 0000000000000008) [on c] $ "
     "systemctl stop duckduckgoose; duckduckgoose reset; systemctl start duckduckgoose"},
    {"removed",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       no_goose(of_c, "removed", "an operator has removed it");
       of_c.role = wire::NodeRole::removed;
     },
     "not_a_member: c:4001 is not a member of any cluster: an operator has removed it [on c] $ "
     "systemctl stop duckduckgoose"},
    {"names_no_goose",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       no_goose(of_c, "no_majority", "2 of 3 voters unreachable");
       of_c.members[0].connected = of_c.members[1].connected = false;
     },
     "disagrees: c:4001 sees no goose: 2 of 3 voters unreachable [on c] $ ping b"},
    {"names_another_goose",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       of_c.token = Token{5};
       of_c.goose = wire::GooseStatus{.id = a, .address = "a:4001"};
     },
     "disagrees: c:4001 sees a different goose: a:4001 [on c] $ ping b"},
    {"old_secret",
     [](auto& of_a, auto& of_b, auto& of_c) {
       of_a.members[2].key = of_b.members[2].key = wire::KeyStatus::old;
       of_c.members[0].key = of_c.members[1].key = wire::KeyStatus::old;
     },
     "other_secret: c:4001 has a different shared secret from the other nodes $ scp -p "
     "/etc/duckduckgoose/secret c:/etc/duckduckgoose/"},
    {"no_secret", [](auto& /*a*/, auto& /*b*/, auto& of_c) { of_c.secure = false; },
     "other_secret: c:4001 has no shared secret, but the other nodes do $ scp -p "
     "/etc/duckduckgoose/secret c:/etc/duckduckgoose/"},
    {"cut_link",
     [](auto& of_a, auto& /*b*/, auto& of_c) {
       of_a.members[2].connected = of_c.members[0].connected = false;
       of_a.members[2].trouble = "no route to host";
     },
     "cut_off: a:4001 is not connected to c:4001: no route to host [on a] $ duckduckgoose status "
     "c:4001"},
    {"unhealthy",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       of_c.healthy = false;
       of_c.cause = "a:4001 died; this node stays a duck, because its on-goose hook fails";
       of_c.cause_parts = {.own = "this node stays a duck, because its on-goose hook fails"};
     },
     "unhealthy: c:4001 is unhealthy: this node stays a duck, because its on-goose hook "
     "fails [on c] $ journalctl -u duckduckgoose -n 30"},
    {"unhealthy_hook",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       of_c.healthy = false;
       of_c.cause_parts = {.own = "the on-duck hook of this node failed"};
     },
     "unhealthy: c:4001 is unhealthy: the on-duck hook of this node failed [on c] $ "
     "journalctl -u duckduckgoose -n 30"},
    {"all_ducks_are_cordoned",
     [](auto& of_a, auto& /*b*/, auto& of_c) {
       of_a.members[0].cordoned = true;
       of_c.role = wire::NodeRole::witness;
       of_c.fingerprints.reset();
     },
     "no_successor: a:4001 is cordoned, so no node can take over if the goose fails $ "
     "duckduckgoose uncordon a:4001"},
    {"short_lease", [](auto& /*a*/, auto& of_b, auto& /*c*/) { of_b.lease_slack_ms = 299; },
     "short_lease: b:4001 nearly lost its lease in the last hour: it renewed the lease only 299 ms "
     "before expiry; increase the election timeout (currently 1.0 s) $ duckduckgoose set promise "
     "2s"},
    {"fatal_host",
     [](auto& /*a*/, auto& of_b, auto& /*c*/) { of_b.fatal_host = wire::CriticalHost{"rack1", 2}; },
     "fatal_host: rack1 hosts 2 of the 3 voters, so losing it means losing quorum; start a node on "
     "another machine $ DUCK_JOIN=b:4001 duckduckgoose"},
    {"old_version", [](auto& /*a*/, auto& /*b*/, auto& of_c) { of_c.version = "0.1.10"; },
     "other_version: c:4001 runs version 0.1.10, but a:4001 runs 0.2.0 [on c] $ apt install "
     "./duckduckgoose_*.deb && systemctl restart duckduckgoose"},
    {"other_command",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       of_c.fingerprints = {{"command=77b0", "vip=10.0.0.5"}};
     },
     "other_job: c:4001 is configured differently from a:4001; compare these settings: the command "
     "[on c] $ systemctl cat duckduckgoose; cat /etc/default/duckduckgoose"},
    {"no_job",
     [](auto& /*a*/, auto& /*b*/, auto& of_c) {
       of_c.fingerprints.reset();
       of_c.containment = "none";
     },
     "other_job: c:4001 is configured differently from a:4001; compare these settings: the "
     "command, --vip 10.0.0.5 [on c] $ systemctl cat duckduckgoose; cat "
     "/etc/default/duckduckgoose"},
};

INSTANTIATE_TEST_SUITE_P(Findings, OneTrouble, testing::ValuesIn(troubles),
                         [](const auto& it) { return it.param.name; });

TEST(Findings, are_empty_for_a_healthy_cluster) {
  ProbeResults results = test::three_nodes();
  EXPECT_THAT(texts_in(results), IsEmpty());
  results.nodes[0].status->lease_slack_ms = 0;  // node a used to be the goose
  results.nodes[2].status->members[2].cordoned = true;
  EXPECT_THAT(texts_in(results), IsEmpty()) << "expected no findings, because node a can take over";
}

TEST(Findings, do_not_count_the_goose_twice_if_it_also_responds_at_another_address) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].status = results.nodes[1].status;
  EXPECT_THAT(texts_in(results), testing::Not(Contains(testing::StartsWith("two_geese"))));
  results.nodes[2].status->token = Token{5};  // a clone with the same ID
  EXPECT_THAT(texts_in(results), Contains(testing::StartsWith("two_geese")));
}

TEST(Findings, report_two_geese_even_if_they_have_the_same_token) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].status->mode = wire::Mode::goose;
  results.nodes[2].status->goose->id = c;
  EXPECT_THAT(texts_in(results), Contains(testing::StartsWith("two_geese: c:4001")));
}

TEST(Findings, report_two_geese_even_if_the_later_one_does_not_respond) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].status = results.nodes[1].status;
  results.nodes[2].status->id = results.nodes[2].status->goose->id = test::c;
  results.nodes[2].status->token = Token{5};
  test::silence(results.nodes[1], QueryError::silent, "timed out");
  EXPECT_THAT(texts_in(results), Contains(testing::StartsWith("two_geese")));
}

TEST(Findings, say_how_to_start_a_stopped_node) {
  ProbeResults results = test::three_nodes();
  for (const std::size_t i : {0U, 2U}) {
    test::silence(results.nodes[i], QueryError::refused, "refused the connection");
  }
  results.seed = b;
  EXPECT_THAT(
      texts_in(results),
      ElementsAre(
          "unreachable: a:4001 refused the connection; the same applies to c:4001 [on a, c] $ "
          "systemctl start duckduckgoose"));
}

TEST(Findings, suggest_the_right_start_command_for_a_local_node) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].address = "localhost:4001";
  results.nodes[2].has_default_data_dir = true;
  test::silence(results.nodes[2], QueryError::refused, "refused the connection");
  EXPECT_THAT(texts_in(results),
              ElementsAre("unreachable: localhost:4001 refused the connection $ DUCK_PORT=4001 "
                          "duckduckgoose"));
  for (const std::uint16_t port :
       {std::uint16_t{4001}, std::uint16_t{4100}}) {  // the default port, and a configured one
    results.installed_node_port = port;
    results.nodes[2].address = "localhost:" + std::to_string(port);
    EXPECT_THAT(texts_in(results), ElementsAre("unreachable: " + results.nodes[2].address +
                                               " refused the connection $ systemctl start "
                                               "duckduckgoose"));
  }
}

TEST(Findings, distinguish_a_dead_machine_from_a_network_partition) {
  ProbeResults results = test::three_nodes();
  test::silence(results.nodes[2], QueryError::silent, "is not responding");
  EXPECT_THAT(texts_in(results), ElementsAre("unreachable: c:4001 is not responding; other nodes "
                                             "can reach it, but this machine cannot $ ping c"));
  for (const std::size_t i : {0U, 1U}) results.nodes[i].status->members[2].connected = false;
  EXPECT_THAT(
      texts_in(results),
      ElementsAre("unreachable: c:4001 is not responding: its machine or network is down, or "
                  "a firewall is blocking it $ ping c"));
  results.nodes[2].error_kind = QueryError::stuck;
  EXPECT_THAT(texts_in(results), ElementsAre("unreachable: c:4001 is not responding [on c] $ "
                                             "systemctl restart duckduckgoose"));
}

// With only two machines, there is no telling which one lost its network, or whether the other one
// is down.
TEST(Findings, do_not_blame_the_local_network_in_a_two_node_cluster) {
  ProbeResults results = test::three_nodes();
  results.nodes.pop_back();
  results.nodes[0].dial_address = "localhost:4001";
  results.nodes[0].status->members.pop_back();
  results.nodes[0].status->members[1].connected = false;
  test::silence(results.nodes[1], QueryError::silent, "is not responding");
  EXPECT_THAT(
      texts_in(results),
      Contains(testing::HasSubstr("b:4001 is not responding: its machine or network is down")));
}

TEST(Findings, blame_the_local_network_if_no_other_node_is_reachable) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].dial_address = "localhost:4001";
  results.nodes[0].status->cause_code = "no_majority";
  results.nodes[0].status->goose.reset();
  for (const std::size_t i : {1U, 2U}) {
    test::silence(results.nodes[i], QueryError::silent, "is not responding");
  }
  EXPECT_THAT(texts_in(results).back(),
              "unreachable: b:4001 is unreachable; this machine cannot reach any other node "
              "either, so check the local network first; the same applies to c:4001 "
              "$ ip -br address; ip route");
}

TEST(Findings, blame_the_local_secret_if_all_other_nodes_have_a_different_one) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].dial_address = "localhost:4001";
  for (const std::size_t i : {1U, 2U}) {
    test::silence(results.nodes[i], QueryError::secret_mismatch, "shows another certificate");
  }
  EXPECT_THAT(texts_in(results).back(),
              "other_secret: b:4001 has a different shared secret from this machine; copy that "
              "node's secret to this machine and restart the local node; the same applies to "
              "c:4001 $ scp -p b:/etc/duckduckgoose/secret /etc/duckduckgoose/");
}

TEST(Findings, report_a_node_with_a_different_secret_only_once) {
  ProbeResults results = test::three_nodes();
  test::silence(results.nodes[2], QueryError::secret_mismatch, "it uses another secret");
  for (const std::size_t i : {0U, 1U}) results.nodes[i].status->members[2].connected = false;
  EXPECT_THAT(
      texts_in(results),
      ElementsAre(
          "other_secret: c:4001 has a different shared secret from this machine; copy the local "
          "secret to that machine and restart its node $ scp -p /etc/duckduckgoose/secret "
          "c:/etc/duckduckgoose/"));
}

TEST(Findings, report_slow_disks_machines_and_networks) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.recent_writes = {.all = 9, .slow = 3};
  results.nodes[1].diagnostics.round_trips = {{a, 99ms}, {c, 250ms}};
  results.nodes[2].diagnostics.recent_timers = {.all = 20, .slow = 2};
  EXPECT_THAT(
      texts_in(results),
      ElementsAre("slow_disk: a:4001 has a slow disk: 3 of 9 recent writes took more "
                  "than 100 ms $ duckduckgoose cordon a:4001",
                  testing::StartsWith("slow_answers: c:4001 took 250 ms to respond to the goose"),
                  "busy: c:4001 is on an overloaded machine: in the last 15 s, 2 of 20 internal "
                  "timers were delayed by more than 100 ms $ duckduckgoose cordon c:4001"));
  results.nodes[0].diagnostics.recent_writes = {.all = 9, .slow = 1};
  results.nodes[1].diagnostics.round_trips.clear();
  results.nodes[2].diagnostics.recent_timers = {.all = 21, .slow = 2};
  EXPECT_THAT(texts_in(results), IsEmpty());
}

TEST(Findings, report_a_clock_that_differs_from_the_majority) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].clock_offset = 60s;  // the local clock is 60 s behind
  results.nodes[1].clock_offset = 61s;
  results.nodes[2].clock_offset = 20s;
  EXPECT_THAT(texts_in(results),
              ElementsAre("wrong_clock: c:4001 has a clock that is 40 s slow, so its log "
                          "timestamps are wrong [on c] $ timedatectl set-ntp true"));
}

TEST(Findings, are_sorted_by_severity) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].status->version = "0.1.0";
  results.nodes[1].status->undone = {{"command"}};
  test::silence(results.nodes[2], QueryError::refused, "refused the connection");
  std::vector<std::string> codes;
  for (const wire::Finding& it : diagnose(results)) codes.push_back(it.code);
  EXPECT_THAT(codes, ElementsAre("work_undone", "unreachable", "other_version"));
}

TEST(Findings, report_an_isolated_node_once_rather_than_once_per_connection) {
  ProbeResults results = test::three_nodes();
  results.nodes.push_back(test::answer(NodeId{0xd}, "d:4001"));
  for (ProbedNode& it : results.nodes) {
    it.status->members.push_back(test::member(NodeId{0xd}, "d:4001"));
    if (it.id != NodeId{0xd}) it.status->members[3].connected = false;
  }
  EXPECT_THAT(
      texts_in(results),
      ElementsAre("cut_off: d:4001 is not connected to a:4001, b:4001, c:4001: no response [on d] "
                  "$ duckduckgoose status a:4001"));
}

TEST(Findings, report_services_that_are_down_or_have_no_spare) {
  ProbeResults results = test::three_nodes();
  const auto on_c = [](std::string name) {
    return wire::ServiceStatus{.name = std::move(name),
                               .holder = wire::GooseStatus{.id = c, .address = "c:4001"},
                               .runners = 1};
  };
  for (const char* const name : {"mail", "web", "report", "stock"}) {
    results.services.push_back(on_c(name));
  }
  results.services[2].holder.reset();
  results.services[2].free_in_ms = 900;
  results.services[3].free_in_ms = 700;
  EXPECT_THAT(
      texts_in(results),
      ElementsAre("name_nowhere: b:4001 reports that report is down: waiting another 900 ms in "
                  "case the service is still running somewhere "
                  "$ duckduckgoose wait --name report",
                  "name_nowhere: b:4001 reports that stock is down: c:4001 is not responding; "
                  "another machine can take over in 700 ms $ duckduckgoose wait --name stock",
                  "name_alone: c:4001 is the only machine that can run mail, web; start a spare on "
                  "another machine $ systemctl enable --now duckduckgoose@mail duckduckgoose@web"));
  for (wire::ServiceStatus& it : results.services) it = on_c(it.name);
  for (wire::ServiceStatus& it : results.services) it.waiting = {{a, "a:4001"}};
  EXPECT_THAT(texts_in(results), IsEmpty());
}

TEST(Findings, report_a_machine_that_cannot_run_a_service) {
  ProbeResults results = test::three_nodes();
  results.nodes[1].diagnostics.troubled_services = {"mail"};
  EXPECT_THAT(texts_in(results), ElementsAre("name_unhealthy: b:4001 cannot run mail $ "
                                             "duckduckgoose status --name mail b:4001"));
}

TEST(Findings, report_a_client_that_would_ignore_a_takeover_delay) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.runners = {{.name = "db",
                                           .state = names::ServiceState::running,
                                           .fingerprints = {"delay=20s", "kind=unit"},
                                           .delay = 20s}};
  EXPECT_THAT(texts_in(results), IsEmpty());
  results.nodes[2].diagnostics.runners = {{.name = "db"}};
  EXPECT_THAT(texts_in(results), IsEmpty()) << "the runner might have only just connected";
  results.nodes[2].diagnostics.runners[0].state_ms = 2000;
  EXPECT_THAT(texts_in(results),
              ElementsAre(testing::StartsWith("name_differs: c:4001 has a runner for db that sends "
                                              "no reports and ignores DUCK_TAKEOVER_DELAY")));
}

// An operator ran `recover` on c, although a and b were still up.
TEST(Findings, list_a_second_goose_in_another_cluster_first) {
  ProbeResults results = test::three_nodes();
  wire::Status& of_c = *results.nodes[2].status;
  of_c.cluster_id = ClusterId{8};
  of_c.mode = wire::Mode::goose;
  results.nodes[1].status->vip_trouble = "another machine has 10.0.0.5 too";
  EXPECT_EQ(texts_in(results).front(),
            "other_cluster: c:4001 is the goose of another cluster (default, ID 0000000000000008), "
            "so it is running the workload at the same time as b:4001; stop c:4001, run "
            "`duckduckgoose reset` on its machine, and start it again [on c] $ systemctl stop "
            "duckduckgoose; duckduckgoose reset; systemctl start duckduckgoose");
}

// The goose lost its lease because of a brief network partition.
TEST(Findings, do_not_suggest_a_longer_promise_after_a_lost_lease) {
  ProbeResults results = test::three_nodes();
  results.nodes[1].status->lease_slack_ms = 0;
  EXPECT_THAT(texts_in(results), IsEmpty());
}

// Each machine runs a node for each of two clusters. The name of the second node's systemd unit is
// unknown.
TEST(Findings, do_not_suggest_systemctl_for_a_node_on_another_port) {
  ProbeResults results = test::three_nodes();
  ProbedNode& second = results.nodes[2];
  second.address = second.status->address = "c:4002";
  second.status->cluster_id = ClusterId{8};
  EXPECT_THAT(
      texts_in(results),
      ElementsAre(
          "other_cluster: c:4002 belongs to a different cluster (default, ID 0000000000000008)"));
  test::silence(second, QueryError::stuck, "accepts connections but is not responding");
  EXPECT_THAT(texts_in(results),
              ElementsAre("unreachable: c:4002 accepts connections but is not responding"));
}

}  // namespace
}  // namespace duckduckgoose::cli
