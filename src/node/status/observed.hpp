#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "raft/effects.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::node {

/// What this node has seen so far, for the questions that people ask: how long there has been this
/// goose, and which node was the goose before.
struct Observed {
  Instant since{};  ///< Since when there has been this goose, or none.
  wire::WallTime since_at{};
  Leadership leadership{};  ///< As the core has announced it last.
  /// Why there is that goose, or none. A goose that had just started does not know why the last one
  /// is gone. If this node does, this says so, and not what the goose has told.
  Cause cause{};
  /// The cause in a sentence, as another node has told it, because this one had just started.
  std::optional<std::string> told_cause{};
  std::pair<Term, Cause> explained{};  ///< The last goose, by its term, and why it came.
  /// Why this node had no contact with the goose before. Empty: unknown.
  std::string why_silent{};
  /// Until when this node was sure last that there is this goose: the end of its own lease, or when
  /// the goose was heard.
  Instant goose_until{};
  std::optional<Instant> was_goose_until{};  ///< When this node stopped being the goose last.
  /// Nodes that have refused this one, or that this one has refused, and why.
  std::map<NodeId, std::string> refusals{};
  std::optional<NodeId> last_goose{};  ///< The present one or the one before.
  std::map<NodeId, Instant> heard{};   ///< When each voter without a link was heard last.
  /// The last voter that refused this node its vote because it has a goose, and when.
  std::pair<NodeId, Instant> has_goose{};
  /// Why the record could not be saved. The node ends soon after that, but may still be asked.
  /// Empty: it could be saved.
  std::string disk_failure{};
  Instant voters_since{};   ///< Since when the configuration has had these voters.
  bool knew_goose = false;  ///< Since this incarnation began.
  bool is_ready = false;    ///< GET /readyz asks for it. Once true, it stays so.
};

}  // namespace duckduckgoose::node
