#include "supervise/keeper/vip_holder.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "supervise/keeper_core/vip_timing.hpp"

namespace duckduckgoose::keeper {
namespace {

/// The delay between adding an address and the first probe for conflicts. Until then, a stale
/// packet from the previous holder's machine might still be in flight.
constexpr Duration first_probe_delay = std::chrono::seconds{1};
constexpr Duration probe_interval = std::chrono::seconds{10};
/// How long to wait for probe replies. The first timeout covers the worst case, and the second
/// covers the usual case.
constexpr Duration probe_timeout = std::chrono::milliseconds{500};
constexpr Duration quick_probe_timeout = std::chrono::milliseconds{20};
/// Keeps repeated quick probes for many addresses from flooding the network.
constexpr Duration probe_pause_per_address = std::chrono::milliseconds{10};

/// No two keepers on a machine have the same addresses.
std::uint64_t seed_of(const std::vector<os::VirtualAddress>& addresses) {
  std::uint64_t seed = 0;
  for (const os::VirtualAddress& it : addresses) {
    for (const char digit : it.text) seed = seed * 131 + static_cast<unsigned char>(digit);
  }
  return seed;
}

}  // namespace

VipHolder::VipHolder(const Host& host, const os::Workload& workload)
    : host_{host},
      addresses_{workload.addresses},
      containment_{workload.containment},
      are_guarded_{os::has_guarded_vips(workload)},
      has_hook_{!workload.on_goose.empty()},
      has_health_check_{!workload.health_check.empty()},
      vip_release_{workload.addresses},
      renewals_{are_guarded_},
      renew_at_(addresses_.size()),
      links_(addresses_.size()),
      announcements_{addresses_.size(), seed_of(addresses_)},
      probe_{addresses_} {}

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
  if (!held_since_ && (!are_addresses_free(now) || awaits_links(beat, now))) return {};
  if (auto renewed = renew(beat, now); !renewed) return renewed;
  announce(beat, now);
  if (held_since_ && now >= probe_at_) {
    send_probes(now, probe_timeout);
    probe_at_ = now + probe_interval;
  }
  return {};
}

/// With a hook, the goose does not move a service away from an interface that has lost its own
/// address, so the health check must be able to.
bool VipHolder::is_unplugged() const {
  const auto is_dead = [this](const VipLink& it) {
    return it.was_down_recently(host_.now()) || (it.is_withheld() && !has_hook_);
  };
  const os::AddressCache cache;
  const auto is_missing = [&](const os::VirtualAddress& it) { return !os::has_address(it, cache); };
  return std::ranges::all_of(links_, is_dead) && std::ranges::any_of(addresses_, is_missing);
}

/// The rules are installed before this machine becomes the holder, so that they do not delay a
/// failover.
void VipHolder::set_guards(Duration promise) {
  guards_promise_ = promise;
  guards_.clear();
  if (!are_guarded_) return;
  for (const os::VirtualAddress& it : addresses_)
    guards_.emplace_back(it, address_open_time(promise));
  renewals_.make_due();  // new rules are closed
  const os::AddressCache cache;
  for (std::size_t i = 0; i < guards_.size(); ++i) {
    if (!install_guard(i, cache)) return;  // renew() tries again
  }
}

std::expected<void, std::string> VipHolder::install_guard(std::size_t index,
                                                          const os::AddressCache& cache) {
  const auto installed = guards_[index].install(cache);
  if (installed) return {};
  refusal_ = {"cannot install the nftables rules for the virtual IP " + addresses_[index].text +
              ", so this machine cannot use the address: " + installed.error() +
              "; check `nft list ruleset`, then restart duckduckgoose"};
  return std::unexpected(refusal_->message);
}

