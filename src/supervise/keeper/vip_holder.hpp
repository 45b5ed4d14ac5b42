#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "os/vip/address_guard.hpp"
#include "os/vip/arp_ndp_probe.hpp"
#include "os/vip/vip_release.hpp"
#include "os/workload.hpp"
#include "supervise/keeper/host.hpp"
#include "supervise/keeper/vip_link.hpp"
#include "supervise/keeper_core/announcements.hpp"
#include "supervise/keeper_core/keeper_core.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "supervise/keeper_core/renewal_schedule.hpp"

namespace duckduckgoose::keeper {

/// Holds the virtual IPs, which this machine has only while it is the holder of their lease
/// (docs/virtual-ip.md). The kernel blocks or removes each address unless this class renews it in
/// time, so the addresses are given up even if every process dies.
class VipHolder {
 public:
  VipHolder(const Host& host, const os::Workload& workload);

  /// Makes maintain() add the addresses as soon as `when` allows, and keep them until release().
  void acquire(const TakeAddresses& when) {
    request_ = when;
    paused_until_ = {};
  }
  /// True if this machine has the addresses, except for any that a VipLink is withholding.
  [[nodiscard]] bool has_addresses() const { return held_since_.has_value(); }

  /// True if an address is missing, and every link is down, was just down, or is unconfigured.
  [[nodiscard]] bool is_unplugged() const;

  /// Adds or renews the addresses if acquire() was called and enough of the lease remains, and
  /// removes them if they are not wanted. `beat` is the node's last sign of life, which carries its
  /// lease. If the kernel rejects an address, all addresses are given up, and the error says why.
  [[nodiscard]] std::expected<void, std::string> maintain(const Beat& beat);

  /// Returns the result of each ARP or NDP probe once. While this machine has the addresses, it
  /// checks every 10 s whether another machine also has one of them. None: there is no new result.
  [[nodiscard]] std::optional<AddressProbed> probe_result();

  /// Returns each failure to install or renew the nftables rules once. None: there is no news.
  [[nodiscard]] std::optional<GuardRefused> take_refusal() { return std::exchange(refusal_, {}); }

  /// Blocks all traffic to the addresses and cancels acquire(). Returns false if an address might
  /// still be active here.
  [[nodiscard]] bool release();

  /// True while the addresses are blocked but their connections have not been reset yet. This
  /// process must not exit during that time.
  [[nodiscard]] bool is_releasing() const { return vip_release_.is_in_progress(); }

  /// Removes the guards (the addresses' nftables rules) before the keeper exits. If this process is
  /// killed instead, the rules remain, but have no effect after 10 s.
  void remove_guards() const;

  /// When to call maintain() next. None: not until the next message from the node.
  [[nodiscard]] std::optional<Instant> wake_at() const;

 private:
  void set_guards(Duration promise);
  [[nodiscard]] bool are_addresses_free(Instant now);
  [[nodiscard]] Instant earliest_add_at() const;
  [[nodiscard]] bool awaits_links(const Beat& beat, Instant now);
  [[nodiscard]] std::expected<void, std::string> renew(const Beat& beat, Instant now);
  [[nodiscard]] std::expected<void, std::string> renew_guards(Instant now,
                                                              const os::AddressCache& cache);
  [[nodiscard]] std::expected<void, std::string> renew_lifetimes(Instant now, Duration left,
                                                                 const os::AddressCache& cache);
  [[nodiscard]] std::expected<void, std::string> install_guard(std::size_t index,
                                                               const os::AddressCache& cache);
  void watch_links(Instant now);
  void announce(const Beat& beat, Instant now);
  void send_probes(Instant now, Duration time);
  [[nodiscard]] std::optional<AddressConflict> read_probes();

  /// True if the node has stopped the work on this keeper's behalf, in which case the keeper must
  /// not add the addresses again.
  [[nodiscard]] bool is_forbidden() const { return containment_.is_forbidden(host_.id()); }

  const Host& host_;
  std::vector<os::VirtualAddress> addresses_;
  os::Containment containment_;
  bool are_guarded_;  ///< nftables rules block the addresses in time (see vip_timing.hpp).
  bool has_hook_;     ///< There is an on-goose hook, which might configure the interfaces.
  bool has_health_check_;
  os::VipRelease vip_release_;
  std::vector<os::AddressGuard> guards_;  ///< One for each address, if they are guarded.
  /// The promise (election timeout) that `guards_` were configured for.
  Duration guards_promise_{0};
  /// The argument of acquire(). None: the addresses are not wanted, so maintain() removes them.
  std::optional<TakeAddresses> request_;
  /// After another machine has responded to a probe, the next probe ends no earlier than this.
  Instant paused_until_;
  /// This machine might have one of the addresses. Initially true, because an earlier run might
  /// have left one behind.
  bool may_have_addresses_ = true;
  std::optional<Instant> held_since_;  ///< When the addresses were added. None: they are not here.
  RenewalSchedule renewals_;
  Instant guards_opened_at_;       ///< When all guards were last opened.
  bool has_open_failed_ = false;   ///< The last attempt to open the guards failed.
  std::vector<Instant> renew_at_;  ///< When to next renew each address's lifetime.
  std::vector<VipLink> links_;     ///< One for each address.
  Announcements announcements_;
  os::ArpNdpProbe probe_;
  Instant probe_at_;  ///< When the next regular probe is sent.
  /// When to read the replies to the current probe. None: no probe is in progress.
  std::optional<Instant> probe_deadline_;
  std::optional<GuardRefused> refusal_;  ///< The next result of take_refusal().
};

}  // namespace duckduckgoose::keeper
