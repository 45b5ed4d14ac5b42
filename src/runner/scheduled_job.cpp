#include "runner/scheduled_job.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include "datadir/version.hpp"
#include "os/exit_code.hpp"
#include "runner/job_messages.hpp"

namespace duckduckgoose::runner {
namespace {

constexpr Duration failure_poll_interval = std::chrono::milliseconds{5};
/// How long a wait lasts before it is explained at a terminal.
constexpr Duration explain_interval = std::chrono::milliseconds{500};
/// How long the notes can delay the exit. It includes the time that background processes get.
constexpr Duration notes_timeout = std::chrono::seconds{5};
constexpr Duration notes_retry_delay = std::chrono::milliseconds{250};
/// How long an invocation without its program tries to report that. It covers an election.
constexpr Duration start_error_timeout = std::chrono::seconds{5};
constexpr int cancelled_exit_code = exit_code::signalled + SIGINT;

static_assert(os::process_names_bytes_max <= jobs::killed_bytes_max);

jobs::JobInvocation::Kind kind_of(const Schedule& schedule) {
  using enum jobs::JobInvocation::Kind;
  if (schedule.runs_now) return now;
  return schedule.service.empty() ? scheduled : with_service;
}

}  // namespace

ScheduledJob::ScheduledJob(net::Loop& loop, Log& log, const Settings& settings,
                           RunnerLeaseSource& lease, std::function<void()> on_compete,
                           std::function<void(ProcessExit)> on_end)
    : loop_{loop},
      log_{log},
      settings_{settings},
      schedule_{*settings.schedule},
      lease_{lease},
      on_compete_{std::move(on_compete)},
      on_end_{std::move(on_end)},
      invocation_{settings.name, schedule_.period, schedule_.invocation, net::Loop::now(),
                  kind_of(schedule_)},
      node_{
          loop,
          settings.node_paths,
          {.version = std::string{datadir::program_version},
           .name = settings.name,
           .job = true,
           .records = true},
          {.on_hello = [this](const names::NodeHello& hello) { on_hello(hello); },
           .on_job_response = [this](const jobs::JobResponse& response) { on_response(response); },
           .on_hold_response =
               [this](const names::HoldResponse& response) { on_hold_response(response); }}} {
  if (!schedule_.service.empty()) hold_.emplace(loop_, node_, lease_, schedule_.service);
  node_.connect_after(Duration{0});
  explain_timer_ = loop_.timer_at(net::Loop::now() + explain_interval, [this] { explain_wait(); });
  apply_effects(invocation_.on_timer(net::Loop::now()));
}

/// Replacing the node must not stop a running command, so only the first node can cause the job to
/// be rejected.
void ScheduledJob::on_hello(const names::NodeHello& hello) {
  is_node_unusable_ = !hello.jobs || hello.refused || (hold_ && !hello.holds);
  if (!is_node_unusable_) {
    awaits_service_ = hold_.has_value();
    if (hold_) return hold_->send_request();
    return apply_effects(invocation_.on_connected(net::Loop::now()));
  }
  last_response_.why =
      hello.refused.value_or(fmt::format("the local node does not support {}; upgrade the node "
                                         "and restart it",
                                         hello.jobs ? "--name for jobs" : "jobs"));
  node_.disconnect_for(LocalNodeConnection::backoff_max);
  if (invocation_.state() == Invocation::State::saving)
    return exit_with(exit_for(jobs::JobVerdict::unconfirmed));
  if (invocation_.state() != Invocation::State::joining) return;
  exit_with({hello.refused ? exit_code::unauthorised : exit_code::configuration,
             exit_for(jobs::JobVerdict::refused).message});
}

/// --now must not create a run that only another machine could carry out.
void ScheduledJob::on_hold_response(const names::HoldResponse& response) {
  if (!hold_) return;
  hold_->on_response(response);
  if (exit_code_ == 0 && !last_exit_.was_cancelled && hold_->was_down()) was_service_down_ = true;
  if (!std::exchange(awaits_service_, false)) return;
  if (schedule_.runs_now && !hold_->is_running() &&
      invocation_.state() == Invocation::State::joining)
    return exit_with(
        {exit_code::try_again, "cannot run job " + settings_.name + ": " + why_unconfirmed()});
  apply_effects(invocation_.on_connected(net::Loop::now()));
}

void ScheduledJob::on_response(const jobs::JobResponse& response) {
  if (response.number == notes_number_ && response.verdict == jobs::JobVerdict::finished)
    return exit_with(exit_for(response.verdict));
  last_response_ = response;
  if (response.early && !schedule_.runs_now)
    schedule_.warn(early_run_message(settings_.name, schedule_.period));
  apply_effects(invocation_.on_response(net::Loop::now(), response));
}

/// While a failure is being judged, the end of the lease must not turn it into an interruption.
void ScheduledJob::follow_lease() {
  if (hold_) hold_->follow_lease();
  if (failed_at_) return;
  const bool can_run = !hold_ || hold_->has_begun();
  apply_effects(
      invocation_.on_lease(net::Loop::now(), can_run ? lease_.turn().token() : std::nullopt));
}

void ScheduledJob::on_keeper_message(const keeper::FromKeeper& message) {
  if (const auto* const exit = std::get_if<keeper::ProgramExited>(&message)) last_exit_ = *exit;
  if (const auto* const leftovers = std::get_if<keeper::LeftoversEnded>(&message)) {
    last_exit_.is_draining = false;
    killed_ = leftovers->killed;
    if (!killed_.empty()) schedule_.warn(os::leftovers_warning("the job", killed_));
  }
}

/// A script that cleans up in a trap often exits with 0 when it is cancelled (J5).
void ScheduledJob::finish(int exit_code) {
  exit_code_ = exit_code;
  if (exit_code == 0 && last_exit_.was_cancelled)
    return apply_effects(invocation_.on_exit(net::Loop::now(), cancelled_exit_code));
  was_service_down_ = exit_code == 0 && hold_ && hold_->was_down();
  if (exit_code == 0 || exit_code == cancelled_exit_code || last_exit_.was_cancelled)
    return apply_effects(
        invocation_.on_exit(net::Loop::now(), static_cast<std::uint8_t>(exit_code)));
  failed_at_ = net::Loop::now();
  if (hold_)
    schedule_.inform("the job has failed; checking whether service " + schedule_.service +
                     " has stopped");
  classify_failure();
}

/// A failure does not finish the run if a shutdown, or the departure of the job's service, might
/// have caused it (J5).
void ScheduledJob::classify_failure() {
  const int exit_code = exit_code_.value_or(0);
  const Instant noticed_by =
      failed_at_.value_or(Instant{}) + (is_stop_requested_ ? Duration{0} : schedule_.service_lag);
  const bool awaits_node =
      hold_ && hold_->has_kept_running() && !hold_->has_response_since(noticed_by);
  const auto is_shutting_down = awaits_node ? std::nullopt : schedule_.is_shutting_down();
  if (!is_shutting_down) {
    failure_timer_ =
        loop_.timer_at(net::Loop::now() + failure_poll_interval, [this] { classify_failure(); });
    return;
  }
  failed_at_.reset();
  if (*is_shutting_down)
    return exit_with(
        {exit_code, interruption_message(settings_.name, "because this machine is shutting down")});
  if (!hold_ || hold_->has_kept_running()) {
    apply_effects(invocation_.on_exit(net::Loop::now(), static_cast<std::uint8_t>(exit_code)));
  } else if (is_stop_requested_) {
    exit_with({exit_code, interruption_message(settings_.name, "by SIGTERM")});
  } else {
    exit_code_.reset();
    lease_.give_back(ReleaseReason::handover, {});
  }
  follow_lease();
}

/// The result is saved before the notes are known, because a crash during this wait would otherwise
/// repeat a finished run (J13).
void ScheduledJob::collect_notes() {
  const Instant now = net::Loop::now();
  const Instant noticed_by =
      last_exit_.at + std::min(schedule_.usual_service_lag, schedule_.period / 8);
  const bool awaits_node = last_request_.exit_code == 0 && !is_stop_requested_ && hold_ &&
                           hold_->has_kept_running() && !hold_->has_response_since(noticed_by);
  if ((awaits_node || last_exit_.is_draining) && now < notes_deadline_) {
    notes_timer_ = loop_.timer_at(now + failure_poll_interval, [this] { collect_notes(); });
    return;
  }
  notes_number_ = ++last_request_.number;
  send_notes();
}

void ScheduledJob::send_notes() {
  const Instant now = net::Loop::now();
  if (has_ended_ || (killed_.empty() && !was_service_down_) || now >= notes_deadline_)
    return exit_with(exit_for(jobs::JobVerdict::finished));
  last_request_.age = now - began_at_;
  last_request_.killed = killed_;
  last_request_.service_down = was_service_down_;
  node_.send(last_request_);
  notes_timer_ = loop_.timer_at(now + notes_retry_delay, [this] { send_notes(); });
}

bool ScheduledJob::abandon() {
  is_stop_requested_ = true;
  if (!has_ended_ && exit_code_) return false;
  has_ended_ = true;
  return true;
}

void ScheduledJob::on_interrupted() {
  const std::string message = interruption_message(
      settings_.name, hold_ && hold_->was_down()
                          ? "because service " + schedule_.service + " stopped on this machine"
                          : "because this machine lost its lease");
  if (schedule_.rewind_input()) return schedule_.warn(message + "; waiting for the next attempt");
  exit_with({exit_code::try_again, message +
                                       "; this machine makes no further attempt, because the job's "
                                       "input came from a pipe and cannot be read again"});
}

/// Each reason is printed once, even if details such as a duration change.
void ScheduledJob::explain_wait() {
  if (has_ended_) return;
  explain_timer_ = loop_.timer_at(net::Loop::now() + explain_interval, [this] { explain_wait(); });
  if (invocation_.attempt() > 0) return explain_timer_.cancel();
  if (schedule_.start_error) {
    if (!node_.is_connected() || net::Loop::now() >= began_at_ + start_error_timeout) exit_with({});
    return;
  }
  if (!schedule_.expects_node && !node_.is_connected() &&
      invocation_.state() == Invocation::State::joining) {
    return exit_with(
        {exit_code::configuration,
         fmt::format("cannot run job {}: jobs need a node, but none is running on this "
                     "machine ({}); an external store (DUCK_ELECTOR) cannot run jobs",
                     settings_.name, settings_.node)});
  }
  const bool is_elsewhere =
      node_.is_connected() && last_response_.verdict == jobs::JobVerdict::running;
  const std::string why = invocation_.is_yielding()
                              ? "the other machines have a head start, because this one is a "
                                "witness or its last attempt failed"
                              : why_unconfirmed();
  const std::string topic =
      is_elsewhere ? std::to_string(last_response_.attempt) : why.substr(0, why.find(':'));
  if (std::exchange(last_explanation_, topic) == topic) return;
  schedule_.inform(is_elsewhere ? joined_run_message(settings_.name, last_response_) +
                                      "; waiting for it to finish"
                                : "waiting to start job " + settings_.name + ": " + why);
}

/// The runner's callbacks are invoked last, because they can call back into this object.
void ScheduledJob::apply_effects(const Invocation::Effects& effects) {
  if (has_ended_) return;
  for (const Transition& it : effects.transitions) log_.transition(it);
  if (schedule_.start_error && invocation_.state() != Invocation::State::joining)
    return exit_with({});
  timer_.cancel();
  if (effects.wake_at) {
    timer_ = loop_.timer_at(*effects.wake_at,
                            [this] { apply_effects(invocation_.on_timer(net::Loop::now())); });
  }
  if (effects.send) {
    last_request_ = *effects.send;
    last_request_.service = schedule_.service;
    last_request_.start_error = schedule_.start_error;
    node_.send(last_request_);
  }
  if (effects.was_interrupted) on_interrupted();
  if (exit_code_ && effects.outcome == jobs::JobVerdict::finished) {
    notes_deadline_ = net::Loop::now() + notes_timeout;
    return collect_notes();
  }
  if (effects.outcome) return exit_with(exit_for(*effects.outcome));
  if (effects.must_compete) on_compete_();
  if (effects.give_back) lease_.give_back(ReleaseReason::handover, {});
  if (!effects.permit) return;
  killed_.clear();
  schedule_.inform(
      fmt::format("starting job {} on this machine (attempt {})", settings_.name, attempt()));
  lease_.permit_start(*effects.permit);
}

ProcessExit ScheduledJob::exit_for(jobs::JobVerdict outcome) const {
  using enum jobs::JobVerdict;
  const std::string job = "job " + settings_.name;
  const std::string why = why_unconfirmed();
  if (exit_code_ && outcome == finished) return {*exit_code_, {}};
  if (exit_code_)
    return {*exit_code_,
            job + " has finished, but might be repeated because its result was not saved: " + why};
  if (outcome == finished || outcome == running) {
    const std::string run = joined_run_message(settings_.name, last_response_);
    if (schedule_.runs_now) return {exit_code::try_again, "did not run the job here: " + run};
    schedule_.inform(run + (outcome == finished ? "; to run the job here, add --now"
                                                : "; giving up after one period"));
    return {schedule_.exit_code_elsewhere, {}};
  }
  if (outcome == refused)
    return {exit_code::configuration, "cannot run " + job + ": " + last_response_.why};
  if (outcome == skipped) {
    const std::string message = "skipped this run of " + job + ": " + last_response_.why;
    if (last_response_.quiet) schedule_.inform(message);
    return {exit_code::try_again, last_response_.quiet ? "" : message};
  }
  if (outcome == abandoned)
    return {exit_code::try_again, "all three attempts of " + job + " were interrupted"};
  if (lacks_service()) {
    return {
        exit_code::try_again,
        fmt::format(
            "missed this run of {}: no machine was running service {} and able to start the job",
            job, schedule_.service)};
  }
  return {exit_code::try_again, "could not confirm the run of " + job + " in time: " + why};
}

/// True if nothing but the absence of the job's service keeps this machine from running the job.
bool ScheduledJob::lacks_service() const {
  return node_.is_connected() && last_response_.why.empty() && hold_ && !hold_->is_running();
}

std::string ScheduledJob::why_unconfirmed() const {
  if (!node_.is_connected() && !is_node_unusable_)
    return "the local node (" + settings_.node + ") is not running";
  if (lacks_service() && !exit_code_)
    return "service " + schedule_.service + " is not running on this machine";
  return last_response_.why.empty()
             ? "the job's lease was not granted, or the goose did not respond"
             : last_response_.why;
}

void ScheduledJob::exit_with(ProcessExit exit) {
  if (std::exchange(has_ended_, true)) return;
  if (was_service_down_) {
    schedule_.warn(fmt::format(
        "job {} exited with 0, but service {} went down during or just after the run; check the "
        "job's output, and use `set -o pipefail` so that a failure in a pipeline fails the job",
        settings_.name, schedule_.service));
  }
  on_end_(schedule_.start_error ? ProcessExit{*schedule_.start_error, {}} : std::move(exit));
}

}  // namespace duckduckgoose::runner
