#include "node/names/local_services.hpp"

#include <algorithm>
#include <utility>

#include "net/address.hpp"

namespace duckduckgoose::node {

namespace {

names::NameAgent::Options options_of(const Record& record, const DelayFile& delays) {
  return {.starts = record.starts,
          .cluster = record.cluster.id,
          .promise = record.config.promise,
          .echoes = names::DelayEchoes{{}, delays.loaded()}};
}

/// See names::Claim::vips. Each link can have its own owner of a link-local address.
std::vector<std::string> exclusive_vips(const names::RunnerHello& hello) {
  std::set<std::string> vips;
  for (const std::string& it : hello.vips) {
    std::string ip = net::canonical_ip(it);
    if (!ip.empty() && !net::is_link_local(ip) && vips.size() < names::vips_max)
      vips.insert(std::move(ip));
  }
  return {vips.begin(), vips.end()};
}

}  // namespace

LocalServices::LocalServices(const Context& context, const Engine& engine, const Peers& peers,
                             RunnerSync& sync, Listener listener, std::function<void()> update)
    : context_{context},
      engine_{engine},
      sync_{sync},
      listener_{std::move(listener)},
      update_{std::move(update)},
      agent_{options_of(engine.record(), delay_file_), net::Loop::now()},
      runners_{context,
               engine.id(),
               {.on_attach = std::bind_front(&LocalServices::attach, this),
                .on_request = std::bind_front(&LocalServices::on_request, this),
                .on_leave =
                    [this](names::RunnerId who) {
                      agent_.detach(net::Loop::now(), who);
                      sync_.on_change();
                      units_.poll_soon();
                      update_soon();
                    },
                .on_report = [this] { sync_.on_change(); },
                .on_active = std::bind_front(&LocalServices::check_for_conflict, this),
                .on_job =
                    [this](names::RunnerId who, const jobs::JobRequest& request) {
                      listener_.on_job(request,
                                       [this, who](const auto& it) { runners_.send(who, it); });
                    },
                .on_job_exit = listener_.on_job_exit,
                .on_hold = std::bind_front(&LocalServices::hold_for_job, this)}},
      units_{context,
             {.is_attached = std::bind_front(&LocalServices::is_attached, this),
              .on_change = [this] { sync_.on_change(); }}},
      member_addresses_{engine, peers} {
  runners_.set_cluster(engine.record().cluster.name);
}

bool LocalServices::is_attached(const std::string& name) const {
  const auto entry = agent_.entries().find(name);
  return entry != agent_.entries().end() && !entry->second.runners.empty();
}

names::Report LocalServices::report_for(const std::string& name) const {
  if (is_attached(name)) return runners_.report_of(first_runner(name).id);
  names::Report report;
  runners_.programs().amend(net::Loop::now(), name, report);
  return report;
}

/// The state is `aside`, because `stopping` and `failing` would be findings. So would a reason.
std::optional<TimedStatus> LocalServices::dead_program(const std::string& name) const {
  const ProgramLog& programs = runners_.programs();
  if (!programs.is_listed(net::Loop::now(), name)) return std::nullopt;
  const ProgramLog::Entry& death = programs.entries().at(name);
  return TimedStatus{{.name = name,
                      .state = names::ServiceState::aside,
                      .why = report_for(name).trouble,
                      .fingerprints = wire::library_fingerprints(),
                      .abandoned_token = programs.abandoned_turn(name),
                      .delay = death.delay},
                     death.died_at};
}

std::optional<TimedStatus> LocalServices::local_runner(const std::string& name) const {
  using enum names::ServiceState;
  if (!is_attached(name) || is_local_job(name)) {
    const auto unit = units_.missing().find(name);
    if (unit == units_.missing().end()) return dead_program(name);
    return TimedStatus{{.name = name,
                        .state = unit->second.state,
                        .why = unit->second.why,
                        .stop_failed = unit->second.stop_failed,
                        .delay = unit->second.delay},
                       unit->second.since};
  }
  const auto& first = first_runner(name);
  names::Report report = runners_.report_of(first.id);
  TimedStatus runner{{.name = name,
                      .state = report.state,
                      .why = report.why.empty() ? report.trouble : report.why,
                      .fingerprints = std::move(report.fingerprints),
                      .unready = report.unready,
                      .stranded = report.stranded,
                      .unhealthy_token = report.unhealthy_token,
                      .abandoned_token = runners_.programs().abandoned_turn(name),
                      .delay = first.delay,
                      .units = std::move(report.units),
                      .gave_up = report.gave_up,
                      .vip_unusable = std::move(report.vip_unusable),
                      .command_alive = report.command_alive,
                      .failed_token = report.failed_token,
                      .left_token = report.left_token,
                      .returned_token = report.returned_token,
                      .stays = runners_.stays(first.id)},
                     runners_.state_since(first.id)};
  runner.status.stop_failed = report.on_duck_failure.has_value();
  if (work_ms_.contains(name)) runner.status.work_ms = work_ms_.at(name);
  if (report.state == waiting && context_.directory.is_cordoned()) {
    runner.status.state = aside;
    runner.status.why = "its node is cordoned";
    runner.status.cordoned = true;
  }
  return runner;
}

RunnerSync::MachineRunners LocalServices::local_runners() const {
  RunnerSync::MachineRunners all;
  const auto add = [&](const auto& by_name) {
    for (const auto& [name, ignored] : by_name) {
      if (auto runner = local_runner(name)) all[name] = *std::move(runner);
    }
  };
  add(agent_.entries());
  add(units_.missing());
  add(runners_.programs().entries());
  return all;
}

bool LocalServices::needs_attention(const wire::RunnerStatus& runner) const {
  if (is_disabled(runner.name)) return runner.stop_failed;
  return runner.state == names::ServiceState::failed || !report_for(runner.name).trouble.empty();
}

std::optional<Instant> LocalServices::hold(const std::string& name, Duration wanted) {
  if (!is_attached(name)) unknown_holds_.record(net::Loop::now(), name);
  const auto until = agent_.hold(net::Loop::now(), name, wanted);
  update_();
  return until;
}

void LocalServices::record_work_time(const std::string& name, std::uint64_t ms) {
  ms = std::min(ms, wire::RunnerStatus::work_ms_max);
  if (is_attached(name) && std::exchange(work_ms_[name], ms) != ms) sync_.on_change();
}

/// The job shares this machine's clock, so the hold needs no margin for drift.
names::HoldResponse LocalServices::hold_for_job(const names::HoldRequest& request) {
  using enum names::ServiceState;
  if (!is_attached(request.name) || is_local_job(request.name)) return {.number = request.number};
  const Instant now = net::Loop::now();
  const names::NameAgent::Entry& entry = agent_.entries().at(request.name);
  const names::ServiceState state = runners_.report_of(entry.runners.front().id).state;
  const Token token = entry.token;
  const auto until = hold(request.name, std::min(request.wanted, engine_.config().promise));
  if (!until) return {.number = request.number, .superseded = entry.is_superseded};
  return {request.number, token, std::max(*until - now, Duration{0}),
          state == running || state == unknown};
}

void LocalServices::on_joined() {
  const Record& record = engine_.record();
  agent_.join(record.cluster.id);
  runners_.set_cluster(record.cluster.name);
}

std::optional<std::string> LocalServices::attach(names::RunnerId who,
                                                 const names::RunnerHello& hello) {
  is_active_ = true;
  sync_.on_change();
  if (hello.job && !is_attached(hello.name)) jobs_.insert(hello.name);
  if (!hello.job) jobs_.erase(hello.name);
  if (agent_.attach(net::Loop::now(), who, hello.name, hello.priority, hello.delay,
                    hello.might_have_vip(), hello.default_delay, exclusive_vips(hello)))
    return {};
  return "the node has reached its limit of " + std::to_string(names::names_max) + " services";
}

/// The authoritative response is sent immediately. The name's location follows separately, because
/// this node might have to ask the goose for it.
void LocalServices::on_request(names::RunnerId runner, names::RunnerRequest request) {
  const std::string name = runners_.name_of(runner);
  const std::string vip_refused = member_addresses_.why_refused(runners_.vips_of(runner));
  if (!vip_refused.empty() && !holds_name(request.is)) request.is = names::ClaimState::over;
  // A repeated response carries only the grant.
  if (!vip_refused.empty() || is_disabled(name)) request.repeat = false;
  names::RunnerResponse first = agent_.on_request(net::Loop::now(), runner, request);
  first.disabled = is_disabled(name);
  first.vip_refused = vip_refused;
  if (is_local_job(name)) first.end = false;  // A cordon waits for a job instead of moving it.
  runners_.respond(runner, first);
  lapses_.on_request(name, request);
  update_soon();
  if (request.is != names::ClaimState::waits || is_local_job(name)) return;
  listener_.find(name, [this, runner, name,
                        number = request.number](names::RunnerResponse response) {
    const auto entry = agent_.entries().find(name);
    if (entry == agent_.entries().end() || entry->second.runners.empty()) return;
    if (entry->second.runners.front().id != runner) {
      response.why += ", and another process on this machine is first in line to run the service";
    }
    response.number = number;
    response.disabled = is_disabled(name);
    runners_.send(runner, response);
  });
}

/// A spare sends no requests, so it has to be woken if its virtual IP belongs to the new peer.
void LocalServices::on_peer_hosts(NodeId who, const std::vector<std::string>& hosts) {
  member_addresses_.add(who, hosts);
  for (const auto& [name, entry] : agent_.entries()) {
    for (const auto& runner : entry.runners) {
      if (!member_addresses_.why_refused(runners_.vips_of(runner.id)).empty())
        runners_.send(runner.id, names::RunnerWakeup{});
    }
  }
}

/// A runner cannot see other machines, so this node tells it if its unit or virtual IP is already
/// in use.
void LocalServices::check_for_conflict(names::RunnerId runner) {
  auto status = local_runner(runners_.name_of(runner));
  if (!status) return;
  listener_.find_conflict(std::move(status->status), [this, runner](std::string conflict) {
    runners_.send(runner, names::RunnerResponse{.conflict = std::move(conflict)});
  });
}

/// Batches all runner messages from one loop iteration into a single frame to the goose.
void LocalServices::update_soon() {
  if (update_timer_.was_set()) return;
  update_timer_ = context_.loop.timer_at(net::Loop::now(), [this] {
    update_timer_.cancel();
    update_();
  });
}

names::NameAgent::Effects LocalServices::step(Instant now, std::optional<Term> term) {
  names::NameAgent::Effects effects = agent_.effects(now, term);
  context_.log.violations(effects.violations);
  for (const auto& [runner, response] : effects.repeats) runners_.respond(runner, response);
  for (const names::RunnerId runner : effects.wakeups) runners_.send(runner, names::RunnerWakeup{});
  is_active_ = !term || effects.must_send || effects.wake_at || !agent_.entries().empty() ||
               !agent_.echoes().heard().empty();
  return effects;
}

void LocalServices::on_response(Instant now, const names::RenewResponse& response) {
  agent_.on_response(now, response);
  lapses_.on_response(response);
}

/// Lists arrive with every heartbeat, so a later one notices that the write has completed.
void LocalServices::on_delay_list(Term term, const names::DelayList& list) {
  agent_.on_delay_list(net::Loop::now(), term, list);
  const std::vector<std::string> heard = agent_.echoes().names();
  is_active_ = is_active_ || !heard.empty();
  if (delay_file_.save(heard)) agent_.on_delays_saved(heard);
}

void LocalServices::log_changes() {
  std::erase_if(jobs_, [this](const std::string& it) { return !agent_.entries().contains(it); });
  std::erase_if(work_ms_, [this](const auto& it) { return !agent_.entries().contains(it.first); });
  name_log_.update(agent_, jobs_, engine_.config().promise, net::Loop::now());
}

/// The goose sends its history after the grant, and might still correct the cause "ended".
void LocalServices::send_notices(bool has_goose) {
  for (const auto& it : agent_.entries()) {
    const auto notice = [&]() -> names::RunnerNotice {
      const bool is_new =
          net::Loop::now() < it.second.first_granted_at + NameHistory::report_timeout;
      for (const wire::PastTenure& turn : context_.history.names().turns_for(it.first)) {
        if (turn.token == it.second.token && !(is_new && turn.cause_code == "ended"))
          return {has_goose, turn.token, turn.cause};
      }
      return {has_goose};
    };
    for (const auto& runner : it.second.runners) runners_.notify(runner.id, notice);
  }
}

}  // namespace duckduckgoose::node
