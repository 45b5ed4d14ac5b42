#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <limits>
#include <random>
#include <sstream>

#include "datadir/format.hpp"
#include "datadir/values.hpp"
#include "samples.hpp"

namespace duckduckgoose::datadir {
namespace {

using testing::HasSubstr;

std::string with(std::string text, const std::string& what, const std::string& instead) {
  const auto at = text.find(what);
  EXPECT_NE(at, std::string::npos) << "expected the sample text to contain " << what;
  return text.replace(at, what.size(), instead);
}

/// The reason why `text` is refused once it has valid checksums, or "" if it is accepted.
std::string complaint(const std::string& text) {
  const auto record = from_text(resealed(text));
  return record ? "" : record.error().detail;
}

TEST(Format, matches_the_example_in_the_documentation) {
  std::ifstream page(DDG_SOURCE_DIR "/docs/internals/state-file.md");
  const std::string text((std::istreambuf_iterator<char>(page)), {});
  Record record = full_record();
  record.cluster.name = "duck-island";  // the documentation's example uses this name
  EXPECT_THAT(text, HasSubstr("```\n" + to_text(record, "0.1.0") + "```\n"));
}

TEST(Format, round_trips_every_field) {
  EXPECT_EQ(from_text(to_text(full_record(), "0.1.0")), full_record());
}

TEST(Format, round_trips_extreme_values) {
  constexpr auto most = std::numeric_limits<std::uint64_t>::max();
  Record record;
  record.node.id = NodeId{most};
  record.node.born = most;
  record.saves = most;
  record.term = Term{most};
  record.voted_for = NodeId{0};
  record.promise_max = Duration::max();
  record.config.token_base = most;
  record.config.limits.voters = std::numeric_limits<int>::max();
  record.config.limits.shrink_after = Duration{0};
  Nonce nonce;
  nonce.fill(0xff);
  record.seen = {{.who = {.id = NodeId{most}, .starts = most, .nonce = nonce}, .saves = most}};
  record.node.may_lead = false;
  EXPECT_EQ(from_text(to_text(record, "0.1.0")), record);
}

// No release has written records with a 64-bit nonce, but test clusters might still have them.
TEST(Format, reads_an_old_style_64_bit_nonce) {
  const std::string old =
      with(full_body(), "nonce=fedcba98765432100000000000000000", "nonce=18364758544493064720");
  EXPECT_EQ(from_text(resealed(old)), full_record());
}

TEST(Format, round_trips_arbitrary_bytes_in_strings) {
  Record record = full_record();
  record.cluster.name.clear();
  for (int byte = 0; byte < 256; ++byte) record.cluster.name += static_cast<char>(byte);
  record.config.members[0].address = "a b=\"c\" \\x41\n";
  record.addresses = {"", " ", "\"", "日本.example:4001", std::string(1, '\0'), "\xc3"};
  const std::string text = to_text(record, "0.1.0");
  EXPECT_EQ(from_text(text), record);
}

TEST(Format, round_trips_the_slot_field_and_refuses_a_duplicate) {
  Record record = full_record();
  record.slot = "localhost:4001";
  const std::string text = to_text(record, "0.1.0");
  EXPECT_THAT(text, HasSubstr("\nslot address=\"localhost:4001\"\nknown "));
  EXPECT_EQ(from_text(text), record);
  const std::string line = "slot address=\"b:1\"\n";
  EXPECT_THAT(complaint(full_body() + line + line), HasSubstr("field slot appears more than once"));
}

TEST(Format, escapes_terminal_control_characters) {
  Record record = full_record();
  record.addresses = {"\x1b[2J", "\u009b2J", "\x7f", "\r", "ü"};
  const std::string text = to_text(record, "0.1.0");
  EXPECT_THAT(text, HasSubstr("known address=\"\\x1b[2J\"\n"));
  EXPECT_THAT(text, HasSubstr("known address=\"\\xc2\\x9b2J\"\n"));
  EXPECT_THAT(text, HasSubstr("known address=\"\\x7f\"\n"));
  EXPECT_THAT(text, HasSubstr("known address=\"\\x0d\"\n"));
  EXPECT_THAT(text, HasSubstr("known address=\"ü\"\n"));
}

// A newer version can add fields without changing the format.
TEST(Format, ignores_unknown_fields_and_attributes) {
  std::string text =
      with(full_body(), "starts 3\n", "starts 3\nlanguage \"fr\"\nstarts_often 9\n\n");
  text = with(text, "may_lead=no", "rack=\"a \\x22 may_lead=yes\" may_lead=no weight=3");
  EXPECT_EQ(from_text(resealed(text)), full_record());
}

TEST(Format, refuses_a_missing_or_duplicate_field) {
  EXPECT_EQ(complaint(with(full_body(), "term 7\n", "")), "field term is missing");
  EXPECT_EQ(complaint(with(full_body(), "term 7\n", "term 7\nterm 7\n")),
            "field term appears more than once");
  EXPECT_THAT(complaint(with(full_body(), "starts=2 ", "")), HasSubstr("field seen has a value"));
  EXPECT_THAT(complaint(with(full_body(), "starts=2 ", "starts=2 starts=2 ")),
              HasSubstr("field seen"));
}

TEST(Format, refuses_malformed_and_out_of_range_numbers) {
  for (const char* number : {"", "-1", "+7", "07", "7.0", "7e0", "0x7", "7 ", " 7", "7\r", "seven",
                             "18446744073709551616"}) {
    EXPECT_THAT(complaint(with(full_body(), "term 7\n", std::string("term ") + number + "\n")),
                HasSubstr("field term has a value that this version does not recognise"))
        << number;
  }
  EXPECT_THAT(complaint(with(full_body(), "max_us 1000000", "max_us 9223372036854775808")),
              HasSubstr("promise_max_us"));
  EXPECT_THAT(complaint(with(full_body(), "voters 3", "voters 2147483648")), HasSubstr("voters"));
}

TEST(Format, refuses_malformed_ids_keywords_and_strings) {
  const std::pair<const char*, const char*> changes[] = {
      {"node.may_lead yes", "node.may_lead true"},
      {"voted_for 9f3c1a7be204d856", "voted_for 9F3C1A7BE204D856"},
      {"voted_for 9f3c1a7be204d856", "voted_for 9f3c1a7be204d85"},
      {"voted_for 9f3c1a7be204d856", "voted_for None"},
      {"node.id 9f3c1a7be204d856", "node.id 0000000000000000"},
      {"by=operator", "by=nobody"},
      {"\"Entenküste\"", "Entenküste"},
      {"\"Entenküste\"", "\"Enten\"küste\""},
      {"\"Entenküste\"", "\"Enten\\küste\""},
      {"\"Entenküste\"", "\"Enten\\x4\""},
      {"\"Entenküste\"", "\"Enten\\x41\""},
      {"\"Entenküste\"", "\"Enten\xff\""},
      {"\"Entenküste\"", "\"Entenküste"},
  };
  for (const auto& [what, instead] : changes) {
    EXPECT_THAT(complaint(with(full_body(), what, instead)), testing::StartsWith("field "))
        << instead;
  }
}

TEST(Format, refuses_text_without_a_header) {
  EXPECT_EQ(complaint(""), "it does not start with a state file header");
  EXPECT_EQ(complaint("duckduckgoose record format 2\n"),
            "it does not start with a state file header");
  EXPECT_EQ(complaint(with(full_body(), "duckduckgoose", "duckduckduck")),
            "it does not start with a state file header");
}

TEST(Format, reports_which_version_wrote_an_unknown_format) {
  for (const char* format : {"0", "3", "02", "2 ", "1 ", "x"}) {
    const auto record =
        from_text(resealed(with(full_body(), "format 2", std::string("format ") + format)));
    ASSERT_FALSE(record);
    EXPECT_EQ(record.error().kind, FormatError::Kind::unknown_format);
    EXPECT_EQ(record.error().detail,
              std::string("it uses format ") + format + " (written by duckduckgoose 0.1.0)");
  }
}

// The expected checksum is the published CRC-64/XZ check value for "123456789".
TEST(Format, uses_the_crc64_of_xz) {
  EXPECT_THAT(seal("", "123456789"), HasSubstr("\ncold bytes=9 crc64=995dc9bbdf1939fa\nend "));
}

TEST(Format, needs_less_than_1600_bytes_for_five_voters) {
  Record record = full_record();
  record.config.members.resize(5, record.config.members[0]);
  record.config.removed.clear();
  record.seen.resize(4, record.seen[0]);
  record.addresses.resize(4, record.addresses[0]);
  EXPECT_LT(to_text(record, "0.1.0").size(), 1600U);
}

// Everything that a vote or a won election changes fits into one sector. A checksum in that sector
// ties it to the rest of the record.
TEST(Format, keeps_all_fields_that_an_election_changes_in_the_first_sector) {
  Record later = full_record();
  const std::string before = to_text(later, "0.1.0");
  ++later.saves;
  later.term = Term{8};
  later.voted_for.reset();
  later.promise_max = Duration{2};
  later.config.stamp = {.term = Term{8}, .version = 5};
  later.seen[0].saves = 77;
  const std::string after = to_text(later, "0.1.0");
  EXPECT_NE(after.substr(0, hot_bytes), before.substr(0, hot_bytes));
  EXPECT_EQ(after.substr(hot_bytes), before.substr(hot_bytes));
  ++later.starts;
  const std::string other = to_text(later, "0.1.0");
  const auto mixed = from_text(after.substr(0, hot_bytes) + other.substr(hot_bytes));
  ASSERT_FALSE(mixed);
  EXPECT_THAT(mixed.error().detail, HasSubstr("its first 512 bytes end with \"cold bytes="));
}

/// A record that has seen `peers` peers, whose save counts increase from `saves`.
Record seer(std::size_t peers, std::uint64_t saves) {
  Record record = full_record();
  record.seen.resize(peers, record.seen[0]);
  for (SeenPeer& seen : record.seen) seen.saves = saves++;
  return record;
}

/// The number of peers whose save count is stored beyond the first sector.
std::size_t cold_saves(const Record& record) {
  const std::string text = to_text(record, "0.1.0");
  EXPECT_EQ(from_text(text), record);
  std::size_t count = 0;
  for (auto at = text.find(" saves="); at != std::string::npos; at = text.find(" saves=", at + 1)) {
    EXPECT_GT(at, hot_bytes);
    ++count;
  }
  return count;
}

TEST(Format, can_parse_only_the_first_sector_if_the_rest_of_the_record_is_known) {
  Record record = full_record();
  const Record known = record;
  record.saves = 13;
  record.term = Term{8};
  record.voted_for.reset();
  record.promise_max = std::chrono::seconds{2};
  record.config.stamp = {.term = Term{8}, .version = 5};
  record.seen[0].saves = 10;
  const std::string text = to_text(record, "0.1.0");
  EXPECT_EQ(from_hot_part(text, known), record);
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string flipped = text;
    flipped[at] = static_cast<char>(flipped[at] ^ 1);
    EXPECT_FALSE(from_hot_part(flipped, known)) << "offset " << at;
  }
  Record stranger = known;
  stranger.seen.clear();
  EXPECT_FALSE(from_hot_part(text, stranger));
}

TEST(Format, stores_as_many_peer_save_counts_in_the_first_sector_as_fit) {
  EXPECT_EQ(cold_saves(seer(0, 1)), 0U);
  EXPECT_EQ(cold_saves(seer(4, std::numeric_limits<std::uint64_t>::max() - 4)), 0U);
  EXPECT_EQ(cold_saves(seer(30, 1'000'000)), 0U);
  EXPECT_EQ(cold_saves(seer(62, 1'000'000)), 28U);
  EXPECT_THAT(to_text(seer(0, 1), "0.1.0"), HasSubstr("\nseen.saves none\n"));
  EXPECT_THAT(to_text(seer(3, 9), "0.1.0"), HasSubstr("\nseen.saves 9 10 11\n"));
}

TEST(Format, pads_the_election_state_to_exactly_one_sector) {
  for (std::uint64_t saves = 1; saves < 1'000'000'000'000; saves *= 10) {
    for (const std::size_t peers : {20U, 21U, 22U, 23U, 24U, 40U, 62U}) {
      const Record record = seer(peers, saves);
      const std::string text = to_text(record, "0.1.0");
      ASSERT_EQ(from_text(text), record);
      ASSERT_EQ(text.substr(475, 10), "end bytes=");
    }
  }
}

TEST(Format, refuses_save_counts_that_are_malformed_or_do_not_match_the_peers) {
  EXPECT_EQ(complaint(with(full_body(), "seen.saves 9", "seen.saves 9 9")),
            "field seen.saves has too many entries");
  EXPECT_THAT(complaint(with(full_body(), "seen.saves 9", "seen.saves none")),
              HasSubstr("field seen has a value"));
  for (const char* text : {"", " 9", "9 ", "9  9", "9,9", "nobody", "none 9", "-9"}) {
    EXPECT_THAT(complaint(with(full_body(), "seen.saves 9", std::string("seen.saves ") + text)),
                HasSubstr("field seen.saves has a value"))
        << text;
  }
}

// If the fields in the first sector are too long, there is no room for its checksum lines.
TEST(Format, refuses_election_state_that_overflows_the_first_sector) {
  for (const std::size_t length : {300U, 600U, 1000U}) {
    const std::string head = full_body().substr(0, full_body().find("\n\n") + 1);
    const std::string longer = head + "more " + std::string(length, 'x') + "\n";
    const std::string cold = full_body().substr(head.size() + 1);
    EXPECT_FALSE(from_text(seal(longer, cold)));
  }
}

/// The "bytes=B crc64=C" text for `bytes`.
std::string sum_of(const std::string& bytes) {
  const std::string text = seal("", bytes);
  const auto at = text.find("cold bytes=") + 5;
  return text.substr(at, text.find('\n', at) - at);
}

// The dots that pad the first sector are missing, but everything else is valid.
TEST(Format, refuses_a_first_sector_without_padding) {
  Record record;
  record.node.id = NodeId{1};
  record.cluster.name.clear();
  const std::string text = to_text(record, "0");
  std::string body = text.substr(0, text.find("....")) + text.substr(hot_bytes);
  body += "cold " + sum_of("") + "\n";
  body += "end " + sum_of(body) + "\n";
  ASSERT_LT(body.size(), hot_bytes);
  EXPECT_FALSE(from_text(body));
}

TEST(Format, reads_legacy_format_1_and_detects_corruption_in_it) {
  EXPECT_EQ(from_text(text_of_format_1), full_record());
  const std::string text = text_of_format_1;
  for (std::size_t bit = 0; bit < text.size() * 8; ++bit) {
    std::string flipped = text;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    ASSERT_FALSE(from_text(flipped)) << "bit " << bit;
  }
  for (std::size_t length = 0; length < text.size(); ++length) {
    ASSERT_FALSE(from_text(text.substr(0, length))) << "length " << length;
  }
  EXPECT_FALSE(from_text(text + "\n"));
}

// Text with valid checksums can still contain anything. The parser must not crash, and any record
// that it accepts must round-trip.
TEST(Format, refuses_or_round_trips_randomly_mutated_text) {
  std::mt19937 prng(35);
  const std::string whole = full_body();
  const std::string bytes = "\n\n  \"\"\\x=0179afnoys.\x80\xc3\xff";
  int read = 0;
  for (int round = 0; round < 5'000; ++round) {
    std::string text = whole;
    for (auto edits = 1 + prng() % 3; edits > 0; --edits) {
      const auto at = prng() % text.size();
      switch (prng() % 3) {
        case 0:
          text[at] = bytes[prng() % bytes.size()];
          break;
        case 1:
          text.insert(at, 1, bytes[prng() % bytes.size()]);
          break;
        default:
          text.erase(at, 1 + prng() % 20);
          break;
      }
    }
    const auto record = from_text(resealed(text));
    if (!record) continue;
    ++read;
    ASSERT_EQ(from_text(to_text(*record, "0.1.0")), *record) << text;
  }
  EXPECT_GT(read, 100);
}

}  // namespace
}  // namespace duckduckgoose::datadir
