#include "cli/commands/change_commands.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "cli/base/terminal.hpp"
#include "cli/client/job_status.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/fault_tolerance.hpp"
#include "wire/duration.hpp"
#include "wire/ids.hpp"
#include "wire/input.hpp"
#include "wire/request.hpp"
#include "wire/rules.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

/// Some daemons close their ports at SIGTERM and then take long to exit, so a slow stop can be an
/// outage.
constexpr const char* slow_stop_advice =
    " To limit how long a stop can take, set DUCK_STOP_TIMEOUT.";

/// The error for a change that might still be in progress when this command exits. `text` describes
/// the current state.
CommandError unfinished(const ParsedCommand& call, const TargetNode& node,
                        const std::string& text) {
  const std::string_view command = call.command.name;
  const auto name = call.values.find(Opt::name);
  std::string check = command == "remove" || command == "leave" ? "members" : "status";
  if (command == "set") check += " --json";
  if (name) check += " --name " + name->text;
  if (call.values.find(Opt::node)) check += " --node " + shell_quote(node.address);
  return {.exit_code = exit_code::try_again,
          .message = text + " The change might still be in progress; run `duckduckgoose " + check +
                     "` to check the result before you retry."};
}

/// Explains a timeout. If the node responds to other requests, it is still working on the change: a
/// workload can take longer to stop than this command waits.
CommandError why_no_answer(const ParsedCommand& call, TargetNode node, CommandError error) {
  if (error.exit_code != exit_code::try_again) return error;
  const auto name = call.values.find(Opt::name);
  node.timeout = goose_query_timeout;
  const auto now = fetch_status(node, name ? name->text : "");
  if (!now) return error;
  const auto& goose = now->status.goose;
  if (call.command.name != "handover" || !goose) {
    return unfinished(call, node, node.address + " has not answered the request yet.");
  }
  return unfinished(call, node,
                    (name ? name->text + " is on " + address_or_id(*goose) +
                                " and must stop there before it can move."
                          : "The goose, " + address_or_id(*goose) +
                                ", must stop its workload before it can hand over.") +
                        slow_stop_advice);
}

/// Requests a change as an operator, and prints the result with print_change_result().
Expected<int> ask_change(const ParsedCommand& call, const TargetNode& node, std::string_view method,
                         const std::string& target, std::string_view body,
                         const std::string& consequence = {}) {
  const auto by_operator = with_operator_cert(call.values, node);
  if (!by_operator) return std::unexpected(by_operator.error());
  return print_change_result(
      call, *by_operator,
      send_request(*by_operator, method, with_node_check(*by_operator, target), body), consequence);
}

/// The goose's status with its diagnostics, relayed if this machine cannot reach the goose. If that
/// fails too, the result is the status in `known`.
wire::Status goose_status_with_diagnostics(const GooseResponse& known) {
  const wire::Status& status = known.status;
  if (!status.goose) return status;
  const NodeId goose = status.goose->id;
  const std::string target =
      goose == status.id ? "/status?figures" : "/peers/" + wire::to_text(goose) + "/status";
  const auto response = fetch(known.node, target, wire::parse_status);
  return response ? response->second : status;
}

/// Removes a node, and prints how many failures the cluster can then survive. A removal is
/// irreversible, so the user must confirm it if the remaining voters could not survive any failure.
Expected<int> ask_removal(const ParsedCommand& call, const TargetNode& node, NodeId gone) {
  auto own = fetch_status(node);
  if (!own) return std::unexpected(own.error());
  const auto goose = fetch_goose_status(call.values, node, std::move(own->status));
  if (!goose) return std::unexpected(goose.error());
  const wire::Status status = goose_status_with_diagnostics(*goose);
  const FaultTolerance tolerance = tolerance_without(status, gone);
  // Scripts rely on needing no confirmation if there is an observer, even one that cannot vote, so
  // the risk is judged without the diagnostics.
  if (is_removal_risky(goose->status, gone)) {
    const bool is_silent = call.values.has_flag(Opt::quiet) || call.values.has_flag(Opt::json);
    if (!is_silent) print_line(removal_warning(status, gone));
    if (const auto sure = confirm_cluster_name(call.values, status.cluster, "removal cancelled");
        !sure) {
      return std::unexpected(sure.error());
    }
  }
  return ask_change(call, node, "DELETE", "/members/" + wire::to_text(gone), {},
                    to_text(tolerance));
}

