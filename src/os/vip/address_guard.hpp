#pragma once

#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Firewall rules that let this machine receive packets for a virtual address only while a process
/// calls open() again and again. If no process does, because all are dead or stopped, the kernel
/// drops the packets. It also drops its own ARP and NDP answers, so no neighbour learns that the
/// address is here. Packets that this machine only forwards or overhears are never touched.
///
/// The kernel needs no process and no timer for that: it looks at the time when a packet comes.
class AddressGuard {
 public:
  /// Each open() lets packets pass for the time `opens_for`.
  AddressGuard(VirtualAddress address, Duration opens_for);

  /// True if set() can succeed here: the kernel takes such rules, and the address is not on lo. A
  /// router reaches an address on lo without ARP or NDP, so the rules could not keep it away.
  [[nodiscard]] static bool works_for(const VirtualAddress& address);

  /// Sets the rules. If the machine has the address, the address is closed until the first open().
  /// The rules have no effect any more 10 s after the last open(). The call may take some
  /// milliseconds.
  [[nodiscard]] bool set() const;
  /// True if the rules are in place. False: somebody has removed them, as `nft flush ruleset` does,
  /// or has loaded saved rules that open the address for another time.
  [[nodiscard]] bool is_set() const;
  void remove() const;

  void open() const;

 private:
  VirtualAddress address_;
  Duration opens_for_;
  Descriptor frames_;  ///< The socket that sends the frames by which open() opens the address.
};

}  // namespace duckduckgoose::os
