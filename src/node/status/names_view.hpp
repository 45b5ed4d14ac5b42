#pragma once

#include <optional>
#include <string>
#include <vector>

#include "names/name_agent.hpp"
#include "names/name_allocator.hpp"
#include "node/status/status_view.hpp"
#include "wire/names_status.hpp"

/// The names of the cluster, as a node shows them.
namespace duckduckgoose::node {

/// This node has a runner, or is the goose of a cluster with names.
[[nodiscard]] bool knows_names(const StatusInputs& facts, Instant now);

/// A name as this goose knows it. `view` is from its NameAllocator.
[[nodiscard]] wire::SharedName shown_name(const StatusInputs& facts,
                                          const names::NameAllocator::View& view, Instant now);

/// A name of which the goose knows nothing, because this machine has a runner for it and does not
/// take it. The `cause` says why, and `runners` is 0. None: there is no such runner.
[[nodiscard]] std::optional<wire::SharedName> not_taken_here(const StatusInputs& facts,
                                                             const std::string& name);

/// The names that have a runner on this machine, while the goose gives none. `cause` says why.
[[nodiscard]] std::vector<wire::SharedName> names_here(const StatusInputs& facts,
                                                       const std::string& cause, Instant now);

/// The turn of this machine with a name. Null: the machine does not have the name now.
[[nodiscard]] const names::NameAgent::Entry* turn_here(const names::NameAgent& agent,
                                                       const std::string& name, Instant now);

/// The status of a name on the machine that has it, by what this node knows itself. So it needs no
/// goose. None: this machine does not have the name now.
[[nodiscard]] std::optional<wire::NameStatus> status_here(const StatusInputs& facts,
                                                          const std::string& name, Instant now);

/// The status of a name that this machine does not have, by what the goose has told.
[[nodiscard]] wire::NameStatus status_elsewhere(const StatusInputs& facts,
                                                const wire::SharedName& told, Instant now);

}  // namespace duckduckgoose::node
