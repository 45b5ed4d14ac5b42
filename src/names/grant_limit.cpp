#include "names/grant_limit.hpp"

#include <algorithm>

#include "names/messages.hpp"

namespace duckduckgoose::names {

/// Machines need time to find the new goose and report their blocks (N12), so the wait is at least
/// one promise. After an outage that has outlasted all grants, the machines are reconnecting with a
/// long backoff, so the goose waits for the full length of a grant.
Instant earliest_grant_at(Instant now, Duration promise, const EarlierGrants& earlier) {
  const Instant latest = now + grant_length(promise);
  const bool is_recent = earlier.end && *earlier.end > now + promise / 2;
  return is_recent ? std::clamp(*earlier.end, now + promise, latest) : latest;
}

/// If the electors cannot tell when the earlier grants expire, the goose passes that uncertainty on
/// to its voters, in case another goose replaces it soon. A cluster's first goose has no
/// predecessor, but an earlier cluster might have used the same virtual IPs.
GrantLimit::GrantLimit(Instant now, Duration promise, const EarlierGrants& earlier) {
  if (earlier.end && !earlier.is_first_goose) return;
  require_caution(now, promise);
  if (earlier.is_first_goose) cautious_until_ = {};
}

void GrantLimit::require_caution(Instant now, Duration promise) {
  if (!is_cautious(now)) cautious_since_ = now;
  cautious_until_ = std::max(cautious_until_, now + grant_length(promise) + vip_linger_max);
  lingers_until_ = std::max(lingers_until_, cautious_until_);
}

void GrantLimit::update_lease(Instant now, const GrantAuthority& authority) {
  lease_end_ = authority.lease_end;
  has_warned_ = is_cautious(now) && authority.confirmed_at > cautious_since_;
}

Duration GrantLimit::grant_duration(Instant now, Duration promise) const {
  if (has_warned_) return grant_length(promise);
  return std::min(grant_length(promise), lease_end_ - now + grant_overhang(promise));
}

}  // namespace duckduckgoose::names