/// On a machine without guards, the kernel might keep an address longer than it should. We
/// therefore probe the neighbours, and wait for as long as one of them still has the address.
bool VipHolder::are_addresses_free(Instant now) {
  if (now >= request_->surely_free_at) return true;
  if (probe_deadline_) {
    if (now < *probe_deadline_) return false;
    const bool is_claimed = read_probes().has_value();
    if (!is_claimed && now >= earliest_add_at()) return true;
    if (is_claimed) {
      const Duration pause = probe_pause_per_address * (std::ssize(addresses_) - 1);
      paused_until_ = std::min(now + quick_probe_timeout + pause, request_->surely_free_at);
    }
  }
  if (now >= earliest_add_at() - quick_probe_timeout) send_probes(now, quick_probe_timeout);
  return false;
}

Instant VipHolder::earliest_add_at() const { return std::max(request_->free_at, paused_until_); }

/// Delays the start of a turn while all addresses are withheld, because the command could not bind
/// them. The goose moves a service away from a dead link, but with any other lease only the health
/// check can do that, so it must be allowed to start.
bool VipHolder::awaits_links(const Beat& beat, Instant now) {
  if (has_hook_) return false;
  const os::AddressCache cache;
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    if (links_[i].is_withheld()) {
      links_[i].review(addresses_[i], now, cache);
    } else {
      links_[i].begin_turn(addresses_[i], now, cache);
    }
  }
  const bool can_wait = beat.is_granted_by_goose || !has_health_check_;
  return can_wait && std::ranges::all_of(links_, &VipLink::is_withheld);
}

std::expected<void, std::string> VipHolder::renew(const Beat& beat, Instant now) {
  const Duration left = beat.lease_end ? *beat.lease_end - now : Duration{0};
  const bool is_first = !held_since_;
  const auto renewal = renewals_.take_due(now, left, beat.promise, is_first);
  if (!renewal || is_forbidden()) return {};
  if (renewal->is_last) std::ranges::fill(renew_at_, now);
  // Adding an address that is still being released would renew its lifetime, but this machine would
  // not receive its traffic. It must be removed first.
  if (is_first && !vip_release_.finish()) {
    return std::unexpected(
        "cannot add the virtual IP: it must first be removed from the interface, and that failed");
  }
  const os::AddressCache cache;
  if (auto guarded = renew_guards(now, cache); !guarded) {
    // The other machines rely on these rules, so they would not wait for the addresses to expire if
    // this machine crashed.
    static_cast<void>(release());
    return guarded;
  }
  if (now >= renew_at_.back()) watch_links(now);  // once per round of staggered renewals
  if (auto kept = renew_lifetimes(now, left, cache); !kept) return kept;
  // Neighbours whose requests went unanswered would ask again only after a second.
  if (is_first || renewal->was_overdue) announcements_.restart(now);
  if (is_first) {
    held_since_ = now;
    probe_at_ = now + first_probe_delay;
  }
  // If this process has just stalled, the lease might have expired. In that case we have added back
  // addresses that the kernel or the node had already removed.
  if (host_.now() >= *beat.lease_end || is_forbidden()) static_cast<void>(release());
  return {};
}

/// A failure to open a guard is always reported, but is an error only if the guard is closed by
/// now.
std::expected<void, std::string> VipHolder::renew_guards(Instant now,
                                                         const os::AddressCache& cache) {
  std::string failure;
  for (std::size_t i = 0; i < guards_.size(); ++i) {
    const bool is_due = now >= renew_at_[i];
    // Somebody might have removed the rules, or the interface along with its address.
    const bool is_lost =
        is_due && held_since_ && !links_[i].is_withheld() && !os::has_address(addresses_[i], cache);
    const bool needs_rules = is_lost || (is_due && !guards_[i].is_installed());
    if (needs_rules) {
      if (auto installed = install_guard(i, cache); !installed) return installed;
    }
    if (const auto opened = guards_[i].open(); !opened) {
      failure = "cannot renew the nftables rules for the virtual IP " + addresses_[i].text +
                ", so this machine cannot use the address: " + opened.error();
    }
  }
  if (has_open_failed_ || !failure.empty()) refusal_ = {failure};
  has_open_failed_ = !failure.empty();
  if (!has_open_failed_) {
    guards_opened_at_ = now;
  } else if (!held_since_ || now >= guards_opened_at_ + address_open_time(guards_promise_)) {
    return std::unexpected(failure);
  }
  return {};
}

