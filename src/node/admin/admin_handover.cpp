#include <algorithm>
#include <utility>

#include "node/admin/admin_handler.hpp"
#include "node/status/status_view.hpp"
#include "wire/duration.hpp"

/// The part of AdminHandler for handovers that an operator asks for.
namespace duckduckgoose::node {

void AdminHandler::hand_over(std::string_view body, OnResult on_result) {
  const auto request = wire::parse_request<wire::HandoverRequest>(body);
  if (!request) return on_result(bad_request(request.error().reason));
  if (!request->to) return hand_over_to(std::nullopt, request->because, std::move(on_result));
  const auto to = find_node(*request->to);
  if (!to) return on_result(to.error());
  if (*to == engine_.id()) {
    const Leader* const leader = engine_.raft().leader();
    if (leader != nullptr && !leader->drain) {
      return on_result(in_force(context_.address + " is the goose already."));
    }
    return on_result(conflict("change_in_flight", context_.address + " is about to hand over."));
  }
  if (is_cordoned(*to)) {
    const std::string name = names_.name_of(*to);
    return on_result(conflict(
        "no_successor", name + " is cordoned: type `duckduckgoose uncordon " + name + "` first."));
  }
  if (auto why = why_useless(*to)) return on_result(*std::move(why));
  hand_over_when_ready(*to, request->because, std::move(on_result));
}

/// The voters that answer, may lead and can do all the work.
std::vector<NodeId> AdminHandler::able() const {
  std::vector<NodeId> able;
  for (const Member& it : engine_.config().members) {
    const auto known = engine_.profiles().find(it.id);
    const bool answers = it.id == engine_.id() || peers_.reaches(it.id);
    const bool is_able = it.may_lead && answers && known != engine_.profiles().end() &&
                         !known->second.only_watches && !undone_by(engine_.profiles(), it.id);
    if (is_able) able.push_back(it.id);
  }
  return able;
}

/// Why a handover to this node would only interrupt the work: a goose that cannot do the work hands
/// over at once to a node that can.
std::optional<Result> AdminHandler::why_useless(NodeId successor) const {
  const auto known = engine_.profiles().find(successor);
  if (known != engine_.profiles().end() && known->second.only_watches) {
    return conflict("no_successor",
                    names_.name_of(successor) + " only watches, so it is never the goose.");
  }
  const auto undone = undone_by(engine_.profiles(), successor);
  const std::vector<NodeId> others = able();
  if (!undone || others.empty() || is_witness(successor).value_or(false)) return std::nullopt;
  return conflict("no_successor", names_.name_of(successor) + " runs without " +
                                      wire::options_text(*undone) + ", so it would hand over to " +
                                      names_.name_of(others.front()) + " at once.");
}

/// A node that has just started may not campaign before a promise has passed (rule 6). If n1 handed
/// over to n2 in that time, n3 would become the goose. So n1 waits until n2 may campaign.
void AdminHandler::hand_over_when_ready(NodeId to, Because because, OnResult on_result) {
  const auto peer = peers_.find(to);
  const auto leader_view = engine_.leader_view();
  if (!leader_view) return on_result(not_goose());
  const auto seen =
      std::ranges::find(leader_view->peers, to, [](const auto& it) { return it.member.id; });
  const bool is_voter = seen != leader_view->peers.end() && seen->voter;
  if (!peer || (is_voter && !membership::answers(*seen, engine_.config().promise))) {
    return on_result(conflict(
        "voters_silent", names_.name_of(to) + " cannot become the goose: it does not answer."));
  }
  const Instant now = net::Loop::now();
  const Instant ready = peer->since + engine_.config().promise;
  if (ready <= now) return hand_over_to(to, std::move(because), std::move(on_result));
  if (ready - now > change_time / 2) {
    return on_result(
        conflict("just_started", names_.name_of(to) +
                                     " has just started and cannot become the goose for another " +
                                     wire::format_duration(ready - now) + "."));
  }
  run_at(ready,
         [this, to, because = std::move(because), on_result = std::move(on_result)]() mutable {
           hand_over_to(to, std::move(because), std::move(on_result));
         });
}

void AdminHandler::hand_over_to(std::optional<NodeId> to, Because because, OnResult on_result) {
  const Term term = engine_.raft().record().term;
  const std::string what = to ? names_.name_of(*to) + " cannot become the goose: "
                              : std::string{"No other node can become the goose: "};
  drain_when_free(to, net::Loop::now() + change_time / 2,
                  [this, to, term, what, because = std::move(because),
                   on_result = std::move(on_result)](const Answer& answer) mutable {
                    if (to && answer.outcome == Outcome::unknown_node) {
                      const bool votes = engine_.config().has(*to);
                      return on_result(conflict(
                          "no_successor", what + (votes ? "it is a witness." : "it has no vote.")));
                    }
                    if (answer.outcome != Outcome::in_force) {
                      return on_result(refusal(answer, what));
                    }
                    context_.history.explain(std::move(because));
                    follow_handover(to, term, std::move(on_result));
                  });
}

/// Answers as soon as there is another goose than that of `term`.
void AdminHandler::follow_handover(std::optional<NodeId> to, Term term, OnResult on_result) {
  const auto outcome = [this, to, term]() -> std::optional<Result> {
    const Leadership now = engine_.raft().leadership();
    if (!now.leader || now.term <= term) return std::nullopt;
    const std::string goose = names_.name_of(now.leader->id);
    if (to && now.leader->id != *to) {
      return conflict("change_in_flight", names_.name_of(*to) + " did not take over in time; " +
                                              goose + " is the goose.");
    }
    if (now.leader->id == engine_.id()) {
      return conflict("no_successor",
                      "No other node took over, so " + goose + " is the goose again.");
    }
    return in_force(goose + " is the goose, in term " + std::to_string(now.term.value) + ".");
  };
  const auto too_late = [this] {
    return accepted(engine_.leads(net::Loop::now())
                        ? context_.address + " hands over as soon as its command has ended."
                        : "The goose has stepped down, and no other node has taken over yet.");
  };
  wait({.outcome = outcome, .too_late = too_late, .on_result = std::move(on_result)});
}

/// A voter can take over only if it has acknowledged the present configuration. After a change it
/// does so within milliseconds, but until then the core refuses. So this function tries again,
/// until `until`.
void AdminHandler::drain_when_free(std::optional<NodeId> to, Instant until,
                                   Engine::OnAnswer on_answer) {
  engine_.drain(ReleaseReason::handover, to,
                [this, to, until, on_answer = std::move(on_answer)](const Answer& answer) mutable {
                  const Instant again = net::Loop::now() + change_again_after;
                  const bool is_refused = answer.outcome == Outcome::no_successor ||
                                          answer.outcome == Outcome::voters_silent;
                  if (!is_refused || again >= until || !is_successor_behind(to))
                    return on_answer(answer);
                  run_at(again, [this, to, until, on_answer = std::move(on_answer)]() mutable {
                    drain_when_free(to, until, std::move(on_answer));
                  });
                });
}

bool AdminHandler::is_successor_behind(std::optional<NodeId> to) const {
  const auto leader_view = engine_.leader_view();
  if (!leader_view) return false;
  const Configuration& config = engine_.config();
  return std::ranges::any_of(leader_view->peers, [&](const membership::PeerView& it) {
    const NodeId id = it.member.id;
    return id != engine_.id() && (!to || id == *to) && config.may_lead(id) &&
           membership::answers(it, config.promise) && !it.in_configuration;
  });
}

}  // namespace duckduckgoose::node