/// Converts `set SETTING VALUE` to a request.
Expected<wire::SettingsRequest> settings_asked_for(const std::string& word,
                                                   const std::string& text) {
  using Number = std::optional<std::uint64_t> wire::SettingsRequest::*;
  constexpr std::array<std::pair<std::string_view, Number>, 3> times{
      {{"promise", &wire::SettingsRequest::promise_ms},
       {"replace-after", &wire::SettingsRequest::replace_after_ms},
       {"shrink-after", &wire::SettingsRequest::shrink_after_ms}}};
  std::string setting = wire::to_lower(wire::normalize(word));
  std::ranges::replace(setting, '_', '-');  // accept the API's spelling, as in replace_after_ms
  const std::string value = wire::normalize(text);
  const auto refused = [&](const std::string& why) {
    return config::invalid_value_error({.text = value, .source = "set " + setting}, why);
  };
  wire::SettingsRequest request;
  const auto* const time =
      std::ranges::find(times, setting, &std::pair<std::string_view, Number>::first);
  if (time != times.end()) {
    const auto length = wire::parse_duration(value);
    if (!length) return refused(length.error().reason);
    if (*length % 1ms != Duration{0}) {
      return refused("invalid duration " + wire::quoted(value) + ": expected whole milliseconds");
    }
    request.*time->second = static_cast<std::uint64_t>(*length / 1ms);
  } else if (setting == "voters") {
    const auto number = config::parse_integer(value, 1, Configuration::members_max);
    if (!number) {
      return refused("invalid value " + wire::quoted(value) + ": expected a number from 1 to 63");
    }
    request.voters = static_cast<std::uint64_t>(*number);
  } else {
    return refuse(
        exit_code::usage,
        "set: unknown setting {}: expected promise, voters, replace-after or shrink-after",
        wire::quoted(setting));
  }
  if (const auto flaw = wire::validate(request)) return refused(*flaw);
  return request;
}

/// The goose refuses a timeout that is too long for jobs only if one has been invoked during its
/// tenure, so the records of earlier runs have to be checked separately.
void warn_of_stopped_jobs(TargetNode node) {
  node.timeout = std::min(node.timeout, goose_query_timeout);
  const auto jobs = fetch_jobs(node);
  if (!jobs || jobs->empty()) return;
  print_error("warning: these jobs cannot run with an election timeout (promise) above " +
              wire::to_text(names::promise_max_with_names) + ": " +
              joined(*jobs, [](const wire::JobStatus& it) { return it.name; }));
}

}  // namespace

Expected<int> print_change_result(const ParsedCommand& call, const TargetNode& node,
                                  const Expected<net::ClientResponse>& response,
                                  const std::string& consequence) {
  const bool quiet = call.values.has_flag(Opt::quiet);
  const bool json = call.values.has_flag(Opt::json);
  if (!response) return std::unexpected(why_no_answer(call, node, response.error()));
  if (json && !quiet) print_body(response->body);
  if (response->status != 200 && response->status != http_accepted) {
    return std::unexpected(response_error(node, *response));
  }
  const auto done = wire::parse_change_response(response->body);
  const std::string detail = done ? done->detail : std::string{"done"};
  if (response->status == http_accepted) {
    const bool is_handover = call.command.name == "handover";
    return std::unexpected(unfinished(call, node, detail + (is_handover ? slow_stop_advice : "")));
  }
  if (json || quiet) return exit_code::success;
  print_line(Colorizer{false}(Style::plain, detail));
  if (!consequence.empty()) print_line(consequence);
  return exit_code::success;
}

Expected<NodeId> find_node(const Values& values, const TargetNode& node, const std::string& text) {
  const std::string word = bracket_ipv6(wire::to_lower(wire::normalize(text)));
  if (const auto id = wire::parse_node_id(word)) return *id;
  const auto known = fetch_members(values, node);
  if (!known) return std::unexpected(known.error());
  auto meant = resolve_node(word, known->members, known->incomplete_reason);
  if (meant || meant.error().exit_code == exit_code::usage) return meant;
  return std::unexpected(suggest_name_option(node, word, meant.error()).value_or(meant.error()));
}

Expected<NodeId> subject_node(const ParsedCommand& call, const TargetNode& node) {
  if (!call.arguments.empty() && !call.arguments.front().empty()) {
    return find_node(call.values, node, call.arguments.front());
  }
  const auto own = fetch_status(node);
  if (!own) return std::unexpected(own.error());
  return own->status.id;
}

Expected<int> run_remove(const ParsedCommand& call) {
  const auto node = target_node(call.values, call.command.timeout);
  if (!node) return std::unexpected(node.error());
  const auto id = subject_node(call, *node);
  if (!id) return std::unexpected(id.error());
  return ask_removal(call, *node, *id);
}

Expected<int> run_set(const ParsedCommand& call) {
  const auto node = target_node(call.values, call.command.timeout);
  if (!node) return std::unexpected(node.error());
  const auto request = settings_asked_for(call.arguments.front(), call.arguments.back());
  if (!request) return std::unexpected(request.error());
  auto result = ask_change(call, *node, "POST", "/settings", wire::to_json(*request));
  const bool stops_jobs =
      capped_duration(request->promise_ms.value_or(0)) > names::promise_max_with_names;
  if (stops_jobs && !call.values.has_flag(Opt::quiet)) warn_of_stopped_jobs(*node);
  return result;
}

}  // namespace duckduckgoose::cli
