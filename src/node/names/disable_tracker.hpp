#pragma once

#include <map>
#include <string>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose::node {

/// Tracks the list of disabled services across configurations.
class DisableTracker {
 public:
  /// Returns the services that have been disabled or enabled since the previous call.
  [[nodiscard]] std::vector<std::string> update(const Configuration& config);

  /// Records an `enable`, even if the service was already enabled.
  void record_enabled(const std::string& name, ConfigVersion stamp);

  /// True if this process has seen `name` enabled in a configuration that is newer than `stamp`.
  [[nodiscard]] bool was_enabled_after(const std::string& name, ConfigVersion stamp) const;

 private:
  static constexpr std::size_t enabled_max = 256;

  ConfigVersion stamp_;
  std::vector<std::string> disabled_;  ///< Sorted, as in configuration `stamp_`.
  /// The first configuration in which each service was no longer disabled.
  std::map<std::string, ConfigVersion> enabled_stamps_;
};

}  // namespace duckduckgoose::node
