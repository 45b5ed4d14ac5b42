#include "datadir/directory.hpp"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "children.hpp"
#include "datadir/reading.hpp"
#include "datadir/system_files.hpp"
#include "lives.hpp"

namespace duckduckgoose::datadir {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::StartsWith;
using testing::UnorderedElementsAre;

/// Uses the real file system, in a temporary directory that is removed afterwards.
class OnDisk : public testing::Test {
 public:
  ~OnDisk() override { fs::remove_all(root_); }

 protected:
  Expected<Directory> open() { return Directory::open(files_, data_); }

  [[nodiscard]] std::vector<std::string> names() const {
    std::vector<std::string> all;
    for (const auto& entry : fs::directory_iterator(data_)) all.push_back(entry.path().filename());
    return all;
  }

  static int mode_of(const std::string& path) {
    struct stat status{};
    EXPECT_EQ(stat(path.c_str(), &status), 0);
    return static_cast<int>(status.st_mode & 0777U);
  }

  std::string root_ = make_temporary_directory("ddg-store");
  std::string data_ = root_ + "/state/duckduckgoose/4001";
  SystemFiles files_;
};

TEST_F(OnDisk, the_directory_and_its_parents_are_created_with_owner_only_access) {
  const auto directory = open();
  ASSERT_TRUE(directory) << directory.error().message;
  EXPECT_EQ(directory->path(), data_);
  EXPECT_EQ(mode_of(data_), 0700);
  EXPECT_EQ(mode_of(root_ + "/state"), 0700);
}

TEST_F(OnDisk, a_new_directory_has_no_record_and_keeps_what_is_saved) {
  {
    auto directory = open();
    EXPECT_EQ(directory->load().value(), std::nullopt);
    ASSERT_TRUE(directory->save(saved_record(1)));
    ASSERT_TRUE(directory->save(saved_record(2)));
    EXPECT_EQ(directory->load().value(), saved_record(2));
  }
  EXPECT_EQ(open()->load().value(), saved_record(2));
  EXPECT_THAT(names(), UnorderedElementsAre("lock", "record", "record.held", "record.new"));
  for (const std::string& name : names()) EXPECT_EQ(mode_of(data_ + "/" + name), 0600) << name;
}

TEST_F(OnDisk, a_cordon_survives_a_restart_and_a_reset_until_it_is_lifted) {
  {
    auto directory = open();
    EXPECT_FALSE(directory->is_cordoned());
    ASSERT_TRUE(directory->load());
    ASSERT_TRUE(directory->save(saved_record(1)));
    ASSERT_TRUE(directory->set_cordoned(true));
    ASSERT_TRUE(directory->reset());
  }
  {
    auto directory = open();
    EXPECT_TRUE(directory->is_cordoned());
    ASSERT_TRUE(directory->set_cordoned(false));
    EXPECT_FALSE(directory->is_cordoned());
  }
  EXPECT_FALSE(open()->is_cordoned());
}

TEST_F(OnDisk, a_cordon_that_could_not_be_saved_is_saved_by_the_next_call) {
  {
    auto directory = open();
    ASSERT_TRUE(directory->load());
    fs::create_directory(data_ + "/cordoned");
    EXPECT_FALSE(directory->set_cordoned(true));
    fs::remove(data_ + "/cordoned");
    EXPECT_TRUE(directory->set_cordoned(true));
  }
  EXPECT_TRUE(open()->is_cordoned());
}

TEST_F(OnDisk, the_path_is_normalised_and_a_symlink_is_followed) {
  fs::create_directories(root_ + "/elsewhere/real");
  fs::create_directory_symlink(root_ + "/elsewhere/real", root_ + "/link");
  auto directory = Directory::open(files_, root_ + "/./x/../link/");
  ASSERT_TRUE(directory) << directory.error().message;
  EXPECT_EQ(directory->path(), root_ + "/link");
  ASSERT_TRUE(directory->load());
  ASSERT_TRUE(directory->save(saved_record(1)));
  EXPECT_TRUE(fs::exists(root_ + "/elsewhere/real/record"));
}

TEST_F(OnDisk, the_directory_cannot_be_opened_twice) {
  auto first = open();
  ASSERT_TRUE(first);
  const auto second = open();
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().kind, ErrorKind::in_use);
  EXPECT_THAT(second.error().message,
              StartsWith("the data directory " + data_ + " is in use by process " +
                         std::to_string(getpid()) + "; stop the other node, or choose a "));
  first = std::unexpected(Error{});
  EXPECT_TRUE(open());
}