/// Renewing 64 addresses takes 10 ms, so the next renewals are staggered if all were due at once.
std::expected<void, std::string> VipHolder::renew_lifetimes(Instant now, Duration left,
                                                            const os::AddressCache& cache) {
  const Duration interval = address_renew_interval(are_guarded_);
  const bool are_all_due = now >= std::ranges::max(renew_at_);
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    if (now < renew_at_[i]) continue;
    VipLink& link = links_[i];
    const bool was_withheld = link.is_withheld();
    if (held_since_) link.review(addresses_[i], now, cache);
    if (!link.is_withheld()) {
      may_have_addresses_ = true;
      const auto lifetime = address_lifetime(left, are_guarded_);
      auto kept = os::renew_address(addresses_[i], lifetime, cache);
      if (!kept && !link.excuse_failure(addresses_[i], now)) {
        static_cast<void>(release());
        return kept;
      }
      if (kept && was_withheld) announcements_.restart(now);
    }
    const Duration share = interval * static_cast<int>(i + 1) / std::ssize(addresses_);
    renew_at_[i] = now + (are_all_due ? share : interval);
  }
  return {};
}

/// Announcements are lost while a link is down, so they start over when the link comes back up.
void VipHolder::watch_links(Instant now) {
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    if (links_[i].poll(addresses_[i], now)) announcements_.restart(now);
  }
}

/// If this process was frozen past its lease, an announcement would draw the traffic away from the
/// machine that has the addresses now.
void VipHolder::announce(const Beat& beat, Instant now) {
  if (!held_since_ || now < announcements_.next_at()) return;
  const bool may_announce = beat.lease_end && now < *beat.lease_end && !is_forbidden();
  for (std::size_t i = 0; i < addresses_.size(); ++i) {
    if (announcements_.take_due(i, now) && may_announce) os::announce_address(addresses_[i]);
  }
}

/// The kernel buffers the replies until read_probes() collects them all.
void VipHolder::send_probes(Instant now, Duration time) {
  probe_deadline_ = now + time;
  probe_.listen();
  probe_.send_requests();
}

std::optional<AddressConflict> VipHolder::read_probes() {
  probe_deadline_.reset();
  const std::vector<os::ArpNdpProbe::Claim> claims = probe_.read_claims();
  if (claims.empty()) return std::nullopt;
  const auto first = std::ranges::min(claims, {}, &os::ArpNdpProbe::Claim::index);
  return AddressConflict{.index = first.index, .mac = first.sender};
}

std::optional<AddressProbed> VipHolder::probe_result() {
  if (!held_since_ || !probe_deadline_ || host_.now() < *probe_deadline_) return std::nullopt;
  return AddressProbed{read_probes()};
}

std::optional<Instant> VipHolder::wake_at() const {
  if (is_releasing()) return host_.now() + os::VipRelease::poll_interval;
  if (!request_) return std::nullopt;
  const Instant probed_at = probe_deadline_.value_or(probe_at_);
  const Instant renewed_at = renewals_.next_at(std::ranges::min(renew_at_));
  if (held_since_) return std::min({probed_at, renewed_at, announcements_.next_at()});
  if (host_.now() >= request_->surely_free_at) return std::nullopt;  // wait for the next beat
  return probe_deadline_.value_or(earliest_add_at() - quick_probe_timeout);
}

bool VipHolder::release() {
  request_.reset();
  held_since_.reset();
  std::ranges::fill(renew_at_, Instant{});
  std::ranges::fill(links_, VipLink{});
  probe_deadline_.reset();
  const Instant now = host_.now();
  may_have_addresses_ = may_have_addresses_ && !vip_release_.begin(now);
  vip_release_.resume(now);
  return !may_have_addresses_;
}

}  // namespace duckduckgoose::keeper
