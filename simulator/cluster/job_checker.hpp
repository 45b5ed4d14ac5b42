#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/prng.hpp"
#include "cluster/cluster_checker.hpp"
#include "cluster/sim_cluster.hpp"

namespace duckduckgoose::sim {

/// Acts as cron for one job on the machines of a SimCluster, and checks the job's runs. It uses
/// only what a user could see: when the command starts and exits, and how each invocation exits.
class JobChecker {
 public:
  JobChecker(SimCluster& cluster, ClusterChecker& checker, Prng prng);

  /// Invokes the job on most machines, each after a different delay that models its clock skew.
  void tick();
  /// Injects a fault into one of the invocations.
  void act(Duration promise);
  /// Notes which machines have a quorum. `is_calm`: the network and the disks have no faults.
  void observe(bool is_calm);
  /// Notes that voters might have lost their records, which allows a finished run to be repeated.
  void excuse_repeats() { losses_.push_back(cluster_.world.now()); }
  /// Waits for all invocations to exit, and checks for repeated and missed runs.
  void judge();
  /// Checks each rule in turn on a healthy cluster (job_drills.cpp).
  void drill();

  [[nodiscard]] static bool is_job(const fake::Program& program);
  /// Called when the command starts or exits.
  void see(const fake::Program& program);
  [[nodiscard]] fake::Behaviour behaviour_of(const fake::Program& program);

  static constexpr Duration period = std::chrono::seconds{20};
  static constexpr Duration window = period / 2;
  /// The exit code passed to -E. No command uses this code.
  static constexpr int elsewhere = 42;
  /// The service that the drill for --name uses.
  static constexpr std::string_view service_name = "db";

 private:
  struct Invocation {
    SimCluster::Runner* runner;
    std::size_t place;
    std::size_t tick;
    Instant began;
    std::optional<Instant> exited{};
    bool is_harmed = false;  ///< One of its processes was signalled or frozen.
    /// How long it has been waiting with a quorum while no attempt was running.
    Duration with_quorum{0};
  };
  struct Attempt {
    const Invocation* by = nullptr;
    Instant started;
    Token token;
    int number = 0;  ///< DUCK_ATTEMPT.
    pid_t process = 0;
    std::optional<Instant> ended{};
    bool has_finished = false;  ///< The command exited by itself.
  };

  /// `is_now` and `service` are the options --now and --name.
  Invocation& invoke(std::size_t place, bool is_now = false, const std::string& service = {});
  void see_service(const fake::Program& program);
  [[nodiscard]] bool is_running() const { return !attempts_.empty() && !attempts_.back().ended; }
  [[nodiscard]] bool is_saved(const Attempt& attempt) const;
  [[nodiscard]] bool have_all_exited();
  void judge_repeats();
  void judge_silence(const Invocation& invocation);
  void expect(bool holds, const std::string& invariant, const std::string& what);

  // job_drills.cpp
  [[nodiscard]] int exit_code_of(const Invocation& invocation);
  void expect_run(std::size_t place, bool runs, const std::string& what);
  void drill_interruptions(const std::vector<std::size_t>& places);
  void drill_head_start(std::size_t broken, std::size_t other);
  void drill_now(std::size_t a, std::size_t b);
  void drill_leftovers(std::size_t a, std::size_t b);
  void drill_service(std::size_t a, std::size_t b);
  void take_service_away(std::size_t place, SimCluster::Runner& service);
  [[nodiscard]] bool starts_on(std::size_t place, std::size_t attempts_before, Duration limit);
  void restart_all(Duration downtime);

  SimCluster& cluster_;
  ClusterChecker& checker_;
  Prng prng_;
  std::vector<Instant> ticks_;
  std::vector<Instant> losses_;
  std::deque<Invocation> invocations_;
  std::vector<Attempt> attempts_;
  Instant observed_;
  std::optional<Duration> runs_for_;  ///< How long each command takes. None: a random time.
  int exit_code_ = 0;                 ///< The commands' exit code if `runs_for_` is set.
  std::optional<Duration> leftover_runs_for_;  ///< Used only if `runs_for_` is set.
  int leftovers_ = 0;  ///< The living processes that have outlived their command.
  std::optional<std::size_t> service_place_;  ///< Where the service last started.
};

}  // namespace duckduckgoose::sim
