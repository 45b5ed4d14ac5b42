#include "node/admin/admin_handler.hpp"

#include <utility>

#include "node/peers/greeting.hpp"
#include "node/status/reporter.hpp"
#include "wire/ids.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::node {

namespace {

constexpr Duration try_again_after = std::chrono::milliseconds{20};

}  // namespace

AdminHandler::AdminHandler(const Context& context, Engine& engine, Peers& peers, const Names& names,
                           const ThisNode& me, const Reporter& reporter,
                           NameExchange& name_exchange)
    : context_{context},
      engine_{engine},
      peers_{peers},
      names_{names},
      me_{me},
      reporter_{reporter},
      name_exchange_{name_exchange} {}

void AdminHandler::perform(std::string_view method, std::string_view target, std::string_view body,
                           OnResult on_result) {
  const bool is_cordoned = target == wire::cordon_path;
  const bool is_of_cordon = method == "POST" && (is_cordoned || target == wire::uncordon_path);
  if (!engine_.leads(net::Loop::now())) {
    return on_result(is_of_cordon ? note_own_cordon(is_cordoned, body) : not_goose());
  }
  std::erase_if(temporary_links_, [](const auto& it) { return it.second->is_over(); });
  if (pending_.size() + temporary_links_.size() + delays_.size() >= pending_max) {
    return on_result(
        unavailable("too_many", "Too many changes were asked for at once; try again."));
  }
  const auto of_name = wire::parse_name_path(net::path_of(target));
  if (method == "DELETE" && target.starts_with(wire::members_path)) {
    remove(target.substr(wire::members_path.size()), std::move(on_result));
  } else if (method == "POST" && target == "/members") {
    invite(body, std::move(on_result));
  } else if (method == "POST" && target == "/handover") {
    hand_over(body, std::move(on_result));
  } else if (is_of_cordon) {
    cordon(is_cordoned, body, std::move(on_result));
  } else if (method == "POST" && target == "/settings") {
    set(body, std::move(on_result));
  } else if (method == "GET" && target == "/status?confirm=quorum") {
    confirm(std::move(on_result));
  } else if (method == "GET" && net::path_of(target) == wire::names_path) {
    when_names_are_known([this, after = std::string{net::value_of(target, "after").value_or("")}](
                             OnResult on_result) { on_result(names_after(after)); },
                         std::move(on_result));
  } else if (method == "POST" && of_name && of_name->rest == "/handover") {
    when_names_are_known([this, name = std::string{of_name->name}, body = std::string{body}](
                             OnResult on_result) { move_name(name, body, std::move(on_result)); },
                         std::move(on_result));
  } else {
    on_result(unknown_request(method));
  }
}

void AdminHandler::confirm(OnResult on_result) {
  engine_.confirm([this, on_result = std::move(on_result)](const Answer& answer) mutable {
    if (answer.outcome == Outcome::too_many) {
      return on_result(
          unavailable("too_many", "Too many confirmations were asked for at once; try again."));
    }
    const bool holds = answer.outcome == Outcome::in_force && engine_.leads(net::Loop::now());
    on_result(holds ? Result{200, reporter_.status()} : not_goose());
  });
}

