#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "fake/world.hpp"
#include "net/server.hpp"

namespace duckduckgoose::node::testing {

/// Accepts links on a free loopback port. On error, fails the test and returns nullopt.
inline std::optional<net::Server> serve_links(net::Loop& loop,
                                              std::function<void(net::Link)> on_link) {
  net::ServerOptions options;
  options.port = 0;
  auto listening = net::Server::listen(loop, options);
  EXPECT_TRUE(listening) << listening.error().text;
  if (!listening) return std::nullopt;
  listening->serve([](const net::Request&, const net::Responder&) {}, std::move(on_link));
  return std::move(*listening);
}

/// One process on a fake machine, for link tests that do not need a full node.
class OneMachine : public ::testing::Test {
 protected:
  OneMachine() { world.add_machine("10.0.0.1"); }

  /// Advances time until `holds` is true. Returns false if that takes more than 50 s.
  bool until(const auto& holds) {
    const Instant end = world.now() + std::chrono::seconds{50};
    while (!holds()) {
      if (world.now() >= end || !world.run_once()) return false;
    }
    return true;
  }

  fake::World world{1};
  net::Loop loop;
};

}  // namespace duckduckgoose::node::testing
