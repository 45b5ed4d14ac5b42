#include "jobs/job_table.hpp"

#include <utility>

namespace duckduckgoose::jobs {

namespace {

/// A request can create a run only if it has spent at most this long in transit.
Duration transit_max(Duration period) {
  return std::min<Duration>(join_window(period) / 4, std::chrono::seconds{1});
}

/// True if the record's attempt is or might be in progress.
bool might_run(const JobRecord& record, const JobLease& lease) {
  if (record.attempts == 0 || record.exit_code) return false;
  return lease.token ? lease.token == record.token : !lease.is_certain;
}

bool is_after_window(const JobRecord& record, const JobRequest& request, Duration began) {
  return began > record.scheduled.value_or(record.invoked) + join_window(request.period);
}

/// Whether the request is for a later run than the record's (J1, J2).
bool needs_new_run(const JobRecord& record, const JobRequest& request, Duration began) {
  if (request.run != 0) return request.run > record.run;      // The newer record was lost.
  if (request.invocation == record.invocation) return false;  // The request was sent again.
  if (request.after == record.run) return true;
  // A retry on another machine might have replaced the run that this machine had joined.
  if (request.previous <= began && began - request.previous < join_window(request.period))
    return true;
  return is_after_window(record, request, began);
}

/// The number follows the clock, because a later record than this one might have been lost. If its
/// number were used again, a machine that had joined the lost run would seem to be retrying (J2).
std::uint64_t next_run(const JobRecord& record, Duration clock) {
  return std::max(record.run, static_cast<std::uint64_t>(clock / period_min)) + 1;
}

/// Records a skipped run. Returns false if another machine has already skipped the same run (J3).
bool note_skip(JobRecord& record, const JobRequest& request, Duration began, Duration clock) {
  if (request.now || request.start_error) return true;
  if (record.skipped && began <= *record.skipped + join_window(request.period))
    return record.skipped_on == request.node;
  record.skipped = clock;
  record.skipped_on = request.node;
  return true;
}

/// The result of an attempt that has lost its lease is still accepted, unless another attempt has
/// started (J5). A repeated report must not change the record, or it would need another save.
void finish(JobRecord& record, const JobRequest& request, Duration clock) {
  const bool is_accepted =
      request.run == record.run && !record.exit_code && request.token >= record.token;
  if (request.exit_code == 0 && (is_accepted || record.succeeded < clock - request.age)) {
    record.succeeded = clock;
    record.failures = 0;
  }
  if (!is_accepted) return;
  record.excused.reset();
  record.exit_code = request.exit_code;
  record.lasted = request.lasted;
}

/// Notes are never removed, because the report without them might arrive again (J13). They use the
/// space that a record reserves for a very long address, so that a full table still fits in a call.
void add_notes(JobRecord& record, const JobRequest& request) {
  constexpr std::size_t noted_address_bytes_max = 160;
  const bool is_same_attempt = record.run == request.run && record.token <= request.token;
  if (!is_same_attempt || record.address.size() > noted_address_bytes_max) return;
  if (record.killed.empty()) record.killed = request.killed;
  record.service_down = record.service_down || request.service_down;
}

/// Starts an attempt, provided that the request's token holds the lease (J4).
JobVerdict start_attempt(JobRecord& record, const JobRequest& request, const JobLease& lease,
                         Duration clock) {
  if (request.token != lease.token) return JobVerdict::unconfirmed;
  if (request.token == record.token) return JobVerdict::start;
  ++record.attempts;
  record.token = *request.token;
  record.node = request.node;
  record.address = request.address;
  record.started = clock;
  record.start_error.reset();
  return JobVerdict::start;
}

JobVerdict advance_run(JobRecord& record, const JobRequest& request, const JobLease& lease,
                       Duration clock) {
  using enum JobVerdict;
  if (request.exit_code) {
    finish(record, request, clock);
    add_notes(record, request);
  }
  if (request.exit_code || record.exit_code) return finished;
  const bool is_running = might_run(record, lease);
  if (!is_running && record.attempts >= attempts_max) return abandoned;
  if (request.token) return start_attempt(record, request, lease, clock);
  return is_running && lease.is_certain ? running : waiting;
}

/// Records why a run that is due might never finish (J14, J15).
void note_obstacles(JobRecord& record, const JobRequest& request, bool is_disabled) {
  if (record.exit_code) return;
  if (!request.service.empty() || !record.excused.has_value()) record.excused = is_disabled;
  if (record.attempts == 0 && request.start_error) {
    record.start_error = request.start_error;
    record.address = request.address;
  }
}

/// The number of failed runs in a row, if no further attempt of the latest run follows.
std::uint8_t final_failures(const JobRecord& record, Duration clock, const JobLease& lease) {
  using enum RunState;
  const RunState state = record.state(clock, lease);
  const bool is_judged = record.exit_code || record.excused == false;
  const bool counts = is_judged && record.failures < failures_max &&
                      (state == failed || state == interrupted || state == missed);
  return static_cast<std::uint8_t>(record.failures + (counts ? 1 : 0));
}

}  // namespace

RunState JobRecord::state(Duration clock, const JobLease& lease) const {
  using enum RunState;
  if (exit_code) return exit_code == 0 ? RunState::succeeded : failed;
  if (attempts > 0) return might_run(*this, lease) ? running : interrupted;
  if (start_error && excused == false) return failed;
  return clock > invoked + join_window(period) ? missed : waiting;
}

/// A run that --now has started does not wait for other machines (J11).
bool JobRecord::is_failing(Duration clock, const JobLease& lease, bool is_awaited) const {
  const bool can_be_joined = !scheduled && clock <= invoked + join_window(period);
  const bool is_over =
      exit_code || attempts >= attempts_max || (lease.is_certain && !is_awaited && !can_be_joined);
  const int count = is_over ? final_failures(*this, clock, lease) : failures;
  return count >= (period >= rare_period ? 1 : failures_max);
}

bool JobRecord::is_unused(Duration clock) const {
  return clock - skipped.value_or(invoked) > std::max(retention_min, retention_periods * period);
}

const JobRecord* JobTable::find(const std::string& name) const {
  const auto found = std::ranges::find(jobs, name, &JobRecord::name);
  return found == jobs.end() ? nullptr : &*found;
}

void JobTable::limit_clock_lead(Duration lead) {
  Duration certain = clock - lead;
  for (const JobRecord& it : jobs) {
    certain = std::max({certain, it.invoked, it.started, it.skipped.value_or(certain),
                        it.succeeded.value_or(certain)});
  }
  clock = std::min(clock, certain + clock_lead_max);
}

JobResponse JobTable::decide(const JobRequest& request, const JobLease& lease, bool is_disabled) {
  JobResponse response{.number = request.number, .clock = clock};
  const auto respond = [&response](JobVerdict verdict, std::string why = {}) {
    response.verdict = verdict;
    response.why = std::move(why);
    return response;
  };
  const Duration began = clock - std::min(request.age, clock);
  std::erase_if(jobs, [this](const JobRecord& it) { return it.is_unused(clock); });
  auto record = std::ranges::lower_bound(jobs, request.name, {}, &JobRecord::name);
  const bool is_known = record != jobs.end() && record->name == request.name;
  if (!is_known || needs_new_run(*record, request, began)) {
    // A delayed request would make its invocation appear to have begun later than it did.
    const bool is_recent =
        request.clock <= clock && clock - request.clock <= transit_max(request.period);
    if (!is_recent) return respond(JobVerdict::stale);
    if (!is_known && jobs.size() >= jobs_max) {
      return respond(JobVerdict::refused,
                     "the cluster has reached its limit of " + std::to_string(jobs_max) + " jobs");
    }
    if (!is_known) record = jobs.emplace(record);
    if (request.run == 0 && might_run(*record, lease)) {  // J3
      if (!lease.is_certain) return respond(JobVerdict::unconfirmed);
      response.quiet = !note_skip(*record, request, began, clock);
      return respond(JobVerdict::skipped,
                     "the previous run is still in progress on " + record->address);
    }
    response.early = is_known && request.run == 0 && !is_after_window(*record, request, began);
    *record = {.name = request.name,
               .period = request.period,
               .run = request.run != 0 ? request.run : next_run(*record, clock),
               .invocation = request.invocation,
               .invoked = began,
               .scheduled = request.now ? std::optional{record->scheduled.value_or(record->invoked)}
                                        : std::nullopt,
               .succeeded = record->succeeded,
               .failures = is_known ? final_failures(*record, clock, lease) : std::uint8_t{0}};
  }
  note_obstacles(*record, request, is_disabled);
  response.verdict = advance_run(*record, request, lease, clock);
  if (request.exit_code && request.token < record->token)
    response.why = "the job had already started again on " + record->address;
  response.run = record->run;
  response.attempt = record->attempts;
  response.age = clock - std::min(record->invoked, clock);
  response.address = record->address;
  response.exit_code = record->exit_code;
  return response;
}

}  // namespace duckduckgoose::jobs
