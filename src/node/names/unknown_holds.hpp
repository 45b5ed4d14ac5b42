#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::node {

/// Notices an application that keeps asking for holds on a name that has no runner on this machine.
/// If that name is misspelt on every machine, nobody works, although the real service is running.
class UnknownHolds {
 public:
  /// Records a request. Anyone who is allowed to hold can make up names, so their number is
  /// limited.
  void record(Instant now, const std::string& name) {
    std::erase_if(series_, [now](const auto& it) { return now >= it.second.last + pause_max; });
    if (series_.size() >= names_max && !series_.contains(name)) return;
    series_.try_emplace(name, Series{.first = now}).first->second.last = now;
  }

  /// The names that have been asked for during `series_min`, and still are.
  [[nodiscard]] std::vector<std::string> persistent(Instant now) const {
    std::vector<std::string> names;
    for (const auto& [name, it] : series_) {
      if (it.last >= it.first + series_min && now < it.last + pause_max) names.push_back(name);
    }
    return names;
  }

  static constexpr Duration series_min = std::chrono::seconds{30};
  static constexpr Duration pause_max = std::chrono::seconds{15};
  static constexpr std::size_t names_max = 64;

 private:
  struct Series {
    Instant first{};
    Instant last{};
  };
  std::map<std::string, Series> series_;
};

}  // namespace duckduckgoose::node
