#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "base/process_exit.hpp"
#include "cluster/sim_keeper.hpp"
#include "fake/world.hpp"
#include "net/loop.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::sim {

/// A node or runner and its keeper: two processes on a fake machine, running the production code.
/// Each can be killed and frozen.
class SimProcess {
 public:
  /// `keeper_delay` is how long the keeper waits for a CPU before each wake-up.
  SimProcess(fake::World& world, fake::MachineIndex its_machine,
             std::function<Duration()> keeper_delay);
  SimProcess(const SimProcess&) = delete;
  SimProcess& operator=(const SimProcess&) = delete;

  /// Starts the process. False: it or its keeper is already running, or it exited immediately.
  bool start();
  /// These send SIGKILL to the process, to its keeper, and to both at the same instant.
  void kill();
  void kill_keeper();
  void kill_both();
  /// Kills both processes at the end of a run, without advancing time.
  void end_all();
  /// These three send SIGSTOP to the process, SIGSTOP to its keeper, and SIGCONT to both.
  void freeze();
  void freeze_keeper();
  void resume();

  /// Advances time until the process is no longer blocked on disk.
  void finish_step();

  [[nodiscard]] bool lives() const { return loop && !ended; }
  /// True if the process is dead or frozen while its keeper is waiting for a CPU.
  [[nodiscard]] bool is_stalled() const;
  /// The process's id. Valid only while it is alive.
  [[nodiscard]] fake::ProcessId process() const;

  fake::MachineIndex machine;
  /// Null while the process is not running.
  std::unique_ptr<net::Loop> loop;
  /// Null if the keeper is not running, or if the process has none.
  std::unique_ptr<SimKeeper> keeper;
  std::optional<ProcessExit> ended;  ///< How the process last exited on its own.
  /// Called with every log line of the process and its keeper. Never empty.
  std::function<void(std::string_view line)> on_line = [](std::string_view) {};

 protected:
  ~SimProcess() = default;

  /// True if start() has to start a keeper.
  [[nodiscard]] virtual bool needs_keeper() const = 0;
  /// The programs that the process can run. Null: there are none.
  [[nodiscard]] virtual os::Workload* workload() = 0;
  /// Creates the process's objects. If they finish on their own, they must call end_itself().
  virtual void begin() = 0;
  /// Destroys the objects that begin() created.
  virtual void clear() = 0;

  /// The keeper is reporting that the process is dead.
  virtual void proven_dead() {}

  /// Called when the keeper exits after connecting to its process's mailbox. kill_keeper() must be
  /// called once the mailbox has finished its work.
  virtual void take_mail() {}
  /// Destroys what take_mail() created.
  virtual void clear_mail() {}

  void end_itself(ProcessExit why);
  [[nodiscard]] fake::World& world() const { return world_; }
  /// The event loop for take_mail().
  std::unique_ptr<net::Loop> mail_loop_;

 private:
  void begin_keeper();
  void end_keeper(int line);
  void kill_when_free(int line);
  void end(int exit_code, std::optional<int> signal);

  fake::World& world_;
  std::function<Duration()> keeper_delay_;
  int line_ = 0;  ///< The descriptor for the channel to the latest keeper: see SimKeeper::line().
};

}  // namespace duckduckgoose::sim
