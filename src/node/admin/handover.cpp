#include "node/admin/handover.hpp"

#include <algorithm>
#include <utility>

#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

void Handover::hand_over(const AdminRequest& request, OnResult on_result) {
  const auto wanted = wire::parse_request<wire::HandoverRequest>(request.body);
  if (!wanted) return on_result(invalid_request(wanted.error().reason));
  if (!wanted->to) return begin(std::nullopt, wanted->because, std::move(on_result));
  const auto to = node_.find_node(*wanted->to);
  if (!to) return on_result(to.error());
  if (*to == engine_.id()) {
    const Leader* const leader = engine_.raft().leader();
    if (leader != nullptr && !leader->drain) {
      return on_result(
          applied(node_.context.address + " is the goose, so there is nothing to hand over."));
    }
    return on_result(conflict(
        "change_in_flight",
        node_.context.address +
            " is the goose, but is about to hand over to another node; try again afterwards."));
  }
  if (auto why = why_ineligible(*to)) return on_result(*std::move(why));
  begin_when_ready(*to, wanted->because, std::move(on_result));
}

/// Returns a refusal if `successor` must not be the goose, or if the handover would merely
/// interrupt the workload: a goose that cannot run the workload would immediately hand over again
/// to a node that can.
std::optional<Result> Handover::why_ineligible(NodeId successor) const {
  const Configuration& config = engine_.config();
  const std::string name = node_.names.name_of(successor);
  const membership::Profile* const profile = engine_.profile_of(successor);
  if (profile == nullptr) return std::nullopt;
  if (config.has(successor) && !config.may_lead(successor) && !profile->is_witness) {
    return conflict("no_successor",
                    name + " is cordoned; run `duckduckgoose uncordon " + name + "` first.");
  }
  if (profile->observer_only)
    return conflict("no_successor",
                    name + " was started with --observer, so it cannot become the goose.");
  const auto undone = missing_work(engine_.profiles(), successor);
  const std::vector<NodeId> others = node_.eligible_voters();
  if (!undone || others.empty() || profile->is_witness) return std::nullopt;
  return conflict("no_successor",
                  name + " cannot become the goose: it was started without " +
                      wire::options_text(*undone) +
                      ", so it cannot run the workload and would immediately hand over to " +
                      node_.names.name_of(others.front()) + ".");
}

/// A node must not campaign for one promise after it starts (rule 6). If n1 handed over to n2
/// during that time, n3 would become the goose, so n1 waits until n2 can campaign.
void Handover::begin_when_ready(NodeId to, const Reason& reason, OnResult on_result) {
  const auto peer = node_.peers.find(to);
  const auto leader_view = engine_.leader_view();
  if (!leader_view) return on_result(not_goose());
  const std::string name = node_.names.name_of(to);
  const auto seen =
      std::ranges::find(leader_view->peers, to, [](const auto& it) { return it.member.id; });
  const bool is_voter = seen != leader_view->peers.end() && seen->is_voter;
  if (!peer || (is_voter && !membership::is_responsive(*seen, engine_.config().promise))) {
    return on_result(
        conflict("voters_silent", name + " cannot become the goose: it is not responding."));
  }
  const Instant now = net::Loop::now();
  const Instant ready = peer->since + engine_.config().promise;
  if (ready <= now) return begin(to, reason, std::move(on_result));
  if (ready - now > change_timeout / 2) {
    return on_result(conflict("just_started",
                              name + " has just started and cannot become the goose for another " +
                                  wire::format_duration(ready - now) + "."));
  }
  node_.pending.run_at(ready, [=, this, on_result = std::move(on_result)]() mutable {
    begin(to, reason, std::move(on_result));
  });
}

void Handover::begin(std::optional<NodeId> to, const Reason& reason, OnResult on_result) {
  const Term term = engine_.record().term;
  const std::string what = to ? node_.names.name_of(*to) + " cannot become the goose: "
                              : std::string{"No other node can become the goose: "};
  drain(to, [=, this, on_result = std::move(on_result)](const Answer& answer) mutable {
    if (to && answer.outcome == Outcome::unknown_node) {
      const bool votes = engine_.config().has(*to);
      return on_result(
          conflict("no_successor", what + (votes ? "it is a witness." : "it is not a voter.")));
    }
    if (answer.outcome != Outcome::in_force) return on_result(core_refusal(answer.outcome, what));
    node_.context.history.set_next_reason(reason);
    await_successor(to, term, std::move(on_result));
  });
}

void Handover::drain(std::optional<NodeId> to, Engine::OnAnswer on_answer) {
  const auto attempt = [this, to](Engine::OnAnswer then) {
    engine_.drain(ReleaseReason::handover, to, std::move(then));
  };
  const auto is_transient = [this, to](Outcome outcome) {
    return (outcome == Outcome::no_successor || outcome == Outcome::voters_silent) &&
           is_successor_behind(to);
  };
  node_.retry(attempt, is_transient, net::Loop::now() + change_timeout / 2, std::move(on_answer));
}

/// Responds as soon as there is a goose in a term later than `term`.
void Handover::await_successor(std::optional<NodeId> to, Term term, OnResult on_result) {
  const auto outcome = [this, to, term]() -> std::optional<Result> {
    const Leadership now = engine_.leadership();
    if (!now.leader || now.term <= term) return std::nullopt;
    const std::string goose = node_.names.name_of(now.leader->id);
    if (to && now.leader->id != *to) {
      return conflict(
          "change_in_flight",
          node_.names.name_of(*to) + " did not take over in time; " + goose + " is the goose.");
    }
    if (now.leader->id == engine_.id()) {
      return conflict("no_successor",
                      "No other node took over, so " + goose + " is the goose again.");
    }
    return applied(goose + " is the goose (term " + std::to_string(now.term.value) + ").");
  };
  const auto on_timeout = [this] {
    return accepted(engine_.leads(net::Loop::now())
                        ? node_.context.address +
                              " will hand over as soon as its command has exited."
                        : "The goose has stepped down, but no other node has taken over yet.");
  };
  node_.pending.wait(
      {.outcome = outcome, .on_timeout = on_timeout, .on_result = std::move(on_result)});
}

bool Handover::is_successor_behind(std::optional<NodeId> to) const {
  const auto leader_view = engine_.leader_view();
  if (!leader_view) return false;
  const Configuration& config = engine_.config();
  return std::ranges::any_of(leader_view->peers, [&](const membership::PeerView& it) {
    const NodeId id = it.member.id;
    return id != engine_.id() && (!to || id == *to) && config.may_lead(id) &&
           membership::is_responsive(it, config.promise) && !it.has_current_config;
  });
}

}  // namespace duckduckgoose::node
