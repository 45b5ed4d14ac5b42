#include "node/admin/leader_forwarder.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "wire/names_status.hpp"

namespace duckduckgoose::node {

void LeaderForwarder::run(AdminRequest request, OnResult on_result) {
  if (pending_.size() >= requests_max) return on_result(too_many_changes());
  const Id id = ++last_id_;
  const Instant end = net::Loop::now() + change_timeout;
  const Instant until = std::min(end, request.until.value_or(end)) + network_margin;
  Pending& pending = pending_[id] = {std::move(request), std::move(on_result), until};
  pending.timer =
      inputs_.context.loop.timer_at(until - network_margin, [this, id] { on_timeout(id); });
  send(id);
}

void LeaderForwarder::send(Id id) {
  Pending& pending = pending_.at(id);
  pending.retry.cancel();
  const Leadership leadership = inputs_.engine.leadership();
  if (!leadership.leader) return;
  const NodeId goose = leadership.leader->id;
  if (!pending.first_goose) pending.first_goose = goose;
  if (pending.request.is_untargeted_handover && goose != *pending.first_goose) {
    return finish(id, applied(inputs_.names.name_of(goose) + " is the goose now."));
  }
  const std::uint64_t attempt = ++pending.attempt;
  pending.is_in_flight = true;
  // Copied because a synchronous response destroys `pending`.
  const AdminRequest request = pending.request;
  if (leadership.own_tenure)
    return admin_.perform(request,
                          std::bind_front(&LeaderForwarder::on_response, this, id, attempt));
  const auto on_reply = [this, id, attempt](std::optional<wire::Reply> reply) {
    on_response(id, attempt, reply ? result_from(*std::move(reply)) : goose_was_lost());
  };
  pending.call = peers_.call(goose, request.method, request.target, request.body, on_reply);
  pending.is_in_flight = pending.call.has_value();
}

void LeaderForwarder::on_response(Id id, std::uint64_t attempt, Result result) {
  const auto found = pending_.find(id);
  if (found == pending_.end() || found->second.attempt != attempt) return;
  Pending& pending = found->second;
  pending.is_in_flight = false;
  pending.call.reset();
  if (is_unknown_request(result)) {
    const auto goose = inputs_.engine.leadership().leader;
    const std::string name = goose ? inputs_.names.name_of(goose->id) + " " : "";
    return finish(id, older_goose("The goose " + name +
                                  "runs an older version that does not support this "
                                  "request; upgrade it or hand over to a newer node."));
  }
  // Retry a conflict if the previous goose might have partly applied the change, because the new
  // goose might still be busy with it.
  const bool must_retry =
      pending.may_be_applied && result.status == 409 && net::Loop::now() < pending.until;
  if (!is_not_goose(result) && !must_retry) {
    return finish(id, soften_refusal(pending, std::move(result)));
  }
  pending.may_be_applied = pending.may_be_applied || may_be_applied(result);
  if (pending.request.at_most_once && pending.may_be_applied) {
    return finish(
        id,
        accepted("Contact with the goose was lost after the request was sent, so the change might "
                 "or might not have been applied."));
  }
  if (net::Loop::now() >= pending.until) return on_timeout(id);
  pending.retry =
      inputs_.context.loop.timer_at(net::Loop::now() + retry_delay, [this, id] { send(id); });
}

/// Suppose that n1 starts a change and is lost, and the next goose n2 refuses the retry. n1's
/// change might have been applied, so the caller must not be told that it was refused.
Result LeaderForwarder::soften_refusal(const Pending& pending, Result result) {
  const bool is_refused = result.status >= 400;
  if (!pending.may_be_applied || !is_refused || pending.request.method == "GET") return result;
  const auto problem = body_as_problem(result);
  return accepted(
      "Contact with the goose was lost after the request was sent, so the change might or might "
      "not have been applied. The request was retried, and the new goose rejected it: " +
      (problem ? problem->detail : std::string{"no reason was given."}));
}

void LeaderForwarder::finish(Id id, Result result) {
  auto node = pending_.extract(id);
  Pending& pending = node.mapped();
  pending.timer.cancel();
  pending.retry.cancel();
  if (pending.call) peers_.cancel_call(*pending.call);
  pending.on_result(std::move(result));
}

void LeaderForwarder::on_timeout(Id id) {
  Pending& pending = pending_.at(id);
  const Instant now = net::Loop::now();
  const bool changes = pending.request.method != "GET";
  if (pending.is_in_flight && now < pending.until) {  // the response might be in transit
    pending.timer = inputs_.context.loop.timer_at(pending.until, [this, id] { on_timeout(id); });
  } else if (pending.is_in_flight && changes) {
    const bool hands_over = pending.request.target == "/handover";
    finish(id,
           accepted(hands_over
                        ? "The request was sent to the goose, which will hand over as soon as its "
                          "workload has stopped."
                        : "The request was sent to the goose, which did not respond within 5 s; "
                          "check whether the change was applied."));
  } else if (!changes && !pending.request.target.starts_with(wire::names_path)) {
    finish(id,
           unavailable("no_quorum",
                       "Timed out after 5 s waiting for a quorum to confirm the current goose."));
  } else if (changes && pending.may_be_applied) {
    finish(id,
           accepted(
               "Contact with the goose was lost after the request was sent, so the change might or "
               "might not have been applied. " +
               why_no_goose()));
  } else {
    finish(id, unavailable("no_goose", why_no_goose()));
  }
}

/// This node might know which node is the goose and still be unable to reach it, for example if DNS
/// is down. In that case the response says so instead of "no goose".
std::string LeaderForwarder::why_no_goose() const {
  const auto goose = inputs_.engine.leadership().leader;
  if (!goose)
    return "This node did not find a goose within 5 s: " +
           explain_cause(inputs_, net::Loop::now()).message + ".";
  const std::string name = inputs_.names.name_of(goose->id);
  if (goose->id == inputs_.engine.id() || peers_.has(goose->id)) {
    return "The goose " + name + " did not accept the request within 5 s; try again.";
  }
  const std::string why = peers_.why_unreachable(goose->id);
  return "This node is not connected to the goose " + name + (why.empty() ? "" : ": " + why) + ".";
}

void LeaderForwarder::fail_all() {
  while (!pending_.empty()) {
    const auto& [id, pending] = *pending_.begin();
    if (pending.request.method == "GET") {
      finish(id, unavailable("no_quorum",
                             "This node is stopping or restarting and cannot complete the "
                             "request; try another node."));
    } else if (pending.is_in_flight || pending.may_be_applied) {
      finish(id, accepted("This node is stopping or restarting, and the goose has not confirmed "
                          "the change; check on another node whether the change was applied."));
    } else {
      finish(id, unavailable("no_goose",
                             "This node is stopping or restarting, and no goose has accepted the "
                             "request; try another node."));
    }
  }
}

void LeaderForwarder::retry_waiting() {
  std::vector<Id> waiting;
  for (const auto& [id, pending] : pending_) {
    if (!pending.is_in_flight) waiting.push_back(id);
  }
  for (const Id id : waiting) {
    if (pending_.contains(id)) send(id);
  }
}

}  // namespace duckduckgoose::node
