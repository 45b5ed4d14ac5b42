#include "runner/store_lease_source.hpp"

#include <algorithm>
#include <utility>

#include "os/exit_code.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::runner {

namespace {

/// Why a turn ended, as a human-readable phrase that follows the machine's name.
std::string why_over(ReleaseReason reason) {
  switch (reason) {
    case ReleaseReason::stopped:
    case ReleaseReason::removed:
      return "was stopped";
    case ReleaseReason::unhealthy:
      return "failed its health command";
    case ReleaseReason::command_failed:
      return "failed at its command or a hook";
    case ReleaseReason::command_ended:
      return "has finished its command";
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
    : RunnerLeaseSource{loop, settings, std::move(listener)},
      log_{log},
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
  elector_.emplace(elector::LeaseElector::Settings{
      .own_name = elector::runner_name(machine, run_id),
      .previous_name = last_run.empty() ? "" : elector::runner_name(machine, last_run),
      .ttl = store_settings_.ttl});
  reconcile();
}

/// Tells the elector whether this machine wants the lease, and reads the store immediately.
void StoreLeaseSource::reconcile() {
  if (!elector_) return;
  const bool is_ready = aside_until() != Instant::max();
  if (!poller_ && is_ready && !is_stopping_) {
    poller_.emplace(loop_, *elector_, *store_,
                    [this](bool has_response) { on_read(has_response); });
  }
  elector_->set_wants_lease(!is_stopping_ && net::Loop::now() >= aside_until());
  if (poller_ && !stop_has_failed_) poller_->poll_now();
  arm_timer();
}

void StoreLeaseSource::on_read(bool has_response) {
  has_response_ = has_response;
  if (store_->refusal().empty()) {
    refused_since_.reset();
  } else if (!refused_since_) {
    refused_since_ = net::Loop::now();
  }
  if (has_lease() && !had_lease_) schedule_vip_takeover(elector_->took_over_expired(), promise());
  had_lease_ = has_lease();
  if (has_lease() && !release_reason_) seek_successor();
  arm_timer();
  listener_.on_change();
}

/// Ends the turn once there is a successor. If none appears in time, the turn continues.
void StoreLeaseSource::seek_successor() {
  if (elector_->has_successor())
    return release_lease(on_answer_ ? offer_reason_ : ReleaseReason::handover);
  if (elector_->sought_successor().empty() || successor_timer_.was_set()) return;
  const Duration timeout = std::min(elector::successor_timeout, store_settings_.ttl);
  successor_timer_ = loop_.timer_at(net::Loop::now() + timeout, [this] {
    successor_timer_.cancel();
    elector_->seek_successor(is_failing_ ? elector::any_machine : std::string_view{});
    poller_->poll_now();
    if (on_answer_) std::exchange(on_answer_, {})(false);
  });
}

/// While the work is failing, the record keeps asking for a successor. The record has no room to
/// list the machines that have failed, so any machine that is not standing aside can respond.
void StoreLeaseSource::set_failures(bool is_failing, Instant /*failed_until*/) {
  const bool begins = is_failing && !is_failing_;
  is_failing_ = is_failing;
  if (begins && has_lease() && !release_reason_ && elector_->sought_successor().empty()) {
    elector_->seek_successor(elector::any_machine);
  }
}

void StoreLeaseSource::release_lease(ReleaseReason why) {
  release_reason_ = release_reason_.value_or(why);
  successor_timer_.cancel();
  if (!is_working_ && !stop_has_failed_) end_lease();
}

std::optional<supervise::LeaseSource::WorkLease> StoreLeaseSource::lease() const {
  if (!has_lease()) return std::nullopt;
  WorkLease lease{.until = *elector_->until(), .token = elector_->token()};
  if (release_reason_) lease.revocation = make_revocation(*release_reason_);
  return lease;
}

void StoreLeaseSource::stop_renewing() {
  poller_->pause();
  successor_timer_.cancel();
}

/// All the turn's processes are dead, so another machine can take the record immediately.
void StoreLeaseSource::end_lease() {
  const ReleaseReason why =
      std::exchange(release_reason_, std::nullopt).value_or(ReleaseReason::lease_ran_low);
  elector_->end_turn(stop_has_failed_ ? std::string{elector::reason_stop_failed} : why_over(why));
  had_lease_ = false;
  stop_has_failed_ = false;
  on_answer_ = {};
  successor_timer_.cancel();
  reconcile();
  listener_.on_change();
}

void StoreLeaseSource::on_aside_changed() { reconcile(); }

/// If another machine should take over, looks for a successor and continues the turn until one is
/// found. Otherwise this machine cannot continue, and the record is freed once all processes are
/// dead.
void StoreLeaseSource::give_back(ReleaseReason why, OnOfferResult on_answer) {
  if (!has_lease() || release_reason_) return;
  if (on_answer) {
    if (on_answer_) return;
    offer_reason_ = why;
    on_answer_ = std::move(on_answer);
    elector_->seek_successor(elector::any_machine);
    return poller_->poll_now();
  }
  on_answer_ = {};  // this machine cannot wait for a successor
  release_lease(why);
  listener_.on_change();
}

void StoreLeaseSource::stop(ReleaseReason why) {
  is_stopping_ = true;
  on_answer_ = {};
  reconcile();
  if (!has_lease()) return;
  release_lease(why);
  listener_.on_change();
}

bool StoreLeaseSource::is_release_confirmed() const {
  return !elector_ || !elector_->last_read() || !elector_->may_hold(net::Loop::now());
}

Duration StoreLeaseSource::release_timeout() const { return elector::script_timeout(promise()); }

keeper::Proof StoreLeaseSource::death_proof() const {
  if (!poller_) return {};
  return {.request = {}, .response = {}, .voters = {{store_settings_.release_address}}};
}

void StoreLeaseSource::arm_timer() {
  timer_.cancel();
  const bool is_aside = !is_stopping_ && net::Loop::now() < aside_until();
  const bool needs_timer = has_lease() ? !is_working_ : is_aside && aside_until() != Instant::max();
  if (!needs_timer) return;
  timer_ = loop_.timer_at(until().value_or(aside_until()),
                          [this] { has_lease() ? end_lease() : reconcile(); });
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

/// The very first start is delayed by one `ttl`. The text explains this, so that the delay does
/// not confuse users.
std::string StoreLeaseSource::waiting_text() const {
  const std::string& name = settings_.name;
  const auto& read_result = elector_ ? elector_->last_read() : std::nullopt;
  if (!read_result || !read_result->record) return "waiting as a spare for " + name;
  const elector::LeaseRecord& record = *read_result->record;
  if (!record.holder.empty()) {
    return "waiting as a spare for " + name + ", which is on " +
           std::string{elector::machine_of(record.holder)};
  }
  if (record.ttl == Duration{0} || !record.successor.empty()) {
    return "waiting as a spare for " + name;
  }
  return "the lease record for " + name + " is new, so this machine is waiting " +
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
  return store_settings_.machine + " " + std::string{elector::display_text(why_over(why))};
}

}  // namespace duckduckgoose::runner
