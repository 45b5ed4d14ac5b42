#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cli/base/terminal.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "cli/commands/change_commands.hpp"
#include "cli/commands/moved_service.hpp"
#include "os/clock.hpp"

namespace duckduckgoose::cli {
namespace {

constexpr Duration move_poll_interval = std::chrono::milliseconds{100};

/// Polls until every move is settled or the time is up. Returns the last poll's error, if any.
std::string follow_moves(std::vector<MovedService>& moves, const TargetNode& node,
                         std::chrono::steady_clock::time_point end, bool is_quiet) {
  std::set<std::string> printed;
  for (;; std::this_thread::sleep_for(move_poll_interval)) {
    const auto services = fetch_services(node);
    for (MovedService& move : moves) {
      if (!services) break;
      const auto status = std::ranges::find(*services, move.name(), &wire::ServiceStatus::name);
      move.update(os::now(), status == services->end() ? wire::ServiceStatus{} : *status);
      if (!is_quiet && !move.failure().empty() && printed.insert(move.failure()).second)
        print_error("warning: " + move.failure());
    }
    if (std::ranges::all_of(moves, &MovedService::is_settled) ||
        std::chrono::steady_clock::now() >= end) {
      return services ? "" : services.error().message;
    }
  }
}

}  // namespace

Expected<void> verify_moves(const Values& values, TargetNode node, NodeId from,
                            std::span<const wire::ServiceStatus> before,
                            std::chrono::steady_clock::time_point end) {
  if (before.empty() || values.has_flag(Opt::no_verify)) return {};
  const bool is_quiet = values.has_flag(Opt::quiet);
  node.timeout = std::min(node.timeout, goose_query_timeout);
  std::vector<MovedService> moves;
  for (const wire::ServiceStatus& it : before) moves.emplace_back(it, from);
  const std::string trouble =
      follow_moves(moves, node, end + extra_wait_time(values, before), is_quiet);
  std::string failures;
  for (const MovedService& it : moves) {
    if (!it.failure().empty()) {
      failures += (failures.empty() ? "" : "; ") + it.failure();
      if (it.is_back()) failures += "; it has returned to its previous machine";
    } else if (!it.is_settled() && !it.is_back() && !is_quiet) {
      print_error(fmt::format(
          "warning: {0} {1}; check it with `duckduckgoose status --name {0}`", it.name(),
          trouble.empty() ? "is still starting" : "might not have started: " + trouble));
    }
  }
  if (failures.empty()) return {};
  return refuse(exit_code::no, "{}", failures);
}

}  // namespace duckduckgoose::cli
