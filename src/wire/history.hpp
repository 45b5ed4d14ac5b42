#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// A present or former goose.
struct NamedGoose {
  NodeId id{};
  /// The goose's address. None: the node that answers does not know it.
  std::optional<std::string> address{};
  bool operator==(const NamedGoose&) const = default;
};

/// A time in which a machine had a service, but the service was failing there.
struct Outage {
  WallTime from{};
  /// When the service ran again. None: the outage lasts, or has lasted until the tenure ended.
  std::optional<WallTime> until{};
  std::string why{};  ///< The first reason that the runner has given, as a clause.
  bool operator==(const Outage&) const = default;
};

/// One tenure, the period in which one node was the goose, as one observing node saw it.
struct PastTenure {
  NamedGoose goose{};
  Term term{};
  Token token{};
  WallTime from{};  ///< When the tenure began, by the wall clock of the node that saw it.
  /// When the tenure ended, by the wall clock of the node that saw it. None: that node did not see
  /// the end.
  std::optional<WallTime> until{};
  /// How long the tenure lasted, or has lasted until now, by a monotonic clock. None: an older
  /// version of the program recorded the tenure.
  std::optional<std::uint64_t> lasted_ms{};
  /// How long the cluster had no goose before this tenure. None: the gap is unknown.
  std::optional<std::uint64_t> gap_ms{};
  std::string cause{};  ///< Why the tenure began, in one sentence.
  std::string cause_code{};
  std::optional<std::string> because{};  ///< The reason that an operator gave for the handover.
  /// The keys among `from`, `until`, `lasted_ms` and `gap_ms` whose values are estimates, because
  /// the node did not observe that moment. None: no value is an estimate.
  std::optional<std::vector<std::string>> about{};
  /// The last outages of a service in this tenure, the oldest first. Empty for a goose.
  std::vector<Outage> outages{};
  bool operator==(const PastTenure&) const = default;

  [[nodiscard]] bool is_guess(std::string_view key) const;
  void mark_guess(std::string_view key, bool is_guess = true);
};

/// The history of one service ("name", see `run --name`): the machines that have run it. In these
/// tenures, PastTenure::goose is the node that ran the service, not the cluster's leader.
struct NamedHistory {
  std::string name{};
  /// The periods in which one machine ran the service, the newest first.
  std::vector<PastTenure> tenures{};
  bool operator==(const NamedHistory&) const = default;
};

/// A period during which an operator kept a service disabled.
struct DisabledPeriod {
  std::string name{};
  /// When the service was disabled. All nodes report the same value, so it identifies the period.
  WallTime from{};
  /// When the reporting node learned that the service was enabled. None: it is still disabled.
  std::optional<WallTime> until{};
  std::optional<std::string> because{};  ///< The operator's reason, if any.
  bool operator==(const DisabledPeriod&) const = default;
};

/// The answer to GET /history. A node also keeps this on its disk.
struct History {
  ClusterId cluster_id{};
  std::vector<PastTenure> tenures{};  ///< The tenures of the cluster's geese, the newest first.
  /// The node's wall clock when it answered, so that a reader can compare it with its own clock.
  /// None in the file, and in the answer of an older program.
  std::optional<WallTime> now{};
  /// The history of each service. Set only in the file on the disk, in answers to other nodes, and
  /// for GET /history?names.
  std::optional<std::vector<NamedHistory>> names{};
  std::vector<DisabledPeriod> disabled{};  ///< The newest first.
  bool operator==(const History&) const = default;
};
/// Converts the times in `history` from the wall clock of the node that sent it to the wall clock
/// of the caller, which shows `now`. If the two clocks differ by less than 2 s, the times stay
/// unchanged.
[[nodiscard]] History by_clock_of_reader(History history, WallTime now);

[[nodiscard]] std::string to_json(const History& history);
[[nodiscard]] std::expected<History, WireError> parse_history(std::string_view json);

}  // namespace duckduckgoose::wire
