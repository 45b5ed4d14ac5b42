#include "runner/start_socket.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>

namespace duckduckgoose::runner {

namespace {

constexpr auto answer_words = std::to_array<std::string_view>({"yes", "no", "disabled"});

StartResponse answer_in(std::string_view line) {
  const auto* const word = std::ranges::find(answer_words, line);
  return word == answer_words.end() ? StartResponse::no
                                    : StartResponse(word - answer_words.begin());
}

}  // namespace

std::string StartSocket::listen() {
  auto server = net::LocalServer::listen(loop_, path_, [this](auto connection) {
    if (!connection) return static_cast<void>(listen());  // the socket was deleted
    connection->listen({.on_line = [](std::string_view) {}, .on_end = [] {}});
    connection->send(std::string{answer_words.at(std::to_underlying(on_request_()))} + "\n");
  });
  if (!server) return server.error();
  server_ = *std::move(server);
  return {};
}

std::optional<StartResponse> request_start(const std::string& path) {
  net::Loop loop;
  StartResponse may_start = StartResponse::no;
  const auto connection = net::LocalConnection::connect(
      loop, path,
      {.on_line = [&](std::string_view answer) { may_start = answer_in(answer); },
       .on_end = [&] { loop.stop(); }});
  if (!connection || connection->peer_uid() != geteuid()) return std::nullopt;
  const net::Timer timeout =
      loop.timer_at(net::Loop::now() + std::chrono::seconds{5}, [&] { loop.stop(); });
  loop.run();
  return may_start;
}

}  // namespace duckduckgoose::runner
