#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "names/runner_protocol.hpp"
#include "node/engine/engine.hpp"
#include "node/history/history.hpp"

namespace duckduckgoose::node {

/// Records the turns that have lapsed on this machine in the history, for `status --all` and the
/// metrics. A runner reports a lapse, but only the node can tell how long the disturbance lasted.
class LapseLog {
 public:
  LapseLog(History& history, const Engine& engine) : history_{history}, engine_{engine} {}

  void on_request(const std::string& name, const names::RunnerRequest& request);
  void on_response(const names::RenewResponse& response);

  /// The lapses of the last day, oldest first.
  [[nodiscard]] std::vector<wire::Lapse> recent() const;
  /// How often the service has lapsed here since this node started.
  [[nodiscard]] std::uint64_t count_of(const std::string& name) const;

 private:
  /// A period in which no goose responded to this node.
  struct Gap {
    Duration length{0};
    Instant ended_at{};
  };
  /// The latest lapse of one service.
  struct LastLapse {
    Token token{};
    Instant at{};
    std::uint64_t count = 0;
  };
  void explain(wire::Lapse& lapse) const;

  History& history_;
  const Engine& engine_;
  std::map<std::string, LastLapse> last_lapses_;
  std::optional<Instant> last_response_at_;
  std::optional<Gap> last_gap_;
};

}  // namespace duckduckgoose::node
