#include "runner/name_lease_source.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "datadir/version.hpp"
#include "names/grant_limit.hpp"
#include "os/workload.hpp"
#include "wire/ids.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::runner {

namespace {

/// The node's response contains this text if it has accepted a dead runner's release.
constexpr const char* answer_of_node = R"("type":"answer")";

/// How long the goose has to confirm that another machine will take the name. The confirmation
/// takes a round trip, or longer on a busy machine. The name still moves if the response arrives
/// later.
constexpr Duration offer_timeout_min = std::chrono::milliseconds{250};
Duration offer_timeout(Duration promise) { return std::max(offer_timeout_min, promise / 2); }

/// How often a runner asks again while its node refuses the virtual IP.
constexpr Duration vip_retry_delay = std::chrono::milliseconds{250};

/// How often a spare asks which machine has the name, if its command uses the library. A program
/// without a runner asks just as often.
constexpr Duration holder_interval = std::chrono::seconds{2};

/// A machine with more lapses than this within `lapse_window` does not get its service back.
constexpr std::size_t lapses_tolerated = 2;
constexpr Duration lapse_window = std::chrono::minutes{10};

/// True if there are no hooks, health checks or virtual IPs. Nothing then remains to be done after
/// the command exits, and the name is free immediately.
bool has_only_command(const supervise::WorkloadSettings& settings) {
  const os::Workload& workload = settings.programs;
  return settings.has_command() && workload.on_goose.empty() && workload.on_duck.empty() &&
         workload.health_check.empty() && workload.addresses.empty();
}

static_assert(names::vip_linger_max == keeper::address_linger_max);

names::RunnerHello hello_of(const Settings& settings) {
  names::RunnerHello hello{
      .version = std::string{datadir::program_version},
      .name = settings.name,
      .priority = settings.priority,
      .hook = !settings.workload->programs.on_duck.empty() && !settings.uses_library,
      .has_vip = !settings.workload->programs.addresses.empty(),
      .delay = settings.workload->takeover_delay,
      .job = settings.schedule.has_value(),
      .notices = static_cast<bool>(settings.on_change),
      .vips = settings.workload->vips(),
      .default_delay = settings.workload->is_delay_default};
  // The run ID fills only the first half of the field.
  const std::span<std::uint8_t> mark{hello.run};
  static_cast<void>(wire::parse_hex(settings.workload->programs.containment.run_id(),
                                    mark.first(mark.size() / 2)));
  return hello;
}

}  // namespace

NameLeaseSource::NameLeaseSource(net::Loop& loop, Log& log, const Settings& settings,
                                 Listener listener)
    : RunnerLeaseSource{loop,
                        log,
                        settings,
                        std::move(listener),
                        {.needs_permit = settings.schedule.has_value(),
                         .ends_with_command = has_only_command(*settings.workload)}},
      hello_{hello_of(settings_)},
      node_{
          loop,
          settings_.node_paths,
          hello_,
          {.on_hello = [this](const names::NodeHello& hello) { on_node_hello(hello); },
           .on_response = [this](const names::RunnerResponse& response) { on_response(response); },
           .on_wakeup = [this] { send_request(); },
           .on_disconnected = [this] { listener_.on_change(); },
           .on_notice =
               [this](const names::RunnerNotice& it) {
                 notice_ = it;
                 listener_.on_change();
               }}} {}

void NameLeaseSource::start(std::string_view /*last_run*/) {
  if (net::Loop::now() < turn_.aside_until()) lease_state_.set_state(names::ClaimState::over);
  node_.connect_after(Duration{0});
}

void NameLeaseSource::on_node_hello(const names::NodeHello& hello) {
  const bool is_understood =
      hello.versions.min <= hello_.versions.max && hello_.versions.min <= hello.versions.max;
  if (!is_understood) {
    return listener_.on_end(
        {exit_code::protocol, "the local node is running version " + hello.version +
                                  ", which is incompatible with this runner; restart the runner"});
  }
  node_hello_ = hello;
  notice_ = {.has_goose = !hello.notices};  // such a node would never say that it has one
  last_report_ = {};                        // this run of the node has not received a report yet
  refusal_ = hello.refused.value_or("");
  if (refusal_.empty() && settings_.workload->has_explicit_delay() && !hello.delays) {
    refusal_ = "the node does not support DUCK_TAKEOVER_DELAY; upgrade the node and restart it";
  }
  if (refusal_.empty()) {
    send_request();
  } else {
    node_.disconnect_for(refusal_retry_delay);
  }
  listener_.on_change();
}

