#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "names/messages.hpp"

namespace duckduckgoose::names {

class NameAllocator;

/// A virtual IP, and the service that it belongs to.
struct VipOwner {
  std::string vip{};
  std::string name{};
};

/// Gives each virtual IP one owner among the names in a goose's `table` (docs/protocol.md, rule
/// N20).
class VipOwners {
 public:
  /// Call this for every claim that a node sends.
  void add(const NameAllocator& table, const Claim& claim);
  /// Call this when a turn gets the claim's virtual IPs.
  void assign(const Claim& claim);

  /// Another service that owns one of the claim's virtual IPs. None: the claim's service can start.
  [[nodiscard]] std::optional<VipOwner> other_than(const NameAllocator& table, Instant now,
                                                   const Claim& claim) const;
  /// The service that keeps `name` from starting. None: no node is waiting for the name, or one of
  /// them could have it.
  [[nodiscard]] std::optional<VipOwner> in_the_way_of(const NameAllocator& table, Instant now,
                                                      const std::string& name) const;

  [[nodiscard]] auto state() const { return std::tie(users_); }

 private:
  using Vips = std::vector<std::string>;
  /// Whether a service was the last to have all of its addresses, or any, and its latest token.
  using Rank = std::tuple<bool, bool, Token>;

  [[nodiscard]] auto users_of(const std::string& vip) const;
  [[nodiscard]] std::optional<VipOwner> other_holder(const NameAllocator& table,
                                                     const std::string& name,
                                                     const Vips& vips) const;
  [[nodiscard]] Rank rank_of(const NameAllocator& table, const std::string& name,
                             const Vips& vips) const;
  [[nodiscard]] bool goes_first(const NameAllocator& table, Instant now, const VipOwner& rival,
                                const Claim& claim) const;

  /// Each claimed virtual IP with each name that has claimed it. True: that name had it last.
  std::map<std::pair<std::string, std::string>, bool> users_;
  std::size_t users_max_ = claimed_vips_max;  ///< Beyond this size, unused items are removed.
};

}  // namespace duckduckgoose::names
