#include "node/history/history.hpp"

#include <algorithm>
#include <functional>
#include <ranges>
#include <tuple>
#include <utility>

#include "datadir/layout.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::node {

namespace {

using std::chrono::milliseconds;

/// Converts `at` to wall-clock time, assuming that the wall clock has not jumped since.
wire::WallTime wall_time_of(Instant at) {
  return wire::WallTime{milliseconds{net::Loop::unix_ms()}} -
         std::chrono::floor<milliseconds>(net::Loop::now() - at);
}

}  // namespace

History::History(net::Loop& loop, Log& log, std::string directory)
    : loop_{loop}, log_{log}, file_{std::move(directory), datadir::history_name} {}

void History::load() {
  confirm_timer_ = loop_.timer_at(net::Loop::now() + touch_interval, [this] { confirm(); });
  const auto text = file_.read();
  if (text && !*text) return;  // a new node
  auto kept =
      text ? wire::parse_history(**text) : std::unexpected{wire::WireError{text.error().message()}};
  if (!kept) {
    log_.warn("history", "cannot read the history in " + file_.path() + ": " + kept.error().reason +
                             "; starting a new history");
    return;
  }
  cluster_ = kept->cluster_id;
  for (wire::PastTenure& it : kept->tenures) seen_.push_back({.tenure = std::move(it)});
  disabled_ = std::move(kept->disabled);
  if (kept->names) names_.load(*std::move(kept->names));
  if (!has_goose()) return;
  // began() reverts this if that goose is still leading.
  wire::PastTenure& last = seen_.front().tenure;
  last.until = file_.time().value_or(last.from + milliseconds{last.lasted_ms.value_or(0)});
  last.mark_estimate("until");
  if (last.lasted_ms) last.mark_estimate("lasted_ms");
}

bool History::has_goose() const {
  return !seen_.empty() && !seen_.front().ended && !seen_.front().tenure.until;
}

/// Discards the tenures of a different cluster, unless this one is its continuation.
void History::enter(ClusterId cluster) {
  const bool continues = std::exchange(continues_, false);
  if (std::exchange(cluster_, cluster) == cluster || seen_.empty()) return;
  if (continues) {
    log_.info("history", "keeping the history from before the cluster was recovered");
    return save();  // otherwise the next run would discard these tenures
  }
  log_.warn("history", "the history in " + file_.path() +
                           " belongs to a different cluster; starting a new history");
  seen_.clear();
  names_ = {};
  disabled_.clear();
}

bool History::began(ClusterId cluster, wire::PastTenure tenure, bool took_part) {
  enter(cluster);
  if (!seen_.empty() && seen_.front().tenure.token == tenure.token) {
    Seen& last = seen_.front();
    const bool had_ended = !has_goose();
    last.ended.reset();
    last.tenure.until.reset();
    last.tenure.mark_estimate("until", false);
    if (had_ended) save_later();
    return false;
  }
  if (has_goose()) ended(net::Loop::now(), false);
  tenure.from = wall_time_of(net::Loop::now());
  tenure.because = std::exchange(because_, std::nullopt);
  record_gap(tenure, took_part);
  // This node voted for the next goose, so it knows that the previous one was gone.
  if (took_part && !seen_.empty()) seen_.front().is_over = true;
  seen_.insert(seen_.begin(), {.tenure = std::move(tenure), .began = net::Loop::now()});
  if (seen_.size() > tenures_max) seen_.resize(tenures_max);
  save_later();
  return true;
}

/// Records the leaderless gap before `next`. The gap is an upper bound: the previous goose might
/// have kept leading after this node last heard from it, and the next goose might have begun before
/// this node first heard from it.
void History::record_gap(wire::PastTenure& next, bool took_part) const {
  const Instant now = net::Loop::now();
  if (seen_.empty()) {
    if (!took_part) next.mark_estimate("from");
    return;
  }
  const Seen& last = seen_.front();
  if (last.ended) {
    const Duration gap = now - *last.ended;
    next.gap_ms = ms_of(gap);
    if (took_part || gap <= exact_gap_max) return;
    next.mark_estimate("from");
  } else {
    // This node was down in between, so only the wall clock is available, and it might have jumped.
    if (!took_part) next.mark_estimate("from");
    if (!last.tenure.until || *last.tenure.until > next.from) return;
    next.gap_ms = ms_of(next.from - *last.tenure.until);
  }
  next.mark_estimate("gap_ms");
}

void History::ended(Instant at, bool is_over) {
  if (!has_goose()) return;
  Seen& last = seen_.front();
  last.ended = last.began ? std::max(*last.began, at) : at;
  last.is_over = is_over;
  save_later();
}

void History::learn(const wire::PastTenure& theirs) {
  if (seen_.empty() || seen_.front().tenure.token != theirs.token) return;
  wire::PastTenure& mine = seen_.front().tenure;
  mine.cause = theirs.cause;
  mine.cause_code = theirs.cause_code;
  // Every guess is an upper bound.
  const auto rank = [](const wire::PastTenure& it) {
    return std::tuple{!it.gap_ms, it.is_estimate("gap_ms"), it.gap_ms};
  };
  if (rank(theirs) < rank(mine)) {
    mine.gap_ms = theirs.gap_ms;
    mine.mark_estimate("gap_ms", theirs.is_estimate("gap_ms"));
  }
  save_later();
}

std::optional<Token> History::token_before_absence(Duration time) const {
  if (seen_.size() < 2) return std::nullopt;
  const wire::PastTenure& newest = seen_.front().tenure;
  const bool was_away = newest.is_estimate("gap_ms") && newest.gap_ms >= ms_of(time);
  return was_away ? std::optional{seen_[1].tenure.token} : std::nullopt;
}

