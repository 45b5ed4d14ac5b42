#include <utility>

#include "node/names/name_exchange.hpp"

/// The parts of NameExchange that respond to the local runners.
namespace duckduckgoose::node {

std::optional<std::string> NameExchange::attach(names::RunnerId who,
                                                const names::RunnerHello& hello) {
  serves_runners_ = true;
  sync_.on_change();
  if (hello.job && !is_attached(hello.name)) jobs_.insert(hello.name);
  if (!hello.job) jobs_.erase(hello.name);
  if (agent_.attach(net::Loop::now(), who, hello.name, hello.priority, hello.delay,
                    hello.might_have_vip()))
    return {};
  return "the node has reached its limit of " + std::to_string(names::names_max) + " services";
}

/// The authoritative response is sent immediately. The name's location follows separately, because
/// this node might have to ask the goose for it.
void NameExchange::on_request(names::RunnerId runner, names::RunnerRequest request) {
  const std::string name = runners_.name_of(runner);
  const std::string vip_refused = member_addresses_.why_refused(runners_.vips_of(runner));
  if (!vip_refused.empty() && !holds_name(request.is)) request.is = names::ClaimState::over;
  names::RunnerResponse first = agent_.on_request(net::Loop::now(), runner, request);
  first.disabled = is_disabled(name);
  first.vip_refused = vip_refused;
  if (is_local_job(name)) first.end = false;  // A cordon waits for a job instead of moving it.
  runners_.respond(runner, first);
  lapses_.on_request(name, request);
  update_soon();
  if (request.is != names::ClaimState::waits || is_local_job(name)) return;
  listener_.find(name, [this, runner, name,
                        number = request.number](names::RunnerResponse response) {
    const auto entry = agent_.entries().find(name);
    if (entry == agent_.entries().end() || entry->second.runners.empty()) return;
    if (entry->second.runners.front().id != runner) {
      response.why += ", and another process on this machine is first in line to run the service";
    }
    response.number = number;
    response.disabled = is_disabled(name);
    runners_.send(runner, response);
  });
}

/// A spare sends no requests, so it has to be woken if its virtual IP belongs to the new peer.
void NameExchange::on_peer_hosts(NodeId who, const std::vector<std::string>& hosts) {
  member_addresses_.add(who, hosts);
  for (const auto& [name, entry] : agent_.entries()) {
    for (const auto& runner : entry.runners) {
      if (!member_addresses_.why_refused(runners_.vips_of(runner.id)).empty())
        runners_.send(runner.id, names::RunnerWakeup{});
    }
  }
}

/// A runner cannot see other machines, so this node tells it if its unit or virtual IP is already
/// in use.
void NameExchange::check_for_conflict(names::RunnerId runner) {
  auto status = local_runner(runners_.name_of(runner));
  if (!status) return;
  listener_.find_conflict(std::move(status->status), [this, runner](std::string conflict) {
    runners_.send(runner, names::RunnerResponse{.conflict = std::move(conflict)});
  });
}

}  // namespace duckduckgoose::node
