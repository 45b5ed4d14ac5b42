#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "datadir/fresh.hpp"
#include "datadir/system_files.hpp"
#include "lives.hpp"
#include "raft/raft.hpp"

namespace duckduckgoose::datadir {
namespace {

namespace fs = std::filesystem;
using std::chrono::milliseconds;

// Two nodes that differ only in `born` respond identically to the same events.
TEST(WallClock, m36_does_not_affect_the_raft_core) {
  const auto node_born = [](std::uint64_t born) {
    Record record = full_record();
    record.node.born = born;
    return Raft(record, {.nonce = {1}, .seed = 7}, Instant{});
  };
  Raft early = node_born(1);
  Raft late = node_born(std::uint64_t{1} << 52U);
  const Incarnation other{.id = NodeId{0x1122334455667788}, .starts = 3, .nonce = {4}};
  int messages = 0;
  for (int step = 1; step < 200; ++step) {
    const Event event =
        step == 20 ? Event{LinkUp{.who = other, .address = "localhost:4002"}} : Event{Tick{}};
    const Instant now = Instant{milliseconds{50 * step}};
    Effects one = early.step(now, event);
    const Effects two = late.step(now, event);
    messages += static_cast<int>(one.send.size());
    ASSERT_EQ(one.persist.has_value(), two.persist.has_value());
    if (one.persist) one.persist->node.born = two.persist->node.born;
    ASSERT_EQ(one.persist, two.persist);
    ASSERT_EQ(one.send, two.send);
    ASSERT_EQ(one.announce, two.announce);
    ASSERT_EQ(one.wake_at, two.wake_at);
  }
  EXPECT_GT(messages, 10);
}

TEST(WallClock, m36_affects_only_the_creation_time_of_a_fresh_record) {
  Record past = fresh_record("default", true, 1).value();
  Record future = fresh_record("default", true, std::uint64_t{1} << 52U).value();
  EXPECT_EQ(past.node.born, 1U);
  past.node.born = future.node.born;
  past.node.id = future.node.id;
  EXPECT_EQ(past, future);
}

// The choice of state file depends only on file names, never on timestamps.
TEST(WallClock, m36_does_not_affect_which_file_is_loaded) {
  const std::string root = make_temporary_directory("ddg-clock");
  SystemFiles files;
  for (std::uint64_t saves = 1; saves < 3; ++saves) {
    auto directory = Directory::open(files, root);
    ASSERT_TRUE(directory->load());
    ASSERT_TRUE(directory->save(saved_record(saves)));
    fs::copy_file(root + "/record", root + "/record.new", fs::copy_options::overwrite_existing);
    const timespec long_ago[2] = {{.tv_sec = 1, .tv_nsec = 0}, {.tv_sec = 1, .tv_nsec = 0}};
    ASSERT_EQ(utimensat(AT_FDCWD, (root + "/record").c_str(), long_ago, 0), 0);
    EXPECT_EQ(directory->load().value(), saved_record(saves));
  }
  fs::remove_all(root);
}

}  // namespace
}  // namespace duckduckgoose::datadir
