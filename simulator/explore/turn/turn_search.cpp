#include "explore/turn/turn_search.hpp"

#include <array>
#include <chrono>
#include <tuple>
#include <utility>

#include "explore/holder_prints.hpp"
#include "explore/supervisor/coverage.hpp"

namespace duckduckgoose::runner {

/// For sim::Hasher.
inline auto parts(const Turn::Lease& it) { return std::tie(it.until, it.token, it.has_successor); }

}  // namespace duckduckgoose::runner

namespace duckduckgoose::sim {

enum class TurnSearch::Event : std::uint8_t {
  begin,
  time,
  deadline,
  grant,
  renew,
  successor,
  permit,
  start_work,
  start_hook,
  end_work,
  fail_work,
  run_low,
  offer_failure,
  withdraw_offer,
  exit_command,
  supersede,
  stop,
  await_release,
  confirm_release,
  change_readiness,
  change_failing,
  stand_aside,
  limit_work
};

namespace {

using runner::Turn;

constexpr auto turn_event_texts =
    std::to_array<std::string_view>({"the runner starts",
                                     "a step of time passes",
                                     "the deadline is handled",
                                     "a lease is granted",
                                     "the lease is renewed",
                                     "a successor is found",
                                     "the job is permitted",
                                     "the work begins",
                                     "the on-duck hook is retried",
                                     "the work ends",
                                     "the on-duck hook fails",
                                     "the lease runs low",
                                     "the failing work is offered",
                                     "the offer is withdrawn",
                                     "the command exits",
                                     "the turn is superseded",
                                     "SIGTERM",
                                     "the runner waits for a confirmation",
                                     "the release is confirmed",
                                     "the readiness changes",
                                     "the work begins or ceases to fail",
                                     "the machine begins or ceases to stand aside",
                                     "the job's time is limited"});

constexpr auto turn_kinds = std::to_array<Turn::Options>(
    {{}, {.ends_with_command = true}, {.needs_permit = true}, {.keeps_handover_reason = true}});

constexpr Duration turn_step = Turn::restart_delay;
Instant turn_time(int step) { return Instant{std::chrono::seconds{10} + step * turn_step}; }

bool may_run(const Turn& turn, Instant now) {
  const auto lease = turn.lease(now);
  return lease && !lease->revocation && now < lease->until;
}

}  // namespace

std::span<const TurnWorld> turn_worlds() {
  static constexpr std::array all{
      TurnWorld{.name = "turn", .steps = 8, .turns = 3},
      TurnWorld{.name = "turn_all_events", .steps = 5, .turns = 2, .has_all_events = true}};
  return all;
}

void TurnSearch::run(std::size_t states_max) {
  TransitionCoverage& transitions = TransitionCoverage::install();
  for (std::size_t kind = 0; kind < turn_kinds.size(); ++kind)
    add({.kind = kind, .turn = Turn{turn_kinds.at(kind)}});
  for (; next_ < states_.size() && states_.size() < states_max && !violation_; ++next_) {
    for (std::size_t i = 1; i < turn_event_texts.size() && !violation_; ++i) {
      if (!is_possible(states_[next_], Event(i))) continue;
      State state = states_[next_];
      state.parent = next_;
      state.event = Event(i);
      ++state.depth;
      apply(state, state.event);
      add(state);
    }
  }
  if (!has_seen_all()) return;
  for (const std::string& it : transitions.unexercised_by_turns())
    expect(false, "transition", it + " never happens", states_.back());
}

/// A runner that is stopping declines new leases, and an expired lease is never renewed.
bool TurnSearch::is_possible(const State& state, Event event) const {
  const Instant now = turn_time(state.step);
  const bool has_lease = state.lease.has_value();
  switch (event) {
    case Event::begin:
      return false;
    case Event::time:
      return state.step < world_.steps;
    case Event::deadline:
      return state.turn.deadline().value_or(Instant::max()) <= now;
    case Event::grant:
      return !has_lease && !state.is_exiting && state.token.value < world_.turns;
    case Event::renew:
      return has_lease && state.is_renewed && now < state.lease->until;
    case Event::successor:
    case Event::supersede:
    case Event::run_low:
    case Event::offer_failure:
    case Event::withdraw_offer:
      return has_lease;
    case Event::permit:
      return has_lease && turn_kinds.at(state.kind).needs_permit;
    case Event::start_work:
      return !state.owes_report && may_run(state.turn, now);
    case Event::start_hook:
      return !state.owes_report && !state.turn.is_active();
    case Event::end_work:
    case Event::fail_work:
      return state.owes_report;
    case Event::exit_command:
      return state.has_programs;
    case Event::stop:
      return !state.is_exiting;
    case Event::await_release:
    case Event::confirm_release:
      return state.is_exiting;
    case Event::change_readiness:
    case Event::change_failing:
    case Event::stand_aside:
      return world_.has_all_events;
    case Event::limit_work:
      return world_.has_all_events && turn_kinds.at(state.kind).needs_permit;
  }
  std::unreachable();
}

void TurnSearch::apply(State& state, Event event) {
  const Instant now = turn_time(state.step);
  Turn& turn = state.turn;
  switch (event) {
    case Event::begin:
    case Event::time:
      ++state.step;
      return;
    case Event::deadline:
      return observe(state, turn.on_deadline(now));
    case Event::grant:
      state.lease = {.token = Token{++state.token.value}};
      [[fallthrough]];
    case Event::renew:
      state.lease->until = turn_time(state.step + 2);
      return observe(state, turn.on_lease(now, *state.lease));
    case Event::successor:
      state.lease->has_successor = state.is_revoked = true;
      return observe(state, turn.on_lease(now, *state.lease));
    case Event::permit:
      return observe(state, turn.permit(state.permitted = state.token));
    case Event::start_work:
    case Event::start_hook:
      observe(state, turn.begin_work());
      state.has_programs = state.owes_report = turn.is_working();
      return expect(turn.is_working() == state.lease.has_value(), "lease",
                    "work must begin exactly if there is a lease", state);
    case Event::end_work:
    case Event::fail_work:
      state.has_programs = state.owes_report = false;
      state.has_failed = state.lease && event == Event::fail_work;
      return observe(state, turn.on_work_ended(now, event == Event::end_work));
    case Event::run_low:
    case Event::supersede:
      state.is_revoked = true;
      return observe(state, event == Event::supersede
                                ? turn.supersede(now)
                                : turn.give_back(now, ReleaseReason::lease_ran_low));
    case Event::exit_command:
      state.has_programs = !turn_kinds.at(state.kind).ends_with_command;
      [[fallthrough]];
    case Event::offer_failure:
      state.awaits_answer = state.awaits_answer || turn.is_active();
      return observe(state,
                     turn.offer(now, event == Event::exit_command ? ReleaseReason::handover
                                                                  : ReleaseReason::unhealthy));
    case Event::withdraw_offer:
      return observe(state, turn.withdraw_offer(now));
    case Event::stop:
      state.is_exiting = true;
      return observe(state, turn.stop(now, ReleaseReason::stopped));
    case Event::await_release:
    case Event::confirm_release:
      return observe(
          state, turn.await_release(now, event == Event::await_release ? now + turn_step : now));
    case Event::change_readiness:
    case Event::change_failing:
    case Event::stand_aside:
    case Event::limit_work:
      return change_circumstances(state, event);
  }
}

void TurnSearch::change_circumstances(State& state, Event event) {
  if (event == Event::change_readiness) {
    state.readiness = Turn::Readiness((std::to_underlying(state.readiness) + 1) % 3);
    observe(state, state.turn.set_readiness(state.readiness));
  } else if (event == Event::change_failing) {
    state.is_failing = !state.is_failing;
    state.turn.set_failing(state.is_failing);
  } else if (event == Event::stand_aside) {
    state.aside_until = state.aside_until == Instant{} ? turn_time(world_.steps) : Instant{};
    observe(state, state.turn.stand_aside(state.aside_until));
  } else {
    state.work_limit = turn_time(state.step + 1);
    observe(state, state.turn.limit_work(state.work_limit));
  }
}

/// Checks the effects of one event, and performs them as a lease source would.
void TurnSearch::observe(State& state, const Turn::Effects& effects) {
  const Instant now = turn_time(state.step);
  if (effects.is_offer_taken) {
    expect(std::exchange(state.awaits_answer, false), "offer", "an offer is answered twice", state);
    const bool has_ended = effects.request == Turn::Request::release;
    expect(!*effects.is_offer_taken || has_ended || state.lease->has_successor, "offer",
           "an offer is accepted without a successor", state);
  }
  if (effects.request == Turn::Request::offer) state.turn.await_successor(now + turn_step);
  if (effects.request == Turn::Request::stop_renewing) state.is_renewed = false;
  if (effects.request == Turn::Request::release) {
    expect(state.lease.has_value(), "one end", "a turn ends twice", state);
    expect(!state.has_programs, "release", "the lease is released while programs run", state);
    expect(!state.has_failed || !state.lease || now >= state.lease->until, "release",
           "the lease is released early although the on-duck hook has failed", state);
    state.lease.reset();
    state.is_renewed = true;
    state.has_failed = state.is_revoked = state.awaits_answer = false;
  }
  expect(state.turn.has_lease() == state.lease.has_value(), "one end",
         "a turn ends without a release", state);
  expect(!state.has_failed || !state.is_renewed, "release",
         "the lease is renewed although the on-duck hook has failed", state);
  expect(!state.turn.can_exit() || !state.lease || !state.is_renewed, "exit",
         "the runner can exit in the middle of its turn", state);
  const bool declines = state.is_exiting || state.readiness == Turn::Readiness::unready;
  expect(state.turn.aside_until() == (declines ? Instant::max() : state.aside_until), "aside",
         "the machine asks for a lease at the wrong time", state);
  expect(!effects.lapsed_at || !state.is_failing, "lapse", "failing work counts as lapsed", state);
  if (const auto it = TransitionCoverage::install().take_unlisted())
    expect(false, "transition", *it, state);
}

/// The supervisor starts the work whenever the turn shows it a lease that is not revoked.
void TurnSearch::check_start(const State& state) {
  const Instant now = turn_time(state.step);
  if (!may_run(state.turn, now)) return;
  const auto shown = state.turn.lease(now);
  const bool is_valid =
      state.lease && shown->until <= state.lease->until && shown->token == state.token;
  const bool is_permitted =
      !turn_kinds.at(state.kind).needs_permit || state.permitted == state.token;
  expect(is_valid && is_permitted && !state.is_revoked && !state.has_failed && !state.is_exiting,
         "lease", "work can start without a valid lease", state);
  expect(shown->until <= state.work_limit, "lease", "a job can outlive its time limit", state);
}

/// From now on, neither the node nor the store responds. The work ends, either when the lease has
/// expired or because the runner is stopped.
void TurnSearch::check_that_it_ends(State state, bool is_stopped) {
  if (is_stopped && !state.is_exiting) apply(state, Event::stop);
  for (int step = 0; step < 4; ++step) {
    const bool must_stop = is_stopped || !may_run(state.turn, turn_time(state.step));
    if (state.owes_report && must_stop) apply(state, Event::end_work);
    for (int i = 0; i < 3 && is_possible(state, Event::deadline); ++i)
      apply(state, Event::deadline);
    if (is_stopped ? state.turn.can_exit() : !state.lease) return;
    // Only a change makes the runner look again, so it has to rely on the deadline after this call.
    if (is_stopped && step == 0) apply(state, Event::await_release);
    apply(state, Event::time);
  }
  expect(false, is_stopped ? "exit" : "one end",
         is_stopped ? "a stopping runner never exits" : "a turn outlives its lease", state);
}

void TurnSearch::add(const State& state) {
  const std::uint64_t print = std::apply(
      [&state](const auto&... members) {
        return print_of(members..., state.kind, state.step, state.lease, state.token,
                        state.permitted, state.is_renewed, state.has_programs, state.owes_report,
                        state.has_failed, state.is_revoked, state.is_exiting, state.awaits_answer,
                        state.readiness, state.is_failing, state.aside_until, state.work_limit);
      },
      state.turn.state());
  if (!seen_.insert(print).second && !violation_) return;
  states_.push_back(state);
  check_start(state);
  check_that_it_ends(state, false);
  check_that_it_ends(state, true);
}

void TurnSearch::expect(bool holds, std::string invariant, std::string what, const State& state) {
  if (holds || violation_) return;
  violation_ = Violation{std::move(invariant), std::move(what), TrueTime{state.step * turn_step}};
}

std::string TurnSearch::story() const {
  std::string text;
  for (const State* it = &states_.back();; it = &states_[it->parent]) {
    text.insert(0, "  " + std::string{turn_event_texts.at(std::size_t(it->event))} + "\n");
    if (it->event == Event::begin) return text;
  }
}

}  // namespace duckduckgoose::sim
