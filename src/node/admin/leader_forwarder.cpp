#include "node/admin/leader_forwarder.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/status/reporter.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::node {

LeaderForwarder::LeaderForwarder(const Context& context, Engine& engine, Peers& peers,
                                 const Names& names, AdminHandler& changes,
                                 const Reporter& reporter)
    : context_{context},
      engine_{engine},
      peers_{peers},
      names_{names},
      admin_{changes},
      reporter_{reporter} {}

void LeaderForwarder::run(Request request, OnResult on_result) {
  if (pending_.size() >= requests_max) {
    return on_result(
        unavailable("too_many", "Too many changes were asked for at once; try again."));
  }
  const Id id = ++last_;
  const Instant end = net::Loop::now() + change_time;
  const Instant until = std::min(end, request.until.value_or(end)) + travel_time;
  Pending& pending = pending_[id];
  pending.request = std::move(request);
  pending.on_result = std::move(on_result);
  pending.until = until;
  pending.timer = context_.loop.timer_at(until - travel_time, [this, id] { out_of_time(id); });
  go(id);
}

void LeaderForwarder::go(Id id) {
  Pending& pending = pending_.at(id);
  pending.retry.cancel();
  const Leadership leadership = engine_.raft().leadership();
  if (!leadership.leader) return;
  const NodeId goose = leadership.leader->id;
  if (!pending.first_goose) pending.first_goose = goose;
  if (pending.request.wants_another_goose && goose != *pending.first_goose) {
    return finish(id, in_force(names_.name_of(goose) + " is the goose now."));
  }
  const std::uint64_t attempt = ++pending.attempt;
  pending.is_with_goose = true;
  if (leadership.mine) {
    const Request request = pending.request;
    return admin_.perform(
        request.method, request.target, request.body,
        [this, id, attempt](Result result) { answered(id, attempt, std::move(result)); });
  }
  pending.call =
      peers_.call(goose, pending.request.method, pending.request.target, pending.request.body,
                  [this, id, attempt](std::optional<wire::Reply> reply) {
                    answered(id, attempt, reply ? received(*std::move(reply)) : goose_was_lost());
                  });
  pending.is_with_goose = pending.call.has_value();
}

void LeaderForwarder::answered(Id id, std::uint64_t attempt, Result result) {
  const auto found = pending_.find(id);
  if (found == pending_.end() || found->second.attempt != attempt) return;
  Pending& pending = found->second;
  pending.is_with_goose = false;
  pending.call.reset();
  if (is_unknown_request(result)) {
    const auto goose = engine_.raft().leadership().leader;
    return finish(
        id, unavailable("older_goose",
                        "The goose " + (goose ? names_.name_of(goose->id) + " " : std::string{}) +
                            "is of an older release that does not know this request: "
                            "update it, or hand over to a newer node."));
  }
  // The last goose has begun the change, and may have done a part of it. The next one is busy.
  const bool must_go_on =
      pending.may_be_done && result.status == 409 && net::Loop::now() < pending.until;
  if (!is_not_goose(result) && !must_go_on) {
    return finish(id, in_doubt(pending, std::move(result)));
  }
  pending.may_be_done = pending.may_be_done || may_be_done(result);
  if (pending.request.is_once && pending.may_be_done) {
    return finish(id,
                  accepted("The goose was lost after it was asked, so this may be done or not."));
  }
  if (net::Loop::now() >= pending.until) return out_of_time(id);
  pending.retry = context_.loop.timer_at(net::Loop::now() + retry_time, [this, id] { go(id); });
}

/// n1 begins a change and is lost. n2, the next goose, refuses the same request. But the change of
/// n1 may be in force, so the answer must not be a refusal.
Result LeaderForwarder::in_doubt(const Pending& pending, Result result) {
  const bool is_refused = result.status >= 400;
  if (!pending.may_be_done || !is_refused || pending.request.method == "GET") return result;
  const auto problem = problem_in(result);
  return accepted(
      "The goose was lost after it was asked, so this may be done or not. The next one "
      "has refused it: " +
      (problem ? problem->detail : std::string{"nobody knows why"}));
}

void LeaderForwarder::finish(Id id, Result result) {
  auto node = pending_.extract(id);
  Pending& pending = node.mapped();
  pending.timer.cancel();
  pending.retry.cancel();
  if (pending.call) peers_.forget_call(*pending.call);
  pending.on_result(std::move(result));
}

void LeaderForwarder::out_of_time(Id id) {
  Pending& pending = pending_.at(id);
  const Instant now = net::Loop::now();
  const bool changes = pending.request.method != "GET";
  if (pending.is_with_goose && now < pending.until) {  // the answer may be on its way
    pending.timer = context_.loop.timer_at(pending.until, [this, id] { out_of_time(id); });
  } else if (pending.is_with_goose && changes) {
    const bool hands_over = pending.request.target == "/handover";
    finish(id, accepted(hands_over ? "The goose was asked, and hands over as soon as its work has "
                                     "ended."
                                   : "The goose was asked and has not answered within 5 s."));
  } else if (!changes && !pending.request.target.starts_with(wire::names_path)) {
    finish(id, unavailable("no_quorum", "No goose was confirmed by a majority within 5 s."));
  } else if (changes && pending.may_be_done) {
    finish(id, accepted("The goose was lost after it was asked, so this may be done or not. " +
                        why_no_goose()));
  } else {
    finish(id, unavailable("no_goose", why_no_goose()));
  }
}

/// This node may know the goose and still not reach it, for example because its name server is
/// dead. Then the answer says so, instead of "no goose".
std::string LeaderForwarder::why_no_goose() const {
  const auto goose = engine_.raft().leadership().leader;
  if (!goose) return "This node has found no goose within 5 s: " + reporter_.why() + ".";
  const std::string name = names_.name_of(goose->id);
  if (goose->id == engine_.id() || peers_.has(goose->id)) {
    return "The goose " + name + " did not take the request within 5 s; ask again.";
  }
  const std::string why = peers_.why_not(goose->id);
  return "This node has no link to the goose " + name + (why.empty() ? "" : ": " + why) + ".";
}

void LeaderForwarder::end() {
  while (!pending_.empty()) {
    const auto& [id, pending] = *pending_.begin();
    if (pending.request.method == "GET") {
      finish(id,
             unavailable("no_quorum", "This node cannot wait for the answer; ask another one."));
    } else if (pending.is_with_goose || pending.may_be_done) {
      finish(id,
             accepted("This node cannot wait for the answer; ask another one whether it is done."));
    } else {
      finish(id, unavailable("no_goose", "This node cannot wait for a goose; ask another one."));
    }
  }
}

void LeaderForwarder::retry_waiting() {
  std::vector<Id> waiting;
  for (const auto& [id, pending] : pending_) {
    if (!pending.is_with_goose) waiting.push_back(id);
  }
  for (const Id id : waiting) {
    if (pending_.contains(id)) go(id);
  }
}

}  // namespace duckduckgoose::node
