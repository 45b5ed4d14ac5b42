#pragma once

#include "node/status/status_view.hpp"
#include "os/usage.hpp"

namespace duckduckgoose::node {

/// Serves GET /metrics. The metrics are documented in docs/api.md.
class MetricsPage {
 public:
  MetricsPage(const StatusInputs& inputs, LocalServices& local) : inputs_{inputs}, local_{local} {}

  [[nodiscard]] net::Response get(const net::Request& request);

 private:
  [[nodiscard]] net::Response render(wire::MetricsFormat format);

  /// How long `usage_` is cached. Anyone can request the metrics, and counting thousands of open
  /// files takes milliseconds.
  static constexpr Duration usage_ttl = std::chrono::seconds{1};

  const StatusInputs& inputs_;
  LocalServices& local_;
  os::Usage usage_;      ///< This process's CPU time, memory and open files.
  Instant usage_until_;  ///< When `usage_` expires.
};

}  // namespace duckduckgoose::node
