#include "supervise/keeper/keeper.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <ranges>
#include <utility>
#include <variant>
#include <vector>

#include "os/process/program.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::keeper {
namespace {

/// A killed process needs the CPU in order to exit, and the keeper has priority over it. Several
/// keepers that kept polling every millisecond would starve it on a slow machine.
constexpr Duration kill_poll_interval(unsigned attempts) {
  return std::chrono::milliseconds{std::min(1 + attempts / 8, 50U)};
}
/// A keeper that has stalled can exceed kill_timeout when it has hardly tried to kill anything.
constexpr unsigned kill_attempts_min = 100;
constexpr Duration unkillable_resend_interval = std::chrono::seconds{1};

/// A hypervisor can deschedule a VM for 100 ms. With a short promise, the keeper mistakes that
/// pause for a hung node, and the operator starts looking for a bug in the program.
std::string advice_after(const std::optional<Beat>& last) {
  const bool is_promise_short = last && last->lease_end && last->promise < promise_default;
  if (!is_promise_short) return {};
  const Duration timeout = hang_timeout(last->promise, last->is_granted_by_goose);
  return "; the timeout for a response is only " + to_text(timeout) +
         "; to allow more time, increase the election timeout (currently " +
         to_text(last->promise) + ") with `duckduckgoose set promise`";
}

}  // namespace

Keeper::Keeper(Host& host, pid_t node, std::optional<os::Workload> workload, LogPhrases phrases)
    : host_{host}, phrases_{std::move(phrases)}, node_{node}, inspector_{node} {
  if (!workload) return;
  if (workload->containment.level() == os::ContainLevel::pidns) kill_timer_.emplace();
  has_kernel_deadline_ = kill_timer_ || !workload->addresses.empty();
  vip_holder_.emplace(host_, *workload);
  workload_processes_.emplace(*std::move(workload));
}

void Keeper::run_once() {
  // Sample the node before reading its messages. If it is asleep at this point, it has sent
  // everything, and we are about to read it all.
  const auto node_sample = is_runner_on_time() ? inspector_.skip_sample() : inspector_.sample();
  read_signals();
  read_messages();
  reap();
  if (node_ == 0 && !std::exchange(node_end_reported_, true)) {
    read_messages();  // pick up what it sent before it died
    step(NodeEnded{});
  }
  kill_leftovers();
  stop_standby();
  poll_release();
  service_manager_.resume();
  step(Tick{node_sample});
}

/// A runner whose next sign of life is not due yet is expected to be asleep, so reading its state
/// from /proc would only waste CPU.
bool Keeper::is_runner_on_time() {
  if (!last_beat_ || !last_beat_->is_granted_by_goose) return false;
  const Instant alive_at = os::Liveness::get(host_.liveness().goose_alive_at);
  return host_.now() < alive_at + runner_beat_interval(last_beat_->promise);
}

int Keeper::finish() {
  if (workload_processes_) workload_processes_->remove_containment();
  if (vip_holder_) vip_holder_->remove_guards();
  log_exit();
  // Exit even if the node is still alive, because there is nothing more that we can do about it.
  return forced_by_signal_ ? exit_code::signalled + *forced_by_signal_ : exit_code_;
}

void Keeper::set_cleanup(Cleanup to) {
  std::vector<Transition> transitions;
  cleanup_.set(to, transitions);
  for (const Transition& it : transitions) host_.trace(it);
}

void Keeper::read_signals() {
  while (const auto number = host_.next_signal()) {
    const bool has_command = workload_processes_ && workload_processes_->has_command();
    const bool is_foreground = has_command && workload_processes_->is_foreground();
    if (is_foreground && workload_processes_->forward_signal(*number)) continue;
    if (has_command && !is_foreground &&
        std::ranges::find(command_signals, *number) != command_signals.end()) {
      workload_processes_->signal(*number);
    } else if (std::exchange(stop_requested_, true) && *number == SIGINT) {
      forced_by_signal_ = number;
      step(ForceStop{});
    } else {
      service_manager_.send_stopping();
      host_.notify(StopRequested{});
    }
  }
}

