#include "cli/commands/moved_service.hpp"

#include <algorithm>

#include "cli/client/status_text.hpp"

namespace duckduckgoose::cli {
namespace {

bool has_failed(const wire::MachineState& machine) {
  return machine.gave_up || machine.state == names::ServiceState::failed;
}

/// `state_ms` keeps growing if the holder dies, so only the time until its last message counts.
bool has_state_lasted(const wire::ServiceStatus& status, const wire::GooseStatus& holder) {
  return capped_duration(status.state_ms.value_or(0)) >=
         MovedService::proven_uptime + capped_duration(holder.heard_ms.value_or(0));
}

/// True if a library program without a takeover delay has ended, and no other has replaced it on
/// its machine. A short script does that without having failed.
bool has_script_exited(const wire::ServiceStatus& status, const wire::GooseStatus& holder) {
  const auto machine = std::ranges::find(status.machines, holder.id, &wire::MachineState::id);
  return status.free_in_ms && status.why && !status.delay_ms && machine != status.machines.end() &&
         machine->state == names::ServiceState::aside;
}

}  // namespace

/// If the service has no holder, an earlier move has left it down, so earlier failures do count.
MovedService::MovedService(const wire::ServiceStatus& before, NodeId from)
    : name_{before.name}, from_{from}, known_failures_{from} {
  if (!before.holder) return;
  if (before.holder->id == from) old_token_ = before.token;
  for (const wire::MachineState& it : before.machines) {
    if (has_failed(it)) known_failures_.insert(it.id);
  }
}

void MovedService::update(Instant now, const wire::ServiceStatus& status, const Probe& responds) {
  using enum names::ServiceState;
  if (is_settled_) return;
  if (status.disabled || (old_token_ && status.token == old_token_)) return succeed();
  is_back_ = status.holder && status.holder->id == from_;
  note_failures(status);
  is_attempt_alive_ =
      !is_back_ && (status.command_alive || status.state == starting || status.state == running);
  if (status.holder && !is_back_ && status.state == running && vip_failure_.empty() &&
      has_state_lasted(status, *status.holder)) {
    return succeed();
  }
  if (keeps_taking_turns(now, status)) return succeed();
  const bool is_unknown =
      status.holder && !is_back_ && !status.free_in_ms && status.state.value_or(unknown) == unknown;
  const bool has_ended = !status.holder && status.waiting.empty();
  if (!is_back_ && !is_unknown && !has_ended) return out_of_sight_since_.reset();
  if (!out_of_sight_since_) out_of_sight_since_ = now;
  if (now < *out_of_sight_since_ + report_lag) return;
  // If the successor dies, the goose forgets its reports, and a new goose has never heard of it.
  if (successor_ && (is_unknown || failure().empty()) && !responds(*successor_)) {
    note_silence(*successor_);
  } else if (is_unknown) {
    return succeed();
  }
  // After a failure, another spare might still become ready.
  is_settled_ = is_back_ || failure().empty();
}

void MovedService::note_failures(const wire::ServiceStatus& status) {
  const auto failed_on = [this](const auto& machine, const std::optional<std::string>& why) {
    return name_ + " failed on " + address_or_id(machine) + (why ? ": " + *why : "");
  };
  // A machine can fail and give the service up between two reports.
  for (const wire::MachineState& it : status.machines) {
    if (has_failed(it) && known_failures_.insert(it.id).second) failure_ = failed_on(it, it.why);
  }
  if (!status.holder || is_back_) return;
  const wire::GooseStatus& holder = successor_.emplace(*status.holder);
  if (has_script_exited(status, holder)) return;
  if (status.free_in_ms && !status.why) {
    note_silence(holder);
  } else if (status.free_in_ms || status.state == names::ServiceState::failing) {
    failure_ = failed_on(holder, status.why);
    known_failures_.insert(holder.id);
  }
  if (status.vip_unusable.empty() && !status.link_down) {
    vip_failure_.clear();
  } else if (has_state_lasted(status, holder)) {  // An on-goose hook might bring the link up.
    vip_failure_ =
        failed_on(holder, status.vip_unusable.empty() ? "the link for its virtual IP is down"
                                                      : status.vip_unusable);
  }
}

/// A worker that handles one short batch in each turn never runs for `proven_uptime`.
bool MovedService::keeps_taking_turns(Instant now, const wire::ServiceStatus& status) {
  constexpr std::size_t turns_min = 3;
  if (!status.holder || is_back_ || !status.token || !failure().empty()) return false;
  if (turns_.empty()) first_turn_at_ = now;
  turns_.insert(*status.token);
  return turns_.size() >= turns_min && now >= first_turn_at_ + short_turns_time;
}

void MovedService::note_silence(const wire::GooseStatus& machine) {
  failure_ = name_ + " failed on " + address_or_id(machine) +
             ": the machine or its runner is not responding";
}

void MovedService::succeed() {
  failure_.clear();
  vip_failure_.clear();
  is_settled_ = true;
}

}  // namespace duckduckgoose::cli
