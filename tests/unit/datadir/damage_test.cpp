#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "datadir/format.hpp"
#include "lives.hpp"

namespace duckduckgoose::datadir {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

/// The error that a node gets if its state file contains `text`.
Error refusal_of(const std::string& text) {
  static const FakeDisk whole = disk_after(2);
  FakeDisk disk = whole;
  disk.text_at(record_path) = text;
  const auto loaded = load(disk);
  if (loaded) ADD_FAILURE() << "expected the load to fail, because the state file is invalid";
  return loaded ? Error{} : loaded.error();
}

std::string whole_text() { return to_text(full_record(), "0.1.0"); }

TEST(Damage, to_any_single_bit_is_detected) {
  const std::string whole = whole_text();
  for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
    std::string flipped = whole;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    ASSERT_EQ(refusal_of(flipped).kind, ErrorKind::damaged) << "bit " << bit;
  }
}

TEST(Damage, by_truncation_at_any_length_is_detected) {
  const std::string whole = whole_text();
  for (std::size_t length = 0; length < whole.size(); ++length) {
    ASSERT_EQ(refusal_of(whole.substr(0, length)).kind, ErrorKind::damaged) << "length " << length;
    ASSERT_EQ(refusal_of(whole.substr(0, length) + std::string(whole.size() - length, '\0')).kind,
              ErrorKind::damaged)
        << "length " << length;
  }
}

TEST(Damage, by_prepending_or_appending_bytes_is_detected) {
  const std::string whole = whole_text();
  for (int byte = 0; byte < 256; ++byte) {
    const std::string one(1, static_cast<char>(byte));
    ASSERT_EQ(refusal_of(whole + one).kind, ErrorKind::damaged) << "byte " << byte;
    ASSERT_EQ(refusal_of(one + whole).kind, ErrorKind::damaged) << "byte " << byte;
  }
  EXPECT_EQ(refusal_of(whole + whole).kind, ErrorKind::damaged);
}

TEST(Damage, to_any_single_byte_is_detected) {
  const std::string whole = whole_text();
  for (std::size_t at = 0; at < whole.size(); ++at) {
    std::string changed = whole;
    for (const char byte : {'\0', ' ', '.', '0', '9', '\n', '\xff'}) {
      if (whole[at] == byte) continue;
      changed[at] = byte;
      ASSERT_EQ(refusal_of(changed).kind, ErrorKind::damaged) << "offset " << at;
    }
  }
}

// An old vote must never be combined with new members, nor a new vote with old members.
TEST(Damage, by_splicing_two_records_is_detected) {
  const std::string one = to_text(saved_record(2), "0.1.0");
  const std::string other = to_text(saved_record(3), "0.1.0");
  ASSERT_NE(one.substr(hot_bytes), other.substr(hot_bytes));
  for (std::size_t at = 0; at < std::min(one.size(), other.size()); ++at) {
    for (const std::string& mixed :
         {one.substr(0, at) + other.substr(at), other.substr(0, at) + one.substr(at)}) {
      if (mixed == one || mixed == other) continue;
      ASSERT_EQ(refusal_of(mixed).kind, ErrorKind::damaged) << "offset " << at;
    }
  }
}

TEST(Damage, by_editing_two_values_is_detected) {
  std::string text = whole_text();
  const auto saves = text.find("saves 12");
  const auto starts = text.find("starts 3");
  text.replace(starts, 8, "starts 4").replace(saves, 8, "saves 13");
  EXPECT_EQ(refusal_of(text).kind, ErrorKind::damaged);
}

TEST(Damage, is_reported_with_the_path_and_how_to_fix_it) {
  const std::string message = refusal_of("").message;
  EXPECT_THAT(message, StartsWith("the state file /var/lib/duck/record is corrupt: it is empty; "));
  EXPECT_THAT(message, HasSubstr("`duckduckgoose reset --data /var/lib/duck`"));
  std::string flipped = whole_text();
  flipped[100] ^= 1;
  EXPECT_THAT(refusal_of(flipped).message, HasSubstr("its end line is \"end bytes=475 crc64="));
  flipped = whole_text();
  flipped[600] ^= 1;
  EXPECT_THAT(refusal_of(flipped).message,
              HasSubstr("its first 512 bytes end with \"cold bytes=742 crc64="));
  EXPECT_THAT(refusal_of(whole_text().substr(0, 99)).message,
              HasSubstr("truncated or overwritten (no end line after 99 bytes)"));
  EXPECT_THAT(refusal_of(std::string(record_bytes_max + 9, 'x')).message,
              HasSubstr("maximum size of 262144 bytes"));
}

TEST(Damage, that_makes_the_file_huge_is_detected_without_reading_the_whole_file) {
  FakeDisk disk = disk_after(1);
  disk.text_at(record_path) = std::string(8 * record_bytes_max, 'x');
  auto directory = Directory::open(disk, data_path);
  ASSERT_FALSE(directory->load());
  EXPECT_LT(std::ranges::count(disk.calls(), "read"), 100);
}

TEST(Damage, makes_the_load_fail_without_modifying_the_file) {
  FakeDisk disk = disk_after(2);
  disk.text_at(record_path)[7] ^= 1;
  const std::string before = disk.text_at(record_path);
  EXPECT_FALSE(Directory::open(disk, data_path).value().load());  // load(disk) would use a copy.
  EXPECT_EQ(disk.text_at(record_path), before);
}

TEST(Damage, is_distinguished_from_an_unknown_format) {
  const Error refusal = refusal_of(
      seal("duckduckgoose record format 3\nwritten_by 0.9.0\n", "nothing that format 2 knows\n"));
  EXPECT_EQ(refusal.kind, ErrorKind::unknown_format);
  EXPECT_THAT(refusal.message,
              HasSubstr("it uses format 3 (written by duckduckgoose 0.9.0), but this version "
                        "(0.11.0) only reads formats 1 to 2; use the version that wrote the file, "
                        "or run `duckduckgoose reset --data"));
}

TEST(Damage, by_deleting_the_record_is_detected) {
  FakeDisk disk = disk_after(2);
  disk.remove_at(record_path);
  const auto loaded = load(disk);
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().kind, ErrorKind::vanished);
  EXPECT_THAT(loaded.error().message,
              StartsWith("the state file /var/lib/duck/record is missing, and the node cannot "
                         "start safely without it (the marker file /var/lib/duck/record.held shows "
                         "that it used to exist); if you moved the state file, move it back"));
}

TEST(Damage, is_not_caused_by_an_interrupted_save) {
  FakeDisk disk = disk_after(2);
  const auto before = load(disk).value();
  {
    auto directory = Directory::open(disk, data_path);
    ASSERT_TRUE(directory->load());
    disk.plan({.call = static_cast<int>(disk.calls().size()) + 3});
    EXPECT_FALSE(directory->save(saved_record(3)));
  }
  ASSERT_TRUE(disk.has("/var/lib/duck/record.new"));
  disk.text_at("/var/lib/duck/record.new") = "half a rec";
  EXPECT_EQ(load(disk.after_kill()).value(), before);
}

}  // namespace
}  // namespace duckduckgoose::datadir
