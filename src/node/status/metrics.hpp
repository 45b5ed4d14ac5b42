#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "raft/raft.hpp"
#include "wire/metrics.hpp"

/// The counters behind GET /metrics.
namespace duckduckgoose::node {

/// Tracks the minimum value over the last hour, in one-minute buckets.
class HourlyMinimum {
 public:
  void add(Duration value, Instant now);
  /// None: no value was recorded in the last hour.
  [[nodiscard]] std::optional<Duration> get(Instant now) const;

 private:
  struct Minute {
    std::int64_t number = std::numeric_limits<std::int64_t>::min();  ///< Minutes since boot.
    Duration minimum{0};
  };
  std::array<Minute, 60> minutes_{};
};

/// The cumulative statistics that GET /metrics exports (docs/api.md). The links, the HTTP server,
/// the loop and the goose's command keep their own counters.
struct Metrics {
  /// A node starts without a goose.
  explicit Metrics(Instant now) : no_goose_since{now} {}

  /// Call after each step of the core.
  void on_step(const Effects& effects, const Raft& raft, Instant now);

  /// The total time for which this node has seen no goose.
  [[nodiscard]] Duration time_without_goose(Instant now) const {
    return no_goose_total + (no_goose_since ? now - *no_goose_since : Duration{0});
  }

  /// True if all of the voter's recent round trips were too long to keep a lease.
  [[nodiscard]] bool is_too_slow(NodeId voter, Duration promise, Instant now) const;
  /// The observer's latest round trip, if all of its recent ones were too long for a promotion.
  [[nodiscard]] std::optional<Duration> round_trip_barring_promotion(NodeId observer,
                                                                     Duration promise,
                                                                     Instant now) const;

  /// The elections that this node has started, by kind.
  wire::Tally elections{{"pre_vote", 0}, {"vote", 0}};
  /// The number of goose changes, by cause.
  wire::Tally goose_changes{{"handover", 0},       {"removed", 0},         {"newer_term", 0},
                            {"proof_of_death", 0}, {"promise_ran_out", 0}, {"lost_majority", 0},
                            {"lease_ran_low", 0},  {"unguarded", 0},       {"unhealthy", 0},
                            {"command_failed", 0}};
  /// The number of times this node stopped being the goose, by cause.
  wire::Tally tenure_ends{{"handover", 0},      {"removed", 0},       {"newer_term", 0},
                          {"lost_majority", 0}, {"lease_ran_low", 0}, {"unguarded", 0},
                          {"unhealthy", 0},     {"command_failed", 0}};
  /// The messages and links that the core has rejected, by reason.
  wire::Tally refusals{{"other_cluster", 0}, {"other_node", 0}, {"old_incarnation", 0},
                       {"clone", 0},         {"old_copy", 0},   {"term_jump", 0}};
  std::uint64_t keeper_releases = 0;   ///< Proofs received that another node has died.
  std::uint64_t foreign_clusters = 0;  ///< Encounters with another cluster of the same name.

  wire::Histogram gaps;  ///< The duration of each period in which this node saw no goose.
  /// The time left on the lease at each renewal. 0: the lease had expired.
  wire::Histogram lease_slack;
  HourlyMinimum min_slack;  ///< The minimum of `lease_slack` in the last hour.

  /// How long a voter took to acknowledge the latest round.
  struct RoundTrip {
    NodeId voter{};
    Instant sent_at{};  ///< When that round was sent.
    /// None: the voter has not acknowledged a round since the election.
    std::optional<Duration> took{};
    /// When the voter last responded quickly enough to keep a lease, or else when it first
    /// responded.
    Instant in_time_at{};
    /// When the node last responded quickly enough to be promoted. None: it never has.
    std::optional<Instant> prompt_at{};
  };
  /// One for each voter or observer that has acknowledged a round. Empty on a duck.
  std::vector<RoundTrip> round_trips;

  // The state after the previous step, for comparison with the next one.
  std::optional<Term> goose_term;  ///< The term of the last goose that this node saw.
  /// When the current period without a goose began. None: there is a goose.
  std::optional<Instant> no_goose_since;
  Duration no_goose_total{0};        ///< The total of all earlier periods without a goose.
  std::optional<Instant> lease_end;  ///< When the lease expires. None: this node is not the goose.
  Duration lease_promise{0};         ///< The promise at the last lease renewal.
  /// True if the message about to be passed to the core proves that a node has died.
  bool has_death_proof = false;

 private:
  void count(const Trace& trace, Instant now);
  void on_goose_change(const Leadership& leadership, Instant now);
  void record_renewal(Instant end, Duration promise, Instant now);
  void record_acks(const Leader& leader, Duration promise, Instant now);
  void record_slack(Duration slack, Instant now);
};

/// The number of values in the histogram that exceed the bucket bound at index `bound`.
[[nodiscard]] std::uint64_t count_above(const wire::Histogram& all, std::size_t bound);

/// Returns a warning if this machine stalls too often for such a short `promise`. None: `promise`
/// is long enough, as far as this node can tell.
///
/// `delays` records how late this node's timers have fired. For example, a hypervisor can
/// deschedule a VM for 100 ms. The keeper cannot distinguish such a stall from a hung node, and
/// kills the goose after a quarter of the promise.
[[nodiscard]] std::optional<std::string> why_promise_is_too_short(Duration promise,
                                                                  const wire::Histogram& delays);

}  // namespace duckduckgoose::node
