#pragma once

#include <string>

#include "wire/history.hpp"
#include "wire/names_status.hpp"
#include "wire/status.hpp"

/// The event stream that a node sends to HTTP clients (docs/api.md): server-sent events, as the
/// HTML standard defines them.
namespace duckduckgoose::wire {

/// The first event of each connection. It has the whole status of a node, or of a service if
/// NameStatus::name is set.
[[nodiscard]] std::string state_event(const NameStatus& status);

/// The server-sent events that describe the change from `before` to `after`. For the status of a
/// node, each difference gives one event. For the status of a service, there is an event only if a
/// machine gets or loses the service. Empty: there is nothing to report. `history` has the last two
/// tenures (periods of one goose) that this node saw.
[[nodiscard]] std::string events_between(const NameStatus& before, const NameStatus& after,
                                         const History& history);

/// A comment line of an event stream. The node sends it so that proxies and clients do not take a
/// silent connection for dead.
inline constexpr std::string_view comment_line = ":\n";

}  // namespace duckduckgoose::wire
