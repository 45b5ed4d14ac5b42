#include "node/status/reporter.hpp"

#include <algorithm>
#include <charconv>
#include <span>
#include <utility>

#include "node/names/name_exchange.hpp"
#include "node/status/names_view.hpp"
#include "wire/duration.hpp"
#include "wire/ids.hpp"
#include "wire/limits.hpp"

/// The part of Reporter for the goose and the history. Nodes differ in what they know, because
/// some were off or cut off. So they tell each other, and people see the words of a node that was
/// there.
namespace duckduckgoose::node {

namespace {

/// The goose had just started, so it does not know why the last one is gone.
bool is_ignorant(const Cause& cause) {
  return cause.code == CauseCode::promise_ran_out && !cause.previous;
}

/// shown_name() says that a machine with a name is silent if nothing was heard for so long.
Duration silent_after(Duration promise) { return promise * 5 / 4; }

}  // namespace

Reporter::Reporter(const Context& context, const Engine& engine, Peers& peers,
                   const membership::AddressBook& names, Listener listener)
    : context_{context},
      engine_{engine},
      peers_{peers},
      names_{names},
      listener_{std::move(listener)} {
  observed_.since = net::Loop::now();
  observed_.since_at = wall_now();
}

wire::Status Reporter::status() const { return status_of(listener_.facts(), net::Loop::now()); }

std::string Reporter::why() const { return why_of(listener_.facts(), net::Loop::now()).message; }

void Reporter::goose_changed(const Leadership& leadership) {
  const bool had_no_goose = observed_.knew_goose && !observed_.leadership.leader;
  const Duration gap = net::Loop::now() - observed_.since;
  long_gap_ = had_no_goose && gap >= gap_logged_min ? std::optional{gap} : std::nullopt;
  note_previous_tenure(leadership);
  observed_.since = net::Loop::now();
  observed_.since_at = wall_now();
  observed_.leadership = leadership;
  keep_history(leadership);
  if (leadership.leader) {
    observed_.knew_goose = true;
    observed_.last_goose = leadership.leader->id;
  } else {
    tell_loss(leadership);
  }
  report();
  if (leadership.leader) tell_goose(leadership);
}

void Reporter::tell_loss(const Leadership& leadership) const {
  const bool is_planned = leadership.cause.code == CauseCode::handover;
  context_.log.write(is_planned ? LogLevel::info : LogLevel::warn, "no_goose",
                     "no goose: " + cause_text(observed_, {}, names_),
                     {{"cause", std::string{wire::code_of(leadership.cause)}}});
}

void Reporter::tell_goose(const Leadership& leadership) {
  const NodeId goose = leadership.leader->id;
  std::string who =
      goose == id() ? "this node is the goose" : names_.name_of(goose) + " is the goose";
  if (long_gap_) who += ", after " + wire::format_duration(*long_gap_) + " without one";
  context_.log.info("goose", who + ": " + cause_text(observed_, goose, names_),
                    {{"goose", wire::to_text(goose)},
                     {"token", std::to_string(engine_.config().token(leadership.term).value)},
                     {"cause", std::string{wire::code_of(leadership.cause)}}});
  if (goose == id()) ask_electors();
}

void Reporter::update_names() {
  const StatusInputs facts = listener_.facts();
  const Instant now = net::Loop::now();
  names_due_ = now + NameHistory::poll_interval;
  const auto views = facts.name_exchange.view(now);
  if (!views) return;
  std::vector<wire::SharedName> names;
  names.reserve(views->size());
  for (const names::NameAllocator::View& it : *views) names.push_back(shown_name(facts, it, now));
  const Term term = engine_.raft().record().term;
  auto last_goose = context_.history.last_goose();
  if (last_goose) last_goose->unnoticed = silent_after(engine_.config().promise);
  NameHistory& turns = context_.history.names();
  if (!turns.update(names, term, wall_now(), last_goose)) return;
  context_.history.names_changed();
  tell_turns(turns.news(), engine_.config().members);
}

/// Only the goose sees who has which name. If its machine dies, one of the voters has to know.
void Reporter::tell_turns(const std::vector<wire::NamedHistory>& turns,
                          const std::vector<Member>& voters) {
  constexpr std::size_t names_in_call = 64;
  for (std::size_t i = 0; i < turns.size(); i += names_in_call) {
    const auto part = std::span{turns}.subspan(i, std::min(names_in_call, turns.size() - i));
    const std::string text =
        wire::to_json(wire::History{.cluster_id = engine_.raft().record().cluster.id,
                                    .now = wall_now(),
                                    .names = std::vector(part.begin(), part.end())});
    for (const Member& it : voters) {
      if (it.id == id()) continue;
      static_cast<void>(
          peers_.call(it.id, "POST", std::string{history_told}, text, [](const auto&) {}));
    }
  }
}

void Reporter::learn_turns(std::string_view history) {
  auto told = wire::parse_history(history);
  if (!told || !told->names) return;
  context_.history.names().learn(*wire::by_clock_of_reader(*std::move(told), wall_now()).names);
  context_.history.names_changed();
}

void Reporter::note_present() {
  // A cluster without names has nothing to look at. Nobody says that a machine has fallen silent.
  if (!listener_.facts().name_exchange.has_names()) {
    context_.history.names().rest();
  } else if (net::Loop::now() >= names_due_) {
    update_names();
  }
  const Raft& raft = engine_.raft();
  if (const auto end = raft.lease_end()) {
    observed_.goose_until = *end;
  } else if (const auto* follower = std::get_if<Follower>(&raft.role())) {
    if (follower->leader) observed_.goose_until = follower->heard;
  }
  if (observed_.is_ready || !raft.leadership().leader) return;
  observed_.is_ready = !why_not_ready(listener_.facts(), net::Loop::now());
}

void Reporter::config_changed(const Configuration& before) {
  const Configuration& config = engine_.config();
  std::erase_if(observed_.heard, [&](const auto& it) { return !config.has(it.first); });
  if (before.members != config.members) observed_.voters_since = net::Loop::now();
  if (before.members != config.members || before.removed != config.removed) {
    const auto text_of = [](const Member& it) {
      return it.address + (it.may_lead ? "" : " (may not be the goose)");
    };
    context_.log.info("voters", "the voters are " + joined(config.members, text_of),
                      {{"config", std::to_string(config.stamp.term.value) + "." +
                                      std::to_string(config.stamp.version)}});
  }
  if (listener_.facts().name_exchange.has_names()) {
    std::vector<Member> newcomers = config.members;
    std::erase_if(newcomers, [&](const Member& it) { return before.has(it.id); });
    tell_turns(context_.history.names().last_turns(), newcomers);
  }
  if (before.members.empty() || before.promise != config.promise) warn_of_promise();
  const auto removed_by = config.removed_by(id());
  const bool is_newly_removed = removed_by && !before.removed_by(id());
  if (is_newly_removed && removed_by != RemovedBy::upkeep) context_.log.warn("removed", why());
}

/// Notes how the last tenure ended, before `observed_` forgets it.
void Reporter::note_previous_tenure(const Leadership& next) {
  const Instant now = net::Loop::now();
  const Leadership last = observed_.leadership;
  // If this node has only lost its goose for a while, that goose is there for the old reason.
  if (next.leader && observed_.explained.first != next.term) {
    observed_.explained = {next.term, cause_known_here(next)};
  }
  observed_.cause = next.leader ? observed_.explained.second : next.cause;
  observed_.told_cause.reset();
  const auto& silent = observed_.cause.previous;
  const auto refusal = silent ? observed_.refusals.find(*silent) : observed_.refusals.end();
  observed_.why_silent = refusal == observed_.refusals.end() ? "" : refusal->second;

  if (!last.leader || (last.leader == next.leader && last.term == next.term)) return;
  if (last.mine) {
    observed_.was_goose_until = now;
    // If this node stood still, its lease had ended before it noticed that.
    return context_.history.ended(std::min(now, observed_.goose_until), true);
  }
  const bool was_told =
      next.cause.previous == last.leader->id &&
      (next.cause.code == CauseCode::handover || next.cause.code == CauseCode::proof_of_death);
  context_.history.ended(was_told ? now : observed_.goose_until, was_told);
}

/// `electors` has only ids, and this node may have restarted since it voted. But in that case it
/// may not vote yet.
bool Reporter::has_elected(const Leadership& goose) const {
  if (goose.mine) return true;
  const auto& electors = goose.cause.electors;
  const bool has_voted = std::ranges::find(electors, id()) != electors.end();
  return has_voted && net::Loop::now() >= engine_.raft().may_vote_at();
}

/// If the goose does not know why the last one is gone, a node that has voted for it knows better.
Cause Reporter::cause_known_here(const Leadership& next) const {
  if (!next.leader || !is_ignorant(next.cause) || !has_elected(next)) return next.cause;
  const Instant now = net::Loop::now();
  const Leadership& last = observed_.leadership;
  Cause cause = observed_.cause;
  if (last.leader) {
    cause = {.code = CauseCode::promise_ran_out,
             .previous = last.leader->id,
             .quiet = now - observed_.goose_until};
  } else if (cause.code == CauseCode::promise_ran_out) {
    cause.quiet += now - observed_.since;
  }
  if (cause.code == CauseCode::none_yet || is_ignorant(cause)) return next.cause;
  cause.electors = next.cause.electors;
  return cause;
}

void Reporter::keep_history(const Leadership& leadership) {
  if (!leadership.leader) return;
  const NodeId goose = leadership.leader->id;
  wire::PastTenure tenure{.goose = {.id = goose},
                          .term = leadership.term,
                          .token = engine_.config().token(leadership.term),
                          .cause = cause_text(observed_, goose, names_),
                          .cause_code = std::string{wire::code_of(observed_.cause)}};
  if (std::string address = names_.address_of(goose); !address.empty()) {
    tenure.goose.address = std::move(address);
  }
  const bool is_another = context_.history.began(engine_.raft().record().cluster.id,
                                                 std::move(tenure), has_elected(leadership));
  if (std::exchange(hook_knows_no_goose_, false) || is_another) run_change_hook();
  if (is_another && goose != id()) ask_for_missed_tenures(goose);
}

/// Without this the page of a machine that was off for a night would say that there was no goose.
void Reporter::ask_for_missed_tenures(NodeId goose) {
  const auto last = context_.history.away_after(gap_logged_min);
  if (!last) return;
  const auto take = [this](const std::optional<wire::Reply>& reply) {
    if (!reply || reply->status != 200) return;  // an older release does not know the question
    if (auto told = wire::parse_history(reply->body)) {
      context_.history.catch_up(wire::by_clock_of_reader(*std::move(told), wall_now()).tenures);
    }
  };
  const std::string target = std::string{tenures_after} + std::to_string(last->value);
  static_cast<void>(peers_.call(goose, "GET", target, {}, take));
}

std::string Reporter::tenures_seen_after(std::string_view token) const {
  Token last{};
  std::from_chars(token.data(), token.data() + token.size(), last.value);
  wire::History history =
      context_.history.of(engine_.raft().record().cluster.id, History::tenures_max);
  history.now = wall_now();
  std::erase_if(history.tenures, [last](const wire::PastTenure& it) { return it.token <= last; });
  while (wire::to_json(history).size() > wire::body_bytes_max) history.tenures.pop_back();
  return wire::to_json(history);
}

/// Without this an operator would read "no contact with the goose", and look for a fault in the
/// network.
void Reporter::note_refusal(NodeId who, const LostLink& lost) {
  if (!lost.refused) return;
  const std::string other = names_.name_of(who);
  const bool is_by_us = lost.refused == Refuser::this_node;
  observed_.refusals[who] = (is_by_us ? context_.address : other) + " refuses " +
                            (is_by_us ? other : context_.address) + " (" + lost.why + ")";
}

/// This node has just started and is the goose. It asks the nodes that have voted for it why the
/// last goose is gone, and how long there was none.
void Reporter::ask_electors() {
  if (!is_ignorant(observed_.cause)) return;
  for (const NodeId it : observed_.cause.electors) {
    if (it == id()) continue;
    static_cast<void>(peers_.call(it, "GET", std::string{newest_tenure}, {},
                                  [this](const std::optional<wire::Reply>& reply) {
                                    if (reply && reply->status == 200) learn_cause(reply->body);
                                  }));
  }
}

void Reporter::learn_cause(std::string_view history) {
  const auto told = wire::parse_history(history);
  const auto& mine = observed_.leadership.mine;
  if (!told || told->tenures.empty() || !mine || observed_.told_cause) return;
  const wire::PastTenure& tenure = told->tenures.front();
  const bool is_news = tenure.token == engine_.config().token(mine->term) &&
                       tenure.cause != cause_text(observed_, id(), names_);
  if (!is_news) return;
  observed_.told_cause = tenure.cause;
  context_.history.learn(tenure);
  listener_.on_news();
  report();
  context_.log.info("goose", "why the last goose is gone: " + tenure.cause);
}

std::string Reporter::newest_tenure_seen() const {
  wire::History history = context_.history.of(engine_.raft().record().cluster.id, 1);
  for (wire::PastTenure& it : history.tenures) it.because.reset();
  return wire::to_json(history);
}

}  // namespace duckduckgoose::node
