#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "raft/raft.hpp"
#include "wire/metrics.hpp"

/// The counters of GET /metrics.
namespace duckduckgoose::node {

/// The minimum of the values of the last hour. The class keeps one minimum for each minute.
class LeastInHour {
 public:
  void see(Duration value, Instant now);
  /// The minimum. None: there was no value in the last hour.
  [[nodiscard]] std::optional<Duration> get(Instant now) const;

 private:
  struct Minute {
    std::int64_t number = std::numeric_limits<std::int64_t>::min();  ///< Minutes since the boot.
    Duration least{0};
  };
  std::array<Minute, 60> minutes_{};
};

/// The numbers that GET /metrics shows of a node's past (docs/api.md). The links, HTTP, the loop
/// and the goose's command have counters of their own.
struct Metrics {
  /// A node that starts knows no goose yet.
  explicit Metrics(Instant now) : no_goose_since{now} {}

  /// To be called after each step of the core.
  void stepped(const Effects& effects, const Raft& raft, Instant now);

  /// The sum of all times in which this node has known no goose.
  [[nodiscard]] Duration time_without_goose(Instant now) const {
    return no_goose_before + (no_goose_since ? now - *no_goose_since : Duration{0});
  }

  /// The elections that this node has started, by kind.
  wire::Tally elections{{"pre_vote", 0}, {"vote", 0}};
  /// How often the goose has changed, by cause.
  wire::Tally goose_changes{{"handover", 0},       {"removed", 0},         {"newer_term", 0},
                            {"proof_of_death", 0}, {"promise_ran_out", 0}, {"lost_majority", 0},
                            {"lease_ran_low", 0},  {"unguarded", 0},       {"unhealthy", 0},
                            {"command_failed", 0}};
  /// How often this node stopped being the goose, by cause.
  wire::Tally tenure_ends{{"handover", 0},      {"removed", 0},       {"newer_term", 0},
                          {"lost_majority", 0}, {"lease_ran_low", 0}, {"unguarded", 0},
                          {"unhealthy", 0},     {"command_failed", 0}};
  /// The messages and links that the core has refused, by reason.
  wire::Tally refusals{{"other_cluster", 0}, {"other_node", 0}, {"old_incarnation", 0},
                       {"clone", 0},         {"old_copy", 0},   {"term_jump", 0}};
  std::uint64_t keeper_releases = 0;   ///< How often the death of another node was proven here.
  std::uint64_t foreign_clusters = 0;  ///< How often another cluster of the same name was met.

  wire::Histogram gaps;  ///< The lengths of the times in which this node knew no goose.
  /// The time that was left of the lease at each renewal. 0: the lease had ended.
  wire::Histogram lease_slack;
  LeastInHour least_slack;  ///< The minimum of `lease_slack` in the last hour.

  /// How long a voter took to acknowledge the newest round.
  struct RoundTrip {
    NodeId voter{};
    Instant sent{};  ///< When that round was sent.
    /// The time until the acknowledgement. None: the voter has acknowledged no round since the
    /// election.
    std::optional<Duration> took{};
  };
  std::vector<RoundTrip> round_trips;  ///< One for each other voter. Empty on a duck.

  // The state after the last step, with which the next step is compared.
  std::optional<Term> goose_term;  ///< The term of the last goose that this node has known.
  /// Since when this node has known no goose. None: it knows one.
  std::optional<Instant> no_goose_since;
  Duration no_goose_before{0};       ///< The sum of the times without a goose that are over.
  std::optional<Instant> lease_end;  ///< The end of the lease. None: this node is not the goose.
  Duration lease_promise{0};         ///< The promise at the last renewal of the lease.
  /// True if the message that the core is about to get proves the death of a node.
  bool hears_proof = false;

 private:
  void count(const Trace& trace, Instant now);
  void change(const Leadership& leadership, Instant now);
  void renewed(Instant end, Duration promise, Instant now);
  void acknowledged(const Leader& leader, Instant now);
  void see_slack(Duration slack, Instant now);
};

/// The number of values in the histogram that are above the bound with the index `bound`.
[[nodiscard]] std::uint64_t count_above(const wire::Histogram& all, std::size_t bound);

/// A warning that `promise` is too short for this machine, which stalls too often. None: `promise`
/// is long enough, as far as this node knows.
///
/// `delays` says how late the timers of this node have fired. For example, the host of a virtual
/// machine may take the processor away for 100 ms. The keeper cannot tell such a stall from a node
/// that hangs, and kills the goose after a quarter of the promise.
[[nodiscard]] std::optional<std::string> why_too_short(Duration promise,
                                                       const wire::Histogram& delays);

}  // namespace duckduckgoose::node
