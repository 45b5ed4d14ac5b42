#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/core_watcher.hpp"
#include "cluster/sim_process.hpp"
#include "core/chaos.hpp"
#include "fake/world.hpp"
#include "node/node.hpp"
#include "runner/free_record.hpp"
#include "runner/runner_process.hpp"

namespace duckduckgoose::sim {

/// The name that leads to the machine of a place: "n1" for the first.
[[nodiscard]] std::string name_of_place(std::size_t place);

/// Whole nodes on fake machines. They run the same code as for users.
class SimCluster {
 public:
  /// One node, whether it runs or not.
  class Duck final : public SimProcess {
   public:
    using SimProcess::SimProcess;

    node::Settings settings;
    std::optional<node::Node> node;
    std::optional<store::FakeDisk> backup;
    std::optional<CoreWatcher> core;  ///< Checks the node's core. It is always set.

   private:
    [[nodiscard]] bool needs_keeper() const override;
    [[nodiscard]] os::Job* job() override {
      return settings.job ? &settings.job->programs : nullptr;
    }
    void begin() override;
    void clear() override;
    void proven_dead() override { core->proven_dead(); }
  };
  /// One runner of a name, whether it runs or not: `duckduckgoose run --name`.
  class Runner final : public SimProcess {
   public:
    using SimProcess::SimProcess;

    runner::Settings settings;

   private:
    [[nodiscard]] bool needs_keeper() const override { return true; }
    [[nodiscard]] os::Job* job() override { return &settings.job->programs; }
    void begin() override;
    void clear() override { process_.reset(); }
    void take_mail() override;
    void clear_mail() override { free_record_.reset(); }

    std::optional<runner::RunnerProcess> process_;
    std::optional<runner::FreeRecord> free_record_;
  };

  explicit SimCluster(std::uint64_t seed);
  ~SimCluster();
  SimCluster(const SimCluster&) = delete;
  SimCluster& operator=(const SimCluster&) = delete;

  /// Adds a machine and the settings of its node. The addresses are 10.0.0.1, 10.0.0.2 and so on.
  /// If the settings have a keeper, the node gets one at each start.
  std::size_t add(node::Settings settings);
  /// Adds another node to a machine. Its settings have a port and a data directory of its own.
  std::size_t add_to(fake::MachineIndex machine, node::Settings settings);
  /// Adds a runner that asks the node with the usual port. Its command is one program with the name
  /// as its only word.
  Runner& add_runner(fake::MachineIndex machine, const std::string& name);

  // See SimProcess.
  bool start(std::size_t place) { return ducks_.at(place).start(); }
  void kill(std::size_t place) { ducks_.at(place).kill(); }
  void kill_keeper(std::size_t place) { ducks_.at(place).kill_keeper(); }
  void kill_both(std::size_t place) { ducks_.at(place).kill_both(); }
  void freeze(std::size_t place) { ducks_.at(place).freeze(); }
  void freeze_keeper(std::size_t place) { ducks_.at(place).freeze_keeper(); }
  void resume(std::size_t place) { ducks_.at(place).resume(); }
  /// Stops the node like SIGTERM.
  void stop(std::size_t place);
  /// The process of the node calls `work`, now or when it is not busy any more.
  void call(std::size_t place, std::function<void(node::Node&)> work);
  /// Sends SIGINT to the keeper, twice. A node without a keeper gets none.
  void interrupt(std::size_t place);
  /// The machine loses its power for a moment, and all its processes die. Data that were not synced
  /// may be lost.
  void cut_power(std::size_t place);
  /// Kills all processes of the machine. All its data are lost.
  void wipe(std::size_t place);
  /// Copies the data of the node, and later puts the old copy back in their place.
  void back_up(std::size_t place);
  void restore(std::size_t place);
  /// Kills the node, and copies its data to a new machine. Returns the place of the copy, which
  /// does not run yet.
  std::size_t clone(std::size_t place);
  /// Kills the node, and does `duckduckgoose recover` on its data. False: the node cannot lead a
  /// cluster alone.
  bool recover(std::size_t place);
  /// Kills the node, and changes the record on its disk. False: there is none, or `change` has
  /// returned none.
  using Change = std::function<std::optional<Record>(Record)>;
  bool rewrite(std::size_t place, const Change& change);
  /// The machine gets another address. Packets to the old one are lost from now on. For the time
  /// `kept` the name server still answers with the old address.
  void move(std::size_t place, Duration kept = Duration{0});

  [[nodiscard]] Duck& operator[](std::size_t place) { return ducks_.at(place); }
  [[nodiscard]] std::deque<Duck>& ducks() { return ducks_; }
  /// The node's answer to GET /status at this instant.
  [[nodiscard]] wire::Status status(std::size_t place);
  /// The place of a node that says that it is the goose.
  [[nodiscard]] std::optional<std::size_t> goose();
  /// True if all nodes that run follow one goose.
  [[nodiscard]] bool agree();

  void run_for(Duration time) { world.run_until(world.now() + time); }
  /// Lets time pass until `holds` is true. False: `limit` has passed first.
  [[nodiscard]] bool run_until(const std::function<bool()>& holds, Duration limit);

  /// Called with each line of each node's log, and of its keeper's.
  std::function<void(std::size_t place, std::string_view line)> on_line;

  /// Called when a program of a goose has started, and when it has ended.
  std::function<void(const fake::Program& program)> on_program;

  /// The time for which a keeper waits for a CPU before each wake-up.
  std::function<Duration()> keeper_delay = [this] {
    return world.prng.up_to(std::chrono::microseconds{50});
  };

  /// Adds an event to the digest of this run, and to its log.
  void tell(std::string_view what);
  /// The text that gets the log of the run. It must outlive this object.
  std::string* log = nullptr;
  /// Sets the digest, and the counts of the world.
  void add_to(ChaosResult& result) const;

  fake::World world;
  CoreCheckers cores;

 private:
  void kill_all(std::size_t place);

  std::deque<Duck> ducks_;
  std::deque<Runner> runners_;
  std::size_t moves_ = 0;
  std::uint64_t digest_ = 0;
};

}  // namespace duckduckgoose::sim
