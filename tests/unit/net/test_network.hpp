#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <list>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "credentials.hpp"
#include "net/dialer.hpp"
#include "net/server.hpp"
#include "running_server.hpp"

namespace duckduckgoose::net::test {

/// One end of a link, and what it has received.
struct LinkSide {
  Link link;
  std::vector<std::string> frames{};
  std::optional<LinkEnd> end{};
  std::string why{};
};

/// A server and its clients on one loop, in the test's own thread.
class TestNetwork {
 public:
  explicit TestNetwork(ServerOptions options = {})
      : server_{listen_on_free_port(loop, std::move(options))} {
    server_.set_credentials(usual_credentials());
    server_.serve(echo, [this](Link link) {
      accepted.push_back({.link = std::move(link)});
      if (starts_accepted) start(accepted.back());
      changed();
    });
  }

  /// Runs the loop until `holds()` is true, checking it after each event. Returns false if that
  /// takes more than a minute.
  bool until(std::function<bool()> holds) {
    if (holds()) return true;
    bool too_late = false;
    holds_ = std::move(holds);
    const TimerId limit = loop.wake_at(Loop::now() + std::chrono::minutes{1}, [&] {
      too_late = true;
      loop.stop();
    });
    loop.run();
    loop.cancel(limit);
    holds_ = nullptr;
    return !too_late;
  }

  /// Call this after each event.
  void changed() {
    if (holds_ && holds_()) loop.stop();
  }

  void start(LinkSide& side) {
    side.link.start(
        [this, &side](std::string_view frame) {
          side.frames.emplace_back(frame);
          changed();
        },
        [this, &side](LinkEnd end, std::string_view why) {
          if (side.end) throw std::logic_error{"expected only one end callback per link"};
          side.end = end;
          side.why = why;
          changed();
        });
  }

  /// Dials, and waits for the result.
  std::expected<LinkSide*, DialError> dial(const std::string& address, DialOptions options = {}) {
    if (!options.credentials) options.credentials = usual_credentials();
    std::optional<std::expected<Link, DialError>> result;
    const DialAttempt attempt{loop, address, std::move(options),
                              [&](std::expected<Link, DialError> outcome) {
                                result = std::move(outcome);
                                changed();
                              }};
    if (!until([&] { return result.has_value(); }))
      throw std::runtime_error{"expected the dial to finish within 60 s"};
    if (!*result) return std::unexpected{result->error()};
    dialled.push_back({.link = std::move(**result)});
    start(dialled.back());
    return &dialled.back();
  }

  /// Both ends of a new link, the dialled one first.
  std::pair<LinkSide*, LinkSide*> link(DialOptions options = {}) {
    const std::size_t before = accepted.size();
    const auto side = dial(address(), std::move(options));
    if (!side) throw std::runtime_error{side.error().text()};
    if (!until([&] { return accepted.size() > before; })) {
      throw std::runtime_error{"expected the server to accept the link within 60 s"};
    }
    return {*side, &accepted.back()};
  }

  [[nodiscard]] std::string address() const {
    return "localhost:" + std::to_string(server_.port());
  }
  [[nodiscard]] Server& server() { return server_; }

  Loop loop;
  std::list<LinkSide> accepted;
  std::list<LinkSide> dialled;
  bool starts_accepted = true;

 private:
  Server server_;
  std::function<bool()> holds_;
};

}  // namespace duckduckgoose::net::test
