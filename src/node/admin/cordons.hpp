#pragma once

#include "node/admin/handover.hpp"

namespace duckduckgoose::node {

/// Cordons nodes, so that they are not the goose and their machines get no names, and ends cordons.
///
/// The configuration says which voters may lead, and only the goose can change it. It says nothing
/// about a node without a vote, and a witness never leads. But their machines may have names. So
/// these nodes note a cordon in their data directories, and announce it in their hellos.
class Cordons {
 public:
  Cordons(AdminContext& node, Handover& handover) : node_{node}, handover_{handover} {}

  /// POST /cordon and POST /uncordon, at the goose.
  void set(const AdminRequest& request, OnResult on_result);
  /// POST /cordon and POST /uncordon, at a duck: the goose asks this observer or witness to note
  /// its own cordon. Returns not_goose() if the request is about another node, or about a voter.
  [[nodiscard]] Result note_own(const AdminRequest& request);

  /// To be called after each step of the core. Copies the cordon of this voter from the
  /// configuration to the data directory, and passes the cordon of a former goose on.
  void reconcile();

 private:
  void set_for_voter(NodeId id, bool is_cordoned, OnResult on_result);
  void ask_to_note(NodeId id, bool is_cordoned, OnResult on_result);
  void cordon_myself(OnResult on_result);
  void copy_to_directory();
  void ask_next_goose();
  [[nodiscard]] std::string cordoned_text(NodeId id) const;

  AdminContext& node_;
  Engine& engine_ = node_.engine;
  const Context& context_ = node_.context;
  Handover& handover_;
  /// The term in which an operator cordoned this node while it was the goose. A goose of a later
  /// term has to write that cordon into the configuration. None: no such cordon is pending.
  std::optional<Term> cordoned_in_;
  /// True while ask_next_goose() waits for a response. That may still be so after `cordoned_in_`
  /// was reset.
  bool is_call_open_ = false;
};

}  // namespace duckduckgoose::node