void AdminHandler::remove(std::string_view id_text, OnResult on_result) {
  const auto id = wire::parse_node_id(id_text);
  if (!id) return on_result(unknown_node(id.error().reason));
  const std::string name = names_.name_of(*id);
  const auto removed_by = engine_.config().removed_by(*id);
  if (removed_by && !engine_.raft().leader()->change) {
    return on_result(in_force(removed_by == RemovedBy::operator_
                                  ? name + " was removed before."
                                  : name + " was taken out before, because it was silent or had "
                                           "lost its data. If it comes back, it is a new node: "
                                           "remove that one then."));
  }
  const auto leader_view = engine_.leader_view();
  if (!leader_view) return on_result(not_goose());
  const auto why_not = membership::why_not_remove(engine_.config(), *leader_view, *id);
  if (why_not == Outcome::last_leader) {
    return on_result(
        conflict("last_leader",
                 name + " is the last voter that can be the goose; let another node join first."));
  }
  // The goose knows no such node. But in its first promise a new goose may not be linked to all
  // nodes yet, so it looks again before it refuses.
  const Instant now = net::Loop::now();
  if (why_not && now < engine_.raft().leader()->since + engine_.config().promise) {
    return run_at(now + try_again_after,
                  [this, text = std::string{id_text}, on_result = std::move(on_result)]() mutable {
                    if (engine_.raft().leader() == nullptr) return on_result(not_goose());
                    remove(text, std::move(on_result));
                  });
  }
  if (why_not) {
    return on_result(
        unknown_node("No node of the cluster has the id " + std::string{id_text} + "."));
  }
  if (!engine_.remove(*id)) {
    return on_result(conflict("change_in_flight", "Too many removals are under way; try again."));
  }
  const auto outcome = [this, id = *id, name]() -> std::optional<Result> {
    const Leader* const leader = engine_.raft().leader();
    if (leader == nullptr) return goose_was_lost();
    if (leader->change || !engine_.config().removed_by(id)) return std::nullopt;
    return in_force(name + " is removed.");
  };
  wait({.outcome = outcome,
        .too_late = [this, id = *id, name] { return why_not_removed(id, name); },
        .on_result = std::move(on_result),
        .timeout = timeout(engine_.config().promise)});
}

void AdminHandler::run_at(Instant at, std::move_only_function<void()> what) {
  const PendingId id = ++last_;
  delays_[id] = context_.loop.timer_at(at, [this, id, what = std::move(what)]() mutable {
    delays_.erase(id);
    what();
  });
}

void AdminHandler::invite(std::string_view body, OnResult on_result) {
  const auto request = wire::parse_request<wire::InviteRequest>(body);
  if (!request) return on_result(bad_request(request.error().reason));
  const std::string& address = request->address;
  // The first callback that runs gives the answer. The link stays until the next request comes,
  // because its callbacks may not destroy it.
  const auto answer = std::make_shared<OnResult>(std::move(on_result));
  const auto give = [answer](Result result) {
    if (*answer) std::exchange(*answer, nullptr)(std::move(result));
  };
  const auto greeted = [this, address, answer, give](TemporaryLink& link,
                                                     const wire::Hello& theirs) {
    const NodeId id = theirs.incarnation.id;
    const Greeting greeting = greet(me_.hello(), theirs, link.is_apart());
    const std::string name = engine_.raft().record().cluster.name;
    if (const auto* refused = std::get_if<RefusePeer>(&greeting)) {
      give(conflict("other_cluster", address + " cannot be invited: " + refused->here + "."));
    } else if (engine_.config().removed_by(id) == RemovedBy::operator_) {
      give(conflict("removed", address + " was removed from the cluster, as " + wire::to_text(id) +
                                   ": `duckduckgoose reset` there makes it a new node."));
    } else if (!std::holds_alternative<WelcomePeer>(greeting)) {
      give(in_force(address + " is in the cluster already, as " + wire::to_text(id) + "."));
    } else if (theirs.cluster != name) {
      give(conflict("other_cluster", address + " wants to join cluster " + theirs.cluster +
                                         ", and this one is " + name + "."));
    } else {
      link.send(wire::encode(wire::Invite{context_.address}));
      const auto outcome = [this, address, id]() -> std::optional<Result> {
        if (!peers_.find(id)) return std::nullopt;
        return in_force(address + " has joined as " + wire::to_text(id) + ".");
      };
      const auto too_late = [address] {
        return accepted(address + " was invited, and has not joined yet.");
      };
      wait(
          {.outcome = outcome, .too_late = too_late, .on_result = std::exchange(*answer, nullptr)});
    }
    link.finish();
  };
  temporary_links_.emplace(
      ++last_,
      std::make_unique<TemporaryLink>(
          context_.loop, address, context_.keyring.dial_options(), me_.hello(), peers_.counts(),
          change_time / 2,
          TemporaryLink::Listener{.on_hello = greeted,
                                  .on_frame = [](TemporaryLink&, const wire::Frame&) {},
                                  .on_failed =
                                      [address, give](const std::string& why) {
                                        give(conflict("unreachable", address + ": " + why + "."));
                                      }}));
}

