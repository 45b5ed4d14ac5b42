#pragma once

#include <compare>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The order by which the leader chooses among nodes that could vote, and what the failure of a
/// whole host does to a cluster.
namespace duckduckgoose::membership {

/// One voter, reduced to what matters for comparing sets of voters.
struct Vote {
  std::string_view host;  ///< The voter's failure domain: a machine, rack or site.
  int flaws = 0;          ///< 0: the voter can do the work. 1: it cannot. 2: it wants no vote.
  bool answers = true;
};

/// The worth of a set of voters; of two sets with the same size the lower one is better. First
/// comes the spread: the largest share of one host, then the second largest, and so on. Then comes
/// the number of voters that can do the work.
///
/// Nothing counts here that changes by itself, like the health of a node, its delay, or the
/// question who leads. Otherwise votes would move again and again.
struct Worth {
  std::vector<std::size_t> shares;  ///< The number of votes on each host, descending.
  int flaws = 0;                    ///< The sum of Vote::flaws.
  auto operator<=>(const Worth&) const = default;
};
[[nodiscard]] Worth worth_of(const std::vector<Vote>& votes);

/// The number of hosts that may fail at the same time, whichever these are: the voters that still
/// answer are a majority of all.
[[nodiscard]] std::size_t tolerated_hosts(const std::vector<Vote>& votes);

/// A host without which the cluster has no leader.
struct FatalHost {
  std::string host;
  std::size_t votes = 0;  ///< The number of votes on this host.
  std::size_t of = 0;     ///< The number of all votes.
  /// The lower number of voters with which any one host could fail. 0: only nodes on other hosts
  /// would help.
  std::size_t better = 0;
  bool operator==(const FatalHost&) const = default;
};

/// The host that can end the cluster alone because it has several votes. None if there is no such
/// host, or if all nodes are on one host, because then nothing can be done about it. `others_watch`
/// says that a node without a vote is on another host than all voters.
[[nodiscard]] std::optional<FatalHost> fatal_host(const std::vector<Vote>& votes,
                                                  bool others_watch);

}  // namespace duckduckgoose::membership