void History::catch_up(const std::vector<wire::PastTenure>& theirs) {
  if (seen_.size() < 2 || theirs.empty() || theirs.front().token != seen_.front().tenure.token)
    return;
  learn(theirs.front());
  Seen& newest = seen_.front();
  if (newest.tenure.is_estimate("from") && newest.began &&
      theirs.front().from < newest.tenure.from) {
    *newest.began -= newest.tenure.from - theirs.front().from;
    newest.tenure.from = theirs.front().from;
    newest.tenure.mark_estimate("from", theirs.front().is_estimate("from"));
  }
  for (const wire::PastTenure& it : theirs | std::views::drop(1) | std::views::reverse) {
    const bool was_missed = seen_[1].tenure.token < it.token && it.token < seen_[0].tenure.token;
    if (was_missed) seen_.insert(seen_.begin() + 1, {.tenure = it});
  }
  if (seen_.size() > tenures_max) seen_.resize(tenures_max);
}

void History::record_disabled(const std::vector<DisabledName>& disabled) {
  const auto is_same = [](const wire::DisabledPeriod& period, const DisabledName& entry) {
    return period.name == entry.name && period.from == wire::WallTime{milliseconds{entry.since}};
  };
  const std::vector<wire::DisabledPeriod> before = disabled_;
  for (wire::DisabledPeriod& it : disabled_) {
    if (it.until || std::ranges::any_of(disabled, std::bind_front(is_same, it))) continue;
    it.until = std::max(it.from, wall_time_of(net::Loop::now()));
    log_.info("name_enabled", it.name + " was enabled", {{"name", it.name}});
  }
  for (const DisabledName& it : disabled) {
    auto period =
        std::ranges::find_if(disabled_, [&](const auto& known) { return is_same(known, it); });
    if (period == disabled_.end()) {
      period = disabled_.insert(disabled_.begin(),
                                {.name = it.name, .from = wire::WallTime{milliseconds{it.since}}});
      log_.info("name_disabled",
                it.name + " was disabled" + (it.because.empty() ? "" : ": " + it.because),
                {{"name", it.name}});
    }
    period->until.reset();  // An `enable` that never reached a quorum can be rolled back.
    if (!it.because.empty()) period->because = it.because;
  }
  // Drop the oldest finished periods. At most Configuration::disabled_max periods are unfinished.
  for (std::size_t i = disabled_.size(); i-- > 0 && disabled_.size() > tenures_max;) {
    if (disabled_[i].until) disabled_.erase(disabled_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  if (disabled_ != before) save_later();
}

std::optional<NameHistory::LastGoose> History::last_goose() const {
  if (seen_.size() < 2) return std::nullopt;
  const Seen& newest = seen_.front();
  if (!newest.began || !newest.tenure.gap_ms) return std::nullopt;
  return NameHistory::LastGoose{
      .id = seen_[1].tenure.goose.id,
      .until = wall_time_of(*newest.began) - milliseconds{*newest.tenure.gap_ms},
      .is_estimate = newest.tenure.is_estimate("gap_ms")};
}

wire::PastTenure History::with_times(const Seen& seen) const {
  wire::PastTenure tenure = seen.tenure;
  const bool goes_on = &seen == &seen_.front() && has_goose();
  if (!seen.began && !seen.ended && !goes_on) return tenure;
  const Instant end = seen.ended.value_or(net::Loop::now());
  if (!seen.began) {
    // The tenure began before this run, so only the wall clock is available.
    tenure.lasted_ms = ms_of(wall_time_of(end) - tenure.from);
    tenure.mark_estimate("lasted_ms");
  } else {
    const wire::WallTime from = wall_time_of(*seen.began);
    if (from - tenure.from >= jump_min || tenure.from - from >= jump_min) tenure.from = from;
    tenure.lasted_ms = ms_of(end - *seen.began);
    tenure.mark_estimate("lasted_ms", tenure.is_estimate("from") || !seen.is_over);
  }
  if (goes_on) return tenure;
  tenure.until = tenure.from + milliseconds{*tenure.lasted_ms};
  tenure.mark_estimate("until", !seen.is_over);
  return tenure;
}

wire::History History::of(ClusterId cluster, std::size_t limit) const {
  wire::History history{.cluster_id = cluster};
  if (cluster_ != cluster && !continues_) return history;
  for (const Seen& it : seen_ | std::views::take(limit)) history.tenures.push_back(with_times(it));
  return history;
}

void History::save_later() {
  if (timer_.was_set()) return;
  timer_ = loop_.timer_at(net::Loop::now() + save_delay, [this] { save(); });
}

void History::save() {
  timer_.cancel();
  if (const auto write_error = file_.write_error()) {
    log_.repeat(LogLevel::warn, "history", "history",
                "cannot write the history to " + file_.path() + ": " + write_error.message());
  }
  wire::History all = of(cluster_, tenures_max);
  if (auto names = names_.all(); !names.empty()) all.names = std::move(names);
  all.disabled = disabled_;
  std::string text = wire::to_json(all);
  // The next run would be unable to load a file this large. Drop the names, because the goose's
  // tenures matter more.
  if (text.size() > wire::response_bytes_max) {
    all.names.reset();
    text = wire::to_json(all);
  }
  file_.write(std::move(text));
}

void History::confirm() {
  if (has_goose()) save();
  confirm_timer_ = loop_.timer_at(net::Loop::now() + touch_interval, [this] { confirm(); });
}

void History::finish() {
  const bool is_due = timer_.was_set() || has_goose();
  if (is_due) save();
}

}  // namespace duckduckgoose::node