/// A goose signals liveness through shared memory. It sends a Beat message only to report other
/// changes.
std::optional<Instant> Keeper::read_liveness() {
  os::Liveness& liveness = host_.liveness();
  ++liveness.keeper_ticks;
  const Instant at = os::Liveness::get(liveness.goose_alive_at);
  if (at <= last_alive_at_) return std::nullopt;
  last_alive_at_ = at;
  inspector_.set_baseline();
  const Instant lease_end = os::Liveness::get(liveness.lease_end);
  if (last_beat_ && last_beat_->lease_end) {
    on(Beat{last_beat_->promise, lease_end, at, last_beat_->is_granted_by_goose,
            os::Liveness::get(liveness.delay_end)});
  }
  return lease_end;
}

/// If this process was stalled, several beats are queued. The lease in the first beat might have
/// expired even though a later beat renewed it, so every beat is processed with the newest lease.
void Keeper::read_messages() {
  std::optional<Instant> newest = read_liveness();
  std::vector<FromNode> messages;
  while (const auto bytes = host_.next_message()) {
    auto message = decode_from_node(*bytes);
    if (!message) continue;
    inspector_.set_baseline();
    messages.push_back(*std::move(message));
  }
  const auto renew = [&newest](std::optional<Instant>& lease_end) {
    newest = lease_end ? std::max(lease_end, newest) : std::nullopt;
    lease_end = newest;
  };
  for (FromNode& it : messages | std::views::reverse) {
    if (auto* const beat = std::get_if<Beat>(&it)) renew(beat->lease_end);
    if (auto* const saving = std::get_if<Saving>(&it)) renew(saving->lease_end);
  }
  for (FromNode& message : messages) {
    std::visit([this](auto& it) { on(it); }, message);
  }
  start_due_programs();
  maintain_vips();
}

void Keeper::on(const Beat& beat) {
  last_beat_ = beat;
  step(beat);
}
void Keeper::on(Proof& proof) { step(VoterCount{host_.set_proof(std::move(proof))}); }
void Keeper::on(StopWork& stop) {
  end_cause_ = std::move(stop.why);
  step(stop.work);
}
void Keeper::on(StatusText& status) { service_manager_.send_status(std::move(status.message)); }

void Keeper::poll_release() {
  const Host::Progress progress = host_.resume_release();
  acks_ += progress.accepted;
  for (std::size_t i = 0; i < progress.accepted; ++i) step(VoterAcked{});
  for (std::size_t i = 0; i < progress.settled; ++i) step(VoterSettled{});
}

void Keeper::reap() {
  while (const auto dead = host_.reap_child()) {
    if (dead->process == node_) {
      node_ = 0;
      exit_code_ = dead->exit_code;
      node_signal_ = dead->signal;
    } else if (const auto kind = workload_processes_ ? workload_processes_->on_reaped(dead->process)
                                                     : std::nullopt) {
      on_program_exit(*kind, dead->exit_code);
    }
  }
}

void Keeper::on(const BeginWork& begin) {
  if (!workload_processes_ || node_ == 0 || core_.has_work()) return;
  end_cause_ = begin.end_cause;
  hook_timeout_ = begin.work.hook_timeout;
  has_lost_lease_ = false;
  pending_starts_.clear();  // left over from the previous tenure
  workload_processes_->set_environment(begin.environment);
  step(begin.work);
}
void Keeper::on(const TakeAddresses& request) {
  if (may_start()) vip_holder_->acquire(request);
}
void Keeper::on(const StartProgram& start) { pending_starts_.push_back(start.kind); }
void Keeper::on(const KillProgram& request) {
  if (workload_processes_) workload_processes_->kill_program(request.kind);
}

/// Until the first Beat arrives, an earlier run of the node might still be working on this machine.
/// The addresses would then belong to that run, so they are left alone.
void Keeper::maintain_vips() {
  if (!vip_holder_ || !last_beat_) return;
  const bool were_here = vip_holder_->has_addresses();
  const auto kept = vip_holder_->maintain(*last_beat_);
  if (!kept) host_.log_error(kept.error());
  if (const auto refusal = vip_holder_->take_refusal()) host_.notify(*refusal);
  const bool has_changed = !kept || (!were_here && vip_holder_->has_addresses());
  if (has_changed) host_.notify(AddressResult{kept.has_value()});
  if (const auto probe = vip_holder_->probe_result()) host_.notify(*probe);
}

