#include "node/admin/cordons.hpp"

#include <memory>
#include <utility>

#include "wire/ids.hpp"

namespace duckduckgoose::node {

namespace {

/// The response for a witness that has not stored a cordon.
Result cordon_of_witness(const std::string& name, bool is_cordoned) {
  if (is_cordoned) return applied(name + " is a witness, so it never becomes the goose anyway.");
  return conflict("witness", name +
                                 " is not cordoned. It was started with --witness, so it votes but "
                                 "never becomes the goose.");
}

/// Asks the node `to` to cordon or uncordon `node`. False: the request cannot be sent.
bool call_cordon(Peers& peers, NodeId to, NodeId node, bool is_cordoned, Peers::OnReply on_reply) {
  const std::string path{is_cordoned ? wire::cordon_path : wire::uncordon_path};
  const std::string body = wire::to_json(wire::CordonRequest{wire::to_text(node)});
  return peers.call(to, "POST", path, body, std::move(on_reply)).has_value();
}

}  // namespace

void Cordons::set(const AdminRequest& request, OnResult on_result) {
  const bool is_cordoned = request.target == wire::cordon_path;
  const auto wanted = wire::parse_request<wire::CordonRequest>(request.body);
  if (!wanted) return on_result(invalid_request(wanted.error().reason));
  if (!wanted->node)
    return on_result(bad_request("The request body must include the key \"node\"."));
  const auto id = node_.find_node(*wanted->node);
  if (!id) return on_result(id.error());
  const std::string name = node_.names.name_of(*id);
  const Configuration& config = engine_.config();
  if (!is_cordoned && *id == engine_.id() && cordon_term_) {
    cordon_term_.reset();
    node_.pending.refuse_own_cordons(
        conflict("change_in_flight",
                 "The cordon was cancelled because " + name + " was uncordoned in the meantime."));
  }
  if (config.removed_by(*id)) {
    return on_result(conflict(
        "removed", name + " was removed from the cluster, so it cannot become the goose."));
  }
  if (!config.has(*id) || node_.is_witness(*id).value_or(false)) {
    return request_cordon(*id, is_cordoned, std::move(on_result));
  }
  if (config.may_lead(*id) != is_cordoned) {
    return on_result(
        applied(name + (is_cordoned ? " is already cordoned."
                                    : " is not cordoned, so there is nothing to do.")));
  }
  if (is_cordoned && membership::why_not_cordon(config, *id) == Outcome::last_leader) {
    return on_result(conflict("last_leader", name + " is the only voter that can be the goose. "
                                                    "Uncordon another voter or add a node first."));
  }
  if (*id == engine_.id()) return cordon_self(std::move(on_result));
  set_for_voter(*id, is_cordoned, std::move(on_result));
}

void Cordons::set_for_voter(NodeId id, bool is_cordoned, OnResult on_result) {
  const std::string name = node_.names.name_of(id);
  if (!is_cordoned && !node_.is_witness(id)) {
    return on_result(
        conflict("unreachable",
                 name + " cannot be uncordoned until it responds, because the goose must confirm "
                        "that the node is not a witness. Start the node, then try again."));
  }
  const auto make_edit = [id, is_cordoned] {
    return SetMayLead{.id = id, .may_lead = !is_cordoned};
  };
  node_.edit(make_edit, [=, this, on_result = std::move(on_result)](const Answer& answer) mutable {
    const std::string what = name + " cannot be " + (is_cordoned ? "cordoned: " : "uncordoned: ");
    if (answer.outcome != Outcome::in_force) return on_result(node_.edit_refusal(answer, what));
    if (is_cordoned) return on_result(applied(cordoned_text(id)));
    on_result(applied(
        name + " is uncordoned and can become the goose again. To make it the goose now, run " +
        "`duckduckgoose handover --to " + name + "`."));
  });
}

/// The goose cannot bar itself from leading, so it hands over and the next goose records the
/// cordon. The goose's command must exit first, which can take longer than the caller waits.
void Cordons::cordon_self(OnResult on_result) {
  const Term term = engine_.record().term;
  const bool is_in_progress = std::exchange(cordon_term_, term) == term;
  const NodeId me = engine_.id();
  const auto outcome = [this, me, term]() -> std::optional<Result> {
    if (engine_.config().has(me) && !engine_.config().may_lead(me)) {
      return applied(cordoned_text(me));
    }
    const Leadership now = engine_.leadership();
    const bool is_goose_again = now.leader && now.leader->id == me && now.term > term;
    if (!is_goose_again) return std::nullopt;
    return conflict("no_successor", "The cordon failed: no other node took over, so " +
                                        context_.address + " is the goose again.");
  };
  const auto on_timeout = [this] {
    return accepted(context_.address +
                    " is stopping its workload, and will then hand over and be cordoned.");
  };
  node_.pending.wait({.outcome = outcome,
                      .on_timeout = on_timeout,
                      .on_result = std::move(on_result),
                      .is_own_cordon = true});
  if (is_in_progress) return;
  handover_.drain(std::nullopt, [this](const Answer& answer) {
    const std::string& name = context_.address;
    if (answer.outcome == Outcome::in_force) {
      return context_.history.set_next_reason(name + " was cordoned");
    }
    cordon_term_.reset();
    node_.pending.refuse_own_cordons(
        core_refusal(answer.outcome, name + " is the goose, and no other node can take over: "));
  });
}

/// Tells the next goose that this node was cordoned, and retries with the one after it if that
/// goose is lost.
void Cordons::notify_next_goose() {
  if (!cordon_term_ || is_call_pending_) return;
  const Leadership now = engine_.leadership();
  if (!now.leader || now.term <= *cordon_term_) return;
  const NodeId me = engine_.id();
  if (now.leader->id == me || !engine_.config().may_lead(me)) return cordon_term_.reset();
  const auto on_reply = [this](std::optional<wire::Reply> reply) {
    is_call_pending_ = false;
    if (!reply) return;
    const Result result = result_from(*std::move(reply));
    if (is_not_goose(result)) return;
    cordon_term_.reset();
    if (result.status >= 400) node_.pending.refuse_own_cordons(result);
  };
  is_call_pending_ = call_cordon(node_.peers, now.leader->id, me, true, on_reply);
}

void Cordons::request_cordon(NodeId id, bool is_cordoned, OnResult on_result) {
  const std::string name = node_.names.name_of(id);
  const auto answer = std::make_shared<OnResult>(std::move(on_result));
  const auto refuse = [name, answer, is_cordoned,
                       votes = engine_.config().has(id)](std::string_view why) {
    // A witness does not need the cordon in order to stay a duck.
    if (votes) return (*answer)(cordon_of_witness(name, is_cordoned));
    (*answer)(conflict(
        "unreachable",
        name + " cannot be " + (is_cordoned ? "cordoned: " : "uncordoned: ") + std::string{why}));
  };
  const auto on_reply = [answer, refuse](std::optional<wire::Reply> reply) {
    if (!reply) return refuse("the connection to it was lost; try again.");
    Result result = result_from(*std::move(reply));
    // The node does not support cordons, or has become a voter in the meantime.
    if (is_not_goose(result))
      return refuse("it did not accept the request; check whether it needs an upgrade.");
    (*answer)(std::move(result));
  };
  if (!call_cordon(node_.peers, id, id, is_cordoned, on_reply))
    refuse(
        "it is not responding. Because it is not a voter, it must be reachable for this change.");
}

Result Cordons::set_own_cordon(const AdminRequest& request) {
  const bool is_cordoned = request.target == wire::cordon_path;
  const auto wanted = wire::parse_request<wire::CordonRequest>(request.body);
  const bool is_mine = wanted && wanted->node == wire::to_text(engine_.id());
  const Record& record = engine_.record();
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
  engine_.set_profile(engine_.id(), std::move(mine));
  node_.peers.resend_hello();
  const std::string until = " until you run `duckduckgoose uncordon " + name + "`.";
  if (is_witness || context_.settings.observer) {
    if (!is_cordoned) return applied(name + " is not cordoned, so its machine can run services.");
    return applied(
        name + " is cordoned: its machine will not run services" + until +
        (is_witness ? " The node is a witness" : " The node was started with --observer") +
        ", so it never becomes the goose anyway.");
  }
  if (is_cordoned)
    return applied(name +
                   " is cordoned. It is not currently a voter, and even if it is promoted, it "
                   "will not become the goose" +
                   until);
  return applied(name +
                 " is not cordoned. It is not currently a voter, but can become the goose once it "
                 "is promoted.");
}

/// The configuration is authoritative, but the node keeps a copy in its data directory. If the node
/// is down long enough to lose its vote, it rejoins under a new ID that the configuration does not
/// know.
void Cordons::persist_cordon() {
  const Configuration& config = engine_.config();
  const bool is_witness = !engine_.record().node.may_lead;
  if (is_witness || !config.has(engine_.id())) return;
  const bool is_cordoned = !config.may_lead(engine_.id());
  if (is_cordoned == context_.directory.is_cordoned()) return;
  const auto noted = context_.directory.set_cordoned(is_cordoned);
  if (!noted) context_.log.warn("cordon", noted.error().message);
}

std::string Cordons::cordoned_text(NodeId id) const {
  const std::string name = node_.names.name_of(id);
  std::string text = name +
                     " is cordoned: it still votes, but will not become the goose until you run " +
                     "`duckduckgoose uncordon " + name + "`.";
  const std::vector<NodeId> others = node_.eligible_voters();
  const bool has_work = !membership::all_work(engine_.profiles()).empty();
  if (others.empty() && has_work)
    text += " No other voter can run the goose's workload, so the workload is now down.";
  if (others.size() == 1) {
    text += " Only " + node_.names.name_of(others.front()) + " can " +
            (has_work ? "run the workload" : "be the goose") + " now.";
  }
  return text;
}

void Cordons::reconcile() {
  persist_cordon();
  notify_next_goose();
}

}  // namespace duckduckgoose::node
