#include <utility>

#include "membership/reconcile.hpp"
#include "node/admin/admin_handler.hpp"
#include "wire/ids.hpp"

/// The part of AdminHandler for edits of the configuration, and so for cordons. The configuration
/// says which voters may lead, and only the goose can change it. It says nothing about a node
/// without a vote, and a witness never leads. But their machines may have names. So these nodes
/// note a cordon in their data directories, and announce it in their hellos.
namespace duckduckgoose::node {

namespace {

bool is_passing(Outcome outcome) {
  return outcome == Outcome::change_in_flight || outcome == Outcome::voters_silent ||
         outcome == Outcome::lease_would_end;
}

/// The answer about a witness that has noted no cordon.
Result cordon_of_witness(const std::string& name, bool is_cordoned) {
  if (is_cordoned) return in_force(name + " is a witness, so it is never the goose anyway.");
  return conflict("witness", name +
                                 " was started with --witness, so it votes and is never the "
                                 "goose. There is no cordon to end.");
}

}  // namespace

/// The core refuses a change while another one is under way, or while the voters have not
/// acknowledged a new goose yet. Both pass soon. So the operator's change is tried again, until
/// `until`.
void AdminHandler::change_when_free(MakeEdit edit, Instant until, Engine::OnAnswer on_answer) {
  const Edit now = edit();
  engine_.change(now, [this, edit = std::move(edit), until,
                       on_answer = std::move(on_answer)](const Answer& answer) mutable {
    const Instant again = net::Loop::now() + change_again_after;
    if (!is_passing(answer.outcome) || again >= until) return on_answer(answer);
    run_at(again,
           [this, edit = std::move(edit), until, on_answer = std::move(on_answer)]() mutable {
             change_when_free(std::move(edit), until, std::move(on_answer));
           });
  });
}

/// The refusal if the change could not even be tried in time.
std::optional<Result> AdminHandler::why_not_free(const Answer& answer) const {
  if (answer.outcome == Outcome::change_in_flight) {
    return conflict("change_in_flight",
                    "Another change of the cluster is still under way; try again.");
  }
  if (!is_passing(answer.outcome)) return std::nullopt;
  return conflict("voters_silent",
                  "The change needs a majority of the voters: " + silent_text(answer.silent) + ".");
}

void AdminHandler::cordon(bool is_cordoned, std::string_view body, OnResult on_result) {
  const auto request = wire::parse_request<wire::CordonRequest>(body);
  if (!request) return on_result(bad_request(request.error().reason));
  if (!request->node) return on_result(bad_request("node: is missing"));
  const auto id = find_node(*request->node);
  if (!id) return on_result(id.error());
  const std::string name = names_.name_of(*id);
  const Configuration& config = engine_.config();
  if (!is_cordoned && *id == engine_.id() && cordoned_in_) {
    cordoned_in_.reset();
    refuse_cordon(conflict("change_in_flight", name + " was uncordoned again."));
  }
  if (config.removed_by(*id)) {
    return on_result(conflict("removed", name + " was removed from the cluster, so it is never "
                                                "the goose."));
  }
  if (!config.has(*id) || is_witness(*id).value_or(false)) {
    return let_note_cordon(*id, is_cordoned, std::move(on_result));
  }
  if (config.may_lead(*id) != is_cordoned) {
    return on_result(in_force(name + (is_cordoned ? " was cordoned before."
                                                  : " was not cordoned, and may be the goose.")));
  }
  if (is_cordoned && membership::why_not_cordon(config, *id) == Outcome::last_leader) {
    return on_result(conflict(
        "last_leader", name + " is the only voter that may be the goose. Uncordon another one "
                              "first, or let another node join."));
  }
  if (*id == engine_.id()) return cordon_myself(std::move(on_result));
  cordon_voter(*id, is_cordoned, std::move(on_result));
}

void AdminHandler::cordon_voter(NodeId id, bool is_cordoned, OnResult on_result) {
  const std::string name = names_.name_of(id);
  if (!is_cordoned && !is_witness(id)) {
    return on_result(
        conflict("unreachable", name + " does not answer. It may be a witness, which must never be "
                                       "the goose. Start it, and uncordon it then."));
  }
  change_when_free(
      [id, is_cordoned] { return LetLead{.id = id, .may_lead = !is_cordoned}; },
      net::Loop::now() + change_time,
      [this, id, is_cordoned, name,
       on_result = std::move(on_result)](const Answer& answer) mutable {
        if (auto why_not = why_not_free(answer)) return on_result(std::move(*why_not));
        if (answer.outcome != Outcome::in_force) {
          return on_result(refusal(
              answer, name + " cannot be " + (is_cordoned ? "cordoned: " : "uncordoned: ")));
        }
        on_result(in_force(is_cordoned ? cordoned_text(id)
                                       : name +
                                             " may be the goose again. To make it the goose, "
                                             "type `duckduckgoose handover --to " +
                                             name + "`."));
      });
}

/// The goose may not forbid itself to lead. So it hands over, and the next goose notes the cordon.
/// Before that its command has to end, which may take longer than the caller waits.
void AdminHandler::cordon_myself(OnResult on_result) {
  const Term term = engine_.raft().record().term;
  const bool is_under_way = std::exchange(cordoned_in_, term) == term;
  const NodeId me = engine_.id();
  const auto outcome = [this, me, term]() -> std::optional<Result> {
    if (engine_.config().has(me) && !engine_.config().may_lead(me)) {
      return in_force(cordoned_text(me));
    }
    const Leadership now = engine_.raft().leadership();
    const bool is_goose_again = now.leader && now.leader->id == me && now.term > term;
    if (!is_goose_again) return std::nullopt;
    return conflict("no_successor",
                    "No other node took over, so " + context_.address + " is the goose again.");
  };
  const auto too_late = [this] {
    return accepted(context_.address +
                    " hands over as soon as its work has ended, and is cordoned then.");
  };
  wait({.outcome = outcome,
        .too_late = too_late,
        .on_result = std::move(on_result),
        .is_own_cordon = true});
  if (is_under_way) return;
  drain_when_free(std::nullopt, net::Loop::now() + change_time / 2, [this](const Answer& answer) {
    const std::string& name = context_.address;
    if (answer.outcome == Outcome::in_force) {
      return context_.history.explain(name + " was cordoned");
    }
    cordoned_in_.reset();
    refuse_cordon(refusal(answer, name + " is the goose, and no other node can take over: "));
  });
}

/// Tells the next goose that this node was cordoned. If that one is lost, the goose after it.
void AdminHandler::pass_on_cordon() {
  if (!cordoned_in_ || is_passing_cordon_on_) return;
  const Leadership now = engine_.raft().leadership();
  if (!now.leader || now.term <= *cordoned_in_) return;
  const NodeId me = engine_.id();
  if (now.leader->id == me || !engine_.config().may_lead(me)) return cordoned_in_.reset();
  const auto call = peers_.call(now.leader->id, "POST", std::string{wire::cordon_path},
                                wire::to_json(wire::CordonRequest{wire::to_text(me)}),
                                [this](std::optional<wire::Reply> reply) {
                                  is_passing_cordon_on_ = false;
                                  if (!reply) return;
                                  const Result result = received(*std::move(reply));
                                  if (is_not_goose(result)) return;
                                  cordoned_in_.reset();
                                  if (result.status >= 400) refuse_cordon(result);
                                });
  is_passing_cordon_on_ = call.has_value();
}

/// The next goose has refused to note the cordon of this node.
void AdminHandler::refuse_cordon(const Result& why) {
  std::vector<OnResult> refused;
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto it = next++;
    if (!it->second.is_own_cordon) continue;
    it->second.timer.cancel();
    refused.push_back(std::move(it->second.on_result));
    pending_.erase(it);
  }
  for (OnResult& on_result : refused) on_result(why);
}

