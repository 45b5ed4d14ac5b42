#include "cli/commands/move_verifier.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/base/terminal.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "os/clock.hpp"
#include "supervise/supervisor/restart_policy.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {
namespace {

using Clock = std::chrono::steady_clock;

/// After two crashes, a command counts as running only once it has become stable.
constexpr Duration recovery_time =
    supervise::RestartPolicy::stable_uptime + MovedService::proven_uptime;
/// Longer than the 90 s after which systemd and the runner give up on a start.
constexpr Duration start_time_max = std::chrono::minutes{2};
/// An ordinary move is verified sooner than this, and needs no explanation.
constexpr Duration silent_time = std::chrono::seconds{3};

}  // namespace

MoveVerifier::MoveVerifier(const Values& values, TargetNode node)
    : values_{values}, node_{std::move(node)}, timeout_{node_.timeout} {
  node_.timeout = std::min(timeout_, goose_query_timeout);
}

void MoveVerifier::add(const wire::ServiceStatus& before, NodeId from) {
  moves_.emplace_back(before, from);
  delay_ = std::max(delay_, extra_wait_time(values_, {&before, 1}));
}

/// Asks the machine directly, and then through the contacted node in case it is behind NAT.
bool MoveVerifier::responds(const wire::GooseStatus& machine) {
  const auto [known, is_new] = probed_.try_emplace(machine.id);
  if (!is_new) return known->second;
  const auto direct = fetch_status_at(values_, address_or_id(machine), goose_query_timeout);
  known->second =
      (direct && direct->status.id == machine.id) ||
      fetch(node_, "/peers/" + wire::to_text(machine.id) + "/status", wire::parse_status)
          .has_value();
  return known->second;
}

void MoveVerifier::update(const std::vector<wire::ServiceStatus>& services) {
  for (MovedService& move : moves_) {
    if (move.is_settled()) continue;
    const auto found = std::ranges::find(services, move.name(), &wire::ServiceStatus::name);
    const wire::ServiceStatus status = found == services.end() ? wire::ServiceStatus{} : *found;
    const bool had_failed = !move.failure().empty();
    move.update(os::now(), status, [this](const wire::GooseStatus& it) { return responds(it); });
    if (first_failure_.empty()) first_failure_ = move.failure();
    if (values_.has_flag(Opt::quiet)) continue;
    if (had_failed && move.failure().empty() && status.holder &&
        status.state == names::ServiceState::running)
      print_error(move.name() + " is now running on " + address_or_id(*status.holder));
    if (!move.failure().empty() && printed_.insert(move.failure()).second)
      print_error("warning: " + move.failure());
  }
}

void MoveVerifier::explain_wait(Clock::time_point end) const {
  if (values_.has_flag(Opt::quiet) || values_.has_flag(Opt::json)) return;
  std::vector<std::string> starting;
  for (const MovedService& it : moves_) {
    if (it.is_starting()) starting.push_back(it.name());
  }
  print_line("waiting up to " + time_until(end) + " for " + abbreviate_list(starting) +
             " to start");
}

/// Polls until every move is settled or the time is up. Returns the last poll's error, if any.
std::string MoveVerifier::follow(Clock::time_point end) {
  const Clock::time_point began = Clock::now();
  // A slow stop must not use up the time in which a failed start would show.
  const auto after = [&](Duration time) {
    return values_.has_flag(Opt::timeout) ? end : began + time + delay_;
  };
  for (bool has_explained = false;; std::this_thread::sleep_for(move_poll_interval)) {
    const auto services = fetch_services(node_);
    if (services) update(*services);
    const bool is_starting = std::ranges::any_of(moves_, &MovedService::is_starting);
    const bool might_recover = std::ranges::any_of(moves_, &MovedService::might_recover);
    const Clock::time_point limit = after(is_starting     ? start_time_max
                                          : might_recover ? timeout_ + recovery_time
                                                          : timeout_);
    if (std::ranges::all_of(moves_, &MovedService::is_settled) || Clock::now() >= limit)
      return services ? "" : services.error().message;
    if (is_starting && Clock::now() >= began + silent_time && !std::exchange(has_explained, true))
      explain_wait(limit);
  }
}

Expected<void> MoveVerifier::await(Clock::time_point end) {
  if (moves_.empty()) return {};
  const std::string trouble = follow(end);
  std::string text;
  bool has_failed = false;
  for (const MovedService& it : std::exchange(moves_, {})) {
    if (it.failure().empty() && !it.is_starting()) continue;
    if (!text.empty()) text += "; ";
    if (it.is_starting()) {
      text += fmt::format(
          "{0} {1}; run `duckduckgoose wait --name {0} --running` to keep waiting", it.name(),
          trouble.empty() ? "is still starting" : "might not have started: " + trouble);
    } else {
      has_failed = true;
      text += it.failure() + (it.is_back() ? "; it has returned to its previous machine" : "");
    }
  }
  if (text.empty()) return {};
  return refuse(has_failed ? exit_code::no : exit_code::try_again, "{}", text);
}

}  // namespace duckduckgoose::cli
