#include "runner/change_notifier.hpp"

#include <string>
#include <vector>

namespace duckduckgoose::runner {

void ChangeNotifier::update() {
  if (!settings_.on_change) return;
  const Instant now = net::Loop::now();
  const StateFacts current = facts_();
  const std::vector<StateChange> changes = change_filter_.step(now, current);
  for (const auto& [state, cause] : repeat_filter_.step(now, current, changes)) {
    if (settings_.on_change({"DUCK_NAME=" + settings_.name,
                             "DUCK_STATE=" + std::string{enum_name(state)}, "DUCK_CAUSE=" + cause}))
      continue;
    log_.repeat(
        LogLevel::warn, "hook", "on-change hook",
        "cannot run the on-change hook: its helper process has exited; restart this runner");
  }
  if (const auto at = change_filter_.wake_at())
    change_timer_ = loop_.timer_at(*at, [this] { update(); });
  if (const auto at = repeat_filter_.wake_at())
    repeat_timer_ = loop_.timer_at(*at, [this] { update(); });
}

}  // namespace duckduckgoose::runner
