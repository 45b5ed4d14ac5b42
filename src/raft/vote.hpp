#pragma once

#include "raft/promises.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// The state on which a voter's answer to a request depends.
struct Voter {
  const Record& record;
  const Promises& promises;
  const Releases& releases;
  /// The earliest time at which the voter may vote. The promises that it gave before its restart
  /// have expired by then (docs/protocol.md, rule 6).
  Instant may_vote_at;
};

/// Decides on a vote or pre-vote request (Ongaro's thesis, 3.4, 3.6, 4.2.3, 9.6; docs/protocol.md,
/// rules 2 and 3), and changes nothing. `stamp` is the version of the candidate's configuration.
/// Before the call, the caller adopts a newer configuration that came with the request. After the
/// call, the caller saves a granted vote, and adopts the request's term unless a promise forbids
/// that.
[[nodiscard]] Ballot decide(const VoteRequest& request, Incarnation candidate, ConfigVersion stamp,
                            const Voter& voter, Instant now);

}  // namespace duckduckgoose
