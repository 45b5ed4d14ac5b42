#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "cluster/sim_cluster.hpp"

namespace duckduckgoose::sim {

/// Where the voters are, and how they are connected.
struct Layout {
  /// Each voter's site. Voters at the same site share a LAN.
  std::vector<std::size_t> sites;
  /// The round trips between sites 0 and 1, 0 and 2, 1 and 2, 0 and 3, and so on, in milliseconds.
  /// The last value applies to all remaining pairs.
  std::vector<int> round_trips_ms;
  std::size_t witnesses = 0;  ///< The last voters are witnesses.
  bool has_nat = false;       ///< The voters at site 0 cannot be dialled from the other sites.
  Duration jitter{0};         ///< For each packet between two sites.
  std::uint32_t lost = 0;     ///< The packets lost between two sites, in thousandths.
  Duration promise = promise_default;
  Duration save_time = fake::FaultProfile{}.save_time;
};

/// Complete nodes with their keepers and the default options, spread over a Layout.
class DistantCluster {
 public:
  /// Returns with a settled cluster, at a random point between two heartbeats.
  DistantCluster(const Layout& layout, std::uint64_t seed) : nodes{seed}, promise_{layout.promise} {
    nodes.cores.on_violation = [](PlaceIndex, const Violation& it) { ADD_FAILURE() << it.what; };
    nodes.world.programs.behaviour = [](const fake::Program&) { return fake::Behaviour{}; };
    nodes.on_program = [this](const fake::Program& it) { ++(it.exit_code ? stops : starts); };
    nodes.on_line = [this](std::size_t, std::string_view line) {
      if (line.contains("msg=\"this node is the goose")) elected_at_ = nodes.world.now();
    };
    const std::size_t count = layout.sites.size();
    node::Settings settings;
    settings.listen = "0.0.0.0";
    settings.insecure = true;
    settings.keeper = 0;
    settings.expect = count;
    settings.promise = layout.promise;
    for (std::size_t i = 1; i <= count; ++i) {
      settings.join.push_back("10.0.0." + std::to_string(i) + ":4001");
    }
    for (std::size_t place = 0; place < count; ++place) {
      settings.witness = place + layout.witnesses >= count;
      nodes.add(settings);
      if (layout.has_nat && layout.sites[place] == 0) nodes.world.behind_nat.insert(place);
    }
    set_routes(layout);
    for (std::size_t place = 0; place < count; ++place) nodes.start(place);
    EXPECT_TRUE(nodes.run_until([this] { return nodes.agree(); }, patience()))
        << "expected the cluster to bootstrap";
    nodes.run_for(2 * promise_ + nodes.world.prng.up_to(promise_));
    nodes.world.faults.save_time = layout.save_time;
  }

  void set_routes(const Layout& layout) {
    for (std::size_t from = 0; from < layout.sites.size(); ++from) {
      for (std::size_t to = 0; to < layout.sites.size(); ++to) {
        const auto [low, high] = std::minmax(layout.sites[from], layout.sites[to]);
        if (low == high) continue;
        const std::size_t pair =
            std::min(high * (high - 1) / 2 + low, layout.round_trips_ms.size() - 1);
        const Duration round_trip = std::chrono::milliseconds{layout.round_trips_ms[pair]};
        nodes.world.routes[{from, to}] = {round_trip / 2, layout.jitter, layout.lost};
      }
    }
  }

  [[nodiscard]] std::size_t goose() { return nodes.goose().value(); }

  /// The ducks that can lead, in the order in which they would campaign.
  [[nodiscard]] std::vector<std::size_t> successors() {
    std::vector<std::size_t> line;
    for (std::size_t place = 0; place < nodes.ducks().size(); ++place) {
      if (place != goose() && !nodes[place].settings.witness) line.push_back(place);
    }
    std::ranges::sort(line, {}, [this](std::size_t place) { return nodes[place].node->id(); });
    return line;
  }

  /// Starts a runner, and waits until the service is running on this or another machine.
  void add_runner(std::size_t place) {
    nodes.add_runner(nodes[place].machine, "mail").start();
    EXPECT_TRUE(nodes.run_until([this] { return starts > stops; }, patience()))
        << "expected the service to start";
    nodes.run_for(promise_);
  }

  /// Drops all packets between two machines.
  void cut(std::size_t one, std::size_t other) {
    nodes.world.cut(one, other);
    nodes.world.cut(other, one);
  }

  /// The machine loses power and stays off.
  void power_off(std::size_t place) {
    for (std::size_t other = 0; other < nodes.ducks().size(); ++other) {
      if (other != place) cut(place, other);
    }
    nodes.cut_power(place);
  }

  /// Advances time until the next goose is elected, and returns how long that took.
  Duration await_election() {
    const Instant began = nodes.world.now();
    elected_at_.reset();
    EXPECT_TRUE(nodes.run_until([this] { return elected_at_.has_value(); }, patience()))
        << "expected a new goose";
    return elected_at_.value_or(nodes.world.now()) - began;
  }

  [[nodiscard]] Term term() { return nodes.status(goose()).term.value(); }

  int starts = 0;  ///< How often the service has started, on any machine.
  int stops = 0;
  SimCluster nodes;

 private:
  [[nodiscard]] Duration patience() const { return 10 * promise_ + std::chrono::seconds{20}; }

  Duration promise_;
  std::optional<Instant> elected_at_;
};

}  // namespace duckduckgoose::sim
