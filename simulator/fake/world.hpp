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

/// Fake machines for complete nodes: time, disks and the network. This directory implements the
/// classes in net/ and datadir/system_files.hpp. A binary links either the real classes or the
/// fakes.
namespace duckduckgoose::fake {

class Connection;

using MachineIndex = std::size_t;
/// Identifies a process, which is one net::Loop. 0: the world itself.
using ProcessId = std::uint64_t;

/// Network and disk faults. All probabilities are in thousandths.
struct FaultProfile {
  /// The minimum one-way delay between two machines.
  Duration delay_min = std::chrono::microseconds{100};
  Duration delay_max = std::chrono::microseconds{500};
  std::uint32_t lost = 0;  ///< The probability that a packet is lost and retransmitted.
  std::uint32_t late = 0;  ///< The probability that a packet is delayed by up to `late_max`.
  Duration late_max{0};
  Duration save_time = std::chrono::microseconds{500};
  std::uint32_t slow_saves = 0;
  Duration slow_save_max = std::chrono::milliseconds{300};
};

/// What a packet between two distant machines suffers in addition to the FaultProfile.
struct Route {
  Duration delay{0};       ///< The one-way delay.
  Duration jitter{0};      ///< The maximum random delay on top of `delay`.
  std::uint32_t lost = 0;  ///< The probability of a loss, in thousandths.
};

/// One machine. Its address is numeric, and World::names has the names that resolve to it.
struct Machine {
  std::string address;
  bool is_on = true;
  int fast = 0;            ///< How fast the clock runs relative to the World's, in thousandths.
  Duration set_ahead{0};   ///< How far the wall clock has been set ahead.
  Duration paused_for{0};  ///< The total length of all pauses, during which the clock stops.
  Instant resumes_at{};    ///< The World time at which the latest pause ends.
  datadir::FakeDisk disk{};
  /// The servers that listen on this machine, by port.
  std::map<std::uint16_t, std::weak_ptr<net::Server::Impl>> listeners{};
  /// The servers on local sockets, by path.
  std::map<std::string, std::weak_ptr<net::LocalServer::Impl>> local_servers{};

  /// The machine's clock reading at this World time.
  [[nodiscard]] Instant clock_at(Instant time) const;
  /// The earliest World time at which the machine's clock shows `clock`.
  [[nodiscard]] Instant time_of(Instant clock) const;
};

/// A world's statistics, for the simulator's summary line.
struct Tally {
  std::uint64_t events = 0;
  std::uint64_t sent = 0;  ///< The number of packets sent.
  std::uint64_t lost = 0;  ///< The number of packets lost. Most are retransmitted.
  std::uint64_t saves = 0;
  std::uint64_t connections = 0;
};

/// A DNS response.
struct NameRecord {
  std::string address;  ///< The numeric address. Empty: there is no such name.
  Duration after{0};    ///< How long the lookup takes.
  /// The stale address that the name server's cache returns until `kept_until`.
  std::string address_before{};
  Instant kept_until{};
  /// The machine resolves its own name without the name server.
  bool is_known_at_home = false;
};

/// The fake machines and their time. Only one World can exist at a time, because static functions
/// such as net::Loop::now() have to find it. The same seed and the same calls produce the same run.
class World {
 public:
  using Task = std::move_only_function<void()>;
  /// The initial time.
  static constexpr Duration began = std::chrono::hours{1};

  explicit World(std::uint64_t seed);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  [[nodiscard]] static World& the();

  /// The World's time. For the running process, this includes the time spent in its current event,
  /// for example in a save.
  [[nodiscard]] Instant now() const { return now_ + spent_; }
  void run_until(Instant end);
  /// Runs the next event. False: there is none.
  bool run_once();

  /// Runs `task` in the process at `at`, or later if the process is frozen or busy.
  net::TimerId call_at(Instant at, ProcessId process, Task task);
  /// Like call_at(), but on another thread, which runs even while the process is busy.
  net::TimerId call_beside(Instant at, ProcessId process, Task task);
  /// Runs `task` in the machine's kernel at `at`, or later if the machine is paused before then.
  net::TimerId call_in_kernel(Instant at, MachineIndex machine, Task task);
  void cancel(ProcessId process, net::TimerId timer);
  /// Runs `task` in the process now. Only the World's own events are allowed to call this.
  void call(ProcessId process, Task task);

  MachineIndex add_machine(std::string address);
  [[nodiscard]] Machine& machine(MachineIndex index) { return machines_.at(index); }
  [[nodiscard]] Machine& here() { return machines_.at(here_); }
  [[nodiscard]] std::optional<MachineIndex> machine_at(const std::string& address) const;
  /// The name server's current response to the running process's machine.
  [[nodiscard]] NameRecord look_up(const std::string& name) const;
  /// Calls `action` as if on that machine, to create or destroy a process's objects.
  template <class Action>
  decltype(auto) visit(MachineIndex machine, Action action) {
    const Stay stay{*this, machine};
    return action();
  }

