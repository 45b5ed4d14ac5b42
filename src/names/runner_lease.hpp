#pragma once

#include <cstdint>
#include <optional>
#include <tuple>

#include "names/runner_protocol.hpp"

namespace duckduckgoose::names {

/// The runner's side of names: whether the runner has its name, and until when. The runner counts
/// by its own clock from the time of its request, because its node may be on another machine (N2).
///
/// At `until` all processes of the command must be dead. Then the runner says so:
/// `is(ClaimState::waits)`.
class RunnerLease {
 public:
  /// Sets the state that the next request reports: the runner begins to wait, wants to give the
  /// name away, or has ended a turn. `waits` and `over` say that all processes of the last turn are
  /// dead.
  void is(ClaimState is);

  /// The request that the caller must send to the node now.
  [[nodiscard]] RunnerRequest ask(Instant now);
  /// Takes in the node's response. The response may begin a turn: then until() has a value.
  void read(const RunnerResponse& response);

  /// The runner has the name until this time. None: the runner does not have the name.
  [[nodiscard]] std::optional<Instant> until() const { return until_; }
  /// The token of the present or last turn. None: there was no turn.
  [[nodiscard]] std::optional<Token> token() const { return token_; }
  /// The command must end, because another node gets the name.
  [[nodiscard]] bool must_end() const { return must_end_; }
  /// Grant::late of the present turn.
  [[nodiscard]] bool is_late() const { return is_late_; }
  /// The cluster's promise, from the last response that had a token.
  [[nodiscard]] Duration promise() const { return promise_; }
  /// When the runner must send its next request, unless a RunnerWakeup comes before. None: it only
  /// waits for a RunnerWakeup.
  [[nodiscard]] std::optional<Instant> ask_at() const { return ask_at_; }

  /// All state on which the next steps depend, while no response is under way.
  [[nodiscard]] auto state() const { return std::tie(is_, token_, until_, must_end_, is_late_); }

 private:
  ClaimState is_ = ClaimState::waits;
  std::optional<Token> token_;
  std::optional<ClusterId> cluster_;  ///< The cluster that gave `token_`.
  std::optional<Instant> until_;
  std::optional<Instant> ask_at_;
  std::uint64_t number_ = 0;  ///< The number of the last request.
  Instant sent_at_;           ///< When the last request was sent.
  bool must_end_ = false;
  bool is_late_ = false;
  Duration promise_ = promise_default;
};

}  // namespace duckduckgoose::names
