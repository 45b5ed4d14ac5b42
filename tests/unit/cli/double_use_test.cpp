#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "health/findings.hpp"
#include "results_example.hpp"

namespace duckduckgoose::cli {
namespace {

using ::testing::StartsWith;

std::vector<std::string> codes_and_texts(const ProbeResults& results) {
  std::vector<std::string> texts;
  for (const wire::Finding& it : diagnose(results)) texts.push_back(it.code + ": " + it.what);
  return texts;
}

wire::RunnerStatus unit_runner(std::string name, names::ServiceState state, std::string mark,
                               std::vector<std::string> units = {}) {
  return {.name = std::move(name),
          .state = state,
          .fingerprints = {"kind=unit", std::move(mark)},
          .units = std::move(units)};
}

// The service db has been renamed to pg on machine a, but not yet on machine c.
TEST(Findings, list_a_unit_or_vip_shared_by_two_services_first) {
  using enum names::ServiceState;
  ProbeResults results = test::three_nodes();
  results.nodes[1].status->vip_trouble = "another machine has 10.0.0.5 too";
  const auto first_with = [&](wire::RunnerStatus on_a, wire::RunnerStatus on_c) {
    results.nodes[0].diagnostics.runners = {std::move(on_a)};
    results.nodes[2].diagnostics.runners = {std::move(on_c)};
    return codes_and_texts(results).front();
  };
  const auto db = unit_runner("db", running, "unit=1111", {"cache.service", "postgresql.service"});
  EXPECT_EQ(first_with(unit_runner("pg", running, "unit=2222", {"postgresql.service"}), db),
            "name_twice: c:4001 is using the systemd unit postgresql.service for service db while "
            "a:4001 is using it for service pg; stop the runners of one of the two services on all "
            "machines");
  EXPECT_THAT(first_with(unit_runner("pg", starting, "vip=10.0.0.7"),
                         unit_runner("db", running, "vip=10.0.0.7")),
              StartsWith("name_twice: c:4001 is using the virtual IP 10.0.0.7"));
  EXPECT_THAT(first_with(unit_runner("pg", running, "unit=1111", {"nginx.service"}), db),
              ::testing::Not(StartsWith("name_")))
      << "expected no conflict, because the listed units differ even though their hashes match";
  first_with(unit_runner("pg", waiting, "unit=2222", {"postgresql.service"}), db);
  EXPECT_THAT(
      codes_and_texts(results),
      ::testing::Contains(StartsWith(
          "name_differs: a:4001 uses the systemd unit postgresql.service for both db and pg")));
}

TEST(Findings, advise_no_spare_for_a_service_that_shares_its_vip_with_another) {
  using enum names::ServiceState;
  ProbeResults results = test::three_nodes();
  results.services = {{.name = "db", .holder = {{.id = test::c, .address = "c:4001"}}},
                      {.name = "pg", .holder = {{.id = test::a, .address = "a:4001"}}}};
  results.nodes[0].diagnostics.runners = {unit_runner("pg", running, "vip=10.0.0.7")};
  results.nodes[2].diagnostics.runners = {unit_runner("db", running, "vip=10.0.0.7")};
  EXPECT_THAT(codes_and_texts(results), ::testing::ElementsAre(StartsWith("name_twice")));
  results.nodes[2].diagnostics.runners = {unit_runner("db", running, "vip=10.0.0.8")};
  EXPECT_THAT(codes_and_texts(results), ::testing::Contains(StartsWith("name_alone")));
}

}  // namespace
}  // namespace duckduckgoose::cli