TEST_F(OnDisk, deleting_the_lock_file_does_not_release_the_lock) {
  const auto first = open();
  fs::remove(data_ + "/lock");
  const auto second = open();
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().message, HasSubstr("is in use by another process; "));
}

// On a network file system, other machines see only the lock on the lock file, not the one on the
// directory.
TEST_F(OnDisk, the_directory_is_in_use_even_if_only_its_lock_file_is_locked) {
  ASSERT_TRUE(open());
  const int file = ::open((data_ + "/lock").c_str(), O_RDONLY | O_CLOEXEC);
  ASSERT_EQ(flock(file, LOCK_EX | LOCK_NB), 0);
  const auto refused = open();
  close(file);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::in_use);
  EXPECT_TRUE(open());
}

TEST_F(OnDisk, the_lock_is_released_when_the_process_that_holds_it_dies) {
  int ready[2];
  ASSERT_EQ(pipe(ready), 0);
  const pid_t child = fork();
  if (child == 0) {
    const auto mine = open();
    const char letter = mine ? 'y' : 'n';
    if (write(ready[1], &letter, 1) != 1) _exit(1);
    pause();
  }
  char letter = 'n';
  ASSERT_EQ(read_from_child(ready[0], &letter, 1), 1);
  ASSERT_EQ(letter, 'y');
  const auto refused = open();
  kill(child, SIGKILL);
  EXPECT_EQ(wait_for_child(child), child);
  close(ready[0]);
  close(ready[1]);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("by process " + std::to_string(child) + "; "));
  EXPECT_TRUE(open());
}

// A save that has returned survives kill -9, and the next process continues from it.
TEST_F(OnDisk, killing_a_process_does_not_lose_a_completed_save) {
  for (int life = 0; life < 5; ++life) {
    int returned[2];
    ASSERT_EQ(pipe(returned), 0);
    const pid_t child = fork();
    if (child == 0) {
      auto mine = open();
      const auto loaded = mine->load();
      std::uint64_t saves = *loaded ? (*loaded)->saves : 0;
      while (mine->save(saved_record(++saves))) {
        if (write(returned[1], &saves, sizeof saves) != sizeof saves) break;
      }
      _exit(1);
    }
    close(returned[1]);
    std::uint64_t last = 0;
    for (int count = 0; count < 10; ++count) {
      ASSERT_EQ(read_from_child(returned[0], &last, sizeof last), ssize_t{sizeof last});
    }
    kill(child, SIGKILL);
    EXPECT_EQ(wait_for_child(child), child);
    while (read_from_child(returned[0], &last, sizeof last) == ssize_t{sizeof last}) continue;
    close(returned[0]);
    const auto loaded = open()->load().value();
    ASSERT_TRUE(loaded);
    EXPECT_GE(loaded->saves, last);
    EXPECT_LE(loaded->saves, last + 1);
    EXPECT_EQ(*loaded, saved_record(loaded->saves));
  }
}

TEST_F(OnDisk, a_deleted_record_is_reported_as_vanished) {
  auto directory = open();
  ASSERT_TRUE(directory->load());
  ASSERT_TRUE(directory->save(saved_record(1)));
  fs::remove(data_ + "/record");
  EXPECT_EQ(directory->load().error().kind, ErrorKind::vanished);
}

TEST_F(OnDisk, a_save_follows_the_locked_directory_if_the_directory_is_renamed) {
  auto directory = open();
  ASSERT_TRUE(directory->load());
  fs::rename(data_, root_ + "/moved");
  fs::create_directory(data_);
  ASSERT_TRUE(directory->save(saved_record(1)));
  EXPECT_TRUE(fs::exists(root_ + "/moved/record"));
  EXPECT_FALSE(fs::exists(data_ + "/record"));
}

TEST_F(OnDisk, a_save_into_a_directory_that_was_removed_fails) {
  auto directory = open();
  ASSERT_TRUE(directory->load());
  fs::remove_all(data_);
  const auto saved = directory->save(saved_record(1));
  ASSERT_FALSE(saved);
  EXPECT_EQ(saved.error().message,
            "cannot save the state file, so the node must stop: open of " + data_ +
                "/record.new failed: No such file or directory; check that the data directory "
                "still exists and its disk is mounted, then restart the node");
}

