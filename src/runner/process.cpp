#include "runner/process.hpp"

#include <algorithm>
#include <utility>

#include "guard/guard.hpp"
#include "node/self/context.hpp"
#include "node/self/start.hpp"
#include "os/earlier_run.hpp"
#include "os/exit_code.hpp"
#include "runner/name_permit.hpp"
#include "runner/store_permit.hpp"

namespace duckduckgoose::runner {

namespace {

constexpr Duration notes_pause_max = std::chrono::seconds{1};
constexpr Duration warnings_interval = std::chrono::milliseconds{500};

}  // namespace

Process::Process(net::Loop& loop, const Settings& settings,
                 std::function<void(node::Failure why)> on_end)
    : loop_{loop},
      settings_{settings},
      on_end_{std::move(on_end)},
      began_{net::Loop::now()},
      log_{settings_.log, &loop},
      keeper_{loop,
              settings_.keeper,
              settings_.pulse,
              {.beat =
                   [this] {
                     const auto turn = permit_->turn();
                     return guard::Beat{
                         .promise = permit_->promise(),
                         .lease_end = turn ? std::optional{turn->until} : std::nullopt};
                   },
               .on_stop = [this] { stop(); },
               .on_work =
                   [this](const guard::FromKeeper& reply) {
                     const auto* const it = std::get_if<guard::PartEnded>(&reply);
                     if (program_ && it && it->part == guard::Part::command) program_->reset();
                     if (work_) work_->hear(reply);
                   },
               .on_silent = [this] { keeper_is_silent(); },
               .on_dead = [this] { keeper_is_dead(); },
               .on_alive = [this] { changed(); }}},
      permit_{make_permit()},
      exit_with_{settings_.job->once ? exit_code::try_again : exit_code::success} {
  log_.set_node({}, settings_.name);
}

std::unique_ptr<RunnerPermit> Process::make_permit() {
  const RunnerPermit::Listener listener{.on_change = [this] { changed(); },
                                        .on_end =
                                            [this](const node::Failure& why) {
                                              stop(ReleaseReason::stopped, why.exit_code,
                                                   why.sentence);
                                            }};
  if (settings_.store) return std::make_unique<StorePermit>(loop_, log_, settings_, listener);
  return std::make_unique<NamePermit>(loop_, settings_, listener);
}

void Process::start() {
  log_.info("start", "duckduckgoose " + std::string{node::program_version} +
                         " runs the command of " + settings_.name +
                         " while that name is on this machine");
  log_.info("containment", "processes that it starts are contained by " +
                               std::string{os::to_text(settings_.job->job.containment.level())});
  take_notes();
}

/// Locks the folder of this name. If another runner of the same name runs on this machine, this one
/// does nothing before that one has ended: its hooks would disturb the work of the other.
void Process::take_notes() {
  std::optional<store::StoreError> error;
  for (const std::string& folder : settings_.notes) {
    auto opened = store::Directory::open(files_, folder);
    if (opened && settings_.take_lock && !settings_.take_lock()) return wait_for_notes();
    if (opened) {
      notes_.emplace(*std::move(opened));
      return begin();
    }
    error = opened.error();
    if (error->kind == store::StoreErrorKind::in_use) break;
  }
  if (!error || error->kind != store::StoreErrorKind::in_use) {
    return end(node::Failure{exit_code::disk, error ? error->sentence : "there is no folder"});
  }
  wait_for_notes();
}

void Process::wait_for_notes() {
  holder_ = "another runner for " + settings_.name + " runs on this machine: this one waits for it";
  say_state();
  timer_ = loop_.timer_at(net::Loop::now() + notes_pause_, [this] { take_notes(); });
  notes_pause_ = std::min(2 * notes_pause_, notes_pause_max);
}

void Process::begin() {
  holder_.clear();
  if (settings_.uses_library) {
    program_.emplace(loop_, *permit_, notes_->path() + "/line");
    if (const auto why = program_->listen(); !why.empty()) return end({exit_code::disk, why});
  }
  if (!settings_.start_socket.empty()) {
    start_socket_.emplace(loop_, settings_.start_socket, [this] { return may_start_unit(); });
    const std::string why = start_socket_->listen();
    if (!why.empty()) log_.warn("name", why + ", so the unit needs the network to start");
  }
  const std::string last_run =
      os::last_run_in(notes_->run_note().value_or(""));  // work_ replaces it
  work_.emplace(node::WorkContext{.loop = loop_,
                                  .log = log_,
                                  .keeper = keeper_,
                                  .job = settings_.job,
                                  .notes = *notes_,
                                  .began = began_,
                                  .words = words()},
                *permit_,
                node::Worker::Listener{
                    .environment = [this] { return environment(); },
                    .on_done = [this](int exit_code, ReleaseReason why) { stop(why, exit_code); },
                    .on_change = [this] { say_state(); }});
  work_->start();
  keeper_.beat();
  permit_->start(last_run);
  if (settings_.present_warnings) update_warnings();
}

/// The keeper ends the work one grace before the turn is over. Nobody would kill a unit that
/// started after that.
bool Process::may_start_unit() const {
  const auto turn = permit_->turn();
  if (!turn || turn->end || is_stopping_ || permit_->is_undone()) return false;
  const Duration promise = permit_->promise();
  const Duration grace = std::min(settings_.job->grace.value_or(guard::grace_default(promise)),
                                  guard::grace_max(promise));
  return net::Loop::now() < turn->until - guard::kill_margin(promise) - grace;
}

void Process::update_warnings() {
  const auto before = std::exchange(warnings_, settings_.present_warnings());
  for (const std::string& it : warnings_) {
    if (std::ranges::find(before, it) == before.end()) log_.warn("setting", it);
  }
  if (warnings_ != before) say_state();
  warnings_timer_ =
      loop_.timer_at(net::Loop::now() + warnings_interval, [this] { update_warnings(); });
}

node::WorkWords Process::words() const {
  const std::string& name = settings_.name;
  return {.self = "this runner",
          .owner = name,
          .begin = "take " + name,
          .stays_away = "this machine does not take " + name,
          .nobody_else = "no other machine waits for " + name,
          .has_started = "its runner starts",
          .was_late = "this machine could not keep " + name,
          .last_hook = settings_.uses_library ? "the call to the library in the command"
                                              : "the on-duck hook"};
}

std::vector<std::string> Process::environment() const {
  std::vector<std::string> variables = permit_->variables();
  variables.push_back("DUCK_NAME=" + settings_.name);
  if (program_) variables.push_back("DUCK_LINE=" + program_->path());
  return variables;
}

/// To be called when the permit may have changed. If a turn has begun, the command starts first.
void Process::changed() {
  if (work_) work_->look();
  later_ = loop_.timer_at(net::Loop::now(), [this] { tell_what_can_wait(); });
  if (is_stopping_) go_on_stopping();
}

void Process::tell_what_can_wait() {
  keeper_.leader_changed();
  keeper_.arm(permit_->last_words());
  keeper_.go_on();
  say_state();
}

/// Says in one sentence where the name is and what this runner waits for: in the log, and to the
/// service manager, for which the first one means that this service is ready.
void Process::say_state() {
  std::vector<std::string> notes = settings_.job->warnings;
  notes.insert(notes.end(), warnings_.begin(), warnings_.end());
  permit_->report(
      {.trouble = trouble(),
       .on_duck_failure = work_ && !program_ ? work_->shift().any_hook_failure() : std::nullopt,
       .notes = std::move(notes)});
  std::string now = state();
  if (now == said_ || is_stopping_) return;
  said_ = std::move(now);
  keeper_.report(said_);
  if (permit_->trouble().empty()) return log_.info("name", said_);
  // A node that cannot start may come and go many times a second.
  log_.repeat(node::LogLevel::warn, "name", "no node", said_, net::Loop::now());
}

std::string Process::state() const {
  const std::string& name = settings_.name;
  if (!holder_.empty()) return holder_;
  std::string nobody = permit_->trouble();
  if (permit_->has_turn()) {
    const std::string but = nobody.empty() ? trouble() : nobody;
    return name + " is on this machine" + (but.empty() ? "" : ", but " + but);
  }
  if (!nobody.empty()) return nobody;
  if (work_ && !waits_for_library()) {
    const node::Shift& shift = work_->shift();
    if (!shift.is_clean() && !shift.hook_failure()) return "this runner " + work_->cleanup_text();
  }
  const std::string why_not = trouble();
  return why_not.empty() ? permit_->waits_for() : why_not;
}

/// Why the work of the name may not be done here, as a sentence. Empty: no reason is known.
std::string Process::trouble() const {
  if (!work_) return {};
  const Instant now = net::Loop::now();
  if (permit_->has_turn()) {
    const auto* const vain = work_->shift().stayed_in_vain(now);
    return vain != nullptr ? vain->why : work_->address_trouble();
  }
  if (waits_for_library()) {
    return "its command has not called ddg_join() yet. If it does not use the library, give it "
           "hooks, even idle ones: DUCK_ON_GOOSE=true and DUCK_ON_DUCK=true";
  }
  if (const auto& hook = work_->shift().hook_failure()) {
    return "the on-duck hook fails (" + *hook + "), so this machine does not take " +
           settings_.name;
  }
  const auto* const aside = work_->shift().aside(now);
  if (aside == nullptr) return work_->address_trouble();
  return "this machine does not take " + settings_.name + " for 1 min, because " + aside->why;
}

void Process::keeper_is_silent() {
  log_.warn("keeper", "the keeper does not answer, so this runner ends its work itself");
  if (work_) work_->take_over(ReleaseReason::keeper_silent);
  permit_->give_back(ReleaseReason::keeper_silent, {});
  changed();  // without a keeper this machine does not want the name
}

void Process::keeper_is_dead() {
  log_.error("keeper",
             "the keeper is dead, so this runner gives " + settings_.name + " back and stops");
  if (work_) work_->take_over(ReleaseReason::keeper_dead);
  stop(ReleaseReason::keeper_dead, exit_code::try_again,
       "the keeper is dead, so this runner has stopped");
}

void Process::stop(ReleaseReason why, int exit_code, std::string sentence) {
  if (std::exchange(is_stopping_, true)) return;
  exit_with_ = exit_code;
  end_text_ = std::move(sentence);
  log_.info("stop", "this runner stops");
  last_words_until_ = Instant::max();
  if (work_) work_->stay_duck();
  permit_->stop(why);
  go_on_stopping();
}

/// Ends the process when all is dead and the node knows it. If the node does not answer, or if
/// something was left undone, the keeper speaks to the node when that is right.
void Process::go_on_stopping() {
  if (has_ended_) return;
  const auto again_at = [this](Instant at) {
    timer_ = loop_.timer_at(at, [this] { go_on_stopping(); });
  };
  const Instant now = net::Loop::now();
  const bool is_undone = permit_->is_undone();
  if (permit_->has_turn() && !is_undone) return;  // changed() comes here again
  if (work_ && work_->is_busy_alone()) return again_at(now + node::StandIn::look_at_first);
  const bool must_be_heard = !is_undone && !permit_->is_heard();
  last_words_until_ = std::min(last_words_until_, now + permit_->last_words_time());
  if (must_be_heard && permit_->trouble().empty() && now < last_words_until_) {
    return again_at(last_words_until_);
  }
  if (!must_be_heard && !is_undone) keeper_.tell(guard::Farewell{});
  const bool is_all_dead = work_ && work_->shift().is_clean() && !work_->shift().is_undying() &&
                           !work_->shift().is_warm();  // the keeper ends the standby later
  if (notes_ && is_all_dead) static_cast<void>(notes_->write_run_note(""));
  const node::HookFailure hook = work_ ? work_->shift().hook_failure() : std::nullopt;
  if (exit_with_ == exit_code::success && hook) {
    return end({exit_code::try_again, "the on-duck hook failed (" + *hook +
                                          "), so what it undoes may still be there: check this "
                                          "machine"});
  }
  end({exit_with_, end_text_});
}

void Process::end(node::Failure why) {
  if (std::exchange(has_ended_, true)) return;
  timer_ = loop_.timer_at(net::Loop::now(), [this, why = std::move(why)] { on_end_(why); });
}

}  // namespace duckduckgoose::runner
