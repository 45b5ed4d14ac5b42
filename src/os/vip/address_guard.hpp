#pragma once

#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Lets this machine receive packets for an address only while somebody says again and again that
/// it may. If nobody does, because all processes are dead or stopped, the kernel drops them. It
/// also drops its answers to neighbours, so none of them learns that the address is here. Packets
/// that this machine only passes on or overhears are never touched.
///
/// The kernel needs no process and no timer for that: it looks at the time when a packet comes.
class AddressGuard {
 public:
  /// Each open() counts for `opens_for`.
  AddressGuard(VirtualAddress address, Duration opens_for);

  /// True if set() can succeed here: the kernel takes such rules, and the address is not on lo, to
  /// which a router leads that asks no neighbours.
  [[nodiscard]] static bool works_for(const VirtualAddress& address);

  /// Sets the rules. If the address is here, it is closed until the first open(). The rules have no
  /// effect any more 10 s after the last one. This may take some milliseconds.
  [[nodiscard]] bool set() const;
  /// False: somebody has removed the rules, as `nft flush ruleset` does, or has loaded saved ones
  /// that open the address for another time.
  [[nodiscard]] bool is_set() const;
  void remove() const;

  void open() const;

 private:
  VirtualAddress address_;
  Duration opens_for_;
  Descriptor frames_;  ///< Those that open the address.
};

}  // namespace duckduckgoose::os
