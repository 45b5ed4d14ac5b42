#pragma once

#include <functional>
#include <utility>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "runner/repeat_filter.hpp"
#include "runner/settings.hpp"
#include "runner/state_changes.hpp"

namespace duckduckgoose::runner {

/// Calls a service's on-change hook with the changes that pass both filters.
class ChangeNotifier {
 public:
  /// The objects must outlive this one. `facts` returns the runner's current state.
  ChangeNotifier(net::Loop& loop, Log& log, const Settings& settings,
                 std::function<StateFacts()> facts)
      : loop_{loop}, log_{log}, settings_{settings}, facts_{std::move(facts)} {}

  /// Call this whenever the facts might have changed. Does nothing if there is no hook.
  void update();

 private:
  net::Loop& loop_;
  Log& log_;
  const Settings& settings_;
  std::function<StateFacts()> facts_;
  StateChangeFilter change_filter_;
  RepeatFilter repeat_filter_;
  net::Timer change_timer_;  ///< Calls update() for `change_filter_`.
  net::Timer repeat_timer_;  ///< Calls update() for `repeat_filter_`.
};

}  // namespace duckduckgoose::runner
