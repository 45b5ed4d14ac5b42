#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/types.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::fake {

class World;

/// The virtual IPs (--vip) on all machines of a World, each with a lifetime. The functions in
/// os/vip/virtual_address.hpp use these instead of the system's addresses.
///
/// A machine *has* an address while it receives packets for it and responds to its neighbours: the
/// address is assigned, and neither an os::AddressGuard nor close() is blocking its packets.
class Addresses {
 public:
  explicit Addresses(World& world) : world_{world} {}

  /// Adds an address, or restarts its lifetime if it is already assigned. As in a real kernel, a
  /// closed address stays closed.
  void keep(std::size_t machine, const std::string& address, Duration lifetime);
  void close(std::size_t machine, const std::string& address);
  void remove(std::size_t machine, const std::string& address);
  /// Called when the machine loses power.
  void remove_all(std::size_t machine);

  /// From this call on, the machine has the address only while open() keeps it open.
  void guard(std::size_t machine, const std::string& address);
  void open(std::size_t machine, const std::string& address, Duration time);
  void remove_guard(std::size_t machine, const std::string& address);

  [[nodiscard]] bool is_set(std::size_t machine, const std::string& address) const;
  [[nodiscard]] bool is_guarded(std::size_t machine, const std::string& address) const;
  /// True if any other machine has the address.
  [[nodiscard]] bool is_elsewhere(std::size_t machine, const std::string& address) const;

  /// Called when a machine gains or loses an address.
  std::function<void(std::size_t machine, bool is_here)> on_change;
  /// Called when a machine announces an address to its neighbours.
  std::function<void(std::size_t machine)> on_announcement;
  /// The machines whose link for the virtual IPs is down. Their other traffic is unaffected.
  std::set<std::size_t> links_down;
  /// The machines whose interface for the virtual IPs has no address of its own.
  std::set<std::size_t> unconfigured;
  /// The machines on which os::renew_address() fails.
  std::set<std::size_t> cannot_add;
  /// The machines on which os::check_no_local_conflict() fails.
  std::set<std::size_t> conflicting;
  /// The machines on which os::AddressGuard::open() fails.
  std::set<std::size_t> cannot_open;

 private:
  using Place = std::pair<std::size_t, std::string>;  ///< Machine and address.
  struct Address {
    bool is_set = false;
    net::TimerId end{};  ///< The event that expires the address.
    bool is_closed = false;
    bool is_guarded = false;
    bool is_open = false;   ///< The address's guard is letting packets through.
    net::TimerId closes{};  ///< The event at which the guard closes the address.
    bool is_here = false;   ///< The last value passed to `on_change`.
  };
  void tell(const Place& place);

  World& world_;
  std::map<Place, Address> all_;
};

}  // namespace duckduckgoose::fake
