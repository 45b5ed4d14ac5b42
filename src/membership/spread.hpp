#pragma once

#include <compare>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// How the leader compares sets of voters by their spread over hosts, and how many host failures a
/// cluster survives.
namespace duckduckgoose::membership {

/// One voter, reduced to what matters for comparing sets of voters.
struct Vote {
  std::string_view host;  ///< The voter's failure domain: a machine, rack or site.
  /// A penalty; lower is better. 0: the voter can do the leader's work (see Profile::work). 1: it
  /// cannot. 2: it does not want to be a voter (--observer).
  int penalty = 0;
  bool is_responsive = true;
};

/// The score of a set of voters. Among sets of the same size, lower is better. The spread is
/// compared first: the highest number of votes on one host, then the second highest, and so on. The
/// sum of Vote::penalty breaks ties.
///
/// The score ignores anything transient, such as a node's health or latency, or which node is the
/// leader. Otherwise the set of voters would keep changing.
struct Score {
  std::vector<std::size_t> votes_per_host;  ///< The number of votes on each host, descending.
  int penalty = 0;                          ///< The sum of Vote::penalty.
  auto operator<=>(const Score&) const = default;
};
[[nodiscard]] Score score_of(const std::vector<Vote>& votes);

/// How many hosts can fail simultaneously, in the worst case, while the remaining responsive voters
/// still form a quorum.
[[nodiscard]] std::size_t tolerated_hosts(const std::vector<Vote>& votes);

/// A single point of failure: a host with so many votes that the cluster has no quorum without it.
struct CriticalHost {
  std::string host;
  std::size_t votes = 0;        ///< The number of votes on this host.
  std::size_t total_votes = 0;  ///< The total number of votes.
  /// A smaller number of voters with which the cluster would survive the failure of any one host.
  /// 0: no such number exists, so only more nodes on other hosts would help.
  std::size_t better_voters = 0;
  bool operator==(const CriticalHost&) const = default;
};

/// Returns the host that has several votes and whose failure alone would cause quorum loss. None:
/// there is no such host, or all nodes are on one host, where no choice of voters would help.
/// `has_spare_host` is true if an observer is running on a host that has no voter.
[[nodiscard]] std::optional<CriticalHost> fatal_host(const std::vector<Vote>& votes,
                                                     bool has_spare_host);

}  // namespace duckduckgoose::membership
