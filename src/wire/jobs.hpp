#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "jobs/job_table.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"

/// The JSON documents about scheduled jobs (docs/api.md and docs/protocol.md).
namespace duckduckgoose::wire {

inline constexpr std::string_view jobs_path = "/jobs";
/// The request targets for calls between nodes. HTTP clients cannot reach these targets.
inline constexpr std::string_view job_request_target = "/jobs/request";
inline constexpr std::string_view job_table_target = "/jobs/table";

/// The latest run of a job, as GET /jobs shows it.
struct JobStatus {
  std::string name{};
  jobs::RunState state = jobs::RunState::waiting;
  std::uint64_t period_ms = 0;
  WallTime invoked{};
  std::uint64_t invoked_ms = 0;  ///< The time since `invoked`.
  std::uint8_t attempts = 0;
  // The next five members describe the latest attempt, if there is one.
  std::optional<NodeId> id{};
  std::optional<std::string> address{};
  std::optional<WallTime> started{};
  std::optional<std::uint64_t> lasted_ms{};  ///< For a running job, the time so far.
  std::optional<std::uint8_t> exit_code{};
  std::optional<WallTime> last_success{};
  /// Set if a later scheduled run was skipped because this one was still in progress.
  std::optional<WallTime> skipped{};
  // The notes on the finished attempt, as in jobs::JobRequest.
  std::string killed{};
  bool service_down = false;
  bool failing = false;  ///< See jobs::JobRecord::is_failing().

  /// True if the latest run might be incomplete, whatever its exit code.
  [[nodiscard]] bool is_in_doubt() const { return !killed.empty() || service_down; }
};
/// The response to GET /jobs.
struct JobList {
  std::vector<JobStatus> jobs{};
};

/// The goose's request to read a voter's table, or to replace it with `table`.
struct JobTableCall {
  Term term{};
  std::optional<jobs::JobTable> table{};
};

/// The run that a machine's latest invocation of a job has joined (rule J2).
struct JoinedRun {
  std::string name{};
  std::uint64_t invocation = 0;
  std::uint64_t run = 0;
  Duration began{0};    ///< A reading of JobTable::clock.
  bool failed = false;  ///< The machine's latest finished attempt, in any run, failed (rule J10).
};
/// The contents of the file `jobs` in a data directory.
struct SavedJobs {
  ClusterId cluster_id{};
  WallTime saved{};  ///< The wall-clock time that corresponds to `table.clock`.
  jobs::JobTable table{};
  std::vector<JoinedRun> joined{};
};

/// The following two functions accept the documents above, as well as JobRequest, JobResponse and
/// JobTable.
template <class Document>
[[nodiscard]] std::string to_job_json(const Document& document);
template <class Document>
[[nodiscard]] std::expected<Document, WireError> parse_job_json(std::string_view json);

[[nodiscard]] std::string_view enum_name(jobs::RunState state);

}  // namespace duckduckgoose::wire
