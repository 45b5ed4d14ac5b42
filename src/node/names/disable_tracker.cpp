#include "node/names/disable_tracker.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace duckduckgoose::node {

std::vector<std::string> DisableTracker::update(const Configuration& config) {
  std::vector<std::string> changed;
  if (std::exchange(stamp_, config.stamp) == config.stamp) return changed;
  const std::vector<std::string> before = std::exchange(disabled_, {});
  std::ranges::transform(config.disabled, std::back_inserter(disabled_), &DisabledName::name);
  std::ranges::set_symmetric_difference(before, disabled_, std::back_inserter(changed));
  for (const std::string& name : changed) {
    enabled_stamps_.erase(name);
    if (config.find_disabled(name) == nullptr) record_enabled(name, config.stamp);
  }
  return changed;
}

void DisableTracker::record_enabled(const std::string& name, ConfigVersion stamp) {
  enabled_stamps_[name] = stamp;
  if (enabled_stamps_.size() > enabled_max) {
    enabled_stamps_.erase(
        std::ranges::min_element(enabled_stamps_, {}, [](const auto& it) { return it.second; }));
  }
}

bool DisableTracker::was_enabled_after(const std::string& name, ConfigVersion stamp) const {
  const auto enabled = enabled_stamps_.find(name);
  return enabled != enabled_stamps_.end() && stamp < enabled->second;
}

}  // namespace duckduckgoose::node
