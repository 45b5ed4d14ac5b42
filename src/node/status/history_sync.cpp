#include "node/status/history_sync.hpp"

#include <algorithm>
#include <charconv>
#include <set>
#include <span>

#include "wire/ids.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::node {

namespace {

/// The target that a newly started goose requests from the nodes that voted for it.
constexpr std::string_view newest_tenure = "/history?limit=1";
/// The target that a returning node requests from the goose. The node appends the last token that
/// it saw.
constexpr std::string_view tenures_after = "/history?after=";
/// The target to which the goose posts the turns of each name.
constexpr std::string_view turns_target = "/history";

/// Calls `on_history` if the node replies with a history. Not every implementation does.
void get_history_of(Peers& peers, NodeId node, std::string target,
                    const std::function<void(wire::History)>& on_history) {
  const auto on_reply = [on_history](const std::optional<wire::Reply>& reply) {
    if (!reply || reply->status != 200) return;
    if (auto history = wire::parse_history(reply->body)) on_history(*std::move(history));
  };
  static_cast<void>(peers.call(node, "GET", std::move(target), {}, on_reply));
}

}  // namespace

wire::History HistorySync::tenures(std::size_t limit) const {
  return history_.latest(inputs_.engine.record().cluster.id, limit);
}

std::optional<std::string> HistorySync::serve(const wire::Call& call) {
  if (call.method == "GET" && call.target == newest_tenure) {
    wire::History history = tenures(1);
    for (wire::PastTenure& it : history.tenures) it.because.reset();
    return wire::to_json(history);
  }
  if (call.method == "GET" && call.target.starts_with(tenures_after)) {
    const auto token = std::string_view{call.target}.substr(tenures_after.size());
    Token last{};
    std::from_chars(token.data(), token.data() + token.size(), last.value);
    wire::History history = tenures(History::tenures_max);
    history.now = wall_now();
    std::erase_if(history.tenures, [last](const wire::PastTenure& it) { return it.token <= last; });
    while (wire::to_json(history).size() > wire::body_bytes_max) history.tenures.pop_back();
    return wire::to_json(history);
  }
  if (call.method != "POST" || call.target != turns_target) return std::nullopt;
  if (auto sent = wire::parse_history(call.body); sent && sent->names) {
    history_.names().learn(*wire::to_local_clock(*std::move(sent), wall_now()).names);
    history_.names_changed();
  }
  return "";
}

void HistorySync::ask_for_newest_tenure(
    NodeId node, const std::function<void(const wire::PastTenure&)>& on_tenure) {
  get_history_of(peers_, node, std::string{newest_tenure}, [on_tenure](const wire::History& it) {
    if (!it.tenures.empty()) on_tenure(it.tenures.front());
  });
}

void HistorySync::poll_names() {
  if (!inputs_.granter.has_names()) return history_.names().forget_holders();
  if (net::Loop::now() >= names_due_at_) update_names();
}

void HistorySync::send_last_turns(const std::vector<Member>& voters) {
  if (inputs_.granter.has_names()) send_turns(history_.names().last_turns(), voters);
}

void HistorySync::update_names() {
  const Instant now = net::Loop::now();
  names_due_at_ = now + NameHistory::poll_interval;
  const auto views = inputs_.granter.view(now);
  if (!views) return;
  std::vector<wire::ServiceStatus> services;
  services.reserve(views->size());
  NameHistory& turns = history_.names();
  for (const names::NameAllocator::View& it : *views) {
    services.push_back(service_status(inputs_, it, now));
    if (const auto id = it.lapsed_on)
      turns.record_lapse(it.name, it.token,
                         display_address_of(inputs_, *id).value_or(wire::short_id(*id)));
  }
  const Term term = inputs_.engine.record().term;
  auto last_goose = history_.last_goose();
  // service_status() reports a name's holder as silent after this long without contact.
  if (last_goose) last_goose->detection_delay = inputs_.engine.config().promise * 5 / 4;
  for (const auto& [name, runners] : inputs_.granter.services()) {
    for (const auto& [id, runner] : runners) {
      if (const auto token = runner.status.unhealthy_token) turns.record_failed_check(name, *token);
      if (const auto token = runner.status.abandoned_token) turns.record_abandoned(name, *token);
    }
  }
  if (!turns.update(services, term, wall_now(), last_goose)) return;
  history_.names_changed();
  send_turns(turns.changed_turns(), inputs_.engine.config().members);
}

void HistorySync::send_turns(const std::vector<wire::ServiceHistory>& turns,
                             const std::vector<Member>& voters) {
  constexpr std::size_t names_in_call = 32;
  for (std::size_t i = 0; i < turns.size(); i += names_in_call) {
    const auto part = std::span{turns}.subspan(i, std::min(names_in_call, turns.size() - i));
    const std::string text =
        wire::to_json(wire::History{.cluster_id = inputs_.engine.record().cluster.id,
                                    .now = wall_now(),
                                    .names = std::vector(part.begin(), part.end())});
    std::set<NodeId> nodes;
    for (const Member& it : voters) nodes.insert(it.id);
    // The holder needs the cause for its on-change hook, even if it does not vote.
    for (const wire::ServiceHistory& it : part) nodes.insert(it.tenures.front().goose.id);
    nodes.erase(inputs_.engine.id());
    for (const NodeId id : nodes) {
      static_cast<void>(
          peers_.call(id, "POST", std::string{turns_target}, text, [](const auto&) {}));
    }
  }
}

void HistorySync::ask_for_missed_tenures(NodeId goose) {
  const auto last = history_.token_before_absence(long_gap_min);
  if (!last) return;
  const std::string target = std::string{tenures_after} + std::to_string(last->value);
  get_history_of(peers_, goose, target, [this](wire::History theirs) {
    history_.catch_up(wire::to_local_clock(std::move(theirs), wall_now()).tenures);
  });
}

}  // namespace duckduckgoose::node
