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

/// The addresses that this machine has only while its node is the goose (docs/address.md). The
/// kernel closes each address, or removes it, if this class does not say in time that the goose may
/// go on. So no other process is needed for that.
class VipHolder {
 public:
  VipHolder(const Host& host, const os::Job& job);

  void want(const keeper::TakeAddresses& when) { wanted_ = when; }
  [[nodiscard]] bool are_here() const { return here_since_.has_value(); }

  /// Adds or renews the addresses if they are wanted and enough is left of the lease, and takes
  /// them off this machine if they are not wanted. `beat` is the node's last one. Error: the kernel
  /// refuses an address; then none is wanted any longer.
  [[nodiscard]] std::expected<void, std::string> maintain(const keeper::Beat& beat);

  /// The answer of the neighbours, once after each question. They are asked again and again
  /// who else has one of the addresses. None: there is no new answer.
  [[nodiscard]] std::optional<keeper::AddressProbed> neighbours_asked();

  /// From now on this machine receives nothing for the addresses, and wants none of them. False:
  /// one may still be here.
  [[nodiscard]] bool leave();

  /// This machine receives nothing for the addresses any more, but the connections to them are not
  /// reset yet. Then this process must not end.
  [[nodiscard]] bool are_leaving() const { return vip_release_.is_going_on(); }

  /// To be called last. If this process is killed, the rules of the guards stay, and have no effect
  /// any more after 10 s.
  void end() const;

  /// When maintain() has something to do; none: only if something happens.
  [[nodiscard]] std::optional<Instant> wake_at() const;

 private:
  void set_guards(Duration promise);
  [[nodiscard]] bool are_free(Instant now);
  [[nodiscard]] std::expected<void, std::string> renew(const keeper::Beat& beat, Instant now);
  [[nodiscard]] std::expected<void, std::string> keep(Duration left);
  void announce(Instant now);
  void ask(Instant now, Duration time);
  [[nodiscard]] std::optional<Instant> announce_at() const;
  [[nodiscard]] std::optional<keeper::AddressElsewhere> other();

  /// True: the node has taken over, so this process must not bring the addresses back.
  [[nodiscard]] bool is_forbidden() const { return containment_.forbids(host_.id()); }

  const Host& host_;
  std::vector<os::VirtualAddress> addresses_;
  os::Containment containment_;
  bool are_guarded_;
  os::VipRelease vip_release_;
  std::vector<os::AddressGuard> guards_;  ///< One for each address, if they are guarded.
  Duration guards_promise_{0};
  std::optional<keeper::TakeAddresses> wanted_;
  /// True at the start, because an earlier run may have left an address behind.
  bool may_be_here_ = true;
  std::optional<Instant> here_since_;
  Instant open_at_;
  Instant renew_at_;
  /// The last renewal, unless the lease gets longer. Instant::max(): none is to come.
  Instant last_renewal_at_ = Instant::max();
  std::size_t announced_ = 0;  ///< How often the neighbours were told since then.
  Instant ask_at_;             ///< When the neighbours are asked who else has the addresses.
  Instant heard_at_;           ///< When they have had time to answer.
  std::vector<os::ArpNdpProbe> probes_;  ///< One for each address, while answers are awaited.
};

}  // namespace duckduckgoose::keeper
