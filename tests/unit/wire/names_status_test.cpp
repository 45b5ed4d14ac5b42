#include "wire/names_status.hpp"

#include <gtest/gtest.h>

/// These tests have their own namespace because other test files also define example().
namespace duckduckgoose::wire::test_of_names {
namespace {

constexpr NodeId a{0x9f3c1a7be204d856};
constexpr NodeId b{0xb1b2c3d4e5f60718};
constexpr NodeId c{0xc1b2c3d4e5f60718};

ServiceStatus mail() {
  return {.name = "mail",
          .holder = GooseStatus{.id = c, .address = "c:4001", .since = {}, .heard_ms = 12},
          .token = Token{1795478400127002},
          .since_ms = 10800000,
          .longer = true,
          .runners = 3,
          .waiting = {{a, "a:4001"}, {b, {}}}};
}

const std::string mail_json =
    R"({"name":"mail","goose":{"id":"c1b2c3d4e5f60718","address":"c:4001","heard_ms":12},)"
    R"("token":1795478400127002,"since_ms":10800000,"longer":true,"runners":3,)"
    R"("waiting":[{"id":"9f3c1a7be204d856","address":"a:4001"},{"id":"b1b2c3d4e5f60718"}]})";

/// A service whose active machine is not responding.
ServiceStatus report() {
  ServiceStatus service = mail();
  service.name = "report";
  service.free_in_ms = 1100;
  service.leaves = true;
  return service;
}

TEST(Names, are_an_empty_list_if_the_cluster_has_no_services) {
  EXPECT_EQ(to_json(NamesPage{}), R"({"names":[]})");
  EXPECT_EQ(parse_names(R"({"names":[]})"), NamesPage{});
}

TEST(Names, have_the_documented_keys_in_order) {
  EXPECT_EQ(to_json(NamesPage{.names = {mail()}, .next = "mail"}),
            R"({"names":[)" + mail_json + R"(],"next":"mail"})");
}

TEST(Names, round_trip_through_json) {
  const ServiceStatus stuck{.name = "stuck", .cause = "the goose is old"};
  const NamesPage page{.names = {mail(), report(), stuck, {.name = "web"}}, .next = "web"};
  EXPECT_EQ(parse_names(to_json(page)), page);
}

TEST(Names, are_rejected_if_a_service_name_is_invalid) {
  const auto read =
      parse_names(R"({"names":[{"name":"x; reboot","goose":null,"runners":1,"waiting":[]}]})");
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().reason, R"(names[0]: name: "x; reboot" is not a valid service name)");
}

TEST(Names, have_a_null_goose_if_no_machine_is_active) {
  EXPECT_EQ(to_json(NamesPage{.names = {{.name = "web", .free_in_ms = 900, .runners = 1}}}),
            R"({"names":[{"name":"web","goose":null,"free_in_ms":900,"runners":1,"waiting":[]}]})");
}

TEST(Names, explain_why_a_service_has_no_responsive_active_machine) {
  EXPECT_EQ(describe_trouble(mail()), "");
  EXPECT_EQ(describe_trouble(report()),
            "c:4001 is not responding; another machine can take over in 1.1 s");
  EXPECT_EQ(describe_trouble({.name = "web", .free_in_ms = 900}),
            "waiting another 900 ms in case the service is still running somewhere");
  EXPECT_EQ(describe_trouble({.name = "web", .free_in_ms = 900, .delay_ms = 20'000}),
            "waiting another 900 ms for the 20 s takeover delay to end");
  EXPECT_EQ(describe_trouble({.name = "web"}), "")
      << "expected no explanation, because the service is about to be assigned to a machine";
  const ServiceStatus stuck{.name = "web", .cause = "the goose is old", .free_in_ms = 900};
  EXPECT_EQ(describe_trouble(stuck), "the goose is old")
      << "expected the cause instead of a countdown, because waiting does not resolve it";
  ServiceStatus strange = report();
  strange.holder->address.reset();
  strange.free_in_ms = ~std::uint64_t{0};
  EXPECT_EQ(describe_trouble(strange),
            "c1b2c3d4 is not responding; another machine can take over in 60 min");
}

TEST(NamePath, is_split_into_the_service_name_and_the_rest) {
  const auto path = parse_name_path("/names/mail/status");
  ASSERT_TRUE(path);
  EXPECT_EQ(path->name, "mail");
  EXPECT_EQ(path->rest, "/status");
  EXPECT_EQ(service_path(path->name, path->rest), "/names/mail/status");
  EXPECT_EQ(service_path("", "/status"), "/status");
  EXPECT_EQ(parse_name_path("/names/status")->rest, "");
  for (const char* other : {"/names", "/names/", "/names//status", "/names/a%20b/status",
                            "/namesmail/status", "/status", "/names/-x", "/names/../status"}) {
    EXPECT_FALSE(parse_name_path(other)) << other;
  }
}

NameStatus example() {
  const Status status{
      .mode = Mode::goose,
      .id = c,
      .cluster_id = ClusterId{0x5b0e4c1d77aa9e20},
      .address = "c:4001",
      .token = Token{1795478400127002},
      .lease_ms = 1800,
      .goose = GooseStatus{.id = c, .address = "c:4001", .since = {}, .heard_ms = 0},
      .since = parse_time("2026-11-24T00:06:11.123Z").value(),
      .since_ms = 48211,
      .was_goose_ms = 3,
      .secure = true,
      .promise_ms = 1000,
      .version = "0.2.0",
      .held_for_ms = 500};
  return {status, "mail", std::nullopt, 100};
}

TEST(NameStatus, uses_the_same_keys_and_order_as_the_node_status) {
  EXPECT_EQ(
      to_json(example()),
      R"({"mode":"goose","name":"mail","id":"c1b2c3d4e5f60718","cluster":"default",)"
      R"("cluster_id":"5b0e4c1d77aa9e20","address":"c:4001","token":1795478400127002,)"
      R"("lease_ms":1800,)"
      R"("goose":{"id":"c1b2c3d4e5f60718","address":"c:4001","heard_ms":0},"cause":"",)"
      R"("since":"2026-11-24T00:06:11.123Z","since_ms":48211,"was_goose_ms":3,"priority":100,)"
      R"("insecure":false,"secure":true,"promise_ms":1000,"version":"0.2.0",)"
      R"("held_for_ms":500})");
  EXPECT_EQ(parse_name_status("mail", to_json(example())), example());
}

}  // namespace
}  // namespace duckduckgoose::wire::test_of_names
