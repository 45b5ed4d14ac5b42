#include "node/http/status_relay.hpp"

#include <utility>

#include "wire/ids.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::node {

namespace {

/// The targets of the calls between the two nodes.
constexpr std::string_view local_status = "/local/status";
constexpr std::string_view local_history = "/local/history";
constexpr std::string_view local_names = "/local/names";
constexpr std::string_view local_reach = "/local/reach/";

/// The voter that `call` asks this node to dial. None: it is a different call.
std::optional<NodeId> voter_to_reach(const wire::Call& call) {
  if (!call.target.starts_with(local_reach)) return std::nullopt;
  const auto id = wire::parse_node_id(std::string_view{call.target}.substr(local_reach.size()));
  return id ? std::optional{*id} : std::nullopt;
}

/// A longer body would make the frame malformed, and the other node would close the link.
Result within_body_limit(std::string body) {
  if (body.size() <= wire::body_bytes_max) return {200, std::move(body)};
  return unavailable("too_large", "The response is too large to relay; query the node directly.");
}

}  // namespace

bool StatusRelay::is_relayed(const wire::Call& call) {
  return call.method == "GET" &&
         (call.target == local_status || call.target == brief_target ||
          call.target == local_history || call.target == local_names || voter_to_reach(call));
}

void StatusRelay::forward(const net::Request& request, net::Responder responder) {
  const std::string_view rest = request.path().substr(path.size());
  const std::string_view node = rest.substr(0, rest.find('/'));
  const auto id = wire::parse_node_id(node);
  const wire::Call call{.method = "GET",
                        .target = "/local" + std::string{rest.substr(node.size())}};
  if (!id || !is_relayed(call) || call.target == brief_target) {
    return responder.answer(response_of(
        bad_request("Invalid path: expected /peers/ID/status, /peers/ID/history, "
                    "/peers/ID/names or /peers/ID/reach/ID, where ID is a node's full ID.")));
  }
  const auto voter = voter_to_reach(call);
  if (voter && *id == inputs_.engine.id()) {
    return probe(*voter, [responder = std::move(responder)](Result result) mutable {
      responder.answer(response_of(std::move(result)));
    });
  }
  if (pending_.size() >= pending_max) {
    return responder.answer(
        response_of(unavailable("too_many", "Too many concurrent /peers requests; try again.")));
  }
  const std::uint64_t number = ++last_number_;
  const auto sent = peers_.call(*id, call.method, call.target, {},
                                std::bind_front(&StatusRelay::finish, this, number));
  if (!sent) {
    return responder.answer(response_of(unavailable(
        "unreachable", "This node is not connected to " + inputs_.names.name_of(*id) + ".")));
  }
  const Duration limit = response_timeout + (voter ? ReachProbe::time_limit : Duration{0});
  net::Timer timer = inputs_.context.loop.timer_at(
      net::Loop::now() + limit, [this, number] { finish(number, std::nullopt); });
  pending_.emplace(number, Pending{std::move(responder), *sent, std::move(timer)});
}

void StatusRelay::finish(std::uint64_t number, std::optional<wire::Reply> reply) {
  auto entry = pending_.extract(number);
  peers_.cancel_call(entry.mapped().call);
  Result result = reply ? result_from(*std::move(reply))
                        : unavailable("unreachable", "The node did not respond.");
  if (is_not_goose(result) || is_unknown_request(result)) {
    result =
        unavailable("older_node", "The node does not support this request; query it directly.");
  }
  entry.mapped().responder.answer(response_of(std::move(result)));
}

/// The caller names a voter rather than an address, so it cannot make this node dial anything else.
void StatusRelay::probe(NodeId id, OnResult on_result) {
  const Member* const voter = inputs_.engine.config().find(id);
  if (voter == nullptr) return on_result(unknown_node(wire::to_text(id) + " is not a voter."));
  probes_.remove_if([](const ReachProbe& it) { return it.is_over(); });
  if (probes_.size() >= probes_max) {
    return on_result(unavailable("too_many", "Too many concurrent connection tests; try again."));
  }
  probes_.emplace_back(inputs_, *voter, std::move(on_result));
}

void StatusRelay::serve(const wire::Call& call, OnResult on_result) {
  if (const auto voter = voter_to_reach(call)) return probe(*voter, std::move(on_result));
  if (call.target == local_status) return on_result(within_body_limit(status_.diagnostic_status()));
  if (call.target == brief_target)
    return on_result(within_body_limit(wire::to_json(status_.brief_status())));
  if (call.target == local_history) {
    wire::History history =
        inputs_.context.history.latest(inputs_.engine.record().cluster.id, History::tenures_max);
    history.now = wall_now();
    // The client might not be permitted to see the reasons that operators gave.
    for (wire::PastTenure& it : history.tenures) it.because.reset();
    return on_result(within_body_limit(wire::to_json(history)));
  }
  finder_.list_all(
      [on_result = std::move(on_result)](const NameFinder::NamesResult& names) mutable {
        on_result(names ? within_body_limit(wire::to_json(wire::NamesPage{.names = *names}))
                        : names.error());
      });
}

}  // namespace duckduckgoose::node
