#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "datadir/directory.hpp"
#include "log/log.hpp"
#include "net/loop.hpp"
#include "net/read_watch.hpp"
#include "os/process/orphan_reaper.hpp"
#include "supervise/driver/endpoint_publisher.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "supervise/driver/keeper_fallback.hpp"
#include "supervise/driver/vip_monitor.hpp"
#include "supervise/supervisor/supervisor.hpp"

namespace duckduckgoose::supervise {

/// The parts of a node or runner that its supervisor needs. They must all outlive the driver.
struct DriverContext {
  net::Loop& loop;
  Log& log;
  KeeperChannel& keeper;
  const std::optional<WorkloadSettings>& workload;  ///< None: this process runs no programs.
  const PublisherFactory& make_publisher;           ///< Empty: there is no --kubernetes-service.
  const datadir::Directory& directory;              ///< The directory that holds the os::RunMarker.
  Instant started_at;                               ///< When this process started.
  LogVocabulary phrases;
};

/// Runs a Supervisor on the event loop, feeding it one event at a time and performing the effects.
/// An event caused by an effect is queued until all effects of the current step are complete.
class SupervisorDriver {
 public:
  struct Listener {
    /// Returns the environment variables for the command and hooks, each as "NAME=value".
    std::function<std::vector<std::string>()> environment;
    /// Tells the process to shut down and exit with this code.
    std::function<void(int exit_code, ReleaseReason why)> on_done;
    /// The state of supervisor(), address_trouble(), carrier_state() or notes() has changed.
    std::function<void()> on_change;
    /// Returns why this machine must not take the virtual IPs, as a sentence. Empty: it can.
    std::function<std::string()> vip_refusal = [] { return std::string{}; };
    /// See Inputs::waits_for_unit. Call reconcile() when the result changes.
    std::function<bool()> waits_for_unit = [] { return false; };
  };
  SupervisorDriver(DriverContext context, LeaseSource& lease_source, Listener listener);
  SupervisorDriver(const SupervisorDriver&) = delete;
  SupervisorDriver& operator=(const SupervisorDriver&) = delete;

  /// Call this before this machine can get its first lease.
  void start();
  /// Stops this machine from taking another lease, because the process is shutting down.
  void begin_shutdown() { post(Supervisor::ShuttingDown{}); }
  /// Call this whenever the lease might have changed.
  void reconcile() { post(Supervisor::LeaseChanged{}); }
  /// Gives the watchdog thread the lease's current expiry time. Call it before blocking on the
  /// disk, or the watchdog would kill the command at an outdated deadline. The event bypasses the
  /// queue, which is safe because it affects only the watchdog.
  void follow_lease() { step(Supervisor::AboutToSave{}); }
  /// Lets this machine take a lease again if it was standing aside after failed health checks.
  void clear_health_failure() { post(Supervisor::HealthyAgain{}); }
  void on_keeper_message(const keeper::FromKeeper& message);
  /// Looks for a redirect in the output of `check`, which is the value of the setting `variable`.
  void note_redirect(const std::string& variable, std::string_view check, std::string_view output);
  /// Makes this process stop the work itself, because the keeper is unresponsive or dead.
  void fall_back(ReleaseReason why) { post(Supervisor::KeeperLost{why}); }
  /// Calls EndpointPublisher::withdraw(), or only `done` if there is no publisher. Call it after
  /// the lease was released, so that it cannot delay the next machine.
  void withdraw_endpoint(std::function<void()> done);

  [[nodiscard]] const Supervisor& supervisor() const { return supervisor_; }
  [[nodiscard]] bool is_healthy() const;
  /// True while this process is cleaning up on the keeper's behalf: killing the programs, running
  /// the on-duck hook or releasing the virtual IPs. The process must not exit during that time.
  [[nodiscard]] bool is_cleaning_up() const {
    return supervisor_.is_falling_back() || (fallback_ && fallback_->is_releasing_vips());
  }
  /// Whether this machine has the virtual IPs. None: there is no --vip.
  [[nodiscard]] std::optional<bool> has_addresses() const {
    return vip_monitor_ ? std::optional{supervisor_.service().has_addresses()} : std::nullopt;
  }
  /// A sentence on why clients might not reach this machine at a virtual IP or through the
  /// Kubernetes Service (--kubernetes-service). Empty: no known reason.
  [[nodiscard]] std::string address_trouble() const;
  /// See names::Report::vip_unusable.
  [[nodiscard]] std::string why_vip_is_unusable() const {
    return vip_monitor_ ? vip_monitor_->why_unusable() : "";
  }
  [[nodiscard]] names::CarrierState carrier_state() const {
    return vip_monitor_ ? vip_monitor_->carrier_state() : names::CarrierState::up;
  }
  /// The risks that have been found at run time, each as a sentence that says what to change.
  [[nodiscard]] std::vector<std::string> notes() const;
  /// True if the workload is running under a lease and its health check has passed.
  [[nodiscard]] bool is_up() const;
  /// Why this machine cannot take a lease yet, such as a pending on-duck hook. The text completes a
  /// sentence that begins with "this node ".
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
  void save_run_marker();
  void publish_endpoint();
  void poll_orphans();

  DriverContext context_;
  LeaseSource& lease_source_;
  Listener listener_;
  Supervisor supervisor_;
  std::deque<Supervisor::Event> events_;
  bool is_processing_ = false;                    ///< A call to post() is draining `events_`.
  std::optional<KeeperFallback> fallback_;        ///< None: there is no workload.
  std::optional<VipMonitor> vip_monitor_;         ///< None: the workload has no addresses.
  std::unique_ptr<EndpointPublisher> publisher_;  ///< Null: there is no --kubernetes-service.
  /// Set while an earlier run might have survivors.
  std::optional<os::OrphanReaper> orphan_reaper_;
  std::vector<std::string> environment_;  ///< The variables of the current or most recent work.
  std::string end_cause_;                 ///< The reason in the last keeper::BeginWork.
  std::optional<net::ReadWatch> check_watch_;  ///< Drains the output of a running health check.
  std::string check_output_;                   ///< See Inputs::check_output.
  std::string unit_failure_;                   ///< See Inputs::unit_failure.
  std::optional<Instant> wait_end_;            ///< See Inputs::wait_end.
  /// The checks that have ever received a redirect, keyed by variable name. The value is true if
  /// the check's last run received one.
  std::map<std::string, bool> redirected_checks_;
  std::array<net::Timer, timer_count> timers_;
  net::Timer orphans_timer_;
};

}  // namespace duckduckgoose::supervise
