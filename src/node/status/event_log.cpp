#include "node/status/event_log.hpp"

#include <utility>

#include "node/context/preflight.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::node {

namespace {

/// Nodes that start together find each other within this time, so a longer wait merits a warning.
constexpr Duration long_wait = std::chrono::seconds{10};

/// The part of the cluster's work that a node cannot do.
struct Lack {
  std::string text;  ///< " is running without --vip 10.0.0.5". Empty: nothing is missing.
  LogLevel level = LogLevel::info;
};

/// A node that can do none of the work is only there to observe. If a node can do only part of the
/// work, someone has forgotten an option, which merits a warning.
Lack lack_of(const Engine& engine, NodeId node) {
  const membership::Profile* const profile = engine.profile_of(node);
  if (profile == nullptr || profile->is_witness || profile->observer_only) return {};
  const auto undone = missing_work(engine.profiles(), node);
  if (!undone) return {};
  return {.text = " is running without " + wire::options_text(*undone),
          .level = profile->work.empty() ? LogLevel::info : LogLevel::warn};
}

}  // namespace

bool reports_copied_data(const Trace& trace) {
  return trace.refusal == Refusal::old_copy || trace.refusal == Refusal::clone ||
         trace.refusal == Refusal::old_incarnation;
}

void EventLog::log_goose_lost(const Leadership& leadership) {
  const bool is_planned = leadership.cause.code == CauseCode::handover;
  log_.write(is_planned ? LogLevel::info : LogLevel::warn, "no_goose",
             "no goose: " + cause_text(inputs_.observed, {}, inputs_.names),
             {{"cause", std::string{wire::code_of(leadership.cause)}}});
}

void EventLog::log_new_goose(const Leadership& leadership, std::optional<Duration> gap) {
  const NodeId goose = leadership.leader->id;
  std::string text =
      (goose == engine_.id() ? "this node" : inputs_.names.name_of(goose)) + " is the goose";
  if (gap) text += " (there was no goose for " + wire::format_duration(*gap) + ")";
  log_.info("goose", text + ": " + cause_text(inputs_.observed, goose, inputs_.names),
            {{"goose", wire::to_text(goose)},
             {"token", std::to_string(engine_.config().token(leadership.term).value)},
             {"cause", std::string{wire::code_of(leadership.cause)}}});
}

void EventLog::log_voters(const Configuration& before) {
  const Configuration& config = engine_.config();
  if (before.members == config.members && before.removed == config.removed) return;
  const auto text_of = [](const Member& it) {
    return it.address + (it.may_lead ? "" : " (cannot be the goose)");
  };
  log_.info("voters", "the voters are " + joined(config.members, text_of),
            {{"config", to_text(config.stamp)}});
}

void EventLog::warn_about_config(const Configuration& before) {
  const Configuration& config = engine_.config();
  if (before.members.empty() || before.promise != config.promise) {
    for (const auto& why :
         {grace_warning(inputs_.context.settings, config.promise),
          why_promise_is_too_short(config.promise, inputs_.context.loop.delays())}) {
      if (why) log_.warn("setting", *why);
    }
  }
  const auto removed_by = config.removed_by(engine_.id());
  if (!removed_by || removed_by == RemovedBy::upkeep || before.removed_by(engine_.id())) return;
  log_.warn("removed", explain_cause(inputs_, net::Loop::now()).message);
}

void EventLog::log_link_up(NodeId who) {
  const Lack lack = lack_of(engine_, who);
  log_.repeat(lack.level, "link", "link " + wire::to_text(who),
              "connected to " + inputs_.names.name_of(who) +
                  (lack.text.empty() ? "" : ", which" + lack.text + ", unlike other nodes"));
  Lack mine = lack_of(engine_, engine_.id());
  if (!mine.text.empty() && mine.text != last_work_warning_) {
    log_.write(mine.level, "work",
               "unlike other nodes, this node" + mine.text +
                   ", so it will become the goose only if no other node can");
  }
  last_work_warning_ = std::move(mine.text);
}

void EventLog::log_link_down(NodeId who, const LostLink& lost, bool is_stopping) {
  const std::string name = inputs_.names.name_of(who);
  const std::string topic = "link " + wire::to_text(who);
  // A link that is rejected closes before `settled_after`, every time. If the link lasted longer,
  // the earlier problem is resolved, and a new problem should be logged immediately.
  if (lost.lasted >= Redialer::settled_after) {
    log_.forget(topic);
    log_.forget("trouble " + name);
  }
  if (!is_stopping) {
    log_.repeat(LogLevel::info, "link", topic, "disconnected from " + name + ": " + lost.why);
  }
}

void EventLog::trace(const Trace& trace) {
  const bool by_us = trace.kind == TraceKind::refused;
  if (!by_us && trace.kind != TraceKind::was_refused) {
    if (log_.is_enabled(LogLevel::debug)) log_.debug("core", to_text(trace, inputs_.names));
    return;
  }
  const std::string who = trace.other ? inputs_.names.name_of(*trace.other) : "another node";
  const std::string why = trace.refusal ? ": " + std::string{to_text(*trace.refusal)} : "";
  if (by_us) {
    return log_.repeat(LogLevel::warn, "refused", "refused " + who, "rejected " + who + why);
  }
  const std::string hint = "; if this node was restored from a backup, run " +
                           reset_command(inputs_.context) + " to make it a new node";
  log_.repeat(LogLevel::error, "refused", "refused by " + who,
              "this node was rejected by " + who + why + (reports_copied_data(trace) ? hint : ""));
}

void EventLog::log_waiting(const std::string& message) {
  const bool is_long = net::Loop::now() - inputs_.context.began >= long_wait;
  // Kubernetes replaces the next pod only once this pod is ready, but this pod might be waiting for
  // the next one.
  const bool may_be_stuck = is_long && inputs_.context.settings.joins_pods;
  log_.repeat(
      is_long ? LogLevel::warn : LogLevel::info, "wait", "wait",
      message + (may_be_stuck ? "; if you have changed the manifest, recreate the pods that still "
                                "use the old version with `kubectl delete pod --selector app=duck`"
                              : ""));
}

}  // namespace duckduckgoose::node