bool NameLeaseSource::may_renew(Instant now) const {
  return now < lease_state_.until() && !turn_.stop_has_failed();
}

/// An expired lease is never renewed, so no request is sent until its processes are dead, except
/// for a request that blocks the name.
void NameLeaseSource::send_request() {
  const Instant now = net::Loop::now();
  const auto until = lease_state_.until();
  if (!until || may_renew(now) || (now >= *until && has_unconfirmed_stop())) {
    names::RunnerRequest request = lease_state_.request(now);
    request.frees_vip = os::has_guarded_vips(settings_.workload->programs);
    request.failed = has_failed(now);
    request.link = carrier_;
    is_last_resort_ = request.is == names::ClaimState::waits && now < turn_.aside_until();
    request.last_resort = is_last_resort_;
    is_dampened_ = request.is == names::ClaimState::waits && now < dampened_until_;
    request.dampened = is_dampened_;
    if (standing_.has_lapsed) request.lapsed = now - lapses_.back();
    request.flaky = standing_.has_lapsed && lapses_.size() > lapses_tolerated;
    request.unchecked = turn_.is_unchecked();
    request.repeat = request.is == names::ClaimState::runs;
    if (hello_.delay > Duration{0} && has_lease())
      request.stop = settings_.workload->planned_stop_time(promise());
    request_number_ = request.number;
    has_response_ = false;
    node_.send(request);
  }
  arm_timer();
}

/// Tells the node whether this machine wants the name. Requires that there is no turn and that all
/// processes from the last one are dead. If aside_until() is finite, the machine is backing off
/// after a failure, and still requests the name as a last resort.
void NameLeaseSource::request_or_decline() {
  const bool declines = turn_.aside_until() == Instant::max();
  if (declines || lease_state_.until()) holder_.clear();
  lease_state_.set_state(declines ? names::ClaimState::over : names::ClaimState::waits);
  send_request();
}

void NameLeaseSource::set_unconfirmed_stop(bool has_unconfirmed_stop) {
  if (!settings_.workload->has_explicit_delay() ||
      lease_state_.has_unconfirmed_stop() == has_unconfirmed_stop)
    return;
  lease_state_.set_unconfirmed_stop(has_unconfirmed_stop);
  listener_.on_unconfirmed_stop(has_unconfirmed_stop);
  if (!lease_state_.until()) request_or_decline();
}

void NameLeaseSource::on_response(const names::RunnerResponse& response) {
  if (!response.conflict.empty()) return log_.error("name_twice", response.conflict);
  const bool is_repeat = has_response_ && response.number == request_number_ && response.token;
  if (is_repeat && !may_renew(net::Loop::now())) return;
  has_response_ = has_response_ || response.number == request_number_;
  if (response.number == request_number_) standing_.vip_refusal = response.vip_refused;
  was_vip_refused_ = was_vip_refused_ || !standing_.vip_refusal.empty();
  standing_.is_disabled = response.disabled;
  if (!response.why.empty()) holder_ = response.goose;
  if (response.superseded) supersede();
  const Duration promise_before = promise();
  lease_state_.on_response(response);
  if (is_repeat) lease_state_.postpone_request(net::Loop::now());
  const auto until = lease_state_.until();
  if (until && !has_lease()) on_new_lease(response, promise_before);
  if (until) {
    const auto delayed = lease_state_.delayed_until();
    const Instant delay_end =
        delayed ? *delayed + settings_.workload->safe_takeover_delay() : Instant{};
    perform(turn_.on_lease(net::Loop::now(),
                           {*until, *lease_state_.token(), lease_state_.must_end(), delay_end}));
    if (!has_lease()) return;
  }
  arm_timer();
  if (is_routine_renewal(response)) return listener_.on_renewal();
  refreshed_at_ = net::Loop::now();
  listener_.on_change();
}

