#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "elector/library_granter.hpp"

namespace duckduckgoose::sim {

/// The programs beside a sidecar, and the real elector::LibraryGranter that serves them. Each has
/// the longest permitted takeover delay. Unless it finishes early, it works for as long as its
/// responses allow, without the margins that the library keeps.
class RecordPrograms {
 public:
  RecordPrograms() = default;
  /// `ttl` is the sidecar's lease duration. `stands_aside`: see RecordWorld::stands_aside.
  RecordPrograms(std::size_t count, Duration ttl, bool stands_aside)
      : ttl_{ttl}, programs_(count), stands_aside_{stands_aside} {}

  /// Tells the granter that the elector might have changed.
  void follow(const elector::LeaseElector& elector);
  /// Tells the elector whether to compete, if the world models that.
  void steer(Instant now, elector::LeaseElector& elector) const;
  /// The sidecar has died, but its programs have not.
  void forget_grants() { granter_ = elector::LibraryGranter{ttl_}; }
  /// A program reports its state. `is_missed`: it disconnects without reading the response.
  void request(std::size_t index, Instant now, elector::LeaseElector& elector, bool is_missed);
  /// A program stops working, which only its next request reveals. False: it has no turn.
  [[nodiscard]] bool finish(std::size_t index);

  /// The number of programs that might be working.
  [[nodiscard]] std::size_t working(Instant now) const;
  /// True if a full grant has just expired without a confirmed stop, so it is the spares' turn.
  [[nodiscard]] bool must_stand_aside(Instant now) const { return now < aside_until_; }
  /// True if a turn has begun whose token was not higher than all earlier ones.
  [[nodiscard]] bool has_reused_token() const { return has_reused_token_; }
  /// This object's part of the hash of a RecordState.
  [[nodiscard]] std::uint64_t print(Instant now) const;

 private:
  struct Program {
    std::optional<Token> token{};    ///< The token of its current or last turn.
    std::optional<Instant> until{};  ///< When its lease expires. None: it has no turn.
  };
  [[nodiscard]] Duration delay() const { return ttl_ / 2; }

  Duration ttl_{};
  elector::LibraryGranter granter_{ttl_};
  std::vector<Program> programs_;
  bool stands_aside_ = false;
  Instant aside_until_{};  ///< Derived from the responses, without asking the granter.
  bool has_reused_token_ = false;
};

}  // namespace duckduckgoose::sim
