#include "node/status/warning_monitor.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::node {

namespace {

constexpr Duration reminder_backoff_min = std::chrono::seconds{10};
constexpr Duration reminder_backoff_max = std::chrono::minutes{10};
/// An observer is considered slow after being late at this many consecutive checks (five promises).
constexpr int checks_until_slow = 10;

}  // namespace

bool WarningMonitor::Reminder::is_due(bool lasts, Instant now) {
  const bool begins = !lasts || backoff == Duration{0};
  if (!begins && now < due) return false;
  backoff = begins ? reminder_backoff_min : std::min(2 * backoff, reminder_backoff_max);
  due = now + backoff;
  return !begins;
}

/// Warns if this node is the goose and something is missing. The goose can continue without some of
/// the voters, but the next failure might cost it its quorum. A goose that cannot do the work hands
/// over within milliseconds to a node that can, so if this persists, no node can.
void WarningMonitor::check(Instant now) {
  const bool leads = engine_.raft().leader() != nullptr;
  const std::string missing = leads ? silent_voters_text(inputs_, now) : std::string{};
  if (voters_reminder_.is_due(!missing.empty(), now)) log_.warn("voters", missing);
  const auto undone = leads ? missing_work(engine_.profiles(), engine_.id()) : std::nullopt;
  if (work_reminder_.is_due(undone.has_value(), now)) {
    log_.warn("work",
              "the workload is not running: this node is the goose but was started without " +
                  wire::options_text(*undone) + "; start a node that can run the workload");
  }
  check_observers();
}

/// Warns if the cluster has room for two more voters, but an observer consistently responds so late
/// that the goose could not keep its lease with that vote. This happens when the node is far away.
void WarningMonitor::check_observers() {
  const auto view = engine_.leader_view();
  const Configuration& config = engine_.config();
  const auto peers = view ? view->peers : std::vector<membership::PeerView>{};
  const auto is_observer = [](const membership::PeerView& it) {
    return it.is_linked && !it.is_voter && !it.observer_only;
  };
  const bool could_vote =
      config.members.size() + 2 <= static_cast<std::size_t>(config.limits.voters) &&
      std::ranges::count_if(peers, is_observer) >= 2;
  // The last heartbeat might have only just been sent.
  const Duration late = membership::promote_within(config.promise) + config.promise / 10;
  std::map<NodeId, int> slow;
  for (const membership::PeerView& it : peers) {
    const bool is_slow = could_vote && is_observer(it) && it.has_acked && it.silent_for >= late &&
                         it.silent_for < config.promise;
    if (is_slow) slow[it.member.id] = slow_observers_[it.member.id] + 1;
  }
  slow_observers_ = std::move(slow);
  for (const auto& [id, checks] : slow_observers_) {
    if (checks < checks_until_slow) continue;
    const std::string name = inputs_.names.name_of(id);
    log_.repeat(LogLevel::warn, "slow", "slow " + name,
                name + " responds too slowly to be a voter with an election timeout of " +
                    wire::to_text(config.promise) +
                    "; raise the timeout with `duckduckgoose set promise`");
  }
}

}  // namespace duckduckgoose::node
