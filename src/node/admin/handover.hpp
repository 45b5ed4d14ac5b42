#pragma once

#include "node/admin/admin_context.hpp"

namespace duckduckgoose::node {

/// Hands leadership over to another node at an operator's request.
class Handover {
 public:
  explicit Handover(AdminContext& node) : node_{node} {}

  /// POST /handover. Responds as soon as there is a new goose.
  void hand_over(const AdminRequest& request, OnResult on_result);

  /// Asks the core to hand over to `to`, or to the best voter if `to` is none. The core refuses
  /// until the successor has acknowledged the current configuration, which takes a few milliseconds
  /// after a change, so this function retries for a while.
  void drain(std::optional<NodeId> to, Engine::OnAnswer on_answer);

 private:
  using Reason = std::optional<std::string>;  ///< The operator's reason, if any.
  [[nodiscard]] std::optional<Result> why_ineligible(NodeId successor) const;
  void begin_when_ready(NodeId to, const Reason& reason, OnResult on_result);
  void begin(std::optional<NodeId> to, const Reason& reason, OnResult on_result);
  void await_successor(std::optional<NodeId> to, Term term, OnResult on_result);
  [[nodiscard]] bool is_successor_behind(std::optional<NodeId> to) const;

  AdminContext& node_;
  Engine& engine_ = node_.engine;
};

}  // namespace duckduckgoose::node
