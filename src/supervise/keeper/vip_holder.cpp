#include "supervise/keeper/vip_holder.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "supervise/keeper_core/vip_timing.hpp"

namespace duckduckgoose::keeper {
namespace {

/// When to announce an address to the neighbours after adding it. The announcement is repeated
/// because packets can be lost, and a switch can be slow to learn which port leads here.
constexpr std::array<Duration, 4> announce_after{
    std::chrono::milliseconds{0}, std::chrono::milliseconds{100}, std::chrono::milliseconds{1100},
    std::chrono::milliseconds{3000}};
/// After the initial announcements, one is sent at this interval. If the previous holder is a
/// paused VM, it can resume at any time and answer the ARP requests that have queued up. This
/// machine cannot see those replies, and a router might cache them for hours.
constexpr Duration announce_interval = std::chrono::seconds{2};

/// The delay between adding an address and the first probe for conflicts. Until then, a stale
/// packet from the previous goose's machine might still be in flight.
constexpr Duration first_probe_delay = std::chrono::seconds{1};
constexpr Duration probe_interval = std::chrono::seconds{10};
/// How long to wait for probe replies. The first timeout covers the worst case, and the second
/// covers the usual case.
constexpr Duration probe_timeout = std::chrono::milliseconds{500};
constexpr Duration quick_probe_timeout = std::chrono::milliseconds{20};

}  // namespace

VipHolder::VipHolder(const Host& host, const os::Workload& workload)
    : host_{host},
      addresses_{workload.addresses},
      containment_{workload.containment},
      are_guarded_{os::has_guarded_vips(workload)},
      vip_release_{workload.addresses},
      links_down_(workload.addresses.size()) {}

void VipHolder::remove_guards() const {
  if (may_have_addresses_ || is_releasing()) return;
  for (const os::AddressGuard& it : guards_) it.remove();
}

std::expected<void, std::string> VipHolder::maintain(const Beat& beat) {
  if (beat.promise != guards_promise_) set_guards(beat.promise);
  if (!request_) {
    static_cast<void>(release());  // retried on the next call if it fails
    return {};
  }
  const Instant now = host_.now();
  if (!held_since_ && !are_addresses_free(now)) return {};
  if (auto renewed = renew(beat, now); !renewed) return renewed;
  announce(beat, now);
  if (held_since_ && now >= probe_at_) {
    send_probes(now, probe_timeout);
    probe_at_ = now + probe_interval;
  }
  return {};
}

/// The rules are installed while the node is still a duck, so that they do not delay a failover.
void VipHolder::set_guards(Duration promise) {
  guards_promise_ = promise;
  guards_.clear();
  if (!are_guarded_) return;
  for (const os::VirtualAddress& it : addresses_) {
    static_cast<void>(guards_.emplace_back(it, address_open_time(promise)).install());
  }
}

/// On a machine without guards, the kernel might keep an address longer than it should. We
/// therefore probe the neighbours, and wait for as long as one of them still has the address.
bool VipHolder::are_addresses_free(Instant now) {
  if (now >= request_->surely_free_at) return true;
  if (!probes_.empty()) {
    if (now < probe_deadline_) return false;
    if (!read_probes() && now >= request_->free_at) return true;
  }
  if (now >= request_->free_at - quick_probe_timeout) send_probes(now, quick_probe_timeout);
  return false;
}

std::expected<void, std::string> VipHolder::renew(const Beat& beat, Instant now) {
  const Duration left = beat.lease_end ? *beat.lease_end - now : Duration{0};
  const Duration until_last = left - lease_at_last_renewal(beat.promise, are_guarded_);
  const bool is_last = now >= last_renewal_at_ && until_last <= Duration{0};
  last_renewal_at_ = until_last > Duration{0} ? now + until_last : Instant::max();
  if (held_since_ && now < renew_guards_at_ && !is_last && !is_overdue_) return {};
  renew_guards_at_ = now + address_open_interval(beat.promise);
  const bool was_overdue =
      std::exchange(is_overdue_, left < lease_needed_to_renew(beat.promise, are_guarded_));
  if (is_overdue_ || is_forbidden()) return {};
  const bool is_due = now >= renew_at_ || is_last;
  // Adding an address that is still being released would renew its lifetime, but this machine would
  // not receive its traffic. It must be removed first.
  if (!held_since_ && !vip_release_.finish()) {
    return std::unexpected(
        "cannot add the virtual IP: it must first be removed from the interface, and that failed");
  }
  for (std::size_t i = 0; i < guards_.size(); ++i) {
    // Somebody might have removed the rules, or the interface along with its address.
    const bool is_lost = is_due && held_since_ && !os::has_address(addresses_[i]);
    const bool needs_rules = is_lost || (is_due && !guards_[i].is_installed());
    if (needs_rules && !guards_[i].install()) {
      // The other machines rely on these rules, so they would not wait for the addresses to expire
      // if this machine crashed.
      static_cast<void>(release());
      return std::unexpected("cannot install the nftables rules for the virtual IP " +
                             addresses_[i].text +
                             ", so this machine cannot use the address; check `nft list ruleset`, "
                             "then restart duckduckgoose");
    }
    guards_[i].open();
  }
  if (is_due) {
    if (auto kept = renew_lifetime(left); !kept) return kept;
    renew_at_ = now + address_renew_interval(are_guarded_);
    watch_links(now);
  }
  // Neighbours whose requests went unanswered would ask again only after a second.
  if (!held_since_ || was_overdue) {
    announcing_since_ = now;
    announcement_count_ = 0;
  }
  if (!held_since_) {
    held_since_ = now;
    probe_at_ = now + first_probe_delay;
  }
  // If this process has just stalled, the lease might have expired. In that case we have added back
  // addresses that the kernel or the node had already removed.
  if (host_.now() >= *beat.lease_end || is_forbidden()) static_cast<void>(release());
  return {};
}

std::expected<void, std::string> VipHolder::renew_lifetime(Duration left) {
  may_have_addresses_ = true;
  const auto lifetime = address_lifetime(left, are_guarded_);
  for (const os::VirtualAddress& it : addresses_) {
    if (auto kept = os::renew_address(it, lifetime); !kept) {
      static_cast<void>(release());
      return kept;
    }
  }
  return {};
}

/// Announcements are lost while a link is down, so they start over when the link comes back up.
void VipHolder::watch_links(Instant now) {
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    const bool is_down = os::is_link_down(addresses_[i]);
    if (links_down_[i] && !is_down) {
      announcing_since_ = now;
      announcement_count_ = 0;
    }
    links_down_[i] = is_down;
  }
}