  [[nodiscard]] ProcessId begin_process();
  /// Kills a process as SIGKILL does. It sends nothing afterwards.
  void end_process(ProcessId process);
  /// When the process stops being busy, for example with disk I/O.
  [[nodiscard]] Instant free_at(ProcessId process) const {
    return processes_.at(process).free_at.at;
  }
  /// Advances time until the process is no longer busy. All effects of a step happen at its start,
  /// so a process must not be killed in the middle of one.
  void finish_step(ProcessId process);
  /// The process whose event is running. 0: none.
  [[nodiscard]] ProcessId running() const { return running_; }
  /// Pairs a keeper with its node, because each inspects the other.
  void pair(ProcessId keeper, ProcessId node);
  [[nodiscard]] ProcessId partner_of(ProcessId process) const {
    return processes_.at(process).partner;
  }
  /// The state of the running process's partner, as the kernel would report it. None: the partner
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
  /// Pauses a machine for `time`, as a hypervisor does: its processes, its network and its clock
  /// all stop, so nothing on the machine can tell that time has passed.
  void pause(MachineIndex machine, Duration time);
  /// Keeps the running process busy for `time`.
  void spend(Duration time) { spent_ += time; }
  /// Runs `task` as if on another thread, so that it does not block the process.
  template <class Aside>
  void work_beside(const Aside& task) {
    const Duration spent = spent_;
    task();
    spent_ = spent;
  }
  void keep(ProcessId process, const std::shared_ptr<Connection>& connection);
  /// Runs `task` when the process exits.
  void at_end(ProcessId process, Task task) {
    processes_.at(process).at_end.push_back(std::move(task));
  }

  /// Starts dropping all packets from one machine to the other.
  void cut(MachineIndex from, MachineIndex to) { cuts_.emplace(from, to); }
  void heal(MachineIndex from, MachineIndex to) { cuts_.erase({from, to}); }
  void heal_all() { cuts_.clear(); }
  /// Isolates one process: its connections are reset, and it gets no new ones until this is called
  /// with false.
  void cut_off(ProcessId process, bool is_cut);
  [[nodiscard]] bool is_cut_off(ProcessId process) const;
  [[nodiscard]] bool is_open(MachineIndex from, MachineIndex to) const;
  /// False if `to` is behind the NAT and `from` is not.
  [[nodiscard]] bool may_dial(MachineIndex from, MachineIndex to) const {
    return !behind_nat.contains(to) || behind_nat.contains(from);
  }
  /// The latency of a packet sent now. None: it is lost.
  [[nodiscard]] std::optional<Duration> passage(MachineIndex from, MachineIndex to);
  /// Runs `task` when a packet arrives. The packet is retransmitted until `end`.
  void carry(MachineIndex from, MachineIndex to, Instant end, Task task);

  Programs programs{*this};
  Addresses addresses{*this};
  FaultProfile faults;
  /// The routes between distant machines, by sender and receiver. All other pairs share a LAN.
  std::map<std::pair<MachineIndex, MachineIndex>, Route> routes;
  std::map<std::string, NameRecord> names;
  /// The machines that can dial all others, but that only accept links from each other.
  std::set<MachineIndex> behind_nat;
  Prng prng;
  Tally tally;

  /// The other end of a node's net::PacketSocket.
  struct PacketPeer {
    std::function<void(std::string_view)> on_packet;  ///< Receives each packet from the node.
    /// Sends a packet to the node. Set while the node's end exists.
    std::function<void(std::string_view)> to_node;
    std::function<void()> end;  ///< Closes this end. Set whenever `to_node` is.
    /// Optional. Runs inside the node's send(), so that a test can act in the middle of a handler.
    std::function<void()> during_send{};
  };
  /// The other ends of all net::PacketSocket, by the descriptor that the node was given.
  std::map<int, PacketPeer> lines;

 private:
  struct Event {
    ProcessId process = 0;
    Task task;
    bool is_beside = false;                ///< The task runs on another thread of the process.
    std::optional<MachineIndex> kernel{};  ///< The machine whose kernel runs the task, if any.
  };
  using Events = std::map<net::TimerId, Event>;
  struct Process {
    MachineIndex machine = 0;
    ProcessId partner = 0;
    bool is_frozen = false;
    bool is_busy = false;
    bool is_cut_off = false;
    net::TimerId free_at{};  ///< The event at which the process stops being busy.
    Events held{};           ///< Events deferred because the process is frozen or busy.
    std::vector<std::weak_ptr<Connection>> connections{};
    std::vector<Task> at_end{};
  };
  /// Makes here() return that machine for the lifetime of this object.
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
  /// The number of consecutive events without time advancing.
  std::uint64_t events_at_once_ = 0;
  std::uint64_t serial_ = 0;
  Events events_;
  /// The new times of the events that a pause has postponed, by their serial numbers.
  std::map<std::uint64_t, Instant> postponed_;
  std::vector<Machine> machines_;
  MachineIndex here_ = 0;
  std::map<ProcessId, Process> processes_;
  ProcessId last_process_ = 0;
  ProcessId running_ = 0;
  std::set<std::pair<MachineIndex, MachineIndex>> cuts_;
};

}  // namespace duckduckgoose::fake
