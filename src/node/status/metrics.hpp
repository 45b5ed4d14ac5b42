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

/// The least of the values that were seen within the last hour, kept by the minute.
class LeastInHour {
 public:
  void see(Duration value, Instant now);
  /// None: no value was seen.
  [[nodiscard]] std::optional<Duration> get(Instant now) const;

 private:
  struct Minute {
    std::int64_t number = std::numeric_limits<std::int64_t>::min();  ///< Since the machine started.
    Duration least{0};
  };
  std::array<Minute, 60> minutes_{};
};

/// What GET /metrics shows of a node's past (docs/api.md). The links, HTTP, the loop and the
/// goose's command have counters of their own.
struct Metrics {
  /// A node that starts knows no goose yet.
  explicit Metrics(Instant now) : no_goose_since{now} {}

  /// To be called after each step of the core.
  void stepped(const Effects& effects, const Raft& raft, Instant now);

  /// The sum of all times in which this node has known no goose.
  [[nodiscard]] Duration time_without_goose(Instant now) const {
    return no_goose_before + (no_goose_since ? now - *no_goose_since : Duration{0});
  }

  wire::Tally elections{{"pre_vote", 0}, {"vote", 0}};
  wire::Tally goose_changes{{"handover", 0},       {"removed", 0},         {"newer_term", 0},
                            {"proof_of_death", 0}, {"promise_ran_out", 0}, {"lost_majority", 0},
                            {"lease_ran_low", 0},  {"unguarded", 0},       {"unhealthy", 0},
                            {"command_failed", 0}};
  wire::Tally tenure_ends{{"handover", 0},      {"removed", 0},       {"newer_term", 0},
                          {"lost_majority", 0}, {"lease_ran_low", 0}, {"unguarded", 0},
                          {"unhealthy", 0},     {"command_failed", 0}};
  wire::Tally refusals{{"other_cluster", 0}, {"other_node", 0}, {"old_incarnation", 0},
                       {"clone", 0},         {"old_copy", 0},   {"term_jump", 0}};
  std::uint64_t keeper_releases = 0;
  std::uint64_t foreign_clusters = 0;

  wire::Histogram gaps;         ///< At each change: how long this node had known no goose.
  wire::Histogram lease_slack;  ///< What was left of the lease at each renewal. 0: it had ended.
  LeastInHour least_slack;

  /// How long a voter took to acknowledge the newest round.
  struct RoundTrip {
    NodeId voter{};
    Instant sent{};                  ///< When that round was sent.
    std::optional<Duration> took{};  ///< None: no round was acknowledged since the election.
  };
  std::vector<RoundTrip> round_trips;  ///< Empty if this node is not the goose.

  // The next step is compared with these.
  std::optional<Term> goose_term;  ///< Of the last goose that this node has known.
  std::optional<Instant> no_goose_since;
  Duration no_goose_before{0};
  std::optional<Instant> lease_end;
  Duration lease_promise{0};  ///< When the lease was renewed last.
  bool hears_proof = false;   ///< The message that comes next carries the proof of a death.

 private:
  void count(const Trace& trace, Instant now);
  void change(const Leadership& leadership, Instant now);
  void renewed(Instant end, Duration promise, Instant now);
  void acknowledged(const Leader& leader, Instant now);
  void see_slack(Duration slack, Instant now);
};

}  // namespace duckduckgoose::node
