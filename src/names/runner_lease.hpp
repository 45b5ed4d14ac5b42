#pragma once

#include <cstdint>
#include <optional>
#include <tuple>

#include "names/runner_protocol.hpp"

namespace duckduckgoose::names {

/// The runner's side: whether the name is its own, and until when. It counts by its own clock from
/// the time of its question, because its node may be on another machine (N2).
///
/// At `until` all processes of the command must be dead. Then the runner says so:
/// `is(ClaimState::waits)`.
class RunnerLease {
 public:
  /// The runner begins to wait, wants to give the name away, or has ended a turn. With `waits` and
  /// `over` all processes of the last turn are dead.
  void is(ClaimState is);

  /// The question that leaves now.
  [[nodiscard]] RunnerRequest ask(Instant now);
  /// Takes in the answer. It may begin a turn: then until() has a value.
  void read(const RunnerResponse& told);

  /// The name is the runner's own until this time. None: it has no turn.
  [[nodiscard]] std::optional<Instant> until() const { return until_; }
  [[nodiscard]] std::optional<Token> token() const { return token_; }  ///< Of the last turn.
  [[nodiscard]] bool must_end() const { return must_end_; }  ///< Another node gets the name.
  [[nodiscard]] bool is_late() const { return is_late_; }    ///< See Grant.
  /// That of the cluster, as the last answer with a token said.
  [[nodiscard]] Duration promise() const { return promise_; }
  /// When the runner asks next, if its node does not call it before. None: it waits for a call.
  [[nodiscard]] std::optional<Instant> ask_at() const { return ask_at_; }

  /// All state on which the next steps depend, while no answer is under way.
  [[nodiscard]] auto state() const { return std::tie(is_, token_, until_, must_end_, is_late_); }

 private:
  ClaimState is_ = ClaimState::waits;
  std::optional<Token> token_;
  std::optional<ClusterId> cluster_;
  std::optional<Instant> until_;
  std::optional<Instant> ask_at_;
  std::uint64_t count_ = 0;  ///< The number of the last question ...
  Instant asked_at_;         ///< ... and its time.
  bool must_end_ = false;
  bool is_late_ = false;
  Duration promise_ = promise_default;
};

}  // namespace duckduckgoose::names