void AdminHandler::let_note_cordon(NodeId id, bool is_cordoned, OnResult on_result) {
  const std::string name = names_.name_of(id);
  const auto answer = std::make_shared<OnResult>(std::move(on_result));
  const auto refuse = [name, answer, is_cordoned,
                       votes = engine_.config().has(id)](std::string_view why) {
    // A witness of an earlier release cannot note it.
    if (votes) return (*answer)(cordon_of_witness(name, is_cordoned));
    (*answer)(conflict("unreachable", name + " does not vote, so it has to note this itself, and " +
                                          std::string{why}));
  };
  const auto call =
      peers_.call(id, "POST", std::string{is_cordoned ? wire::cordon_path : wire::uncordon_path},
                  wire::to_json(wire::CordonRequest{wire::to_text(id)}),
                  [answer, refuse](std::optional<wire::Reply> reply) {
                    if (!reply) return refuse("the link to it has ended; try again.");
                    Result result = received(*std::move(reply));
                    // This is the answer of a program that knows no cordons, or of a node that
                    // votes now.
                    if (is_not_goose(result))
                      return refuse("it did not; is its program up to date?");
                    (*answer)(std::move(result));
                  });
  if (!call) refuse("it does not answer.");
}

/// The goose asks this node to note its cordon itself. Returns not_goose() if that is not so.
Result AdminHandler::note_own_cordon(bool is_cordoned, std::string_view body) {
  const auto request = wire::parse_request<wire::CordonRequest>(body);
  const bool is_mine = request && request->node == wire::to_text(engine_.id());
  const Record& record = engine_.raft().record();
  const bool is_witness = !record.node.may_lead;
  const bool may_note = !record.is_fresh() && (is_witness || !record.config.has(engine_.id()));
  if (!is_mine || !may_note) return not_goose();
  const std::string& name = context_.address;
  if (is_witness && !is_cordoned && !context_.directory.is_cordoned()) {
    return cordon_of_witness(name, false);
  }
  if (const auto noted = context_.directory.set_cordoned(is_cordoned); !noted) {
    return unavailable("disk", noted.error().message);
  }
  membership::Profile mine = engine_.profiles().at(engine_.id());
  mine.is_cordoned = is_cordoned;
  engine_.meet(engine_.id(), std::move(mine));
  peers_.greet_anew();
  if (is_witness || context_.settings.observer) {
    return in_force(is_cordoned ? name + (is_witness ? " is a witness" : " only watches") +
                                      ", so it is never the goose anyway. Its machine gets no "
                                      "names until you type `duckduckgoose uncordon " +
                                      name + "`."
                                : name + " is not cordoned, so its machine may get names.");
  }
  return in_force(is_cordoned ? name +
                                    " is cordoned: it does not vote now, and if it does later, "
                                    "it is not the goose until you type `duckduckgoose "
                                    "uncordon " +
                                    name + "`."
                              : name +
                                    " is not cordoned. It does not vote now, and may be the "
                                    "goose as soon as it does.");
}

