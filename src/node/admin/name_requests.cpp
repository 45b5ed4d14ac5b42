#include "node/admin/name_requests.hpp"

#include <algorithm>
#include <map>

#include "supervise/supervisor/stand_aside.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::node {

namespace {

using Views = std::vector<names::NameAllocator::View>;

/// A Reply must have room for a page and for one more name.
constexpr std::size_t page_bytes_max = wire::body_bytes_max / 2;

const names::NameAllocator::View* find_view(const Views& views, std::string_view name) {
  const auto found = std::ranges::find(views, name, &names::NameAllocator::View::name);
  return found == views.end() ? nullptr : &*found;
}

/// Explains why a machine with a runner for the service is not a spare. The text has a leading
/// space. If `only` is set, other machines are ignored. Empty: there is no such machine.
std::string why_no_spare(const StatusInputs& inputs, const names::NameAllocator::View& view,
                         std::optional<NodeId> only) {
  const Instant now = net::Loop::now();
  const wire::ServiceStatus name = service_status(inputs, view, now);
  const auto is_aside = [only](const wire::MachineState& it) {
    return only.value_or(it.id) == it.id && it.state == names::ServiceState::aside;
  };
  auto machine = std::ranges::find_if(name.machines,
                                      [&](const auto& it) { return is_aside(it) && it.unready; });
  if (machine == name.machines.end()) machine = std::ranges::find_if(name.machines, is_aside);
  if (machine == name.machines.end()) return {};
  std::string text = " The runner on " + machine->address.value_or("one machine") +
                     " reports: " + machine->why.value_or("it is not ready") + ".";
  if (!std::ranges::binary_search(view.last_resorts, machine->id)) return text;
  // The backoff began no later than the runner entered the state `aside`, so this is an upper
  // bound.
  const Instant since = inputs.granter.services().at(name.name).at(machine->id).since;
  const Duration left = std::max<Duration>(since + supervise::StandAside::stand_aside_time - now,
                                           std::chrono::seconds{1});
  return text + " That machine will become a spare again within " +
         wire::format_duration(std::chrono::ceil<std::chrono::seconds>(left)) +
         ", or immediately if you restart its runner (`systemctl restart duckduckgoose@" +
         name.name + "`).";
}

}  // namespace

void NameRequests::list(const AdminRequest& request, OnResult on_result) {
  const std::string after{net::query_value(request.target, "after").value_or("")};
  run_once_names_known([this, after](OnResult then) { then(page_after(after)); },
                       std::move(on_result));
}

void NameRequests::move(const AdminRequest& request, OnResult on_result) {
  run_once_names_known(std::bind_front(&NameRequests::begin_move, this, request),
                       std::move(on_result));
}

/// Nodes report their names to a new goose as soon as they hear from it. Until then the goose would
/// report that there are no names, so it waits for about two heartbeats.
void NameRequests::run_once_names_known(std::function<void(OnResult)> action, OnResult on_result) {
  if (deferred_.size() >= deferred_max) {
    return on_result(
        unavailable("too_many", "Too many concurrent requests about services; try again."));
  }
  const Leader* const leader = node_.engine.raft().leader();
  const Instant known = leader->since + node_.engine.config().promise / 5;
  if (known <= net::Loop::now()) return action(std::move(on_result));
  deferred_.emplace_back(std::move(action), std::move(on_result));
  if (deferred_timer_.was_set()) return;
  deferred_timer_ = node_.context.loop.timer_at(known, [this] {
    deferred_timer_.cancel();
    for (auto& [then, answer] : std::exchange(deferred_, {})) then(std::move(answer));
  });
}

Result NameRequests::page_after(std::string_view name) const {
  const Instant now = net::Loop::now();
  const auto views = granter_.view(now);
  if (!views) return not_goose();
  std::map<std::string, const names::NameAllocator::View*> all;  // null: no machine wants it
  for (const auto& [it, runners] : granter_.services()) all[it] = nullptr;
  for (const DisabledName& it : node_.engine.config().disabled) all[it.name] = nullptr;
  for (const names::NameAllocator::View& view : *views) all[view.name] = &view;
  wire::NamesPage page;
  std::size_t bytes = 0;
  for (const auto& [it, view] : all) {
    if (it <= name) continue;
    if (bytes > page_bytes_max) {
      page.next = page.names.back().name;
      break;
    }
    auto shown =
        view != nullptr ? service_status(inputs_, *view, now) : unclaimed_service(inputs_, it, now);
    if (!shown) continue;
    page.names.push_back(*std::move(shown));
    bytes += wire::to_json(wire::NamesPage{.names = {page.names.back()}}).size();
  }
  return {200, wire::to_json(page)};
}

