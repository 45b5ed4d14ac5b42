#include "node/admin/admin_context.hpp"

#include <utility>

#include "node/status/status_view.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::node {

namespace {

bool blocks_edit_briefly(Outcome outcome) {
  return outcome == Outcome::change_in_flight || outcome == Outcome::voters_silent ||
         outcome == Outcome::lease_would_end;
}

}  // namespace

void AdminContext::retry(const std::function<void(Engine::OnAnswer)>& attempt,
                         const std::function<bool(Outcome)>& is_transient, Instant until,
                         Engine::OnAnswer on_answer) {
  attempt([=, this, on_answer = std::move(on_answer)](const Answer& answer) mutable {
    const Instant again = net::Loop::now() + retry_interval;
    if (again >= until || !is_transient(answer.outcome)) return on_answer(answer);
    pending.run_at(again, [=, this, on_answer = std::move(on_answer)]() mutable {
      retry(attempt, is_transient, until, std::move(on_answer));
    });
  });
}

void AdminContext::edit(const std::function<Edit()>& make_edit, Engine::OnAnswer on_answer) {
  retry([this,
         make_edit](Engine::OnAnswer then) { engine.change_config(make_edit(), std::move(then)); },
        blocks_edit_briefly, net::Loop::now() + change_timeout, std::move(on_answer));
}

Result AdminContext::edit_refusal(const Answer& answer, const std::string& what) const {
  if (!blocks_edit_briefly(answer.outcome)) return core_refusal(answer.outcome, what);
  if (answer.outcome == Outcome::change_in_flight) {
    return conflict("change_in_flight", "Another cluster change is still in progress; try again.");
  }
  return conflict("voters_silent", "The change requires a quorum, but " +
                                       describe_silent(answer.silent_voters) + ".");
}

Result core_refusal(Outcome outcome, const std::string& what) {
  switch (outcome) {
    case Outcome::not_leader:
      return not_goose();
    case Outcome::leadership_lost:
      return goose_was_lost();
    case Outcome::draining:
    case Outcome::change_in_flight:
      return conflict("change_in_flight", what + "a handover is already in progress.");
    case Outcome::unknown_node:
      return conflict("no_successor", what + "it is an observer or a witness.");
    case Outcome::no_successor:
      return conflict("no_successor",
                      what +
                          "no eligible voter is reachable. A voter is not eligible if it is "
                          "cordoned, is a witness, or has recently restarted or had a failure.");
    case Outcome::voters_silent:
      return conflict(
          "voters_silent",
          what +
              "it is unreachable, is lagging behind, or has recently restarted or had a failure.");
    case Outcome::in_force:
    case Outcome::lease_would_end:
    case Outcome::is_leader:
    case Outcome::last_leader:
    case Outcome::nothing_to_undo:
    case Outcome::too_many:
    case Outcome::out_of_range:
      break;
  }
  return conflict("refused", what + std::string{to_text(outcome)} + ".");
}

std::string AdminContext::describe_silent(const std::vector<NodeId>& silent) const {
  if (silent.empty()) {
    return "all other nodes were started with --observer, are also being removed, or have just "
           "restarted or failed";
  }
  return names.names_of(silent) +
         (silent.size() == 1 ? " is not responding" : " are not responding");
}

std::expected<NodeId, Result> AdminContext::find_node(const std::string& word) const {
  std::vector<wire::NodeAddress> known;
  for (const Member& it : engine.config().members) known.push_back({it.id, it.address});
  for (const NodeId id : peers.ids()) known.push_back({id, peers.find(id)->hello.address});
  const std::vector<NodeId> found = wire::match_nodes(word, known);
  if (found.size() == 1) return found.front();
  if (found.empty()) {
    return std::unexpected{unknown_node("No node has the ID or address " + word + ".")};
  }
  return std::unexpected{
      unknown_node(word + " matches more than one node: " + names.names_of(found) + ".")};
}

std::optional<bool> AdminContext::is_witness(NodeId id) const {
  const membership::Profile* const profile = engine.profile_of(id);
  return profile == nullptr ? std::nullopt : std::optional{profile->is_witness};
}

std::vector<NodeId> AdminContext::eligible_voters() const {
  std::vector<NodeId> able;
  for (const Member& it : engine.config().members) {
    const membership::Profile* const profile = engine.profile_of(it.id);
    const bool answers = it.id == engine.id() || peers.reaches(it.id);
    const bool is_willing = it.may_lead && profile != nullptr && !profile->observer_only;
    if (answers && is_willing && !missing_work(engine.profiles(), it.id)) able.push_back(it.id);
  }
  return able;
}

}  // namespace duckduckgoose::node
