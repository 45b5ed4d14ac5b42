#pragma once

#include <functional>
#include <memory>
#include <string>

#include "log/log.hpp"
#include "names/messages.hpp"
#include "net/loop.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::supervise {

/// Finds out why clients may not reach this machine at an address of --vip: another machine has the
/// address too, another program has set it here, or it needs a route.
class VipMonitor {
 public:
  struct Listener {
    std::function<bool()> has_addresses;  ///< Returns whether this machine has the addresses now.
    std::function<void()> on_free;        ///< No other program has set an address here any more.
    std::function<void()> on_change;      ///< trouble() or link_state() has changed.
  };
  /// `job` outlives this object.
  VipMonitor(net::Loop& loop, Log& log, const JobSettings& job, Listener listener);

  /// Asks the kernel about the addresses, now and after each `poll_interval`. A thread waits for
  /// the answer, because the kernel may need seconds while a driver restarts or a container ends.
  void poll();
  /// Asks the kernel once, and blocks until it has answered.
  void poll_now();

  /// This machine has taken the addresses.
  void taken();
  /// The keeper has probed whether another machine has one of the addresses, too.
  void on_probe(const keeper::AddressProbed& probe);

  /// Another program, such as keepalived, has set one of the addresses here.
  [[nodiscard]] bool are_set_by_others() const { return !set_by_others_.empty(); }
  /// Why clients may not reach this machine at an address, in a sentence. Empty: no such reason is
  /// known.
  [[nodiscard]] const std::string& trouble() const;
  /// The state of the links that carry the addresses, as of the last poll.
  [[nodiscard]] names::LinkState link_state() const { return link_state_; }

  static constexpr Duration poll_interval = std::chrono::seconds{2};
  /// How often poll() checks whether the thread has the answer of the kernel.
  static constexpr Duration answer_poll_interval = std::chrono::milliseconds{20};

 private:
  struct KernelReport;
  void apply(const KernelReport& answer);
  void log_links();
  [[nodiscard]] bool update_link_state(bool is_link_down);

  net::Loop& loop_;
  Log& log_;
  const JobSettings& settings_;
  Listener listener_;
  // Each of these three troubles is a sentence, which is empty while the trouble does not exist.
  std::string elsewhere_;        ///< Another machine has an address, too.
  std::string set_by_others_;    ///< Another program has set an address on this machine.
  std::string unreachable_;      ///< Other machines have no route to an address.
  std::string link_down_;        ///< A sentence about an interface that is down. Empty: all are up.
  bool is_reach_logged_ = true;  ///< The unreachable addresses were logged since the last taken().
  /// The report that the thread fills. Null: no request is under way.
  std::shared_ptr<KernelReport> answer_;
  net::Timer timer_;
  names::LinkState link_state_ = names::LinkState::just_up;
  Instant link_since_;  ///< When the links were first seen up, or down, without a change since.
};

}  // namespace duckduckgoose::supervise
