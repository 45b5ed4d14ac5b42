#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/core_watcher.hpp"
#include "cluster/sim_process.hpp"
#include "core/chaos.hpp"
#include "fake/world.hpp"
#include "node/node.hpp"
#include "runner/lease_releaser.hpp"
#include "runner/runner_process.hpp"

namespace duckduckgoose::sim {

/// The host name of a place's machine: "n1" for the first.
[[nodiscard]] std::string name_of_place(std::size_t place);

/// Complete nodes on fake machines, running the production code.
class SimCluster {
 public:
  /// One node, running or not.
  class Duck final : public SimProcess {
   public:
    using SimProcess::SimProcess;

    node::Settings settings;
    std::optional<node::Node> node;
    std::optional<datadir::FakeDisk> backup;
    std::optional<CoreWatcher> core;  ///< Checks the node's core. Always set.

   private:
    [[nodiscard]] bool needs_keeper() const override;
    [[nodiscard]] os::Workload* workload() override {
      return settings.workload ? &settings.workload->programs : nullptr;
    }
    void begin() override;
    void clear() override;
    void proven_dead() override { core->proven_dead(); }
  };
  /// One runner (`duckduckgoose run --name`), running or not.
  class Runner final : public SimProcess {
   public:
    using SimProcess::SimProcess;

    runner::Settings settings;

   private:
    [[nodiscard]] bool needs_keeper() const override { return true; }
    [[nodiscard]] os::Workload* workload() override { return &settings.workload->programs; }
    void begin() override;
    void clear() override { process_.reset(); }
    void take_mail() override;
    void clear_mail() override { releaser_.reset(); }

    std::optional<runner::RunnerProcess> process_;
    std::optional<runner::LeaseReleaser> releaser_;
  };

  explicit SimCluster(std::uint64_t seed);
  ~SimCluster();
  SimCluster(const SimCluster&) = delete;
  SimCluster& operator=(const SimCluster&) = delete;

  /// Adds a machine and its node's settings. The addresses are 10.0.0.1, 10.0.0.2 and so on. If the
  /// settings specify a keeper, the node gets one at every start.
  std::size_t add(node::Settings settings);
  /// Adds another node to a machine. `settings` must give it its own port and data directory.
  std::size_t add_to(fake::MachineIndex machine, node::Settings settings);
  /// Adds a runner that uses the node on the default port. Its command line is just `name`.
  Runner& add_runner(fake::MachineIndex machine, const std::string& name);

  // See SimProcess.
  bool start(std::size_t place) { return ducks_.at(place).start(); }
  void kill(std::size_t place) { ducks_.at(place).kill(); }
  void kill_keeper(std::size_t place) { ducks_.at(place).kill_keeper(); }
  void kill_both(std::size_t place) { ducks_.at(place).kill_both(); }
  void freeze(std::size_t place) { ducks_.at(place).freeze(); }
  void freeze_keeper(std::size_t place) { ducks_.at(place).freeze_keeper(); }
  void resume(std::size_t place) { ducks_.at(place).resume(); }
  /// Stops the node as SIGTERM does.
  void stop(std::size_t place);
  /// Runs `work` in the node's process, either now or as soon as the process is no longer busy.
  void call(std::size_t place, std::function<void(node::Node&)> work);
  /// Sends SIGINT to the keeper twice. Does nothing if the node has no keeper.
  void interrupt(std::size_t place);
  /// The machine briefly loses power, and all its processes die. Unsynced data might be lost.
  void cut_power(std::size_t place);
  /// Pauses the machine, and advances time until it resumes. A stopped clock voids the guarantees
  /// of a lease, so the cores are no longer checked.
  void pause(std::size_t place, Duration time);
  /// Kills all processes on the machine and erases its data.
  void wipe(std::size_t place);
  /// back_up() copies the node's data, and restore() later overwrites the data with that copy.
  void back_up(std::size_t place);
  void restore(std::size_t place);
  /// Kills the node and copies its data to a new machine. Returns the place of the copy, which is
  /// not started.
  std::size_t clone(std::size_t place);
  /// Kills the node and runs `duckduckgoose recover` on its data. False: the node cannot lead a
  /// cluster alone.
  bool recover(std::size_t place);
  /// Kills the node and edits the record on its disk. False: there is no record, or `change`
  /// returned none.
  using Change = std::function<std::optional<Record>(Record)>;
  bool rewrite(std::size_t place, const Change& change);
  /// Gives the machine a new address, after which packets to the old one are lost. The name server
  /// keeps returning the old address until `kept` has elapsed.
  void move(std::size_t place, Duration kept = Duration{0});

  [[nodiscard]] Duck& operator[](std::size_t place) { return ducks_.at(place); }
  [[nodiscard]] std::deque<Duck>& ducks() { return ducks_; }
  /// The node's response to GET /status at this instant.
  [[nodiscard]] wire::Status status(std::size_t place);
  /// The place of a node that claims to be the goose.
  [[nodiscard]] std::optional<std::size_t> goose();
  /// True if all running nodes follow one goose.
  [[nodiscard]] bool agree();

  void run_for(Duration time) { world.run_until(world.now() + time); }
  /// Advances time until `holds` returns true. False: `limit` elapsed first.
  [[nodiscard]] bool run_until(const auto& holds, Duration limit) {
    const Instant end = world.now() + limit;
    while (!holds()) {
      if (world.now() >= end) return false;
      run_for(std::chrono::milliseconds{50});
    }
    return true;
  }

  /// Called with every log line of every node and keeper.
  std::function<void(std::size_t place, std::string_view line)> on_line;

  /// Called when one of a goose's programs starts or exits.
  std::function<void(const fake::Program& program)> on_program;

  /// How long a keeper waits for a CPU before each wake-up.
  std::function<Duration()> keeper_delay = [this] {
    return world.prng.up_to(std::chrono::microseconds{50});
  };

  /// Adds an event to this run's digest and log.
  void tell(std::string_view what);
  /// Receives the run's log. It must outlive this object.
  std::string* log = nullptr;
  /// Fills in the digest and the world's statistics.
  void add_to(ChaosResult& result) const;

  fake::World world;
  CoreCheckers cores;

 private:
  void kill_all(std::size_t place);

  std::deque<Duck> ducks_;
  /// A list, because a job can be invoked while kill_all() is waiting for another runner.
  std::list<Runner> runners_;
  std::size_t moves_ = 0;
  std::uint64_t digest_ = 0;
};

}  // namespace duckduckgoose::sim
