#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "names/runner_lease.hpp"
#include "net/local.hpp"
#include "test_cluster.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::node::testing {

/// Simulates `duckduckgoose run --name NAME` on a node's machine, using the runner protocol
/// (docs/protocol.md, section 12). Its command exits as soon as it is told to stop.
class NameRunner {
 public:
  NameRunner(TestCluster& cluster, const std::string& node, const std::string& name,
             names::RunnerHello hello = {})
      : loop_{cluster.loop()},
        path_{net::runner_socket_paths(cluster[node].port(), "/" + node).front()},
        hello_{std::move(hello)} {
    hello_.name = name;
    connect();
  }
  NameRunner(const NameRunner&) = delete;
  NameRunner& operator=(const NameRunner&) = delete;

  void connect() {
    line_ = net::LocalConnection::connect(
        loop_, path_, {.on_line = [this](std::string_view text) { read(text); }, .on_end = [] {}});
    EXPECT_TRUE(line_) << "expected to connect to the runner socket " << path_;
    if (line_) line_->send(wire::encode_line(hello_));
  }
  /// Closes the connection, but keeps the turn for the next connect().
  void disconnect() {
    timer_.cancel();
    line_.reset();
  }

  [[nodiscard]] bool has_name() const {
    return runner_.until() && net::Loop::now() < *runner_.until();
  }
  [[nodiscard]] bool has_default_delay() const {
    return has_name() && runner_.delayed_until() == runner_.until();
  }
  [[nodiscard]] Duration time_left() const {
    return has_name() ? *runner_.until() - net::Loop::now() : Duration{0};
  }
  void report(const std::string& trouble) {
    line_->send(wire::encode_line(names::Report{trouble}));
  }
  void send(const names::Report& report) { line_->send(wire::encode_line(report)); }
  void send(const names::Problem& problem) { line_->send(wire::encode_line(problem)); }
  /// Reports that the command has exited and the runner no longer wants the name.
  void end() {
    runner_.set_state(names::ClaimState::over);
    request();
  }
  /// Reports that nothing is left of an earlier run, and requests the name.
  void wait() {
    runner_.set_state(names::ClaimState::waits);
    request();
  }
  /// While `is_clinging` is true, the command ignores requests to stop.
  void clings(bool is_clinging) {
    clings_ = is_clinging;
    obey();
  }

 private:
  void read(std::string_view text) {
    const auto said = wire::decode_node_message(text);
    ASSERT_TRUE(said) << said.error().reason;
    if (const auto* const told = std::get_if<names::RunnerResponse>(&*said)) {
      runner_.on_response(*told);
      return obey();
    }
    request();
  }
  void obey() {
    if (runner_.until() && runner_.must_end() && !clings_) {
      runner_.set_state(names::ClaimState::waits);
      return request();
    }
    timer_.cancel();
    if (const auto at = runner_.request_at()) timer_ = loop_.timer_at(*at, [this] { request(); });
  }
  void request() { line_->send(wire::encode_line(runner_.request(net::Loop::now()))); }

  net::Loop& loop_;
  std::string path_;
  names::RunnerHello hello_;
  names::RunnerLease runner_;
  std::unique_ptr<net::LocalConnection> line_;
  net::Timer timer_;
  bool clings_ = false;
};

}  // namespace duckduckgoose::node::testing
