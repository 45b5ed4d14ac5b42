#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "cluster/sim_cluster.hpp"

namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;

// An observer wakes up rarely, so the result could depend on the moment at which it has started.
TEST(OwnName, observer_gives_up_another_machines_name_at_the_next_check) {
  for (Duration start = 0ms; start < 1500ms; start += 100ms) {
    sim::SimCluster cluster{1};
    Settings settings;
    settings.listen = "0.0.0.0";
    settings.insecure = true;
    settings.join = {"n1:4001"};
    settings.expect = 1;
    const std::size_t goose = cluster.add(settings);
    cluster.world.names["alias"] = {.address =
                                        cluster.world.machine(cluster[goose].machine).address};
    settings.join = {"n1:4001", "alias:4001"};
    settings.expect.reset();
    const std::size_t observer = cluster.add(settings);
    ASSERT_TRUE(cluster.start(goose) && cluster.start(observer));
    cluster.run_for(10s + start);
    ASSERT_TRUE(cluster.rewrite(observer, [](Record record) {
      record.slot = "alias:4001";
      ++record.saves;
      return std::optional{record};
    }));
    ASSERT_TRUE(cluster.start(observer));
    const auto has_alias = [&] { return cluster[observer].node->address() == "alias:4001"; };
    cluster.run_for(15s);
    ASSERT_TRUE(has_alias());
    EXPECT_TRUE(cluster.run_until([&] { return !has_alias(); }, 10s)) << start.count() << " us";
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
