#pragma once

#include <optional>
#include <tuple>
#include <vector>

#include "names/grant_authority.hpp"
#include "names/messages.hpp"

namespace duckduckgoose::names {

/// The longest that a machine without a guard keeps a virtual IP after its grant has expired.
inline constexpr Duration vip_linger_max = std::chrono::seconds{6};

/// What a new goose knows about the grants of earlier geese.
struct EarlierGrants {
  /// When the last of those grants expires, according to the electors. None: the electors cannot
  /// tell.
  std::optional<Instant> end{};
  bool is_first_goose = false;  ///< The cluster has never had a goose.
  /// The latest turn of each name, from this node's history and from those of its electors.
  std::vector<OtherTurn> turns{};
  bool has_all_turns = false;  ///< Every elector has contributed to `turns`.
  /// The goose's configuration version at its election. No earlier goose has issued a token under a
  /// higher version (docs/protocol.md, rule N7).
  std::uint64_t version = 0;
};

/// When a goose elected at `now` can start granting unclaimed names (docs/protocol.md, rule N3).
[[nodiscard]] Instant earliest_grant_at(Instant now, Duration promise,
                                        const EarlierGrants& earlier);

/// Limits a goose's grants so that its voters can tell the next goose when they expire
/// (docs/protocol.md, rules N14 and N15). Normally a grant ends soon after the goose's lease and
/// leaves no virtual IP behind. Before making any other kind of grant, the goose has to warn a
/// quorum by marking its heartbeats as cautious.
class GrantLimit {
 public:
  GrantLimit(Instant now, Duration promise, const EarlierGrants& earlier);

  /// Records that a node holds or wants a grant that requires cautious heartbeats.
  void require_caution(Instant now, Duration promise);
  /// Records the state of the goose's lease. Call it before each response.
  void update_lease(Instant now, const GrantAuthority& authority);

  /// The flag for a heartbeat that is sent at `now`.
  [[nodiscard]] bool is_cautious(Instant now) const { return now < cautious_until_; }
  /// True if a quorum knows that this goose is cautious.
  [[nodiscard]] bool has_warned() const { return has_warned_; }
  /// True if an earlier holder that this goose does not know about might still have a virtual IP
  /// (Grant::late).
  [[nodiscard]] bool might_linger(Instant now) const { return now < lingers_until_; }
  /// The length of a grant that is made at `now`.
  [[nodiscard]] Duration grant_duration(Instant now, Duration promise) const;

  [[nodiscard]] auto state() const {
    return std::tie(cautious_since_, cautious_until_, lingers_until_, lease_end_, has_warned_);
  }

 private:
  Instant cautious_since_;  ///< All heartbeats since this time have been cautious.
  Instant cautious_until_;
  Instant lingers_until_;
  Instant lease_end_;
  bool has_warned_ = false;
};

}  // namespace duckduckgoose::names
