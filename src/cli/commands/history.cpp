#include "cli/commands/commands.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/client/client.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "cli/doctor/merged_history.hpp"
#include "cli/doctor/status_all.hpp"
#include "config/node_files.hpp"
#include "net/wall_clock.hpp"
#include "node/history/history.hpp"
#include "os/text_file.hpp"
#include "raft/text.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::cli {
namespace {

using std::chrono::milliseconds;
using namespace std::chrono_literals;

constexpr int tenures_max{node::History::tenures_max};
constexpr int tenures_default = 20;
/// On a narrower screen, each reason is printed below its row.
constexpr std::size_t columns_beside = 110;

std::string from_text(const wire::PastTenure& tenure) {
  return (tenure.is_estimate("from") ? "before " : "") + local_time_text(tenure.from);
}

std::string length_text(const wire::PastTenure& tenure, std::optional<wire::WallTime> now) {
  const auto end = tenure.until ? tenure.until : now;
  if (!tenure.lasted_ms && !end) return "-";
  const milliseconds length =
      tenure.lasted_ms ? milliseconds{*tenure.lasted_ms} : std::max(*end - tenure.from, 0ms);
  return (tenure.is_estimate("lasted_ms") ? "over " : "") + wire::format_duration(length);
}

std::string gap_text(const wire::PastTenure& tenure) {
  if (!tenure.gap_ms) return "-";
  return (tenure.is_estimate("gap_ms") ? "up to " : "") +
         wire::format_duration(milliseconds{*tenure.gap_ms});
}

/// The gap omits the time that the `previous` machine took to stop. Empty: it stopped quickly.
std::string slow_stop_text(const wire::PastTenure& previous) {
  if (previous.outages.empty() || !previous.outages.back().slow_stop) return {};
  const wire::Outage& stop = previous.outages.back();
  if (!previous.until || stop.until.value_or(*previous.until) + 1s < *previous.until) return {};
  return "; it was slow to stop on " + address_or_id(previous.goose) + " (" +
         wire::format_duration(std::max(*previous.until - stop.from, 0ms)) + ")";
}

/// The periods in which the service was failing during this tenure. Empty: there were none.
std::string failures_during(const wire::PastTenure& tenure, std::optional<wire::WallTime> now) {
  std::size_t count = 0;
  milliseconds total{0};
  std::string why;
  for (const wire::Outage& it : tenure.outages) {
    if (it.slow_stop) continue;
    ++count;
    const wire::WallTime end = it.until.value_or(tenure.until.value_or(now.value_or(it.from)));
    total += std::max(end - it.from, 0ms);
    why = it.why;
  }
  if (count == 0) return {};
  return "; it then failed here" + (count > 1 ? " " + count_text(count, "time") + "," : "") +
         " for " + wire::format_duration(total) + (why.empty() ? "" : ": " + why);
}

/// Uses an operator certificate if this user can read the secret. Without one, the response omits
/// the reasons that operators gave.
Expected<wire::History> ask_history(const Values& values, const std::string& address,
                                    Duration timeout, const std::string& name) {
  const auto node = make_target(values, address, timeout);
  if (!node) return std::unexpected(node.error());
  const auto by_operator = with_operator_cert(values, *node);
  if (!by_operator) return std::unexpected(by_operator.error());
  auto response = fetch(*by_operator, wire::service_path(name, "/history"), wire::parse_history);
  if (!response) return std::unexpected(response.error());
  return to_local_clock(std::move(response->second), wall_now());
}

/// Queries all nodes, and reports those that did not respond. `name` is empty for the cluster's own
/// history.
std::vector<NodeHistory> ask_all(const ParsedCommand& call, const TargetNode& node,
                                 const wire::Status& status, const std::string& name) {
  std::vector<std::string> addresses;
  addresses.reserve(status.members.size());
  for (const wire::MemberStatus& it : status.members) {
    addresses.push_back(it.id == status.id ? node.address : it.address);
  }
  std::vector<std::optional<wire::History>> answers(addresses.size());
  query_in_parallel(addresses, [&](std::size_t i) {
    if (auto history = ask_history(call.values, addresses[i], node.timeout, name)) {
      answers[i] = *std::move(history);
    }
  });
  std::vector<NodeHistory> seen;
  std::vector<std::string> silent;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i] && answers[i]->cluster_id == status.cluster_id) {
      seen.push_back({status.members[i].id, *std::move(answers[i])});
    } else {
      silent.push_back(status.members[i].address);
    }
  }
  if (!silent.empty()) {
    print_error("the history might be incomplete: no response from " + joined(silent));
  }
  return seen;
}

