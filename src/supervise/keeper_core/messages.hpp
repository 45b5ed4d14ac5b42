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

/// The request that proves the node's death, and the voters to send it to. The keeper neither
/// resolves host names nor implements a protocol, so the node prepares the exact bytes. A new Proof
/// replaces the previous one.
struct Proof {
  std::string request;   ///< The bytes that are sent to each voter.
  std::string response;  ///< A response that contains this text means that the proof was accepted.
  /// Each voter's candidate addresses, as raw sockaddrs for connect(2).
  std::vector<std::vector<std::string>> voters;
  bool operator==(const Proof&) const = default;
};

/// A one-sentence status for `systemctl status`. On the first StatusText, the keeper also tells
/// systemd that the node is ready (READY=1).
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

/// Tells the keeper that this node or runner is about to start programs. From then on, the keeper
/// kills them before the lease expires.
struct BeginWork {
  WorkBegan work;
  /// Why the work ended, passed to the last hook in DUCK_CAUSE unless a StopWork overrides it.
  std::string end_cause;
  std::vector<std::string> environment;  ///< For all programs, each entry as "NAME=value".
};
/// Tells the keeper to start this program, unless the work is stopping.
struct StartProgram {
  ProgramKind kind{};
};
/// Tells the keeper to start the warm command with these variables, even if there is no work.
struct StartWarmCommand {
  std::vector<std::string> environment;
};
/// Tells the keeper to kill this program, if it is still running, because it has timed out.
struct KillProgram {
  ProgramKind kind{};
};

/// Tells the keeper to stop the command and then run the on-duck hook.
struct StopWork {
  EndWork work;
  std::string why;  ///< Passed to the last hook in DUCK_CAUSE.
};

/// All messages from a node to its keeper.
using FromNode =
    std::variant<Beat, Saving, Saved, HoldGranted, Proof, StatusText, BeginWork, TakeAddresses,
                 StartProgram, StartWarmCommand, KillProgram, StopWork, CleanExit>;

/// An operator wants the node to stop.
struct StopRequested {};
/// The response to TakeAddresses. If `ok` is false, the kernel rejected an address, and this
/// machine has none of them. A failure can also be reported at a later renewal.
struct AddressResult {
  bool ok = true;
};
/// Another machine on the network also claims one of the addresses.
struct AddressConflict {
  std::size_t index = 0;              ///< The zero-based position of the address in --vip.
  std::array<std::uint8_t, 6> mac{};  ///< The other machine's MAC address.
};
/// The result of an ARP or NDP probe for the addresses, sent once the probe's timeout has elapsed.
struct AddressProbed {
  /// Another machine that has one of the addresses. None: the probe found no conflict.
  std::optional<AddressConflict> conflict{};
};
/// The kernel has refused the nftables rules for an address, or the frame that renews them.
struct GuardRefused {
  std::string message{};  ///< A sentence for the operator. Empty: the renewals work again.
};
/// A program has exited, and all its descendants are dead. Only a foreground command's exit is
/// reported earlier.
struct ProgramExited {
  ProgramKind kind{};
  int exit_code = 0;          ///< If killed by a signal: 128 plus the signal number.
  bool left_orphans = false;  ///< The program left processes running, which were killed.
  /// The time limit of the last hook, if that hook was killed for exceeding it. None otherwise.
  std::optional<Duration> killed_after{};
  Instant at{};                ///< When the program and all its descendants were dead.
  bool was_cancelled = false;  ///< An operator sent SIGINT to the foreground command.
  bool is_draining = false;    ///< Some descendants are still running, so LeftoversEnded follows.
  /// A service's health check ran while a dead link left this machine without its virtual IPs.
  bool was_unplugged = false;
};
/// The tenure is over and the command is being stopped, either at the node's request or on the
/// keeper's own initiative.
struct WorkStopping {};
/// The last hook has started, and all other programs are dead. The hook can outlive the lease.
struct LastHookBegan {};
/// A process is still alive despite repeated SIGKILLs.
struct WorkUnkillable {};
/// The processes that outlived a foreground command have finished, or are being killed.
struct LeftoversEnded {
  std::string killed{};  ///< The names of the processes that did not finish in time, if any.
};
/// All messages from a keeper to its node. The node must not release its lease until it has
/// received WorkEnded.
using FromKeeper =
    std::variant<StopRequested, AddressResult, AddressProbed, ProgramExited, WorkStopping,
                 LastHookBegan, WorkUnkillable, WorkEnded, LeftoversEnded, GuardRefused>;

/// The size limit of a message. The longest messages carry the environment of a command.
inline constexpr std::size_t message_bytes_max = 128U * 1024U;

[[nodiscard]] std::string encode(const FromNode& message);
[[nodiscard]] std::string encode(const FromKeeper& message);

/// These two functions return none if `bytes` was not produced by encode().
[[nodiscard]] std::optional<FromNode> decode_from_node(std::string_view bytes);
[[nodiscard]] std::optional<FromKeeper> decode_from_keeper(std::string_view bytes);

}  // namespace duckduckgoose::keeper
