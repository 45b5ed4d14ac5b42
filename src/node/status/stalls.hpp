#pragma once

#include <optional>
#include <string>

#include "base/types.hpp"
#include "wire/metrics.hpp"

namespace duckduckgoose::node {

/// How often something took longer than this bound of the histogram.
[[nodiscard]] std::uint64_t count_above(const wire::Histogram& all, std::size_t bound);

/// Why a goose on this machine needs a longer promise, in a sentence. None: this one is long
/// enough, as far as this node knows.
///
/// `delays`: how late the node was for its timers. The host of a virtual machine may take a core
/// away for 100 ms, and the virtual machine cannot see that. It looks like a node that hangs, so
/// the keeper kills the goose after a quarter of the promise.
[[nodiscard]] std::optional<std::string> why_too_short(Duration promise,
                                                       const wire::Histogram& delays);

}  // namespace duckduckgoose::node
