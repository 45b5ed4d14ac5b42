#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "names/messages.hpp"

/// Machines can disagree on whether a service has a default takeover delay, so the next goose
/// cannot learn that from the spares. The voters tell it instead (docs/protocol.md, rule N19).
namespace duckduckgoose::names {

/// The durations of rule N19. Only the exhaustive search shortens them.
struct DelayTimes {
  Duration delay = delay_default;
  /// How long a voter keeps a name after a goose has stopped listing it.
  Duration kept = std::chrono::seconds{30};
};
static_assert(DelayTimes{}.kept > grant_length(promise_max_with_names) + DelayTimes{}.delay);

/// The goose's side: the list for its heartbeats.
class DelayLister {
 public:
  /// Lists a name until `until`, unless the list is full.
  void add(const std::string& name, Instant until);
  void expire(Instant now);

  [[nodiscard]] const DelayList& list() const { return list_; }
  /// True if the claim's node has saved the name, and cannot have heard of its removal since. A
  /// confirmation from before the name was last added is therefore void.
  [[nodiscard]] bool is_confirmed_by(const Claim& claim) const;

  struct Listed {
    std::uint64_t since = 0;  ///< The first version of the list that had the name.
    Instant until{};
  };
  [[nodiscard]] auto state() const { return std::tie(listed_, list_.version); }

 private:
  void publish();

  std::map<std::string, Listed> listed_;
  DelayList list_;
};

/// A voter's side: the names that it has heard of, and repeats in its claims.
class DelayEchoes {
 public:
  /// `saved` are the names that an earlier run of this node has written to disk.
  explicit DelayEchoes(const DelayTimes& times = {}, std::span<const std::string> saved = {});

  /// Handles the list of the goose in `term`. `has_room` says whether one more name can be claimed.
  void on_list(Instant now, Term term, const DelayList& list,
               const std::function<bool(const std::string&)>& has_room);
  /// The names that the caller must write to disk, sorted.
  [[nodiscard]] std::vector<std::string> names() const;
  /// Call this once an earlier result of names() would survive a power failure.
  void on_saved(std::span<const std::string> names);

  /// Adds the delays to a sorted list of claims, which is meant for the goose in `term`.
  void amend(std::vector<Claim>& claims, Term term) const;

  struct Heard {
    bool is_saved = false;
    /// When a goose stopped listing the name. None: no heartbeat has lacked it.
    std::optional<Instant> unlisted_at{};
  };
  [[nodiscard]] const std::map<std::string, Heard>& heard() const { return heard_; }
  [[nodiscard]] auto state() const { return std::tie(heard_, newest_list_); }

 private:
  DelayTimes times_;
  std::map<std::string, Heard> heard_;
  std::pair<Term, std::uint64_t> newest_list_;  ///< Its goose's term, and its version.
};

}  // namespace duckduckgoose::names
