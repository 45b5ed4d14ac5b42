#pragma once

#include "node/status/status_view.hpp"
#include "os/usage.hpp"

namespace duckduckgoose::node {

/// Answers GET /metrics. docs/api.md lists the same metrics.
class MetricsPage {
 public:
  explicit MetricsPage(const StatusInputs& facts) : facts_{facts} {}

  [[nodiscard]] net::Response get(const net::Request& request);

 private:
  [[nodiscard]] net::Response render(wire::MetricsFormat format);

  /// How long `usage_` is cached. Any caller can ask for the metrics, and if thousands of files are
  /// open, it takes milliseconds to count them.
  static constexpr Duration usage_kept = std::chrono::seconds{1};

  const StatusInputs& facts_;
  os::Usage usage_;      ///< The processor time, memory and files that this process uses.
  Instant usage_until_;  ///< When `usage_` has to be measured again.
};

}  // namespace duckduckgoose::node
