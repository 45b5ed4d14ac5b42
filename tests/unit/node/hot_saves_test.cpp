#include <gtest/gtest.h>

#include <algorithm>

#include "datadir/reading.hpp"
#include "datadir/system_files.hpp"
#include "node/history/history.hpp"
#include "test_cluster.hpp"

/// Saves during an election delay the next goose, so each of them must be a hot save, which
/// overwrites one sector of the state file in place (docs/internals/state-file.md).
namespace duckduckgoose::node::testing {
namespace {

class HotSaves : public ::testing::Test {
 protected:
  Record record_of(const std::string& name) {
    datadir::SystemFiles files;
    return datadir::read_record(files, "/" + name).value().record.value();
  }

  /// The state file's inode number. It changes with every save except a hot save, because other
  /// saves create a new file.
  std::uint64_t file_of(const std::string& name) {
    datadir::SystemFiles files;
    const datadir::OpenFile directory{files, files.open_directory("/" + name).value()};
    return files.status(directory.handle(), "record")->inode;
  }

  /// True if the state file of `name` lists the current incarnation of `other`.
  bool knows(const std::string& name, const std::string& other) {
    for (const SeenPeer& seen : record_of(name).seen) {
      if (seen.who.id == cluster[other].id() && seen.who.starts == cluster.status(other).starts) {
        return true;
      }
    }
    return false;
  }

  bool all_know_each_other() {
    for (const std::string& one : cluster.names()) {
      for (const std::string& other : cluster.names()) {
        if (one != other && !knows(one, other)) return false;
      }
    }
    return true;
  }

  ThreeNodeCluster cluster;
};

TEST_F(HotSaves, election_updates_the_state_files_in_place_without_replacing_them) {
  for (int round = 1; round <= 2; ++round) {
    ASSERT_TRUE(cluster.until([&] { return cluster.agree() && all_know_each_other(); }));
    cluster.run_for(4 * promise_default);  // lets each node prepare its state file for hot saves
    const std::string goose = cluster.goose();
    std::map<std::string, std::uint64_t> files;
    std::map<std::string, Record> before;
    cluster.kill(goose);
    for (const std::string& name : cluster.names()) {
      files[name] = file_of(name);
      before[name] = record_of(name);
    }
    const auto has_installed = [&](const std::string& name) {
      return record_of(name).config.stamp > before[name].config.stamp;
    };
    ASSERT_TRUE(cluster.until(
        [&] { return cluster.agree() && std::ranges::all_of(cluster.names(), has_installed); }));
    for (const std::string& name : cluster.names()) {
      EXPECT_EQ(file_of(name), files[name])
          << "expected the state file of " << name << " to keep its inode in round " << round;
      EXPECT_GT(record_of(name).saves, before[name].saves) << name;
    }
    cluster.restart(goose);
  }
}

TEST_F(HotSaves, recording_a_peers_restart_does_not_increase_the_save_count) {
  ASSERT_TRUE(cluster.until([&] { return all_know_each_other(); }));
  const Record before = record_of("a");
  cluster.kill("c");
  cluster.restart("c");
  ASSERT_TRUE(cluster.until([&] { return knows("a", "c") && knows("b", "c"); }));
  const Record after = record_of("a");
  EXPECT_EQ(after.saves, before.saves);
  EXPECT_EQ(critical_fields_of(after), critical_fields_of(before));
}

TEST_F(HotSaves, idle_cluster_does_not_write_its_state_files) {
  ASSERT_TRUE(cluster.until([&] { return all_know_each_other(); }));
  cluster.run_for(History::save_delay + 4 * promise_default);
  const std::uint64_t saves = cluster.world().tally.saves;
  cluster.run_for(3s);
  EXPECT_EQ(cluster.world().tally.saves, saves);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