void NameRequests::begin_move(const AdminRequest& request, OnResult on_result) {
  const std::string name{wire::parse_name_path(net::path_of(request.target))->name};
  const auto wanted = wire::parse_request<wire::HandoverRequest>(request.body);
  if (!wanted) return on_result(invalid_request(wanted.error().reason));
  const auto views = granter_.view(net::Loop::now());
  if (!views) return on_result(not_goose());
  if (granter_.is_job(name)) return on_result(not_a_service(name));
  if (node_.engine.config().find_disabled(name) != nullptr) {
    return on_result(conflict(
        "disabled", name + " is disabled. Run `duckduckgoose enable " + name + "` to start it."));
  }
  const auto* const view = find_view(*views, name);
  if (view == nullptr) return on_result(unknown_name(name));
  if (!view->holder) {
    const std::string why =
        wire::describe_trouble(service_status(inputs_, *view, net::Loop::now()));
    const std::string more = view->delay > Duration{0} && !why.empty() ? ": " + why : "";
    return on_result(
        conflict("change_in_flight", name +
                                         " cannot be moved because it is not currently active on "
                                         "any machine. It will be assigned to a spare" +
                                         more + "."));
  }
  std::optional<NodeId> to;
  if (wanted->to) {
    const auto found = node_.find_node(*wanted->to);
    if (!found) return on_result(found.error());
    to = *found;
  }
  const std::string from = node_.names.name_of(*view->holder);
  if (to == view->holder)
    return on_result(applied(name + " is on " + from + ", so there is nothing to move."));
  using MoveResult = names::NameAllocator::MoveResult;
  const auto moved = granter_.move(name, to);
  if (!moved) return on_result(not_goose());
  const std::string unready = why_no_spare(inputs_, *view, to);
  switch (*moved) {
    case MoveResult::started:
      break;
    case MoveResult::not_held:
      return on_result(
          conflict("change_in_flight", name + " is not currently active on any machine."));
    case MoveResult::none_waiting:
      return on_result(
          conflict("no_successor", "There is no spare to take over " + name + "." + unready));
    case MoveResult::blocked:
      return on_result(conflict(
          "no_successor",
          name + " cannot move yet because a machine has not confirmed that the service has "
                 "stopped there. To see which machine, run `duckduckgoose status --all`."));
    case MoveResult::links_down:
      return on_result(
          conflict("no_successor",
                   name + " stays on " + from +
                       " because the network interface for its virtual IP is down on every spare. "
                       "Bring the interface up, or use --to MACHINE to move the service anyway."));
    case MoveResult::successor_not_waiting:
      return on_result(conflict("no_successor", node_.names.name_of(*to) + " is not a spare for " +
                                                    name + "." + unready));
  }
  node_.context.history.names().record_move(name, wanted->because);
  node_.context.log.info("name_moves", "moving " + name + " off " + from +
                                           " at an operator's request" +
                                           (wanted->because ? ": " + *wanted->because : ""));
  await_move({.name = name, .from = *view->holder, .token = view->token},
             net::Loop::now() + change_timeout, std::move(on_result));
}

/// Responds as soon as another machine holds the name. The command must exit first.
void NameRequests::await_move(const MovingName& moving, Instant until, OnResult on_result) {
  const Instant now = net::Loop::now();
  const auto views = granter_.view(now);
  if (!node_.engine.leads(now) || !views) return on_result(goose_was_lost());
  const auto* const view = find_view(*views, moving.name);
  if (view != nullptr && view->holder && view->token != moving.token) {
    const std::string here = node_.names.name_of(*view->holder);
    if (view->holder != moving.from)
      return on_result(applied(moving.name + " is on " + here + "."));
    return on_result(conflict("no_successor", "No other machine took over " + moving.name +
                                                  ", so it is on " + here + " again."));
  }
  if (now >= until) {
    const bool is_slow = view != nullptr && view->stop > Duration{0};
    const std::string time =
        is_slow ? ", which can take up to " + wire::format_duration(view->stop) : "";
    return on_result(accepted(moving.name + " will move off " + node_.names.name_of(moving.from) +
                              " as soon as it has stopped there" + time + "."));
  }
  node_.pending.run_at(now + retry_interval, [=, this, on_result = std::move(on_result)]() mutable {
    await_move(moving, until, std::move(on_result));
  });
}

}  // namespace duckduckgoose::node
