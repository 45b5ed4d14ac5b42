#include "wire/history.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "wire/described_goose.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(Outage, (), (from, until, why))
BOOST_DESCRIBE_STRUCT(PastTenure, (),
                      (goose, term, token, from, until, lasted_ms, gap_ms, cause, cause_code,
                       because, about, outages))
BOOST_DESCRIBE_STRUCT(ServiceHistory, (), (name, tenures))
BOOST_DESCRIBE_STRUCT(DisabledPeriod, (), (name, from, until, because))
BOOST_DESCRIBE_STRUCT(History, (), (cluster_id, tenures, now, names, disabled, lapses))

template <>
inline constexpr bool json::omit_if_default<&PastTenure::outages> = true;
template <>
inline constexpr bool json::omit_if_default<&History::disabled> = true;
template <>
inline constexpr bool json::omit_if_default<&History::lapses> = true;

bool PastTenure::is_estimate(std::string_view key) const {
  return about && std::ranges::find(*about, key) != about->end();
}

void PastTenure::mark_estimate(std::string_view key, bool is_estimate) {
  std::vector<std::string> marks = about.value_or(std::vector<std::string>{});
  std::erase(marks, key);
  if (is_estimate) marks.emplace_back(key);
  about = marks.empty() ? std::nullopt : std::optional{std::move(marks)};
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
  return json::parse_as<History>(json, response_bytes_max);
}

}  // namespace duckduckgoose::wire
