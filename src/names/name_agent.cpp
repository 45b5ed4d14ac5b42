#include "names/name_agent.hpp"

#include <algorithm>
#include <utility>

#include "base/state_machine.hpp"
#include "raft/lease.hpp"

namespace duckduckgoose::names {

namespace {

/// The base for this run's request numbers. Each run gets its own range of 2^32 numbers, all below
/// 2^53.
std::uint64_t first_number(std::uint64_t starts) {
  constexpr std::uint64_t starts_max = std::uint64_t{1} << 20U;
  return (starts % starts_max) << 32U;
}

/// True if the runner that sent `request` goes to the front of the queue. After a restart of this
/// node, the workers of a web server reconnect in any order, but only the one that had the turn can
/// resume it, block the name (N12) or confirm the stop (N11).
bool takes_precedence(const NameAgent::Entry& entry, const RunnerRequest& request,
                      ClusterId cluster) {
  if (entry.turn != NameAgent::TurnState::none || entry.blocks) return false;
  return request.blocks || (request.cluster_id == cluster && request.token > entry.token);
}

void check_invariants(const NameAgent::Entry& it, Instant now,
                      std::vector<std::string_view>& violations) {
  using enum NameAgent::TurnState;
  check_invariant(it.turn == none || now < it.until, "a turn ends with its grant", violations);
  check_invariant(it.turn == none || !(it.is_over || it.is_superseded),
                  "an ended turn never resumes", violations);
  check_invariant(it.is_over || !it.is_stopped, "only an ended turn has stopped", violations);
  check_invariant(it.turn == none || it.turn == orphaned || !it.runners.empty(),
                  "a turn without a runner is orphaned", violations);
}

}  // namespace

NameAgent::NameAgent(const Options& options, Instant now)
    : cluster_(options.cluster),
      promise_(options.promise),
      started_at_(now),
      echoes_(options.echoes),
      last_number_(first_number(options.starts)),
      sent_at_(now),
      frames_since_(now) {}

bool NameAgent::attach(Instant now, RunnerId runner, const std::string& name, std::uint8_t priority,
                       Duration delay, bool has_vip, bool default_delay,
                       std::vector<std::string> vips) {
  expire(now);
  if (!has_room_for(name)) return false;
  entries_[name].runners.push_back(
      {runner, priority, now, std::min(delay, delay_max), has_vip, default_delay, std::move(vips)});
  return true;
}

/// A request has one claim for each entry and each echo.
bool NameAgent::has_room_for(const std::string& name) const {
  if (entries_.contains(name) || echoes_.heard().contains(name)) return true;
  const auto is_extra = [this](const auto& it) { return !entries_.contains(it.first); };
  const auto extra = static_cast<std::size_t>(std::ranges::count_if(echoes_.heard(), is_extra));
  return entries_.size() + extra < names_max;
}

void NameAgent::on_delay_list(Instant now, Term term, const DelayList& list) {
  echoes_.on_list(now, term, list, [this](const std::string& name) { return has_room_for(name); });
}

NameAgent::Entry* NameAgent::entry_of(RunnerId runner) {
  for (auto& [name, entry] : entries_) {
    if (std::ranges::find(entry.runners, runner, &Entry::AttachedRunner::id) !=
        entry.runners.end()) {
      return &entry;
    }
  }
  return nullptr;
}

RunnerResponse NameAgent::on_request(Instant now, RunnerId runner, const RunnerRequest& request) {
  expire(now);
  RunnerResponse response{.number = request.number};
  std::erase(to_wake_, runner);
  Entry* const entry = entry_of(runner);
  if (entry == nullptr) return response;
  if (takes_precedence(*entry, request, cluster_)) {
    const auto it = std::ranges::find(entry->runners, runner, &Entry::AttachedRunner::id);
    std::rotate(entry->runners.begin(), it, std::next(it));
  }
  if (entry->runners.front().id != runner) {
    // Handles the case where a dead runner's keeper confirms the stop while another runner is
    // already waiting.
    const bool has_ended = !holds_name(request.is) && request.token == entry->token;
    if (entry->turn == TurnState::orphaned && has_ended) confirm_stop(now, *entry);
    return response;
  }
  entry->last_request_at = now;
  entry->request_number = request.number;
  entry->repeats_left = 0;
  entry->has_new_renewal = false;
  entry->is = request.is;
  entry->frees_vip = request.frees_vip;
  const bool keeps_vip = entry->runners.front().has_vip && !request.frees_vip;
  entry->keeps_vip_after =
      keeps_vip ? std::optional{entry->keeps_vip_after.value_or(last_number_)} : std::nullopt;
  entry->stop = request.stop;
  entry->failed = request.failed;
  entry->delay = entry->runners.front().delay;
  entry->default_delay = entry->runners.front().default_delay;
  if (entry->vips != entry->runners.front().vips) {
    entry->vips = entry->runners.front().vips;
    entry->vips_after = last_number_;
  }
  entry->blocks = request.blocks;
  entry->link = request.link;
  entry->last_resort = request.last_resort;
  entry->lapsed = request.lapsed && request.cluster_id == cluster_ ? request.token : std::nullopt;
  entry->flaky = request.flaky;
  entry->unchecked = request.unchecked;
  entry->dampened = request.dampened;
  response.superseded =
      entry->is_superseded &&
      (request.blocks || (holds_name(request.is) && request.token == entry->token));
  if (request.blocks) {
    if (entry->turn == TurnState::runs) end_turn(now, *entry);
    return response;
  }
  if (holds_name(request.is)) {
    if (entry->turn == TurnState::orphaned && request.token == entry->token)
      entry->turn = TurnState::runs;
    if (entry->turn == TurnState::none) adopt_turn(*entry, request);
    if (entry->turn != TurnState::runs || request.token != entry->token) return response;
  } else {
    // The runner has killed all processes of that turn.
    if (request.token == entry->token) confirm_stop(now, *entry);
    inherit_stop(now, *entry, request);
    // Checks whether the runner gave up the name before it read the response that started this
    // turn.
    const bool never_began = entry->turn == TurnState::offered || entry->turn == TurnState::runs;
    if (request.is == ClaimState::over && never_began) confirm_stop(now, *entry);
    if (request.is == ClaimState::over || entry->turn == TurnState::none ||
        entry->turn == TurnState::orphaned)
      return response;
    entry->turn = TurnState::runs;
  }
  if (request.repeat && request.is == ClaimState::runs) entry->repeats_left = repeats_max;
  response = grant_of(*entry);
  // No other node can get the name during a hold, so the command keeps running until the hold
  // expires. That does not apply to a runner that is giving up the name itself.
  response.end = entry->must_end && (request.is == ClaimState::leaves || now >= entry->held_until);
  entry->is_end_deferred = entry->must_end && !response.end;
  return response;
}

/// The runner measures its lease from when it sent its last request, which was no later than when
/// this node read it (N2).
RunnerResponse NameAgent::grant_of(const Entry& entry) const {
  return {.number = entry.request_number,
          .token = entry.token,
          .lasts = entry.until - entry.last_request_at,
          .promise = promise_,
          .cluster_id = cluster_,
          .late = entry.late,
          .after_lapse = entry.after_lapse,
          .delayed = entry.is_delayed};
}

/// Adopts a command that kept running while this node restarted. Its grant remains valid, and this
/// node must ask the goose to renew it before it expires. The holds granted before the restart are
/// unknown, so the end of this turn is not reported until all of them are certain to have expired.
void NameAgent::adopt_turn(Entry& entry, const RunnerRequest& request) {
  const Entry::AttachedRunner& runner = entry.runners.front();
  // The runner read this node's hello before sending the request, so it measured `left` after
  // `attached_at`.
  const Duration left = std::min<Duration>(request.left, grant_length(promise_max_with_names));
  const Instant until = runner.attached_at + minus_clock_drift(left);
  const bool is_ours =
      request.cluster_id == cluster_ && request.token && *request.token > entry.token;
  if (!is_ours || until <= entry.last_request_at) return;
  entry.turn = TurnState::runs;
  entry.token = *request.token;
  entry.until = until;
  entry.is_delayed = false;
  entry.is_over = entry.is_stopped = entry.is_inherited = entry.is_superseded = false;
  entry.held_until = started_at_ + grant_length(promise_);
}

void NameAgent::end_turn(Instant now, Entry& entry) {
  entry.turn = TurnState::none;
  entry.is_over = true;
  entry.ended_at = now;
  entry.must_end = false;
}

/// Records that everything from this turn has stopped, or never started (N11).
void NameAgent::confirm_stop(Instant now, Entry& entry) {
  if (!entry.is_over) end_turn(now, entry);
  entry.is_stopped = true;
}

/// Handles the end of a turn that began before this node restarted. Without a takeover delay, the
/// goose frees the name anyway when the grant expires. With a takeover delay, a slow restart would
/// leave the service down for the whole delay, so the node forwards the confirmation once all
/// earlier holds are certain to have expired.
void NameAgent::inherit_stop(Instant now, Entry& entry, const RunnerRequest& request) const {
  const bool is_news = request.cluster_id == cluster_ && request.token > entry.token;
  if (entry.delay == Duration{0} || entry.turn != TurnState::none || !is_news) return;
  entry.token = *request.token;
  entry.is_inherited = true;
  entry.held_until = std::max(entry.held_until, started_at_ + grant_length(promise_));
  confirm_stop(now, entry);
}

void NameAgent::detach(Instant now, RunnerId runner) {
  expire(now);
  std::erase(to_wake_, runner);
  Entry* const entry = entry_of(runner);
  if (entry == nullptr) return;
  const bool was_first = entry->runners.front().id == runner;
  std::erase_if(entry->runners, [runner](const auto& it) { return it.id == runner; });
  if (!was_first) return;
  if (entry->turn == TurnState::offered) confirm_stop(now, *entry);  // its runner never knew
  if (entry->turn == TurnState::runs) entry->turn = TurnState::orphaned;
  entry->is = ClaimState::over;
  entry->blocks = false;
  if (!entry->runners.empty()) to_wake_.push_back(entry->runners.front().id);
}

/// True if the entry can be dropped. An entry is kept for a while because a late response might
/// still carry the last turn's token, which must not be accepted again. After a hold, the goose
/// must also still be told that the turn has ended.
bool NameAgent::can_drop(Instant now, const Entry& entry) const {
  const Instant until = std::max(entry.ended_at + grant_length(promise_), entry.held_until);
  return entry.runners.empty() && entry.turn == TurnState::none && (!entry.is_over || now >= until);
}

/// Applies all expiries. This runs before anything else, so a late response cannot revive a turn.
void NameAgent::expire(Instant now) {
  bool may_forget = false;
  for (auto& [name, entry] : entries_) {
    // A runner that does not pick up its grant is considered hung. It can ask again later.
    const bool hangs = entry.turn == TurnState::offered && now >= entry.first_granted_at + promise_;
    if (hangs) entry.is = ClaimState::over;
    if (entry.turn == TurnState::offered && (hangs || now >= entry.until)) confirm_stop(now, entry);
    // The runner kills the command by the time the grant expires, unless there is a takeover delay.
    if (entry.turn != TurnState::none && now >= entry.until) end_turn(now, entry);
    if (entry.is_end_deferred && now >= entry.held_until) {
      entry.is_end_deferred = false;
      if (entry.turn == TurnState::runs) to_wake_.push_back(entry.runners.front().id);
    }
    may_forget = may_forget || can_drop(now, entry);
  }
  if (!may_forget || !is_confirmed_ || sent_claims_ != claims(now, term_)) return;
  std::erase_if(entries_, [&](const auto& it) { return can_drop(now, it.second); });
}

/// The claim that this node sends to the goose for a name. None: there is nothing to report.
std::optional<Claim> NameAgent::claim_of(Instant now, const std::string& name,
                                         const Entry& entry) const {
  const auto priority = entry.runners.empty() ? priority_default : entry.runners.front().priority;
  if (entry.blocks) {
    // The goose rejects the whole frame if `over` has no token. No real turn has token 0.
    return Claim{.name = name,
                 .is = ClaimState::over,
                 .token = Token{0},
                 .delay = entry.delay,
                 .blocks = true};
  }
  Claim claim{.name = name,
              .priority = priority,
              .delay = entry.delay,
              .default_delay = entry.default_delay};
  if (entry.turn == TurnState::runs) {
    // A hung runner must lose the name, so stop renewing it.
    if (now >= entry.last_request_at + grant_length(promise_)) return {};
    claim.is =
        entry.is == ClaimState::leaves || is_cordoned_ ? ClaimState::leaves : ClaimState::runs;
    claim.token = entry.token;
    claim.frees_vip = entry.frees_vip;
    claim.stop = entry.stop;
    claim.failed = entry.failed && holds_name(entry.is);  // Ignore a failure from before this turn.
    claim.link = entry.link;
    claim.keeps_vip = entry.keeps_vip_after.has_value();
    claim.cordoned = is_cordoned_ && entry.is != ClaimState::leaves && !claim.failed;
    claim.dampened = !is_cordoned_ && (entry.is == ClaimState::leaves || claim.failed);
    return claim;
  }
  const bool is_held = now < entry.held_until;
  if (entry.turn == TurnState::orphaned || (is_held && !entry.is_inherited)) return {};
  claim.lapsed = entry.lapsed;
  claim.flaky = entry.flaky;
  claim.unchecked = entry.unchecked;
  if (entry.is_over && !is_held) {
    claim.token = entry.token;
    claim.stopped = entry.is_stopped;
  }
  if (entry.turn == TurnState::offered || (entry.is == ClaimState::waits && !is_cordoned_)) {
    claim.failed = entry.failed;
    claim.link = entry.link;
    claim.last_resort = entry.last_resort;
    claim.dampened = entry.dampened;
    claim.keeps_vip = entry.keeps_vip_after.has_value();
    return claim;
  }
  if (!claim.token) return {};
  claim.is = ClaimState::over;
  return claim;
}

std::vector<Claim> NameAgent::claims(Instant now, Term term) const {
  std::vector<Claim> list;
  std::size_t vips = 0;
  for (const auto& [name, entry] : entries_) {
    vips += entry.vips.size();
    auto claim = claim_of(now, name, entry);
    if (!claim) continue;
    if (claim->is != ClaimState::over && vips <= claimed_vips_max) claim->vips = entry.vips;
    list.push_back(std::move(*claim));
  }
  echoes_.amend(list, term);
  return list;
}

std::optional<RenewRequest> NameAgent::request(Instant now, Term term, Transport transport) {
  expire(now);
  if (term != term_) {
    // A new goose knows nothing about this node, which is equivalent to an empty list of claims.
    term_ = term;
    sent_claims_.clear();
    is_confirmed_ = true;
    claims_request_ = 0;
    unanswered_count_ = 0;
  }
  std::vector<Claim> list = claims(now, term);
  if (list.empty() && sent_claims_.empty() && is_confirmed_) return {};
  RenewRequest request{.number = ++last_number_, .term = term};
  const bool knows = is_confirmed_ && claims_request_ != 0 && unanswered_count_ < unanswered_max;
  if (knows && list == sent_claims_) {
    request.as = claims_request_;
  } else {
    sent_claims_ = list;
    claims_request_ = last_number_;
    is_confirmed_ = false;
    request.list = std::move(list);
  }
  ++unanswered_count_;
  sent_requests_.push_back({last_number_, now});
  if (sent_requests_.size() > sent_requests_max) sent_requests_.pop_front();
  sent_at_ = now;
  transport_ = transport;
  if (transport == Transport::own_frame) {
    if (now >= frames_since_ + promise_ / 10) {
      frames_since_ = now;
      frame_count_ = 0;
    }
    ++frame_count_;
  }
  return request;
}

void NameAgent::on_response(Instant now, const RenewResponse& response) {
  expire(now);
  const auto asked = std::ranges::find(sent_requests_, response.number, &SentRequest::number);
  if (asked == sent_requests_.end()) return;
  answered_at_ = now;
  if (claims_request_ != 0 && response.number >= claims_request_) {
    is_confirmed_ = true;
    unanswered_count_ = 0;
  }
  promise_ = response.promise > Duration{0} ? response.promise : response.lasts / 2;
  for (const OtherTurn& other : response.elsewhere) on_other_turn(now, other);
  const Instant until = asked->at + minus_clock_drift(response.lasts);
  if (until <= now) return;
  for (const Grant& grant : response.yours) {
    const auto known = entries_.find(grant.name);
    if (known == entries_.end()) continue;
    Entry& entry = known->second;
    // A grant that was meant for an earlier runner with guarded virtual IPs must not go to a runner
    // whose virtual IPs are unguarded (N15), or that has other ones (N20).
    const bool is_informed =
        response.number > entry.keeps_vip_after && response.number > entry.vips_after;
    if (entry.turn == TurnState::none && grant.token > entry.token && is_informed) {
      entry = {.runners = entry.runners,
               .is = entry.is,
               .last_request_at = entry.last_request_at,
               .delay = entry.delay,
               .blocks = entry.blocks,
               .link = entry.link,
               .last_resort = entry.last_resort,
               .keeps_vip_after = entry.keeps_vip_after,
               .default_delay = entry.default_delay,
               .vips = entry.vips,
               .vips_after = entry.vips_after};
      entry.turn = TurnState::offered;
      entry.token = grant.token;
      entry.first_granted_at = now;
      entry.late = grant.late;
      entry.after_lapse = grant.after_lapse;
      if (entry.is == ClaimState::waits) to_wake_.push_back(entry.runners.front().id);
      if (entry.is != ClaimState::waits) confirm_stop(now, entry);  // it no longer wants the name
    }
    if (entry.turn == TurnState::none || grant.token != entry.token) continue;
    const bool is_extended = until > entry.until;
    if (is_extended) entry.is_delayed = grant.delayed;
    entry.until = std::max(entry.until, until);
    const bool must_end = std::ranges::find(response.end, grant.name) != response.end.end();
    // The runner rides out a disturbance only on the part of the lease that it knows about. One
    // wake-up at a time is enough, and more would make a slow runner discard its responses.
    const bool can_repeat = entry.turn == TurnState::runs && entry.repeats_left > 0 && !must_end;
    if (is_extended && can_repeat) {
      --entry.repeats_left;
      repeats_.emplace_back(entry.runners.front().id, grant_of(entry));
    }
    const bool is_news = is_extended && !can_repeat && !std::exchange(entry.has_new_renewal, true);
    const bool must_wake = is_news || (must_end && !entry.must_end);
    if (must_wake && entry.turn == TurnState::runs) to_wake_.push_back(entry.runners.front().id);
    entry.must_end = must_end;
  }
}

/// Suppose that n1 is a VM that is paused for 10 s, and its service moves to n2. n1's clock has
/// stopped too, so its grant seems valid when it resumes. Only n2's token shows otherwise (N16).
void NameAgent::on_other_turn(Instant now, const OtherTurn& other) {
  const auto known = entries_.find(other.name);
  if (known == entries_.end()) return;
  Entry& entry = known->second;
  if (entry.is_superseded || entry.token == Token{} || other.token <= entry.token) return;
  entry.is_superseded = true;
  if (entry.turn != TurnState::none) end_turn(now, entry);
  if (!entry.runners.empty()) to_wake_.push_back(entry.runners.front().id);
}

bool NameAgent::has_names() const {
  return std::ranges::any_of(entries_,
                             [](const auto& it) { return it.second.turn != TurnState::none; });
}

bool NameAgent::is_renewal_overdue(Instant now) const {
  return has_names() && now - answered_at_ > promise_ * 2 / 5;
}

/// How long this node waits before sending a request in a separate frame. While heartbeats are
/// arriving, each acknowledgement carries a request, so this interval never elapses.
Duration NameAgent::request_interval() const {
  if (!has_names()) return promise_;
  return transport_ == Transport::heartbeat ? promise_ / 4 : promise_ / 10;
}

/// The earliest time at which the rate limit allows another separate frame.
Instant NameAgent::next_frame_at(Instant now) const {
  return frame_count_ < frames_max ? now : std::max(now, frames_since_ + promise_ / 10);
}

NameAgent::Effects NameAgent::effects(Instant now, std::optional<Term> term) {
  expire(now);
  Effects effects;
  std::swap(effects.wakeups, to_wake_);
  std::swap(effects.repeats, repeats_);
  const auto wake_at = [&](Instant at) {
    effects.wake_at = std::min(at, effects.wake_at.value_or(at));
  };
  for (const auto& [name, entry] : entries_) {
    check_invariants(entry, now, effects.violations);
    if (entry.turn != TurnState::none) wake_at(entry.until);
    if (entry.turn == TurnState::offered) wake_at(entry.first_granted_at + promise_);
    if (entry.held_until > now) wake_at(entry.held_until);
  }
  if (!term) return effects;
  const std::vector<Claim> list = claims(now, *term);
  const bool is_known = *term == term_ ? list == sent_claims_ : list.empty();
  const bool is_done = is_confirmed_ || *term != term_;
  if (is_known && list.empty() && is_done) return effects;
  const Instant next = next_frame_at(now);
  const Instant due_at = sent_at_ + request_interval();
  effects.must_send = (!is_known && next <= now) || now >= due_at;
  if (!is_known) wake_at(next > now ? next : now + request_interval());
  wake_at(effects.must_send ? now + request_interval() : due_at);
  return effects;
}

std::optional<Instant> NameAgent::hold(Instant now, const std::string& name, Duration wanted) {
  expire(now);
  const auto known = entries_.find(name);
  if (known == entries_.end() || known->second.turn != TurnState::runs) return {};
  Entry& entry = known->second;
  if (entry.must_end) return {};
  const Instant until = std::min(now + wanted, entry.until);
  entry.held_until = std::max(entry.held_until, until);
  return until;
}

}  // namespace duckduckgoose::names
