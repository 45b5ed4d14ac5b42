#pragma once

#include <optional>
#include <string>

#include "node/names/grant_briefing.hpp"
#include "node/names/local_services.hpp"
#include "node/names/name_granter.hpp"

namespace duckduckgoose::node {

/// Carries requests and responses about names between this machine's side (LocalServices) and the
/// goose's side (NameGranter), which is usually on another node.
///
/// See names/messages.hpp for how the parts fit together, and docs/protocol.md for rules N1 to N20.
/// In a cluster without names, this class sends nothing and sets no timers.
class NameExchange {
 public:
  NameExchange(const Context& context, Engine& engine, Peers& peers,
               LocalServices::Listener local_listener, NameGranter::Listener granter_listener);

  [[nodiscard]] LocalServices& local() { return local_; }
  [[nodiscard]] NameGranter& granter() { return granter_; }
  [[nodiscard]] GrantBriefing& briefing() { return briefing_; }
  [[nodiscard]] RunnerSync& sync() { return sync_; }

  void on_goose_change(const Leadership& leadership);
  /// Call this before and after the step for a message with a request. That step might give this
  /// goose its authority, and it must not grant anything before it has read the request (N19).
  void expect_request(bool is_expected) { is_request_expected_ = is_expected; }
  /// Call this after the core has processed a heartbeat.
  void on_heartbeat(const Incarnation& from, Term term, const wire::NamePayload& name_payload);
  /// Call this after each step of the core.
  void on_step();
  /// The request or response about names, if any, to piggyback on this heartbeat or
  /// acknowledgement. Call this just before the message is written.
  [[nodiscard]] wire::NamePayload piggyback_for(const Message& message);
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
  [[nodiscard]] bool is_active() const { return local_.is_active() || granter_.has_names(); }
  void update();
  void update_own_delays();
  bool ask_own_allocator(Instant now, Term term);
  [[nodiscard]] bool update_agent(Instant now, std::optional<Instant>& wake_at);
  [[nodiscard]] bool update_allocator(Instant now, std::optional<Instant>& wake_at);

  const Context& context_;
  Engine& engine_;
  Peers& peers_;
  RunnerSync sync_{context_, engine_, peers_, [this] { return local_.local_runners(); }};
  LocalServices local_;
  NameGranter granter_;
  GrantBriefing briefing_{context_, engine_, peers_};
  bool is_request_expected_ = false;
  NodeState last_state_;  ///< The state at the last update().
  /// The last goose that did not understand a request about names. It is not sent any more such
  /// frames.
  std::optional<Incarnation> nameless_goose_;
  net::Timer timer_;  ///< Calls update() at the agent's or the allocator's next deadline.
};

}  // namespace duckduckgoose::node
