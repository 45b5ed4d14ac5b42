#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "fake/world.hpp"
#include "supervise/keeper/vip_holder.hpp"

namespace duckduckgoose::keeper {

using namespace std::chrono_literals;

/// A Host that provides only a clock, which is all that VipHolder needs. A test can advance it
/// while the kernel is adding an address.
struct Clock final : Host {
  [[nodiscard]] Instant now() const override { return time; }
  [[nodiscard]] pid_t id() const override { return 1; }
  [[nodiscard]] std::optional<int> next_signal() override { return {}; }
  [[nodiscard]] std::optional<std::string_view> next_message() override { return {}; }
  [[nodiscard]] std::optional<ChildExit> reap_child() override { return {}; }
  [[nodiscard]] os::Liveness& liveness() override { return shared; }
  void notify(const keeper::FromKeeper& /*message*/) override {}
  void kill_node() override {}
  void log_error(const std::string& /*message*/) override {}
  std::size_t set_proof(keeper::Proof /*proof*/) override { return 0; }
  void start_release() override {}
  [[nodiscard]] Progress resume_release() override { return {}; }
  void wake_at(std::optional<Instant> /*at*/) override {}

  Instant time{1h};
  os::Liveness shared{};
};

struct AddressesOfKeeper : ::testing::Test {
  AddressesOfKeeper() {
    for (const char* const address : {"10.0.0.1", "10.0.0.2"}) world.add_machine(address);
    world.addresses.on_change = [this](std::size_t machine, bool has_it) {
      if (machine == 0) had_it.push_back(has_it);
      if (on_change) on_change();
    };
  }

  [[nodiscard]] static os::Workload workload(bool is_guarded) {
    return {.command = {},
            .on_goose = "",
            .on_duck = "",
            .health_check = "",
            .addresses = {{.text = "10.0.0.5", .interface = "eth0", .is_guarded = is_guarded}},
            .containment = *os::Containment::choose({}, "a run")};
  }
  /// Like workload(), but with 10.0.0.6 as a second address.
  [[nodiscard]] static os::Workload two_addresses() {
    os::Workload two = workload(true);
    two.addresses.push_back({.text = "10.0.0.6", .interface = "eth0", .is_guarded = true});
    return two;
  }
  /// Runs one iteration of the keeper's loop at time `at`, with a lease that expires `left` later.
  [[nodiscard]] bool try_maintain(VipHolder& addresses, Duration at, Duration left = 900ms,
                                  Duration promise = 1s) {
    world.run_until(began + at);
    clock.time = began + at;
    const Beat beat{.promise = promise,
                    .lease_end = clock.time + left,
                    .is_granted_by_goose = is_granted_by_goose};
    bool ok = false;
    world.call(keeper, [&] { ok = addresses.maintain(beat).has_value(); });
    return ok;
  }
  void maintain(VipHolder& addresses, Duration at, Duration left = 900ms, Duration promise = 1s) {
    EXPECT_TRUE(try_maintain(addresses, at, left, promise));
  }

  fake::World world{1};
  fake::ProcessId keeper = world.visit(0, [this] { return world.begin_process(); });
  Clock clock{};
  bool is_granted_by_goose = false;
  const Instant began = world.now();
  std::vector<bool> had_it{};
  std::function<void()> on_change{};
};

}  // namespace duckduckgoose::keeper