/// Queries the requested node. If that is the local node and it does not respond, falls back to
/// another member, because an operator investigating a crash is often on the machine that crashed.
Expected<StatusResponse> ask_any_status(const ParsedCommand& call, TargetNode& node) {
  auto answer = fetch_status(node);
  const bool is_silent = !answer && (answer.error().exit_code == exit_code::no_node ||
                                     answer.error().exit_code == exit_code::try_again);
  const auto seed = is_silent ? fallback_seed(call) : std::nullopt;
  if (!seed) return answer;
  auto other = make_target(call.values, *seed, node.timeout);
  if (!other) return answer;
  print_error(node.address + " is not responding; querying " + *seed + " instead");
  node = *std::move(other);
  return fetch_status(node);
}

/// The token of the service's current holder. None: there is no holder.
Expected<std::optional<Token>> token_of(const TargetNode& node, const std::string& name) {
  const auto answer = fetch_status(node, name);
  const bool is_misspelt = !answer && answer.error().exit_code == exit_code::usage;
  if (is_misspelt) return std::unexpected(answer.error());
  return answer && answer->status.goose ? answer->status.token : std::nullopt;
}

/// Describes a name that no machine holds as a service. Without a goose, a name that has no history
/// might be a job's.
std::string no_holder_text(const TargetNode& node, const std::string& name, bool is_unknown) {
  if (is_unknown) return "there is no goose, and no history of a service named " + name;
  return why_not_a_service(node, name).value_or(name + " is down");
}

/// Describes the time since the last tenure, which has no row of its own. `why` is empty if
/// unknown.
std::string no_goose_text(const std::vector<wire::PastTenure>& tenures, const std::string& why,
                          wire::WallTime now, bool has_answer) {
  std::string text = has_answer ? "no goose" : "this machine has seen no goose";
  if (tenures.empty()) text += " yet";
  if (!tenures.empty() && tenures.front().until) {
    const wire::WallTime since = *tenures.front().until;
    text += " since " + local_time_text(since) + " (" +
            wire::format_duration(std::max(now - since, 0ms)) + " ago)";
  }
  return why.empty() ? text : text + ": " + why;
}

/// The history saved on this machine, for use when no node responds.
std::optional<wire::History> kept_history(const ParsedCommand& call) {
  const auto data =
      has_explicit_node(call) ? Expected<std::string>{""} : config::node_data_directory(call);
  if (!data || data->empty()) return std::nullopt;
  auto history =
      wire::parse_history(os::read_or_empty(*data + "/history", wire::response_bytes_max));
  if (!history) return std::nullopt;
  if (!history->tenures.empty() && !history->tenures.front().until) {
    // The node died during this tenure, so only the last length that it saved is known.
    wire::PastTenure& last = history->tenures.front();
    last.until = last.from + milliseconds{last.lasted_ms.value_or(0)};
    last.mark_estimate("until");
    last.mark_estimate("lasted_ms");
  }
  return *std::move(history);
}

void print_disabled(const std::vector<wire::DisabledPeriod>& periods, const Colorizer& paint) {
  if (periods.empty()) return;
  Table table{{"SERVICE", "DISABLED", "ENABLED", "BECAUSE"}};
  for (const wire::DisabledPeriod& it : periods) {
    table.add({{.text = it.name},
               {.text = local_time_text(it.from)},
               {.text = it.until ? local_time_text(*it.until) : "-"},
               {.text = it.because.value_or("")}});
  }
  print_line("");
  print_lines(table.lines(paint));
}

}  // namespace

