#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/client/name_status.hpp"
#include "cli/commands/spread.hpp"

/// A separate namespace, because other tests also define machines called a, b and c.
namespace duckduckgoose::cli::test_of_names {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::IsEmpty;

const wire::WaitingNode a{NodeId{0x9f3c1a7be204d856}, "a:4001"};
const wire::WaitingNode b{NodeId{0xb1b2c3d4e5f60718}, "b:4001"};
const wire::WaitingNode c{NodeId{0xc1b2c3d4e5f60718}, "c:4001"};

const Colorizer plain{false};

wire::ServiceStatus on(const wire::WaitingNode& machine, std::string name,
                       std::vector<wire::WaitingNode> waiting) {
  return {
      .name = std::move(name),
      .holder =
          wire::GooseStatus{
              .id = machine.id, .address = machine.address, .since = std::nullopt, .heard_ms = 12},
      .token = Token{1795478400127002},
      .since_ms = 3 * 3600 * 1000,
      .runners = waiting.size() + 1,
      .waiting = std::move(waiting),
      .state = names::ServiceState::running};
}

/// A service on a machine that has not responded to the goose for 800 ms.
wire::ServiceStatus silent(const wire::WaitingNode& machine, std::string name) {
  wire::ServiceStatus it = on(machine, std::move(name), {b, c});
  it.holder->heard_ms = 800;
  it.free_in_ms = 1100;
  it.runners = 2;
  it.state.reset();
  return it;
}

TEST(NamesText, shows_one_row_per_service_with_its_machine_and_state) {
  EXPECT_THAT(service_table_lines({on(c, "mail", {a, b}), silent(a, "report")}, plain),
              ElementsAre("  SERVICE  ON      STATE    TOKEN             FOR     RUNNERS  TROUBLE",
                          "  mail     c:4001  running  1795478400127002  3 h     3",
                          "  report   -       unknown  -                 800 ms  2        a:4001 "
                          "is not responding; another machine can take over in 1.1 s"));
}

TEST(NamesText, shows_virtual_ips_and_the_reason_for_a_failure) {
  wire::ServiceStatus web = on(c, "web", {});
  web.state = names::ServiceState::failing;
  web.why = "nginx.service has failed";
  web.vips = {"10.0.0.7"};
  EXPECT_THAT(
      service_table_lines({on(c, "mail", {}), web}, plain),
      ElementsAre(
          "  SERVICE  ON      STATE    ADDRESS   TOKEN             FOR  RUNNERS  TROUBLE",
          "  mail     c:4001  running  -         1795478400127002  3 h  1",
          "  web      c:4001  failing  10.0.0.7  1795478400127002  3 h  1        " + *web.why));
}

// The mail service is about to stop, and web has already stopped.
TEST(NamesText, explains_why_the_goose_assigns_no_services) {
  wire::ServiceStatus mail = on(c, "mail", {});
  mail.cause = "the goose b:4001 is of an older release";
  const wire::ServiceStatus web{.name = "web", .cause = mail.cause, .runners = 1, .waiting = {c}};
  EXPECT_THAT(
      service_table_lines({mail, web}, plain),
      ElementsAre("  SERVICE  ON      STATE    TOKEN             FOR  RUNNERS  TROUBLE",
                  "  mail     c:4001  running  1795478400127002  3 h  1        " + *mail.cause,
                  "  web      -       nowhere  -                 -    1        " + *mail.cause));
  EXPECT_THAT(stranded_service_lines({mail}, c.id), IsEmpty());
}

TEST(NamesText, is_empty_for_a_cluster_without_services) {
  EXPECT_THAT(service_table_lines({}, plain), IsEmpty());
}

TEST(NamesText, shows_a_minimum_duration_if_the_service_predates_the_goose) {
  wire::ServiceStatus mail = on(c, "mail", {});
  mail.longer = true;
  EXPECT_THAT(service_table_lines({mail}, plain).back(), EndsWith("  over 3 h  1"));
}

TEST(NamesText, replaces_control_characters_in_untrusted_text) {
  wire::ServiceStatus mail = on(c, "ma\x1b[31mil", {});
  mail.holder->address = "c\n:4001";
  EXPECT_THAT(service_table_lines({mail}, plain).back(),
              testing::StartsWith("  ma?[31mil     c?:4001"));
}

TEST(NameText, shows_the_active_machine_and_the_spares) {
  wire::NameStatus status;
  status.name = "mail";
  status.token = Token{1795478400127002};
  status.goose = wire::GooseStatus{.id = c.id, .address = c.address};
  status.since_ms = 48000;
  status.state = names::ServiceState::running;
  status.vips = {"10.0.0.7"};
  const wire::ServiceStatus two = on(c, "mail", {a, b});
  EXPECT_THAT(service_lines(status, &two, plain),
              ElementsAre("mail is on c:4001 (for 48 s), token 1795478400127002",
                          "it is running (virtual IP 10.0.0.7)", "spares: a:4001, b:4001"));
  wire::ServiceStatus moving = on(c, "mail", {a});
  moving.leaves = true;
  EXPECT_EQ(service_lines(status, &moving, plain)[2],
            "it will move to another machine as soon as it has stopped on c:4001");
  EXPECT_THAT(service_table_lines({moving}, plain).back(), EndsWith("as it has stopped on c:4001"));
  const wire::ServiceStatus none = on(c, "mail", {});
  EXPECT_EQ(service_lines(status, &none, plain).back(), "no spare is available");
  wire::ServiceStatus many = on(c, "mail", {a});
  many.runners = 70;
  EXPECT_EQ(service_lines(status, &many, plain).back(), "spares: a:4001 and 68 more");
  EXPECT_EQ(service_lines(status, nullptr, plain).size(), 2U)
      << "expected no line about spares, because the goose's list of them is unavailable";
}

TEST(NamesText, says_what_delays_the_stop_of_a_service_that_is_moving_or_disabled) {
  wire::ServiceStatus moving = on(c, "mail", {a});
  moving.state = names::ServiceState::stopping;
  moving.why = "a process cannot be killed";
  wire::ServiceStatus disabled = moving;
  moving.leaves = true;
  disabled.disabled.emplace();
  for (const wire::ServiceStatus& it : {moving, disabled}) {
    EXPECT_THAT(service_table_lines({it}, plain).back(),
                EndsWith("; on c:4001, a process cannot be killed"));
  }
}

TEST(NameText, explains_why_a_service_is_down) {
  wire::NameStatus status;
  status.name = "report";
  status.cause = "a:4001 is not responding; another machine can take over in 1.1 s";
  EXPECT_THAT(
      service_lines(status, nullptr, plain),
      ElementsAre(
          "report is down: a:4001 is not responding; another machine can take over in 1.1 s"));
  status.cause.clear();
  EXPECT_THAT(service_lines(status, nullptr, plain), ElementsAre("report is down"));
}

TEST(Cordon, lists_services_that_stay_because_they_have_no_spare) {
  const std::vector names{on(a, "alone", {}), on(a, "mail", {b}), on(b, "web", {})};
  EXPECT_THAT(stranded_service_lines(names, a.id),
              ElementsAre("alone stays on a:4001 because it has no spare"));
  EXPECT_THAT(stranded_service_lines(names, c.id), IsEmpty());
}

// All services start on the machine that was set up first.
TEST(Spread, moves_services_until_they_are_evenly_distributed) {
  std::vector<wire::ServiceStatus> services;
  for (const char* name : {"n1", "n2", "n3", "n4", "n5"}) services.push_back(on(a, name, {b, c}));
  ForbiddenMoves barred;
  std::vector<std::string> steps;
  while (const auto move = next_move(services, barred)) {
    steps.push_back(move->name + " " + *move->from.address + " " + *move->to.address);
    ASSERT_LE(steps.size(), services.size());
    barred.moved_services.insert(move->name);
    for (wire::ServiceStatus& it : services) {
      if (it.name == move->name) it = on(move->to, it.name, {a, move->to == b ? c : b});
    }
  }
  EXPECT_THAT(steps, ElementsAre("n1 a:4001 b:4001", "n2 a:4001 c:4001", "n3 a:4001 b:4001"));
  EXPECT_EQ(distribution_text(services),
            "a:4001 has 2 services, b:4001 has 2 services, c:4001 has 1 service");
}

TEST(Spread, moves_a_service_only_to_one_of_its_spares) {
  const std::vector names{on(a, "n1", {}), on(a, "n2", {}), on(a, "n3", {b}), on(c, "n4", {})};
  const auto move = next_move(names, {});
  ASSERT_TRUE(move);
  EXPECT_EQ(*move, (ServiceMove{"n3", a, b}));
  EXPECT_EQ(next_move(names, {.moved_services = {"n3"}}), std::nullopt)
      << "expected no move, because service n3 has already been moved once";
  EXPECT_EQ(next_move(names, {.excluded_targets = {{"n3", b.id}}}), std::nullopt);
}

TEST(Spread, skips_services_whose_machine_is_not_responding) {
  EXPECT_EQ(next_move({silent(a, "n1"), silent(a, "n2")}, {}), std::nullopt);
}

}  // namespace
}  // namespace duckduckgoose::cli::test_of_names
