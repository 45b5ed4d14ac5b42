#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <thread>

#include "cli/base/terminal.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "cli/commands/change_commands.hpp"
#include "cli/commands/commands.hpp"
#include "config/service_file.hpp"
#include "os/process/process_tree.hpp"
#include "os/workload.hpp"
#include "wire/rules.hpp"

namespace duckduckgoose::cli {
namespace {

using Clock = std::chrono::steady_clock;

constexpr Duration stop_poll_interval = std::chrono::milliseconds{100};

/// The service to disable or enable, and the node that receives the request.
struct Switch {
  std::string name;
  TargetNode target;
  /// The node's configuration version before the request. If this process gives up and a frozen
  /// node reads the request later, the version tells the node that the request is stale.
  std::optional<ConfigVersion> config;
};

Expected<Switch> switch_in(const ParsedCommand& call) {
  const std::string& name = call.arguments.front();
  if (auto valid = config::check_name(name, config::UppercasePolicy::allowed); !valid)
    return std::unexpected(valid.error());
  const bool names_node = call.values.has_flag(Opt::node);
  if (const auto store = config::read_trusted_store(name);
      !names_node && store && !store->location.empty()) {
    return refuse(exit_code::no,
                  "cannot {} {}: it uses an external store (DUCK_ELECTOR); stop or start its "
                  "runner on each machine instead",
                  call.command.name, name);
  }
  const auto node = target_node(call.values, call.command.timeout);
  if (!node) return std::unexpected(node.error());
  auto target = with_operator_cert(call.values, *node);
  if (!target) return std::unexpected(target.error());
  const auto before = fetch_status(*target);
  if (!before) return std::unexpected(before.error());
  return Switch{name, *std::move(target), before->status.config};
}

Expected<net::ClientResponse> post(const Switch& it, std::string_view path, std::string_view body) {
  return send_request(it.target, "POST",
                      with_node_check(it.target, wire::service_path(it.name, path)), body);
}

/// The goose's view of the service. None: there is no goose, or it does not list the service.
std::optional<wire::ServiceStatus> look_up(Switch it) {
  it.target.timeout = std::min(it.target.timeout, goose_query_timeout);
  const auto services = fetch_services(it.target).value_or(std::vector<wire::ServiceStatus>{});
  const auto found = std::ranges::find(services, it.name, &wire::ServiceStatus::name);
  return found == services.end() ? std::nullopt : std::optional{*found};
}

/// Adds the machines on which a stop might have failed.
void add_suspects(const std::optional<wire::ServiceStatus>& service,
                  std::set<std::string>& machines) {
  if (!service) return;
  if (service->holder && !service->free_in_ms) machines.insert(address_or_id(*service->holder));
  if (service->stopping && !service->free_in_ms) machines.insert(address_or_id(*service->stopping));
  for (const wire::MachineState& it : service->machines) {
    if (it.state == names::ServiceState::aside) machines.insert(address_or_id(it));
  }
}

Expected<void> check_stops(const Values& values, const std::string& name,
                           const std::set<std::string>& machines) {
  for (const std::string& address : machines) {
    const auto there = fetch_status_at(values, address, goose_query_timeout, name);
    if (!there || !there->status.on_duck_failure) continue;
    return refuse(exit_code::no,
                  "{0} is disabled, but did not stop cleanly on {1} ({2}) and might still be "
                  "running there; run `duckduckgoose status --name {0}` for details",
                  name, address, *there->status.on_duck_failure);
  }
  return {};
}

/// Polls until the goose reports that the service has stopped. Repeating the request instead could
/// undo another operator's `enable`.
Expected<void> await_stop(const Values& values, const Switch& it, Clock::time_point end,
                          std::set<std::string>& suspects) {
  bool was_disabled = false;
  std::string trouble;
  Duration extra{0};
  for (; Clock::now() < end + extra; std::this_thread::sleep_for(stop_poll_interval)) {
    const auto service = look_up(it);
    if (service && !service->disabled && was_disabled) {
      return refuse(exit_code::no, "{} was enabled again before it had stopped", it.name);
    }
    if (!service || !service->disabled) continue;
    if (service->disabled->stopped) return {};
    if (service->stopping && !service->free_in_ms) {
      auto clean = check_stops(values, it.name, {address_or_id(*service->stopping)});
      if (!clean) return clean;
    }
    extra = std::max(extra, extra_wait_time(values, std::span{&*service, 1}));
    const bool is_silent = values.has_flag(Opt::quiet) || values.has_flag(Opt::json);
    if (!std::exchange(was_disabled, true) && !is_silent) {
      print_line("Waiting up to " + time_until(end + extra) + " for " + it.name + " to stop.");
    }
    add_suspects(service, suspects);
    trouble = stop_trouble_suffix(*service);
  }
  return refuse(
      exit_code::try_again,
      "timed out: {0} {1}{2}; run `duckduckgoose disable {0}` again to keep waiting", it.name,
      was_disabled ? "is disabled, but might still be running" : "might not be disabled", trouble);
}

/// Waits for a call that an HTTP application might have begun under its last hold. The extra
/// quarter allows for clock drift, as it does for a new leader (docs/internals/safety.md).
Expected<void> await_last_call(const Values& values, const Switch& it, Clock::time_point end,
                               std::uint64_t work_ms) {
  if (work_ms == 0) return {};
  const std::chrono::milliseconds work{std::min(work_ms, wire::RunnerStatus::work_ms_max)};
  const Clock::time_point finished = Clock::now() + work * 5 / 4;
  if (values.has_flag(Opt::timeout) && finished > end) {
    return refuse(exit_code::try_again,
                  "{0} is disabled, but its last call might continue for {1}, which exceeds "
                  "--timeout; run `duckduckgoose disable {0}` without that option to wait for it",
                  it.name, time_until(finished));
  }
  if (!values.has_flag(Opt::quiet) && !values.has_flag(Opt::json))
    print_line("Waiting " + time_until(finished) + " for the last call of " + it.name + " to end.");
  std::this_thread::sleep_until(finished);
  if (const auto service = look_up(it); service && !service->disabled)
    return refuse(exit_code::no, "{} was enabled again before it had stopped", it.name);
  return {};
}

/// A sentence, with a leading space, that says where the service was running. Empty: the machine is
/// unknown, because a new goose might not know where the service ran under its predecessor.
std::string where_it_ran(const std::optional<wire::ServiceStatus>& before,
                         const std::optional<wire::ServiceStatus>& after) {
  std::string machine;
  if (before && before->holder) machine = address_or_id(*before->holder);
  if (after && after->disabled && after->disabled->ran_on)
    machine = address_or_id(*after->disabled->ran_on);
  return machine.empty() ? "" : " It was running on " + machine + ".";
}

}  // namespace

Expected<int> run_disable(const ParsedCommand& call) {
  wire::DisableRequest request;
  if (const auto because = call.values.find(Opt::because)) request.because = because->text;
  if (const auto flaw = wire::validate(request)) return refuse(exit_code::usage, "--{}", *flaw);
  if (os::has_inherited(os::job_beside_variable(call.arguments.front()))) {
    return refuse(
        exit_code::no,
        "cannot disable {0} from a job with `--name {0}`: that would kill the job, so "
        "nothing would enable {0} again; see \"Stop a service for a backup\" in docs/jobs.md",
        call.arguments.front());
  }
  if (os::has_inherited(os::beside_variable(call.arguments.front()))) {
    print_error(fmt::format(
        "disabling {0} also stops the command under `only --name {0}`, which therefore cannot "
        "enable {0} again",
        call.arguments.front()));
  }
  const auto it = switch_in(call);
  if (!it) return std::unexpected(it.error());
  request.config = it->config;
  const Clock::time_point end = Clock::now() + it->target.timeout;
  std::set<std::string> suspects;
  const auto before = look_up(*it);
  add_suspects(before, suspects);
  auto response = post(*it, "/disable", wire::to_json(request));
  if (response && response->status == http_accepted) {
    const auto stopped = await_stop(call.values, *it, end, suspects);
    if (!stopped) return std::unexpected(stopped.error());
    response->status = 200;
  }
  if (response && response->status == 200) {
    const auto after = look_up(*it);
    add_suspects(after, suspects);
    const auto clean = check_stops(call.values, it->name, suspects);
    if (!clean) return std::unexpected(clean.error());
    const std::uint64_t work_ms =
        std::max(before ? before->work_ms : 0, after ? after->work_ms : 0);
    const auto finished = await_last_call(call.values, *it, end, work_ms);
    if (!finished) return std::unexpected(finished.error());
    response->body = wire::to_json(wire::ChangeResponse{
        .detail = it->name + " is disabled and has stopped." + where_it_ran(before, after)});
  }
  return print_change_result(call, it->target, response);
}

Expected<int> run_enable(const ParsedCommand& call) {
  const auto it = switch_in(call);
  if (!it) return std::unexpected(it.error());
  const wire::EnableRequest request{it->config};
  return print_change_result(call, it->target, post(*it, "/enable", wire::to_json(request)));
}

}  // namespace duckduckgoose::cli
