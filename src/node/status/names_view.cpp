#include <chrono>

#include "node/status/status_view.hpp"
#include "wire/duration.hpp"

/// The names of the cluster, as a node shows them.
namespace duckduckgoose::node {

namespace {

/// All that a status says of this node, whatever the name.
wire::NameStatus of_this_node(const StatusInputs& facts, const std::string& name, Instant now) {
  const Record& record = facts.engine.record();
  wire::NameStatus status{about_this_node(facts), name};
  status.cluster_id = record.cluster.id;
  status.promise_ms = ms_of(record.config.promise);
  const auto& entries = facts.name_exchange.agent().entries();
  const auto last = entries.find(name);
  if (last == entries.end()) return status;
  if (last->second.is_over) status.was_goose_ms = ms_of(now - last->second.ended);
  if (last->second.runners.empty()) return status;
  status.priority = last->second.runners.front().priority;
  names::Report report = facts.name_exchange.report_on(name);
  status.cause = std::move(report.trouble);
  status.on_duck_failure = std::move(report.on_duck_failure);
  status.healthy = status.cause.empty();
  return status;
}

void show_since(wire::NameStatus& status, std::uint64_t since_ms, bool longer) {
  status.since = wall_now() - std::chrono::milliseconds{since_ms};
  status.since_ms = since_ms;
  if (longer) status.longer = true;
}

}  // namespace

bool knows_names(const StatusInputs& facts, Instant now) {
  const auto all = facts.name_exchange.view(now);
  return !facts.name_exchange.agent().entries().empty() || (all && !all->empty());
}

wire::SharedName shown_name(const StatusInputs& facts, const names::NameAllocator::View& view,
                            Instant now) {
  const Duration promise = facts.engine.config().promise;
  const Duration left = view.free_at - now;
  wire::SharedName shown{.name = view.name, .runners = view.waiting.size()};
  for (const NodeId id : view.waiting) {
    if (shown.waiting.size() == wire::SharedName::waiting_shown_max) break;
    shown.waiting.push_back({.id = id, .address = shown_address_of(facts, id)});
  }
  if (promise > names::promise_max_with_names) {
    const std::string most = wire::to_text(names::promise_max_with_names);
    shown.cause = "names need a promise of at most " + most + ", and it is " +
                  wire::to_text(promise) + ": type `duckduckgoose set promise " + most + "`";
  }
  if (!view.holder) {
    if (left > Duration{0}) shown.free_in_ms = ms_of(left);
    return shown;
  }
  // Each answer to its node makes a grant whole again, about ten times in a promise. While an
  // operator makes the promise shorter, grants are only half as long, and that is no silence.
  const bool is_silent = left < promise * 3 / 4;
  if (is_silent) shown.free_in_ms = ms_of(left);
  if (!is_silent) ++shown.runners;
  shown.goose = wire::GooseStatus{.id = *view.holder,
                                  .address = shown_address_of(facts, *view.holder),
                                  .since = {},
                                  .heard_ms = ms_of(names::grant_of(promise) - left)};
  shown.token = view.token;
  shown.since_ms = ms_of(now - view.since);
  // In this time a new goose learns which machines have had names under the last one.
  const Leader* const leader = facts.engine.raft().leader();
  const bool longer = leader != nullptr && view.since < leader->since + names::grant_of(promise);
  if (longer) shown.longer = true;
  if (view.leaves) shown.leaves = true;
  return shown;
}

const names::NameAgent::Entry* turn_here(const names::NameAgent& agent, const std::string& name,
                                         Instant now) {
  const auto known = agent.entries().find(name);
  const bool runs = known != agent.entries().end() &&
                    known->second.turn == names::NameAgent::TurnState::runs &&
                    now < known->second.until;
  return runs ? &known->second : nullptr;
}

std::optional<wire::NameStatus> status_here(const StatusInputs& facts, const std::string& name,
                                            Instant now) {
  const names::NameAgent::Entry* const turn = turn_here(facts.name_exchange.agent(), name, now);
  if (turn == nullptr) return std::nullopt;
  wire::NameStatus status = of_this_node(facts, name, now);
  status.mode = wire::Mode::goose;
  status.token = turn->token;
  status.lease_ms = ms_of(turn->until - now);
  status.goose =
      wire::GooseStatus{.id = status.id, .address = status.address, .since = {}, .heard_ms = 0};
  // An earlier start of this node was given the name. So the turn is older than the connection to
  // its runner.
  const bool longer = turn->offered == Instant{};
  show_since(status, ms_of(now - (longer ? turn->runners.front().came : turn->offered)), longer);
  status.goose->since = status.since;
  return status;
}

std::optional<wire::SharedName> not_taken_here(const StatusInputs& facts, const std::string& name) {
  const auto& entries = facts.name_exchange.agent().entries();
  const auto entry = entries.find(name);
  if (entry == entries.end() || entry->second.runners.empty()) return std::nullopt;
  const std::string me = shown_address(facts);
  wire::SharedName shown{.name = name};
  if (facts.context.directory.is_cordoned()) {
    shown.cause =
        "only " + me + " waits for it, and is cordoned: type `duckduckgoose uncordon " + me + "`";
    return shown;
  }
  const std::string why = facts.name_exchange.report_on(name).trouble;
  if (why.empty()) return std::nullopt;
  shown.cause = me + ": " + why;
  return shown;
}

std::vector<wire::SharedName> names_here(const StatusInputs& facts, const std::string& cause,
                                         Instant now) {
  std::vector<wire::SharedName> names;
  for (const auto& [name, entry] : facts.name_exchange.agent().entries()) {
    // Its command may go on until the end of the last grant.
    const auto here = status_here(facts, name, now);
    if (!here && entry.runners.empty()) continue;
    wire::SharedName& shown = names.emplace_back(name);
    shown.cause = cause;
    shown.runners = 1;
    if (here) {
      shown.goose = here->goose;
      shown.token = here->token;
      shown.since_ms = here->since_ms;
      shown.longer = here->longer;
    } else {
      shown.waiting.push_back({.id = facts.engine.id(), .address = shown_address(facts)});
    }
  }
  return names;
}

wire::NameStatus status_elsewhere(const StatusInputs& facts, const wire::SharedName& entry,
                                  Instant now) {
  wire::NameStatus status = of_this_node(facts, entry.name, now);
  const std::string why_nowhere = wire::trouble_with(entry);
  if (!why_nowhere.empty()) status.cause = why_nowhere;
  if (!entry.goose || !why_nowhere.empty()) return status;
  if (entry.goose->id == status.id) {
    status.cause = "its command on " + status.address + " has just ended, or has not begun";
    return status;
  }
  status.token = entry.token;
  status.goose = entry.goose;
  if (entry.since_ms) {
    show_since(status, *entry.since_ms, entry.longer.value_or(false));
    status.goose->since = status.since;
  }
  return status;
}

}  // namespace duckduckgoose::node
