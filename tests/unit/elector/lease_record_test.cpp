#include "elector/lease_record.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace duckduckgoose::elector {
namespace {

using namespace std::chrono_literals;

const std::string shortest = "holder=,token=0,wait_ms=0,nonce=0000000000000000";

TEST(RecordText, round_trips_all_fields) {
  const LeaseRecord record{.holder = "mail-1.4f1e9a20",
                           .token = Token{1798030987246611},
                           .ttl = 60s,
                           .nonce = 0x9f3c1a7be204d856,
                           .handover_to = "any",
                           .successor = "mail-2.0badcafe",
                           .end_reason = "silent",
                           .previous_holder = "mail-3.12345678"};
  EXPECT_EQ(to_text(record),
            "holder=mail-1.4f1e9a20,token=1798030987246611,wait_ms=60000,nonce=9f3c1a7be204d856,"
            "asks=any,heir=mail-2.0badcafe,why=silent,from=mail-3.12345678");
  EXPECT_EQ(parse_record(to_text(record)), record);
  EXPECT_EQ(to_text({}), shortest);
  EXPECT_EQ(parse_record(shortest), LeaseRecord{});
}

TEST(RecordText, ignores_keys_added_by_later_releases_or_the_store) {
  EXPECT_EQ(parse_record("version=81,mood=a=b," + shortest + ",x="), LeaseRecord{});
}

// If the TTL were rounded down, another machine could take the lease before the holder's turn ends.
TEST(RecordText, rounds_the_ttl_up_to_whole_milliseconds) {
  EXPECT_EQ(parse_record(to_text({.ttl = 5s + 1us}))->ttl, 5001ms);
}

TEST(RecordText, fits_the_size_limit_even_with_the_longest_values) {
  const std::string start = runner_name(std::string(300, 'm'), std::string(32, 'f'));
  const LeaseRecord longest{.holder = start,
                            .token = token_max,
                            .ttl = record_ttl_max,
                            .nonce = ~std::uint64_t{0},
                            .handover_to = sanitised(std::string(300, 'm')),
                            .successor = start,
                            .end_reason = sanitised(std::string(300, 'w')),
                            .previous_holder = start,
                            .written_ms = token_max.value / 1000};
  const std::string version = ",version=" + std::to_string(~std::uint64_t{0});
  EXPECT_LE(to_text(longest).size() + version.size(), record_bytes_max);
  EXPECT_EQ(parse_record(to_text(longest) + version), longest);
}

TEST(RecordText, is_refused_if_it_is_malformed) {
  const std::vector<std::string> texts{
      "",
      "hello",
      ",",
      shortest + ",",                            // a trailing comma
      shortest + ",x",                           // no equals sign
      shortest + "\n",                           // text after the number
      shortest + ",token=1",                     // two tokens
      shortest + ",why=a b",                     // a character that is special to shells
      shortest + ",x=" + std::string(500, 'x'),  // longer than the limit
      "token=1,wait_ms=1,nonce=1",
      "holder=,wait_ms=1,nonce=1",
      "holder=,token=1,nonce=1",
      "holder=,token=1,wait_ms=1",
      "holder=,token=-1,wait_ms=1,nonce=1",
      "holder=,token=,wait_ms=1,nonce=1",
      "holder=,token=9007199254740993,wait_ms=1,nonce=1",  // more than 2^53
      "holder=,token=1,wait_ms=86400001,nonce=1",          // more than a day
      "holder=,token=1,wait_ms=1.5,nonce=1",
      "holder=,token=1,wait_ms=1,nonce=xyz",
      "holder=,token=1,wait_ms=1,nonce=10000000000000000",
  };
  for (const std::string& text : texts) EXPECT_FALSE(parse_record(text)) << text;
}

TEST(NameOfStart, combines_the_sanitised_machine_name_with_the_run_id) {
  EXPECT_EQ(runner_name("mail-1", "4f1e9a20c3"), "mail-1.4f1e9a20");
  EXPECT_EQ(runner_name("büro 1", "4f1e9a20"), "b--ro-1.4f1e9a20");
  EXPECT_EQ(machine_of("a.example.4f1e9a20"), "a.example");
}

}  // namespace
}  // namespace duckduckgoose::elector
