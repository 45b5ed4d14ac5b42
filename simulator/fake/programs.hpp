#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "net/loop.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::fake {

class World;

/// How a simulated program runs and exits.
struct Behaviour {
  /// How long the program runs. None: until a signal terminates it.
  std::optional<Duration> runs_for{};
  int exit_code = 0;  ///< Used if the program exits on its own.
  /// How long the program takes to exit after SIGTERM. None: it ignores SIGTERM.
  std::optional<Duration> stops_after = Duration{0};
  /// The program survives its parent's death, like a child process of a real program.
  bool outlives_parent = false;
  /// How long a child keeps running after the program has exited by itself. None: it has no child.
  std::optional<Duration> leftover_runs_for{};
  /// No signal takes effect before this time, as if the program were waiting for a hung disk.
  Instant stuck_until{};
};

/// One of the goose's programs: its command, a hook or a health check. It is a single process and,
/// like the real ones, dies with its parent (PR_SET_PDEATHSIG).
struct Program {
  pid_t id = 0;
  std::size_t machine = 0;
  std::uint64_t parent = 0;  ///< The World's id of the keeper or node that started the program.
  std::string run_id;        ///< The run id of the program's os::Containment.
  os::Program what;
  Behaviour behaviour;
  bool is_forbidden = false;       ///< The program exits immediately without doing anything.
  bool is_leftover = false;        ///< This is the child from Behaviour::leftover_runs_for.
  std::optional<int> exit_code{};  ///< Set once the program has exited.
};

/// The programs on all machines of a World. os::Containment and os::WatchdogThread use these
/// instead of real processes.
class Programs {
 public:
  explicit Programs(World& world);

  /// Starts a program as a child of the running process.
  pid_t start(os::Program what, const std::string& run_id, bool is_forbidden);
  void signal(pid_t program, int number);
  /// If the program has exited, forgets it and returns its exit code.
  std::optional<int> reap(pid_t program);
  /// Any child of `parent` that has exited.
  [[nodiscard]] const Program* ended_child(std::uint64_t parent) const;

  /// Simulates the kernel reusing a reaped program's id for an unrelated process group leader.
  void give_to_others(pid_t id) { others_.insert(id); }
  [[nodiscard]] bool is_of_others(pid_t id) const { return others_.contains(id); }

  /// Sends SIGKILL to all programs of a run, and returns whether there were any. A parent still
  /// sees its dead children until it reaps them.
  bool kill_all(const std::string& run_id);

  [[nodiscard]] bool has_leftovers(const std::string& run_id) const;

  /// The process has exited, and its programs die with it.
  void lose_parent(std::uint64_t parent);

  /// Sends SIGKILL to the programs that have outlived their parent.
  void kill_orphans();

  /// Until this time, os::Containment::kill_all() times out, as it can on a busy machine.
  Instant kills_time_out_until{};
  /// Called when a program starts, to decide its behaviour.
  std::function<Behaviour(const Program& program)> behaviour;
  /// Called when a program starts or exits.
  std::function<void(const Program& program)> on_change;
  /// Each parent's equivalent of a SIGCHLD handler.
  std::map<std::uint64_t, std::function<void()>> on_child_end;

  /// The state of an os::WatchdogThread.
  struct WatchdogThread {
    std::uint64_t process = 0;  ///< The node's process, in which the thread runs.
    net::TimerId timer{};
    std::optional<Instant> kills_at{};
  };
  /// The watchdog threads, by the run id of their os::Containment.
  std::map<std::string, WatchdogThread> watchdogs;

 private:
  void end(pid_t id, int exit_code);
  void end_at(Instant at, pid_t id, int exit_code);

  World& world_;
  std::map<pid_t, Program> all_;
  std::set<pid_t> others_;  ///< Processes that the goose did not start.
  pid_t last_id_;
};

}  // namespace duckduckgoose::fake
