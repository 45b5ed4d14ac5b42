#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <functional>

#include "children.hpp"
#include "datadir/format.hpp"
#include "datadir/reading.hpp"
#include "datadir/system_files.hpp"
#include "lives.hpp"

namespace duckduckgoose::datadir {
namespace {

namespace fs = std::filesystem;
using testing::Contains;
using testing::ElementsAre;

constexpr const char* version = "0.11.0";

/// Opens the directory and saves once.
Directory saved_once(Files& files, const std::string& path, std::uint64_t saves = 1) {
  auto directory = Directory::open(files, path);
  EXPECT_TRUE(directory->load());
  EXPECT_TRUE(directory->save(saved_record(saves)));
  return std::move(*directory);
}

/// The calls that one save makes.
std::vector<std::string> calls_of_save(FakeDisk& disk, Directory& directory, const Record& record) {
  const std::size_t before = disk.calls().size();
  EXPECT_TRUE(directory.save(record));
  EXPECT_EQ(disk.text_at(record_path), to_text(record, version));
  return {disk.calls().begin() + static_cast<std::ptrdiff_t>(before), disk.calls().end()};
}

testing::Matcher<std::vector<std::string>> can_save_in_place() {
  return ElementsAre("fstat", "fstatat record", "pwrite", "fdatasync", "fstat", "fstatat record");
}

testing::Matcher<std::vector<std::string>> is_whole() {
  return ElementsAre("open record.new", "write", "ftruncate", "fsync", "rename record.new", "fsync",
                     "close", "open record.new", "write", "close");
}

TEST(HotSave, needs_one_write_one_sync_and_no_rename) {
  FakeDisk disk;
  Directory directory = saved_once(disk, data_path);
  EXPECT_THAT(calls_of_save(disk, directory, saved_record(2)), can_save_in_place());
  EXPECT_EQ(directory.load().value(), saved_record(2));
}

// Saving a new peer's address needs a new file. A lack of space for that file must not bring the
// cluster down.
TEST(HotSave, still_works_after_a_refresh_ran_out_of_space) {
  Record learnt = saved_record(1);
  learnt.addresses.emplace_back("localhost:4099");
  for (const int call : {1, 2}) {  // open, write
    FakeDisk disk;
    Directory directory = saved_once(disk, data_path);
    disk.plan({.call = static_cast<int>(disk.calls().size()) + call,
               .how = How::error,
               .error = std::errc::no_space_on_device});
    const auto refreshed = directory.refresh(learnt);
    ASSERT_FALSE(refreshed) << "call " << call;
    EXPECT_EQ(refreshed.error().kind, ErrorKind::full);
    EXPECT_THAT(calls_of_save(disk, directory, saved_record(2)), can_save_in_place())
        << "call " << call;
  }
}

// A process's first save rewrites the whole file, so it needs free blocks.
TEST(Directory, can_be_used_by_the_next_process_even_if_the_disk_is_full) {
  FakeDisk disk;
  EXPECT_FALSE(live(disk, 3).error);
  disk.fill();
  for (int process = 0; process < 3; ++process) {
    disk = disk.after_kill();
    const NodeInstance life = live(disk, 4);
    ASSERT_FALSE(life.error) << life.error->message;
  }
}

// A vote must not fail just because the node has also learnt a new address.
TEST(HotSave, omits_new_addresses_if_the_disk_is_full) {
  FakeDisk disk;
  Directory directory = saved_once(disk, data_path);
  Record learnt = saved_record(2);
  learnt.addresses.emplace_back("localhost:4099");
  disk.plan({.call = static_cast<int>(disk.calls().size()) + 1,
             .how = How::error,
             .error = std::errc::no_space_on_device});
  ASSERT_TRUE(directory.save(learnt));
  Record left = saved_record(2);
  left.seen = saved_record(1).seen;
  EXPECT_EQ(directory.load().value(), left);
}

// If the node forgot that a peer runs on an old copy of its data directory, it would accept that
// peer after its own next restart.
TEST(HotSave, keeps_a_peer_marked_as_using_an_old_data_copy_if_the_disk_is_full) {
  FakeDisk disk;
  Directory directory = saved_once(disk, data_path);
  Record met = saved_record(2);
  met.seen[0].saves = SeenPeer::old_copy_seen;
  ASSERT_TRUE(directory.save(met));
  Record learnt = met;
  ++learnt.saves;
  learnt.addresses.emplace_back("localhost:4099");
  disk.plan({.call = static_cast<int>(disk.calls().size()) + 1,
             .how = How::error,
             .error = std::errc::no_space_on_device});
  ASSERT_TRUE(directory.save(learnt));
  EXPECT_EQ(directory.load().value()->seen, met.seen);
}

TEST(HotSave, is_used_only_for_the_fields_that_elections_change) {
  FakeDisk disk;
  Directory directory = saved_once(disk, data_path);
  Record record = saved_record(1);
  const auto save = [&](const std::function<void(Record&)>& change) {
    change(record);
    ++record.saves;
    return calls_of_save(disk, directory, record);
  };
  EXPECT_THAT(save([](Record& it) { it.term = Term{500}; }), can_save_in_place());
  EXPECT_THAT(save([](Record& it) { it.voted_for = NodeId{5}; }), can_save_in_place());
  EXPECT_THAT(save([](Record& it) { it.voted_for.reset(); }), can_save_in_place());
  EXPECT_THAT(save([](Record& it) { it.promise_max *= 2; }), can_save_in_place());
  EXPECT_THAT(save([](Record& it) { it.config.stamp = {Term{500}, 5}; }), can_save_in_place());
  EXPECT_THAT(save([](Record& it) { it.seen[0].saves += 1000; }), can_save_in_place());
  EXPECT_THAT(save([](Record& it) { it.config.members.pop_back(); }), is_whole());
  EXPECT_THAT(save([](Record& it) { it.config.promise *= 2; }), is_whole());
  EXPECT_THAT(save([](Record& it) { it.seen[0].who.nonce.back() = 1; }), is_whole());
  EXPECT_THAT(save([](Record& it) { it.addresses.emplace_back("[::1]:1"); }), is_whole());
  EXPECT_THAT(save([](Record&) {}), can_save_in_place());
}

// A refresh saves rarely changing fields, such as peer addresses, ahead of time, so that the next
// election needs only an in-place save.
TEST(HotSave, is_possible_again_after_a_refresh_has_saved_new_peer_details) {
  FakeDisk disk;
  Directory directory = saved_once(disk, data_path);
  Record record = saved_record(1);
  EXPECT_TRUE(directory.can_save_in_place(record));
  record.seen[0].who.nonce.back() = 5;
  record.addresses = {"[::1]:9"};
  EXPECT_FALSE(directory.can_save_in_place(record));
  ASSERT_TRUE(directory.refresh(record));
  EXPECT_EQ(directory.load().value(), record);
  for (const FakeDisk& left : disk.after_power_cut()) EXPECT_EQ(load(left).value(), record);
  record.saves = 2;
  record.term = Term{300};
  EXPECT_TRUE(directory.can_save_in_place(record));
  EXPECT_THAT(calls_of_save(disk, directory, record), can_save_in_place());
}

TEST(HotSave, is_predicted_by_can_save_in_place) {
  FakeDisk disk;
  auto directory = Directory::open(disk, data_path);
  ASSERT_TRUE(directory->load());
  EXPECT_FALSE(directory->can_save_in_place(saved_record(1)))
      << "expected the first save to need a full write, because there is no state file yet";
  for (std::uint64_t saves = 1; saves < 10; ++saves) {
    EXPECT_EQ(directory->can_save_in_place(saved_record(saves)), saves > 1 && saves % 3 != 0);
    ASSERT_TRUE(directory->save(saved_record(saves)));
  }
}

// A failed or interrupted refresh loses nothing that safety depends on. After the failure, the
// process can no longer save.
TEST(HotSave, failed_refresh_leaves_the_old_record_or_the_new_one) {
  Record refreshed = saved_record(1);
  refreshed.addresses = {"[::1]:9"};
  for (const How how : {How::power_off, How::error, How::error_behind}) {
    for (int call = 1;; ++call) {
      FakeDisk disk;
      Directory directory = saved_once(disk, data_path);
      disk.plan({.call = static_cast<int>(disk.calls().size()) + call, .how = how});
      const auto done = directory.refresh(refreshed);
      if (!disk.was_hit()) break;
      for (const FakeDisk& left : disk.after_power_cut()) {
        const auto found = load(left).value();
        EXPECT_TRUE(found == saved_record(1) || found == refreshed);
      }
      EXPECT_TRUE(done || !directory.save(saved_record(2)));
    }
  }
}

// The record of an earlier process might exist only in the page cache.
TEST(HotSave, is_never_used_for_the_first_save_of_a_process) {
  FakeDisk disk = disk_after(1);
  auto directory = Directory::open(disk, data_path);
  ASSERT_EQ(directory->load().value(), saved_record(1));
  const auto calls = calls_of_save(disk, *directory, saved_record(2));
  EXPECT_THAT(calls, Contains("rename record.new"));
  EXPECT_THAT(calls, testing::Not(Contains("pwrite")));
}

TEST(HotSave, still_works_after_the_directory_object_is_moved) {
  FakeDisk disk;
  Directory first = saved_once(disk, data_path);
  Directory second = std::move(first);
  EXPECT_THAT(calls_of_save(disk, second, saved_record(2)), can_save_in_place());
}

TEST(HotSave, falls_back_to_a_full_save_after_a_short_write) {
  for (const auto how : {How::short_write, How::no_write}) {
    FakeDisk disk;
    Directory directory = saved_once(disk, data_path);
    disk.plan({.call = static_cast<int>(disk.calls().size()) + 3, .how = how});
    EXPECT_THAT(calls_of_save(disk, directory, saved_record(2)), Contains("rename record.new"));
    for (const FakeDisk& left : disk.after_power_cut()) {
      EXPECT_EQ(load(left).value(), saved_record(2));
    }
  }
}

TEST(HotSave, after_a_reset_does_not_modify_the_backup) {
  FakeDisk disk;
  Directory directory = saved_once(disk, data_path);
  ASSERT_TRUE(directory.reset());
  ASSERT_TRUE(directory.load());
  ASSERT_TRUE(directory.save(saved_record(2)));
  EXPECT_EQ(disk.text_at("/var/lib/duck/record.reset-1"), to_text(saved_record(1), version));
  EXPECT_EQ(directory.load().value(), saved_record(2));
}

TEST(HotSave, is_used_only_after_a_format_1_record_has_been_rewritten) {
  FakeDisk disk = disk_after(1);
  disk.text_at(record_path) = text_of_format_1;
  auto directory = Directory::open(disk, data_path);
  ASSERT_EQ(directory->load().value(), full_record());
  EXPECT_THAT(calls_of_save(disk, *directory, saved_record(13)), Contains("rename record.new"));
  EXPECT_THAT(calls_of_save(disk, *directory, saved_record(14)), can_save_in_place());
}

/// Removes the record just after a hot save has checked that it is in place.
class Meddled final : public FakeDisk {
 public:
  Result<void> sync_data(Handle file) override {
    remove_at(record_path);
    return FakeDisk::sync_data(file);
  }
};

TEST(HotSave, falls_back_to_a_full_save_if_the_file_is_removed_during_the_save) {
  Meddled disk;
  Directory directory = saved_once(disk, data_path);
  const auto calls = calls_of_save(disk, directory, saved_record(2));
  EXPECT_THAT(calls, Contains("fdatasync"));
  EXPECT_THAT(calls, Contains("rename record.new"));
  for (const FakeDisk& left : disk.after_power_cut()) {
    EXPECT_EQ(load(left).value(), saved_record(2));
  }
}

/// Shows a half-written first sector to the next `looks` reads.
class Blurred final : public FakeDisk {
 public:
  int looks = 0;