std::vector<std::string> history_lines(const std::vector<wire::PastTenure>& tenures,
                                       std::optional<wire::WallTime> now, const Colorizer& paint,
                                       std::size_t columns, bool is_service) {
  std::vector<std::string> titles{is_service ? "MACHINE" : "GOOSE", "TOKEN", "FROM", "FOR", "GAP"};
  if (columns >= columns_beside) titles.emplace_back("BECAUSE");
  Table table{titles};
  for (std::size_t i = 0; i < tenures.size(); ++i) {
    const wire::PastTenure& it = tenures[i];
    const bool is_present = now && !it.until;
    std::string why = it.cause + (it.because ? ": " + *it.because : "");
    if (i + 1 < tenures.size()) why += slow_stop_text(tenures[i + 1]);
    why += failures_during(it, now);
    table.add({{.text = address_or_id(it.goose), .style = is_present ? Style::green : Style::plain},
               {.text = std::to_string(it.token.value)},
               {.text = from_text(it)},
               {.text = length_text(it, now)},
               {.text = gap_text(it)},
               {.text = why}});
  }
  return table.lines(paint, columns);
}

Expected<int> run_history(const ParsedCommand& call) {
  const auto limit = call.values.number(Opt::limit, 1, tenures_max, tenures_default,
                                        "expected a number from 1 to 100");
  if (!limit) return std::unexpected(limit.error());
  const auto name = call.values.name();
  if (!name) return std::unexpected(name.error());
  const auto since = call.values.duration(Opt::since);
  if (!since) return std::unexpected(since.error());
  auto node = target_node(call.values, call.command.timeout, call.arguments.front());
  if (!node) return std::unexpected(node.error());
  const auto answer = ask_any_status(call, *node);
  const auto kept = answer || *name ? std::nullopt : kept_history(call);
  if (!answer && !kept) return std::unexpected(answer.error());
  const int code = answer ? exit_code::success : answer.error().exit_code;
  if (kept) print_error("no node is responding; showing the history saved on this machine");
  wire::NameStatus status = answer ? answer->status : wire::NameStatus{};
  if (kept) status.cluster_id = kept->cluster_id;

  std::vector<NodeHistory> seen =
      kept ? std::vector{NodeHistory{{}, *kept}} : ask_all(call, *node, status, name->value_or(""));
  auto disabled = merge_disabled_periods(seen);
  if (*name) seen = {merge_turns(seen)};
  const auto token = *name ? token_of(*node, **name) : status.goose ? status.token : std::nullopt;
  if (!token) return std::unexpected(token.error());
  const std::optional<Token> present = *token;
  auto tenures = merge_tenures(seen, present);
  const wire::WallTime now = wall_now();
  const std::string no_goose = no_goose_text(tenures, status.cause, now, answer.has_value());
  const bool is_unknown = !status.goose && tenures.empty();
  const auto keep_recent = [&](auto& periods) {
    std::erase_if(periods,
                  [&](const auto& it) { return *since && it.until && *it.until < now - **since; });
    periods.resize(std::min(periods.size(), static_cast<std::size_t>(*limit)));
  };
  keep_recent(tenures);
  keep_recent(disabled);
  if (call.values.has_flag(Opt::json)) {
    print_line(wire::to_json(wire::History{.cluster_id = status.cluster_id.value_or(ClusterId{}),
                                           .tenures = tenures,
                                           .disabled = disabled}));
    return code;
  }
  const Colorizer paint = Colorizer::for_output(STDOUT_FILENO, call.values.environment());
  // Programs that parse the table expect one line per tenure.
  const std::size_t columns =
      config::is_terminal(STDOUT_FILENO) ? terminal_width(STDOUT_FILENO) : no_wrap;
  if (!present) {
    const std::string text =
        *name ? no_holder_text(*node, **name, is_unknown) : paint(Style::red, no_goose);
    for (const std::string& line : wrap_line(text, columns, 2)) print_line(line);
  }
  if (present || !tenures.empty()) {
    print_lines(history_lines(tenures, present ? std::optional{now} : std::nullopt, paint, columns,
                              name->has_value()));
  }
  print_disabled(disabled, paint);
  return code;
}

}  // namespace duckduckgoose::cli
