#include "cluster/core_watcher.hpp"

#include <variant>

namespace duckduckgoose::sim {

void CoreWatcher::before_step(const Raft& core, const Event& event) {
  const auto* const enrolled = std::get_if<EnrolEvent>(&event);
  const ClusterId cluster = enrolled != nullptr ? enrolled->cluster.id : core.record().cluster.id;
  Checker* const its = cluster == ClusterId{} ? nullptr : &cores_.checkers[cluster];
  if (its != checker_ || core.self() != who_) died();
  if (its == nullptr || cores_.are_excused) return;
  if (!lives_) {
    lives_ = true;
    who_ = core.self();
    checker_ = its;
    const NodeClock clock{NodeClock::right / 1000 * (1000 + world_.here().fast),
                          Instant{fake::World::began}};
    checker_->born(place_, who_, core.record(), clock, Checker::Data::own, now());
  }
  ask(core, event);
  checker_->before(place_, core, event);
  look();
}

/// Tells the checker about requests and about the goose's command.
void CoreWatcher::ask(const Raft& core, const Event& event) {
  if (const auto* const change = std::get_if<ChangeRequest>(&event)) {
    checker_->asked(place_, change->ticket, false, now());
  } else if (const auto* const confirm = std::get_if<ConfirmRequest>(&event)) {
    checker_->asked(place_, confirm->ticket, true, now());
  } else if (const auto* const drain = std::get_if<DrainRequest>(&event)) {
    checker_->asked(place_, drain->ticket, false, now());
  } else if (std::holds_alternative<WorkBegan>(event)) {
    checker_->works(place_, true);
    is_clean_ = false;
  } else if (const auto* const ended = std::get_if<WorkEnded>(&event)) {
    checker_->works(place_, false);
    if (!ended->ok && !is_clean_)
      checker_->ended_badly(place_, core.record().config.promise, now());
  }
}

void CoreWatcher::after_step(const Raft& core, const Event& event, const Effects& effects) {
  if (!is_watched()) return;
  checker_->after(place_, core, event, effects, now());
  look();
}

void CoreWatcher::on_withdraw(const Tenure& tenure) {
  if (is_watched()) checker_->withdrawn(place_, tenure, now());
}

void CoreWatcher::on_saved(const Record& record) {
  saved_ = record;
  if (!is_watched()) return;
  checker_->saved(place_, record, now());
  look();
}

void CoreWatcher::on_send(const Effects& effects) {
  if (!is_watched()) return;
  for (const Message& message : effects.send) checker_->sends(place_, message, now());
  if (effects.notice) checker_->sends(place_, *effects.notice, now());
  look();
}

void CoreWatcher::on_announce(const Effects& effects) {
  if (!is_watched()) return;
  checker_->announces(place_, effects, now());
  look();
}

void CoreWatcher::died() {
  if (is_watched()) checker_->died(place_, now());
  lives_ = false;
}

void CoreWatcher::proven_dead() {
  if (checker_ == nullptr || cores_.are_excused) return;
  checker_->proven_dead(who_, now());
  look();
}

void CoreWatcher::disk_lost() {
  saved_ = {};
  if (checker_ != nullptr) checker_->disk_lost(who_.id);
}

void CoreWatcher::look() {
  if (checker_->violation()) cores_.on_violation(place_, *checker_->violation());
}

}  // namespace duckduckgoose::sim
