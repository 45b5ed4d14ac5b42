#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/names/expected_services.hpp"
#include "node/peers/peers.hpp"
#include "wire/runner_status.hpp"

namespace duckduckgoose::node {

/// A service's state on one machine, and when it entered that state.
struct TimedStatus {
  wire::RunnerStatus status{};  ///< Its `state_ms` is 0, because `since` replaces it.
  Instant since{};
  bool operator==(const TimedStatus&) const = default;

  /// Returns `status` with `state_ms` computed for `now`.
  [[nodiscard]] wire::RunnerStatus at(Instant now) const;
};

/// Reports every runner's state to the goose, so that GET /names can show it. A node sends a call
/// only when a state changes or when it has a new goose or a new link to it, so an idle cluster
/// sends nothing. No decision depends on these states, except those of `disable`.
class RunnerSync {
 public:
  /// One machine's runners, by service name.
  using MachineRunners = std::map<std::string, TimedStatus>;
  /// One service's runners, by node ID.
  using ServiceRunners = std::map<NodeId, TimedStatus>;

  /// `read_local` returns this machine's current runners.
  RunnerSync(const Context& context, const Engine& engine, Peers& peers,
             std::function<MachineRunners()> read_local)
      : context_{context}, engine_{engine}, peers_{peers}, read_local_{std::move(read_local)} {}
  RunnerSync(const RunnerSync&) = delete;
  RunnerSync& operator=(const RunnerSync&) = delete;

  // ---- Each node.

  /// Call this when a local runner might have changed.
  void on_change();
  void on_goose_change();
  /// Call this for each new link. If `who` is the goose, this node resends all its runners, because
  /// the goose forgets them when a link closes.
  void on_link_up(NodeId who);

  // ---- The goose.

  /// Handles a call from another node. False: the call is not about runners.
  [[nodiscard]] bool handle_call(NodeId from, const wire::Call& call);
  /// Forgets the runners of a node that has disconnected.
  void forget(NodeId who);
  /// All services that have runners, by name. Meaningful only on the goose.
  [[nodiscard]] const std::map<std::string, ServiceRunners>& services() const { return services_; }

  [[nodiscard]] ExpectedServices& expected() { return expected_; }
  [[nodiscard]] const ExpectedServices& expected() const { return expected_; }

  /// How long changes are batched. A move causes several changes in quick succession, and sending
  /// them must not delay the command's start.
  static constexpr Duration delay = std::chrono::milliseconds{20};

 private:
  void start_over();
  void send();
  [[nodiscard]] wire::RunnerUpdate next_update();
  void apply(NodeId from, const wire::RunnerUpdate& update);
  [[nodiscard]] ExpectedServices::Listed listed() const;

  const Context& context_;
  const Engine& engine_;
  Peers& peers_;
  std::function<MachineRunners()> read_local_;
  std::map<std::string, ServiceRunners> services_;
  std::map<NodeId, std::size_t> counts_;  ///< How many entries of `services_` each node has.
  /// The local runners as last reported to the goose. None: everything must be resent.
  std::optional<MachineRunners> reported_;
  bool had_runners_ = false;  ///< on_change() has been called at least once.
  /// The outstanding call. The next one waits for its reply, so that calls cannot be reordered.
  std::optional<Peers::CallId> call_;
  net::Timer timer_;  ///< Calls send().
  ExpectedServices expected_{context_, engine_, peers_, [this] { return listed(); }};
};

}  // namespace duckduckgoose::node
