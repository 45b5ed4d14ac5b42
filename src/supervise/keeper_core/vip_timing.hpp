#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "base/types.hpp"

/// Timings that limit how long a machine keeps responding at a virtual IP (--vip) when no process
/// is left to remove it. See docs/virtual-ip.md.
///
/// An address is guarded if nftables rules (os::AddressGuard) block it before the lease expires. An
/// unguarded address has a lifetime that the keeper renews, and the kernel removes the address when
/// that lifetime expires.
namespace duckduckgoose::keeper {

/// The usual upper bound on how long an address lingers after its lifetime has expired. The kernel
/// counts lifetimes in whole seconds and removes addresses late.
inline constexpr Duration kernel_lag = std::chrono::milliseconds{1250};
inline constexpr std::chrono::seconds lifetime_min{1};
inline constexpr std::chrono::seconds lifetime_if_guarded{3};

/// How long the nftables rules let traffic reach a guarded address after each renewal. This is
/// short even with a long promise, because the keeper can renew only while the lease has more than
/// this time left.
[[nodiscard]] constexpr Duration address_open_time(Duration promise) {
  return std::min<Duration>(promise / 2, lifetime_if_guarded);
}

/// How much of the lease must remain for the keeper to add or renew an address. This is kept short
/// so that the address stays up while the command is running on a lease that is not being renewed.
/// For example, an external store (--elector) can be unreachable for 30 s of a 60 s lease.
///
/// For a guarded address, it is address_open_time() plus a margin, because the kernel's timer can
/// start late and can run 8% slow while the wall clock is being slewed. For an unguarded address,
/// it is the minimum lifetime plus `kernel_lag`. It is capped at 4/5 of the promise.
[[nodiscard]] constexpr Duration lease_needed_to_renew(Duration promise, bool is_guarded) {
  constexpr Duration counts_late = std::chrono::milliseconds{100};
  const Duration needed =
      is_guarded ? address_open_time(promise) * 108 / 100 + counts_late : lifetime_min + kernel_lag;
  return std::min(promise * 4 / 5, needed);
}

/// How much of the lease remains at the keeper's final renewal. That renewal is in addition to the
/// regular ones, and keeps the address up almost until the command is killed. Includes a margin for
/// a late wake-up.
[[nodiscard]] constexpr Duration lease_at_last_renewal(Duration promise, bool is_guarded) {
  return lease_needed_to_renew(promise, is_guarded) +
         std::min<Duration>(promise / 50, std::chrono::milliseconds{100});
}

/// The lifetime that the keeper sets on an address when the lease has `left` remaining. A guarded
/// address needs a lifetime only in case somebody removes its nftables rules.
[[nodiscard]] constexpr std::chrono::seconds address_lifetime(Duration left, bool is_guarded) {
  if (is_guarded) return lifetime_if_guarded;
  return std::max(lifetime_min, std::chrono::floor<std::chrono::seconds>(left - kernel_lag));
}
/// The minimum interval between renewals of an address's lifetime.
[[nodiscard]] constexpr Duration address_renew_interval(bool is_guarded) {
  return is_guarded ? std::chrono::seconds{1} : std::chrono::milliseconds{200};
}

/// The minimum interval between renewals of the nftables rules that keep an address open.
[[nodiscard]] constexpr Duration address_open_interval(Duration promise) {
  return std::min(promise / 12, address_renew_interval(true));
}

/// How long an unguarded address usually lingers after the lease has expired.
[[nodiscard]] constexpr Duration address_linger(Duration promise) {
  return std::max<Duration>(Duration{0}, lifetime_min + kernel_lag - promise * 4 / 5);
}
/// The longest that a kernel has ever been observed to keep an address after the lease expired.
inline constexpr Duration address_linger_max = std::chrono::seconds{6};

/// Asks the keeper to add the virtual IPs to this machine as soon as no other machine has them.
struct TakeAddresses {
  /// Until this time another machine might have the addresses, even if all its processes are dead.
  Instant free_at{};
  /// Between `free_at` and this time, the keeper adds the addresses only if no other machine
  /// responds to a probe for them. After that, it adds them without probing.
  Instant surely_free_at{};
};

/// When the addresses of an unreachable machine become free, given that machine's `lease_end` and
/// `promise`.
[[nodiscard]] constexpr TakeAddresses take_addresses_after(Instant lease_end, Duration promise) {
  return {.free_at = lease_end + address_linger(promise),
          .surely_free_at = lease_end + address_linger_max};
}

}  // namespace duckduckgoose::keeper
