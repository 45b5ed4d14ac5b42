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

/// A node or a runner, and its keeper: two processes on a pretended machine, with the code for
/// users. Each of them can be killed and frozen.
class SimProcess {
 public:
  /// `keeper_delay`: the time for which the keeper waits for a core before each turn.
  SimProcess(fake::World& world, fake::MachineIndex its_machine,
             std::function<Duration()> keeper_delay);
  SimProcess(const SimProcess&) = delete;
  SimProcess& operator=(const SimProcess&) = delete;

  /// False: the process or its keeper runs already, or it ended at once.
  bool start();
  /// As SIGKILL to the process, to its keeper, or to both in the same instant.
  void kill();
  void kill_keeper();
  void kill_both();
  /// The same at the end of the world: no time passes.
  void end_all();
  /// As SIGSTOP to the process or to its keeper, and SIGCONT to both.
  void freeze();
  void freeze_keeper();
  void resume();

  /// Lets time pass until the process does not wait for its disk any more.
  void finish_step();

  [[nodiscard]] bool lives() const { return loop && !ended; }
  /// Its number, while it lives.
  [[nodiscard]] fake::ProcessId process() const;

  fake::MachineIndex machine;
  std::unique_ptr<net::Loop> loop;    ///< None while the process does not run.
  std::unique_ptr<SimKeeper> keeper;  ///< None if it does not run, or if there never is one.
  std::optional<ProcessExit> ended;   ///< How the process ended by itself, the last time.
  /// Called with each line of its log, and of its keeper's. Never empty.
  std::function<void(std::string_view line)> on_line = [](std::string_view) {};

 protected:
  ~SimProcess() = default;

  /// start() has to begin a keeper.
  [[nodiscard]] virtual bool needs_keeper() const = 0;
  /// The programs that it may run. None: it runs none.
  [[nodiscard]] virtual os::Job* job() = 0;
  /// Makes the objects of the process. If they end by themselves, end_itself() must be called.
  virtual void begin() = 0;
  /// Destroys them.
  virtual void clear() = 0;

  /// The keeper tells others that the process is dead.
  virtual void proven_dead() {}

  /// The keeper has ended, and has left mail for its process. When that has done what it has to,
  /// kill_keeper() must be called.
  virtual void take_mail() {}
  /// Destroys what take_mail() has made.
  virtual void clear_mail() {}

  void end_itself(ProcessExit why);
  [[nodiscard]] fake::World& world() const { return world_; }
  /// For take_mail().
  std::unique_ptr<net::Loop> mail_loop_;

 private:
  void begin_keeper();
  void end_keeper(int line);
  void kill_when_free(int line);
  void end(int exit_code, std::optional<int> signal);

  fake::World& world_;
  std::function<Duration()> keeper_delay_;
  int line_ = 0;  ///< To the last keeper.
};

}  // namespace duckduckgoose::sim
