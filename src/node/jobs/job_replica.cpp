#include "node/jobs/job_replica.hpp"

#include <algorithm>
#include <utility>

#include "datadir/layout.hpp"

namespace duckduckgoose::node {

namespace {

constexpr Duration disk_poll_interval = std::chrono::milliseconds{1};
/// A goose has only one call in progress, so exceeding this limit means that the disk is hung.
constexpr std::size_t waiting_max = 16;

/// If the wall clock has moved backwards, the age is unknown, so the next invocation must run (J8).
Duration age_of(const wire::SavedJobs& file) {
  const auto age = wall_now() - file.saved;
  if (age < Duration{0}) return jobs::window_max;
  return std::min<Duration>(age, jobs::retention_periods * wire::duration_max);
}

}  // namespace

JobReplica::JobReplica(const Context& context, const Engine& engine)
    : context_{context},
      engine_{engine},
      file_{context.directory.path(), datadir::jobs_name, BackgroundFile::Durability::synced},
      updated_at_{net::Loop::now()} {
  const auto text = file_.read();
  if (text && !*text) return;
  auto saved = text ? wire::parse_job_json<wire::SavedJobs>(**text)
                    : std::unexpected{wire::WireError{text.error().message()}};
  if (!saved) {
    context_.log.warn("jobs", "cannot read the job records in " + file_.path() + ": " +
                                  saved.error().reason + "; a finished run might be repeated");
    return;
  }
  saved_ = *std::move(saved);
  saved_.table.advance(age_of(saved_));
}

/// Another cluster's records are dropped, because its terms and tokens mean nothing in this one.
void JobReplica::advance() {
  const ClusterId cluster = engine_.record().cluster.id;
  if (saved_.cluster_id != cluster) saved_ = {.cluster_id = cluster};
  const Instant now = net::Loop::now();
  saved_.table.advance(now - std::exchange(updated_at_, now));
}

const jobs::JobTable& JobReplica::table() {
  advance();
  return saved_.table;
}

/// A node never returns to an earlier term. Once a new goose has read this copy, the previous goose
/// therefore cannot change it.
void JobReplica::serve(wire::JobTableCall call, OnReply on_reply) {
  advance();
  if (call.term != engine_.record().term) return on_reply({.status = wrong_term_status});
  if (!call.table) return on_reply({.status = 200, .body = wire::to_job_json(saved_.table)});
  if (call.table->stamp >= saved_.table.stamp) saved_.table = *std::move(call.table);
  save();
  if (pending_replies_.size() >= waiting_max) return on_reply({.status = 200});
  pending_replies_.push_back(std::move(on_reply));
  await_disk();
}

void JobReplica::save() {
  saved_.saved = wall_now();
  file_.write(wire::to_job_json(saved_));
}

/// A failed write is acknowledged too: a full disk must not keep a cleanup job from running.
void JobReplica::await_disk() {
  if (file_.is_writing()) {
    timer_ =
        context_.loop.timer_at(net::Loop::now() + disk_poll_interval, [this] { await_disk(); });
    return;
  }
  if (const auto write_error = file_.write_error()) {
    context_.log.repeat(LogLevel::warn, "jobs", "jobs file",
                        "cannot write the job records to " + file_.path() + ": " +
                            write_error.message() +
                            "; a run might be repeated if this node restarts");
  }
  for (OnReply& it : std::exchange(pending_replies_, {})) it({.status = 200});
}

void JobReplica::add_previous_run(jobs::JobRequest& request) {
  advance();
  const auto last = std::ranges::find(saved_.joined, request.name, &wire::JoinedRun::name);
  if (last == saved_.joined.end() || last->invocation == request.invocation) return;
  request.after = last->run;
  request.previous = last->began;
}

/// An invocation with --now must not make the next scheduled one look like a retry (J11).
void JobReplica::record_joined(const jobs::JobRequest& request, const jobs::JobResponse& response) {
  advance();
  const auto found = std::ranges::find(saved_.joined, request.name, &wire::JoinedRun::name);
  const wire::JoinedRun last = found == saved_.joined.end() ? wire::JoinedRun{} : *found;
  const Duration began = response.clock - std::min(request.age, response.clock);
  std::erase_if(saved_.joined, [&](const auto& it) { return it.name == request.name; });
  if (saved_.joined.size() >= jobs::jobs_max) saved_.joined.erase(saved_.joined.begin());
  saved_.joined.push_back({request.name, request.invocation, response.run,
                           request.now ? last.began : began, last.failed});
  save();
}

void JobReplica::record_result(const jobs::JobRequest& request) {
  advance();
  const auto last = std::ranges::find(saved_.joined, request.name, &wire::JoinedRun::name);
  const bool failed = request.exit_code != 0;
  if (last != saved_.joined.end() && std::exchange(last->failed, failed) != failed) save();
}

bool JobReplica::has_failed_here(const std::string& name) const {
  const auto last = std::ranges::find(saved_.joined, name, &wire::JoinedRun::name);
  return last != saved_.joined.end() && last->failed;
}

}  // namespace duckduckgoose::node