TEST_F(OnDisk, a_file_in_place_of_the_directory_is_refused) {
  std::ofstream(root_ + "/file") << "text";
  const auto directory = Directory::open(files_, root_ + "/file/4001");
  ASSERT_FALSE(directory);
  EXPECT_EQ(directory.error().kind, ErrorKind::disk);
  EXPECT_EQ(directory.error().message, "cannot open the data directory: open of " + root_ +
                                           "/file/4001 failed: Not a directory; choose another "
                                           "data directory with --data");
}

TEST_F(OnDisk, a_fifo_in_place_of_the_record_does_not_hang_the_node) {
  auto directory = open();
  ASSERT_EQ(mkfifo((data_ + "/record").c_str(), 0600), 0);
  EXPECT_EQ(directory->load().error().kind, ErrorKind::damaged);
}

TEST_F(OnDisk, a_directory_in_place_of_the_record_is_refused) {
  auto directory = open();
  fs::create_directory(data_ + "/record");
  EXPECT_THAT(directory->load().error().message, HasSubstr("Is a directory"));
}

TEST_F(OnDisk, a_save_on_a_full_disk_fails_and_keeps_the_old_record) {
  auto directory = open();
  ASSERT_TRUE(directory->load());
  ASSERT_TRUE(directory->save(saved_record(1)));
  fs::remove(data_ + "/record.new");
  fs::create_symlink("/dev/full", data_ + "/record.new");
  // A save can omit new peer addresses if the disk is full, but not a configuration change.
  Record next = saved_record(3);
  ++next.config.token_base;
  const auto saved = directory->save(next);
  ASSERT_FALSE(saved);
  EXPECT_THAT(saved.error().message, HasSubstr("write of " + data_ +
                                               "/record.new failed: No space "
                                               "left on device; free up disk space"));
  directory = std::unexpected(Error{});
  EXPECT_EQ(open()->load().value(), saved_record(1));
}

// The goose's command runs as the owner of the data directory and could plant a symlink there
// before root runs `duckduckgoose reset`.
TEST_F(OnDisk, root_does_not_follow_symlinks_in_another_users_directory) {
  if (geteuid() != 0) GTEST_SKIP() << "only root writes there";
  fs::create_directories(data_);
  const std::string victim = root_ + "/victim";
  std::ofstream{victim} << "mine";
  ASSERT_EQ(chown(data_.c_str(), 65534, 65534), 0);
  fs::create_symlink(victim, data_ + "/lock");
  const auto opened = Directory::open(files_, data_);
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("symbolic links"));
  struct stat found{};
  ASSERT_EQ(stat(victim.c_str(), &found), 0);
  EXPECT_EQ(found.st_uid, 0U);
}

TEST_F(OnDisk, the_record_can_be_read_while_a_node_is_running) {
  EXPECT_FALSE(read_record(files_, data_).value().record);
  auto directory = open();
  EXPECT_FALSE(read_record(files_, data_).value().record);
  ASSERT_TRUE(directory->load());
  ASSERT_TRUE(directory->save(full_record()));
  const LoadResult found = read_record(files_, data_).value();
  EXPECT_EQ(found.record, full_record());
  EXPECT_THAT(found.text, StartsWith("duckduckgoose record format 2\nwritten_by "));
  EXPECT_THAT(found.text, HasSubstr("\nsaves 12\n"));
  std::ofstream(data_ + "/record", std::ios::app) << "more";
  EXPECT_EQ(read_record(files_, data_).error().kind, ErrorKind::damaged);
}

using OnDiskDeathTest = OnDisk;

TEST_F(OnDiskDeathTest, saving_before_loading_aborts) {
  auto directory = open();
  EXPECT_DEATH((void)directory->save(saved_record(1)), "broken invariant");
}

TEST_F(OnDiskDeathTest, refreshing_a_record_that_was_never_saved_aborts) {
  auto directory = open();
  ASSERT_TRUE(directory->load());
  EXPECT_DEATH((void)directory->refresh(saved_record(1)), "broken invariant");
  ASSERT_TRUE(directory->save(saved_record(1)));
  EXPECT_DEATH((void)directory->refresh(saved_record(2)), "broken invariant");
}

TEST_F(OnDiskDeathTest, saving_without_incrementing_the_save_count_aborts) {
  auto directory = open();
  ASSERT_TRUE(directory->load());
  ASSERT_TRUE(directory->save(saved_record(5)));
  EXPECT_DEATH((void)directory->save(saved_record(5)), "broken invariant");
  EXPECT_DEATH((void)directory->save(saved_record(4)), "broken invariant");
}

}  // namespace
}  // namespace duckduckgoose::datadir
