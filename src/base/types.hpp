#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstdint>
#include <ratio>

/// Types that all folders share. Numbers with different meanings have different types.
namespace duckduckgoose {

/// A strongly typed number: each `Tag` makes a distinct type, so the compiler refuses a term in the
/// place of a token. Counters (terms, rounds, tokens, tickets) stay below 2^53, because JSON
/// readers of some languages know no larger integers. Ids are 64 random bits.
template <class Tag>
struct Strong {
  std::uint64_t value = 0;
  auto operator<=>(const Strong&) const = default;
};

/// Raft's term: 0 before the first election, and it only grows (Ongaro's thesis, 3.3).
using Term = Strong<struct TermTag>;
/// The id of a node: random, made once and kept in its data directory. It is never an address.
using NodeId = Strong<struct NodeIdTag>;
using ClusterId = Strong<struct ClusterIdTag>;  ///< The id of a cluster. 0: no cluster yet.
/// The number of one broadcast of a leader or candidate. A number is never used twice.
using Round = Strong<struct RoundTag>;
/// The fencing token of one leader in one term: Configuration::token_base + term. Each new leader
/// has a higher token.
using Token = Strong<struct TokenTag>;
/// The id of a request to the core. The core's Answer carries the same ticket.
using Ticket = Strong<struct TicketTag>;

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

/// A secret of 32 random bytes that a node draws at its start. The node tells the secret only to
/// its keeper, which is its parent process. Other nodes know only the hash of the secret (the
/// Nonce). When the node has died, the keeper proves that by revealing the secret.
using DeathProof = std::array<std::uint8_t, 32>;
/// The first 16 bytes of the SHA-256 of the DeathProof.
using Nonce = std::array<std::uint8_t, 16>;

/// One start of one node: one process. Two processes never have the same incarnation.
struct Incarnation {
  NodeId id;
  /// The number of times that the node has started. Each start raises and saves it.
  std::uint64_t starts = 0;
  /// The hash of this process's DeathProof. It tells apart two processes that started from copies
  /// of one data directory.
  Nonce nonce{};
  auto operator<=>(const Incarnation&) const = default;
};

/// The version of one configuration, also called its stamp. Of two configurations, the one with the
/// higher term is newer; in the same term the one with the higher version (logless reconfiguration,
/// OPODIS 2021).
struct ConfigVersion {
  Term term;
  std::uint64_t version = 0;
  auto operator<=>(const ConfigVersion&) const = default;
};

/// The maximum by which the term of a message may exceed the receiver's term. A message with a
/// higher term is refused. Otherwise one bad message could raise the term to the largest possible
/// number, and no election could follow.
inline constexpr std::uint64_t term_jump_max = std::uint64_t{1} << 32U;

/// The bounds of Configuration::promise, the time for which a voter that has acknowledged a
/// heartbeat votes for no other node.
inline constexpr Duration promise_min = std::chrono::milliseconds{50};
inline constexpr Duration promise_max = std::chrono::seconds{60};
inline constexpr Duration promise_default = std::chrono::seconds{1};

}  // namespace duckduckgoose
