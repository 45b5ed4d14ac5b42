#pragma once

#include "node/admin/admin_context.hpp"

namespace duckduckgoose::node {

/// Makes another node the goose, at an operator's request to this goose.
class Handover {
 public:
  explicit Handover(AdminContext& node) : node_{node} {}

  /// POST /handover. Answers as soon as there is another goose.
  void hand_over(const AdminRequest& request, OnResult on_result);

  /// Asks the core to hand over to the node `to`, or to the best voter if `to` is none. The core
  /// refuses until the successor has acknowledged the present configuration, which takes some
  /// milliseconds after a change. So this function retries for a while.
  void drain(std::optional<NodeId> to, Engine::OnAnswer on_answer);

 private:
  using Because = std::optional<std::string>;  ///< The reason that the operator has given, if any.
  [[nodiscard]] std::optional<Result> why_unfit(NodeId successor) const;
  void begin_when_ready(NodeId to, const Because& because, OnResult on_result);
  void begin(std::optional<NodeId> to, const Because& because, OnResult on_result);
  void await_successor(std::optional<NodeId> to, Term term, OnResult on_result);
  [[nodiscard]] bool is_successor_behind(std::optional<NodeId> to) const;

  AdminContext& node_;
  Engine& engine_ = node_.engine;
};

}  // namespace duckduckgoose::node