/// After an election or a restart, the voters need a few heartbeats to confirm the delay.
bool NameLeaseSource::lacks_default_delay() const {
  const auto until = lease_state_.until();
  return hello_.default_delay && until &&
         *until > lease_state_.delayed_until().value_or(first_lease_end_) + 4 * promise();
}

void NameLeaseSource::on_new_lease(const names::RunnerResponse& response, Duration promise_before) {
  cluster_ = response.cluster_id;
  first_lease_end_ = *lease_state_.until();
  holder_.clear();  // The node's second response names this machine.
  standing_.has_lapsed = false;
  is_after_lapse_ = response.after_lapse;
  // If the previous holder timed out, it might have been using the shorter of the two promises,
  // in which case it keeps the VIP for longer. A member that owns the VIP might only be
  // restarting its node, so it gets the same time to come back.
  schedule_vip_takeover(lease_state_.is_late() || was_vip_refused_,
                        std::min(promise_before, promise()));
}

/// Reports also change with time, but rebuilding them for every renewal would waste CPU. Time alone
/// never ends the state `running`.
bool NameLeaseSource::is_routine_renewal(const names::RunnerResponse& response) const {
  const bool is_running = last_report_.state == names::ServiceState::running;
  const Instant refresh_at = refreshed_at_ + (is_running ? promise() : promise() / 4);
  return turn_.is_working() && response.token && !response.end && !response.disabled &&
         standing_.vip_refusal.empty() && net::Loop::now() < refresh_at;
}

void NameLeaseSource::send(const Turn::Effects& effects) {
  using enum Turn::Request;
  if (effects.lapsed_at && !hello_.job) {
    std::erase_if(lapses_, [](Instant it) { return net::Loop::now() - it > lapse_window; });
    lapses_.push_back(*effects.lapsed_at);
    standing_.has_lapsed = true;
  }
  switch (effects.request) {
    case none:
    case stop_renewing:  // may_renew() is false from now on.
      break;
    case ask:
    case release:
      if (!has_lease()) request_or_decline();
      break;
    case offer:
      // `runs` with `failed` yields only to a spare without `failed` (docs/protocol.md, rule N9).
      if (takers_ == Takers::any) lease_state_.set_state(names::ClaimState::leaves);
      send_request();
      await_successor(offer_timeout(promise()));
      break;
    case keep:
      lease_state_.set_state(names::ClaimState::runs);
      send_request();
      break;
  }
}

/// A runner that is only waiting needs no timer to get the name, because its node sends it a
/// RunnerWakeup.
void NameLeaseSource::arm_timer() {
  node_.set_fast_reconnect(has_lease());
  timer_.cancel();
  std::optional<Instant> at;
  const Instant now = net::Loop::now();
  if (const auto until = lease_state_.until()) {
    const auto request_at = lease_state_.request_at();
    if (node_.is_connected() && may_renew(now) && request_at) at = std::min(*request_at, *until);
  } else if (!standing_.vip_refusal.empty()) {
    at = now + vip_retry_delay;
  } else if (is_last_resort_) {
    at = turn_.aside_until();
  } else if (is_dampened_) {
    at = dampened_until_;
  } else if (now < failed_until_) {
    at = failed_until_;
  }
  if (settings_.uses_library && !lease_state_.until() && turn_.aside_until() != Instant::max())
    at = std::min(at.value_or(Instant::max()), now + holder_interval);
  if (!at) return;
  timer_ = loop_.timer_at(*at, [this] {
    if (has_lease()) return send_request();
    request_or_decline();
  });
}

keeper::Proof NameLeaseSource::death_proof() const {
  if (!has_lease()) return {};
  const names::RunnerRequest release{.number = 1,
                                     .is = names::ClaimState::over,
                                     .token = lease_state_.token(),
                                     .cluster_id = cluster_};
  return {.request = wire::encode_line(hello_) + wire::encode_line(release),
          .response = answer_of_node,
          .voters = {node_.addresses()}};
}

