#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>

#include "cluster/sim_cluster.hpp"
#include "cluster/sim_store.hpp"
#include "fake/http.hpp"
#include "wire/store_status.hpp"

namespace duckduckgoose::runner::testing {

using namespace std::chrono_literals;

/// Two sidecars that share a record with a lease of 15 s. n1 has the first turn.
struct Sidecars : ::testing::Test {
  using Runner = sim::SimCluster::Runner;
  static constexpr std::uint16_t port = 4001;
  /// Longer than any release takes if there is no hold.
  static constexpr Duration moment = 500ms;

  Sidecars() {
    cluster.world.programs.behaviour = [this](const fake::Program& program) {
      if (!program.what.argv.empty() && program.what.argv.front() == "mail")
        return fake::Behaviour{.stops_after = 2s};
      return fake::Behaviour{.runs_for = 1ms, .exit_code = is_ill && program.machine == 0 ? 1 : 0};
    };
  }

  Runner& add(const std::string& name, const std::string& address) {
    Runner& it = cluster.add_runner(cluster.world.add_machine(address), "mail");
    it.settings.workload->programs.command.clear();
    it.settings.workload->programs.health_check = "check";
    it.settings.external_store = StoreSettings{
        .location = "the store",
        .machine = name,
        .ttl = 15s,
        .open = [this](net::Loop& loop, const auto& /*listener*/) { return store.open(loop, 1s); },
        .release_address = sim::SimKeeper::mailbox,
        .probe_port = port};
    return it;
  }
  void start() {
    n1.start();
    ASSERT_TRUE(cluster.run_until([this] { return holder() == "n1"; }, 2min));
    n2.start();
    cluster.run_for(1s);
  }
  [[nodiscard]] std::string holder() const {
    const auto record = elector::parse_record(store.text());
    return record ? std::string{elector::machine_of(record->holder)} : "";
  }

  net::Response get(const Runner& from, const Runner& to, const std::string& target,
                    net::Method method = net::Method::get) {
    std::optional<net::Response> response;
    bool is_done = false;
    fake::ask({from.machine, to.machine, port, method, target}, 1s, [&](const auto& it) {
      response = it;
      is_done = true;
    });
    EXPECT_TRUE(cluster.run_until([&] { return is_done; }, 2s));
    return response.value();
  }
  wire::StoreStatus status(const Runner& of, const std::string& query = "") {
    return wire::parse_store_status(get(of, of, "/names/mail/status" + query).body).value();
  }
  /// Asks n1 for a hold, and returns the time granted.
  Duration hold(Duration wanted = 1min) {
    const Instant sent_at = cluster.world.now();
    const Duration granted =
        1ms * status(n1, "?hold=" + std::to_string(wanted / 1ms)).held_for_ms.value();
    held_until = std::max(held_until, sent_at + granted);
    return granted;
  }

  void request_handover() {
    elector::LeaseRecord record = elector::parse_record(store.text()).value();
    record.handover_to = elector::any_machine;
    ++record.nonce;
    store.overwrite(elector::to_text(record));
  }
  void restart_sidecar() {
    const std::string before = elector::parse_record(store.text()).value().holder;
    n1.kill_both();
    n1.start();
    cluster.run_for(moment);
    ASSERT_EQ(holder(), "n1");
    ASSERT_NE(elector::parse_record(store.text()).value().holder, before);
  }
  bool n2_takes_over_within(Duration time) {
    return cluster.run_until([this] { return holder() == "n2"; }, time);
  }
  void expect_takeover_when_hold_ends(Duration margin = moment) {
    ASSERT_TRUE(n2_takes_over_within(held_until + margin - cluster.world.now()));
    EXPECT_GE(cluster.world.now(), held_until);
  }

  bool is_ill = false;  ///< n1's health check fails.
  Instant held_until{};
  sim::SimStore store{cluster.world, Prng{1}};  ///< It must outlive the runners' connections.
  sim::SimCluster cluster{1};
  Runner& n1 = add("n1", "10.0.0.1");
  Runner& n2 = add("n2", "10.0.0.2");
};

}  // namespace duckduckgoose::runner::testing
