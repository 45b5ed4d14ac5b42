#include "supervise/driver/vip_monitor.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <utility>
#include <vector>

namespace duckduckgoose::supervise {

namespace {

/// The Log::repeat topic for the warning that another machine also has a virtual IP.
const std::string topic = "address elsewhere";

/// After a switch reboots, a stale report of a dead link would keep the service from returning.
constexpr Duration link_down_poll_interval = std::chrono::milliseconds{200};

/// A sentence on why other machines cannot reach this address. Empty: they can.
std::string why_unreachable(const os::VirtualAddress& it, os::Reachability reachability) {
  const int usual = it.family == AF_INET ? 24 : 64;
  const int whole = it.family == AF_INET ? 32 : 128;
  switch (reachability) {
    case os::Reachability::network:
      return {};
    case os::Reachability::local_only:
      return fmt::format(
          "{0} is a loopback interface, so other machines cannot reach {1}; use a network "
          "interface, as in --vip {1}@eth0; if a router forwards the address to this machine, use "
          "{1}/{2}@{0}",
          it.interface, it.text, whole);
    case os::Reachability::no_network:
      return fmt::format(
          "{0} has no address of its own and no route, so other machines cannot reach {1} there; "
          "configure {0}, or add the network's prefix length, as in --vip {1}/{2}@{0}",
          it.interface, it.text, usual);
    case os::Reachability::outside_subnet:
      // A shorter prefix adds an on-link route, which cuts off clients that are behind a router.
      return fmt::format(
          "{1} is outside the subnet of {0}, so other machines probably cannot reach it; choose an "
          "address in that subnet, or use {1}/{2}@{0} if a router or cloud provider forwards the "
          "address to this machine; use a shorter prefix only if that network is on the same link",
          it.interface, it.text, whole);
  }
  std::unreachable();
}

}  // namespace

/// What the kernel reports about the virtual IPs.
struct VipMonitor::KernelReport {
  std::string set_by_others{};
  std::string link_down{};
  std::vector<std::string> unreachable{};
  std::vector<os::VirtualAddress> without_network{};  ///< Those with Reachability::no_network.
  std::vector<std::string> with_network{};  ///< Those whose interface has its own address.
  std::atomic<bool> is_complete = false;

