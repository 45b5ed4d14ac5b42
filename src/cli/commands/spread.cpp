#include "cli/commands/spread.hpp"

#include <algorithm>
#include <chrono>
#include <map>

#include "cli/base/terminal.hpp"
#include "cli/client/client.hpp"
#include "cli/client/name_status.hpp"
#include "cli/client/status_text.hpp"
#include "cli/commands/change_commands.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/move_verifier.hpp"
#include "names/messages.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {
namespace {

using NameList = std::vector<wire::ServiceStatus>;

/// The machine that holds the service, if that is certain.
std::optional<wire::WaitingNode> machine_of(const wire::ServiceStatus& service) {
  if (!service.holder || service.free_in_ms) return std::nullopt;
  return wire::WaitingNode{service.holder->id, service.holder->address};
}

/// How many services a machine holds. Each machine that holds or is waiting for a service has a
/// Share.
struct Share {
  std::string machine;
  int names = 0;
};
std::map<NodeId, Share> shares_of(const NameList& names) {
  std::map<NodeId, Share> shares;
  const auto add = [&](const wire::WaitingNode& node, int more) {
    Share& share = shares[node.id];
    share.machine = address_or_id(node);
    share.names += more;
  };
  for (const wire::ServiceStatus& it : names) {
    if (const auto machine = machine_of(it)) add(*machine, 1);
    for (const wire::WaitingNode& node : it.waiting) add(node, 0);
  }
  return shares;
}

/// Operators use --priority to prefer certain machines for a service. Only a runner's own node
/// knows its priority, so the default is assumed if that node is unreachable from here.
std::uint64_t priority_of(const Values& values, const wire::WaitingNode& node,
                          const std::string& name) {
  const auto response = fetch_status_at(values, address_or_id(node), goose_query_timeout, name);
  const bool is_it = response && response->status.id == node.id;
  return is_it ? response->status.priority.value_or(names::priority_default)
               : names::priority_default;
}

/// Moves the service, and returns all services once another machine holds it.
Expected<NameList> carry_out(const Values& values, const TargetNode& target,
                             const ServiceMove& move) {
  const auto before = fetch_status(target, move.name);
  if (!before) return std::unexpected(before.error());
  const auto judge = [&](const Expected<net::ClientResponse>& response) -> Expected<int> {
    if (response ? response->status == http_accepted
                 : response.error().exit_code == exit_code::try_again) {
      return refuse(exit_code::try_again,
                    "{0} is still stopping on {1}; wait until `duckduckgoose status --name {0}` "
                    "shows that it has moved, then run this command again",
                    move.name, address_or_id(move.from));
    }
    if (!response) return std::unexpected(response.error());
    if (response->status != 200) return std::unexpected(response_error(target, *response));
    return exit_code::success;
  };
  const auto done =
      hand_over(values, target, before->status, {.to = wire::to_text(move.to.id)}, judge);
  return done ? fetch_services(target) : std::unexpected(done.error());
}

/// Verifies the moves while later ones are under way, because each takes a second. A machine gets
/// a second service only after its first has run there.
class SpreadChecks {
 public:
  SpreadChecks(const Values& values, const TargetNode& node)
      : verifier_{values, node}, timeout_{node.timeout} {}

  /// `before` and `after` are the lists of services around the move.
  void add(const ServiceMove& move, const NameList& before, const NameList& after) {
    const auto service = std::ranges::find(before, move.name, &wire::ServiceStatus::name);
    if (service->state == names::ServiceState::running) {
      verifier_.add(*service, move.from.id);
      if (!trusted_.contains(move.to.id)) on_trial_.insert(move.to.id);
    }
    verifier_.update(after);
  }

  [[nodiscard]] bool must_wait_before(const ServiceMove& move) const {
    return on_trial_.contains(move.to.id) || !verifier_.first_failure().empty();
  }

  /// A service that has recovered counts as a failure too, because its first machine is suspect.
  [[nodiscard]] Expected<void> await() {
    if (auto done = verifier_.await(std::chrono::steady_clock::now() + timeout_); !done)
      return done;
    if (!verifier_.first_failure().empty()) {
      return refuse(
          exit_code::no,
          "{}; it has recovered since, but fix the cause before you run this command again",
          verifier_.first_failure());
    }
    trusted_.merge(std::exchange(on_trial_, {}));
    return {};
  }

 private:
  MoveVerifier verifier_;
  Duration timeout_;
  std::set<NodeId> on_trial_;  ///< The machines whose first move has not been verified yet.
  std::set<NodeId> trusted_;
};

}  // namespace

std::optional<ServiceMove> next_move(const NameList& names, const ForbiddenMoves& forbidden) {
  const auto shares = shares_of(names);
  std::optional<ServiceMove> best;
  int most = 1;  // a difference of one is already balanced
  for (const wire::ServiceStatus& it : names) {
    const auto from = machine_of(it);
    if (!from || forbidden.moved_services.contains(it.name)) continue;
    for (const wire::WaitingNode& to : it.waiting) {
      const int difference = shares.at(from->id).names - shares.at(to.id).names;
      if (difference <= most || forbidden.excluded_targets.contains({it.name, to.id})) continue;
      if (wire::would_lose_link(it, to)) continue;
      most = difference;
      best = ServiceMove{it.name, *from, to};
    }
  }
  return best;
}

std::string distribution_text(const NameList& names) {
  std::vector<Share> shares;
  for (const auto& [id, share] : shares_of(names)) shares.push_back(share);
  std::ranges::sort(shares, {}, &Share::machine);
  return joined(shares, [](const Share& it) {
    return it.machine + " has " + count_text(static_cast<std::uint64_t>(it.names), "service");
  });
}

Expected<int> run_spread(const ParsedCommand& call) {
  const auto target = target_node(call.values, call.command.timeout);
  if (!target) return std::unexpected(target.error());
  const auto by_operator = with_operator_cert(call.values, *target);
  if (!by_operator) return std::unexpected(by_operator.error());
  auto services = fetch_services(*by_operator);
  const bool is_quiet = call.values.has_flag(Opt::quiet);
  ForbiddenMoves forbidden;
  SpreadChecks checks{call.values, *by_operator};
  while (services) {
    if (const auto why = why_no_grants(*services)) return refuse(exit_code::try_again, *why);
    const auto move = next_move(*services, forbidden);
    if (!move) break;
    if (checks.must_wait_before(*move)) {
      if (const auto done = checks.await(); !done) return std::unexpected(done.error());
      services = fetch_services(*by_operator);
      continue;
    }
    const auto priority = [&](const wire::WaitingNode& node) {
      return priority_of(call.values, node, move->name);
    };
    if (priority(move->from) != priority(move->to)) {
      forbidden.excluded_targets.insert({move->name, move->to.id});
      continue;
    }
    if (!is_quiet) {
      print_line("moving " + move->name + " from " + address_or_id(move->from) + " to " +
                 address_or_id(move->to));
    }
    forbidden.moved_services.insert(move->name);
    const auto before = std::exchange(services, carry_out(call.values, *by_operator, *move));
    if (services) checks.add(*move, *before, *services);
  }
  if (const auto done = checks.await(); !done) return std::unexpected(done.error());
  if (!services) return std::unexpected(services.error());
  if (!is_quiet)
    print_line(services->empty() ? "there are no services" : distribution_text(*services));
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
