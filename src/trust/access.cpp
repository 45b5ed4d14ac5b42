#include "trust/access.hpp"

#include <array>
#include <utility>

namespace duckduckgoose::trust {
namespace {

enum class Right : std::uint8_t { no, from_loopback, yes };

using enum Right;
/// Indexed by Role, then Action.
constexpr std::array<std::array<Right, 5>, 3> rights{{
    // clang-format off
    //             read  hold       change  leave      peer
    /* no cert  */ {yes, from_loopback, no,     no,        no},
    /* operator */ {yes, yes,       yes,    from_loopback, no},
    /* node     */ {yes, yes,       yes,    from_loopback, yes},
    // clang-format on
}};

}  // namespace

bool may(Role role, bool from_loopback, Action action) {
  const Right it = rights.at(std::to_underlying(role)).at(std::to_underlying(action));
  return it == yes || (it == Right::from_loopback && from_loopback);
}

}  // namespace duckduckgoose::trust
