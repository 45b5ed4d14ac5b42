#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lives.hpp"

namespace duckduckgoose::datadir {
namespace {

using testing::AnyOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::StartsWith;

constexpr int saves_made = 4;  ///< Per process: a mix of full and hot saves.

/// Makes each system call of one process fail in turn, in every possible way.
template <class Judge>
int at_every_call(const FakeDisk& disk, Judge judge) {
  int failed = 0;
  for (const How how : {How::error, How::error_behind, How::no_write}) {
    for (const std::errc error : {std::errc::io_error, std::errc::no_space_on_device}) {
      for (int call = 1;; ++call) {
        FakeDisk failing = disk;
        failing.plan({.call = call, .how = how, .error = error});
        const NodeInstance life = live(failing, saves_made);
        if (!failing.was_hit()) break;
        ++failed;
        judge(failing, life);
        if (testing::Test::HasFailure()) return failed;
      }
    }
  }
  return failed;
}

TEST(FailingCall, leaves_the_old_record_or_the_new_one) {
  for (const int saves : {0, 1}) {
    const FakeDisk disk = disk_after(saves);
    const std::optional<Record> before = load(disk).value();
    const int failed = at_every_call(disk, [&](const auto& failing, const NodeInstance& life) {
      std::vector<FakeDisk> left = failing.after_power_cut();
      left.push_back(failing.after_kill());
      for (const FakeDisk& one : left) {
        const auto found = load(one);
        ASSERT_TRUE(found) << found.error().message;
        ASSERT_TRUE(is_allowed(*found, life, before));
      }
    });
    EXPECT_GT(failed, 100);
  }
}

// The next process reads from the page cache and then saves. That save must be durable.
TEST(FailingCall, does_not_corrupt_a_save_of_the_next_process) {
  for (const int saves : {0, 1}) {
    at_every_call(disk_after(saves), [&](const auto& failing, const NodeInstance&) {
      FakeDisk next = failing.after_kill();
      const NodeInstance second = live(next, 1);
      ASSERT_FALSE(second.error) << second.error->message;
      for (FakeDisk& left : next.after_power_cut()) {
        ASSERT_EQ(load(left).value(), second.saved);
        left.remove_at("/var/lib/duck/record");
        ASSERT_FALSE(load(left)) << "expected the load to fail, because the state file was deleted";
      }
    });
  }
}

TEST(FailingCall, is_reported_with_the_path_the_os_error_and_a_remedy) {
  at_every_call(disk_after(1), [&](const FakeDisk&, const NodeInstance& life) {
    if (!life.error) return;  // a harmless failure: close after a read, or a missing lock file
    const std::string& message = life.error->message;
    EXPECT_THAT(life.error->kind, AnyOf(ErrorKind::disk, ErrorKind::full));
    EXPECT_THAT(message, StartsWith("cannot "));
    EXPECT_THAT(message, HasSubstr("/var"));
    EXPECT_THAT(message, AnyOf(HasSubstr("Input/output error"), HasSubstr("No space left")));
    EXPECT_THAT(message, AnyOf(HasSubstr("check the disk"), HasSubstr("free up disk space")));
  });
}

/// The positions of the system calls that one process's saves make on `disk`, limited to those
/// whose names start with `only`. Omits close, because the file has already been synced, and the
/// calls that only reserve space for the next save.
std::vector<int> calls_of_saves(FakeDisk disk, const std::string& only = "") {
  live(disk, saves_made);
  const std::vector<std::string>& calls = disk.calls();
  std::vector<int> numbers;
  const auto first = std::ranges::find(calls, "open record.new") - calls.begin();
  for (auto at = first; at < std::ssize(calls); ++at) {
    const std::string& call = calls[static_cast<std::size_t>(at)];
    if (call == "open record.new" && calls.at(static_cast<std::size_t>(at) + 2) == "close")
      ++at;
    else if (call != "close" && call.starts_with(only))
      numbers.push_back(static_cast<int>(at) + 1);
  }
  return numbers;
}

TEST(FailingCall, during_a_save_always_makes_the_save_fail) {
  for (const int saves : {0, 1}) {
    const std::vector<int> numbers = calls_of_saves(disk_after(saves));
    EXPECT_GT(numbers.size(), 20U);
    for (const int call : numbers) {
      for (const How how : {How::error, How::error_behind}) {
        FakeDisk failing = disk_after(saves);
        failing.plan({.call = call, .how = how});
        const NodeInstance life = live(failing, saves_made);
        ASSERT_TRUE(life.error) << "expected an error, because system call " << call << " failed";
        EXPECT_EQ(life.attempted.size(), 1U);
      }
    }
  }
}

TEST(FailingCall, short_write_does_not_make_a_save_fail) {
  const FakeDisk disk = disk_after(1);
  for (int call = 1;; ++call) {
    FakeDisk slow = disk;
    slow.plan({.call = call, .how = How::short_write});
    const NodeInstance life = live(slow, saves_made);
    if (!slow.was_hit()) break;
    ASSERT_FALSE(life.error) << life.error->message;
    for (const FakeDisk& left : slow.after_power_cut()) {
      ASSERT_EQ(load(left).value(), life.saved);
    }
  }
}

/// After a failed fsync, the kernel marks the lost pages as clean, and the next fsync reports
/// success.
TEST(FailingCall, m35_a_failed_fsync_is_never_retried_or_ignored) {
  std::vector<int> syncs = calls_of_saves(disk_after(0), "fsync");
  ASSERT_EQ(syncs.size(), 6U);  // file and directory twice, and the first save's marker
  const std::vector<int> hot_syncs = calls_of_saves(disk_after(0), "fdatasync");
  ASSERT_EQ(hot_syncs.size(), 2U);
  syncs.insert(syncs.end(), hot_syncs.begin(), hot_syncs.end());
  for (const int sync : syncs) {
    FakeDisk disk = disk_after(0);
    disk.plan({.call = sync});
    auto directory = Directory::open(disk, data_path);
    ASSERT_FALSE(directory->load().value());
    std::uint64_t number = 0;
    Expected<void> saved;
    while (saved && number < saves_made) saved = directory->save(saved_record(++number));
    ASSERT_FALSE(saved);
    EXPECT_THAT(saved.error().message,
                ContainsRegex("so the node must stop: (fsync|fdatasync) of "));

    const std::vector<std::string> calls = disk.calls();
    for (std::size_t at = static_cast<std::size_t>(sync); at < calls.size(); ++at) {
      EXPECT_THAT(calls[at], AnyOf("close", "unlink record.held"));
    }
    const auto again = directory->save(saved_record(number));
    ASSERT_FALSE(again);
    EXPECT_EQ(again.error().kind, ErrorKind::must_stop);
    EXPECT_THAT(again.error().message, HasSubstr(saved.error().message));
    EXPECT_EQ(directory->load().error().kind, ErrorKind::must_stop);
    EXPECT_EQ(directory->reset().error().kind, ErrorKind::must_stop);
    EXPECT_EQ(disk.calls(), calls) << "expected no further system calls after the failed save";
  }
}

}  // namespace
}  // namespace duckduckgoose::datadir