/// Runs after all messages have been read, because a later one might stop the work. This avoids
/// starting a program only to kill it.
void Keeper::start_due_programs() {
  for (const ProgramKind kind : std::exchange(pending_starts_, {})) {
    const bool would_be_swept = is_killing() && kind == ProgramKind::health;
    if (may_start() && !would_be_swept) start(kind);
  }
  start_standby();
}

/// A new warm command starts only after all processes of the previous one are dead.
void Keeper::start_standby() {
  if (!pending_standby_ || !workload_processes_ || node_ == 0 || is_killing()) return;
  const auto started =
      workload_processes_->start_standby(std::exchange(pending_standby_, {})->environment);
  if (started) return;
  host_.log_error(started.error());
  on_program_exit(ProgramKind::command, exit_code::not_executable);
}

/// A standby is stopped when its node exits, with the same timeout as in a handover.
void Keeper::stop_standby() {
  if (node_ != 0 || core_.has_work() || !workload_processes_) return;
  const bool runs = workload_processes_->has_standby();
  if (!runs && !pending_exit_) return standby_kill_at_.reset();
  if (runs && !standby_kill_at_) {
    standby_kill_at_ = host_.now() + workload_processes_->stop_standby();
  }
  if (!standby_kill_at_ || (!forced_by_signal_ && host_.now() < *standby_kill_at_)) return;
  workload_processes_->kill_standby();
  set_cleanup(Cleanup::killing);
}

void Keeper::start(ProgramKind kind) {
  const auto started = workload_processes_->start(kind);
  if (started) return;
  host_.log_error(started.error());
  on_program_exit(kind, exit_code::not_executable);
}

/// Kills the program's leftover processes before reporting its exit to the node.
void Keeper::on_program_exit(ProgramKind kind, int exit_code) {
  // A check that was killed along with the command says nothing about the service's health.
  if (kind == ProgramKind::health && is_killing()) return;
  if (kind == ProgramKind::health) {
    const bool was_last =
        core_.is_stopping_work() && !pending_exit_ && !workload_processes_->is_any_running();
    if (was_last) set_cleanup(Cleanup::killing);
    // If the check was killed, the other processes in its group were killed too, but might not have
    // exited yet.
    const bool was_killed = exit_code == exit_code::signalled + SIGKILL;
    const bool left_orphans = workload_processes_->kill_group(node_) && !was_killed;
    ProgramExited exit{kind, exit_code, left_orphans};
    exit.was_unplugged = exit_code != 0 && last_beat_ && last_beat_->is_granted_by_goose &&
                         vip_holder_->is_unplugged();
    return host_.notify(exit);
  }
  // If the last hook is late, a warm command is killed along with it.
  const bool was_late = kind == ProgramKind::on_duck && is_killing() && !forced_by_signal_;
  const auto killed_after = was_late && !core_.is_hook_cut_short() ? hook_timeout_ : std::nullopt;
  // The node must learn of the command's exit, so don't let a hook's exit overwrite that report.
  if (pending_exit_ && pending_exit_->kind == ProgramKind::command) {
    if (was_late) host_.notify(ProgramExited{kind, exit_code, false, killed_after});
    return;
  }
  const bool has_standby = workload_processes_->has_standby();
  if (kind == ProgramKind::on_duck && exit_code != 0 && has_standby && core_.is_warm()) {
    // The command might not know that this machine has lost the work, so it must be stopped.
    host_.notify(ProgramExited{kind, exit_code, false, killed_after});
    static_cast<void>(workload_processes_->stop_standby());
    return;
  }
  if (kind == ProgramKind::command && workload_processes_->is_running(ProgramKind::on_duck) &&
      !is_killing()) {
    return host_.notify(ProgramExited{.kind = kind, .exit_code = exit_code, .at = host_.now()});
  }
  if (!core_.is_stopping_work() && !is_killing() &&
      workload_processes_->has_draining_orphans(node_)) {
    leftovers_until_ = host_.now() + leftovers_timeout;
    set_cleanup(Cleanup::draining);
    return host_.notify(ProgramExited{.kind = kind,
                                      .exit_code = exit_code,
                                      .at = host_.now(),
                                      .was_cancelled = workload_processes_->was_cancelled(),
                                      .is_draining = true});
  }
  const bool left_orphans =
      has_standby ? workload_processes_->kill_group(node_)
                  : !core_.is_stopping_work() && workload_processes_->has_orphans(node_);
  if (left_orphans && workload_processes_->is_foreground())
    host_.notify(LeftoversEnded{workload_processes_->orphan_names(node_)});
  pending_exit_ = ProgramExited{kind, exit_code, left_orphans, killed_after};
  pending_exit_->was_cancelled = workload_processes_->was_cancelled();
  const bool may_finish =
      kind == ProgramKind::command && (core_.is_stopping_work() || standby_kill_at_);
  set_cleanup(may_finish && !is_killing() ? Cleanup::draining : Cleanup::killing);
}

