#pragma once

#include <functional>
#include <future>
#include <thread>
#include <utility>

#include "credentials.hpp"
#include "net/server.hpp"

namespace duckduckgoose::net::test {

inline Server listen_on_free_port(Loop& loop, ServerOptions options) {
  options.port = 0;
  auto server = Server::listen(loop, std::move(options));
  if (!server) throw std::runtime_error{server.error().text};
  return std::move(*server);
}

/// A server on a free loopback port. It runs in its own thread until it is destroyed.
class RunningServer {
 public:
  explicit RunningServer(
      Handler handler, ServerOptions options = {},
      std::function<void(Link)> on_link = [](const Link&) {})
      : server_{listen_on_free_port(loop_, std::move(options))}, port_{server_.port()} {
    server_.set_credentials(usual_credentials());
    server_.serve(std::move(handler), std::move(on_link));
    thread_ = std::thread{[this] { loop_.run(); }};
  }

  ~RunningServer() {
    loop_.stop();
    thread_.join();
  }

  RunningServer(const RunningServer&) = delete;
  RunningServer& operator=(const RunningServer&) = delete;

  [[nodiscard]] std::uint16_t port() const { return port_; }

  /// Calls `f(server)` in the server's thread and waits for the result.
  template <class F>
  auto in_loop(F f) {
    std::packaged_task<std::invoke_result_t<F, Server&>()> task{
        [this, f = std::move(f)]() mutable { return f(server_); }};
    auto result = task.get_future();
    loop_.post(std::move(task));
    return result.get();
  }

  [[nodiscard]] Loop& loop() { return loop_; }

 private:
  Loop loop_;
  Server server_;
  std::uint16_t port_;
  std::thread thread_;
};

/// Responds to each request immediately, with the request target as the body.
inline void echo(const Request& request, Responder responder) {
  responder.answer({.body = request.target});
}

}  // namespace duckduckgoose::net::test
