#pragma once

#include "node/admin/handover.hpp"

namespace duckduckgoose::node {

/// Implements `duckduckgoose cordon` and `uncordon`. A cordoned node does not become the goose, and
/// its machine is not assigned any services.
///
/// A voter's cordon is stored in the configuration, which only the goose can change. That does not
/// work for an observer, which is not in the configuration, or for a witness, which never leads
/// anyway. Machines with such nodes can still run services, so these nodes store the cordon in
/// their data directories and announce it to their peers.
class Cordons {
 public:
  Cordons(AdminContext& node, Handover& handover) : node_{node}, handover_{handover} {}

  /// Handles POST /cordon and POST /uncordon on the goose.
  void set(const AdminRequest& request, OnResult on_result);
  /// Handles POST /cordon and POST /uncordon on an observer or a witness. The goose sends the
  /// request to make this node store its own cordon. Returns not_goose() if the request is about
  /// another node, or if this node is a voter other than a witness.
  [[nodiscard]] Result set_own_cordon(const AdminRequest& request);

  /// Copies this voter's cordon from the configuration to the data directory. If this node was
  /// cordoned while it was the goose, also asks the next goose to add the cordon to the
  /// configuration. Call this after each step of the core.
  void reconcile();

 private:
  void set_for_voter(NodeId id, bool is_cordoned, OnResult on_result);
  void request_cordon(NodeId id, bool is_cordoned, OnResult on_result);
  void cordon_self(OnResult on_result);
  void persist_cordon();
  void notify_next_goose();
  [[nodiscard]] std::string cordoned_text(NodeId id) const;

  AdminContext& node_;
  Engine& engine_ = node_.engine;
  const Context& context_ = node_.context;
  Handover& handover_;
  /// The term in which an operator cordoned this node while it was the goose. A goose of a later
  /// term has to write that cordon into the configuration. None: no such cordon is pending.
  std::optional<Term> cordon_term_;
  /// True while notify_next_goose() is awaiting a response, even if `cordon_term_` has been reset.
  bool is_call_pending_ = false;
};

}  // namespace duckduckgoose::node
