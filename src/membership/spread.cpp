#include "membership/spread.hpp"

#include <algorithm>
#include <functional>

#include "raft/configuration.hpp"

namespace duckduckgoose::membership {

namespace {

struct Share {
  std::string_view host;
  std::size_t votes = 0;
};

/// The number of votes on each host, highest first.
std::vector<Share> shares_of(const std::vector<Vote>& votes, bool only_answering) {
  std::vector<Share> shares;
  for (const Vote& it : votes) {
    auto share = std::ranges::find(shares, it.host, &Share::host);
    if (share == shares.end()) share = shares.insert(share, Share{it.host});
    if (it.is_responsive || !only_answering) ++share->votes;
  }
  std::ranges::sort(shares, std::greater{}, &Share::votes);
  return shares;
}

/// The largest number of voters, at least three, that the cluster could shrink to and then survive
/// the failure of any one host. 0: there is no such number.
std::size_t votes_without_fatal_host(const std::vector<Share>& shares, std::size_t votes) {
  for (std::size_t n = votes - 1; n >= 3; --n) {
    if (n % 2 == 0) continue;
    std::size_t spread = 0;
    for (const Share& it : shares) spread += std::min(it.votes, n - majority_of(n));
    if (spread >= n) return n;
  }
  return 0;
}

}  // namespace

Score score_of(const std::vector<Vote>& votes) {
  Score score;
  for (const Share& it : shares_of(votes, false)) score.votes_per_host.push_back(it.votes);
  for (const Vote& it : votes) score.penalty += it.penalty;
  return score;
}

std::size_t tolerated_hosts(const std::vector<Vote>& votes) {
  auto left = static_cast<std::size_t>(std::ranges::count(votes, true, &Vote::is_responsive));
  std::size_t failed = 0;
  for (const Share& it : shares_of(votes, true)) {
    if (left < majority_of(votes.size()) + it.votes) break;
    left -= it.votes;
    ++failed;
  }
  return failed;
}

std::optional<CriticalHost> fatal_host(const std::vector<Vote>& votes, bool has_spare_host) {
  const std::vector<Share> shares = shares_of(votes, true);
  if (shares.empty() || (shares.size() == 1 && !has_spare_host)) return {};
  const Share& largest = shares.front();
  if (largest.votes < 2 || tolerated_hosts(votes) > 0) return {};
  return CriticalHost{.host = std::string{largest.host},
                      .votes = largest.votes,
                      .total_votes = votes.size(),
                      .better_voters = votes_without_fatal_host(shares, votes.size())};
}

}  // namespace duckduckgoose::membership
