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

/// The behaviour of a program.
struct Behaviour {
  /// How long the program runs. None: it runs until a signal ends it.
  std::optional<Duration> runs_for{};
  int exit_code = 0;  ///< The exit code, if the program ends by itself.
  /// How long the program takes to end after SIGTERM. None: it ignores SIGTERM.
  std::optional<Duration> stops_after = Duration{0};
  /// The program lives on when its parent dies, like a child of a real program.
  bool outlives_parent = false;
};

/// A program of the goose: its command, a hook or a health check. It is one process. It dies with
/// the process that has started it, as all programs of the goose do (PR_SET_PDEATHSIG).
struct Program {
  pid_t id = 0;
  std::size_t machine = 0;
  std::uint64_t parent = 0;  ///< The World's id of the keeper or node that started the program.
  std::string run_id;        ///< The run id of the program's os::Containment.
  os::Program what;
  Behaviour behaviour;
  bool is_forbidden = false;       ///< The program ends at once, and has done nothing.
  std::optional<int> exit_code{};  ///< Set once the program has ended.
};

/// The programs on all machines of a World. os::Containment and os::WatchdogThread use them in the
/// place of the system's processes.
class Programs {
 public:
  explicit Programs(World& world);

  /// Starts a program as a child of the process that runs now.
  pid_t start(os::Program what, const std::string& run_id, bool is_forbidden);
  void signal(pid_t program, int number);
  /// Forgets the program if it has ended, and returns its exit code.
  std::optional<int> reap(pid_t program);
  /// A program that has ended, and has this parent.
  [[nodiscard]] const Program* ended_child(std::uint64_t parent) const;

  /// The kernel has given the id of a program that was reaped to a process of somebody else. That
  /// one leads a process group.
  void give_to_others(pid_t id) { others_.insert(id); }
  [[nodiscard]] bool is_of_others(pid_t id) const { return others_.contains(id); }

  /// Sends SIGKILL to all programs of a run. True: there was one. The parent sees its dead children
  /// until it has reaped them.
  bool kill_all(const std::string& run_id);

  /// The process has ended, and its programs with it.
  void lose_parent(std::uint64_t parent);

  /// Sends SIGKILL to the programs that have outlived their parent.
  void kill_orphans();

  /// How the program will behave. Called when it starts.
  std::function<Behaviour(const Program& program)> behaviour;
  /// Called when a program has started, and when it has ended.
  std::function<void(const Program& program)> on_change;
  /// The callback of each parent, which is called like SIGCHLD when one of its programs has ended.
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
  std::set<pid_t> others_;  ///< Processes that the goose has not started.
  pid_t last_id_;
};

}  // namespace duckduckgoose::fake
