#pragma once

#include <memory>

#include "node/admin/admin_context.hpp"
#include "node/names/name_granter.hpp"

namespace duckduckgoose::node {

/// Changes the cluster's promise and limits at an operator's request. Runs on the goose.
class SettingsChanges {
 public:
  SettingsChanges(AdminContext& node, NameGranter& names) : node_{node}, granter_{names} {}

  void set(const AdminRequest& request, OnResult on_result);  ///< POST /settings.

 private:
  struct NewSettings;
  void set_in_steps(const std::shared_ptr<NewSettings>& wanted);

  AdminContext& node_;
  NameGranter& granter_;
  /// Counts the requests that have set the promise. A change can take several steps, and only the
  /// latest request is allowed to continue.
  std::uint64_t promise_requests_ = 0;
};

}  // namespace duckduckgoose::node
