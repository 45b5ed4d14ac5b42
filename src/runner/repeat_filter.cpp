#include "runner/repeat_filter.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::runner {

std::vector<StateChange> RepeatFilter::step(Instant now, const StateFacts& facts,
                                            const std::vector<StateChange>& changes) {
  const auto settle_if_due = [&] {
    if (!wake_at_ || now < *wake_at_) return;
    if (reported_ != current_.state) report(current_);
    series_ = {};
    wake_at_.reset();
  };
  // A machine can stay unready for another reason than the one for which it became so.
  if (current_.state == "unready") {
    const std::string& cause = facts.why_unready.empty() ? facts.why_cut_off : facts.why_unready;
    if (!cause.empty()) current_.cause = cause;
  }
  settle_if_due();
  for (const StateChange& change : changes) {
    on_change(now, change);
    wake_at_ = change.state == "running" ? facts.stable_at : now + settle_time;
    settle_if_due();
  }
  if (facts.is_exiting && withheld_stop_) report(*std::exchange(withheld_stop_, std::nullopt));
  return std::exchange(calls_, {});
}

void RepeatFilter::on_change(Instant now, const StateChange& change) {
  const bool is_failure = change.state == "failed";
  if (is_failure || change.state == "running") withheld_stop_.reset();
  if (is_worth_reporting(now, change)) {
    report(change);
    if (is_failure && series_.has_failed_round && is_known(change))
      series_.reminder_interval = std::min(2 * series_.reminder_interval, reminder_max);
    if (is_failure) series_.remind_at = now + series_.reminder_interval;
  } else if (change.state == "stopped" && reported_ == "failed") {
    withheld_stop_ = change;
  }

  const bool ends_round = change.state == "stopped" && current_.state == "failed";
  const bool stands_aside =
      change.state == "unready" && current_.state == "stopped" && is_known(current_);
  if ((is_failure || ends_round || stands_aside) && !is_known(change)) {
    if (series_.known.size() == known_max) series_.known.erase(series_.known.begin());
    series_.known.push_back(change);
  }
  if (ends_round) series_.has_failed_round = true;
  if (is_failure && current_.state == "running" && wake_at_) series_.has_false_start = true;
  current_ = change;
}

bool RepeatFilter::is_worth_reporting(Instant now, const StateChange& change) const {
  if (!series_.has_failed_round || reported_ == "running") return true;
  if (change.state == "running") return !series_.has_false_start;
  if (change.state == "ready") return reported_ == "unready";
  if (change.state == "failed" && now >= series_.remind_at) return true;
  // Only an `unready` that directly follows the stop belongs to the round.
  if (change.state == "unready" && current_.state != "stopped") return true;
  return !is_known(change);
}

bool RepeatFilter::is_known(const StateChange& change) const {
  return std::ranges::find(series_.known, change) != series_.known.end();
}

/// A hook always learns that the service has left before it hears of this machine as a spare.
void RepeatFilter::report(const StateChange& change) {
  const auto stop = std::exchange(withheld_stop_, std::nullopt);
  if (stop && change.state != "stopped") calls_.push_back(*stop);
  calls_.push_back(change);
  reported_ = change.state;
}

}  // namespace duckduckgoose::runner
