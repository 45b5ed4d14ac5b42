#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "base/types.hpp"

/// The times that limit how long a machine still answers at a virtual IP address (--vip) if no
/// process is left to remove the address. See docs/address.md.
///
/// An address is guarded if rules of nftables (os::AddressGuard) close it before the lease ends.
/// The kernel removes any other address at the end of a lifetime, which the keeper renews.
namespace duckduckgoose::keeper {

/// How long an address usually stays, at most, after its lifetime has expired. The kernel counts
/// lifetimes in whole seconds, and removes addresses late.
inline constexpr Duration kernel_is_late = std::chrono::milliseconds{1250};
inline constexpr std::chrono::seconds lifetime_min{1};
inline constexpr std::chrono::seconds lifetime_if_guarded{3};

/// How long the nftables rules let traffic reach a guarded address after each renewal. The time is
/// short even with a long promise, because the keeper can only renew while more than this time is
/// left of the lease.
[[nodiscard]] constexpr Duration address_open_for(Duration promise) {
  return std::min<Duration>(promise / 2, lifetime_if_guarded);
}

/// The time that must be left of the lease for the keeper to add or renew an address. The time is
/// kept short, so that the address stays while the command still runs on a lease that is not
/// renewed. For example, the store of --elector may be silent for 30 s of a lease of 60 s.
///
/// For a guarded address the time is address_open_for() plus a margin, because the kernel's timer
/// may start late, and may run 8 % slow while the wall clock is corrected. For any other address
/// the time is the shortest lifetime plus `kernel_is_late`. The limit is 4/5 of the promise.
[[nodiscard]] constexpr Duration lease_needed_to_renew(Duration promise, bool is_guarded) {
  constexpr Duration counts_late = std::chrono::milliseconds{100};
  const Duration needed = is_guarded ? address_open_for(promise) * 108 / 100 + counts_late
                                     : lifetime_min + kernel_is_late;
  return std::min(promise * 4 / 5, needed);
}

/// The time that is left of the lease when the keeper renews the address for the last time, outside
/// its regular interval. That renewal keeps the address almost until the command is killed. The
/// time has a margin for a keeper that wakes a little late.
[[nodiscard]] constexpr Duration lease_at_last_renewal(Duration promise, bool is_guarded) {
  return lease_needed_to_renew(promise, is_guarded) +
         std::min<Duration>(promise / 50, std::chrono::milliseconds{100});
}

/// The lifetime that the keeper sets on an address when the lease lasts for another `left`. A
/// guarded address needs a lifetime only in case somebody removes its nftables rules.
[[nodiscard]] constexpr std::chrono::seconds address_lifetime(Duration left, bool is_guarded) {
  if (is_guarded) return lifetime_if_guarded;
  return std::max(lifetime_min, std::chrono::floor<std::chrono::seconds>(left - kernel_is_late));
}
/// The shortest interval between two renewals of the lifetime of an address.
[[nodiscard]] constexpr Duration renew_address_after(bool is_guarded) {
  return is_guarded ? std::chrono::seconds{1} : std::chrono::milliseconds{200};
}

/// The shortest interval between two renewals of the nftables rules that keep an address open.
[[nodiscard]] constexpr Duration open_address_every(Duration promise) {
  return std::min(promise / 12, renew_address_after(true));
}

/// How long an address without a guard mostly stays after the end of the lease.
[[nodiscard]] constexpr Duration address_outlives_lease(Duration promise) {
  return std::max<Duration>(Duration{0}, lifetime_min + kernel_is_late - promise * 4 / 5);
}
/// The longest time for which a kernel was ever seen to keep an address after the lease.
inline constexpr Duration address_outlives_lease_max = std::chrono::seconds{6};

/// A request to the keeper to add the addresses of --vip to this machine, as soon as no other
/// machine has them.
struct TakeAddresses {
  /// Before this time another machine may have the addresses, even if no process is left there.
  Instant free_at{};
  /// Between `free_at` and this time the keeper takes the addresses only if no other machine
  /// answers a probe for them. From this time on the keeper takes them without a probe.
  Instant surely_free_at{};
};

/// The times at which the addresses of a machine that fell silent are free. The lease of that
/// machine ended at `lease_end`, and its promise was `promise`.
[[nodiscard]] constexpr TakeAddresses take_addresses_after(Instant lease_end, Duration promise) {
  return {.free_at = lease_end + address_outlives_lease(promise),
          .surely_free_at = lease_end + address_outlives_lease_max};
}

}  // namespace duckduckgoose::keeper
