#include "node/jobs/job_coordinator.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::node {

namespace {

using jobs::JobVerdict;

constexpr std::size_t pending_max = 1024;
/// The delay before retrying a call if the voter has not seen this term yet or is not connected.
constexpr Duration call_retry_delay = std::chrono::milliseconds{20};
/// A waiting invocation repeats its request every second.
constexpr Duration waiting_timeout = std::chrono::seconds{5};

wire::JobStatus status_of(const jobs::JobRecord& job, Duration clock, jobs::JobLease lease,
                          bool is_awaited) {
  const auto ago = [clock](Duration time) { return std::max(clock - time, Duration{0}); };
  const auto wall_time = [&ago, now = wall_now()](Duration time) {
    return std::max(wire::WallTime{},
                    std::chrono::floor<std::chrono::milliseconds>(now - ago(time)));
  };
  wire::JobStatus status{
      .name = job.name,
      .state = job.state(clock, lease),
      .period_ms = ms_of(job.period),
      .invoked = wall_time(job.invoked),
      .invoked_ms = ms_of(ago(job.invoked)),
      .attempts = job.attempts,
      .exit_code = job.exit_code || job.excused == true ? job.exit_code : job.start_error,
      .last_success = job.succeeded.transform(wall_time),
      .killed = job.killed,
      .service_down = job.service_down,
      .failing = job.is_failing(clock, lease, is_awaited)};
  if (job.skipped > job.invoked + jobs::join_window(job.period))
    status.skipped = wall_time(*job.skipped);
  if (job.exit_code) status.lasted_ms = ms_of(job.lasted);
  if (job.attempts > 0 || status.exit_code) status.address = job.address;
  if (job.attempts == 0) return status;
  status.id = job.node;
  status.started = wall_time(job.started);
  if (status.state == jobs::RunState::running) status.lasted_ms = ms_of(ago(job.started));
  return status;
}

}  // namespace

const jobs::JobTable& JobCoordinator::table() {
  const bool is_current = is_loaded_ && term_ == engine_.record().term;
  if (!is_current) return replica_.table();
  const Instant now = net::Loop::now();
  table_.advance(now - std::exchange(updated_at_, now));
  return table_;
}

wire::JobList JobCoordinator::list() {
  const jobs::JobTable& all = table();
  wire::JobList list;
  for (const jobs::JobRecord& it : all.jobs) {
    if (it.is_unused(all.clock)) continue;
    const auto awaited = awaited_until_.find(it.name);
    const bool is_awaited = awaited != awaited_until_.end() && net::Loop::now() < awaited->second;
    list.jobs.push_back(status_of(it, all.clock, granter_.lease_on_job(it.name), is_awaited));
  }
  return list;
}

void JobCoordinator::decide(std::optional<jobs::JobRequest> request, OnResponse on_response) {
  if (pending_.size() >= pending_max) {
    return on_response(jobs::JobResponse{.why = "the goose has too many pending requests"});
  }
  pending_.push_back({std::move(request), std::move(on_response), net::Loop::now() + timeout});
  resume_at(net::Loop::now());
}

/// A node that has just connected might have been upgraded, or might have missed a write.
void JobCoordinator::on_cluster_change(NodeId linked) {
  if (!voters_.empty()) resume_at(net::Loop::now());
  voters_.erase(linked);
  // New voters need the records even if no job is invoked in this term, because the next goose
  // might read the table only from them.
  if (pending_.empty() && engine_.leads(net::Loop::now()) && !replica_.table().jobs.empty())
    decide(std::nullopt, [](const auto& /*response*/) {});
}

/// All work is done from the loop, so no callback can re-enter resume().
void JobCoordinator::resume_at(Instant at) {
  timer_ = context_.loop.timer_at(at, [this] { resume(); });
}

bool JobCoordinator::has_quorum(const std::function<bool(const Voter&)>& holds) {
  const std::vector<Member>& all = engine_.config().members;
  const auto count = std::ranges::count_if(all, [&](auto& it) { return holds(voters_[it.id]); });
  return std::cmp_greater_equal(count, majority_of(all.size()));
}

void JobCoordinator::resume() {
  const Instant now = net::Loop::now();
  const bool leads = engine_.leads(now);
  const bool is_new_term = std::exchange(term_, engine_.record().term) != engine_.record().term;
  if (is_new_term) {
    voters_.clear();
    table_ = {};
    updated_at_ = now;
    clock_lead_.reset();
    is_loaded_ = false;
  }
  if (leads && !pending_.empty() && !is_loaded_ && has_quorum(&Voter::has_sent_table)) {
    is_loaded_ = true;
    table_.limit_clock_lead(clock_lead_.value_or(Duration{0}));
    // An earlier table might have been lost. If its times and run numbers came up again, a machine
    // that remembers one of them would seem to be retrying (J2).
    if (table_.stamp == ConfigVersion{})
      table_.advance(std::min<Duration>(wall_now().time_since_epoch(), jobs::clock_max / 2));
  }
  std::list<Pending> done;
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto it = next++;
    if (!leads || is_new_term) it->response.reset();
    if (leads && !it->response) apply(*it);
    const bool is_saved = it->response && has_quorum([&](const Voter& voter) {
                            return voter.saved_stamp >= it->needed_stamp;
                          });
    if (leads && !is_saved && now < it->until) continue;
    if (leads && !is_saved) it->response = {.why = "a quorum has not saved the job's record"};
    done.splice(done.end(), pending_, it);
  }
  if (!pending_.empty()) resume_at(now + call_retry_delay);
  if (leads && (is_loaded_ || !pending_.empty())) {
    for (const Member& it : engine_.config().members) call(it.id);
  }
  for (Pending& it : done) it.on_response(std::move(it.response));
}

