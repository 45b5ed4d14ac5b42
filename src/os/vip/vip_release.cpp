#include "os/vip/vip_release.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::os {
namespace {

/// The time budget per call for resetting connections. The process can do nothing else during
/// that time.
constexpr Duration reset_time_per_call = std::chrono::milliseconds{2};
/// How many addresses one call closes again. Each takes about 20 µs.
constexpr std::size_t closes_per_call = 16;

}  // namespace

/// Starts listening before releasing an address, because the next holder might announce it
/// immediately.
bool VipRelease::begin(Instant now) {
  const AddressCache cache;
  bool are_closed = true;
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    const VirtualAddress& address = addresses_[i];
    const bool is_leaving = std::ranges::count(pending_, i, &PendingRelease::index) > 0;
    if (is_leaving || !has_address(address, cache)) continue;
    if (pending_.empty()) probe_.listen();
    if (close_address(address)) {
      pending_.push_back({.index = i});
      since_ = now;
      reset_.reset();
      step_ = Step::closed;
    } else if (!remove_address(address)) {
      are_closed = false;
    }
  }
  return are_closed;
}

/// Removes only one address per call, so that many of them do not block the process. If an address
/// cannot be removed, it expires anyway.
void VipRelease::resume(Instant now) {
  if (pending_.empty()) return;
  const std::vector<ArpNdpProbe::Claim> claims = probe_.read_claims();
  const std::size_t stride = (addresses_.size() + closes_per_call - 1) / closes_per_call;
  ++call_count_;
  for (PendingRelease& it : pending_) {
    // If the interface went down and came back up, the kernel has resumed receiving for the
    // address.
    if ((it.index + call_count_) % stride == 0)
      static_cast<void>(close_address(addresses_[it.index]));
    if (std::ranges::count(claims, it.index, &ArpNdpProbe::Claim::index) > 0) it.is_claimed = true;
  }
  if (step_ == Step::closed) begin_reset_if_due(now);
  if (step_ == Step::resetting) continue_reset(now);
  if (step_ == Step::removing) {
    static_cast<void>(remove_address(addresses_[pending_.back().index]));
    pending_.pop_back();
  }
}

void VipRelease::begin_reset_if_due(Instant now) {
  if (now < since_ + timeout && !std::ranges::all_of(pending_, &PendingRelease::is_claimed)) return;
  std::vector<VirtualAddress> released;
  released.reserve(pending_.size());
  for (const PendingRelease& it : pending_) released.push_back(addresses_[it.index]);
  reset_.emplace(std::move(released));
  step_ = Step::resetting;
}

void VipRelease::continue_reset(Instant now) {
  const bool is_done = reset_->resume(reset_time_per_call) || now >= since_ + reset_timeout;
  if (!is_done) return;
  reset_.reset();
  step_ = Step::removing;
}

bool VipRelease::finish() {
  reset_.reset();
  step_ = Step::closed;
  pending_.clear();
  const AddressCache cache;
  return std::ranges::all_of(addresses_, [&](const auto& it) { return remove_address(it, cache); });
}

}  // namespace duckduckgoose::os
