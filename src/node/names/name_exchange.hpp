#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "names/grant_history.hpp"
#include "names/name_agent.hpp"
#include "names/name_allocator.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/names/disable_tracker.hpp"
#include "node/names/lapse_log.hpp"
#include "node/names/member_addresses.hpp"
#include "node/names/name_log.hpp"
#include "node/names/runner_server.hpp"
#include "node/names/runner_sync.hpp"
#include "node/names/runner_units.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// True if a grant with this much time left shows that the holder's node has stopped renewing it.
[[nodiscard]] bool is_silent(Duration left, Duration promise);

/// Explains that `users`, such as "jobs", require a shorter election timeout. None: they do not.
[[nodiscard]] std::optional<std::string> why_promise_is_too_long(std::string_view users,
                                                                 Duration promise);

/// Relays requests and responses about names between the local runners and the goose. While this
/// node is the goose, it also grants the names.
///
/// See names/messages.hpp for how the parts fit together, and docs/protocol.md for rules N1 to N17.
/// In a cluster without names, this class sends nothing and sets no timers.
class NameExchange {
 public:
  /// Callbacks into the components that report on names.
  struct Listener {
    /// Called on the goose when a machine acquires or releases a name.
    std::function<void()> on_holder_change;
    /// Looks up a name's holder on behalf of a waiting runner. `on_found` receives a response in
    /// which only `goose` (the holder's address) and `why` (a sentence) are set.
    std::function<void(const std::string& name,
                       std::function<void(names::RunnerResponse)> on_found)>
        find;
    /// See NameFinder::find_conflict().
    std::function<void(wire::RunnerStatus runner, std::function<void(std::string)> on_found)>
        find_conflict;
    std::function<bool(const std::string& name)> has_job_record;
    /// See JobRelay.
    std::function<void(jobs::JobRequest, std::function<void(const jobs::JobResponse&)>)> on_job;
    std::function<void(const std::string& name)> on_job_exit;
  };
  NameExchange(const Context& context, Engine& engine, Peers& peers, Listener listener);
  NameExchange(const NameExchange&) = delete;
  NameExchange& operator=(const NameExchange&) = delete;

  // ---- Operators and scripts.

  /// This goose's view of all services in the cluster. None: this node is not the goose.
  [[nodiscard]] std::optional<std::vector<names::NameAllocator::View>> view(Instant now) const;
  /// Tracks this machine's names.
  [[nodiscard]] const names::NameAgent& agent() const { return agent_; }
  /// The last report from the local runner for `name`. Empty: there is no runner.
  [[nodiscard]] names::Report report_for(const std::string& name) const;
  /// The state of a service on this machine. None: the machine neither has a runner for the service
  /// nor should have one.
  [[nodiscard]] std::optional<TimedStatus> local_runner(const std::string& name) const;
  /// The result of local_runner() for all services.
  [[nodiscard]] RunnerSync::MachineRunners local_runners() const;
  /// How many times the service has started failing here since its runner connected.
  [[nodiscard]] std::uint64_t failures_of(const std::string& name) const {
    return is_attached(name) ? runners_.failures_of(agent_.entries().at(name).runners.front().id)
                             : 0;
  }
  [[nodiscard]] RunnerUnits& units() { return units_; }
  [[nodiscard]] MemberAddresses& member_addresses() { return member_addresses_; }
  [[nodiscard]] RunnerSync& sync() { return sync_; }
  [[nodiscard]] DisableTracker& disables() { return disables_; }
  [[nodiscard]] const LapseLog& lapses() const { return lapses_; }
  /// Grants a hold on a name: until the returned time, this machine keeps it and no other machine
  /// can acquire it. None: this machine does not hold the name.
  [[nodiscard]] std::optional<Instant> hold(const std::string& name, Duration wanted);
  /// Moves a name to the machine of node `successor`, or by default to the best spare. None: this
  /// node is not the goose.
  [[nodiscard]] std::optional<names::NameAllocator::MoveResult> move(
      const std::string& name, std::optional<NodeId> successor);
  /// True if this node is the goose, and knows that the disabled service `name` has stopped.
  [[nodiscard]] bool has_stopped(const std::string& name, Instant now) const;
  /// See NameAllocator::last_holder_of().
  [[nodiscard]] std::optional<NodeId> last_holder_of(const std::string& name) const {
    return allocator_ ? allocator_->last_holder_of(name) : std::nullopt;
  }
  /// A node that has told this goose that its on-duck hook for `name` is failing, if there is one.
  [[nodiscard]] std::optional<NodeId> find_failed_stop(const std::string& name) const;
  /// True if this local runner has a problem that needs an operator's attention. While a service is
  /// disabled, only a failed stop qualifies.
  [[nodiscard]] bool needs_attention(const wire::RunnerStatus& runner) const;
  /// The next value that the configured promise can take on the way to `wanted`. Names can force it
  /// to change in steps (docs/protocol.md, rule N8). None: no step is allowed yet, so retry
  /// shortly. If the change fails, the caller must call this again with the current promise.
  [[nodiscard]] std::optional<Duration> next_promise(Duration wanted);
  /// True if this node is the goose and some node has requested a name during its tenure.
  [[nodiscard]] bool has_names() const { return allocator_ && allocator_->has_names(); }

  // ---- Scheduled jobs, which hold names like services but are not shown as services.

