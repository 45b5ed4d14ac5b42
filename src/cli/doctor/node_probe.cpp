#include "cli/doctor/answers.hpp"

#include <algorithm>
#include <chrono>
#include <expected>
#include <utility>
#include <vector>

#include "cli/client/client.hpp"
#include "cli/client/name_status.hpp"
#include "net/exchange.hpp"
#include "net/loop.hpp"
#include "wire/address.hpp"
#include "wire/error.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {
namespace {

using std::chrono::milliseconds;
using SteadyClock = std::chrono::steady_clock;

using Kind = net::DialError::Kind;

NoAnswer silence_of(const net::DialError& error) {
  if (error.has_other_secret) return NoAnswer::other_secret;
  switch (error.kind) {
    case Kind::refused:
      return NoAnswer::refused;
    case Kind::not_resolved:
    case Kind::name_unanswered:
      return NoAnswer::unresolved;
    case Kind::unreachable:
    case Kind::no_answer:
      return NoAnswer::silent;
    case Kind::timeout:
    case Kind::cut_off:
      return NoAnswer::stuck;
    case Kind::bad_address:
    case Kind::not_a_peer:
      return NoAnswer::bad_response;
  }
  std::unreachable();
}

struct Failure {
  NoAnswer silence;
  std::string why;
};

Failure failure_of(const net::DialError& error) {
  // The timeout is the same for all nodes, so leave its length out of the message.
  if (error.kind == Kind::timeout) {
    return {NoAnswer::stuck, "accepts connections but is not responding"};
  }
  return {silence_of(error), error.kind == Kind::no_answer ? "is not responding" : error.clause};
}

/// Sends several requests to one node under a shared deadline.
class NodeProbe {
 public:
  /// `asked` is the node itself, or its relay if it has one.
  NodeProbe(TargetNode asked, const NodeAnswer& node)
      : asked_{std::move(asked)},
        prefix_{node.relay ? "/peers/" + wire::to_text(node.id) : ""},
        end_{SteadyClock::now() + asked_.timeout} {}

  [[nodiscard]] std::expected<std::string, Failure> get(const std::string& target) const {
    const auto left =
        std::max(std::chrono::duration_cast<Duration>(end_ - SteadyClock::now()), Duration{2});
    const std::string whole = only_for(asked_, prefix_ + target);
    auto answer = net::exchange({.address = asked_.address,
                                 .target = whole,
                                 .credentials = asked_.credentials ? &*asked_.credentials : nullptr,
                                 .connect_limit = left - left / 10},
                                left);
    if (answer && answer->status == 200) return std::move(answer->body);
    if (!prefix_.empty()) return std::unexpected(Failure{NoAnswer::silent, "is not responding"});
    if (!answer) return std::unexpected(failure_of(answer.error()));
    return std::unexpected(Failure{NoAnswer::bad_response,
                                   "rejected the request: " + error_in(asked_, *answer).message});
  }

 private:
  TargetNode asked_;
  std::string prefix_;  ///< Makes a relay forward the request. Empty: there is no relay.
  SteadyClock::time_point end_;
};

void ask_for_status(const NodeProbe& probe, NodeAnswer& node) {
  node.silence.reset();
  node.status.reset();
  const auto fail = [&node](Failure failure) {
    node.silence = failure.silence;
    node.error = std::move(failure.why);
  };
  auto body = probe.get("/status?figures");
  if (!body) return fail(std::move(body.error()));
  auto status = wire::parse_status(*body);
  if (!status) {
    return fail({NoAnswer::bad_response, "sent a response that this version does not understand: " +
                                             status.error().reason});
  }
  // The address ends up in commands that the user runs.
  if (!wire::parse_address(status->address)) {
    return fail(
        {NoAnswer::bad_response, "reports an invalid address: " + wire::quoted(status->address)});
  }
  node.id = status->id;  // a host that has lost its data responds with a new ID
  node.figures = status->figures.value_or(wire::Figures{});
  node.status = *std::move(status);
  node.body = *std::move(body);
}

void ask_for_history(const NodeProbe& probe, NodeAnswer& node) {
  const milliseconds before{net::Loop::unix_ms()};
  const auto body = probe.get("/history");
  const milliseconds after{net::Loop::unix_ms()};
  if (!body) return;
  auto history = wire::parse_history(*body);
  if (!history) return;
  // The node could have read its clock at any point during the request, so ignore slow responses.
  constexpr milliseconds trip_max{1000};
  if (history->now && after - before <= trip_max) {
    node.clock_ahead = history->now->time_since_epoch() - (before + after) / 2;
  }
  node.history = by_clock_of_reader(*std::move(history), wire::WallTime{after});
}

std::string first_hop_of(const NodeAnswer& node) {
  return node.relay ? node.relay->dial_address : dial_address_of(node);
}

/// A node that sent its status counts as alive, even if it does not send its history.
void probe_node(const Values& values, Duration limit, Depth depth, NodeAnswer& node) {
  auto asked = target_at(values, first_hop_of(node), limit);
  if (!asked) {
    node.silence = NoAnswer::bad_response;
    node.error = "cannot be queried: " + asked.error().message;
    return;
  }
  const NodeProbe probe{*std::move(asked), node};
  ask_for_status(probe, node);
  if (!node.status || depth == Depth::status) return;
  ask_for_history(probe, node);
}

}  // namespace

void probe_all(const Values& values, Duration limit, Depth depth, std::vector<NodeAnswer>& nodes) {
  std::vector<std::string> addresses;
  addresses.reserve(nodes.size());
  for (const NodeAnswer& it : nodes) addresses.push_back(first_hop_of(it));
  ask_in_parallel(addresses, [&](std::size_t i) {
    const bool is_lost = depth == Depth::status && nodes[i].silence;
    if (!is_lost) probe_node(values, limit, depth, nodes[i]);
  });
}

void probe_through_relays(const Values& values, Duration limit, Answers& answers) {
  std::vector<NodeAnswer> relayed;
  for (const NodeAnswer& it : answers.nodes) {
    if (auto entry = through_relay(it, answers)) relayed.push_back(*std::move(entry));
  }
  probe_all(values, limit, Depth::all, relayed);
  for (NodeAnswer& it : relayed) {
    const auto direct = std::ranges::find(answers.nodes, it.address, &NodeAnswer::address);
    if (it.status) *direct = std::move(it);
  }
}

std::vector<wire::ServiceStatus> probe_names(const Values& values, Duration limit,
                                             const NodeAnswer& node) {
  auto asked = target_at(values, first_hop_of(node), limit);
  if (!asked) return {};
  if (!node.relay) return ask_names(*asked).value_or(std::vector<wire::ServiceStatus>{});
  const auto body = NodeProbe{*std::move(asked), node}.get("/names");
  auto page = wire::parse_names(body.value_or(""));
  return page ? std::move(page->names) : std::vector<wire::ServiceStatus>{};
}

}  // namespace duckduckgoose::cli
