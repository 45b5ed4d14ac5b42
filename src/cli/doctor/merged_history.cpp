#include "cli/doctor/merged_history.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <tuple>
#include <utility>

namespace duckduckgoose::cli {
namespace {

using std::chrono::milliseconds;

/// One tenure as one node saw it.
struct View {
  NodeId node;
  wire::PastTenure tenure;
  [[nodiscard]] bool is_of_goose() const { return tenure.goose.id == node; }
};
using Views = std::vector<View>;

/// A value from one node. If two nodes disagree, the one with the lower `doubt` wins.
struct Value {
  enum class Doubt { none, old_program, guess };
  Doubt doubt = Doubt::none;
  std::uint64_t ms = 0;
};

Value::Doubt doubt_in(const wire::PastTenure& tenure, std::string_view key) {
  if (tenure.is_estimate(key)) return Value::Doubt::guess;
  // A stored tenure without `lasted_ms` does not mark its estimates either.
  return tenure.lasted_ms ? Value::Doubt::none : Value::Doubt::old_program;
}

/// How long the tenure lasted. Each node saw only part of it, so the longest duration is the most
/// accurate. The start and end times must come from the same clock.
std::optional<Value> length_in(const Views& views) {
  std::optional<Value> best;
  for (const View& it : views) {
    const wire::PastTenure& tenure = it.tenure;
    if (!tenure.lasted_ms && !tenure.until) continue;
    const auto by_wall_clock = tenure.until.value_or(tenure.from) - tenure.from;
    const Value value{doubt_in(tenure, "lasted_ms"),
                      tenure.lasted_ms.value_or(static_cast<std::uint64_t>(
                          std::max(by_wall_clock, milliseconds{0}) / milliseconds{1}))};
    if (it.is_of_goose() && value.doubt == Value::Doubt::none) return value;
    const bool is_better =
        !best || value.doubt < best->doubt || (value.doubt == best->doubt && value.ms > best->ms);
    if (is_better) best = value;
  }
  return best;
}

/// How long there was no goose. A node can miss the old goose's last message or the new goose's
/// first one, so the real gap is at most the shortest one that any node saw.
std::optional<Value> gap_in(const Views& views) {
  std::optional<Value> best;
  for (const View& it : views) {
    if (!it.tenure.gap_ms) continue;
    const Value value{doubt_in(it.tenure, "gap_ms"), *it.tenure.gap_ms};
    const auto order = [](const Value& value) { return std::tie(value.doubt, value.ms); };
    if (!best || order(value) < order(*best)) best = value;
  }
  return best;
}

/// A node that was down or partitioned might have taken its own absence for the loss of quorum.
bool was_quorum_lost(const Views& views) {
  return std::ranges::any_of(views, [&views](const View& it) {
    return it.tenure.quorum_lost && std::ranges::none_of(views, [&it](const View& other) {
             return other.tenure.knows_gap_better_than(it.tenure);
           });
  });
}

/// Sorts the views by how well they know when and why the tenure began: first the goose itself,
/// then the nodes that saw the tenure begin.
void sort_by_knowledge(Views& views) {
  std::ranges::sort(views, {}, [](const View& it) {
    return std::tuple{!it.is_of_goose(), it.tenure.is_estimate("from"), it.tenure.from, it.node};
  });
}

wire::PastTenure merged_tenure(Views views) {
  sort_by_knowledge(views);
  wire::PastTenure tenure = views.front().tenure;
  const bool has_ended =
      std::ranges::any_of(views, [](const View& it) { return it.tenure.until.has_value(); });
  for (const View& it : views) {
    if (!tenure.goose.address) tenure.goose.address = it.tenure.goose.address;
    if (!tenure.because) tenure.because = it.tenure.because;
  }
  tenure.set_quorum_lost(was_quorum_lost(views));
  const bool is_late = tenure.is_estimate("from");
  tenure.about.reset();
  tenure.mark_estimate("from", is_late);
  tenure.until.reset();
  if (const auto length = length_in(views)) {
    const bool is_estimate = length->doubt == Value::Doubt::guess;
    tenure.lasted_ms = length->ms;
    tenure.mark_estimate("lasted_ms", is_estimate);
    if (has_ended) {
      tenure.until = tenure.from + milliseconds{length->ms};
      tenure.mark_estimate("until", is_estimate);
    }
  }
  if (const auto gap = gap_in(views)) {
    tenure.gap_ms = gap->ms;
    tenure.mark_estimate("gap_ms", gap->doubt == Value::Doubt::guess);
  }
  return tenure;
}

/// Estimates the gap if all nodes were down between the two tenures, and none has stored it.
void fill_gap(const wire::PastTenure& tenure, wire::PastTenure& next) {
  if (next.gap_ms || !tenure.until || *tenure.until > next.from) return;
  next.gap_ms = static_cast<std::uint64_t>((next.from - *tenure.until) / milliseconds{1});
  next.mark_estimate("gap_ms");
}

/// Estimates the end of a tenure if no node saw it, because the goose was killed and no other node
/// responded.
void end_before(wire::PastTenure& tenure, const wire::PastTenure& next) {
  const milliseconds gap{static_cast<std::int64_t>(next.gap_ms.value_or(0))};
  tenure.until = std::max(tenure.from, next.from - gap);
  tenure.lasted_ms = static_cast<std::uint64_t>((*tenure.until - tenure.from) / milliseconds{1});
  tenure.mark_estimate("until");
  tenure.mark_estimate("lasted_ms");
}

}  // namespace

NodeHistory merge_turns(const std::vector<NodeHistory>& seen) {
  std::map<Token, wire::PastTenure> turns;
  for (const NodeHistory& by : seen) {
    for (const wire::PastTenure& it : by.history.tenures) {
      const auto [at, is_new] = turns.try_emplace(it.token, it);
      if (is_new) continue;
      wire::PastTenure& turn = at->second;
      const auto until = std::max(turn.until, it.until);  // none compares less than any time
      auto outages = (it.outages_changed_at() > turn.outages_changed_at() ? it : turn).outages;
      const bool knows_begin = turn.is_estimate("from") && !it.is_estimate("from");
      if (knows_begin ||
          (turn.is_estimate("from") == it.is_estimate("from") && it.from < turn.from)) {
        turn = it;
      }
      turn.until = until;
      turn.outages = std::move(outages);
    }
  }
  NodeHistory whole;
  for (auto& [token, turn] : turns) {
    turn.lasted_ms.reset();
    if (turn.until) {
      const auto length = std::max(*turn.until - turn.from, milliseconds{0});
      turn.lasted_ms = static_cast<std::uint64_t>(length / milliseconds{1});
    }
    turn.mark_estimate("lasted_ms", turn.until && turn.is_estimate("from"));
    whole.history.tenures.push_back(std::move(turn));
  }
  return whole;
}

std::vector<wire::DisabledPeriod> merge_disabled_periods(const std::vector<NodeHistory>& seen) {
  std::map<std::pair<wire::WallTime, std::string>, wire::DisabledPeriod, std::greater<>> periods;
  for (const NodeHistory& by : seen) {
    for (const wire::DisabledPeriod& it : by.history.disabled) {
      wire::DisabledPeriod& known = periods.try_emplace({it.from, it.name}, it).first->second;
      // A node that was down learns of `enable` late, so the earliest time is the most accurate.
      if (it.until && (!known.until || it.until < known.until)) known.until = it.until;
      if (!known.because) known.because = it.because;
    }
  }
  std::vector<wire::DisabledPeriod> all;
  all.reserve(periods.size());
  for (auto& [key, period] : periods) all.push_back(std::move(period));
  return all;
}

std::vector<wire::PastTenure> merge_tenures(const std::vector<NodeHistory>& seen,
                                            std::optional<Token> present) {
  std::map<Token, Views, std::greater<>> all;
  for (const NodeHistory& it : seen) {
    for (const wire::PastTenure& tenure : it.history.tenures) {
      all[tenure.token].push_back({it.node, tenure});
    }
  }
  std::vector<wire::PastTenure> tenures;
  for (auto& [token, views] : all) {
    wire::PastTenure tenure = merged_tenure(std::move(views));
    if (tenures.empty()) {
      const bool continues = present && token >= *present;
      if (continues) tenure.until.reset();
      if (continues) tenure.mark_estimate("until", false);
    } else if (!tenure.until) {
      end_before(tenure, tenures.back());
    } else {
      fill_gap(tenure, tenures.back());
    }
    tenures.push_back(std::move(tenure));
  }
  return tenures;
}

}  // namespace duckduckgoose::cli
