#include "node/names/name_exchange.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "names/grant_authority.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::node {

namespace {

constexpr std::string_view question_type = "names_request";

void wake_by(std::optional<Instant>& wake_at, std::optional<Instant> at) {
  if (at) wake_at = std::min(*at, wake_at.value_or(*at));
}

names::NameAgent::Options options_of(const Record& record) {
  return {.starts = record.starts, .cluster = record.cluster.id, .promise = record.config.promise};
}

}  // namespace

/// Every response to the holder's node renews the grant in full, about ten times per promise. While
/// an operator is shortening the promise, grants are only half as long, which must not be mistaken
/// for silence.
bool is_silent(Duration left, Duration promise) { return left < promise * 3 / 4; }

std::optional<std::string> why_promise_is_too_long(std::string_view users, Duration promise) {
  if (promise <= names::promise_max_with_names) return std::nullopt;
  const std::string most = wire::to_text(names::promise_max_with_names);
  return std::string{users} + " require an election timeout of at most " + most +
         ", but it is set to " + wire::to_text(promise) + "; run `duckduckgoose set promise " +
         most + "`";
}

NameExchange::NameExchange(const Context& context, Engine& engine, Peers& peers, Listener listener)
    : context_{context},
      engine_{engine},
      peers_{peers},
      listener_{std::move(listener)},
      agent_{options_of(engine.record()), net::Loop::now()},
      runners_{context,
               engine.id(),
               {.on_attach = std::bind_front(&NameExchange::attach, this),
                .on_request = std::bind_front(&NameExchange::on_request, this),
                .on_leave =
                    [this](names::RunnerId who) {
                      agent_.detach(net::Loop::now(), who);
                      sync_.on_change();
                      units_.poll_soon();
                      update_soon();
                    },
                .on_report = [this] { sync_.on_change(); },
                .on_active = std::bind_front(&NameExchange::check_for_conflict, this),
                .on_job =
                    [this](names::RunnerId who, const jobs::JobRequest& request) {
                      listener_.on_job(request,
                                       [this, who](const auto& it) { runners_.send(who, it); });
                    },
                .on_job_exit = listener_.on_job_exit,
                .on_hold = std::bind_front(&NameExchange::hold_for_job, this)}},
      sync_{context, engine, peers, [this] { return local_runners(); }},
      units_{context,
             {.is_attached = std::bind_front(&NameExchange::is_attached, this),
              .on_change = [this] { sync_.on_change(); }}},
      name_log_{context.log} {
  runners_.set_cluster(engine.record().cluster.name);
  grant_history_.on_vote(
      engine.raft().may_vote_at());  // This covers promises made in earlier runs.
}

std::optional<std::vector<names::NameAllocator::View>> NameExchange::view(Instant now) const {
  if (!allocator_ || !engine_.leads(now)) return std::nullopt;
  auto views = allocator_->view(now);
  std::erase_if(views, [this](const auto& it) { return is_job(it.name); });
  return views;
}

bool NameExchange::is_attached(const std::string& name) const {
  const auto entry = agent_.entries().find(name);
  return entry != agent_.entries().end() && !entry->second.runners.empty();
}

names::Report NameExchange::report_for(const std::string& name) const {
  if (!is_attached(name)) return {};
  return runners_.report_of(agent_.entries().at(name).runners.front().id);
}

std::optional<TimedStatus> NameExchange::local_runner(const std::string& name) const {
  using enum names::ServiceState;
  if (!is_attached(name) || is_local_job(name)) {
    const auto unit = units_.missing().find(name);
    if (unit == units_.missing().end()) return std::nullopt;
    return TimedStatus{{.name = name,
                        .state = unit->second.state,
                        .why = unit->second.why,
                        .stop_failed = unit->second.stop_failed,
                        .delay = unit->second.delay},
                       unit->second.since};
  }
  const auto& first = agent_.entries().at(name).runners.front();
  names::Report report = runners_.report_of(first.id);
  TimedStatus runner{{.name = name,
                      .state = report.state,
                      .why = report.why.empty() ? report.trouble : report.why,
                      .job = std::move(report.job),
                      .unready = report.unready,
                      .unhealthy_token = report.unhealthy_token,
                      .delay = first.delay,
                      .units = std::move(report.units)},
                     runners_.state_since(first.id)};
  runner.status.stop_failed = report.on_duck_failure.has_value();
  if (report.state == waiting && context_.directory.is_cordoned()) {
    runner.status.state = aside;
    runner.status.why = "its node is cordoned";
    runner.status.cordoned = true;
  }
  return runner;
}

