#include "supervise/keeper/vip_link.hpp"

#include <sys/socket.h>

#include <utility>

namespace duckduckgoose::keeper {

/// The command might need the address in order to start, so it is withheld only if the interface
/// looks exactly as NetworkManager leaves it.
void VipLink::begin_turn(const os::VirtualAddress& address, Instant now,
                         const os::AddressCache& cache) {
  is_withheld_ = os::is_link_down(address) && os::is_link_enabled(address) &&
                 !os::has_virtual_carrier(address) && os::is_unconfigured(address, cache);
  if (is_withheld_) down_at_ = now;
}

/// A deleted interface is left to the renewal, which then fails.
void VipLink::review(const os::VirtualAddress& address, Instant now,
                     const os::AddressCache& cache) {
  const bool is_present = os::has_address(address, cache);
  if (is_present || !os::has_interface(address) || os::has_virtual_carrier(address)) {
    is_withheld_ = false;
  } else if (os::is_link_down(address)) {
    is_withheld_ = true;
    down_at_ = now;
  } else {
    // An address that no client could reach yet loses nothing by waiting for DHCP, however long.
    is_withheld_ = os::is_unconfigured(address, cache) &&
                   (was_down_recently(now) ||
                    os::reachability(address, cache) == os::Reachability::no_network);
  }
}

bool VipLink::excuse_failure(const os::VirtualAddress& address, Instant now) {
  if (os::is_link_down(address)) down_at_ = now;
  is_withheld_ = address.family == AF_INET6 && was_down_recently(now) &&
                 os::has_interface(address) && os::check_no_local_conflict(address);
  return is_withheld_;
}

bool VipLink::poll(const os::VirtualAddress& address, Instant now) {
  const bool was_down = std::exchange(is_down_, os::is_link_down(address));
  if (is_down_) down_at_ = now;
  return was_down && !is_down_;
}

}  // namespace duckduckgoose::keeper
