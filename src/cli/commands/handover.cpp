#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/base/terminal.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "cli/commands/change_commands.hpp"
#include "cli/commands/commands.hpp"
#include "wire/duration.hpp"
#include "wire/ids.hpp"
#include "wire/rules.hpp"

namespace duckduckgoose::cli {
namespace {

using Clock = std::chrono::steady_clock;

constexpr Duration handover_poll_interval = std::chrono::milliseconds{100};

/// Builds the response that the node would have sent had it waited for the handover to finish.
Expected<net::ClientResponse> outcome(const wire::HandoverRequest& request,
                                      const wire::NameStatus& before,
                                      const wire::GooseStatus& holder) {
  const std::string& name = before.name;
  const std::string where = address_or_id(holder);
  const std::string is_there = name.empty() ? where + " is the goose" : name + " is on " + where;
  if (before.goose && before.goose->id == holder.id) {
    return refuse(exit_code::no, "no other machine took over, so {} again", is_there);
  }
  if (name.empty() && request.to && *request.to != wire::to_text(holder.id)) {
    return refuse(exit_code::no, "the requested node did not take over; {} instead", is_there);
  }
  return net::ClientResponse{.status = 200,
                             .body = wire::to_json(wire::ChangeResponse{.detail = is_there + "."})};
}

/// The goose's view of the service `name`. Empty: it is not listed.
wire::ServiceStatus fetch_service(const TargetNode& node, const std::string& name) {
  if (name.empty()) return {};
  const auto services = fetch_services(node).value_or(std::vector<wire::ServiceStatus>{});
  const auto found = std::ranges::find(services, name, &wire::ServiceStatus::name);
  return found == services.end() ? wire::ServiceStatus{} : *found;
}

/// The status of a service that is down names no machine, but the list of services still has the
/// turn that must end.
void add_last_turn(wire::NameStatus& status, const wire::ServiceStatus& service) {
  if (status.goose) return;
  status.goose = service.holder;
  status.token = service.token;
  if (!status.goose && service.stopping)
    status.goose = {.id = service.stopping->id, .address = service.stopping->address};
}

/// Only warns and lets the move proceed, because the service's on-goose hook might bring the link
/// up.
void warn_if_link_is_down(const wire::ServiceStatus& service, const std::string& to) {
  const auto target = std::ranges::find_if(
      service.waiting, [&to](const auto& it) { return wire::to_text(it.id) == to; });
  if (target == service.waiting.end() || !target->link_down) return;
  const std::string& name = service.name;
  print_error(
      "warning: the network interface that " + name + " needs for its virtual IP is down on " +
      address_or_id(*target) + "; unless the interface comes up within " +
      wire::format_duration(names::link_settle_time) + ", " + name + " will move to another spare");
}

/// Returns the service's status before the move, after a brief wait if only a failing readiness
/// check stands in the way. `to` is the ID of the requested machine, if any. None: the service is
/// not listed.
std::optional<wire::ServiceStatus> await_readiness(const Values& values, TargetNode node,
                                                   const std::string& name,
                                                   const std::optional<std::string>& to) {
  const Clock::time_point end = Clock::now() + std::min(readiness_wait, node.timeout / 2);
  auto services = list_before_move(values, node);
  node.timeout = std::min(node.timeout, goose_query_timeout);
  const auto is_wanted = [&to](const auto& it) { return !to || wire::to_text(it.id) == *to; };
  // The goose can learn of a machine's new state just before that machine asks for the service.
  const auto might_become_spare = [&](const wire::MachineState& it) {
    return is_wanted(it) && (it.unready || it.state == names::ServiceState::waiting);
  };
  for (;;) {
    const auto service = std::ranges::find(services, name, &wire::ServiceStatus::name);
    if (service == services.end()) return std::nullopt;
    if (std::ranges::any_of(service->waiting, is_wanted) ||
        std::ranges::none_of(service->machines, might_become_spare) || Clock::now() >= end)
      return *service;
    std::this_thread::sleep_for(handover_poll_interval);
    if (auto latest = fetch_services(node)) services = *std::move(latest);
  }
}

/// Sends the request. If it is accepted but not yet complete, polls until the token increases.
Expected<net::ClientResponse> request_and_wait(const Values& values, TargetNode node,
                                               wire::NameStatus before,
                                               const wire::HandoverRequest& request) {
  Clock::time_point end = Clock::now() + node.timeout;
  const std::string& name = before.name;
  auto response =
      send_request(node, "POST", with_node_check(node, wire::service_path(name, "/handover")),
                   wire::to_json(request));
  if (!response || response->status != http_accepted) return response;
  node.timeout = std::min(node.timeout, goose_query_timeout);
  wire::ServiceStatus service = fetch_service(node, name);
  add_last_turn(before, service);
  const Duration delay = extra_wait_time(values, {&service, 1});
  end += delay;
  const bool is_silent = values.has_flag(Opt::quiet) || values.has_flag(Opt::json);
  if (service.delay_ms && !is_silent)
    print_line(name + " is still stopping; waiting up to " + time_until(end));
  bool can_extend = !values.has_flag(Opt::timeout);
  for (; Clock::now() < end; std::this_thread::sleep_for(handover_poll_interval)) {
    service = fetch_service(node, name);
    // Unlike the status, the list also shows a turn whose program has died immediately.
    if (service.holder && service.free_in_ms && service.token > before.token)
      return outcome(request, before, *service.holder);
    if (service.delay_ms) {
      const auto can = check_not_blocked(values, {&service, 1});
      if (!can) return std::unexpected(can.error());
    }
    // A holder that overruns its stop time is killed, and its lease and delay begin only then.
    if (can_extend && service.free_in_ms &&
        Clock::now() + capped_duration(*service.free_in_ms) + takeover_margin > end) {
      can_extend = false;
      end += names::grant_length(capped_duration(before.promise_ms.value_or(0))) + delay;
      if (!is_silent) print_line(name + " did not stop in time; waiting up to " + time_until(end));
    }
    const auto now = fetch_status(node, name);
    const bool is_over = now && now->status.goose && now->status.token > before.token;
    if (is_over) return outcome(request, before, *now->status.goose);
  }
  return response;
}

}  // namespace

Expected<int> hand_over(const Values& values, const TargetNode& node,
                        const wire::NameStatus& before, const wire::HandoverRequest& request,
                        const HandoverEvaluator& judge) {
  auto done = judge(request_and_wait(values, node, before, request));
  if (!done || !before.goose) return done;
  const auto undone = check_on_duck_hook(values, address_or_id(*before.goose), before.name);
  return undone ? done : std::unexpected(undone.error());
}

Duration extra_wait_time(const Values& values, std::span<const wire::ServiceStatus> services) {
  Duration longest{0};
  if (values.has_flag(Opt::timeout)) return longest;
  for (const auto& it : services)
    longest = std::max<Duration>(longest, capped_duration(it.delay_ms.value_or(0)));
  return std::min(longest, names::delay_max);
}

std::string time_until(Clock::time_point end) {
  return wire::format_duration(std::chrono::ceil<std::chrono::seconds>(end - Clock::now()));
}

Expected<void> check_on_duck_hook(const Values& values, const std::string& address,
                                  const std::string& name) {
  const auto there = fetch_status_at(values, address, goose_query_timeout, name);
  if (!there || !there->status.on_duck_failure) return {};
  return refuse(exit_code::no,
                "the on-duck hook {0}failed on {1} ({2}), but another machine took over anyway; "
                "check {1} immediately, because resources might now be active on both machines",
                name.empty() ? "" : "for " + name + " ", address, *there->status.on_duck_failure);
}

Expected<void> check_not_blocked(const Values& values,
                                 std::span<const wire::ServiceStatus> services) {
  for (const wire::ServiceStatus& it : services) {
    if (!it.stopping || it.free_in_ms) continue;
    const std::string address = address_or_id(*it.stopping);
    const auto there = fetch_status_at(values, address, goose_query_timeout, it.name);
    if (!there || !there->status.on_duck_failure) continue;
    return refuse(exit_code::no,
                  "{0} did not stop cleanly on {1} ({2}), so no other machine can take it over; "
                  "run `duckduckgoose status --name {0}` to see how to fix this",
                  it.name, address, *there->status.on_duck_failure);
  }
  return {};
}

Expected<int> run_handover(const ParsedCommand& call) {
  if (call.values.find(Opt::elector)) return run_store_handover(call);
  const auto name = call.values.name();
  if (!name) return std::unexpected(name.error());
  auto to = call.values.find(Opt::to);
  if (to && to->text.empty()) {
    return refuse(exit_code::usage, "--to requires a NODE; without --to, the goose chooses one");
  }
  if (const std::string& word = call.arguments.front(); !word.empty()) {
    if (to) return refuse(exit_code::usage, "specify either NODE or --to, not both");
    to = config::SettingValue{.text = word, .source = "NODE"};
  }
  wire::HandoverRequest request;
  if (const auto because = call.values.find(Opt::because)) request.because = because->text;
  if (const auto flaw = wire::validate(request)) return refuse(exit_code::usage, "--{}", *flaw);
  const auto node = target_node(call.values, call.command.timeout);
  if (!node) return std::unexpected(node.error());
  const Clock::time_point end = Clock::now() + node->timeout;
  if (to) {
    const auto id = find_node(call.values, *node, to->text);
    if (!id) return std::unexpected(id.error());
    request.to = wire::to_text(*id);
  }
  const auto by_operator = with_operator_cert(call.values, *node);
  if (!by_operator) return std::unexpected(by_operator.error());
  auto before = fetch_status(*by_operator, name->value_or(""));
  const auto show = [&](const Expected<net::ClientResponse>& response) {
    return print_change_result(call, *by_operator, response);
  };
  if (!before) return show(std::unexpected(before.error()));
  const auto service =
      *name ? await_readiness(call.values, *by_operator, **name, request.to) : std::nullopt;
  if (service && request.to) warn_if_link_is_down(*service, *request.to);
  if (service) warn_if_unverified(call.values, *service);
  if (service && service->holder) add_last_turn(before->status, *service);
  TargetNode asked = *by_operator;
  if (*name && call.values.has_flag(Opt::timeout)) {
    const auto left = std::chrono::duration_cast<Duration>(end - Clock::now());
    asked.timeout = std::max(left, node->timeout / 4);
  }
  auto done = hand_over(call.values, asked, before->status, request, show);
  if (!done || !service || !service->holder) return done;
  using enum names::ServiceState;
  if (service->state != running && service->state != starting) return done;
  const auto verified =
      verify_moves(call.values, *by_operator, service->holder->id, {&*service, 1}, end);
  return verified ? done : std::unexpected(verified.error());
}

}  // namespace duckduckgoose::cli
