#pragma once

#include <string>

#include "wire/history.hpp"
#include "wire/names_status.hpp"
#include "wire/status.hpp"

/// The events that a node sends (docs/api.md): server-sent events, as the HTML standard
/// defines them.
namespace duckduckgoose::wire {

/// The whole status of a node or of a name, as the first event of each connection.
[[nodiscard]] std::string state_event(const NameStatus& status);

/// One event for each difference between two statuses of one node, or only for a move between two
/// statuses of a name. Empty: there is none. `history` has the last two tenures that this node saw.
[[nodiscard]] std::string events_between(const NameStatus& before, const NameStatus& after,
                                         const History& history);

/// A comment line of an event stream. The node sends it so that proxies and clients do not take a
/// silent connection for dead.
inline constexpr std::string_view comment_line = ":\n";

}  // namespace duckduckgoose::wire
