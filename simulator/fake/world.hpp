#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.hpp"
#include "fake/addresses.hpp"
#include "fake/fake_disk.hpp"
#include "fake/programs.hpp"
#include "net/local.hpp"
#include "net/loop.hpp"
#include "net/server.hpp"
#include "supervise/keeper_core/silence.hpp"

/// Fake machines for whole nodes: time, disks and the network. This folder implements the classes
/// of net/ and store/system_files.hpp. A program links either the real ones or these.
namespace duckduckgoose::fake {

class Connection;

/// The number of a machine, from 0 on.
using MachineIndex = std::size_t;
/// The number of a process, which is one net::Loop. 0: the world itself.
using ProcessId = std::uint64_t;

/// The faults of the network and of the disks. All chances are in thousandths.
struct FaultProfile {
  /// The shortest delay of a packet between two machines, one way.
  Duration delay_min = std::chrono::microseconds{100};
  Duration delay_max = std::chrono::microseconds{500};
  std::uint32_t lost = 0;  ///< The chance that a packet is lost. It is sent again then.
  std::uint32_t late = 0;  ///< The chance that a packet waits in a queue for up to `late_max`.
  Duration late_max{0};
  Duration save_time = std::chrono::microseconds{500};
  std::uint32_t slow_saves = 0;
  Duration slow_save_max = std::chrono::milliseconds{300};
};

/// One machine. Its address is numeric. World::names has the names that lead to it.
struct Machine {
  std::string address;
  bool is_on = true;
  int fast = 0;  ///< By how many thousandths the machine's clock is faster than the World's.
  Duration set_ahead{0};  ///< How much later somebody has set the wall clock of this machine.
  store::FakeDisk disk{};
  /// The servers that listen on this machine, by port.
  std::map<std::uint16_t, std::weak_ptr<net::Server::Impl>> listeners{};
  /// The servers on local sockets, by path.
  std::map<std::string, std::weak_ptr<net::LocalServer::Impl>> local_servers{};

  /// The time that the machine's clock shows at this time of the World.
  [[nodiscard]] Instant clock_at(Instant time) const;
  /// The first time of the World at which the machine's clock shows `clock`.
  [[nodiscard]] Instant time_of(Instant clock) const;
};

/// Counts of a world, for the last line of the simulator.
struct Tally {
  std::uint64_t events = 0;
  std::uint64_t sent = 0;  ///< The number of packets that were sent.
  std::uint64_t lost = 0;  ///< The number of packets that were lost. Most are sent again.
  std::uint64_t saves = 0;
};

/// The answer of a name server.
struct NameRecord {
  std::string address;  ///< The numeric address. Empty: there is no such name.
  Duration after{0};    ///< The time that the answer takes.
  /// The answer until `kept_until`, because the name server keeps its answers for a while.
  std::string address_before{};
  Instant kept_until{};
  /// The machine knows its own name, and asks no name server for it.
  bool is_known_at_home = false;
};

/// The fake machines and their time. There is one World at a time, because static functions such as
/// net::Loop::now() have to find it. The same seed and the same calls give the same run.
class World {
 public:
  using Task = std::move_only_function<void()>;
  /// The time at the beginning.
  static constexpr Duration began = std::chrono::hours{1};

  explicit World(std::uint64_t seed);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  [[nodiscard]] static World& the();

  /// The time of the World. For the running process this includes the time that it has spent in its
  /// present event, for example in a save.
  [[nodiscard]] Instant now() const { return now_ + spent_; }
  void run_until(Instant end);
  /// Does the next event. False: there is none.
  bool run_once();

  /// The process does `task` at `at`, or later if it is frozen or busy then.
  net::TimerId call_at(Instant at, ProcessId process, Task task);
  /// Like call_at(), but in another thread of the process, which works while the process is busy.
  net::TimerId call_beside(Instant at, ProcessId process, Task task);
  void cancel(ProcessId process, const net::TimerId& timer);
  /// The process does `task` now. Only events of the World itself may call this.
  void call(ProcessId process, Task task);

  MachineIndex add_machine(std::string address);
  [[nodiscard]] Machine& machine(MachineIndex index) { return machines_.at(index); }
  [[nodiscard]] Machine& here() { return machines_.at(here_); }
  [[nodiscard]] std::optional<MachineIndex> machine_at(const std::string& address) const;
  /// The present answer of the name server to the machine of the running process.
  [[nodiscard]] NameRecord look_up(const std::string& name) const;
  /// Calls `action` as if on that machine: to make or to destroy the objects of a process.
  template <class Action>
  decltype(auto) visit(MachineIndex machine, Action action) {
    const Stay stay{*this, machine};
    return action();
  }