std::string NameLeaseSource::trouble() const {
  const std::string& name = settings_.name;
  if (has_lease()) return node_.is_connected() ? "" : "the local node is not responding";
  if (!refusal_.empty()) {
    return "the local node cannot assign " + name + " to this runner: " + refusal_;
  }
  return node_.is_connected() ? ""
                              : "waiting for the local node (" + settings_.node +
                                    "); start it with " + settings_.how_to_start_node;
}

std::string NameLeaseSource::holder() const {
  return has_lease() || node_.is_connected() ? holder_ : "";
}

void NameLeaseSource::add_facts(StateFacts& facts) const {
  if (standing_.has_lapsed && facts.stop_cause.empty())
    facts.stop_cause = end_cause(ReleaseReason::lease_ran_low);
  if (facts.why_cut_off.empty() && !notice_.has_goose)
    facts.why_cut_off = "the local node sees no goose, because it cannot reach a quorum";
  if (!has_lease() || !node_hello_ || !node_hello_->notices) return;
  facts.awaits_cause = notice_.token != lease_state_.token();
  if (!facts.awaits_cause) facts.start_cause = notice_.cause;
}

/// The node shows the report in `status`, because that is where operators look first.
void NameLeaseSource::report(const names::Report& report) {
  if (report != last_report_ && node_.send(report)) last_report_ = report;
}

bool NameLeaseSource::has_failed(Instant now) const {
  if (!has_lease()) return now < failed_until_;
  return turn_.is_failing() || (turn_.has_offer() && takers_ == Takers::unfailed);
}

/// The release can be sent before this call, and a waiting runner does not poll.
void NameLeaseSource::set_failures(bool is_failing, Instant failed_until) {
  const Instant now = net::Loop::now();
  const bool had_failed = has_failed(now);
  turn_.set_failing(is_failing);
  failed_until_ = failed_until;
  if (has_failed(now) != had_failed && node_.is_connected()) send_request();
}

void NameLeaseSource::set_carrier(names::CarrierState carrier) {
  if (std::exchange(carrier_, carrier) != carrier && node_.is_connected()) send_request();
}

/// The token is the fencing token of the name, not that of the goose.
std::vector<std::string> NameLeaseSource::variables() const {
  std::vector<std::string> variables;
  if (const auto token = lease_state_.token()) {
    variables.push_back("DUCK_TOKEN=" + std::to_string(token->value));
  }
  if (node_hello_) {
    variables.push_back("DUCK_ID=" + wire::to_text(node_hello_->id));
    variables.push_back("DUCK_CLUSTER=" + node_hello_->cluster);
  }
  // The grant is not always marked as late when the previous lease has expired, so neither text can
  // say that the lease was released.
  std::string cause = "the previous lease on " + settings_.name +
                      (is_after_lapse_ ? " was not renewed in time" : " has ended");
  if (lease_state_.is_late() && !is_after_lapse_)
    cause = "no other machine holds a lease on " + settings_.name;
  variables.push_back("DUCK_CAUSE=" + cause);
  return variables;
}

std::string NameLeaseSource::end_cause(ReleaseReason why) const {
  if (turn_.is_superseded()) return "another machine has already taken over " + settings_.name;
  switch (why) {
    case ReleaseReason::stopped:
    case ReleaseReason::removed:
      return "its runner was stopped";
    case ReleaseReason::unhealthy:
      return "its health check failed";
    case ReleaseReason::command_failed:
      return "its command failed";
    case ReleaseReason::command_ended:
      return "its command exited";
    case ReleaseReason::keeper_silent:
    case ReleaseReason::keeper_dead:
      return "its keeper stopped responding";
    case ReleaseReason::lease_ran_low:
    case ReleaseReason::lost_election:
      return "the lease on " + settings_.name + " was not renewed in time";
    case ReleaseReason::handover:
    case ReleaseReason::dead:
      break;
  }
  // A node that sends no notices does not distinguish the two cases.
  return settings_.name +
         (standing_.is_disabled ? " has been disabled" : " is moving or has been disabled");
}

}  // namespace duckduckgoose::runner
