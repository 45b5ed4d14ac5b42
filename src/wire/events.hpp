#pragma once

#include <string>

#include "wire/history.hpp"
#include "wire/names_status.hpp"
#include "wire/status.hpp"

/// The server-sent events (as defined by the HTML standard) that a node streams to HTTP clients.
/// See docs/api.md.
namespace duckduckgoose::wire {

/// The first event on each connection. It carries the full status of the node, or of a service if
/// NameStatus::name is set.
[[nodiscard]] std::string state_event(const NameStatus& status);

/// The events that describe the change from `before` to `after`. For a node, each difference
/// produces one event. For a service, there is an event only if a machine acquires or loses it.
/// Empty: there is nothing to report. `history` holds the last two tenures that this node saw.
[[nodiscard]] std::string events_between(const NameStatus& before, const NameStatus& after,
                                         const History& history);

/// A comment line, sent as a keep-alive so that proxies and clients do not drop an idle stream.
inline constexpr std::string_view keep_alive_line = ":\n";

}  // namespace duckduckgoose::wire
