#include <gtest/gtest.h>

#include "cli/commands/runner_startup.hpp"

/// Tests the grace period of a service that runs no program.
namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

/// The grace period that the runner of a service with only HOLD=yes ends up with.
Duration grace_of_bare_service(config::ParsedWorkload workload) {
  ServiceConfig config;
  config.name = "app";
  config.has_workload = false;
  config.workload = std::move(workload);
  config.workload.containment_level = os::ContainLevel::sweep;
  const Command command{};
  const ParsedCommand call{.command = command, .values = config.values};
  return prepare_runner(call, config, {}).value().workload->grace_for(2s);
}

TEST(Grace, of_a_bare_service_is_a_quarter_of_the_election_timeout_unless_it_is_set) {
  config::ParsedWorkload workload;
  EXPECT_EQ(grace_of_bare_service(workload), 500ms);
  workload.grace = 750ms;
  EXPECT_EQ(grace_of_bare_service(workload), 750ms);
}

TEST(Grace, is_short_only_for_a_virtual_ip_without_a_store) {
  supervise::WorkloadSettings workload;
  workload.programs.addresses.emplace_back();
  EXPECT_EQ(workload.grace_for(2s), 20ms);
  workload.uses_store = true;
  EXPECT_EQ(workload.grace_for(2s), 500ms);
}

}  // namespace
}  // namespace duckduckgoose::cli
