#pragma once

#include "raft/promises.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// The state that determines how a voter responds to a vote request.
struct VoterState {
  const Record& record;
  const Promises& promises;
  const Releases& releases;
  /// The earliest time at which the voter can vote. By then, any promises made before its restart
  /// have expired (docs/protocol.md, rule 6).
  Instant may_vote_at;
};

/// Decides whether to grant a vote or pre-vote, without side effects (Ongaro's thesis, 3.4, 3.6,
/// 4.2.3, 9.6; docs/protocol.md, rules 2 and 3). `stamp` is the version of the candidate's
/// configuration. The caller must first adopt any newer configuration in the request. Afterwards,
/// the caller saves the vote, if granted, and adopts the request's term unless a promise forbids
/// it.
[[nodiscard]] Ballot decide(const VoteRequest& request, Incarnation candidate, ConfigVersion stamp,
                            const VoterState& voter, Instant now);

}  // namespace duckduckgoose
