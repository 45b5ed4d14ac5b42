#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "log/log.hpp"
#include "names/messages.hpp"
#include "net/loop.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "supervise/supervisor/workload_settings.hpp"

namespace duckduckgoose::supervise {

/// Detects why clients might not reach this machine at a virtual IP: another machine also has the
/// address, another program has added it here, or there is no route to it.
class VipMonitor {
 public:
  struct Listener {
    std::function<bool()> has_addresses;  ///< Whether this machine currently has the addresses.
    std::function<void()> on_free;    ///< Another program's conflicting address has been removed.
    std::function<void()> on_change;  ///< A warning, note() or carrier_state() has changed.
  };
  /// `workload` must outlive this object.
  VipMonitor(net::Loop& loop, Log& log, const WorkloadSettings& workload, Listener listener);

  /// Queries the kernel about the addresses, now and then every `poll_interval`. The query runs on
  /// a separate thread, because it can take seconds while a driver restarts or a container shuts
  /// down.
  void poll();
  /// Queries the kernel once, synchronously.
  void poll_now();

  /// Call this when the addresses have been added to this machine.
  void on_added();
  /// Handles the result of the keeper's probe for other machines with one of the addresses.
  void on_probe(const keeper::AddressProbed& probe);
  void on_guard_refused(const keeper::GuardRefused& refusal);

  /// True if another program, such as keepalived, has added one of the addresses here.
  [[nodiscard]] bool has_local_conflict() const { return !conflict_warning_.empty(); }
  /// A sentence on why clients might not reach this machine at an address. Empty: no known reason.
  [[nodiscard]] const std::string& trouble() const;
  /// Like trouble(), but only for the causes that certainly keep clients away.
  [[nodiscard]] const std::string& why_unusable() const;
  /// A sentence on why this spare might be unreachable if it took over. Empty: no known reason.
  [[nodiscard]] const std::string& note() const { return no_address_note_; }
  /// The state of the links that carry the addresses, as of the last poll. A link also counts as
  /// down if its interface has lost its own address.
  [[nodiscard]] names::CarrierState carrier_state() const { return carrier_state_; }

  static constexpr Duration poll_interval = std::chrono::seconds{2};
  /// How often poll() checks whether the query thread has finished.
  static constexpr Duration report_poll_interval = std::chrono::milliseconds{20};

 private:
  struct KernelReport;
  void apply(const KernelReport& report);
  [[nodiscard]] std::string why_link_is_down(const KernelReport& report) const;
  /// True if there is an on-goose hook, which might configure the interfaces.
  [[nodiscard]] bool has_hook() const { return !settings_.programs.on_goose.empty(); }
  void log_links(const KernelReport& report);
  [[nodiscard]] bool update_carrier_state(bool is_link_down);

  net::Loop& loop_;
  Log& log_;
  const WorkloadSettings& settings_;
  Listener listener_;
  // Each of these strings describes a problem in a sentence, and is empty if there is none.
  std::string duplicate_warning_;   ///< Another machine also has an address.
  std::string conflict_warning_;    ///< Another program has added an address to this machine.
  std::string no_route_warning_;    ///< Other machines have no route to an address.
  std::string link_down_warning_;   ///< An interface is down or has lost its address.
  std::string no_network_warning_;  ///< An interface has no address and no route.
  std::string no_address_note_;     ///< An interface has never had an address.
  /// The virtual IPs whose interface has had an address of its own since this process started.
  std::set<std::string> once_connected_;
  std::string guard_warning_;           ///< The kernel has refused the nftables rules.
  bool is_reachability_logged_ = true;  ///< Reachability has been logged since the last on_added().
  /// The report that the thread fills in. Null: no query is in progress.
  std::shared_ptr<KernelReport> report_;
  net::Timer timer_;
  names::CarrierState carrier_state_ = names::CarrierState::just_up;
  Instant link_changed_at_;  ///< When the links last changed between up and down.
};

}  // namespace duckduckgoose::supervise
