#pragma once

#include <memory>

#include "node/admin/admin_context.hpp"
#include "node/names/name_exchange.hpp"

namespace duckduckgoose::node {

/// Changes the promise and the limits of the cluster, at an operator's request to the goose.
class SettingsChanges {
 public:
  SettingsChanges(AdminContext& node, NameExchange& names) : node_{node}, name_exchange_{names} {}

  void set(const AdminRequest& request, OnResult on_result);  ///< POST /settings.

 private:
  struct NewSettings;
  void set_in_steps(const std::shared_ptr<NewSettings>& wanted);

  AdminContext& node_;
  NameExchange& name_exchange_;
  /// The number of requests so far that set the promise. The promise may have to change in several
  /// steps, and only the newest request may take further steps.
  std::uint64_t promises_set_ = 0;
};

}  // namespace duckduckgoose::node
