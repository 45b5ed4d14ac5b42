#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"

/// The records of scheduled jobs (docs/protocol.md, rules J1 to J15). A job holds its name like a
/// service, and that lease alone keeps two copies from overlapping. The records only say whether a
/// run is still due, so losing one can at worst repeat a run.
namespace duckduckgoose::jobs {

/// A table with this many records of the maximum size still fits into one call between nodes.
inline constexpr std::size_t jobs_max = 128;
inline constexpr std::uint8_t attempts_max = 3;
inline constexpr Duration period_min = std::chrono::seconds{2};
inline constexpr Duration window_max = std::chrono::hours{1};
/// A job is forgotten after this many periods without an invocation, but not before
/// `retention_min`.
inline constexpr int retention_periods = 3;
inline constexpr Duration retention_min = std::chrono::days{35};
/// How far one voter can put the table's clock ahead. It is enough to end every window.
inline constexpr Duration clock_lead_max = std::chrono::days{1};
/// The limit of JobTable::clock, which must fit into a JSON integer.
inline constexpr Duration clock_max = std::chrono::years{250};

/// From this period on, one failed run makes a job `failing`. Other jobs need two in a row.
inline constexpr Duration rare_period = std::chrono::hours{1};
inline constexpr std::uint8_t failures_max = 2;

/// The size limit of JobRequest::killed.
inline constexpr std::size_t killed_bytes_max = 64;

/// How long after a run's first invocation other invocations still join that run.
[[nodiscard]] constexpr Duration join_window(Duration period) {
  return std::min(period / 2, window_max);
}

/// How long a witness, or a machine whose latest attempt failed, lets the others go first (J10).
[[nodiscard]] constexpr Duration head_start_of(Duration period) {
  return std::min<Duration>(join_window(period) / 4, std::chrono::seconds{5});
}

/// An invocation's request to the goose. Sending it again is always safe.
struct JobRequest {
  std::uint64_t number = 0;  ///< The serial number, which the response repeats.
  std::string name{};
  std::uint64_t invocation = 0;  ///< A random number that identifies the invocation.
  Duration period{0};
  Duration age{0};        ///< The time since the invocation began.
  Duration clock{0};      ///< The `clock` of the last response, which proves that `age` is recent.
  std::uint64_t run = 0;  ///< The run that the invocation has joined. 0: none yet.
  /// The lease under which the invocation wants to start an attempt, or has finished one.
  std::optional<Token> token{};
  std::optional<std::uint8_t> exit_code{};  ///< Set if the attempt has finished.
  Duration lasted{0};                       ///< How long the finished attempt took.
  bool now = false;       ///< The invocation has --now, so it is not a scheduled one.
  std::string service{};  ///< The service that the job follows. Empty: none.
  /// Set if the invocation cannot execute the job's program: the exit code for that (J15).
  std::optional<std::uint8_t> start_error{};
  // The notes on a finished attempt (J13).
  std::string killed{};       ///< The names of the background processes that had to be killed.
  bool service_down = false;  ///< The job exited with 0, but its service did not keep running.
  // The invocation's node fills in the rest.
  std::uint64_t after = 0;  ///< The run that the machine's previous invocation joined.
  Duration previous{0};     ///< When that invocation began, by JobTable::clock.
  NodeId node{};
  std::string address{};
  bool operator==(const JobRequest&) const = default;
};

/// The goose's decision on a JobRequest. The first two verdicts leave the request undecided.
enum class JobVerdict : std::uint8_t {
  unconfirmed,  ///< The request could not be decided yet.
  stale,        ///< The request's `clock` is too old, so it must be sent again with the new one.
  waiting,      ///< The run is due, and no attempt is known to be in progress.
  running,      ///< An attempt is in progress.
  start,        ///< The invocation can start its attempt.
  finished,     ///< A `why` means that the reported result came too late to be accepted.
  abandoned,    ///< All attempts of the run were interrupted.
  skipped,      ///< The previous run is still in progress.
  refused,      ///< The job cannot run until an operator changes something.
};

/// The goose's response to a JobRequest.
struct JobResponse {
  std::uint64_t number = 0;
  JobVerdict verdict = JobVerdict::unconfirmed;
  Duration clock{0};         ///< JobTable::clock when the goose decided.
  std::uint64_t run = 0;     ///< The run that the invocation belongs to. 0: none.
  std::uint8_t attempt = 0;  ///< The number of the run's latest attempt.
  std::string why{};         ///< An explanation for people, as a clause. It can be empty.
  // The remaining members are optional. The first three describe the run for messages.
  std::optional<Duration> age{};  ///< The time since the run's first invocation began.
  std::string address{};          ///< The machine of the latest attempt.
  std::optional<std::uint8_t> exit_code{};
  bool early = false;   ///< The request has started a run that J1 alone would have joined.
  bool quiet = false;   ///< Another machine reports that this run was skipped.
  bool yields = false;  ///< The node adds this if its machine gives the others a head start.
  bool operator==(const JobResponse&) const = default;
};

/// What the goose knows about the lease on a job's name.
struct JobLease {
  std::optional<Token> token{};  ///< None: no machine is known to hold the lease.
  /// False while the holder is unreachable, or a new goose might not have heard from it yet.
  bool is_certain = false;
};

/// The state of a job's latest run, as it is shown to users.
enum class RunState : std::uint8_t { waiting, running, succeeded, failed, interrupted, missed };

/// The latest run of one job. All times are readings of JobTable::clock.
struct JobRecord {
  std::string name{};
  Duration period{0};
  std::uint64_t run = 0;  ///< Increases with each run, even if a record is lost or forgotten.
  std::uint64_t invocation = 0;  ///< The invocation that created the run.
  Duration invoked{0};           ///< When the run's first invocation began.
  /// Set if --now has started the run: when the last scheduled run's window began (J11).
  std::optional<Duration> scheduled{};
  std::optional<Duration> skipped{};  ///< When a later run was last skipped because of this one.
  NodeId skipped_on{};                ///< The machine that was the first to skip that run.
  std::uint8_t attempts = 0;
  // The next four members describe the latest attempt.
  Token token{};
  NodeId node{};
  std::string address{};
  Duration started{0};
  std::optional<std::uint8_t> exit_code{};  ///< Set if the run has finished.
  Duration lasted{0};
  std::optional<Duration> succeeded{};  ///< When any run of the job last finished with code 0.
  // The notes on the finished attempt, as in JobRequest.
  std::string killed{};
  bool service_down = false;
  /// How many earlier runs have failed since the last success, up to `failures_max` (J14).
  std::uint8_t failures = 0;
  /// Whether the service of an unfinished run was last seen disabled. None: that is unknown, as in
  /// a record that was saved without this key.
  std::optional<bool> excused{};
  std::optional<std::uint8_t> start_error{};  ///< As in JobRequest, until an attempt starts.
  bool operator==(const JobRecord&) const = default;

