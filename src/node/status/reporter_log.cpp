#include <algorithm>
#include <utility>

#include "node/context/preflight.hpp"
#include "node/engine/death.hpp"
#include "node/names/name_exchange.hpp"
#include "node/status/reporter.hpp"
#include "node/status/stalls.hpp"
#include "os/process/change_hook.hpp"
#include "wire/duration.hpp"
#include "wire/ids.hpp"

/// The part of Reporter for the log: the reason for each state, and no line so often that it hides
/// the others.
namespace duckduckgoose::node {

namespace {

/// Nodes that start together have found each other by then. So a longer wait is worth a warning.
constexpr Duration long_wait = std::chrono::seconds{10};
constexpr Duration reminder_backoff_max = std::chrono::minutes{10};
/// A link that lasted for so long was not refused. Refused links end sooner, again and again.
constexpr Duration settled_after = std::chrono::seconds{2};
/// The goose looks at the others twice in each promise.
constexpr int looks_until_slow = 10;

}  // namespace

void Reporter::waits(const std::string& message) {
  const bool is_long = net::Loop::now() - context_.began >= long_wait;
  // Kubernetes replaces the next pod only when this one is ready, and this one waits for the next.
  const bool may_be_stuck = is_long && context_.settings.joins_pods;
  context_.log.repeat(
      is_long ? LogLevel::warn : LogLevel::info, "wait", "wait",
      message + (may_be_stuck
                     ? "; if you have mended the manifest, type `kubectl delete pod "
                       "--selector app=duck`, because the other pods still have the old one"
                     : ""));
}

void Reporter::tell_of_no_goose(Instant now) {
  const Why why = why_of(listener_.facts(), now);
  context_.log.warn(
      "no_goose",
      "no goose for " + wire::format_duration(now - observed_.since) + ": " + why.message,
      {{"cause", why.code}});
  const bool is_there_none = !voter_with_goose(listener_.facts(), now);
  if (is_there_none && !std::exchange(hook_knows_no_goose_, true)) run_change_hook();
}

/// The promise is new, and may not suit this node.
void Reporter::warn_of_promise() {
  const Duration promise = engine_.config().promise;
  for (const auto& why : {why_grace_is_cut(context_.settings, promise),
                          why_too_short(promise, context_.loop.delays())}) {
    if (why) context_.log.warn("setting", *why);
  }
}

bool Reporter::Reminder::is_due(bool lasts, Instant now) {
  const bool begins = !lasts || delay == Duration{0};
  if (!begins && now < due) return false;
  delay = begins ? long_wait : std::min(2 * delay, reminder_backoff_max);
  due = now + delay;
  return !begins;
}

/// Warns if this node is the goose and something is missing. The goose goes on without some of the
/// voters, but the next failure may be one too many. If it cannot do the work and another node can,
/// it hands over within milliseconds. So nobody can if this lasts.
void Reporter::warn_of_lacks(Instant now) {
  const bool leads = engine_.raft().leader() != nullptr;
  const std::string missing = leads ? silent_voters_text(listener_.facts(), now) : std::string{};
  if (voters_reminder_.is_due(!missing.empty(), now)) context_.log.warn("voters", missing);
  const auto undone = leads ? undone_by(engine_.profiles(), id()) : std::nullopt;
  if (work_reminder_.is_due(undone.has_value(), now)) {
    context_.log.warn("work", "nobody does the work: this node is the goose and runs without " +
                                  wire::options_text(*undone) + ". Start a node that can do it");
  }
}

/// Warns if the cluster could have two more voters, and an observer answers, but so late each time
/// that the lease of the goose would not hold with its vote. That is so if the node is far away.
void Reporter::warn_of_slow_observers() {
  const auto view = engine_.leader_view();
  const Configuration& config = engine_.config();
  const auto peers = view ? view->peers : std::vector<membership::PeerView>{};
  const auto is_observer = [](const membership::PeerView& it) {
    return it.linked && !it.voter && !it.only_watches;
  };
  const bool could_vote =
      config.members.size() + 2 <= static_cast<std::size_t>(config.limits.voters) &&
      std::ranges::count_if(peers, is_observer) >= 2;
  // The last heartbeat may just have been sent.
  const Duration late = membership::prompt_within(config.promise) + config.promise / 10;
  std::map<NodeId, int> slow;
  for (const membership::PeerView& it : peers) {
    const bool is_slow = could_vote && is_observer(it) && it.acknowledged && it.silent >= late &&
                         it.silent < config.promise;
    if (is_slow) slow[it.member.id] = slow_observers_[it.member.id] + 1;
  }
  slow_observers_ = std::move(slow);
  for (const auto& [id, looks] : slow_observers_) {
    if (looks < looks_until_slow) continue;
    const std::string name = names_.name_of(id);
    context_.log.repeat(LogLevel::warn, "slow", "slow " + name,
                        name + " answers too late to vote with a promise of " +
                            wire::to_text(config.promise) +
                            ": choose a longer one with `duckduckgoose set promise`");
  }
}

void Reporter::warn_of_lasting_trouble(Instant now) {
  warn_of_lacks(now);
  warn_of_slow_observers();
}

std::vector<std::string> Reporter::environment_of_work() const {
  const wire::Status now = status_of(listener_.facts(), net::Loop::now());
  std::vector<std::string> variables = wire::variables_of(now);
  variables.push_back("DUCK_CAUSE=" + now.cause);
  return variables;
}

/// Runs the on-change hook. The hook is for people, so it does not run for the milliseconds without
/// a goose that a failover takes.
void Reporter::run_change_hook() {
  if (!context_.settings.on_change) return;
  std::vector<std::string> environment = environment_of_work();
  const auto goose = engine_.raft().leadership().leader;
  environment.push_back("DUCK_GOOSE=" + (goose ? names_.name_of(goose->id) : std::string{}));
  if (os::tell_change(*context_.settings.on_change, environment)) return;
  context_.log.warn("hook", "the process that runs the on-change hook is gone: restart this node");
}

void Reporter::linked(const wire::Hello& theirs) {
  const NodeId who = theirs.incarnation.id;
  observed_.refusals.erase(who);
  if (foreigner_ && foreigner_->what.address == theirs.address) foreigner_.reset();
  const Lack lack = lack_of(who);
  context_.log.repeat(
      lack.level, "link", "link " + wire::to_text(who),
      "linked to " + names_.name_of(who) + (lack.text.empty() ? "" : ", which" + lack.text));
  Lack mine = lack_of(id());
  if (!mine.text.empty() && mine.text != lack_noted_) {
    context_.log.write(mine.level, "work",
                       "this node" + mine.text + ": it is the goose only if no other node can be");
  }
  lack_noted_ = std::move(mine.text);
  const Member* const voter = engine_.config().find(who);
  if (voter != nullptr && listener_.facts().name_exchange.has_names()) {
    tell_turns(context_.history.names().last_turns(), {*voter});
  }
}

void Reporter::link_ended(NodeId who, const LostLink& lost, bool is_stopping) {
  const std::string name = names_.name_of(who);
  const std::string topic = "link " + wire::to_text(who);
  // The earlier trouble is over, so new trouble is logged at once.
  if (lost.lasted >= settled_after) {
    context_.log.forget(topic);
    context_.log.forget("trouble " + name);
  }
  if (!is_stopping) {
    context_.log.repeat(LogLevel::info, "link", topic,
                        "no link to " + name + " any more: " + lost.why);
  }
  if (engine_.config().has(who)) observed_.heard[who] = lost.heard;
  note_refusal(who, lost);
}

void Reporter::received(const Message& message) {
  metrics_.hears_proof = proves_death(message);
  const auto* const vote = std::get_if<VoteReply>(&message.body);
  if (vote != nullptr && vote->ballot == Ballot::promised_to_another) {
    observed_.has_goose = {message.from.id, net::Loop::now()};
  }
}

void Reporter::met_foreign(const std::string& who, const wire::Hello& theirs) {
  ++metrics_.foreign_clusters;
  foreigner_ = ForeignPeer{.what = {.address = who,
                                    .cluster = theirs.cluster,
                                    .theirs = theirs.cluster_id.value_or(ClusterId{}),
                                    .mine = engine_.raft().record().cluster.id},
                           .met = net::Loop::now()};
}

/// The work of the cluster that a node cannot do. A node that can do nothing of it is there to
/// watch. But if it can do a part, somebody has forgotten an option.
Reporter::Lack Reporter::lack_of(NodeId node) const {
  const auto known = engine_.profiles().find(node);
  if (known == engine_.profiles().end()) return {};
  const membership::Profile& profile = known->second;
  const auto undone = undone_by(engine_.profiles(), node);
  if (!undone || profile.is_witness || profile.only_watches) return {};
  return {.text = " runs without " + wire::options_text(*undone),
          .level = profile.work.empty() ? LogLevel::info : LogLevel::warn};
}

void Reporter::stepped(const Effects& effects) {
  context_.log.set_term(engine_.raft().record().term);
  metrics_.stepped(effects, engine_.raft(), net::Loop::now());
  for (const Trace& trace : effects.trace) log_trace(trace);
}

void Reporter::log_trace(const Trace& trace) {
  const bool by_us = trace.turn == TraceKind::refused;
  if (!by_us && trace.turn != TraceKind::was_refused) {
    if (context_.log.shows(LogLevel::debug)) context_.log.debug("core", to_text(trace, names_));
    return;
  }
  const std::string who = trace.other ? names_.name_of(*trace.other) : std::string{"another node"};
  const std::string why = trace.refusal ? ": " + std::string{to_text(*trace.refusal)} : "";
  if (by_us) {
    return context_.log.repeat(LogLevel::warn, "refused", "refused " + who,
                               who + " is refused" + why);
  }
  const bool is_stale = trace.refusal == Refusal::old_copy || trace.refusal == Refusal::clone ||
                        trace.refusal == Refusal::old_incarnation;
  context_.log.repeat(
      LogLevel::error, "refused", "refused by " + who,
      "this node is refused by " + who + why +
          (is_stale ? "; if it is a backup, " + reset_command(context_) + " makes it a new node"
                    : ""));
}

}  // namespace duckduckgoose::node
