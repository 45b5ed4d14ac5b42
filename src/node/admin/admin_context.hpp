#pragma once

#include <expected>
#include <vector>

#include "node/admin/pending_requests.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// The delay before retrying a request that the goose cannot perform yet.
inline constexpr Duration retry_interval = std::chrono::milliseconds{20};

/// The components and helpers shared by the handlers of administrative requests.
struct AdminContext {
  const Context& context;
  Engine& engine;
  Peers& peers;
  const NodeNamer& names;  ///< Maps node IDs to the addresses shown in responses.
  PendingRequests pending{context.loop};

  /// Calls `attempt`, which requests a change from the core. While `is_transient` is true for the
  /// outcome, retries every `retry_interval` up to the deadline `until`. `on_answer` receives the
  /// final response.
  void retry(const std::function<void(Engine::OnAnswer)>& attempt,
             const std::function<bool(Outcome)>& is_transient, Instant until,
             Engine::OnAnswer on_answer);
  /// Edits the configuration. The core refuses while another change is in progress, or until the
  /// voters have acknowledged a new goose. Both conditions are transient, so the edit is retried
  /// for `change_timeout`, calling `make_edit` for each attempt.
  void edit(const std::function<Edit()>& make_edit, Engine::OnAnswer on_answer);

  /// The response to an edit() that the core has refused. `what` is the error message's prefix,
  /// such as "n2 cannot be cordoned: ".
  [[nodiscard]] Result edit_refusal(const Answer& answer, const std::string& what) const;
  /// A clause that lists the unresponsive voters: "n2, n3 are not responding".
  [[nodiscard]] std::string describe_silent(const std::vector<NodeId>& silent) const;

  /// Resolves `word`, an ID or an address, to exactly one voter or connected node.
  [[nodiscard]] std::expected<NodeId, Result> find_node(const std::string& word) const;
  /// True if node `id` is a witness. None: this process has not seen that node.
  [[nodiscard]] std::optional<bool> is_witness(NodeId id) const;
  /// The voters that could be the goose: they are reachable, are allowed to lead, and are
  /// configured for everything (command, hooks, virtual IPs) that any other node runs as the goose.
  [[nodiscard]] std::vector<NodeId> eligible_voters() const;
};

/// The response to a change that the core has refused. `what` is the error message's prefix.
[[nodiscard]] Result core_refusal(Outcome outcome, const std::string& what);

}  // namespace duckduckgoose::node
