#include "wire/address.hpp"

#include <gtest/gtest.h>

#include "wire/limits.hpp"

namespace duckduckgoose::wire {
namespace {

std::string address_refusal(std::string_view text) {
  const auto address = parse_address(text);
  return address ? "accepted" : address.error().reason;
}

TEST(Addresses, are_parsed_into_host_and_port) {
  EXPECT_EQ(parse_address("localhost:4001"), (Address{"localhost", 4001}));
  EXPECT_EQ(parse_address("10.0.0.7:1"), (Address{"10.0.0.7", 1}));
  EXPECT_EQ(parse_address("duck-1.example_x.org:65535"), (Address{"duck-1.example_x.org", 65535}));
  EXPECT_EQ(parse_address("[::1]:4001"), (Address{"::1", 4001}));
  EXPECT_EQ(parse_address("[fe80::1%eth0]:4001"), (Address{"fe80::1%eth0", 4001}));
  EXPECT_EQ(parse_address("[::ffff:10.0.0.7]:4001"), (Address{"::ffff:10.0.0.7", 4001}));
}

TEST(Addresses, round_trip_through_text) {
  for (const std::string text : {"localhost:4001", "10.0.0.7:1", "[::1]:4001", "[fe80::1%a]:2"}) {
    const auto address = parse_address(text);
    ASSERT_TRUE(address) << text;
    EXPECT_EQ(to_text(*address), text);
  }
}

TEST(Addresses, every_error_quotes_the_input_and_explains_the_problem) {
  const std::string no_port = ": missing port; expected HOST:PORT, such as localhost:4001";
  for (const std::string text : {"", "localhost", "10.0.0.7", "[::1]"}) {
    EXPECT_EQ(address_refusal(text), "invalid address \"" + text + "\"" + no_port);
  }
  EXPECT_EQ(address_refusal("::1:4001"),
            "invalid address \"::1:4001\": too many colons; separate addresses with commas, and "
            "put an IPv6 address in brackets, as in [::1]:4001");
  EXPECT_EQ(address_refusal("a:"),
            "invalid address \"a:\": expected a port directly after ':', as in "
            "localhost:4001");
  EXPECT_EQ(address_refusal("[::1:4001"),
            "invalid address \"[::1:4001\": missing ']' before the port");
  for (const std::string text : {"[]:1", "[localhost]:1", "[10.0.0.7]:1", "[::1%]:1", "[::g]:1",
                                 "[::1%a b]:1", "[1:2:3:4:5:6:7:8:9]:1"}) {
    EXPECT_EQ(address_refusal(text),
              "invalid address \"" + text + "\": expected an IPv6 address between '[' and ']'");
  }
  for (const std::string text : {":4001", "a/b:1", "http//a:1", "\xc3\xa4:1"}) {
    EXPECT_EQ(address_refusal(text),
              "invalid address \"" + text +
                  "\": the host must be 1 to 253 letters, digits, '.', '_' or '-'");
  }
  for (const std::string text : {"a b", "a:1 b:1", "local host:1", " a:1"}) {
    EXPECT_EQ(address_refusal(text),
              "invalid address \"" + text +
                  "\": expected HOST:PORT without spaces; separate addresses with commas");
  }
  for (const std::string text : {"http://a", "http://a:1", "https://[::1]:1/"}) {
    EXPECT_EQ(address_refusal(text),
              "invalid address \"" + text +
                  "\": expected HOST:PORT without a scheme, such as localhost:4001");
  }
  for (const std::string port : {"0", "65536", "99999999999", "-1", "+1", "01", "http"}) {
    EXPECT_EQ(address_refusal("a:" + port), "invalid address \"a:" + port + "\": invalid port \"" +
                                                port + "\": expected a number from 1 to 65535");
  }
}

TEST(Addresses, are_rejected_if_they_contain_a_nul_byte) {
  using namespace std::string_view_literals;
  EXPECT_FALSE(parse_address("[::1\0]:1"sv));
  EXPECT_FALSE(parse_address("a\0b:1"sv));
}

TEST(Addresses, are_rejected_if_the_host_is_too_long) {
  EXPECT_TRUE(parse_address(std::string(host_bytes_max, 'x') + ":65535"));
  EXPECT_FALSE(parse_address(std::string(host_bytes_max + 1, 'x') + ":65535"));
  EXPECT_FALSE(parse_address("[::1%" + std::string(host_bytes_max, 'x') + "]:1"));
}

TEST(AddressLists, are_separated_by_commas) {
  EXPECT_EQ(parse_addresses("a:1"), (std::vector<Address>{{"a", 1}}));
  EXPECT_EQ(parse_addresses("a:1,[::1]:2,a:3"),
            (std::vector<Address>{{"a", 1}, {"::1", 2}, {"a", 3}}));
}

TEST(AddressLists, convert_hosts_to_lowercase) {
  EXPECT_EQ(parse_addresses("Db-1.Example:1, [FE80::A%Eth0]:2,"),
            (std::vector<Address>{{"db-1.example", 1}, {"fe80::a%Eth0", 2}}));
}

TEST(AddressLists, every_error_quotes_the_offending_input) {
  for (const std::string text : {"", ",", "[]"}) {
    EXPECT_EQ(parse_addresses(text).error().reason,
              "invalid address list \"" + text +
                  "\": expected one or more addresses, such as a:4001,b:4001,c:4001");
  }
  EXPECT_NE(parse_addresses("a:1, b").error().reason.find("invalid address \"b\""),
            std::string::npos);
  EXPECT_EQ(parse_addresses("a:1,b:2,A:1").error().reason, "address \"A:1\" is listed twice");
}

TEST(AddressLists, are_limited_to_64_entries) {
  std::string text = "a:1";
  for (std::size_t i = 2; i <= addresses_max; ++i) text += ",a:" + std::to_string(i);
  EXPECT_TRUE(parse_addresses(text));
  EXPECT_EQ(parse_addresses(text + ",b:1").error().reason, "too many addresses: the limit is 64");
}

}  // namespace
}  // namespace duckduckgoose::wire