RunnerSync::MachineRunners NameExchange::local_runners() const {
  RunnerSync::MachineRunners all;
  const auto add = [&](const auto& by_name) {
    for (const auto& [name, ignored] : by_name) {
      if (auto runner = local_runner(name)) all[name] = *std::move(runner);
    }
  };
  add(agent_.entries());
  add(units_.missing());
  return all;
}

std::optional<Instant> NameExchange::hold(const std::string& name, Duration wanted) {
  const auto until = agent_.hold(net::Loop::now(), name, wanted);
  update();
  return until;
}

std::optional<names::NameAllocator::MoveResult> NameExchange::move(
    const std::string& name, std::optional<NodeId> successor) {
  const Instant now = net::Loop::now();
  if (!allocator_ || !engine_.leads(now)) return std::nullopt;
  const names::NameAllocator::MoveResult moved = allocator_->move(now, name, successor);
  update();
  return moved;
}

bool NameExchange::has_stopped(const std::string& name, Instant now) const {
  if (!allocator_ || find_failed_stop(name)) return false;
  return allocator_->has_stopped(now, names::authority_of(engine_.raft()), name);
}

std::optional<NodeId> NameExchange::find_failed_stop(const std::string& name) const {
  const auto service = sync_.services().find(name);
  if (service == sync_.services().end()) return std::nullopt;
  for (const auto& [id, runner] : service->second) {
    if (runner.status.stop_failed) return id;
  }
  return std::nullopt;
}

bool NameExchange::needs_attention(const wire::RunnerStatus& runner) const {
  if (is_disabled(runner.name)) return runner.stop_failed;
  return runner.state == names::ServiceState::failed || !report_for(runner.name).trouble.empty();
}

std::optional<Duration> NameExchange::next_promise(Duration wanted) {
  if (!allocator_) return wanted;  // the core refuses the change
  update();                        // the allocator must know the current promise
  return allocator_->next_promise(net::Loop::now(), wanted);
}

void NameExchange::on_joined() {
  const Record& record = engine_.record();
  agent_.join(record.cluster.id);
  runners_.set_cluster(record.cluster.name);
}

void NameExchange::on_goose_change(const Leadership& leadership) {
  sync_.on_goose_change();
  if (!leadership.own_tenure) return allocator_.reset();
  if (allocator_ && tenure_ == leadership.own_tenure) return;
  tenure_ = leadership.own_tenure;
  changes_seen_ = 0;
  expedite_timer_.cancel();
  const Instant now = net::Loop::now();
  allocator_.emplace(*tenure_, engine_.config().promise, now,
                     earlier_grants(leadership.cause, now));
}

NameExchange::NodeState NameExchange::node_state() const {
  const Raft& core = engine_.raft();
  const Leadership known = core.leadership();
  const auto authority = names::authority_of(core);
  return {.goose = known.leader,
          .is_linked = known.leader && peers_.has(known.leader->id),
          .term = known.term,
          .config = engine_.config().stamp,
          .authority = authority ? std::optional{authority->version} : std::nullopt,
          .is_cordoned = context_.directory.is_cordoned()};
}

/// The core takes many steps per second, and most of them change nothing here.
void NameExchange::on_step() {
  if (const Leader* const leader = engine_.raft().leader(); leader != nullptr && allocator_) {
    const Instant now = net::Loop::now();
    grant_history_.on_leading(now, engine_.config().promise, leader->tenure.term,
                              allocator_->is_cautious(now), *engine_.raft().lease_end());
  }
  for (const std::string& name : disables_.update(engine_.config())) {
    if (is_attached(name))
      runners_.send(agent_.entries().at(name).runners.front().id, names::RunnerWakeup{});
  }
  if (is_active() && node_state() != last_state_) update();
}

