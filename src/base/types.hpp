#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstdint>
#include <ratio>

/// Types shared by all directories. Numbers with different meanings have different types.
namespace duckduckgoose {

/// A strongly typed number. Each `Tag` creates a distinct type, so passing a term where a token is
/// expected does not compile. Counters (terms, rounds, tokens, tickets) stay below 2^53, because
/// some JSON parsers cannot represent larger integers. Ids are 64 random bits.
template <class Tag>
struct StrongInt {
  std::uint64_t value = 0;
  auto operator<=>(const StrongInt&) const = default;
};

/// Raft's term: 0 before the first election, and monotonically increasing (Ongaro's thesis, 3.3).
using Term = StrongInt<struct TermTag>;
/// A node's id: generated randomly once and stored in its data directory. It is never an address.
using NodeId = StrongInt<struct NodeIdTag>;
using ClusterId = StrongInt<struct ClusterIdTag>;  ///< 0: not in a cluster yet.
/// Identifies one broadcast by a leader or candidate. Round numbers are never reused.
using Round = StrongInt<struct RoundTag>;
/// The fencing token of one leader in one term: Configuration::token_base + term. Each new leader
/// has a higher token.
using Token = StrongInt<struct TokenTag>;
/// The id of a request to the core. The core's Answer carries the same ticket.
using Ticket = StrongInt<struct TicketTag>;

/// The core's clock. It has no now(), because time is an input of Raft::step(). The program uses
/// os::now().
struct CoreClock {
  using rep = std::int64_t;
  using period = std::micro;
  using duration = std::chrono::duration<rep, period>;
  using time_point = std::chrono::time_point<CoreClock>;
  static constexpr bool is_steady = true;
};
using Duration = CoreClock::duration;
using Instant = CoreClock::time_point;

/// A secret of 32 random bytes that a node generates at startup and shares only with its keeper
/// (its parent process). Other nodes know only its hash, the Nonce. When the node dies, the keeper
/// proves the death by revealing the secret.
using DeathProof = std::array<std::uint8_t, 32>;
/// The first 16 bytes of the SHA-256 of the DeathProof.
using Nonce = std::array<std::uint8_t, 16>;

/// Identifies one run of a node's process. No two processes have the same incarnation.
struct Incarnation {
  NodeId id;
  /// How many times the node has started. Incremented and saved at every startup.
  std::uint64_t starts = 0;
  /// The hash of this process's DeathProof. It distinguishes two processes that started from copies
  /// of the same data directory.
  Nonce nonce{};
  auto operator<=>(const Incarnation&) const = default;
};

/// A configuration's version, also called its stamp. Configurations are ordered by term, then by
/// version (logless reconfiguration, OPODIS 2021).
struct ConfigVersion {
  Term term;
  std::uint64_t version = 0;
  auto operator<=>(const ConfigVersion&) const = default;
};

/// A message is refused if its term exceeds the receiver's by more than this. Otherwise a single
/// bad message could push the term to its maximum value and make further elections impossible.
inline constexpr std::uint64_t term_jump_max = std::uint64_t{1} << 32U;

/// The bounds of Configuration::promise: how long a voter refuses to vote for any other node after
/// acknowledging a heartbeat.
inline constexpr Duration promise_min = std::chrono::milliseconds{50};
inline constexpr Duration promise_max = std::chrono::seconds{60};
inline constexpr Duration promise_default = std::chrono::seconds{1};

}  // namespace duckduckgoose
