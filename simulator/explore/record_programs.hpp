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
  /// `ttl` is the sidecar's lease duration.
  RecordPrograms(std::size_t count, Duration ttl) : ttl_{ttl}, programs_(count) {}

  /// Tells the granter that the elector might have changed.
  void follow(const elector::LeaseElector& elector);
  /// The sidecar has died, but its programs have not.
  void forget_grants() { granter_ = elector::LibraryGranter{ttl_}; }
  /// A program reports its state. `is_missed`: it disconnects without reading the response.
  void request(std::size_t index, Instant now, elector::LeaseElector& elector, bool is_missed);
  /// A program stops working, which only its next request reveals. False: it has no turn.
  [[nodiscard]] bool finish(std::size_t index);

  /// The number of programs that might be working.
  [[nodiscard]] std::size_t working(Instant now) const;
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
  bool has_reused_token_ = false;
};

}  // namespace duckduckgoose::sim