/// Batches all runner messages from one loop iteration into a single frame to the goose.
void NameExchange::update_soon() {
  if (update_timer_.was_set()) return;
  update_timer_ = context_.loop.timer_at(net::Loop::now(), [this] {
    update_timer_.cancel();
    update();
  });
}

/// On the goose, the agent and the allocator can each create work for the other. A few rounds are
/// enough to settle, and the next step would pick up anything left over.
void NameExchange::update() {
  if (!is_active() || engine_.has_failed()) return;
  constexpr int rounds_max = 8;
  const bool was_cordoned = std::exchange(last_state_, node_state()).is_cordoned;
  if (was_cordoned != last_state_.is_cordoned && !agent_.entries().empty()) sync_.on_change();
  agent_.cordon(last_state_.is_cordoned);
  std::optional<Instant> wake_at;
  bool is_done = false;
  for (int round = 0; round < rounds_max && !is_done; ++round) {
    const Instant now = net::Loop::now();
    wake_at.reset();
    const bool is_agent_done = update_agent(now, wake_at);
    is_done = update_allocator(now, wake_at) && is_agent_done;
  }
  std::erase_if(jobs_, [this](const std::string& it) { return !agent_.entries().contains(it); });
  name_log_.update(agent_, jobs_, engine_.config().promise, net::Loop::now());
  const std::uint64_t changes = allocator_ ? allocator_->change_count() : 0;
  if (std::exchange(changes_seen_, changes) != changes) listener_.on_holder_change();
  for (const auto& it : agent_.entries()) {
    for (const auto& runner : it.second.runners)
      runners_.notify(runner.id, [&] { return notice_for(it.first, it.second); });
  }
  timer_.cancel();
  if (wake_at) timer_ = context_.loop.timer_at(*wake_at, [this] { update(); });
}

/// The goose sends its history after the grant, and might still correct the cause "ended".
names::RunnerNotice NameExchange::notice_for(const std::string& name,
                                             const names::NameAgent::Entry& entry) const {
  const bool is_new = net::Loop::now() < entry.first_granted_at + NameHistory::report_timeout;
  for (const wire::PastTenure& turn : context_.history.names().turns_for(name)) {
    if (turn.token == entry.token && !(is_new && turn.cause_code == "ended"))
      return {last_state_.goose.has_value(), turn.token, turn.cause};
  }
  return {last_state_.goose.has_value()};
}

/// False: the agent has sent a request to the local allocator.
bool NameExchange::update_agent(Instant now, std::optional<Instant>& wake_at) {
  const Leadership known = engine_.leadership();
  const auto term = known.leader ? std::optional{known.term} : std::nullopt;
  const names::NameAgent::Effects effects = agent_.effects(now, term);
  for (const names::RunnerId runner : effects.wakeups) runners_.send(runner, names::RunnerWakeup{});
  wake_by(wake_at, effects.wake_at);
  serves_runners_ = !term || effects.must_send || effects.wake_at || !agent_.entries().empty();
  if (!effects.must_send) return true;
  if (known.leader->id == engine_.id()) {
    auto request = agent_.request(now, *term, names::Transport::own_frame);
    if (!allocator_ || !request) return true;
    allocator_->on_request(now, engine_.raft().self(), *request, names::Transport::own_frame);
    return false;
  }
  // Without a link, or if the goose runs an older version, the request waits for a heartbeat.
  const bool can_ask = peers_.has(known.leader->id) && outdated_goose_ != known.leader;
  if (!can_ask) return true;
  if (auto request = agent_.request(now, *term, names::Transport::own_frame)) {
    peers_.send(known.leader->id, wire::encode(*request));
  }
  return true;
}

/// False: the allocator has responded to the local agent.
bool NameExchange::update_allocator(Instant now, std::optional<Instant>& wake_at) {
  if (!has_names()) return true;
  const Duration promise = engine_.config().promise;
  if (promise > names::promise_max_with_names) {
    context_.log.repeat(LogLevel::warn, "names", "promise of names",
                        "cannot assign services: the election timeout (promise) must be at most " +
                            wire::to_text(names::promise_max_with_names) + ", but is " +
                            wire::to_text(promise) + "; lower it with `duckduckgoose set promise`",
                        now);
  }
  if (engine_.config().stamp.term != tenure_->term) expedite_authority();
  names::NameAllocator::Effects effects =
      allocator_->effects(now, names::authority_of(engine_.raft()));
  wake_by(wake_at, effects.wake_at);
  bool is_done = true;
  for (auto& [to, response] : effects.responses) {
    if (to == engine_.raft().self()) {
      agent_.on_response(now, response);
      lapses_.on_response(response);
      is_done = false;
    } else {
      peers_.send(to.id, wire::encode(response));
    }
  }
  if (effects.renew_version) renew_version();
  return is_done;
}