  [[nodiscard]] ProcessId begin_process();
  /// Ends a process like SIGKILL. From now on it sends nothing.
  void end_process(ProcessId process);
  /// The time until which the process is busy, for example with its disk.
  [[nodiscard]] Instant free_at(ProcessId process) const {
    return processes_.at(process).free_at.at;
  }
  /// Lets time pass until the process is not busy any more. All effects of a step happen at its
  /// beginning. So a process must not be killed in the middle of a step.
  void finish_step(ProcessId process);
  /// The process whose event is being done. 0: none.
  [[nodiscard]] ProcessId running() const { return running_; }
  /// Notes that these processes are a keeper and its node, because each looks at the other.
  void pair(ProcessId keeper, ProcessId node);
  [[nodiscard]] ProcessId partner_of(ProcessId process) const {
    return processes_.at(process).partner;
  }
  /// A sample of the partner of the running process, as the kernel would show it. None: the partner
  /// is dead.
  [[nodiscard]] std::optional<ProcessSample> sample_of_partner() const;
  [[nodiscard]] bool is_frozen(ProcessId process) const { return processes_.at(process).is_frozen; }
  [[nodiscard]] bool lives(ProcessId process) const { return processes_.contains(process); }
  [[nodiscard]] MachineIndex machine_of(ProcessId process) const {
    return processes_.at(process).machine;
  }
  /// freeze() works like SIGSTOP, and resume() like SIGCONT.
  void freeze(ProcessId process) { processes_.at(process).is_frozen = true; }
  void resume(ProcessId process);
  /// Keeps the running process busy for `time`.
  void spend(Duration time) { spent_ += time; }
  /// Calls `task` as if in another thread of the process, which does not keep the process busy.
  template <class Aside>
  void work_beside(const Aside& task) {
    const Duration spent = spent_;
    task();
    spent_ = spent;
  }
  void keep(ProcessId process, const std::shared_ptr<Connection>& connection);
  /// The world does `task` when the process has ended.
  void at_end(ProcessId process, Task task) {
    processes_.at(process).at_end.push_back(std::move(task));
  }

  /// From now on all packets from one machine to the other are lost.
  void cut(MachineIndex from, MachineIndex to) { cuts_.emplace(from, to); }
  void heal(MachineIndex from, MachineIndex to) { cuts_.erase({from, to}); }
  void heal_all() { cuts_.clear(); }
  /// Cuts one process off: its connections are reset, and it gets no new ones until this is called
  /// with false.
  void cut_off(ProcessId process, bool is_cut);
  [[nodiscard]] bool is_cut_off(ProcessId process) const;
  [[nodiscard]] bool is_open(MachineIndex from, MachineIndex to) const;
  /// The time that a packet takes if it is sent now. None: it is lost.
  [[nodiscard]] std::optional<Duration> passage(MachineIndex from, MachineIndex to);
  /// Does `task` when a packet arrives. The packet is sent again and again until `end`.
  void carry(MachineIndex from, MachineIndex to, Instant end, Task task);

  Programs programs{*this};
  Addresses addresses{*this};
  FaultProfile faults;
  std::map<std::string, NameRecord> names;
  Prng prng;
  Tally tally;

  /// The other end of a net::Packets of a node.
  struct PacketPeer {
    std::function<void(std::string_view)> on_packet;  ///< Gets each packet from the node.
    /// Sends a packet to the node. Set while the node has its end.
    std::function<void(std::string_view)> to_node;
    std::function<void()> end;  ///< Closes this end. Set when `to_node` is.
  };
  /// The other ends of all net::Packets, by the descriptor that the node was given.
  std::map<int, PacketPeer> lines;

 private:
  struct Event {
    ProcessId process = 0;
    Task task;
    bool is_beside = false;  ///< The task runs in another thread of the process.
  };
  using Events = std::map<net::TimerId, Event>;
  struct Process {
    MachineIndex machine = 0;
    ProcessId partner = 0;
    bool is_frozen = false;
    bool is_busy = false;
    bool is_cut_off = false;
    net::TimerId free_at{};  ///< The event at which the process is not busy any more.
    Events held{};           ///< Events that wait because the process is frozen or busy.
    std::vector<std::weak_ptr<Connection>> connections{};
    std::vector<Task> at_end{};
  };
  /// As long as this object lives, here() is that machine.
  class Stay {
   public:
    Stay(World& world, MachineIndex machine)
        : world_{world}, before_{std::exchange(world.here_, machine)} {}
    ~Stay() { world_.here_ = before_; }
    Stay(const Stay&) = delete;
    Stay& operator=(const Stay&) = delete;

   private:
    World& world_;
    MachineIndex before_;
  };

  void do_event(const net::TimerId& at, Event event);
  void release(ProcessId process);

  Instant now_{began};
  Duration spent_{0};
  /// The number of events in a row without any time between them.
  std::uint64_t events_at_once_ = 0;
  std::uint64_t serial_ = 0;
  Events events_;
  std::vector<Machine> machines_;
  MachineIndex here_ = 0;
  std::map<ProcessId, Process> processes_;
  ProcessId last_process_ = 0;
  ProcessId running_ = 0;
  std::set<std::pair<MachineIndex, MachineIndex>> cuts_;
};

}  // namespace duckduckgoose::fake
