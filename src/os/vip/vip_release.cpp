#include "os/vip/vip_release.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::os {
namespace {

/// The time budget per call for resetting connections, across all addresses. The process can do
/// nothing else during that time.
constexpr Duration reset_time_per_call = std::chrono::milliseconds{2};

}  // namespace

bool VipRelease::begin(Instant now) {
  bool are_closed = true;
  for (const VirtualAddress& it : addresses_) are_closed = begin(it, now) && are_closed;
  return are_closed;
}

/// Starts listening before releasing the address, because the next goose might announce it
/// immediately.
bool VipRelease::begin(const VirtualAddress& address, Instant now) {
  const bool is_leaving =
      std::ranges::find(pending_, address, &PendingRelease::address) != pending_.end();
  if (is_leaving || !has_address(address)) return true;
  PendingRelease leaving{.address = address,
                         .since = now,
                         .probe = ArpNdpProbe{address},
                         .reset = ConnectionReset{address}};
  if (!close_address(address)) return remove_address(address);
  pending_.push_back(std::move(leaving));
  return true;
}

void VipRelease::resume(Instant now) {
  if (pending_.empty()) return;
  const Duration share = reset_time_per_call / static_cast<int>(pending_.size());
  std::erase_if(pending_, [now, share](PendingRelease& it) { return resume(it, now, share); });
}

/// Returns true once there is nothing left to do for the address. If the address cannot be removed,
/// it expires anyway.
bool VipRelease::resume(PendingRelease& it, Instant now, Duration time_to_reset) {
  // If the interface went down and came back up, the kernel has resumed receiving for the address.
  static_cast<void>(close_address(it.address));
  const bool is_due = it.reset_since || now >= it.since + timeout || it.probe.next_announcer();
  if (!is_due) return false;
  if (!it.reset_since) it.reset_since = now;
  if (!it.reset.resume(time_to_reset) && now < *it.reset_since + reset_timeout) return false;
  static_cast<void>(remove_address(it.address));
  return true;
}

bool VipRelease::finish() {
  pending_.clear();
  return std::ranges::all_of(addresses_, remove_address);
}

}  // namespace duckduckgoose::os
