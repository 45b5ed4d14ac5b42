#pragma once

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "os/process/orphan_reaper.hpp"
#include "store/directory.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "supervise/driver/keeper_fallback.hpp"
#include "supervise/driver/vip_monitor.hpp"
#include "supervise/supervisor/lease_source.hpp"
#include "supervise/supervisor/supervisor.hpp"

namespace duckduckgoose::supervise {

/// The parts of a process that its work needs. All that is referred to here lives longer than the
/// work.
struct DriverContext {
  net::Loop& loop;
  Log& log;
  KeeperChannel& keeper;
  const std::optional<JobSettings>& job;
  const store::Directory& notes;  ///< Has the note of this run, and at the start of an earlier one.
  Instant began;                  ///< When this process has started.
  LogVocabulary words;
};

/// Does what a Supervisor orders, and tells it what has happened.
class SupervisorDriver {
 public:
  struct Listener {
    /// The variables of the command and the hooks: Begin::environment.
    std::function<std::vector<std::string>()> environment;
    /// The process is to stop, and to exit with this code.
    std::function<void(int exit_code, ReleaseReason why)> on_done;
    std::function<void()> on_change;  ///< An answer of shift() or address_trouble() has changed.
  };
  SupervisorDriver(DriverContext context, LeaseSource& lease_source, Listener listener);
  SupervisorDriver(const SupervisorDriver&) = delete;
  SupervisorDriver& operator=(const SupervisorDriver&) = delete;

  /// To be called before this machine may get the permit for the first time.
  void start();
  /// The process is about to stop, and this machine does not get the permit any more.
  void stay_duck() { step(Supervisor::StayDuck{}); }
  /// To be called whenever the permit may have changed.
  void reconcile() { step(Supervisor::Look{}); }
  /// Lets the work go on until the present lease ends. reconcile() does this too. A process calls
  /// it before it waits for its disk: otherwise the work would end with the lease before.
  void follow_lease() { step(Supervisor::Saves{}); }
  void on_keeper_message(const keeper::FromKeeper& reply);
  /// The keeper does not answer, is dead, or comes late. So this process ends the work itself.
  void take_over(ReleaseReason why) { step(Supervisor::TakeOver{why}); }

  [[nodiscard]] const Supervisor& supervisor() const { return supervisor_; }
  [[nodiscard]] bool is_healthy() const;
  /// This process ends the work without the keeper. If it stopped now, not all would be done.
  [[nodiscard]] bool is_busy_alone() const { return fallback_ && fallback_->is_busy(); }
  /// None if there is no --vip.
  [[nodiscard]] std::optional<bool> has_addresses() const;
  /// Why clients may not reach this machine at an address of --vip, in a sentence. Empty: no such
  /// reason is known.
  [[nodiscard]] std::string address_trouble() const;
  /// The task that is left for this process, to follow "this node ". Only while the shift is not
  /// clean.
  [[nodiscard]] std::string cleanup_text() const;

  static constexpr Duration orphan_poll_interval = std::chrono::milliseconds{5};

 private:
  void step(const Supervisor::Event& event);
  void carry_out(const Supervisor::Effects& effects);
  void write(const Supervisor::Line& line);
  void ask(const Supervisor::Ask& ask);
  [[nodiscard]] bool begin(const Supervisor::Begin& begin);
  [[nodiscard]] bool take_addresses();
  void give_back(const Supervisor::GiveBack& order);
  [[nodiscard]] std::vector<std::string> environment_at_start() const;
  void mark_this_run();
  void poll_orphans();

  DriverContext context_;
  LeaseSource& lease_source_;
  Listener listener_;
  Supervisor supervisor_;
  std::optional<KeeperFallback> fallback_;  ///< Set if there is a job.
  std::optional<VipMonitor> addresses_;     ///< Set if the job has addresses.
  std::optional<os::OrphanReaper> orphans_;
  std::vector<std::string> environment_;
  std::string why_it_ends_;  ///< As the keeper was told when the work began.
  std::array<net::Timer, Supervisor::alarms> alarms_;
  net::Timer orphans_timer_;
};

}  // namespace duckduckgoose::supervise
