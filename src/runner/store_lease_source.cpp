#include "runner/store_lease_source.hpp"

#include <algorithm>
#include <utility>

#include "os/exit_code.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::runner {

namespace {

/// Why a turn ended, as a human-readable phrase that follows the machine's name.
std::string why_over(ReleaseReason reason, const Settings& settings) {
  const bool serves_library = !settings.external_store->library_socket.empty();
  switch (reason) {
    case ReleaseReason::stopped:
    case ReleaseReason::removed:
      return "was stopped";
    case ReleaseReason::unhealthy:
      return "failed its health command";
    case ReleaseReason::command_failed:
      return serves_library && settings.workload->programs.on_goose.empty()
                 ? "lost its program"
                 : "failed at its command or a hook";
    case ReleaseReason::command_ended:
      return serves_library ? "ended its turn" : "has finished its command";
    case ReleaseReason::keeper_silent:
    case ReleaseReason::keeper_dead:
      return "got no answer from its keeper";
    case ReleaseReason::lease_ran_low:
    case ReleaseReason::lost_election:
      return "could not renew its record in time";
    case ReleaseReason::handover:
      return "handed over";
    case ReleaseReason::dead:
      return "died";
  }
  std::unreachable();
}

}  // namespace

StoreLeaseSource::StoreLeaseSource(net::Loop& loop, Log& log, const Settings& settings,
                                   Listener listener)
    : RunnerLeaseSource{loop, log, settings, std::move(listener), {.keeps_handover_reason = true}},
      store_settings_{*settings.external_store},
      store_{store_settings_.open(
          loop, {.on_error =
                     [this](const std::string& message) {
                       if (message == store_->refusal()) return;  // trouble() reports it
                       log_.repeat(LogLevel::warn, "store", "store", message, net::Loop::now());
                     },
                 .on_dead =
                     [this] {
                       listener_.on_end(
                           {exit_code::try_again,
                            "the helper processes for " + store_settings_.location + " have died"});
                     }})} {}

void StoreLeaseSource::start(std::string_view last_run) {
  const std::string& machine = store_settings_.machine;
  const std::string& run_id = settings_.workload->programs.containment.run_id();
  const bool serves_library = !store_settings_.library_socket.empty();
  // A program outlives its sidecar, and can rely on a grant until the lease expires (rule L9).
  const bool can_reclaim = !last_run.empty() && !serves_library;
  elector_.emplace(elector::LeaseElector::Settings{
      .own_name = elector::runner_name(machine, run_id),
      .previous_name = can_reclaim ? elector::runner_name(machine, last_run) : "",
      .ttl = store_settings_.ttl});
  if (serves_library) serve_library();
  reconcile();
}

void StoreLeaseSource::serve_library() {
  const auto on_error = [this](const std::string& message) {
    listener_.on_end({exit_code::configuration, "--library-socket: " + message});
  };
  library_.emplace(loop_, log_, settings_, *this, *elector_,
                   LibraryServer::Listener{[this] { reconcile(); }, on_error, listener_.describe});
  library_->listen();
}

bool StoreLeaseSource::has_open_grant() const {
  return library_ && library_->granter().is_open(net::Loop::now());
}

/// Tells the elector whether this machine wants the lease, and reads the store immediately.
void StoreLeaseSource::reconcile() {
  if (!elector_) return;
  const Instant aside_until = turn_.aside_until();
  if (!poller_ && aside_until != Instant::max()) {
    poller_.emplace(loop_, *elector_, *store_,
                    [this](bool has_response) { on_read(has_response); });
  }
  const Instant now = net::Loop::now();
  const bool is_aside = now < aside_until;
  elector_->set_wants_lease(!is_aside && (!library_ || library_->granter().wants_lease(now)));
  if (poller_ && !turn_.stop_has_failed()) poller_->poll_now();
  timer_.cancel();
  if (!has_lease() && is_aside && aside_until != Instant::max())
    timer_ = loop_.timer_at(aside_until, [this] { reconcile(); });
}

