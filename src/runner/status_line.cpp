#include "runner/status_line.hpp"

#include <utility>

namespace duckduckgoose::runner {

void StatusLine::show(const std::string& sentence, const std::string& detail) {
  if (is_closed_) return;
  const std::string whole = sentence + detail;
  if (std::exchange(shown_, whole) != whole) keeper_.send_status(whole);
  if (std::exchange(logged_, sentence) == sentence) return;
  if (lease_source_.trouble().empty()) {
    warn_at_.reset();
    timer_.cancel();
    if (!lease_source_.standing().vip_refusal.empty()) return log_.warn("address", sentence);
    return log_.info("name", sentence);
  }
  if (!warn_at_) {
    const bool is_patient = !has_store_;  // Store problems are never routine.
    warn_at_ = net::Loop::now() + (is_patient ? warning_delay : Duration{0});
    if (is_patient) timer_ = loop_.timer_at(*warn_at_, [this] { log_trouble(); });
  }
  log_trouble();
}

/// The lines are throttled, because a node that cannot start might connect and disconnect many
/// times a second.
void StatusLine::log_trouble() {
  if (is_closed_) return;
  const Instant now = net::Loop::now();
  const bool warns = now >= warn_at_;
  log_.repeat(warns ? LogLevel::warn : LogLevel::info, "name", warns ? "no node" : "no node yet",
              logged_, now);
}

}  // namespace duckduckgoose::runner
