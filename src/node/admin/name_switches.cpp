#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "node/admin/name_requests.hpp"
#include "wire/runner_status.hpp"

/// Disabling and enabling a service (docs/protocol.md, rule N13).
namespace duckduckgoose::node {

namespace {

/// The name in the request's path. Empty: the path is a bare /disable or /enable.
std::string name_in_path(const AdminRequest& request) {
  const auto path = wire::parse_name_path(net::path_of(request.target));
  return path ? std::string{path->name} : std::string{};
}

Result name_is_missing() {
  return bad_request("The path must name a service, as in /names/mail/disable.");
}

/// Adds `entry` to the list. A service that is already disabled keeps its timestamp and its longest
/// delay, and also its reason unless a new one is given.
SetDisabled with_disabled(const Configuration& config, DisabledName entry) {
  std::vector<DisabledName> names = config.disabled;
  entry.after = config.stamp;
  const auto at = std::ranges::lower_bound(names, entry.name, {}, &DisabledName::name);
  if (at == names.end() || at->name != entry.name) {
    names.insert(at, std::move(entry));
  } else {
    at->after = entry.after;
    at->delay = std::max(at->delay, entry.delay);
    if (!entry.because.empty()) at->because = entry.because;
  }
  return {std::move(names)};
}

/// Removes `name` from the list, unless it was disabled after the configuration `seen`.
SetDisabled with_enabled(const Configuration& config, const std::string& name, ConfigVersion seen) {
  SetDisabled edit{config.disabled};
  std::erase_if(edit.names, [&](const DisabledName& it) {
    // Older versions of `recover` did not reset `after`, so it might be a stamp from the previous
    // cluster.
    const bool predates_recovery = it.after >= config.stamp;
    return it.name == name && (it.after < seen || predates_recovery);
  });
  return edit;
}

Result no_runner_for(std::string_view action, const std::string& name) {
  Result result = unknown_name(name);
  std::get<wire::Problem>(result.content).detail = fmt::format(
      "Cannot {} {}: no reachable machine has a runner for this service. Check the name with "
      "`duckduckgoose status`.",
      action, name);
  return result;
}

Result too_many_disabled() {
  return conflict("too_many_disabled",
                  fmt::format("At most {} services can be disabled at a time. Enable one first.",
                              Configuration::disabled_max));
}

}  // namespace

void NameRequests::disable(const AdminRequest& request, OnResult on_result) {
  run_once_names_known(std::bind_front(&NameRequests::begin_disable, this, request),
                       std::move(on_result));
}

void NameRequests::enable(const AdminRequest& request, OnResult on_result) {
  run_once_names_known(std::bind_front(&NameRequests::begin_enable, this, request),
                       std::move(on_result));
}

/// The longest takeover delay that any machine has reported for `name`, including cordoned ones,
/// which the allocator does not hear from. If none has reported one, assumes the maximum, which an
/// unreachable machine might be using. None: this goose does not know the service.
std::optional<Duration> NameRequests::known_delay(const std::string& name) const {
  std::optional<Duration> longest;
  if (const auto* const known = node_.engine.config().find_disabled(name)) longest = known->delay;
  if (const auto view = view_of(name)) longest = std::max(longest, std::optional{view->delay});
  const auto& services = granter_.services();
  const auto service = services.find(name);
  if (service == services.end()) return longest;
  for (const auto& [id, runner] : service->second) {
    longest = std::max(longest, wire::takeover_delay_of(runner.status));
  }
  return std::min(longest.value_or(names::delay_max), names::delay_max);
}

std::optional<names::NameAllocator::View> NameRequests::view_of(const std::string& name) const {
  auto views = granter_.view(net::Loop::now());
  if (!views) return std::nullopt;
  const auto view = std::ranges::find(*views, name, &names::NameAllocator::View::name);
  return view == views->end() ? std::nullopt : std::optional{std::move(*view)};
}

/// A voter that has been down since before this node started might also run a version that is too
/// old. That is still safe, because such a voter never receives the list of disabled services and
/// so cannot win an election.
std::optional<Result> NameRequests::disable_refusal(const std::string& name) const {
  const Configuration& config = node_.engine.config();
  if (config.find_disabled(name) != nullptr) return std::nullopt;
  std::set<NodeId> affected;
  for (const Member& voter : config.members) affected.insert(voter.id);
  // An observer on an older version would miss changes to the voters, and would lose its services
  // once a node that it does not know became the goose.
  for (const auto& [service, runners] : granter_.services()) {
    for (const auto& [id, runner] : runners) affected.insert(id);
  }
  std::vector<NodeId> too_old;
  for (const NodeId id : affected) {
    const membership::Profile* const profile = node_.engine.profile_of(id);
    const bool is_known = profile != nullptr && profile->protocol != 0;
    if (is_known && profile->protocol < wire::disable_min_version) too_old.push_back(id);
  }
  if (too_old.empty()) return std::nullopt;
  return conflict(
      "older_node",
      fmt::format("Cannot disable {} while some nodes run an older version. Upgrade {} first.",
                  name, node_.names.names_of(too_old)));
}

void NameRequests::begin_disable(const AdminRequest& request, OnResult on_result) {
  const std::string name = name_in_path(request);
  if (name.empty()) return on_result(name_is_missing());
  const auto wanted = wire::parse_request<wire::DisableRequest>(request.body);
  if (!wanted) return on_result(invalid_request(wanted.error().reason));
  if (!node_.engine.leads(net::Loop::now())) return on_result(not_goose());
  if (granter_.is_job(name)) return on_result(not_a_service(name));
  const auto delay = known_delay(name);
  if (!delay) return on_result(no_runner_for("disable", name));
  if (wanted->config && granter_.disables().was_enabled_after(name, *wanted->config)) {
    return on_result(
        conflict("stale_disable",
                 name + " remains enabled because someone enabled it while this request "
                        "was in progress. Try again if you still want to disable the service."));
  }
  if (auto refusal = disable_refusal(name)) return on_result(*std::move(refusal));
  const DisabledName entry{name, net::Loop::unix_ms(), wanted->because.value_or(""), *delay};
  const Instant until = net::Loop::now() + 4 * change_timeout / 5;
  node_.edit([this, entry] { return with_disabled(node_.engine.config(), entry); },
             [this, name, until, on_result = std::move(on_result)](const Answer& answer) mutable {
               if (answer.outcome == Outcome::out_of_range) return on_result(too_many_disabled());
               if (answer.outcome != Outcome::in_force)
                 return on_result(node_.edit_refusal(answer, "Cannot disable " + name + ": "));
               await_stop(name, until, std::move(on_result));
             });
}

void NameRequests::await_stop(const std::string& name, Instant until, OnResult on_result) {
  const Instant now = net::Loop::now();
  if (granter_.has_stopped(name, now))
    return on_result(applied(name + " is disabled and has stopped."));
  if (const auto id = granter_.find_failed_stop(name)) {
    return on_result(accepted(name + " is disabled, but did not stop cleanly on " +
                              node_.names.name_of(*id) + " and might still be running there."));
  }
  // The next goose must not repeat the request, because it could undo a later `enable`.
  if (now >= until || !node_.engine.leads(now))
    return on_result(accepted(name + " is disabled, but might not have stopped yet."));
  if (node_.engine.config().find_disabled(name) == nullptr)
    return on_result(
        conflict("enabled", name + " was re-enabled by another request before it had stopped."));
  node_.pending.run_at(now + retry_interval, [=, this, on_result = std::move(on_result)]() mutable {
    await_stop(name, until, std::move(on_result));
  });
}

/// Describes where a service that has just been enabled will start. `last` is where it was running.
std::string NameRequests::placement_text(const std::string& name,
                                         std::optional<NodeId> last) const {
  const auto view = view_of(name);
  if (!view && !granter_.services().contains(name)) {
    return "No reachable machine has a runner for it.";
  }
  if (!last) return "The goose does not know where it was running, so it can start on any spare.";
  const auto is_in = [last](const auto& nodes) { return std::ranges::binary_search(nodes, *last); };
  const bool returns = view && (view->holder ? view->holder == last
                                             : is_in(view->waiting) && !is_in(view->last_resorts) &&
                                                   !is_in(view->links_down));
  const std::string machine = node_.names.name_of(*last);
  if (returns) return "It will start on " + machine + ", where it was running.";
  return "It was running on " + machine +
         ", which is not a ready spare, so it can start on another machine.";
}

void NameRequests::begin_enable(const AdminRequest& request, OnResult on_result) {
  const std::string name = name_in_path(request);
  if (name.empty()) return on_result(name_is_missing());
  if (!node_.engine.leads(net::Loop::now())) return on_result(not_goose());
  const auto wanted = wire::parse_request<wire::EnableRequest>(request.body);
  if (!wanted) return on_result(invalid_request(wanted.error().reason));
  if (granter_.is_job(name)) return on_result(not_a_service(name));
  if (!known_delay(name)) return on_result(no_runner_for("enable", name));
  const ConfigVersion seen = wanted->config.value_or(node_.engine.config().stamp);
  const bool was_disabled = node_.engine.config().find_disabled(name) != nullptr;
  const std::optional<NodeId> last = granter_.last_holder_of(name);
  node_.edit(
      [=, this]() -> Edit {
        // A `disable` might still be in flight. Only a new stamp can mark it as stale.
        if (!was_disabled) return RenewVersion{};
        return with_enabled(node_.engine.config(), name, seen);
      },
      [=, this, on_result = std::move(on_result)](const Answer& answer) mutable {
        if (answer.outcome != Outcome::in_force)
          return on_result(node_.edit_refusal(answer, "Cannot enable " + name + ": "));
        if (node_.engine.config().find_disabled(name) == nullptr) {
          granter_.disables().record_enabled(name, node_.engine.config().stamp);
          const std::string place = was_disabled ? " " + placement_text(name, last) : "";
          return on_result(applied(name + " is enabled." + place));
        }
        on_result(conflict(
            "stale_enable",
            name +
                " remains disabled because someone might have disabled it again while this request "
                "was in progress. Check the status, and try again if you still want to enable the "
                "service."));
      });
}

}  // namespace duckduckgoose::node
