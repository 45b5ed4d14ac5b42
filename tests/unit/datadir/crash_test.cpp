#include <gtest/gtest.h>

#include <optional>
#include <utility>

#include "lives.hpp"

namespace duckduckgoose::datadir {
namespace {

/// Crashes a process on `disk` before each of its system calls in turn, and passes the resulting
/// disk to `judge`. Skips crash points that changed nothing, such as reads.
template <class Judge>
int at_every_crash_point(const FakeDisk& disk, int saves, Judge judge) {
  std::optional<std::pair<FakeDisk, NodeInstance>> last;
  for (int call = 1;; ++call) {
    FakeDisk crashed = disk;
    crashed.plan({.call = call, .how = How::power_off});
    NodeInstance life = live(crashed, saves);
    if (!crashed.was_hit()) return call - 1;
    const bool is_new = !last || !crashed.has_same_files(last->first) ||
                        life.saved != last->second.saved ||
                        life.attempted != last->second.attempted;
    if (!is_new) continue;
    judge(crashed, life);
    if (testing::Test::HasFailure()) return call;
    last.emplace(std::move(crashed), std::move(life));
  }
}

/// If a disk does not write sectors atomically, the next start must report the record as corrupt.
int expect_refusal_of_torn_sectors(const FakeDisk& crashed) {
  const auto torn = crashed.after_torn_sector();
  for (const FakeDisk& left : torn) {
    const auto found = load(left);
    EXPECT_TRUE(!found && found.error().kind == ErrorKind::damaged)
        << "expected a state file with a torn sector to be reported as corrupt";
    if (testing::Test::HasFailure()) break;
  }
  return static_cast<int>(torn.size());
}

void expect_allowed(const FakeDisk& left, const NodeInstance& life,
                    const std::optional<Record>& before) {
  const auto found = load(left);
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_TRUE(is_allowed(*found, life, before));
}

/// Checks that after a power cut at any point, the next start finds the old or the new record, or
/// none if no save had returned. The next start must also succeed and be able to save.
void expect_survival_of_power_cuts(const FakeDisk& disk) {
  const std::optional<Record> before = load(disk).value();
  int outcomes = 0;
  int torn = 0;
  const int points =
      at_every_crash_point(disk, 5, [&](const auto& crashed, const NodeInstance& life) {
        for (const FakeDisk& left : crashed.after_power_cut()) {
          ++outcomes;
          ASSERT_NO_FATAL_FAILURE(expect_allowed(left, life, before));
          FakeDisk next = left;
          const NodeInstance second = live(next, 1);
          ASSERT_FALSE(second.error) << second.error->message;
          for (const FakeDisk& later : next.after_power_cut()) {
            ASSERT_EQ(load(later).value(), second.saved);
          }
        }
        torn += expect_refusal_of_torn_sectors(crashed);
      });
  EXPECT_GT(points, 30);
  EXPECT_GT(outcomes, 100);
  EXPECT_GT(torn, 100);
}

TEST(Crash, during_the_first_start_leaves_no_record_or_a_complete_one) {
  expect_survival_of_power_cuts(FakeDisk{});
}

TEST(Crash, during_a_later_start_leaves_the_old_record_or_the_new_one) {
  for (const int saves : {1, 2, 3}) expect_survival_of_power_cuts(disk_after(saves));
}

// The sector that is being written when the power fails is either old or new. All other sectors are
// unchanged.
TEST(Crash, during_an_in_place_save_leaves_the_old_record_or_the_new_one) {
  FakeDisk disk;
  auto directory = Directory::open(disk, data_path);
  ASSERT_TRUE(directory->load());
  ASSERT_TRUE(directory->save(saved_record(1)));
  disk.plan({.call = static_cast<int>(disk.calls().size()) + 4, .how = How::power_off});
  ASSERT_FALSE(directory->save(saved_record(2)));
  ASSERT_EQ(disk.calls().back(), "fdatasync");
  bool is_old = false;
  bool is_new = false;
  for (const FakeDisk& left : disk.after_power_cut()) {
    const auto found = load(left).value();
    is_old = is_old || found == saved_record(1);
    is_new = is_new || found == saved_record(2);
    EXPECT_TRUE(found == saved_record(1) || found == saved_record(2));
  }
  EXPECT_TRUE(is_old && is_new)
      << "expected the power cut to be able to leave either record; old record seen: " << is_old
      << ", new record seen: " << is_new;
  EXPECT_GT(expect_refusal_of_torn_sectors(disk), 50);
}

// The page cache survives when a process is killed, so the next process might read data that is not
// on disk yet.
TEST(Crash, of_a_process_and_then_of_the_machine_does_not_lose_a_completed_save) {
  for (const int saves : {0, 1}) {
    const FakeDisk disk = disk_after(saves);
    const std::optional<Record> before = load(disk).value();
    at_every_crash_point(disk, 4, [&](const auto& killed, const NodeInstance& first) {
      ASSERT_NO_FATAL_FAILURE(expect_allowed(killed.after_kill(), first, before));
      const auto cut = [&](const auto& crashed, const NodeInstance& second) {
        NodeInstance both = second;
        if (!second.saved) {
          both.saved = first.saved;
          both.attempted.insert(both.attempted.end(), first.attempted.begin(),
                                first.attempted.end());
        }
        for (const FakeDisk& left : crashed.after_power_cut()) {
          ASSERT_NO_FATAL_FAILURE(expect_allowed(left, both, before));
        }
      };
      at_every_crash_point(killed.after_kill(), 2, cut);
    });
  }
}

// Losing the directory would lose the record, so each new directory is synced into its parent
// before a save can return.
TEST(Crash, never_loses_a_newly_created_data_directory) {
  FakeDisk disk;
  const NodeInstance life = live(disk, 1);
  ASSERT_FALSE(life.error);
  for (const FakeDisk& left : disk.after_power_cut()) {
    EXPECT_EQ(load(left).value(), life.saved);
  }
}

TEST(Crash, does_not_prevent_detecting_a_later_loss_of_the_record) {
  at_every_crash_point(disk_after(0), 3, [&](const auto& crashed, const NodeInstance& life) {
    if (!life.saved) return;
    for (FakeDisk left : crashed.after_power_cut()) {
      left.remove_at("/var/lib/duck/record");
      const auto found = load(left);
      ASSERT_FALSE(found) << "expected the load to fail, because the saved state file was deleted";
      EXPECT_EQ(found.error().kind, ErrorKind::vanished);
    }
  });
}

}  // namespace
}  // namespace duckduckgoose::datadir
