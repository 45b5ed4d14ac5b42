#include "wire/history.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "wire/described_goose.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(Outage, (), (from, until, why, slow_stop))
BOOST_DESCRIBE_STRUCT(PastTenure, (),
                      (goose, term, token, from, until, lasted_ms, gap_ms, cause, cause_code,
                       because, about, outages, quorum_lost))
BOOST_DESCRIBE_STRUCT(ServiceHistory, (), (name, tenures))
BOOST_DESCRIBE_STRUCT(DisabledPeriod, (), (name, from, until, because))
BOOST_DESCRIBE_STRUCT(History, (), (cluster_id, tenures, now, names, disabled, lapses))
BOOST_DESCRIBE_STRUCT(MissedTurnsRequest, (), (after, through, ended, open))

template <>
inline constexpr bool json::omit_if_default<&Outage::slow_stop> = true;
template <>
inline constexpr bool json::omit_if_default<&PastTenure::quorum_lost> = true;
template <>
inline constexpr bool json::omit_if_default<&PastTenure::outages> = true;
template <>
inline constexpr bool json::omit_if_default<&History::disabled> = true;
template <>
inline constexpr bool json::omit_if_default<&History::lapses> = true;

namespace {

constexpr std::string_view quorum_clause = "; the cluster had lost its quorum";

/// A node that does not know the key drops it from the history that it saves, but keeps the cause.
void restore_quorum_lost(std::vector<PastTenure>& tenures) {
  for (PastTenure& it : tenures)
    it.quorum_lost = it.quorum_lost || it.cause.ends_with(quorum_clause);
}

}  // namespace

bool PastTenure::is_estimate(std::string_view key) const {
  return about && std::ranges::find(*about, key) != about->end();
}

void PastTenure::mark_estimate(std::string_view key, bool is_estimate) {
  std::vector<std::string> marks = about.value_or(std::vector<std::string>{});
  std::erase(marks, key);
  if (is_estimate) marks.emplace_back(key);
  about = marks.empty() ? std::nullopt : std::optional{std::move(marks)};
}

void PastTenure::set_quorum_lost(bool was_lost) {
  if (cause.ends_with(quorum_clause)) cause.resize(cause.size() - quorum_clause.size());
  if (was_lost) cause += quorum_clause;
  quorum_lost = was_lost;
}

bool PastTenure::knows_gap_better_than(const PastTenure& other) const {
  // Two nodes that both saw the gap differ by about one heartbeat interval.
  constexpr std::uint64_t tolerance_ms = 2000;
  if (!gap_ms || is_estimate("gap_ms")) return false;
  return !other.gap_ms || other.is_estimate("gap_ms") || *other.gap_ms > *gap_ms + tolerance_ms;
}

std::optional<WallTime> PastTenure::outages_changed_at() const {
  if (outages.empty()) return std::nullopt;
  return outages.back().until.value_or(outages.back().from);
}

History to_local_clock(History history, WallTime now) {
  // Clocks synchronised by NTP differ by less than this.
  constexpr std::chrono::milliseconds difference_min{2000};
  const auto behind = history.now ? now - *history.now : std::chrono::milliseconds{0};
  history.now.reset();
  if (std::chrono::abs(behind) < difference_min) return history;
  const auto shift_span = [behind](auto& span) {
    span.from += behind;
    if (span.until) *span.until += behind;
  };
  const auto shift = [&](std::vector<PastTenure>& tenures) {
    for (PastTenure& it : tenures) {
      shift_span(it);
      std::ranges::for_each(it.outages, shift_span);
    }
  };
  shift(history.tenures);
  for (DisabledPeriod& it : history.disabled) {
    if (it.until) *it.until += behind;
  }
  if (history.names) {
    for (ServiceHistory& it : *history.names) shift(it.tenures);
  }
  return history;
}

std::string to_json(const History& history) { return json::stringify(history); }

std::expected<History, WireError> parse_history(std::string_view json) {
  auto history = json::parse_as<History>(json, response_bytes_max);
  if (!history) return history;
  restore_quorum_lost(history->tenures);
  if (!history->names) return history;
  for (ServiceHistory& it : *history->names) restore_quorum_lost(it.tenures);
  return history;
}

std::string to_json(const MissedTurnsRequest& request) { return json::stringify(request); }

std::expected<MissedTurnsRequest, WireError> parse_missed_turns_request(std::string_view json) {
  return json::parse_as<MissedTurnsRequest>(json, body_bytes_max);
}

}  // namespace duckduckgoose::wire
