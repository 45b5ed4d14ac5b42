#include "runner/repeat_filter.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::runner {

std::vector<StateChange> RepeatFilter::step(Instant now, const StateFacts& facts,
                                            const std::vector<StateChange>& changes) {
  using enum HookState;
  const auto settle_if_due = [&] {
    if (!wake_at_ || now < *wake_at_) return;
    if (reported_ != current_.state) report(current_);
    const bool is_still_broken = current_.state == failed || current_.state == unready;
    if (!is_still_broken) series_ = {};
    wake_at_.reset();
  };
  // A machine can stay unready for another reason than the one for which it became so.
  if (current_.state == unready) {
    const std::string& cause = facts.why_unready.empty() ? facts.why_cut_off : facts.why_unready;
    if (!cause.empty()) current_.cause = cause;
  }
  settle_if_due();
  for (const StateChange& change : changes) {
    on_change(now, facts, change);
    wake_at_ = change.state == running ? facts.stable_at : now + settle_time;
    settle_if_due();
  }
  const bool has_left = current_.state != running && current_.state != failed;
  if (facts.is_exiting && has_left && reported_ == failed) {
    current_ = {stopped, facts.stop_cause};
    report(current_);
  }
  return std::exchange(calls_, {});
}

void RepeatFilter::on_change(Instant now, const StateFacts& facts, const StateChange& change) {
  using enum HookState;
  const bool is_failure = change.state == failed;
  if (is_worth_reporting(now, facts, change)) {
    report(change);
    if (is_failure && series_.has_failed_round && is_known(change))
      series_.reminder_interval = std::min(2 * series_.reminder_interval, reminder_max);
    if (is_failure) series_.remind_at = now + series_.reminder_interval;
  }

  const bool ends_round = change.state == stopped && current_.state == failed;
  const bool stands_aside =
      change.state == unready && current_.state == stopped && is_known(current_);
  if ((is_failure || ends_round || stands_aside) && !is_known(change)) {
    if (series_.known.size() == known_max) series_.known.erase(series_.known.begin());
    series_.known.push_back(change);
  }
  if (ends_round) series_.has_failed_round = true;
  if (is_failure && current_.state == running && wake_at_) series_.has_false_start = true;
  current_ = change;
}

bool RepeatFilter::is_worth_reporting(Instant now, const StateFacts& facts,
                                      const StateChange& change) const {
  using enum HookState;
  if (!series_.has_failed_round || reported_ == running) return true;
  if (change.state == running) return !series_.has_false_start;
  if (change.state == ready) return reported_ == unready;
  if (change.state == failed) return now >= series_.remind_at || !is_known(change);
  // An `unready` is withheld only along with the stop that has caused it.
  const bool is_stop_withheld = current_.state == stopped && reported_ != stopped;
  if (change.state == unready && !is_stop_withheld) return true;
  // One failure can move the service under different names, such as a crash or a failed check.
  return !facts.has_failed_over && !is_known(change);
}

bool RepeatFilter::is_known(const StateChange& change) const {
  return std::ranges::find(series_.known, change) != series_.known.end();
}

void RepeatFilter::report(const StateChange& change) {
  calls_.push_back(change);
  reported_ = change.state;
}

}  // namespace duckduckgoose::runner
