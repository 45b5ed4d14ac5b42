#pragma once

#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Firewall rules that let this machine receive packets for a virtual address only while a process
/// keeps calling open(). If the calls stop, because all processes are dead or stopped, the kernel
/// drops the packets. The kernel also drops its own ARP and NDP answers, so no neighbour learns
/// that the address is here. The rules never touch packets that this machine only forwards or
/// overhears.
///
/// The dropping needs no process and no timer, because the kernel checks the time for each packet.
class AddressGuard {
 public:
  /// Each open() lets packets pass for the time `opens_for`.
  AddressGuard(VirtualAddress address, Duration opens_for);

  /// True if set() can succeed on this machine: the kernel supports such rules, and the address is
  /// not on the loopback interface. A router reaches an address on loopback without ARP or NDP, so
  /// the rules could not stop the router from sending packets here.
  [[nodiscard]] static bool works_for(const VirtualAddress& address);

  /// Installs the firewall rules. If the machine has the address, its packets are dropped until the
  /// first open(). The rules lose their effect 10 s after the last open(). The call may take some
  /// milliseconds.
  [[nodiscard]] bool set() const;
  /// True if the rules are installed. False: somebody has removed them, as `nft flush ruleset`
  /// does, or has loaded saved rules with a different `opens_for`.
  [[nodiscard]] bool is_set() const;
  void remove() const;

  void open() const;

 private:
  VirtualAddress address_;
  Duration opens_for_;
  /// The socket on which open() sends the frames that make the rules let packets pass.
  Descriptor frames_;
};

}  // namespace duckduckgoose::os