void AdminHandler::wait(PendingChange change) {
  if (auto now = change.outcome()) return change.on_result(std::move(*now));
  const PendingId id = ++last_;
  const Instant since = net::Loop::now();
  const Instant end = since + change_time;
  auto& kept = pending_.emplace(id, std::move(change)).first->second;
  const auto answer = [this, id](Result result) {
    pending_.extract(id).mapped().on_result(std::move(result));
  };
  kept.timer = context_.loop.timer_at(since + kept.timeout, [this, id, end, answer] {
    PendingChange& late = pending_.at(id);
    Result result = late.too_late();
    const bool goes_on = result.status == 202 && net::Loop::now() < end;
    if (!goes_on) return answer(std::move(result));
    late.timer = context_.loop.timer_at(end, [&late, answer] { answer(late.too_late()); });
  });
}

void AdminHandler::answer_pending() {
  note_cordon_of_voter();
  pass_on_cordon();
  std::vector<std::pair<OnResult, Result>> answered;
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto it = next++;
    auto result = it->second.outcome();
    if (!result) continue;
    it->second.timer.cancel();
    answered.emplace_back(std::move(it->second.on_result), std::move(*result));
    pending_.erase(it);
  }
  for (auto& [on_result, result] : answered) on_result(std::move(result));
}

/// The removal has waited for so long that a voter may be missing which it needs.
Result AdminHandler::why_not_removed(NodeId id, const std::string& name) {
  const auto leader_view = engine_.leader_view();
  const bool is_stuck = leader_view && !leader_view->in_flight &&
                        !membership::handover_due(engine_.config(), *leader_view) &&
                        !membership::reconcile(engine_.config(), *leader_view);
  if (!is_stuck) return accepted(name + " is being removed.");
  engine_.forget_removal(id);
  std::vector<NodeId> silent;
  for (const auto& it : leader_view->peers) {
    if (it.voter && !membership::answers(it, engine_.config().promise)) {
      silent.push_back(it.member.id);
    }
  }
  return conflict("voters_silent", name + " cannot be removed now: " + silent_text(silent) +
                                       ", so there would be no majority left.");
}

Result AdminHandler::refusal(const Answer& answer, const std::string& what) const {
  switch (answer.outcome) {
    case Outcome::not_leader:
      return not_goose();
    case Outcome::lost:
      return goose_was_lost();
    case Outcome::draining:
    case Outcome::change_in_flight:
      return conflict("change_in_flight", what + "another handover is under way.");
    case Outcome::unknown_node:
      return conflict("no_successor", what + "it has no vote, or is a witness.");
    case Outcome::no_successor:
      return conflict("no_successor",
                      what + "none that has a vote answers, or all of them stand aside.");
    case Outcome::voters_silent:
      return conflict("voters_silent", what + "it does not answer, lags behind, or stands aside.");
    case Outcome::in_force:
    case Outcome::lease_would_end:
    case Outcome::is_leader:
    case Outcome::last_leader:
    case Outcome::nothing_to_undo:
    case Outcome::too_many:
    case Outcome::out_of_range:
      break;
  }
  return conflict("refused", what + std::string{to_text(answer.outcome)} + ".");
}

std::string AdminHandler::silent_text(const std::vector<NodeId>& silent) const {
  if (silent.empty()) return "all other nodes only watch, or are to be removed as well";
  return names_.names_of(silent) + (silent.size() == 1 ? " does not answer" : " do not answer");
}

std::expected<NodeId, Result> AdminHandler::find_node(const std::string& word) const {
  std::vector<wire::NodeName> names;
  for (const Member& it : engine_.config().members) names.push_back({it.id, it.address});
  for (const NodeId id : peers_.ids()) names.push_back({id, peers_.find(id)->hello.address});
  const std::vector<NodeId> found = wire::nodes_meant(word, names);
  if (found.size() == 1) return found.front();
  if (found.empty()) {
    return std::unexpected{unknown_node("No node has the id or address " + word + ".")};
  }
  return std::unexpected{
      unknown_node(word + " means several nodes: " + names_.names_of(found) + ".")};
}

}  // namespace duckduckgoose::node