  Result<Handle> open(Handle directory, const std::string& name, Mode mode) override {
    if (name == "record" && has(record_path)) {
      text_at(record_path) = to_text(saved_record(2), version);
      if (looks-- > 0)
        text_at(record_path).replace(0, 90, to_text(saved_record(1), version), 0, 90);
    }
    return FakeDisk::open(directory, name, mode);
  }
};

TEST(HotSave, in_progress_makes_a_reader_retry_a_limited_number_of_times) {
  Blurred disk;
  const Directory directory = saved_once(disk, data_path);
  disk.looks = 5;
  EXPECT_EQ(read_record(disk, data_path).value().record, saved_record(2));
  disk.looks = 1000;
  EXPECT_EQ(read_record(disk, data_path).error().kind, ErrorKind::damaged);
  EXPECT_EQ(disk.looks, 1000 - 6);
}

/// Uses the real file system, in a temporary directory that is removed afterwards.
class HotSaveOnDisk : public testing::Test {
 public:
  ~HotSaveOnDisk() override { fs::remove_all(data_); }

 protected:
  static std::string bytes_of(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  static std::ptrdiff_t open_descriptors() {
    return std::distance(fs::directory_iterator("/proc/self/fd"), fs::directory_iterator());
  }

  SystemFiles files_;
  std::string data_ = make_temporary_directory("ddg-hot");
  std::string record_ = data_ + "/record";
};

TEST_F(HotSaveOnDisk, reuses_the_file_until_data_beyond_the_first_sector_changes) {
  Directory directory = saved_once(files_, data_);
  struct stat first{};
  ASSERT_EQ(stat(record_.c_str(), &first), 0);
  for (std::uint64_t saves = 2; saves < 30; ++saves) {
    struct stat before{};
    struct stat after{};
    ASSERT_EQ(stat(record_.c_str(), &before), 0);
    ASSERT_TRUE(directory.save(saved_record(saves)));
    ASSERT_EQ(stat(record_.c_str(), &after), 0);
    EXPECT_EQ(before.st_ino == after.st_ino, saves % 3 != 0) << "save " << saves;
    EXPECT_EQ(bytes_of(record_), to_text(saved_record(saves), version));
    EXPECT_EQ(directory.load().value(), saved_record(saves));
  }
}

// After a save, the new record must be at the expected path, and any copy of the old record must be
// unchanged.
TEST_F(HotSaveOnDisk, notices_if_the_file_was_moved_replaced_linked_or_resized) {
  const std::string aside = data_ + "/aside";
  const std::string old = to_text(saved_record(1), version);
  const std::vector<std::pair<std::string, std::function<void()>>> meddlings = {
      {"removed", [&] { fs::remove(record_); }},
      {"moved", [&] { fs::rename(record_, aside); }},
      {"linked", [&] { fs::create_hard_link(record_, aside); }},
      {"moved and linked to",
       [&] {
         fs::rename(record_, aside);
         fs::create_symlink(aside, record_);
       }},
      {"moved and copied back",
       [&] {
         fs::rename(record_, aside);
         fs::copy_file(aside, record_);
       }},
      {"cut", [&] { fs::resize_file(record_, 100); }},
      {"emptied", [&] { fs::resize_file(record_, 0); }},
      {"made longer", [&] { std::ofstream(record_, std::ios::app) << "more"; }},
  };
  for (const auto& [name, meddle] : meddlings) {
    {
      fs::remove_all(data_);
      Directory directory = saved_once(files_, data_);
      meddle();
      ASSERT_TRUE(directory.save(saved_record(2))) << name;
      EXPECT_EQ(directory.load().value(), saved_record(2)) << name;
      EXPECT_EQ(fs::exists(aside) ? bytes_of(aside) : old, old) << name;
    }
    EXPECT_EQ(Directory::open(files_, data_)->load().value(), saved_record(2)) << name;
  }
}

// If someone edits the file in place, the record is either correct or reported as corrupt.
TEST_F(HotSaveOnDisk, never_yields_an_old_record_after_the_file_was_edited_in_place) {
  Directory directory = saved_once(files_, data_);
  std::fstream(record_, std::ios::in | std::ios::out).seekp(0) << to_text(saved_record(0), "9.9.9");
  ASSERT_EQ(fs::file_size(record_), to_text(saved_record(1), version).size());
  ASSERT_TRUE(directory.save(saved_record(2)));
  EXPECT_EQ(directory.load().value(), saved_record(2));
  std::fstream(record_, std::ios::in | std::ios::out).seekp(600) << "x";
  ASSERT_TRUE(directory.save(saved_record(3)));  // a full save
  std::fstream(record_, std::ios::in | std::ios::out).seekp(600) << "x";
  ASSERT_TRUE(directory.save(saved_record(4)));
  EXPECT_EQ(directory.load().error().kind, ErrorKind::damaged);
}

TEST_F(HotSaveOnDisk, does_not_leak_file_descriptors) {
  const auto before = open_descriptors();
  {
    Directory directory = saved_once(files_, data_);
    const auto during = open_descriptors();
    for (std::uint64_t saves = 2; saves < 20; ++saves) {
      ASSERT_TRUE(directory.save(saved_record(saves)));
      EXPECT_EQ(open_descriptors(), during);
    }
    Directory moved = std::move(directory);
    ASSERT_TRUE(moved.save(saved_record(20)));
    EXPECT_EQ(open_descriptors(), during);
  }
  EXPECT_EQ(open_descriptors(), before);
}

TEST_F(HotSaveOnDisk, never_exposes_a_partly_written_record_to_readers) {
  ASSERT_TRUE(saved_once(files_, data_).load());
  const pid_t child = fork();
  if (child == 0) {
    auto mine = Directory::open(files_, data_);
    if (!mine->load()) _exit(1);
    for (std::uint64_t saves = 2; mine->save(saved_record(saves)); ++saves) continue;
    _exit(1);
  }
  std::uint64_t last = 0;
  const auto deadline = std::chrono::steady_clock::now() + child_timeout;
  for (int look = 0; look < 2'000 || last < 3; ++look) {
    if (last < 3 && std::chrono::steady_clock::now() > deadline) {
      ADD_FAILURE() << "expected the child to save the record twice";
      break;
    }
    ASSERT_EQ(waitpid(child, nullptr, WNOHANG), 0);
    const auto found = read_record(files_, data_);
    ASSERT_TRUE(found) << found.error().message;
    ASSERT_TRUE(found->record);
    ASSERT_GE(found->record->saves, last);
    last = found->record->saves;
    ASSERT_EQ(found->record, saved_record(last));
  }
  kill(child, SIGKILL);
  EXPECT_EQ(wait_for_child(child), child);
  EXPECT_GE(Directory::open(files_, data_)->load().value()->saves, last);
}

}  // namespace
}  // namespace duckduckgoose::datadir
