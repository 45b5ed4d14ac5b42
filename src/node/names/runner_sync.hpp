#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"
#include "wire/runner_status.hpp"

namespace duckduckgoose::node {

/// The state of one service on one machine, and since when it holds.
struct DatedRunner {
  wire::RunnerStatus status{};  ///< The state. Its `state_ms` is 0, because `since` has that time.
  Instant since{};
  bool operator==(const DatedRunner&) const = default;

  /// Returns `status` with the `state_ms` of this moment.
  [[nodiscard]] wire::RunnerStatus at(Instant now) const;
};

/// Brings the states of all runners of the cluster to the goose, so that GET /names can show them.
/// A node sends a call only when a state has changed, or when it has a new goose or a new link to
/// it. So an idle cluster sends nothing. Only `disable` decides anything by these states.
class RunnerSync {
 public:
  /// The runners of one machine, by the names of their services.
  using OfMachine = std::map<std::string, DatedRunner>;
  /// The runners of one service, by the ids of their nodes.
  using OfService = std::map<NodeId, DatedRunner>;

  /// `read_own` returns the present runners of this machine.
  RunnerSync(const Context& context, const Engine& engine, Peers& peers,
             std::function<OfMachine()> read_own)
      : context_{context}, engine_{engine}, peers_{peers}, read_own_{std::move(read_own)} {}
  RunnerSync(const RunnerSync&) = delete;
  RunnerSync& operator=(const RunnerSync&) = delete;

  // ---- Each node.

  /// To be called when a runner of this machine may have changed.
  void changed();
  void goose_changed();
  /// To be called for each new link. If `who` is the goose, this node sends all its runners again,
  /// because the goose forgets them when a link ends.
  void linked(NodeId who);

  // ---- The goose.

  /// Takes in a call of another node. False: the call is not about runners.
  [[nodiscard]] bool take(NodeId from, const wire::Call& call);
  /// Forgets the runners of a node whose link has ended.
  void forget(NodeId who);
  /// All services that have runners, by their names. Meaningful only on the goose.
  [[nodiscard]] const std::map<std::string, OfService>& services() const { return services_; }

  /// How long a change waits before it is sent. A move has several changes in a row, and sending
  /// them must not delay the start of the command.
  static constexpr Duration delay = std::chrono::milliseconds{20};

 private:
  void start_over();
  void send();
  [[nodiscard]] wire::RunnerNews next_news();
  void apply(NodeId from, const wire::RunnerNews& news);

  const Context& context_;
  const Engine& engine_;
  Peers& peers_;
  std::function<OfMachine()> read_own_;
  std::map<std::string, OfService> services_;
  std::map<NodeId, std::size_t> counts_;  ///< How many entries of `services_` each node has.
  /// The runners of this machine as the goose was told them. None: the goose has to hear all again.
  std::optional<OfMachine> told_;
  bool had_runners_ = false;  ///< A runner of this machine has changed at some time.
  /// The call whose reply has not come yet. The next call waits, so that none can overtake another.
  std::optional<Peers::CallId> call_;
  net::Timer timer_;  ///< Calls send().
};

}  // namespace duckduckgoose::node