  [[nodiscard]] RunState state(Duration clock, const JobLease& lease) const;
  /// True if enough runs have failed to raise an alarm (J14). `is_awaited`: an invocation is still
  /// waiting to make an attempt.
  [[nodiscard]] bool is_failing(Duration clock, const JobLease& lease, bool is_awaited) const;
  /// True if the job is no longer invoked (J9).
  [[nodiscard]] bool is_unused(Duration clock) const;
};

/// The records of all jobs. The goose changes the table, and sends the voters a complete copy.
struct JobTable {
  ConfigVersion stamp{};  ///< The term of the goose that wrote it, and a count of its changes.
  /// The table's own clock, which the node that has the table advances as time passes. The
  /// machines' clocks therefore need not agree. It starts high enough that no invocation begins
  /// before 0.
  Duration clock = std::chrono::days{1000};
  std::vector<JobRecord> jobs{};  ///< Sorted by name.

  [[nodiscard]] const JobRecord* find(const std::string& name) const;
  /// Applies a request at the time `clock`. The response must not be sent until a quorum has saved
  /// the table (J6). `is_disabled` refers to the request's service.
  [[nodiscard]] JobResponse decide(const JobRequest& request, const JobLease& lease,
                                   bool is_disabled = false);
  void advance(Duration elapsed) { clock = std::min(clock + elapsed, clock_max); }
  /// Turns the clock back if it is too far ahead of both the records and the slowest voter's clock,
  /// which is `lead` behind it. One wrong wall clock must not make the cluster forget its jobs
  /// (J8).
  void limit_clock_lead(Duration lead);
};

}  // namespace duckduckgoose::jobs