/// A shell dies immediately on SIGTERM, but its children also received the signal and need time to
/// shut down. They can keep running until KeeperCore decides to kill them.
void Keeper::kill_leftovers() {
  const bool has_draining_orphans =
      leftovers_until_ && workload_processes_->has_draining_orphans(node_);
  const bool has_drained =
      cleanup_.is(Cleanup::draining) &&
      (leftovers_until_ ? !has_draining_orphans || host_.now() >= *leftovers_until_
                        : !workload_processes_->drain(node_));
  if (has_drained) set_cleanup(Cleanup::killing);
  if (!is_killing()) return;
  if (std::exchange(leftovers_until_, std::nullopt)) {
    host_.notify(
        LeftoversEnded{has_draining_orphans ? workload_processes_->orphan_names(node_) : ""});
  }
  if (!killing_since_) killing_since_ = host_.now();
  if (!workload_processes_->kill_all(node_) ||
      (core_.is_stopping_work() && !vip_holder_->release()))
    return report_unkillable();
  set_cleanup(Cleanup::watching);
  killing_since_.reset();
  failed_kills_ = 0;
  unkillable_sent_at_.reset();
  auto over = std::exchange(pending_exit_, std::nullopt);
  if (over) over->at = host_.now();
  // A failure of the hook does not matter if the standby is dead.
  const bool has_failed = over && over->kind == ProgramKind::on_duck && over->exit_code != 0 &&
                          workload_processes_->is_warm() == workload_processes_->has_standby();
  if (over) host_.notify(*over);
  if (has_failed && node_ == 0) {
    host_.log_error("the on-duck hook failed (" +
                    os::hook_failure_text(over->exit_code, over->killed_after) +
                    "), so the workload might not have stopped completely; check this machine");
  }
  if (core_.is_stopping_work()) step(WorkEnded{!has_failed});
}

/// Tells the node that a process cannot be killed or an address cannot be removed. The message is
/// repeated, because the condition can last indefinitely and the node might miss a message.
void Keeper::report_unkillable() {
  const Instant now = host_.now();
  if (++failed_kills_ < kill_attempts_min || now < *killing_since_ + kill_timeout) return;
  if (unkillable_sent_at_ && now < *unkillable_sent_at_ + unkillable_resend_interval) return;
  if (!std::exchange(unkillable_sent_at_, now)) {
    host_.log_error("cannot release the lease for " + phrases_.owner +
                    " yet: a process survived SIGKILL or a virtual IP cannot be removed");
  }
  host_.notify(WorkUnkillable{});
}

