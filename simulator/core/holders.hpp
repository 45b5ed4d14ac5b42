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

  /// The part of one place. Its runners outlive its processes.
  struct Machine {
    std::array<names::RunnerLease, names> runners{};
    std::array<bool, names> are_linked{};
    std::array<TrueTime, names> held_until{};  ///< The ends of the holds that were given here.
    std::optional<names::NameAgent> agent{};
    std::uint32_t life = 0;  ///< Of the process to which `agent` and `allocator` belong.
    std::optional<names::NameAllocator> allocator{};
    Term led{};  ///< The term of `allocator`.
  };
  /// A question or an answer under way.
  struct Mail {
    Incarnation from{};
    NodeId to{};
    std::variant<names::RenewRequest, names::RenewResponse> content{};
    names::Transport way = names::Transport::heartbeat;
  };

  explicit Holders(std::uint64_t seed) : prng(seed) {}

  /// Its own random numbers, so that the cores see the same world with names and without.
  Prng prng;
  std::array<Machine, places_max> machines{};
  std::vector<Mail> mails{};
  std::array<Token, names> tokens{};  ///< The highest that have begun.
  std::size_t turns = 0;              ///< How many have begun.
  bool is_calm = false;               ///< No command ends by itself any more.

  [[nodiscard]] static std::string name(std::size_t index) {
    return {static_cast<char>('a' + index)};
  }
};

}  // namespace duckduckgoose::sim
