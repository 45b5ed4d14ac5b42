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

/// A node or a runner, and its keeper: two processes on a fake machine, with the code for users.
/// Each of them can be killed and frozen.
class SimProcess {
 public:
  /// `keeper_delay`: the time for which the keeper waits for a CPU before each wake-up.
  SimProcess(fake::World& world, fake::MachineIndex its_machine,
             std::function<Duration()> keeper_delay);
  SimProcess(const SimProcess&) = delete;
  SimProcess& operator=(const SimProcess&) = delete;

  /// Starts the process. False: it or its keeper runs already, or it ended at once.
  bool start();
  /// These three send SIGKILL: to the process, to its keeper, or to both in the same instant.
  void kill();
  void kill_keeper();
  void kill_both();
  /// Kills both processes at the end of a run, without letting time pass.
  void end_all();
  /// These three send SIGSTOP to the process, SIGSTOP to its keeper, and SIGCONT to both.
  void freeze();
  void freeze_keeper();
  void resume();

  /// Lets time pass until the process does not wait for its disk any more.
  void finish_step();

  [[nodiscard]] bool lives() const { return loop && !ended; }
  /// The id of the process, while it lives.
  [[nodiscard]] fake::ProcessId process() const;

  fake::MachineIndex machine;
  /// The event loop of the process. Null while the process does not run.
  std::unique_ptr<net::Loop> loop;
  /// The keeper. Null if it does not run, or if the process has none.
  std::unique_ptr<SimKeeper> keeper;
  std::optional<ProcessExit> ended;  ///< How the process ended by itself, the last time.
  /// Called with each line of its log, and of its keeper's. Never empty.
  std::function<void(std::string_view line)> on_line = [](std::string_view) {};

 protected:
  ~SimProcess() = default;

  /// True if start() has to start a keeper.
  [[nodiscard]] virtual bool needs_keeper() const = 0;
  /// The programs that the process may run. Null: it runs none.
  [[nodiscard]] virtual os::Job* job() = 0;
  /// Makes the objects of the process. If they end by themselves, end_itself() must be called.
  virtual void begin() = 0;
  /// Destroys the objects that begin() has made.
  virtual void clear() = 0;

  /// The keeper tells others that the process is dead.
  virtual void proven_dead() {}

  /// Called when the keeper has ended, and has connected to the mailbox of its process.
  /// kill_keeper() must be called when the work of the mailbox is done.
  virtual void take_mail() {}
  /// Destroys what take_mail() has made.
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
  int line_ = 0;  ///< The descriptor of the channel to the last keeper: see SimKeeper::line().
};

}  // namespace duckduckgoose::sim
