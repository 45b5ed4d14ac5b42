#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lives.hpp"

namespace duckduckgoose::datadir {
namespace {

using testing::HasSubstr;

Expected<std::optional<std::string>> reset(FakeDisk& disk) {
  auto directory = Directory::open(disk, data_path);
  if (!directory) return std::unexpected(directory.error());
  return directory->reset();
}

TEST(Reset, keeps_a_backup_of_the_record_and_returns_its_path) {
  FakeDisk disk = disk_after(2);
  const std::string text = disk.text_at(record_path);
  EXPECT_EQ(reset(disk).value(), "/var/lib/duck/record.reset-1");
  EXPECT_EQ(disk.text_at("/var/lib/duck/record.reset-1"), text);
  EXPECT_EQ(load(disk).value(), std::nullopt);
}

TEST(Reset, does_not_overwrite_an_earlier_backup) {
  FakeDisk disk = disk_after(1);
  ASSERT_TRUE(reset(disk));
  ASSERT_FALSE(live(disk, 2).error);
  EXPECT_EQ(reset(disk).value(), "/var/lib/duck/record.reset-2");
  EXPECT_TRUE(disk.has("/var/lib/duck/record.reset-1"));
}

TEST(Reset, does_not_create_a_backup_if_there_is_no_record) {
  FakeDisk disk = disk_after(0);
  EXPECT_EQ(reset(disk).value(), std::nullopt);
  EXPECT_EQ(load(disk).value(), std::nullopt);
}

TEST(Reset, recovers_from_a_corrupt_record) {
  FakeDisk disk = disk_after(1);
  disk.text_at(record_path) = "nonsense";
  ASSERT_FALSE(load(disk));
  EXPECT_EQ(reset(disk).value(), "/var/lib/duck/record.reset-1");
  EXPECT_EQ(disk.text_at("/var/lib/duck/record.reset-1"), "nonsense");
  EXPECT_EQ(load(disk).value(), std::nullopt);
}

TEST(Reset, recovers_from_a_missing_record) {
  FakeDisk disk = disk_after(1);
  disk.remove_at(record_path);
  ASSERT_FALSE(load(disk));
  EXPECT_EQ(reset(disk).value(), std::nullopt);
  EXPECT_EQ(load(disk).value(), std::nullopt);
}

TEST(Reset, leaves_a_directory_that_a_new_node_can_use_immediately) {
  FakeDisk disk = disk_after(1);
  auto directory = Directory::open(disk, data_path);
  ASSERT_TRUE(directory->reset());
  EXPECT_EQ(directory->load().value(), std::nullopt);
  EXPECT_TRUE(directory->save(saved_record(1)));
  EXPECT_EQ(directory->load().value(), saved_record(1));
}

TEST(Reset, that_fails_or_is_interrupted_leaves_the_old_record_or_none) {
  const FakeDisk disk = disk_after(1);
  const std::optional<Record> before = load(disk).value();
  for (const How how : {How::power_off, How::error, How::error_behind}) {
    bool reached_the_end = false;
    for (int call = 1; !reached_the_end; ++call) {
      FakeDisk failing = disk;
      failing.plan({.call = call, .how = how});
      const auto done = reset(failing);
      reached_the_end = !failing.was_hit();
      std::vector<FakeDisk> all = failing.after_power_cut();
      all.push_back(failing.after_kill());
      for (const FakeDisk& left : all) {
        const auto found = load(left);
        ASSERT_TRUE(found) << found.error().message;
        ASSERT_TRUE(!*found || (*found == before && !done));
      }
    }
  }
}

TEST(Reset, is_refused_if_there_are_too_many_backups) {
  FakeDisk disk = disk_after(1);
  for (int number = 1; number <= Directory::resets_max; ++number) {
    ASSERT_TRUE(reset(disk));
    ASSERT_FALSE(live(disk, 1).error);
  }
  const auto refused = reset(disk);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("delete any /var/lib/duck/record.reset-*"));
}

}  // namespace
}  // namespace duckduckgoose::datadir