void Keeper::step(const Event& event) {
  const Effects effects = core_.step(host_.now(), event);
  if (effects.kill_node && node_ != 0) kill_node();
  send_kill_notice();  // It must arrive before the plain SIGTERM.
  if (effects.end_work) {
    host_.notify(WorkStopping{});
    workload_processes_->terminate_all();
    if (!workload_processes_->is_any_running() && !leftovers_until_) set_cleanup(Cleanup::killing);
  }
  if (effects.drop_addresses) static_cast<void>(vip_holder_->release());  // maintain() tries again
  if (effects.kill_work) set_cleanup(Cleanup::killing);
  if (effects.kill_standby) workload_processes_->kill_standby();
  // kill_leftovers() confirms the kill, but might not run before the next wake-up.
  if (effects.kill_work) static_cast<void>(workload_processes_->kill_all(node_));
  // If this process and its node are both stopped, nothing kills the command before the lease
  // expires. With --contain pidns the command dies with this process, so we have the kernel kill
  // this process just before expiry. The drawback is that this can also kill a keeper that is
  // merely late.
  if (kill_timer_) kill_timer_->set(effects.dead_by);
  if (effects.start_last_hook) start_standby();
  const bool skips_hook = effects.start_last_hook && workload_processes_->is_warm() &&
                          !workload_processes_->has_standby();
  if (effects.start_last_hook && !skips_hook) {
    host_.notify(LastHookBegan{});
    workload_processes_->set_variable("DUCK_CAUSE", node_ == 0 ? "its node died" : end_cause_);
    start(ProgramKind::on_duck);
  }
  if (effects.work_ended) host_.notify(*effects.work_ended);
  if (effects.send_release) {
    released_at_ = host_.now();
    host_.start_release();
  }
  if (effects.exit && !ended_at_) ended_at_ = host_.now();
  schedule_wakeup(effects.wake_at);
  for (const Transition& it : effects.transitions) host_.trace(it);
  if (skips_hook) step(WorkEnded{});
}

/// The lease can also run low in the middle of a planned stop.
bool Keeper::awaits_lease_loss() const {
  return core_.is_stopping_work() && !has_lost_lease_ && workload_processes_->takes_kill_notice();
}

void Keeper::send_kill_notice() {
  const auto kill_at = awaits_lease_loss() ? core_.unplanned_kill_at() : std::nullopt;
  if (!kill_at) return;
  has_lost_lease_ = true;
  const Duration left = *kill_at - host_.now();
  if (left > Duration{0} && left < kill_notice_max) workload_processes_->send_kill_notice(*kill_at);
}

void Keeper::kill_node() {
  was_node_hung_ = !forced_by_signal_;
  const std::string why = was_node_hung_ ? inspector_.describe() : std::string{};
  host_.kill_node();
  if (!was_node_hung_) return;
  host_.log_error("killing " + phrases_.child + " because it is not responding: " + why +
                  advice_after(last_beat_));
}

void Keeper::schedule_wakeup(std::optional<Instant> at) {
  const auto also_at = [&at](std::optional<Instant> next) {
    if (next) at = std::min(at.value_or(*next), *next);
  };
  also_at(service_manager_.wake_at());
  if (vip_holder_) also_at(vip_holder_->wake_at());
  if (has_kernel_deadline_ && core_.has_work() && last_beat_ && last_beat_->is_granted_by_goose)
    also_at(host_.now() + poll_interval(last_beat_->promise));
  if (is_killing()) also_at(host_.now() + kill_poll_interval(failed_kills_));
  if (!is_killing()) also_at(standby_kill_at_);
  if (!is_killing() && awaits_lease_loss()) also_at(core_.sigterm_at());
  also_at(leftovers_until_);
  host_.wake_at(at);
}

void Keeper::log_exit() {
  if (is_killing()) {
    host_.log_error("exiting without releasing the lease for " + phrases_.owner +
                    (failed_kills_ < kill_attempts_min
                         ? ": the cleanup did not finish in time"
                         : ": a process survived SIGKILL or a virtual IP could not be removed"));
  }
  if (!node_signal_) return;
  std::string text = phrases_.child;
  text += was_node_hung_ ? " stopped responding and was killed" : " was killed";
  text += " (signal " + std::to_string(*node_signal_) + ")";
  if (released_at_) {
    const auto milliseconds = [](Duration time) {
      return std::to_string(time / std::chrono::milliseconds{1}) + " ms";
    };
    text += "; " + (acks_ > 0 ? phrases_.notified_phrase + " within "
                              : phrases_.not_notified_phrase + " in ");
    text += milliseconds(ended_at_.value_or(host_.now()) - *released_at_);
    const Instant lease_end =
        last_beat_ ? last_beat_->lease_end.value_or(Instant::max()) : Instant::max();
    if (*released_at_ > lease_end) {
      text += "; the cleanup for " + phrases_.owner + " finished " +
              milliseconds(*released_at_ - lease_end) +
              " after the lease expired, so the workload might have run on two machines at once, "
              "unless it has a takeover delay that is longer than that";
    }
  }
  host_.log_error(text);
}

}  // namespace duckduckgoose::keeper