/// An operator can ask for a successor too, by writing to the record.
void StoreLeaseSource::on_read(bool has_response) {
  has_response_ = has_response;
  inherit_hold();
  if (!is_any_successor_sought()) elector_->set_volunteers(true);
  elector_->set_has_failed(net::Loop::now() < failed_until_);
  if (store_->refusal().empty()) {
    standing_.refused_since.reset();
  } else if (!standing_.refused_since) {
    standing_.refused_since = net::Loop::now();
  }
  if (const auto until = elector_->until()) {
    if (!has_lease()) schedule_vip_takeover(elector_->took_over_expired(), promise());
    perform(
        turn_.on_lease(net::Loop::now(), {*until, elector_->token(), elector_->has_successor()}));
  }
  if (library_) library_->follow_lease();
  if (!elector_->sought_successor().empty())
    await_successor(std::min(elector::successor_timeout, store_settings_.ttl));
  listener_.on_change();
}

/// A command dies with its runner, but an application beside a sidecar does not, and might still
/// rely on a hold that the previous runner granted.
void StoreLeaseSource::inherit_hold() {
  if (settings_.workload->has_command() || !elector_->is_held_by_previous_runner()) return;
  if (std::exchange(has_inherited_hold_, true)) return;
  const Instant until = net::Loop::now() + elector::hold_max(elector_->last_read()->record->ttl);
  elector_->hold_until(until);
  listener_.send_hold(until);  // Only a dead keeper misses this, and it releases nothing.
}

/// The keeper releases the record if this process dies, so it has to know of the hold first.
std::optional<Instant> StoreLeaseSource::hold(Duration wanted) {
  const auto lease = this->lease();
  if (!lease || lease->revocation) return std::nullopt;
  const Instant until =
      std::min(net::Loop::now() + std::min(wanted, elector::hold_max(promise())), lease->until);
  if (!listener_.send_hold(until)) return std::nullopt;
  elector_->hold_until(until);
  return until;
}

Duration StoreLeaseSource::release_timeout() const {
  // A grant is renewed while its program finishes, but never beyond the lease.
  if (has_open_grant()) return promise() + elector::script_timeout(promise());
  const Duration held_for = elector_ ? elector_->held_until() - net::Loop::now() : Duration{0};
  return std::max(held_for, Duration{0}) + elector::script_timeout(promise());
}

/// While the work is failing, the record keeps asking for a successor. The record has no room to
/// list the machines that have failed, so any machine that is not standing aside can respond.
void StoreLeaseSource::set_failures(bool is_failing, Instant failed_until) {
  failed_until_ = failed_until;
  const bool begins = is_failing && !turn_.is_failing();
  const bool ends = !is_failing && turn_.is_failing();
  turn_.set_failing(is_failing);
  if (ends && !turn_.has_offer()) withdraw_offer();
  if (begins && turn_.is_active() && elector_->sought_successor().empty())
    elector_->seek_successor(elector::any_machine);
}

bool StoreLeaseSource::is_any_successor_sought() const {
  if (!elector_ || !elector_->last_read()) return false;
  const auto& record = elector_->last_read()->record;
  return record && (record->handover_to == elector::any_machine ||
                    record->handover_to == elector::unfailed_machine);
}

/// The first spare to respond wins. If the work has failed on the previous holder too, the machines
/// on which it has not are therefore asked first.
void StoreLeaseSource::begin_offer() {
  const auto& record = elector_->last_read()->record;
  const auto has_ended_by = [&](ReleaseReason why) {
    return record && record->end_reason == elector::sanitised(why_over(why, settings_));
  };
  const bool asks_twice =
      takers_ == Takers::any && !turn_.is_failing() && !turn_.has_offer(ReleaseReason::handover) &&
      (has_ended_by(ReleaseReason::command_failed) || has_ended_by(ReleaseReason::unhealthy));
  const bool is_choosy = asks_twice || takers_ == Takers::unfailed;
  elector_->seek_successor(is_choosy ? elector::unfailed_machine : elector::any_machine);
  offer_timer_.cancel();
  if (!asks_twice) return;
  const Duration timeout = std::min(elector::successor_timeout, store_settings_.ttl);
  await_successor(2 * timeout);
  offer_timer_ = loop_.timer_at(net::Loop::now() + timeout, [this] {
    // The offer might be over, or an operator might have named a successor.
    if (elector_->sought_successor() != elector::unfailed_machine) return;
    elector_->seek_successor(elector::any_machine);
    poller_->poll_now();
  });
}

