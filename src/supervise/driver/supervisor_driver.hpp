#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "net/read_watch.hpp"
#include "os/process/orphan_reaper.hpp"
#include "store/directory.hpp"
#include "supervise/driver/endpoint_publisher.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "supervise/driver/keeper_fallback.hpp"
#include "supervise/driver/vip_monitor.hpp"
#include "supervise/supervisor/supervisor.hpp"

namespace duckduckgoose::supervise {

/// The parts of a node or a runner that its supervisor needs. They all outlive the driver.
struct DriverContext {
  net::Loop& loop;
  Log& log;
  KeeperChannel& keeper;
  const std::optional<JobSettings>& job;  ///< None: this process runs no programs.
  const MakePublisher& make_publisher;    ///< Empty: there is no --kubernetes-service.
  const store::Directory& directory;      ///< The directory that holds the os::RunMarker.
  Instant began;                          ///< When this process has started.
  LogVocabulary words;
};

/// Runs a Supervisor on the event loop: it gives the supervisor its events, one after the other,
/// and carries out the effects. An event that an effect causes waits until all effects of the
/// present step are done.
class SupervisorDriver {
 public:
  struct Listener {
    /// Returns the variables of the command and the hooks, each as "NAME=value".
    std::function<std::vector<std::string>()> environment;
    /// The process is to stop, and to exit with this code.
    std::function<void(int exit_code, ReleaseReason why)> on_done;
    /// The state of supervisor(), address_trouble(), link_state() or notes() has changed.
    std::function<void()> on_change;
  };
  SupervisorDriver(DriverContext context, LeaseSource& lease_source, Listener listener);
  SupervisorDriver(const SupervisorDriver&) = delete;
  SupervisorDriver& operator=(const SupervisorDriver&) = delete;

  /// To be called before this machine may get its first lease.
  void start();
  /// The process is about to stop, and this machine takes no lease any more.
  void stay_duck() { post(Supervisor::ShuttingDown{}); }
  /// To be called whenever the lease may have changed.
  void reconcile() { post(Supervisor::LeaseChanged{}); }
  /// Gives the watchdog thread the present end of the lease. To be called before this process
  /// blocks on its disk, because the watchdog would otherwise kill the command at an outdated time.
  /// The event bypasses the queue, which is safe because it affects only the watchdog.
  void follow_lease() { step(Supervisor::AboutToSave{}); }
  /// Ends the time for which this machine stands aside because its health checks have failed.
  void forgive_health() { post(Supervisor::HealthyAgain{}); }
  void on_keeper_message(const keeper::FromKeeper& message);
  /// Looks for a redirect in the output of `check`, which is the value of the setting `variable`.
  void note_redirect(const std::string& variable, std::string_view check, std::string_view output);
  /// The keeper does not answer, or is dead. So this process ends the work itself.
  void fall_back(ReleaseReason why) { post(Supervisor::KeeperLost{why}); }
  /// Calls EndpointPublisher::withdraw(), or only `done` if there is no publisher. Call it after
  /// the lease was released, so that it cannot delay the next machine.
  void withdraw_endpoint(std::function<void()> done);

  [[nodiscard]] const Supervisor& supervisor() const { return supervisor_; }
  [[nodiscard]] bool is_healthy() const;
  /// True while this process cleans up in place of the keeper: it kills the programs, runs the
  /// on-duck hook, or releases the addresses. The process must not exit meanwhile.
  [[nodiscard]] bool is_busy_alone() const {
    return supervisor_.is_falling_back() || (fallback_ && fallback_->releases_addresses());
  }
  /// This machine has the addresses of --vip. None: there is no --vip.
  [[nodiscard]] std::optional<bool> has_addresses() const {
    return addresses_ ? std::optional{supervisor_.service().has_addresses()} : std::nullopt;
  }
  /// Why clients may not reach this machine at an address of --vip, or through the Service of
  /// --kubernetes-service, in a sentence. Empty: no such reason is known.
  [[nodiscard]] std::string address_trouble() const;
  [[nodiscard]] names::LinkState link_state() const {
    return addresses_ ? addresses_->link_state() : names::LinkState::up;
  }
  /// The risks that the checks have revealed, each as a sentence that says what to change.
  [[nodiscard]] std::vector<std::string> notes() const;
  /// True if the job runs under a lease, and its health check has succeeded.
  [[nodiscard]] bool is_up() const;
  /// The reason why this machine may not take a lease yet, such as an on-duck hook that is due. The
  /// text completes a sentence that begins with "this node ".
  [[nodiscard]] std::string cleanup_text() const;

 private:
  void post(Supervisor::Event event);
  void step(const Supervisor::Event& event);
  void write(const Effects::LogEntry& entry);
  [[nodiscard]] bool send(Request request, const Effects& effects);
  [[nodiscard]] bool acquire(Request request);
  [[nodiscard]] bool take_addresses();
  [[nodiscard]] std::vector<std::string> environment_without_lease() const;
  [[nodiscard]] std::string take_check_output() const;
  void mark_this_run();
  void publish_endpoint();
  void poll_orphans();

  DriverContext context_;
  LeaseSource& lease_source_;
  Listener listener_;
  Supervisor supervisor_;
  std::deque<Supervisor::Event> events_;          ///< The events that wait for their step.
  bool is_processing_ = false;                    ///< A call of post() works through `events_`.
  std::optional<KeeperFallback> fallback_;        ///< None: there is no job.
  std::optional<VipMonitor> addresses_;           ///< None: the job has no addresses.
  std::unique_ptr<EndpointPublisher> publisher_;  ///< Null: there is no --kubernetes-service.
  std::optional<os::OrphanReaper> orphans_;  ///< Set while programs of an earlier run may live.
  std::vector<std::string> environment_;     ///< The variables of the present work, or of the last.
  std::string why_it_ends_;                  ///< The reason in the last keeper::BeginWork.
  std::optional<net::ReadWatch> check_watch_;  ///< Drains the output of a running health check.
  std::string check_output_;                   ///< See Inputs::check_output.
  /// The variables of the checks that were ever redirected, and whether their last run was.
  std::map<std::string, bool> redirected_;
  std::array<net::Timer, timers> timers_;
  net::Timer orphans_timer_;
};

}  // namespace duckduckgoose::supervise
