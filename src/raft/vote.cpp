#include "raft/vote.hpp"

namespace duckduckgoose {

Ballot decide(const VoteRequest& request, Incarnation candidate, ConfigVersion stamp,
              const VoterState& voter, Instant now) {
  const Record& mine = voter.record;
  // Check promises first. A request that a promise forbids must not even raise this voter's term,
  // because a higher term would depose the leader (thesis 4.2.3).
  if (now < voter.may_vote_at) return Ballot::restarted;
  if (voter.promises.bars(candidate, now)) return Ballot::promised_to_another;
  if (!mine.config.has(candidate.id)) return Ballot::candidate_is_no_voter;
  if (!mine.config.may_lead(candidate.id)) return Ballot::candidate_may_not_lead;
  if (!mine.config.has(mine.node.id)) return Ballot::voter_is_no_voter;
  if (voter.releases.covers(candidate, request.asked)) return Ballot::incarnation_was_released;
  if (stamp < mine.config.stamp) return Ballot::configuration_is_old;
  if (request.asked < mine.term) return Ballot::term_is_old;
  // Votes are first come, first served within a term (thesis 3.4). A repeated request from the same
  // candidate gets the same response, because the first response might have been lost (thesis 3.8).
  const bool given_away = mine.voted_for && *mine.voted_for != candidate.id;
  if (request.asked == mine.term && given_away) return Ballot::vote_is_given;
  return Ballot::granted;
}

}  // namespace duckduckgoose
