#include "node/http/reach_probe.hpp"

#include <algorithm>
#include <utility>

#include "node/peers/temporary_link.hpp"

namespace duckduckgoose::node {

ReachProbe::ReachProbe(const StatusInputs& inputs, const Member& voter, OnResult on_result)
    : voter_{voter.id}, on_result_{std::move(on_result)} {
  dial(inputs.context, voter.address);
  const std::string endpoint = inputs.names.endpoint_of(voter.id);
  if (!endpoint.empty() && endpoint != voter.address) dial(inputs.context, endpoint);
  timer_ = inputs.context.loop.timer_at(net::Loop::now() + time_limit, [this] {
    attempts_.clear();
    finish(unavailable("unreachable", "The voter accepted the connection but did not respond."));
  });
}

void ReachProbe::dial(const Context& context, const std::string& address) {
  net::DialOptions options = context.keyring.dial_options();
  options.lookup_timeout = options.connect_timeout = step_timeout;
  options.retry_interval = step_timeout / 5;  // a few lost packets must not look like a firewall
  Attempt& attempt = attempts_.emplace_back();
  const auto on_hello = [this, &attempt](const wire::Hello& theirs) {
    // A private address can lead to another node, if two networks use the same range.
    if (theirs.incarnation.id != voter_) return fail(attempt, "a different node responded");
    finish({200, wire::to_json(wire::Reach{.reached = true})});
  };
  const auto on_done = [this, &attempt, on_hello](std::expected<net::Link, net::DialError> done) {
    if (!done) return fail(attempt, short_id(done.error()));
    attempt.link = std::move(*done);
    read_hello_only(attempt.link, "the connection was only a test", on_hello);
  };
  attempt.dial = net::DialAttempt{context.loop, address, std::move(options), on_done};
}

void ReachProbe::fail(Attempt& attempt, std::string why) {
  attempt.failure = std::move(why);
  if (std::ranges::any_of(attempts_, [](const Attempt& it) { return it.failure.empty(); })) return;
  // The last attempt needs no name server, so it does not blame DNS for a voter behind NAT.
  finish({200, wire::to_json(wire::Reach{.why = attempts_.back().failure})});
}

void ReachProbe::finish(Result result) {
  if (auto on_result = std::exchange(on_result_, nullptr)) on_result(std::move(result));
}

}  // namespace duckduckgoose::node
