#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "supervise/keeper_core/keeper_core.hpp"
#include "supervise/keeper_core/vip_timing.hpp"

/// The messages between a node and its keeper. Each one is a datagram on a socketpair.
namespace duckduckgoose::keeper {

/// The request that proves the node's death, and the voters that get it. The keeper resolves no
/// names and knows no protocol, so the node prepares the request to the last byte. A newer Proof
/// replaces the older one.
struct Proof {
  std::string request;  ///< The bytes that are sent to each voter.
  std::string answer;   ///< The response of a voter that has accepted the proof contains this text.
  /// The addresses at which each voter may be reached: sockaddrs, as connect(2) takes them.
  std::vector<std::vector<std::string>> voters;
  bool operator==(const Proof&) const = default;
};

/// The node's state in one sentence, for `systemctl status`. At the first StatusText the keeper
/// also tells systemd that the node is ready (READY=1).
struct StatusText {
  std::string message;
  bool operator==(const StatusText&) const = default;
};

/// The kinds of programs that a keeper starts for its node or runner. The keeper knows their
/// command lines, and the node or runner says when to start them.
enum class ProgramKind : std::uint8_t {
  on_goose,  ///< The on-goose hook, which runs before the command.
  command,
  on_duck,  ///< The last hook. The keeper starts it when all other programs are dead.
  health,
};
inline constexpr std::size_t program_kinds = 4;

/// Tells the keeper that this node or runner is about to start programs. From then on the keeper
/// kills the programs before the lease ends.
struct BeginWork {
  WorkBegan work;
  /// The reason for the end of the work, which the last hook gets in DUCK_CAUSE. A StopWork
  /// replaces this reason.
  std::string why_it_ends;
  std::vector<std::string> environment;  ///< The variables of all programs, each as "NAME=value".
};
/// The keeper is to start this program, unless the work has to end.
struct StartProgram {
  ProgramKind part{};
};
/// The keeper is to start the command of --warm with these variables, also if there is no work.
struct StartWarmCommand {
  std::vector<std::string> environment;
};
/// The keeper is to kill this program if it runs, because it takes too long.
struct KillProgram {
  ProgramKind part{};
};

/// Tells the keeper to end the command, and then to run the on-duck hook.
struct StopWork {
  EndWork work;
  std::string why;  ///< The reason for the end, which the last hook gets in DUCK_CAUSE.
};

/// All messages from a node to its keeper.
using FromNode =
    std::variant<Beat, Saving, Saved, Held, Proof, StatusText, BeginWork, TakeAddresses,
                 StartProgram, StartWarmCommand, KillProgram, StopWork, CleanExit>;

/// An operator wants the node to stop.
struct StopRequested {};
/// The answer to TakeAddresses: this machine has the addresses. If `ok` is false, the kernel has
/// refused one, and this machine has none of them. That may also happen at a later renewal.
struct AddressResult {
  bool ok = true;
};
/// Another machine of the network says that it has one of the addresses, too.
struct AddressElsewhere {
  std::size_t index = 0;                  ///< The position of the address in --vip, from 0.
  std::array<std::uint8_t, 6> machine{};  ///< The hardware address of the other machine.
};
/// The result of an ARP or NDP probe for the addresses, after the time for answers is over.
struct AddressProbed {
  /// Another machine that has one of the addresses. None: the probe has found no such machine.
  std::optional<AddressElsewhere> other{};
};
/// A program that the node has started is over: it has ended, and all that it started is dead.
struct ProgramExited {
  ProgramKind part{};
  int exit_code = 0;         ///< After a signal the code is 128 plus the signal's number.
  bool left_others = false;  ///< The program has left living processes behind, which were killed.
  /// The time limit of the last hook, if that hook was killed for exceeding it. None otherwise.
  std::optional<Duration> killed_after{};
  Instant at{};  ///< When the program and all that it started were dead.
};
/// The tenure is over, and the command has to end. Either the node has asked for that, or the
/// keeper has decided it.
struct WorkStopping {};
/// All programs are dead but the last hook, which runs now. It may take longer than the lease.
struct LastHookBegan {};
/// A process was sent SIGKILL again and again, and still lives.
struct WorkUnkillable {};
/// All messages from a keeper to its node. The node may release its lease only when it has read
/// WorkEnded.
using FromKeeper = std::variant<StopRequested, AddressResult, AddressProbed, ProgramExited,
                                WorkStopping, LastHookBegan, WorkUnkillable, WorkEnded>;

/// The size limit of a message. The longest messages carry the environment of a command.
inline constexpr std::size_t message_bytes_max = 128U * 1024U;

[[nodiscard]] std::string encode(const FromNode& message);
[[nodiscard]] std::string encode(const FromKeeper& message);

/// Both functions return none if `bytes` are not a result of encode().
[[nodiscard]] std::optional<FromNode> decode_from_node(std::string_view bytes);
[[nodiscard]] std::optional<FromKeeper> decode_from_keeper(std::string_view bytes);

}  // namespace duckduckgoose::keeper
