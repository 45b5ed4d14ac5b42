#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <memory>
#include <optional>

#include "net/server.hpp"
#include "raw_client.hpp"
#include "running_server.hpp"

namespace duckduckgoose::net::test {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

/// Returns options with long timeouts, so that a timeout expires only if the test shortens it.
ServerOptions patient() {
  ServerOptions options;
  options.limits.header_timeout = 60s;
  options.limits.body_timeout = 60s;
  options.limits.response_timeout = 60s;
  options.limits.write_timeout = 60s;
  options.limits.idle_timeout = 60s;
  return options;
}

TEST(Server, responds_408_to_slow_headers) {
  ServerOptions options = patient();
  options.limits.header_timeout = 50ms;
  RunningServer server{echo, options};
  RawClient client{server.port()};
  const Instant begin = Loop::now();
  client.send("GET /x HTTP/1.1\r\nHost: local");
  EXPECT_EQ(client.answer()->status, 408U);
  EXPECT_GE(Loop::now() - begin, 50ms);
  EXPECT_TRUE(client.ends());
}

// Trickling bytes must not extend the deadline.
TEST(Server, responds_408_even_if_single_slow_bytes_keep_arriving) {
  ServerOptions options = patient();
  options.limits.header_timeout = 50ms;
  options.limits.header_bytes_max = 64U * 1024U * 1024U;
  std::atomic<bool> refused = false;
  RunningServer server{echo, options};
  RawClient client{server.port()};
  std::thread dripping{[&] {
    client.send("GET /x HTTP/1.1\r\nX: ");
    while (!refused) client.send("x");
  }};
  EXPECT_EQ(client.answer()->status, 408U);
  refused = true;
  dripping.join();
}

TEST(Server, responds_408_to_a_slow_body) {
  ServerOptions options = patient();
  options.limits.body_timeout = 50ms;
  RunningServer server{echo, options};
  RawClient client{server.port()};
  client.send("POST /x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{");
  EXPECT_EQ(client.answer()->status, 408U);
  EXPECT_TRUE(client.ends());
}

TEST(Server, closes_an_idle_connection_without_a_response) {
  ServerOptions options = patient();
  options.limits.idle_timeout = 50ms;
  RunningServer server{echo, options};
  RawClient never_asked{server.port()};
  EXPECT_TRUE(never_asked.ends());
  constexpr int tries = 20;  // on a busy machine one try may take too long
  std::optional<RawAnswer> answer;
  for (int i = 0; i < tries && !answer; ++i) {
    RawClient asked_once{server.port()};
    asked_once.send("GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n");
    answer = asked_once.answer();
    EXPECT_TRUE(asked_once.ends());
  }
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->status, 200U);
}

TEST(Server, responds_503_if_the_handler_takes_too_long) {
  ServerOptions options = patient();
  options.limits.response_timeout = 50ms;
  std::promise<std::shared_ptr<Responder>> waiting;
  RunningServer server{[&](const Request&, Responder responder) {
                         waiting.set_value(std::make_shared<Responder>(std::move(responder)));
                       },
                       options};
  RawClient client{server.port()};
  EXPECT_EQ(client.get("/x").status, 503U);
  const auto responder = waiting.get_future().get();
  server.in_loop([&](Server&) { responder->answer({.body = "too late"}); });
  EXPECT_TRUE(client.ends());
}

TEST(Server, disconnects_a_client_that_does_not_read_its_response) {
  ServerOptions options = patient();
  options.limits.write_timeout = 50ms;
  const std::string large(16U * 1024U * 1024U, 'x');
  std::promise<void> asked;
  RunningServer server{[&](const Request&, Responder responder) {
                         asked.set_value();
                         responder.answer({.body = large});
                       },
                       options};
  RawClient client{server.port()};
  client.send("GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n");
  asked.get_future().wait();
  // Reads nothing until the server has given up.
  while (server.in_loop([](Server& inside) { return inside.connections(); }) > 0) {
    std::this_thread::yield();
  }
  EXPECT_LT(client.bytes(large.size() + 1024).size(), large.size());
}

TEST(Server, has_no_connections_left_after_the_idle_timeout) {
  ServerOptions options = patient();
  options.limits.idle_timeout = 20ms;
  RunningServer server{echo, options};
  EXPECT_TRUE(RawClient{server.port()}.ends());
  EXPECT_EQ(server.in_loop([](Server& inside) { return inside.connections(); }), 0U);
}

// Shutdown tests.

TEST(Server, shutdown_finishes_in_flight_requests) {
  std::promise<std::shared_ptr<Responder>> waiting;
  std::promise<void> stopped;
  RunningServer server{[&](const Request&, Responder responder) {
                         waiting.set_value(std::make_shared<Responder>(std::move(responder)));
                       },
                       patient()};
  RawClient idle{server.port()};
  RawClient busy{server.port()};
  busy.send("GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n");
  const auto responder = waiting.get_future().get();
  server.in_loop([&](Server& inside) { inside.shutdown(60s, [&] { stopped.set_value(); }); });
  EXPECT_TRUE(idle.ends());
  EXPECT_THROW(RawClient{server.port()}, std::system_error);
  server.in_loop([&](Server&) { responder->answer({.body = "done"}); });
  const auto answer = busy.answer();
  EXPECT_EQ(answer->body, "done");
  EXPECT_EQ(answer->fields.at("connection"), "close");
  EXPECT_TRUE(busy.ends());
  {
    const RawClient gone = std::move(busy);
  }
  stopped.get_future().get();
}

TEST(Server, shutdown_abandons_pending_requests_after_its_timeout) {
  std::promise<std::shared_ptr<Responder>> waiting;
  std::promise<void> stopped;
  RunningServer server{[&](const Request&, Responder responder) {
                         waiting.set_value(std::make_shared<Responder>(std::move(responder)));
                       },
                       patient()};
  RawClient busy{server.port()};
  busy.send("GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n");
  const auto responder = waiting.get_future().get();
  server.in_loop([&](Server& inside) { inside.shutdown(20ms, [&] { stopped.set_value(); }); });
  stopped.get_future().get();
  EXPECT_TRUE(busy.ends());
}

TEST(Server, shutdown_completes_immediately_without_connections) {
  RunningServer server{echo};
  std::promise<void> stopped;
  server.in_loop([&](Server& inside) { inside.shutdown(60s, [&] { stopped.set_value(); }); });
  stopped.get_future().get();
}

}  // namespace
}  // namespace duckduckgoose::net::test