/// The record does not say who has asked for a successor. A request that is already there comes
/// from a failing holder, which keeps it up. A later one might be an operator's, and would expire.
void StoreLeaseSource::dampen_until(Instant until) {
  if (!is_any_successor_sought()) return;
  elector_->set_volunteers(false);
  dampen_timer_ = loop_.timer_at(until, [this] {
    elector_->set_volunteers(true);
    reconcile();
  });
}

void StoreLeaseSource::send(const Turn::Effects& effects) {
  using enum Turn::Request;
  if (library_) library_->follow_lease();
  switch (effects.request) {
    case none:
      break;
    case ask:
      reconcile();
      break;
    case offer:
      begin_offer();
      poller_->poll_now();
      break;
    case keep:
      elector_->seek_successor(turn_.is_failing() ? elector::any_machine : "");
      poller_->poll_now();
      break;
    case stop_renewing:
      poller_->pause();
      break;
    case release:
      elector_->end_turn(effects.why ? why_over(*effects.why, settings_)
                                     : elector::reason_stop_failed);
      reconcile();
      break;
  }
}

bool StoreLeaseSource::is_release_confirmed() const {
  if (has_open_grant()) return false;
  return !elector_ || !elector_->last_read() || !elector_->may_hold(net::Loop::now());
}

/// The keeper knows nothing of grants, so it must not release a lease that serves them (rule L9).
keeper::Proof StoreLeaseSource::death_proof() const {
  if (!poller_ || library_) return {};
  return {.request = {}, .response = {}, .voters = {{store_settings_.release_address}}};
}

std::string StoreLeaseSource::trouble() const {
  if (!poller_) return {};
  if (std::string refusal = store_->refusal(); !refusal.empty()) return refusal;
  const std::string& location = store_settings_.location;
  if (!has_response_) {
    return has_lease() ? location + " is not responding"
                       : "waiting for a response from " + location;
  }
  if (!poller_->are_writes_lost()) return {};
  const bool is_script = location.starts_with("script:");
  return location +
         " is not saving this runner's updates to the lease record, even though no other machine "
         "is writing to it" +
         (is_script ? "; test the script with `duckduckgoose try-elector " + location + "`" : "");
}

/// The record can name this machine before its turn has begun, and after the turn has ended.
std::string StoreLeaseSource::holder() const {
  if (has_lease()) return elector::sanitised(store_settings_.machine);
  if (!has_response_ || !elector_->last_read()->record || elector_->may_hold(net::Loop::now()))
    return {};
  return std::string{elector::machine_of(elector_->last_read()->record->holder)};
}

std::optional<Token> StoreLeaseSource::holder_token() const {
  if (has_lease() || holder().empty()) return turn_.token();
  return elector_->last_read()->record->token;
}

/// The very first start is delayed by one `ttl`. The text explains this, so that the delay does
/// not confuse users.
std::string StoreLeaseSource::waiting_text() const {
  const auto& read_result = elector_ ? elector_->last_read() : std::nullopt;
  if (!read_result || !read_result->record) return RunnerLeaseSource::waiting_text();
  const elector::LeaseRecord& record = *read_result->record;
  if (library_ && elector_->may_hold(net::Loop::now())) return RunnerLeaseSource::waiting_text();
  if (library_ && holder() == elector::sanitised(store_settings_.machine)) {
    return "waiting as a spare for " + settings_.name +
           " until the lease of an earlier sidecar on this machine is released or expires";
  }
  if (!record.holder.empty()) {
    return RunnerLeaseSource::waiting_text() + ", which is on " +
           std::string{elector::machine_of(record.holder)};
  }
  if (record.ttl == Duration{0} || !record.successor.empty()) {
    return RunnerLeaseSource::waiting_text();
  }
  return "the lease record for " + settings_.name + " is new, so this machine is waiting " +
         wire::format_duration(record.ttl) +
         " in case another machine is still running the service";
}

std::vector<std::string> StoreLeaseSource::variables() const {
  if (!elector_ || !elector_->last_read()) return {};
  const auto& record = elector_->last_read()->record;
  const std::string cause = record ? elector::describe_end(*record) : "";
  return {"DUCK_TOKEN=" + std::to_string(elector_->token().value),
          "DUCK_CAUSE=" + (cause.empty() ? "no machine held the lease before" : cause)};
}

std::string StoreLeaseSource::end_cause(ReleaseReason why) const {
  return store_settings_.machine + " " +
         std::string{elector::display_text(why_over(why, settings_))};
}

}  // namespace duckduckgoose::runner