/// A new goose can renew grants only after its second round, which stamps the configuration (N1).
/// Asking for a confirmation brings that round forward. The core might be in the middle of a step.
void NameExchange::expedite_authority() {
  if (expedite_timer_.was_set()) return;
  expedite_timer_ = context_.loop.timer_at(
      net::Loop::now(), [this] { engine_.confirm([](const Answer& /*response*/) {}); });
}

/// Called when the tokens of this configuration version are exhausted (N7). The change is deferred
/// because the core might be in the middle of a step. If the core refuses, the allocator asks again
/// after the next step.
void NameExchange::renew_version() {
  if (std::exchange(is_renewing_, true)) return;
  renewal_timer_ = context_.loop.timer_at(net::Loop::now(), [this] {
    engine_.change_config(RenewVersion{},
                          [this](const Answer& /*response*/) { is_renewing_ = false; });
  });
}

/// Rule N1 requires a response to be built under a valid lease, just before it is written. The core
/// has already saved its record, because perform() sends last, so only the link's queue remains
/// between the response and the network. That delay is harmless, as is a stall at this point: the
/// holder measures its lease from its request (N2), which predates this response, and the next
/// goose waits out all grants made under the lease checked here (N3).
wire::NamePayload NameExchange::heartbeat_payload(NodeId to, Instant now) {
  // The first heartbeats of a tenure are sent before there is an allocator.
  wire::NamePayload about{.is_cautious = !allocator_ || allocator_->is_cautious(now)};
  if (!has_names()) return about;
  const Raft& core = engine_.raft();
  const auto link = std::ranges::find(core.links(), to, [](const auto& it) { return it.who.id; });
  if (link == core.links().end()) return about;
  auto response = allocator_->response(now, names::authority_of(core), link->who);
  if (response) about.renewal = *std::move(response);
  return about;
}

wire::NamePayload NameExchange::piggyback_for(const Message& message) {
  const Instant now = net::Loop::now();
  if (std::holds_alternative<Heartbeat>(message.body)) return heartbeat_payload(message.to, now);
  if (is_vote(message)) return vote_payload(now);
  if (!is_active()) return {};
  const Raft& core = engine_.raft();
  const auto* const reply = std::get_if<HeartbeatReply>(&message.body);
  if (reply == nullptr || reply->refused) return {};
  const Leadership known = core.leadership();
  if (!known.leader || known.leader->id != message.to || known.term != message.term) return {};
  if (auto request = agent_.request(now, known.term, names::Transport::heartbeat))
    return {*std::move(request)};
  return {};
}

/// `from` is the incarnation that sent the hello on this link. Stale messages are ignored (N6): a
/// request carries the term of the goose that it is meant for, and a response carries its request's
/// number, which no other run of this node has used.
void NameExchange::on_names(const Incarnation& from, const wire::NamePayload& name_payload,
                            names::Transport transport) {
  const Instant now = net::Loop::now();
  if (const auto* const response = std::get_if<names::RenewResponse>(&name_payload.renewal)) {
    agent_.on_response(now, *response);
    lapses_.on_response(*response);
  } else if (const auto* const request = std::get_if<names::RenewRequest>(&name_payload.renewal)) {
    if (allocator_)
      allocator_->on_request(now, from, *request, transport, lacks_grant_limit(from.id));
  } else {
    return;
  }
  update();
}

void NameExchange::on_unsupported(NodeId who, const std::string& type) {
  const auto leader = engine_.leadership().leader;
  if (type != question_type || !leader || leader->id != who) return;
  outdated_goose_ = leader;
  context_.log.warn("names",
                    "stopping services on this machine: the goose runs an older version that does "
                    "not support services; upgrade it or hand over to another node");
}

}  // namespace duckduckgoose::node
