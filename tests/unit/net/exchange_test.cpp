#include "net/exchange.hpp"

#include <gtest/gtest.h>

#include <string>

#include "running_server.hpp"

namespace duckduckgoose::net {
namespace {

using test::RunningServer;
using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

std::expected<ClientResponse, DialError> request(std::string_view address, std::string_view method,
                                                 std::string_view target, std::string_view body,
                                                 Duration limit) {
  return exchange({.address = address, .method = method, .target = target, .body = body}, limit);
}

std::string at(const RunningServer& server, const std::string& host = "localhost") {
  return host + ":" + std::to_string(server.port());
}

TEST(Exchange, returns_the_response_even_with_an_error_status) {
  const RunningServer server{[](const Request& request, Responder responder) {
    responder.answer({.status = 503, .body = request.target});
  }};
  for (const std::string host : {"localhost", "127.0.0.1", "[::1]"}) {
    const auto answer = request(at(server, host), "GET", "/status?x=1", "", 10s);
    ASSERT_TRUE(answer) << answer.error().text();
    EXPECT_EQ(answer->status, 503U);
    EXPECT_EQ(answer->body, "/status?x=1");
  }
}

TEST(Exchange, sends_a_body_as_json) {
  const RunningServer server{[](const Request& request, Responder responder) {
    responder.answer({.body = request.body});
  }};
  EXPECT_EQ(request(at(server), "POST", "/members", R"({"address":"a:1"})", 10s)->body,
            R"({"address":"a:1"})");
  EXPECT_EQ(request(at(server), "POST", "/leave", "", 10s)->status, 200U);
}

TEST(Exchange, accepts_a_large_response) {
  const std::string large(3'000'000, 'x');
  const RunningServer server{
      [&](const Request&, Responder responder) { responder.answer({.body = large}); }};
  EXPECT_TRUE(request(at(server), "GET", "/members", "", 10s)->body == large);
}

TEST(Exchange, rejects_an_oversized_response) {
  const std::string large(5'000'000, 'x');
  const RunningServer server{
      [&](const Request&, Responder responder) { responder.answer({.body = large}); }};
  const auto answer = request(at(server), "GET", "/members", "", 10s);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().kind, DialError::Kind::not_a_peer);
}

TEST(Exchange, reports_a_refused_connection) {
  std::uint16_t port = 0;
  {
    const RunningServer gone{test::echo};
    port = gone.port();
  }
  const auto answer = request("localhost:" + std::to_string(port), "GET", "/status", "", 10s);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().kind, DialError::Kind::refused);
  EXPECT_EQ(answer.error().text(),
            "localhost:" + std::to_string(port) +
                " refused the connection: nothing is listening on that port");
}

TEST(Exchange, times_out_if_there_is_no_response) {
  std::vector<Responder> waiting;
  const RunningServer server{
      [&](const Request&, Responder responder) { waiting.push_back(std::move(responder)); }};
  const auto answer = request(at(server), "GET", "/status", "", 50ms);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().kind, DialError::Kind::timeout);
  EXPECT_EQ(answer.error().text(), at(server) + " did not send a complete response within 50 ms");
}

TEST(Exchange, reports_a_malformed_address) {
  const auto answer = request("localhost", "GET", "/status", "", 10s);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().kind, DialError::Kind::bad_address);
  EXPECT_TRUE(answer.error().text().contains("localhost:4001")) << answer.error().text();
}

TEST(Exchange, reports_an_unresolvable_host_name) {
  const auto answer = request("no-such-name.invalid:4001", "GET", "/status", "", 10s);
  ASSERT_FALSE(answer);
  const DialError::Kind kind = answer.error().kind;
  EXPECT_TRUE(kind == DialError::Kind::not_resolved || kind == DialError::Kind::lookup_timed_out);
}

}  // namespace
}  // namespace duckduckgoose::net