/// The configuration says whether this voter may lead, and this node keeps a copy in its data
/// directory. If it is away for so long that it loses its vote, it comes back under a new id, which
/// the configuration does not know.
void AdminHandler::note_cordon_of_voter() {
  const Configuration& config = engine_.config();
  const bool is_witness = !engine_.raft().record().node.may_lead;
  if (is_witness || !config.has(engine_.id())) return;
  const bool is_cordoned = !config.may_lead(engine_.id());
  if (is_cordoned == context_.directory.is_cordoned()) return;
  const auto noted = context_.directory.set_cordoned(is_cordoned);
  if (!noted) context_.log.warn("cordon", noted.error().message);
}

/// None: the node has not said it, because this one has not met it since its start.
std::optional<bool> AdminHandler::is_witness(NodeId id) const {
  const auto known = engine_.profiles().find(id);
  return known == engine_.profiles().end() ? std::nullopt : std::optional{known->second.is_witness};
}

/// False also if it does not answer, because it may be a witness.
bool AdminHandler::is_cordoned(NodeId voter) const {
  const Configuration& config = engine_.config();
  return config.has(voter) && !config.may_lead(voter) && !is_witness(voter).value_or(true);
}

std::string AdminHandler::cordoned_text(NodeId id) const {
  const std::string name = names_.name_of(id);
  std::string text = name + " is cordoned: it votes, and is not the goose until you type " +
                     "`duckduckgoose uncordon " + name + "`.";
  const std::vector<NodeId> others = able();
  const bool has_work = !membership::work_of_all(engine_.profiles()).empty();
  if (others.empty() && has_work) text += " Nobody does the work now, because no other voter can.";
  if (others.size() == 1) {
    text += " Only " + names_.name_of(others.front()) + " can " +
            (has_work ? "do the work" : "be the goose") + " now.";
  }
  return text;
}

}  // namespace duckduckgoose::node
