#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "os/job.hpp"
#include "os/vip/address_guard.hpp"
#include "os/vip/arp_ndp_probe.hpp"
#include "os/vip/vip_release.hpp"
#include "supervise/keeper/host.hpp"
#include "supervise/keeper_core/keeper_core.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// Holds the addresses that this machine has only while its node is the goose (docs/address.md).
/// The kernel closes or removes each address unless this class renews it in time. So the addresses
/// go even if no process is left.
class VipHolder {
 public:
  VipHolder(const Host& host, const os::Job& job);

  /// maintain() takes the addresses as soon as `when` allows it, and keeps them until leave().
  void want(const TakeAddresses& when) { wanted_ = when; }
  /// This machine has the addresses.
  [[nodiscard]] bool are_here() const { return here_since_.has_value(); }

  /// Adds or renews the addresses if want() was called and enough is left of the lease. Removes the
  /// addresses if they are not wanted. `beat` is the node's last sign of life, with the end of its
  /// lease. If the kernel refuses an address, all addresses are given up, and the error says why.
  [[nodiscard]] std::expected<void, std::string> maintain(const Beat& beat);

  /// Returns the result of the last ARP or NDP probe, only once. While this machine has the
  /// addresses, a probe asks every 10 s whether another machine has one, too. None: there is no new
  /// result.
  [[nodiscard]] std::optional<AddressProbed> probe_result();

  /// Closes the addresses, so that this machine receives nothing for them, and stops wanting them.
  /// False: an address may still be here.
  [[nodiscard]] bool leave();

  /// The addresses are closed, but the connections to them are not reset yet. Until they are, this
  /// process must not end.
  [[nodiscard]] bool are_leaving() const { return vip_release_.is_going_on(); }

  /// Cleans up the guards (the nftables rules of the addresses) before the keeper exits. If this
  /// process is killed instead, the rules stay, but have no effect after 10 s.
  void end() const;

  /// The time at which maintain() must be called next. None: no call is due before the next message
  /// of the node.
  [[nodiscard]] std::optional<Instant> wake_at() const;

 private:
  void set_guards(Duration promise);
  [[nodiscard]] bool are_free(Instant now);
  [[nodiscard]] std::expected<void, std::string> renew(const Beat& beat, Instant now);
  [[nodiscard]] std::expected<void, std::string> renew_lifetime(Duration left);
  void watch_links(Instant now);
  void announce(const Beat& beat, Instant now);
  void send_probes(Instant now, Duration time);
  [[nodiscard]] std::optional<Instant> announce_at() const;
  [[nodiscard]] std::optional<AddressElsewhere> read_probes();

  /// True if the node has ended the work in place of this keeper. The keeper must not add the
  /// addresses again in that case.
  [[nodiscard]] bool is_forbidden() const { return containment_.forbids(host_.id()); }

  const Host& host_;
  std::vector<os::VirtualAddress> addresses_;
  os::Containment containment_;
  bool are_guarded_;  ///< Rules of nftables close the addresses in time: see vip_timing.hpp.
  os::VipRelease vip_release_;
  std::vector<os::AddressGuard> guards_;  ///< One for each address, if they are guarded.
  /// The promise (failover time) that `guards_` are set for.
  Duration guards_promise_{0};
  /// The times from which this machine may take the addresses, as want() has set them. None: the
  /// addresses are not wanted, so maintain() removes them.
  std::optional<TakeAddresses> wanted_;
  /// This machine may have one of the addresses. True at the start, because an earlier run may have
  /// left an address behind.
  bool may_be_here_ = true;
  std::optional<Instant> here_since_;  ///< When the addresses were taken. None: they are not here.
  /// When the nftables rules that keep the addresses open are renewed next. No regular renewal
  /// comes earlier.
  Instant open_at_;
  Instant renew_at_;  ///< When the lifetime of the addresses is renewed next.
  /// The time of the last renewal before the lease ends, unless the lease gets longer.
  /// Instant::max(): no such renewal is to come.
  Instant last_renewal_at_ = Instant::max();
  /// For each address, whether its link was down at the last renewal.
  std::vector<bool> links_down_;
  Instant announcing_since_;  ///< When the addresses were taken, or a link last came back.
  /// The number of ARP or NDP announcements of the addresses since `announcing_since_`.
  std::size_t announced_ = 0;
  Instant announced_at_;                 ///< When the last announcement was due and handled.
  Instant probe_at_;                     ///< When the next regular probe is sent.
  Instant probe_deadline_;               ///< When the answers to the present probe are read.
  std::vector<os::ArpNdpProbe> probes_;  ///< One for each address, while answers are awaited.
};

}  // namespace duckduckgoose::keeper
