#include "runner/runner_lease_source.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::runner {

RunnerLeaseSource::RunnerLeaseSource(net::Loop& loop, Log& log, const Settings& settings,
                                     Listener listener, const Turn::Options& options)
    : loop_{loop}, log_{log}, settings_{settings}, listener_{std::move(listener)}, turn_{options} {
  if (settings.ready) static_cast<void>(turn_.set_readiness(Turn::Readiness::unready));
}

bool RunnerLeaseSource::try_begin_work() {
  if (has_lease()) set_unconfirmed_stop(true);
  perform(turn_.begin_work());
  return turn_.is_working();
}

void RunnerLeaseSource::pass_on(ReleaseReason why, Takers takers, OnOfferResult on_answer) {
  if (!on_answer) return perform(turn_.give_back(net::Loop::now(), why));
  if (!turn_.has_offer()) {
    on_answer_ = std::move(on_answer);
    takers_ = takers;
  }
  perform(turn_.offer(net::Loop::now(), why));
}

void RunnerLeaseSource::await_successor(Duration timeout) {
  turn_.await_successor(net::Loop::now() + timeout);
  arm_turn_timer();
}

void RunnerLeaseSource::arm_turn_timer() {
  turn_timer_.cancel();
  if (const auto at = turn_.deadline()) {
    turn_timer_ = loop_.timer_at(std::max(*at, net::Loop::now()),
                                 [this] { perform(turn_.on_deadline(net::Loop::now())); });
  }
}

bool RunnerLeaseSource::await_release() {
  const Instant now = net::Loop::now();
  const bool is_pending = !is_release_confirmed() && trouble().empty();
  perform(turn_.await_release(now, is_pending ? now + release_timeout() : now));
  return turn_.can_exit();
}

/// The callbacks come last, because they can cause the turn's next event.
void RunnerLeaseSource::perform(const Turn::Effects& effects) {
  for (const Transition& it : effects.transitions) log_.transition(it);
  log_.violations(effects.violations);
  shortest_promise_ = has_lease() ? shortest_promise() : Duration::max();
  arm_turn_timer();
  if (effects.confirms_stop) set_unconfirmed_stop(false);
  send(effects);
  if (effects.is_offer_taken) std::exchange(on_answer_, {})(*effects.is_offer_taken);
  if (effects.has_changed) listener_.on_change();
}

}  // namespace duckduckgoose::runner
