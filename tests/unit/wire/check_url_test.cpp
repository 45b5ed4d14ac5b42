#include "wire/check_url.hpp"

#include <gtest/gtest.h>

#include <string>

namespace duckduckgoose::wire {
namespace {

/// Returns "ADDRESS HOST-HEADER SNI TARGET", or the parse error.
std::string parts_of_url(std::string_view text) {
  const auto url = parse_check_url(text);
  if (!url) return url.error().reason;
  return to_text(url->address) + " " + url->authority + " " + url->server_name + " " + url->target;
}

TEST(CheckUrl, has_a_default_port_and_path) {
  EXPECT_EQ(parts_of_url("http://web"), "web:80 web web /");
  EXPECT_EQ(parts_of_url("https://web?a=b#c"), "web:443 web web /?a=b");
  EXPECT_EQ(parts_of_url("http://web:81/a@b:c"), "web:81 web:81 web /a@b:c");
  EXPECT_EQ(parts_of_url("tcp://web:5432"), "web:5432 web:5432 web /");
}

TEST(CheckUrl, uses_an_ipv6_zone_only_for_the_connection) {
  EXPECT_EQ(parts_of_url("https://[fe80::1%25eth0]"), "[fe80::1%eth0]:443 [fe80::1]  /");
  EXPECT_EQ(parts_of_url("http://[fe80::1%eth0]:81/%25"), "[fe80::1%eth0]:81 [fe80::1]:81  /%25");
  EXPECT_EQ(parts_of_url("http://[fe80::1%25]"), "[fe80::1%25]:80 [fe80::1]  /");
}

TEST(CheckUrl, has_neither_an_ip_address_nor_a_trailing_dot_in_its_server_name) {
  EXPECT_EQ(parts_of_url("https://a.example./"), "a.example.:443 a.example. a.example /");
  EXPECT_EQ(parse_check_url("https://10.example")->server_name, "10.example");
  for (const std::string host : {"10.0.0.1", "10.0.0.1.", "127.1", "[::1]", "[::a]", "."}) {
    EXPECT_EQ(parse_check_url("https://" + host)->server_name, "") << host;
  }
}

TEST(CheckUrl, errors_do_not_leak_the_url) {
  for (const char* const text :
       {"secret", "ftp://secret", "http://", "http://me:secret@web", "http://secret:0",
        "http://web/secret\r\nA: b", "http://web/se cret", "tcp://secret", "tcp://web:1/secret",
        "http://[secret]", "http://[fe80::1%]", "http://::1/"}) {
    const auto url = parse_check_url(text);
    ASSERT_FALSE(url.has_value()) << text;
    EXPECT_FALSE(url.error().reason.contains("secret")) << text;
  }
}

TEST(CheckUrl, http_status_is_extracted_from_the_probe_output) {
  EXPECT_EQ(find_probe_status("noise\n" + probe_status_line(301) + "\nnoise\n"), 301U);
  EXPECT_EQ(find_probe_status("web:80 refused the connection\n"), std::nullopt);
}

}  // namespace
}  // namespace duckduckgoose::wire