  void query(const std::vector<os::VirtualAddress>& addresses) {
    const os::AddressCache cache;
    for (const os::VirtualAddress& it : addresses) {
      const auto free = os::check_no_local_conflict(it, cache);
      if (!free && set_by_others.empty()) set_by_others = free.error();
      if (os::is_link_down(it))
        link_down =
            it.interface + " is down or missing, so " + it.text + " is unreachable on this machine";
      const os::Reachability reachability = os::reachability(it, cache);
      if (std::string why = why_unreachable(it, reachability); !why.empty())
        unreachable.push_back(std::move(why));
      if (cache.has_failed(it.family)) continue;
      if (reachability == os::Reachability::no_network) {
        without_network.push_back(it);
      } else if (os::has_own_address(it, cache)) {
        with_network.push_back(it.text);
      }
    }
    is_complete = true;
  }
};

VipMonitor::VipMonitor(net::Loop& loop, Log& log, const WorkloadSettings& workload,
                       Listener listener)
    : loop_{loop},
      log_{log},
      settings_{workload},
      listener_{std::move(listener)},
      link_changed_at_{net::Loop::now()} {
  // A runner asks for its service before the first poll has finished.
  if (std::ranges::any_of(workload.programs.addresses, os::is_link_down))
    carrier_state_ = names::CarrierState::just_down;
}

/// Polling is needed because another program can add a virtual IP to this machine at any time.
void VipMonitor::poll() {
  if (!report_) {
    report_ = std::make_shared<KernelReport>();
    const auto query = [report = report_, addresses = settings_.programs.addresses] {
      report->query(addresses);
    };
    if (!net::Loop::run_detached(query)) query();
  }
  const bool is_complete = report_->is_complete;
  Duration wait = report_poll_interval;
  if (is_complete)
    wait = why_link_is_down(*report_).empty() ? poll_interval : link_down_poll_interval;
  timer_ = loop_.timer_at(net::Loop::now() + wait, [this] { poll(); });
  if (is_complete) apply(*std::exchange(report_, nullptr));
}

void VipMonitor::poll_now() {
  report_.reset();  // discard any query in progress, which is now stale
  KernelReport report;
  report.query(settings_.programs.addresses);
  apply(report);
}

void VipMonitor::on_added() {
  report_.reset();  // discard any query in progress, which is now stale
  duplicate_warning_.clear();
  guard_warning_.clear();
  is_reachability_logged_ = false;
  poll();
}

void VipMonitor::apply(const KernelReport& report) {
  const std::string before = std::exchange(conflict_warning_, report.set_by_others);
  const bool is_here = listener_.has_addresses();
  no_route_warning_ = is_here && !report.unreachable.empty() ? report.unreachable.front() : "";
  if (is_here && !std::exchange(is_reachability_logged_, true)) {
    for (const std::string& why : report.unreachable) log_.warn("address", why);
  }
  once_connected_.insert(report.with_network.begin(), report.with_network.end());
  const std::string link_down = why_link_is_down(report);
  const bool is_new_state = update_carrier_state(!link_down.empty());
  const bool is_other_link = std::exchange(link_down_warning_, link_down) != link_down;
  if (is_other_link) log_links(report);
  const std::string no_network =
      report.without_network.empty()
          ? ""
          : why_unreachable(report.without_network.front(), os::Reachability::no_network);
  const bool is_other_network = std::exchange(no_network_warning_, no_network) != no_network;
  const std::string note = !is_here && link_down.empty() && !has_hook() ? no_network : "";
  const bool is_other_note = std::exchange(no_address_note_, note) != note;
  if (is_other_link || is_new_state || is_other_network || is_other_note) listener_.on_change();
  if (conflict_warning_ == before) return;
  if (conflict_warning_.empty()) {
    log_.info("address",
              "the address conflict is resolved: no other program on this machine is using " +
                  settings_.addresses_text());
    listener_.on_free();
  } else {
    log_.warn("address", conflict_warning_);
  }
  listener_.on_change();
}

/// NetworkManager leaves an interface with carrier but without an address if DHCP fails or its
/// profile is deactivated. Returns a sentence, which is empty if all links work.
std::string VipMonitor::why_link_is_down(const KernelReport& report) const {
  if (!report.link_down.empty() || has_hook()) return report.link_down;
  for (const os::VirtualAddress& it : report.without_network) {
    if (!once_connected_.contains(it.text)) continue;
    return it.interface + " has no address of its own, so " + it.text +
           " is unreachable on this machine";
  }
  return {};
}

/// These messages are throttled, because a link with a loose cable can flap all day.
void VipMonitor::log_links(const KernelReport& report) {
  const bool is_up = link_down_warning_.empty();
  const char* const advice = report.link_down.empty()
                                 ? "; check the interface's configuration and its DHCP server"
                                 : "; check the interface, its cable and its switch port";
  log_.repeat(is_up ? LogLevel::info : LogLevel::warn, "address", "address link",
              is_up ? "the link for " + settings_.addresses_text() + " is up again"
                    : link_down_warning_ + advice,
              net::Loop::now());
}

/// Returns true if the state changed. Only this function marks the state as settled, based on a
/// fresh report from the kernel.
bool VipMonitor::update_carrier_state(bool is_link_down) {
  using enum names::CarrierState;
  const Instant now = net::Loop::now();
  if (is_link_down != is_down(carrier_state_)) link_changed_at_ = now;
  names::CarrierState state = is_link_down ? just_down : just_up;
  if (now - link_changed_at_ >= names::link_settle_time) state = is_link_down ? down : up;
  return std::exchange(carrier_state_, state) != state;
}

/// If another machine also has a virtual IP, both machines respond at that address, and a client
/// might reach either one.
void VipMonitor::on_probe(const keeper::AddressProbed& probe) {
  if (!listener_.has_addresses()) return;
  const std::string before = std::exchange(duplicate_warning_, {});
  if (probe.conflict && probe.conflict->index < settings_.programs.addresses.size()) {
    duplicate_warning_ = fmt::format(
        "another machine (MAC address {:02x}) is also using {}, so some clients reach the wrong "
        "machine; correct DUCK_VIP if the address belongs to that machine, or else remove the "
        "address from the other machine",
        fmt::join(probe.conflict->mac, ":"),
        settings_.programs.addresses[probe.conflict->index].text);
    log_.repeat(LogLevel::warn, "address", topic, duplicate_warning_, net::Loop::now());
  } else if (!before.empty()) {
    log_.forget(topic);
    log_.info("address", "the address conflict is resolved: no other machine is using " +
                             settings_.addresses_text());
  }
  if (duplicate_warning_ != before) listener_.on_change();
}

/// A spare installs its rules in advance, so the operator learns of this before a failover fails.
void VipMonitor::on_guard_refused(const keeper::GuardRefused& refusal) {
  if (std::exchange(guard_warning_, refusal.message) == refusal.message) return;
  if (guard_warning_.empty()) {
    log_.info("address", "the nftables rules for " + settings_.addresses_text() + " work again");
  } else {
    log_.warn("address", guard_warning_);
  }
  listener_.on_change();
}

const std::string& VipMonitor::why_unusable() const {
  if (!link_down_warning_.empty()) return link_down_warning_;
  return guard_warning_.empty() ? no_network_warning_ : guard_warning_;
}

const std::string& VipMonitor::trouble() const {
  if (!link_down_warning_.empty()) return link_down_warning_;
  if (!conflict_warning_.empty()) return conflict_warning_;
  if (!guard_warning_.empty() || !listener_.has_addresses()) return guard_warning_;
  return duplicate_warning_.empty() ? no_route_warning_ : duplicate_warning_;
}

}  // namespace duckduckgoose::supervise
