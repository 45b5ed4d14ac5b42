#include "net/browser_rules.hpp"

#include <gtest/gtest.h>

#include <ostream>

namespace duckduckgoose::net {
namespace {

using enum BrowserVerdict;

struct Case {
  std::string_view name;
  RequestHead head;
  BrowserVerdict verdict;
  bool on_loopback = true;
};

void PrintTo(const Case& c, std::ostream* out) { *out << c.name; }

const RequestHead reading{.method = Method::get, .target = "/status", .host = "localhost:4001"};
const RequestHead posting{.method = Method::post,
                          .target = "/handover",
                          .host = "localhost:4001",
                          .content_type = "application/json"};

RequestHead with(RequestHead head, auto change) {
  change(head);
  return head;
}
RequestHead from_host(const std::optional<std::string>& host) {
  return with(reading, [&](RequestHead& f) { f.host = host; });
}
RequestHead posted_from(const std::string& origin) {
  return with(posting, [&](RequestHead& f) { f.origin = origin; });
}
RequestHead posted_at(const std::string& site) {
  return with(posting, [&](RequestHead& f) { f.sec_fetch_site = site; });
}
RequestHead posted_as(const std::optional<std::string>& type) {
  return with(posting, [&](RequestHead& f) { f.content_type = type; });
}
RequestHead asked(Method method, const std::string& target, const std::string& origin) {
  return {.method = method, .target = target, .host = "localhost:4001", .origin = origin};
}

RequestHead got_at(const std::string& target, const std::string& site) {
  return with(reading, [&](RequestHead& f) {
    f.target = target;
    f.sec_fetch_site = site;
  });
}
/// A request from a page on evil.example, which DNS rebinding has pointed at this node.
RequestHead rebound(Method method, const std::string& target,
                    const std::optional<std::string>& origin = std::nullopt) {
  return {.method = method,
          .target = target,
          .host = "evil.example:4001",
          .origin = origin,
          .content_type = "application/json"};
}

const Case cases[] = {
    {"a_program", reading, allowed},
    {"http_1_0_without_host", from_host(std::nullopt), allowed},

    {"host_without_port", from_host("localhost"), allowed},
    {"host_in_capitals", from_host("LocalHost:4001"), allowed},
    {"host_ipv4", from_host("127.0.0.1:4001"), allowed},
    {"host_every_address", from_host("0.0.0.0:4001"), host_unknown},
    {"host_every_address_elsewhere",
     with(got_at("/status?hold=9", "none"), [](RequestHead& f) { f.host = "0.0.0.0:4001"; }),
     host_unknown, false},
    {"host_ipv4_as_ipv6", from_host("[::ffff:7f00:1]:4001"), host_unknown},
    {"host_another_ipv4", from_host("10.0.0.7"), allowed},
    {"host_ipv6", from_host("[::1]:4001"), allowed},
    {"host_ipv6_without_port", from_host("[::1]"), allowed},
    {"host_advertised", from_host("node1.lan:4001"), allowed},
    {"host_advertised_in_capitals", from_host("NODE1.lan"), allowed},
    {"host_foreign", from_host("evil.example:4001"), host_unknown},
    {"host_empty", from_host(""), host_unknown},
    {"host_under_localhost", from_host("localhost.evil.example"), host_unknown},
    {"host_that_begins_like_an_address", from_host("127.0.0.1.evil.example"), host_unknown},
    {"host_in_unclosed_brackets", from_host("[::1"), host_unknown},
    {"host_name_in_brackets", from_host("[evil.example]"), host_unknown},

    {"rebound_read_beyond_loopback", rebound(Method::get, "/status"), allowed, false},
    {"rebound_hold_beyond_loopback", rebound(Method::get, "/status?hold=400"), host_unknown, false},
    {"rebound_confirm_beyond_loopback", rebound(Method::get, "/status?confirm=quorum"),
     host_unknown, false},
    {"rebound_post_beyond_loopback", rebound(Method::post, "/handover", "http://evil.example:4001"),
     host_unknown, false},
    {"rebound_delete_beyond_loopback",
     rebound(Method::delete_, "/members/1", "http://evil.example:4001"), host_unknown, false},
    {"post_of_a_program_by_another_name", rebound(Method::post, "/handover"), allowed, false},

    {"post_of_a_program", posting, allowed},
    {"post_from_our_own_page", posted_from("http://localhost:4001"), allowed},
    {"post_from_our_own_page_behind_tls", posted_from("https://LOCALHOST:4001"), allowed},
    {"post_from_another_site", posted_from("http://evil.example"), foreign_origin},
    {"post_from_another_port", posted_from("http://localhost:8080"), foreign_origin},
    {"post_from_another_name_of_ours", posted_from("http://127.0.0.1:4001"), foreign_origin},
    {"post_from_a_file", posted_from("null"), foreign_origin},
    {"post_from_an_empty_origin", posted_from(""), foreign_origin},
    {"delete_from_another_site", asked(Method::delete_, "/members/1", "http://evil.example"),
     foreign_origin},
    {"put_from_another_site", asked(Method::other, "/status", "http://evil.example"),
     foreign_origin},
    {"unknown_method_from_another_site", asked(Method::other, "/x", "http://evil.example"),
     foreign_origin},
    {"read_from_another_site", asked(Method::get, "/status", "http://evil.example"), allowed},
    {"options_from_another_site", asked(Method::options, "/leave", "http://evil.example"), allowed},
    {"joincluster_from_another_site", asked(Method::get, "/joincluster/h:1", "http://evil.example"),
     foreign_origin},

    {"fetch_same_origin", posted_at("same-origin"), allowed},
    {"fetch_by_the_user", posted_at("none"), allowed},
    {"fetch_same_site", posted_at("same-site"), cross_site},
    {"fetch_cross_site", posted_at("cross-site"), cross_site},
    {"fetch_of_an_unknown_kind", posted_at("anything"), cross_site},
    // An <img> request has no Origin header, but does have Sec-Fetch-Site.
    {"joincluster_as_an_image",
     {.method = Method::get,
      .target = "/joincluster/h:1",
      .host = "localhost:4001",
      .sec_fetch_site = "cross-site"},
     cross_site},
    {"read_cross_site", with(reading, [](RequestHead& f) { f.sec_fetch_site = "cross-site"; }),
     allowed},

    {"hold_cross_site", got_at("/status?hold=400", "cross-site"), cross_site},
    {"hold_after_something_else", got_at("/status?a=b&&hold", "cross-site"), cross_site},
    {"confirm_cross_site", got_at("/status?confirm=quorum", "cross-site"), cross_site},
    {"hold_by_the_user", got_at("/status?hold=400", "none"), allowed},
    {"something_like_a_hold", got_at("/status?household=400&x=hold", "cross-site"), allowed},

    {"peer_of_a_program", {.method = Method::get, .target = "/peer", .host = "localhost"}, allowed},
    {"peer_with_our_own_origin", asked(Method::get, "/peer", "http://localhost:4001"),
     peer_has_origin},
    {"peer_with_a_foreign_origin", asked(Method::get, "/peer", "http://evil.example"),
     peer_has_origin},

    {"json_with_charset", posted_as("application/json; charset=utf-8"), allowed},
    {"json_with_space", posted_as("application/json ;charset=utf-8"), allowed},
    {"json_in_capitals", posted_as("Application/JSON"), allowed},
    {"post_without_type", posted_as(std::nullopt), not_json},
    {"post_of_a_form", posted_as("application/x-www-form-urlencoded"), not_json},
    {"post_of_text", posted_as("text/plain"), not_json},
    {"post_of_something_longer", posted_as("application/json5"), not_json},
    {"delete_without_type",
     {.method = Method::delete_, .target = "/members/1", .host = "localhost"},
     allowed},
};

class BrowserRules : public testing::TestWithParam<Case> {};

TEST_P(BrowserRules, allow_or_reject_a_request_based_on_its_method_target_and_headers) {
  const Case& c = GetParam();
  EXPECT_EQ(net::check_cross_site(c.head, c.on_loopback, {"other.lan", "node1.lan"}), c.verdict);
}

INSTANTIATE_TEST_SUITE_P(Table, BrowserRules, testing::ValuesIn(cases),
                         [](const auto& one) { return std::string{one.param.name}; });

}  // namespace
}  // namespace duckduckgoose::net
