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
  /// cannot. 2: it wants no vote (--observer).
  int flaws = 0;
  bool answers = true;
};

/// The score of a set of voters. Of two sets with the same size, the one that compares lower is
/// better. The comparison first looks at the spread: the most votes on one host, then the second
/// most, and so on. The sum of Vote::flaws breaks a tie.
///
/// The score ignores everything that changes by itself, such as a node's health, its latency, or
/// which node leads. Otherwise votes would move again and again.
struct Worth {
  std::vector<std::size_t> shares;  ///< The number of votes on each host, descending.
  int flaws = 0;                    ///< The sum of Vote::flaws.
  auto operator<=>(const Worth&) const = default;
};
[[nodiscard]] Worth worth_of(const std::vector<Vote>& votes);

/// The number of hosts, in the worst case, that may fail together while the remaining voters that
/// answer are still a majority of all voters.
[[nodiscard]] std::size_t tolerated_hosts(const std::vector<Vote>& votes);

/// A single point of failure: a host with so many votes that the cluster has no majority without
/// it.
struct FatalHost {
  std::string host;
  std::size_t votes = 0;  ///< The number of votes on this host.
  std::size_t of = 0;     ///< The number of all votes.
  /// A smaller number of voters with which the cluster would survive the failure of any one host.
  /// 0: no such number exists, so only more nodes on other hosts would help.
  std::size_t better = 0;
  bool operator==(const FatalHost&) const = default;
};

/// Returns the host that has several votes, and whose failure alone would cost the majority. None
/// if there is no such host. Also none if all nodes are on one host, because no choice of voters
/// helps then. `others_watch` is true if an observer runs on a host that has no voter.
[[nodiscard]] std::optional<FatalHost> fatal_host(const std::vector<Vote>& votes,
                                                  bool others_watch);

}  // namespace duckduckgoose::membership
