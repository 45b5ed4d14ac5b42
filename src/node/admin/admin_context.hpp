#pragma once

#include <expected>
#include <vector>

#include "node/admin/pending_requests.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"

namespace duckduckgoose::node {

/// The wait before the next attempt of a request that the goose cannot carry out just now.
inline constexpr Duration retry_interval = std::chrono::milliseconds{20};

/// The parts of the node that every kind of operator's request needs, and the helpers that several
/// kinds share.
struct AdminContext {
  const Context& context;
  Engine& engine;
  Peers& peers;
  const Names& names;  ///< Gives the address by which an answer names a node.
  PendingRequests pending{context.loop};

  /// Calls `attempt`, which asks the core for a change. If `is_transient` is true for the core's
  /// outcome, calls `attempt` again after `retry_interval`, but not after the deadline `until`.
  /// `on_answer` gets the last answer.
  void retry(const std::function<void(Engine::OnAnswer)>& attempt,
             const std::function<bool(Outcome)>& is_transient, Instant until,
             Engine::OnAnswer on_answer);
  /// Edits the configuration. The core refuses while another change is under way, or while the
  /// voters have not acknowledged a new goose yet. Both pass soon, so the edit is retried for
  /// `change_time`. `make_edit` is called anew for each attempt.
  void edit(const std::function<Edit()>& make_edit, Engine::OnAnswer on_answer);

  /// The response to the operator if the core has refused an edit(). `what` is the beginning of the
  /// error message, such as "n2 cannot be cordoned: ".
  [[nodiscard]] Result edit_refusal(const Answer& answer, const std::string& what) const;
  /// The end of a sentence that names the silent voters: "n2, n3 do not answer".
  [[nodiscard]] std::string silent_text(const std::vector<NodeId>& silent) const;

  /// The one voter or linked node that an operator means by `word`, an id or an address.
  [[nodiscard]] std::expected<NodeId, Result> find_node(const std::string& word) const;
  /// Whether the node is a witness. None: this node has not met that node since its own start.
  [[nodiscard]] std::optional<bool> is_witness(NodeId id) const;
  /// The voters that could be the goose: they answer, may lead, and are set up for all the work
  /// (command, hooks, virtual addresses) that any other node does as the goose.
  [[nodiscard]] std::vector<NodeId> able_voters() const;
};

/// The response to the operator if the core has refused a change. `what` is the beginning of the
/// error message.
[[nodiscard]] Result refusal_by_core(Outcome outcome, const std::string& what);

}  // namespace duckduckgoose::node
