#include "wire/jobs.hpp"

#include <algorithm>

#include "wire/described_core.hpp"
#include "wire/described_names.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"

namespace duckduckgoose::jobs {

BOOST_DESCRIBE_ENUM(RunState, waiting, running, succeeded, failed, interrupted, missed)
BOOST_DESCRIBE_STRUCT(JobRecord, (),
                      (name, period, run, invocation, invoked, scheduled, skipped, skipped_on,
                       attempts, token, node, address, started, exit_code, lasted, succeeded,
                       killed, service_down, failures, excused, start_error))
BOOST_DESCRIBE_STRUCT(JobTable, (), (stamp, clock, jobs))

std::optional<std::string> validate(const JobRequest& request) {
  if (!names::is_valid_name(request.name)) return "invalid job name";
  if (!request.service.empty() && !names::is_valid_name(request.service))
    return "invalid service name";
  if (request.period < period_min || request.period > wire::duration_max) return "invalid period";
  if (request.run > wire::integer_max / 2) return "invalid run";
  if (request.address.size() > wire::address_bytes_max) return "the address is too long";
  if (request.exit_code && !request.token) return "an exit code requires a token";
  const auto is_plain = [](char it) { return it >= ' ' && it <= '~' && it != '"' && it != '\\'; };
  if (request.killed.size() > killed_bytes_max || !std::ranges::all_of(request.killed, is_plain))
    return "invalid process names";
  return std::nullopt;
}

/// Checks that the names are valid, because they appear unescaped in metrics and messages, and that
/// the table is sorted, because it is searched by name.
static std::optional<std::string> validate(const JobTable& table) {
  const bool is_valid = table.jobs.size() <= jobs_max && table.clock <= clock_max &&
                        std::ranges::is_sorted(table.jobs, {}, &JobRecord::name) &&
                        std::ranges::all_of(table.jobs, names::is_valid_name, &JobRecord::name);
  return is_valid ? std::nullopt : std::optional<std::string>{"invalid table of jobs"};
}

}  // namespace duckduckgoose::jobs

namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(JobStatus, (),
                      (name, state, period_ms, invoked, invoked_ms, attempts, id, address, started,
                       lasted_ms, exit_code, last_success, skipped, killed, service_down, failing))
BOOST_DESCRIBE_STRUCT(JobList, (), (jobs))
BOOST_DESCRIBE_STRUCT(JobTableCall, (), (term, table))
BOOST_DESCRIBE_STRUCT(JoinedRun, (), (name, invocation, run, began, failed))
BOOST_DESCRIBE_STRUCT(SavedJobs, (), (cluster_id, saved, table, joined))

template <>
inline constexpr bool json::omit_if_default<&jobs::JobRecord::node> = true;
template <>
inline constexpr bool json::omit_if_default<&jobs::JobRecord::skipped_on> = true;
template <>
inline constexpr bool json::omit_if_default<&JoinedRun::failed> = true;
template <>
inline constexpr bool json::omit_if_default<&jobs::JobRecord::killed> = true;
template <>
inline constexpr bool json::omit_if_default<&jobs::JobRecord::service_down> = true;
template <>
inline constexpr bool json::omit_if_default<&jobs::JobRecord::failures> = true;
template <>
inline constexpr bool json::omit_if_default<&JobStatus::failing> = true;
template <>
inline constexpr bool json::omit_if_default<&JobStatus::killed> = true;
template <>
inline constexpr bool json::omit_if_default<&JobStatus::service_down> = true;

template <class Document>
std::string to_job_json(const Document& document) {
  return json::stringify(document);
}
template std::string to_job_json(const jobs::JobRequest&);
template std::string to_job_json(const jobs::JobResponse&);
template std::string to_job_json(const jobs::JobTable&);
template std::string to_job_json(const JobList&);
template std::string to_job_json(const JobTableCall&);
template std::string to_job_json(const SavedJobs&);

template <class Document>
std::expected<Document, WireError> parse_job_json(std::string_view json) {
  return json::parse_as<Document>(json, frame_bytes_max);
}
template std::expected<jobs::JobRequest, WireError> parse_job_json(std::string_view);
template std::expected<jobs::JobResponse, WireError> parse_job_json(std::string_view);
template std::expected<jobs::JobTable, WireError> parse_job_json(std::string_view);
template std::expected<JobList, WireError> parse_job_json(std::string_view);
template std::expected<JobTableCall, WireError> parse_job_json(std::string_view);
template std::expected<SavedJobs, WireError> parse_job_json(std::string_view);

std::string_view enum_name(jobs::RunState state) { return json::enum_text(state); }

}  // namespace duckduckgoose::wire