std::string JobCoordinator::why_refused(const std::optional<jobs::JobRequest>& request) {
  if (!has_quorum([](const Voter& it) { return !it.is_too_old; }))
    return "too many voters do not support jobs; upgrade or replace them";
  if (!request || request->run != 0) return {};  // A run that has begun is allowed to finish.
  if (auto why = why_promise_is_too_long("jobs", engine_.config().promise)) return *std::move(why);
  if (granter_.is_service(request->name))
    return "a service already has this name; choose another name for the job";
  return {};
}

/// Decides the request, provided the table has been read.
void JobCoordinator::apply(Pending& pending) {
  if (std::string why = why_refused(pending.request); !why.empty()) {
    pending.response = {.verdict = JobVerdict::refused, .why = std::move(why)};
    return;
  }
  if (!is_loaded_) return;
  pending.response = {.verdict = JobVerdict::waiting};
  if (!pending.request) return;
  const std::vector<jobs::JobRecord> before = table().jobs;
  const jobs::JobRequest& request = *pending.request;
  pending.response = table_.decide(request, granter_.lease_on_job(request.name),
                                   engine_.config().find_disabled(request.service) != nullptr);
  note_waiting(request, pending.response->verdict);
  if (pending.response->verdict == JobVerdict::stale) return;
  // The table that was read might be on only one voter, so it has to be written back as well.
  if (table_.jobs != before || table_.stamp.term != term_)
    table_.stamp = {.term = term_, .version = table_.stamp.version + 1};
  pending.needed_stamp = table_.stamp;
}

void JobCoordinator::note_waiting(const jobs::JobRequest& request, JobVerdict verdict) {
  const Instant now = net::Loop::now();
  std::erase_if(awaited_until_, [now](const auto& it) { return it.second <= now; });
  if (!request.start_error && (verdict == JobVerdict::waiting || verdict == JobVerdict::running))
    awaited_until_[request.name] = now + waiting_timeout;
}

/// Reads the voter's table, or brings it up to date.
void JobCoordinator::call(NodeId id) {
  Voter& voter = voters_[id];
  const bool is_done = is_loaded_ ? voter.saved_stamp >= table_.stamp : voter.has_sent_table;
  if (is_done || voter.call || voter.is_too_old) return;
  wire::JobTableCall body{.term = term_};
  if (is_loaded_) body.table = table();
  const auto written = body.table.transform([](const auto& it) { return it.stamp; });
  voter.call = ++last_call_;
  auto reply_to = [this, id, written,
                   number = last_call_](const std::optional<wire::Reply>& reply) {
    const auto found = voters_.find(id);
    if (found == voters_.end() || found->second.call != number) return;
    found->second.call.reset();
    if (reply && reply->status != JobReplica::wrong_term_status)
      on_reply(found->second, written, *reply);
  };
  if (id == engine_.id()) return replica_.serve(std::move(body), reply_to);
  if (!peers_.call(id, "POST", std::string{wire::job_table_target}, wire::to_job_json(body),
                   reply_to))
    voter.call.reset();
}

/// Keeps the newest table. Also keeps the most advanced clock, because a later time makes it more
/// likely that a job runs (J8).
void JobCoordinator::on_reply(Voter& voter, const std::optional<ConfigVersion>& written,
                              const wire::Reply& reply) {
  const Instant now = net::Loop::now();
  resume_at(now);
  voter.is_too_old = reply.status != 200;
  if (voter.is_too_old) return;
  if (written) voter.saved_stamp = *written;
  if (written || is_loaded_) return;
  auto theirs = wire::parse_job_json<jobs::JobTable>(reply.body).value_or(jobs::JobTable{});
  voter.has_sent_table = true;
  if (theirs.stamp == ConfigVersion{}) return;
  table_.advance(now - std::exchange(updated_at_, now));
  const Duration slowest =
      clock_lead_ ? std::min(table_.clock - *clock_lead_, theirs.clock) : theirs.clock;
  table_.clock = theirs.clock = std::max(table_.clock, theirs.clock);
  clock_lead_ = table_.clock - slowest;
  if (theirs.stamp > table_.stamp) table_ = std::move(theirs);
}

}  // namespace duckduckgoose::node