/// If this process was frozen past its lease, an announcement would draw the traffic away from the
/// machine that has the addresses now.
void VipHolder::announce(const Beat& beat, Instant now) {
  if (const auto at = announce_at(); !at || now < *at) return;
  ++announcement_count_;
  announced_at_ = now;
  if (!beat.lease_end || now >= *beat.lease_end || is_forbidden()) return;
  for (const os::VirtualAddress& it : addresses_) os::announce_address(it);
}

std::optional<Instant> VipHolder::announce_at() const {
  if (!held_since_) return std::nullopt;
  if (announcement_count_ >= announce_after.size()) return announced_at_ + announce_interval;
  return announcing_since_ + announce_after.at(announcement_count_);
}

/// The kernel buffers the replies until read_probes() collects them all.
void VipHolder::send_probes(Instant now, Duration time) {
  probe_deadline_ = now + time;
  probes_.clear();
  for (const os::VirtualAddress& it : addresses_) probes_.emplace_back(it).send_request();
}

std::optional<AddressConflict> VipHolder::read_probes() {
  const std::vector<os::ArpNdpProbe> probes = std::exchange(probes_, {});
  for (std::size_t i = 0; i < probes.size(); ++i) {
    if (const auto mac = probes[i].next_announcer()) {
      return AddressConflict{.index = i, .mac = *mac};
    }
  }
  return std::nullopt;
}

std::optional<AddressProbed> VipHolder::probe_result() {
  if (!held_since_ || probes_.empty() || host_.now() < probe_deadline_) return std::nullopt;
  return AddressProbed{read_probes()};
}

std::optional<Instant> VipHolder::wake_at() const {
  if (is_releasing()) return host_.now() + os::VipRelease::poll_interval;
  if (!request_) return std::nullopt;
  const Instant probed_at = probes_.empty() ? probe_at_ : probe_deadline_;
  const Instant renewed_at = std::min(std::max(renew_at_, renew_guards_at_), last_renewal_at_);
  if (held_since_) return std::min({probed_at, renewed_at, announce_at().value_or(probed_at)});
  if (host_.now() >= request_->surely_free_at) return std::nullopt;  // wait for the next beat
  return probes_.empty() ? request_->free_at - quick_probe_timeout : probe_deadline_;
}

bool VipHolder::release() {
  request_.reset();
  held_since_.reset();
  renew_at_ = {};
  probes_.clear();
  const Instant now = host_.now();
  may_have_addresses_ = may_have_addresses_ && !vip_release_.begin(now);
  vip_release_.resume(now);
  return !may_have_addresses_;
}

}  // namespace duckduckgoose::keeper
