#include "fake/addresses.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "fake/world.hpp"
#include "os/vip/address_guard.hpp"
#include "os/vip/arp_ndp_probe.hpp"
#include "os/vip/connection_reset.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::fake {

namespace {

/// A real kernel counts lifetimes in whole seconds, and usually removes an expired address within
/// this time.
constexpr Duration late_max = std::chrono::milliseconds{1240};
/// The removal delay observed when no CPU woke up. Only a guard protects against such a delay.
constexpr Duration late_max_if_guarded = std::chrono::seconds{4};

}  // namespace

void Addresses::tell(const Place& place) {
  Address& it = all_[place];
  const bool is_here = it.is_set && !it.is_closed && (it.is_open || !it.is_guarded);
  const bool has_changed = std::exchange(it.is_here, is_here) != is_here;
  if (has_changed && on_change) on_change(place.first, is_here);
}

void Addresses::keep(std::size_t machine, const std::string& address, Duration lifetime) {
  const Place place{machine, address};
  Address& it = all_[place];
  world_.cancel(0, it.end);
  const Duration late = world_.prng.up_to(it.is_guarded ? late_max_if_guarded : late_max);
  it.end = world_.call_in_kernel(world_.now() + lifetime + late, machine,
                                 [this, machine, address] { remove(machine, address); });
  it.is_set = true;
  tell(place);
}

void Addresses::close(std::size_t machine, const std::string& address) {
  all_[{machine, address}].is_closed = true;
  tell({machine, address});
}

void Addresses::remove(std::size_t machine, const std::string& address) {
  Address& it = all_[{machine, address}];
  world_.cancel(0, it.end);
  it.is_set = false;
  it.is_closed = false;
  tell({machine, address});
}

void Addresses::remove_all(std::size_t machine) {
  for (const Place& it : all_ | std::views::keys) {
    if (it.first != machine) continue;
    remove(machine, it.second);
    remove_guard(machine, it.second);
  }
}

void Addresses::guard(std::size_t machine, const std::string& address) {
  all_[{machine, address}].is_guarded = true;
  open(machine, address, Duration{0});
}

void Addresses::open(std::size_t machine, const std::string& address, Duration time) {
  Address& it = all_[{machine, address}];
  world_.cancel(0, it.closes);
  it.is_open = time > Duration{0};
  if (it.is_open) {
    it.closes = world_.call_in_kernel(world_.now() + time, machine, [this, machine, address] {
      open(machine, address, Duration{0});
    });
  }
  tell({machine, address});
}

void Addresses::remove_guard(std::size_t machine, const std::string& address) {
  all_[{machine, address}].is_guarded = false;
  tell({machine, address});
}

bool Addresses::is_set(std::size_t machine, const std::string& address) const {
  const auto its = all_.find({machine, address});
  return its != all_.end() && its->second.is_set;
}

bool Addresses::is_guarded(std::size_t machine, const std::string& address) const {
  const auto its = all_.find({machine, address});
  return its != all_.end() && its->second.is_guarded;
}

bool Addresses::is_elsewhere(std::size_t machine, const std::string& address) const {
  return std::ranges::any_of(all_, [&](const auto& it) {
    return it.second.is_here && it.first.first != machine && it.first.second == address;
  });
}

}  // namespace duckduckgoose::fake

namespace duckduckgoose::os {

using fake::World;

namespace {

fake::MachineIndex this_machine() { return World::the().machine_of(World::the().running()); }

}  // namespace

/// The query never fails, and the functions below do not use its result.
const AddressCache::Listing& AddressCache::read(int family) const { return by_family_[family]; }

std::expected<void, std::string> renew_address(const VirtualAddress& address,
                                               std::chrono::seconds lifetime,
                                               const AddressCache& /*cache*/) {
  if (World::the().addresses.cannot_add.contains(this_machine()))
    return std::unexpected("cannot add " + address.text);
  World::the().addresses.keep(this_machine(), address.text, lifetime);
  return {};
}

std::expected<void, std::string> check_no_local_conflict(const VirtualAddress& address,
                                                         const AddressCache& /*cache*/) {
  if (World::the().addresses.conflicting.contains(this_machine()))
    return std::unexpected(address.text + " is already configured");
  return {};
}

bool has_address(const VirtualAddress& address, const AddressCache& /*cache*/) {
  return World::the().addresses.is_set(this_machine(), address.text);
}

bool is_own_address(const std::string& ip) { return ip == World::the().here().address; }

bool close_address(const VirtualAddress& address) {
  World::the().addresses.close(this_machine(), address.text);
  return true;
}

bool remove_address(const VirtualAddress& address, const AddressCache& /*cache*/) {
  World::the().addresses.remove(this_machine(), address.text);
  return true;
}

AddressGuard::AddressGuard(VirtualAddress address, Duration open_time)
    : address_{std::move(address)}, open_time_{open_time} {}
std::expected<void, std::string> AddressGuard::check_support(const VirtualAddress& /*address*/) {
  return {};
}
std::expected<void, std::string> AddressGuard::install(const AddressCache& /*cache*/) const {
  World::the().addresses.guard(this_machine(), address_.text);
  return {};
}
bool AddressGuard::is_installed() const {
  return World::the().addresses.is_guarded(this_machine(), address_.text);
}
void AddressGuard::remove() const {
  World::the().addresses.remove_guard(this_machine(), address_.text);
}
std::expected<void, std::string> AddressGuard::open() const {
  if (World::the().addresses.cannot_open.contains(this_machine()))
    return std::unexpected("the frame was not sent");
  World::the().addresses.open(this_machine(), address_.text, open_time_);
  return {};
}

void announce_address(const VirtualAddress& /*address*/) {
  if (const auto& tell = World::the().addresses.on_announcement) tell(this_machine());
}

/// An interface named "reliable" never goes down.
bool is_link_down(const VirtualAddress& address) {
  return address.interface != "reliable" &&
         World::the().addresses.links_down.contains(this_machine());
}

/// An interface's name says what it is: "missing", "disabled", "bridge", or else an ordinary one.
bool has_interface(const VirtualAddress& address) { return address.interface != "missing"; }
bool is_link_enabled(const VirtualAddress& address) {
  return has_interface(address) && address.interface != "disabled";
}
bool has_virtual_carrier(const VirtualAddress& address) { return address.interface == "bridge"; }

bool is_unconfigured(const VirtualAddress& /*address*/, const AddressCache& /*cache*/) {
  return World::the().addresses.unconfigured.contains(this_machine());
}

bool has_own_address(const VirtualAddress& address, const AddressCache& cache) {
  return has_interface(address) && !is_unconfigured(address, cache);
}

Reachability reachability(const VirtualAddress& address, const AddressCache& cache) {
  return is_unconfigured(address, cache) && !address.prefix ? Reachability::no_network
                                                            : Reachability::network;
}

void ArpNdpProbe::listen() {}
void ArpNdpProbe::send_requests() const {}
std::vector<ArpNdpProbe::Claim> ArpNdpProbe::read_claims() const {
  std::vector<Claim> claims;
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    if (World::the().addresses.is_elsewhere(this_machine(), addresses_[i].text))
      claims.push_back({.index = i});
  }
  return claims;
}

bool ConnectionReset::resume(Duration /*time*/) { return true; }

}  // namespace duckduckgoose::os
