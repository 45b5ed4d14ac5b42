#include "cluster/store_clients.hpp"

#include <algorithm>
#include <chrono>

#include "fake/http.hpp"
#include "wire/store_status.hpp"

namespace duckduckgoose::sim {

/// Half of the requests ask for more than any runner grants.
void StoreClients::start(fake::MachineIndex machine) {
  const Duration wanted = prng_.below(2) == 0 ? lease_ : prng_.up_to(lease_ / 4);
  const std::string ms = std::to_string(1 + wanted / std::chrono::milliseconds{1});
  fake::ask(
      {.from = machine, .to = machine, .port = port, .target = "/names/mail/status?hold=" + ms},
      lease_ / 10, [this, machine, sent_at = world_.now()](const auto& response) {
        on_response(machine, sent_at, response);
        world_.call_at(world_.now() + prng_.up_to(lease_ / 10), 0,
                       [this, machine] { start(machine); });
      });
}

/// The application's clock runs as slowly as the guarantee allows.
void StoreClients::on_response(fake::MachineIndex machine, Instant sent_at,
                               const std::optional<net::Response>& response) {
  const bool is_ok = response && response->status == 200;
  const auto held_for_ms = is_ok ? wire::parse_store_status(response->body).value().held_for_ms : 0;
  working_.erase(machine);
  if (held_for_ms == 0) return;
  working_.insert(machine);
  const Duration held_for = std::chrono::milliseconds{held_for_ms.value()};
  held_until_[machine] = std::max(held_until_[machine], sent_at + held_for * 100 / 99);
}

std::optional<fake::MachineIndex> StoreClients::rival_of(fake::MachineIndex machine) const {
  for (const auto& [other, until] : held_until_) {
    if (other != machine && world_.now() < until) return other;
  }
  return std::nullopt;
}

}  // namespace duckduckgoose::sim
