#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/prng.hpp"
#include "core/clock.hpp"
#include "core/fault_profile.hpp"
#include "names/name_agent.hpp"
#include "names/name_allocator.hpp"
#include "names/runner_lease.hpp"

namespace duckduckgoose::sim {

/// The names of a World. Each place has a runner for each of them. The real NameAgent runs beside
/// each process, and the real NameAllocator beside each leader.
struct Holders {
  static constexpr std::size_t names = 3;

  /// The runners and the node of one place. The runners outlive the node's processes.
  struct Machine {
    std::array<names::RunnerLease, names> runners{};
    std::array<bool, names> are_linked{};
    std::array<TrueTime, names> held_until{};  ///< The ends of the holds that were given here.
    std::optional<names::NameAgent> agent{};
    /// Place::life of the process to which `agent` and `allocator` belong.
    std::uint32_t life = 0;
    std::optional<names::NameAllocator> allocator{};
    Term led{};  ///< The term of `allocator`.
  };
  /// A RenewRequest or RenewResponse under way.
  struct Mail {
    Incarnation from{};
    NodeId to{};
    std::variant<names::RenewRequest, names::RenewResponse> content{};
    names::Transport way = names::Transport::heartbeat;
  };

  explicit Holders(std::uint64_t seed) : prng(seed) {}

  /// Names have random numbers of their own, so that the cores see the same world with names and
  /// without.
  Prng prng;
  std::array<Machine, places_max> machines{};
  std::vector<Mail> mails{};
  /// The highest token under which a turn has begun, for each name.
  std::array<Token, names> tokens{};
  std::size_t turns = 0;  ///< The number of turns that have begun.
  bool is_calm = false;   ///< No command ends by itself any more.

  [[nodiscard]] static std::string name(std::size_t index) {
    return {static_cast<char>('a' + index)};
  }
};

}  // namespace duckduckgoose::sim
