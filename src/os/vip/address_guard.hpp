#pragma once

#include <expected>
#include <string>

#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Firewall rules that let this machine receive packets for a virtual IP only while a process keeps
/// calling open(). If the calls stop because all processes are dead or stopped, the kernel drops
/// those packets. It also drops its own ARP and NDP replies, so that no neighbour learns that the
/// address is here. Packets that this machine merely forwards or overhears are never affected.
///
/// This needs no process or timer, because the kernel checks the expiry time for each packet.
class AddressGuard {
 public:
  /// Each open() lets packets through for `open_time`.
  AddressGuard(VirtualAddress address, Duration open_time);

  /// Checks that install() can succeed here: the kernel accepts the rules, and the address is not
  /// on the loopback interface. A router reaches a loopback address without ARP or NDP, so the
  /// rules could not stop it from sending packets here. The error is a clause that gives the cause.
  [[nodiscard]] static std::expected<void, std::string> check_support(
      const VirtualAddress& address);

  /// Installs the rules, which can take a few milliseconds. If the machine already has the address,
  /// its packets are dropped until the first open(). The rules lapse 10 s after the last open().
  /// The error is a clause that gives the cause.
  [[nodiscard]] std::expected<void, std::string> install(const AddressCache& cache) const;
  /// True if the rules are installed. False: they have been removed, for example by `nft flush
  /// ruleset`, or replaced by saved rules with a different `open_time`.
  [[nodiscard]] bool is_installed() const;
  void remove() const;

  /// Lets packets through for `open_time` from now. The error is a clause that gives the cause.
  [[nodiscard]] std::expected<void, std::string> open() const;

 private:
  VirtualAddress address_;
  Duration open_time_;
};

}  // namespace duckduckgoose::os
