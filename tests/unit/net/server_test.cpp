#include "net/server.hpp"

#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <optional>
#include <thread>

#include "net/fair_scheduler.hpp"
#include "raw_client.hpp"
#include "running_server.hpp"

namespace duckduckgoose::net::test {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

constexpr std::string_view get_first = "GET /first HTTP/1.1\r\nHost: localhost\r\n\r\n";
constexpr std::string_view get_second = "GET /second HTTP/1.1\r\nHost: localhost\r\n\r\n";

TEST(Query, decodes_percent_escapes_and_keeps_invalid_ones) {
  EXPECT_EQ(percent_decode("n1%3A4001"), "n1:4001");
  EXPECT_EQ(percent_decode("50%25 of %zz%4z%3"), "50% of %zz%4z%3");
}

TEST(Server, responds_on_every_loopback_address) {
  RunningServer server{echo};
  EXPECT_EQ(RawClient(server.port(), RawClient::Family::v4).get("/x").body, "/x");
  EXPECT_EQ(RawClient(server.port(), RawClient::Family::v6).get("/x").body, "/x");
}

TEST(Server, passes_the_request_and_the_client_address_to_the_handler) {
  Request seen;
  RunningServer server{[&](Request request, Responder responder) {
    seen = std::move(request);
    responder.answer({.status = 202});
  }};
  RawClient client{server.port(), RawClient::Family::v6};
  client.send(
      "POST /members?x=1 HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
      "Content-Length: 2\r\n\r\n{}");
  EXPECT_EQ(client.answer()->status, 202U);
  EXPECT_EQ(seen.method, Method::post);
  EXPECT_EQ(seen.path(), "/members");
  EXPECT_EQ(query_value(seen.target, "x"), "1");
  EXPECT_EQ(seen.body, "{}");
  EXPECT_TRUE(seen.from_loopback);
  EXPECT_TRUE(seen.remote.starts_with("[::1]:")) << seen.remote;
}

// Clients choose the path, so they could otherwise create any number of counters.
TEST(Server, counts_responses_by_path_only_if_the_handler_labels_the_path) {
  RunningServer server{[](const Request& request, Responder responder) {
    if (request.path() == "/first") responder.count_as("/first");
    responder.answer({.status = 202});
  }};
  RawClient client{server.port()};
  for (const char* path : {"/first", "/first?x", "/second", "/third"}) client.get(path);
  client.send("GET / HTTP/1.1\r\n\r\n");
  EXPECT_EQ(client.answer()->status, 400U);
  const auto response_counts = server.in_loop([](Server& it) { return it.response_counts(); });
  EXPECT_EQ(response_counts, (Server::ResponseCounts{
                                 {{"/first", 202}, 2}, {{"other", 202}, 2}, {{"other", 400}, 1}}));
}

TEST(Server, responses_forbid_caching_and_omit_the_cors_allow_origin_header) {
  RunningServer server{echo};
  const RawAnswer answer = RawClient{server.port()}.get("/x");
  EXPECT_EQ(answer.fields.at("cache-control"), "no-store");
  EXPECT_EQ(answer.fields.at("content-type"), "application/json");
  EXPECT_FALSE(answer.fields.contains("access-control-allow-origin"));
}

TEST(Server, responds_to_head_like_get_but_without_the_body) {
  RunningServer server{echo};
  RawClient client{server.port()};
  client.send("HEAD /four HTTP/1.1\r\nHost: localhost\r\n\r\n");
  const auto answer = client.answer(true);
  EXPECT_EQ(answer->status, 200U);
  EXPECT_EQ(answer->fields.at("content-length"), "5");
  EXPECT_EQ(client.get("/next").body, "/next");
}

TEST(Server, omits_the_body_and_content_length_from_a_204_response) {
  RunningServer server{[](const Request&, Responder responder) {
    responder.answer({.status = 204, .headers = {{"Allow", "POST"}}});
  }};
  RawClient client{server.port()};
  const RawAnswer answer = client.get("/x");
  EXPECT_EQ(answer.status, 204U);
  EXPECT_EQ(answer.fields.at("allow"), "POST");
  EXPECT_FALSE(answer.fields.contains("content-length"));
  EXPECT_EQ(client.get("/x").status, 204U);
}

TEST(Server, streams_a_response_until_either_side_closes) {
  std::optional<ResponseStream> feed;
  RunningServer server{[&](const Request&, Responder responder) {
    feed.emplace(responder.begin_stream({.body = "one "}));
    EXPECT_EQ(feed->send("two "), ResponseStream::SendResult::sent);
  }};
  RawClient reader{server.port()};
  reader.send(get_first);
  std::string text;
  while (!text.ends_with("two ")) {
    text += reader.bytes(1);
    ASSERT_FALSE(text.size() > 1000) << text;
  }
  EXPECT_TRUE(text.ends_with("\r\n\r\none two ")) << text;
  EXPECT_FALSE(text.contains("Content-Length"));
  const auto send = [&](std::string_view more) {
    return server.in_loop([&](Server&) { return feed->send(more); });
  };
  EXPECT_EQ(send("three"), ResponseStream::SendResult::sent);
  EXPECT_EQ(reader.bytes(5), "three");
  server.in_loop([&](Server&) { feed.reset(); });
  EXPECT_TRUE(reader.ends());

  {
    RawClient gone{server.port()};
    gone.send(get_first);
    EXPECT_EQ(gone.bytes(4), "HTTP");
  }
  while (send({}) != ResponseStream::SendResult::closed) std::this_thread::yield();
}

TEST(Server, does_not_block_when_a_streaming_client_stops_reading) {
  std::optional<ResponseStream> feed;
  RunningServer server{
      [&](const Request&, Responder responder) { feed.emplace(responder.begin_stream({})); }};
  RawClient reader{server.port()};
  reader.send(get_first);
  EXPECT_EQ(reader.bytes(4), "HTTP");
  const std::string much(1'000'000, 'x');
  const auto send = [&] { return server.in_loop([&](Server&) { return feed->send(much); }); };
  std::size_t sent = 0;
  for (; send() == ResponseStream::SendResult::sent; ++sent) ASSERT_LT(sent, 1000U);
  EXPECT_GT(reader.bytes(sent * much.size()).size(), much.size())
      << "expected more than one 1 MB chunk to arrive once the client resumed reading";
  while (send() == ResponseStream::SendResult::would_block) std::this_thread::yield();
}

// Otherwise one client could monopolise the loop.
TEST(Server, yields_to_the_loop_between_pipelined_requests) {
  std::optional<RunningServer> server;
  int requests = 0;
  int turns = 0;
  server.emplace([&](const Request& request, Responder responder) {
    EXPECT_EQ(turns, requests++);
    const Instant begin = Loop::now();
    while (Loop::now() < begin + FairScheduler::time_budget) continue;
    server->loop().post([&] { ++turns; });
    echo(request, std::move(responder));
  });
  RawClient client{server->port()};
  client.send(std::string{get_first} + std::string{get_second} + std::string{get_first});
  for (int i = 0; i < 3; ++i) EXPECT_EQ(client.answer()->status, 200U);
}

TEST(Server, answers_pipelined_requests_in_order) {
  RunningServer server{echo};
  RawClient client{server.port()};
  client.send(std::string{get_first} + std::string{get_second});
  EXPECT_EQ(client.answer()->body, "/first");
  EXPECT_EQ(client.answer()->body, "/second");
}

TEST(Server, keeps_pipelined_responses_in_order_if_one_is_deferred) {
  std::promise<std::shared_ptr<Responder>> waiting;
  RunningServer server{[&](const Request& request, Responder responder) {
    if (request.target != "/first") return echo(request, std::move(responder));
    waiting.set_value(std::make_shared<Responder>(std::move(responder)));
  }};
  RawClient client{server.port()};
  client.send(std::string{get_first} + std::string{get_second});
  const auto responder = waiting.get_future().get();
  server.in_loop([&](Server&) { responder->answer({.body = "late"}); });
  EXPECT_EQ(client.answer()->body, "late");
  EXPECT_EQ(client.answer()->body, "/second");
}

TEST(Server, accepts_a_request_that_arrives_byte_by_byte) {
  RunningServer server{echo};
  RawClient client{server.port()};
  for (const char byte : get_first) client.send({&byte, 1});
  EXPECT_EQ(client.answer()->body, "/first");
}

TEST(Server, sends_100_continue_to_a_client_that_waits_for_it) {
  RunningServer server{[](const Request& request, Responder responder) {
    responder.answer({.body = request.body});
  }};
  RawClient client{server.port()};
  client.send(
      "POST /x HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
      "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n");
  EXPECT_EQ(client.answer()->status, 100U);
  client.send("{}");
  EXPECT_EQ(client.answer()->body, "{}");
}

TEST(Server, disconnects_after_an_http_1_0_request_or_a_connection_close_header) {
  RunningServer server{echo};
  RawClient closing{server.port()};
  closing.send("GET /x HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  EXPECT_EQ(closing.answer()->fields.at("connection"), "close");
  EXPECT_TRUE(closing.ends());
  RawClient old{server.port()};
  old.send("GET /x HTTP/1.0\r\n\r\n");
  EXPECT_EQ(old.answer()->body, "/x");
  EXPECT_TRUE(old.ends());
}

TEST(Server, honours_keep_alive_in_http_1_0) {
  RunningServer server{echo};
  RawClient client{server.port()};
  client.send("GET /x HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  EXPECT_EQ(client.answer()->fields.at("connection"), "keep-alive");
  EXPECT_EQ(client.get("/y").body, "/y");
}

TEST(Server, responds_to_a_client_that_has_half_closed) {
  RunningServer server{echo};
  RawClient client{server.port()};
  client.send(get_first);
  client.end();
  EXPECT_EQ(client.answer()->body, "/first");
  EXPECT_TRUE(client.ends());
}

TEST(Server, accepts_an_absolute_form_request_target) {
  RunningServer server{echo};
  RawClient client{server.port()};
  client.send("GET http://localhost:4001/x?y HTTP/1.1\r\nHost: elsewhere\r\n\r\n");
  EXPECT_EQ(client.answer()->body, "/x?y");
}

TEST(Server, delivers_a_large_response_to_a_slow_reader) {
  const std::string large(8U * 1024U * 1024U, 'x');
  RunningServer server{
      [&](const Request&, Responder responder) { responder.answer({.body = large}); }};
  RawClient client{server.port()};
  client.send(std::string{get_first} + std::string{get_second});
  EXPECT_TRUE(client.answer()->body == large);
  EXPECT_TRUE(client.answer()->body == large);
}

TEST(Server, responds_503_if_the_responder_is_destroyed_unused) {
  RunningServer server{[](const Request&, const Responder&) {}};
  RawClient client{server.port()};
  EXPECT_EQ(client.get("/x").status, 503U);
  EXPECT_EQ(client.get("/x").fields.at("content-type"), "application/problem+json");
}

TEST(Server, ignores_a_handlers_second_response_to_the_same_request) {
  RunningServer server{[](const Request&, Responder responder) {
    responder.answer({.body = "first"});
    responder.answer({.body = "second"});
  }};
  RawClient client{server.port()};
  EXPECT_EQ(client.get("/x").body, "first");
  EXPECT_EQ(client.get("/x").body, "first");
}

// A response with "mode":"goose" is checked against the clock again just before it is written.
TEST(Server, refreshes_an_expired_response_before_sending_it) {
  RunningServer server{[](const Request& request, Responder responder) {
    const bool holds = request.target == "/holds";
    responder.answer({.body = "goose",
                      .valid_until = Loop::now() + (holds ? 60s : 0s),
                      .refresh = [] { return Response{.body = "duck"}; }});
  }};
  RawClient client{server.port()};
  EXPECT_EQ(client.get("/holds").body, "goose");
  EXPECT_EQ(client.get("/lapsed").body, "duck");
}

TEST(Server, responds_503_if_the_response_keeps_expiring) {
  int refreshes = 0;
  const auto always_late = [&](auto&& self) -> Response {
    return {.body = "goose", .valid_until = Loop::now(), .refresh = [&, self] {
              ++refreshes;
              return self(self);
            }};
  };
  RunningServer server{[&](const Request& request, Responder responder) {
    Response answer = always_late(always_late);
    if (request.target == "/no-refresh") answer.refresh = {};
    responder.answer(std::move(answer));
  }};
  RawClient client{server.port()};
  EXPECT_EQ(client.get("/no-refresh").status, 503U);
  EXPECT_EQ(refreshes, 0);
  EXPECT_EQ(client.get("/refresh").status, 503U);
  EXPECT_EQ(refreshes, 3);
}

}  // namespace
}  // namespace duckduckgoose::net::test
