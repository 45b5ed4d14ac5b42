#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cluster/sim_process.hpp"
#include "datadir/system_files.hpp"
#include "explore/supervisor/checker.hpp"
#include "explore/supervisor/world.hpp"
#include "log/log.hpp"
#include "supervise/driver/supervisor_driver.hpp"

namespace duckduckgoose::sim {

/// A node with the real supervisor and keeper, but no cluster. Unless it is standing aside, it
/// grants itself a lease, following the core's rules for a leader.
class SupervisedNode final : public SimProcess, private supervise::LeaseSource {
 public:
  struct Listener {
    std::function<void()> on_input_of_node;    ///< The node is about to receive new input.
    std::function<void()> on_input_of_keeper;  ///< The keeper is about to receive new input.
    std::function<void(Instant end, bool is_new)> on_lease;  ///< A lease was granted or renewed.
    std::function<Duration()> save_time;  ///< The duration of the save that precedes the work.
  };
  SupervisedNode(fake::World& world, const SupervisorWorld& setup, WorkChecker& checker,
                 Listener listener);
  SupervisedNode(const SupervisedNode&) = delete;
  SupervisedNode& operator=(const SupervisedNode&) = delete;
  ~SupervisedNode() override { end_all(); }

  // These must be called from the node's process.
  void save(Duration time);
  void hand_over() { give_back(ReleaseReason::handover, {}); }
  void depose();
  void supersede();

  /// The node has a lease and has not been asked to release it.
  [[nodiscard]] bool keeps_lease() const { return run_ && run_->until && !run_->drain; }
  /// The node is a runner whose work has begun, and has not been superseded yet.
  [[nodiscard]] bool can_be_superseded() const {
    return setup_.is_runner && run_ && run_->until && run_->works && !run_->is_superseded;
  }

  bool is_renewed = true;
  bool writes_log = false;

 private:
  /// The state of one start of the node.
  struct Run {
    explicit Run(SupervisedNode& node);
    Log log;
    datadir::SystemFiles files;
    std::optional<datadir::Directory> directory;
    supervise::KeeperChannel channel;
    std::optional<supervise::SupervisorDriver> driver;
    std::optional<Instant> until;
    std::optional<ReleaseReason> drain;
    OnOfferResult on_answer;
    bool works = false;
    bool is_superseded = false;
    bool keeper_is_dead = false;  ///< The node has learned of the keeper's death.
    bool is_stopping = false;
    bool is_stepping = false;
    bool must_step = false;
    Instant renew_at;  ///< The next renewal, or the next election if there is no lease.
    Instant aside_until;
    Instant held_until;  ///< No release is sent before this time.
    net::Timer timer;
    net::Timer exit_timer;
  };

  // SimProcess
  [[nodiscard]] bool needs_keeper() const override { return true; }
  [[nodiscard]] os::Workload* workload() override { return &workload_->programs; }
  void begin() override;
  void clear() override { run_.reset(); }
  void proven_dead() override { checker_.on_release(); }

  // LeaseSource
  [[nodiscard]] std::optional<WorkLease> lease() const override;
  [[nodiscard]] Duration promise() const override { return promise_default; }
  [[nodiscard]] keeper::TakeAddresses address_free_times() const override { return {}; }
  [[nodiscard]] bool try_begin_work() override;
  void on_work_ended(bool ok) override;
  void stand_aside(Instant until) override;
  void pass_on(ReleaseReason why, Takers takers, OnOfferResult on_answer) override;
  [[nodiscard]] std::string end_cause(ReleaseReason /*why*/) const override { return {}; }

  void step();
  void update_lease();
  void lose_lease();
  void stop();
  void exit_when_done();

  const SupervisorWorld& setup_;
  WorkChecker& checker_;
  Listener listener_;
  std::optional<supervise::WorkloadSettings> workload_;
  std::optional<Run> run_;
};

}  // namespace duckduckgoose::sim
