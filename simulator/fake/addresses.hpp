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

/// The addresses of --vip on all machines of a World, each with a lifetime. The functions of
/// os/vip/virtual_address.hpp use them in the place of the system's addresses.
///
/// A machine *has* an address while it receives packets for it, and answers neighbours: the address
/// is set, and neither an os::AddressGuard nor close() keeps the packets away.
class Addresses {
 public:
  explicit Addresses(World& world) : world_{world} {}

  /// Adds an address. If it is there already, its lifetime begins again; as in a real kernel, a
  /// closed one stays closed.
  void keep(std::size_t machine, const std::string& address, Duration lifetime);
  void close(std::size_t machine, const std::string& address);
  void remove(std::size_t machine, const std::string& address);
  /// The machine loses its power.
  void remove_all(std::size_t machine);

  /// From now on the machine has the address only while somebody opens it.
  void guard(std::size_t machine, const std::string& address);
  void open(std::size_t machine, const std::string& address, Duration time);
  void remove_guard(std::size_t machine, const std::string& address);

  [[nodiscard]] bool is_set(std::size_t machine, const std::string& address) const;
  [[nodiscard]] bool is_guarded(std::size_t machine, const std::string& address) const;
  /// True if another machine than this one has the address.
  [[nodiscard]] bool is_elsewhere(std::size_t machine, const std::string& address) const;

  /// Called when a machine has got an address, and when it has lost it.
  std::function<void(std::size_t machine, bool is_here)> on_change;
  /// Called when a machine announces an address to its neighbours.
  std::function<void(std::size_t machine)> on_announcement;
  /// The machines whose link for the addresses is down. Their other traffic is not affected.
  std::set<std::size_t> links_down;

 private:
  using Place = std::pair<std::size_t, std::string>;  ///< Machine and address.
  struct Address {
    bool is_set = false;
    net::TimerId end{};  ///< The event that ends its lifetime.
    bool is_closed = false;
    bool is_guarded = false;
    bool is_open = false;   ///< The guard of the address lets packets pass.
    net::TimerId closes{};  ///< The event at which the guard closes the address.
    bool is_here = false;   ///< The value that `on_change` was last told.
  };
  void tell(const Place& place);

  World& world_;
  std::map<Place, Address> all_;
};

}  // namespace duckduckgoose::fake
