#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/checker.hpp"
#include "core/clock.hpp"
#include "core/fault_profile.hpp"
#include "membership/profile.hpp"
#include "raft/raft.hpp"

namespace duckduckgoose::sim {

/// The point of perform() at which a process is killed: just before that call, or in the middle of
/// it. This happens in the next step that gets there; for `send` only in a step that saves
/// something, too.
enum class Boundary : std::uint8_t { withdraw, persist, mid_save, send, mid_send, announce };
inline constexpr std::size_t boundaries = 6;

/// An address with a clock and a disk, where one process at a time may run.
struct Place {
  std::string address;
  NodeClock clock;
  bool may_lead = true;
  membership::Profile profile;  ///< The profile that the processes of this place announce.
  std::size_t wiped = 0;

  std::optional<Record> disk;  ///< The record that a start finds. None: the disk is fresh.
  /// A save that is under way. After a kill the disk may have it or not.
  std::optional<Record> saving;
  std::optional<Record> copy;  ///< A backup of the disk.
  Checker::Data data = Checker::Data::own;

  std::optional<Raft> process;
  std::optional<std::size_t> keeper;  ///< The index of its keeper in the World.
  /// A counter that grows at every start and every end of a process. An event that was meant for an
  /// earlier process is dropped.
  std::uint32_t life = 0;
  /// The process is stopped as by SIGSTOP: events wait in `inbox`, and the clock runs on.
  bool stopped = false;
  bool busy = false;  ///< The process is in a slow save or a slow step.
  std::deque<Event> inbox;
  /// How long the next save takes. 0: as long as the disks of this world need.
  Duration next_save_takes{0};
  std::optional<Effects> unsent;  ///< Effects that wait for a slow save.
  std::optional<Boundary> doom;  ///< Where the process is killed, in the next step that gets there.
  /// The thousandths of steps that take some time, up to `sluggish_max`.
  std::uint32_t sluggish = 0;
  Duration sluggish_max{0};

  bool works = false;  ///< A command of the goose lives, perhaps for longer than the tenure.
  TrueTime held_until;

  std::vector<NodeId> removals;   ///< The nodes that this leader was asked to remove.
  membership::Profiles known;     ///< The profiles of the nodes that this process has met.
  std::vector<NodeId> preferred;  ///< The nodes that its core was told to prefer.

  std::optional<TrueTime> tick_at;  ///< The time of the next tick in the queue.
  TrueTime wake_at;                 ///< When the core wants to be woken.

  /// A link as this side sees it: to which process of which node.
  struct Linked {
    std::uint32_t life = 0;  ///< Place::life of the peer's process. 0: there is no link.
    NodeId id;
    /// The highest Record::saves that the peer has shown, in its hello or in a message.
    std::uint64_t saves = 0;
  };
  std::array<Linked, places_max> linked_to{};

  static constexpr std::size_t inbox_max = 4096;
};

}  // namespace duckduckgoose::sim
