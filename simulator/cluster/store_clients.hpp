#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/prng.hpp"
#include "fake/world.hpp"
#include "net/http.hpp"

namespace duckduckgoose::sim {

/// The applications beside the runners of a store. Each keeps asking its runner for a hold, and
/// outlives any fault of that runner.
class StoreClients {
 public:
  static constexpr std::uint16_t port = 4001;

  /// `lease` is the runners' --lease.
  StoreClients(fake::World& world, Prng prng, Duration lease)
      : world_{world}, prng_{prng}, lease_{lease} {}

  /// Starts the application on this machine.
  void start(fake::MachineIndex machine);
  /// Makes this machine's application stop relying on the holds that it has received so far.
  void forget_holds(fake::MachineIndex machine) { held_until_.erase(machine); }

  /// A machine other than `machine` whose application still relies on a hold. None: there is none.
  [[nodiscard]] std::optional<fake::MachineIndex> rival_of(fake::MachineIndex machine) const;
  /// The number of applications whose last request was granted.
  [[nodiscard]] std::size_t working_count() const { return working_.size(); }

 private:
  void on_response(fake::MachineIndex machine, Instant sent_at,
                   const std::optional<net::Response>& response);

  fake::World& world_;
  Prng prng_;
  Duration lease_;
  /// When each application's holds end, in true time.
  std::map<fake::MachineIndex, Instant> held_until_;
  std::set<fake::MachineIndex> working_;
};

}  // namespace duckduckgoose::sim
