#pragma once

#include <functional>
#include <memory>
#include <string>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "supervise/keeper_core/messages.hpp"
#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::supervise {

/// Finds out why clients may not reach this machine at an address of --vip: another machine has the
/// address too, another program has set it here, or it needs a route.
class VipMonitor {
 public:
  struct Listener {
    std::function<bool()> has_addresses;  ///< This machine has them now.
    std::function<void()> on_free;        ///< No other program has set one of them here any more.
    std::function<void()> on_change;      ///< trouble() has changed.
  };
  /// `job` outlives this object.
  VipMonitor(net::Loop& loop, Log& log, const JobSettings& job, Listener listener);

  /// Asks the kernel now, and again and again. It may need seconds for its answer, while a driver
  /// starts anew or a container ends, so a thread waits for it.
  void poll();
  /// Waits for the answer.
  void poll_now();

  /// This machine has taken the addresses.
  void taken();
  void on_probe(const keeper::AddressProbed& asked);

  /// Another program, such as keepalived, has set one of the addresses here.
  [[nodiscard]] bool are_set_by_others() const { return !set_by_others_.empty(); }
  /// In a sentence. Empty: no such reason is known.
  [[nodiscard]] const std::string& trouble() const;

  static constexpr Duration poll_interval = std::chrono::seconds{2};
  static constexpr Duration kernel_answers_in = std::chrono::milliseconds{20};

 private:
  struct KernelReport;
  void apply(const KernelReport& answer);

  net::Loop& loop_;
  Log& log_;
  const JobSettings& settings_;
  Listener listener_;
  std::string elsewhere_;      ///< A sentence: another machine has an address too.
  std::string set_by_others_;  ///< A sentence: another program has set one on this machine.
  std::string unreachable_;    ///< A sentence: this machine cannot answer at one.
  bool is_reach_told_ = true;  ///< The log has these sentences since it has the addresses.
  std::shared_ptr<KernelReport> answer_;  ///< Set while the kernel has not answered.
  net::Timer timer_;
};

}  // namespace duckduckgoose::supervise
