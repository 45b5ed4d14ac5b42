#pragma once

#include <cstdint>
#include <optional>
#include <tuple>

#include "names/runner_protocol.hpp"

namespace duckduckgoose::names {

/// A runner's lease on its name: whether the runner has the name, and until when. The runner counts
/// by its own clock from the time of its request, because its node may be on another machine
/// (docs/protocol.md, rule N2).
///
/// All processes of the command must be dead at until(), or a takeover delay later. The runner
/// reports their death with `is(ClaimState::waits)`.
class RunnerLease {
 public:
  /// Sets the state that the next request reports to the node. `leaves` offers the name to another
  /// machine. `waits` and `over` end the lease, and confirm that all processes of the command are
  /// dead.
  void is(ClaimState is);
  /// Sets whether a service with a takeover delay may run here: from its start until its stop is
  /// confirmed. Meanwhile a request without a lease blocks the name, and confirms nothing
  /// (docs/protocol.md, rule N12).
  void set_owes_stop(bool owes_stop) { owes_stop_ = owes_stop; }
  [[nodiscard]] bool owes_stop() const { return owes_stop_; }

  /// The request that the caller must send to the node now.
  [[nodiscard]] RunnerRequest ask(Instant now);
  /// Takes in the node's response. If the response grants the name, until() has a value afterwards.
  void read(const RunnerResponse& response);

  /// The runner has the name until this time. None: the runner does not have the name.
  [[nodiscard]] std::optional<Instant> until() const { return until_; }
  /// The token under which the runner has the name, or last had it. None: the runner never had the
  /// name.
  [[nodiscard]] std::optional<Token> token() const { return token_; }
  /// The command must end, because another node gets the name.
  [[nodiscard]] bool must_end() const { return must_end_; }
  /// True if the previous holder timed out, and may still answer at the name's virtual IP address
  /// (Grant::late).
  [[nodiscard]] bool is_late() const { return is_late_; }
  /// The cluster's promise, from the last response that had a token.
  [[nodiscard]] Duration promise() const { return promise_; }
  /// When the runner must send its next request, unless a RunnerWakeup comes before. None: it only
  /// waits for a RunnerWakeup.
  [[nodiscard]] std::optional<Instant> ask_at() const { return ask_at_; }

  /// All members that determine the future behaviour, provided that no response is in flight.
  [[nodiscard]] auto state() const {
    return std::tie(is_, token_, until_, must_end_, is_late_, owes_stop_);
  }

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
  bool owes_stop_ = false;
  Duration promise_ = promise_default;
};

}  // namespace duckduckgoose::names
