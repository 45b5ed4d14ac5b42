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

/// A current or former goose.
struct GooseIdentity {
  NodeId id{};
  /// None: the reporting node does not know the address.
  std::optional<std::string> address{};
  bool operator==(const GooseIdentity&) const = default;
};

/// A period during which a service was failing, or was slow to stop, on the machine that held it.
struct Outage {
  WallTime from{};
  /// When the service recovered. None: the outage is ongoing, or lasted until the tenure ended.
  std::optional<WallTime> until{};
  std::string why{};       ///< The first reason that the runner reported, as a clause.
  bool slow_stop = false;  ///< The service was not failing, but stopping.
  bool operator==(const Outage&) const = default;
};

/// A tenure (a period during which one node was the goose), as seen by one observing node.
struct PastTenure {
  GooseIdentity goose{};
  Term term{};
  Token token{};
  WallTime from{};  ///< When the tenure began, by the observing node's wall clock.
  /// When the tenure ended, by the observing node's wall clock. None: it did not see the end.
  std::optional<WallTime> until{};
  /// The tenure's duration so far, by a monotonic clock. None: the stored entry lacks it.
  std::optional<std::uint64_t> lasted_ms{};
  /// How long the cluster had no goose before this tenure. None: the gap is unknown.
  std::optional<std::uint64_t> gap_ms{};
  std::string cause{};  ///< Why the tenure began, in one sentence.
  std::string cause_code{};
  std::optional<std::string> because{};  ///< The reason that an operator gave for the handover.
  /// The keys among `from`, `until`, `lasted_ms` and `gap_ms` whose values are estimates, because
  /// the node did not observe the event itself. None: no value is an estimate.
  std::optional<std::vector<std::string>> about{};
  /// A service's most recent outages in this tenure, oldest first. Empty for a goose.
  std::vector<Outage> outages{};
  /// True if the cluster had no quorum during the gap before this tenure. See set_quorum_lost().
  bool quorum_lost = false;
  bool operator==(const PastTenure&) const = default;

  [[nodiscard]] bool is_estimate(std::string_view key) const;
  void mark_estimate(std::string_view key, bool is_estimate = true);
  /// Sets `quorum_lost`, and adds the clause that says so to `cause` or removes it.
  void set_quorum_lost(bool was_lost);
  /// True if this copy's node measured the gap, and the node of `other` was down or partitioned
  /// for part of it. That node cannot tell whether the cluster had a quorum.
  [[nodiscard]] bool knows_gap_better_than(const PastTenure& other) const;
  /// When an outage last began or ended. None: there is no outage.
  [[nodiscard]] std::optional<WallTime> outages_changed_at() const;
};

/// The history of one service ("name", see `run --name`): the machines that have run it. In these
/// tenures, PastTenure::goose is the node that ran the service, not the cluster's leader.
struct ServiceHistory {
  std::string name{};
  /// The periods during which a machine ran the service, newest first.
  std::vector<PastTenure> tenures{};
  bool operator==(const ServiceHistory&) const = default;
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

/// A service stopped on the reporting machine only because its lease was not renewed in time.
struct Lapse {
  std::string name{};
  Token token{};
  WallTime at{};
  /// How long no renewal arrived. None: the gap is unknown, or has not ended yet.
  std::optional<std::uint64_t> gap_ms{};
  /// An election timeout that would have ridden out the gap. None: no permitted one is known to.
  std::optional<std::uint64_t> needed_promise_ms{};
  bool operator==(const Lapse&) const = default;
};

/// The response to GET /history, which a node also stores on disk.
struct History {
  ClusterId cluster_id{};
  std::vector<PastTenure> tenures{};  ///< The tenures of the cluster's geese, newest first.
  /// The node's wall clock at the time of the response, for the client to compare with its own.
  /// None in the file on disk.
  std::optional<WallTime> now{};
  /// The history of each service. Set only in the file on disk, in responses to other nodes, and
  /// for GET /history?names.
  std::optional<std::vector<ServiceHistory>> names{};
  std::vector<DisabledPeriod> disabled{};  ///< Newest first.
  std::vector<Lapse> lapses{};             ///< Oldest first. Set only in the file on disk.
  bool operator==(const History&) const = default;
};
/// Shifts the times in `history` from the sender's wall clock to the caller's, which reads `now`.
/// They are left unchanged if the clocks differ by less than 2 s.
[[nodiscard]] History to_local_clock(History history, WallTime now);

[[nodiscard]] std::string to_json(const History& history);
[[nodiscard]] std::expected<History, WireError> parse_history(std::string_view json);

/// The body of the call in which a voter asks another for the services' turns that it has missed.
/// It covers a range of names. A token identifies a turn, because no two services share one.
struct MissedTurnsRequest {
  std::string after{};  ///< The range begins after this name.
  /// The last name in the range. None: the range has no end.
  std::optional<std::string> through{};
  std::vector<Token> ended{};  ///< The turns of which the caller knows the start and the end.
  std::vector<Token> open{};   ///< The turns of which the caller knows only the start.
  bool operator==(const MissedTurnsRequest&) const = default;
};
[[nodiscard]] std::string to_json(const MissedTurnsRequest& request);
[[nodiscard]] std::expected<MissedTurnsRequest, WireError> parse_missed_turns_request(
    std::string_view json);

}  // namespace duckduckgoose::wire