  [[nodiscard]] bool is_local_job(const std::string& name) const { return jobs_.contains(name); }
  /// The next three functions are meaningful only on the goose.
  [[nodiscard]] bool is_job(const std::string& name) const {
    return !is_service(name) && listener_.has_job_record(name);
  }
  [[nodiscard]] bool is_service(const std::string& name) const {
    return sync_.services().contains(name) || is_disabled(name);
  }
  [[nodiscard]] jobs::JobLease lease_on_job(const std::string& name) const;

  // ---- The rest of the node.

  void on_joined();
  /// See PeersOwner::on_peer_hosts().
  void on_peer_hosts(NodeId who, const std::vector<std::string>& hosts);
  /// Call this when the node stops being the goose.
  void on_withdraw() { allocator_.reset(); }
  void on_goose_change(const Leadership& leadership);
  /// Call this after each step of the core.
  void on_step();

  /// The request or response about names, if any, to piggyback on this heartbeat or
  /// acknowledgement. Call this just before the message is written.
  [[nodiscard]] wire::NamePayload piggyback_for(const Message& message);
  /// Call this before the core receives `message`, which might be the vote that elects this node.
  void before_step(const Message& message, const wire::NamePayload& name_payload);
  /// Call this after the core has processed a heartbeat.
  void after_heartbeat(const Incarnation& from, Term term, Round round, ConfigVersion stamp,
                       bool cautious);
  /// Handles a request or response about names from another node.
  void on_names(const Incarnation& from, const wire::NamePayload& name_payload,
                names::Transport transport);
  /// Call this when node `who` has responded that it does not support this frame type.
  void on_unsupported(NodeId who, const std::string& type);

 private:
  /// The parts of the node's state that names depend on.
  struct NodeState {
    std::optional<Incarnation> goose{};
    bool is_linked = false;  ///< This node has a link to the goose.
    Term term{};
    ConfigVersion config{};
    /// The configuration version under which this node can grant names. None: it cannot grant any.
    std::optional<std::uint64_t> authority{};
    bool is_cordoned = false;
    bool operator==(const NodeState&) const = default;
  };
  [[nodiscard]] NodeState node_state() const;
  [[nodiscard]] bool is_attached(const std::string& name) const;
  [[nodiscard]] bool is_disabled(const std::string& name) const {
    return engine_.config().find_disabled(name) != nullptr;
  }
  [[nodiscard]] bool lacks_grant_limit(NodeId peer) const;
  [[nodiscard]] wire::NamePayload heartbeat_payload(NodeId to, Instant now);
  [[nodiscard]] wire::NamePayload vote_payload(Instant now);
  [[nodiscard]] static bool is_vote(const Message& message);
  [[nodiscard]] names::EarlierGrants earlier_grants(const Cause& election, Instant now) const;
  [[nodiscard]] names::RunnerNotice notice_for(const std::string& name,
                                               const names::NameAgent::Entry& entry) const;
  void update();
  void update_soon();
  [[nodiscard]] bool is_active() const { return serves_runners_ || has_names(); }
  [[nodiscard]] bool update_agent(Instant now, std::optional<Instant>& wake_at);
  [[nodiscard]] bool update_allocator(Instant now, std::optional<Instant>& wake_at);
  void renew_version();
  void expedite_authority();
  [[nodiscard]] std::optional<std::string> attach(names::RunnerId who,
                                                  const names::RunnerHello& hello);
  [[nodiscard]] names::HoldResponse hold_for_job(const names::HoldRequest& request);
  void check_for_conflict(names::RunnerId runner);
  void on_request(names::RunnerId runner, names::RunnerRequest request);

  const Context& context_;
  Engine& engine_;
  Peers& peers_;
  Listener listener_;
  names::NameAgent agent_;
  names::GrantHistory grant_history_;
  /// NamePayload::turns from each voter's last vote for this node.
  std::map<NodeId, std::optional<std::vector<names::OtherTurn>>> voter_turns_;
  std::optional<names::NameAllocator> allocator_;  ///< Assigns the names. Set only on the goose.
  std::optional<Tenure> tenure_;  ///< The tenure for which `allocator_` was created.
  RunnerServer runners_;
  RunnerSync sync_;
  RunnerUnits units_;
  NameLog name_log_;
  DisableTracker disables_;
  LapseLog lapses_{context_.history, engine_};
  MemberAddresses member_addresses_{engine_, peers_};
  std::set<std::string> jobs_;      ///< The agent's names that belong to jobs.
  NodeState last_state_;            ///< The state at the last update().
  std::uint64_t changes_seen_ = 0;  ///< The allocator's change count at the last update().
  /// True while runners are attached, or while the goose might still need to be told that they have
  /// disconnected.
  bool serves_runners_ = false;
  /// The last goose that did not understand a request about names because it runs an older version.
  /// It is not sent any more such frames.
  std::optional<Incarnation> outdated_goose_;
  /// True while the core is being asked for a new configuration version, from which the goose
  /// derives new tokens for names.
  bool is_renewing_ = false;
  net::Timer update_timer_;  ///< Calls update() for update_soon().
  /// Requests a new configuration version from the core. See `is_renewing_`.
  net::Timer renewal_timer_;
  net::Timer expedite_timer_;  ///< Set once per tenure, by expedite_authority().
  net::Timer timer_;           ///< Calls update() at the agent's or the allocator's next deadline.
};

}  // namespace duckduckgoose::node
