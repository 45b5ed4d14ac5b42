#pragma once

#include <cstdint>
#include <optional>
#include <tuple>

#include "names/runner_protocol.hpp"

namespace duckduckgoose::names {

/// A runner's lease on its name. The runner measures the lease on its own clock from the time of
/// its request, because its node might be on another machine (docs/protocol.md, rule N2).
///
/// All of the command's processes must be dead by until(), plus the takeover delay if there is one.
/// The runner calls `set_state(ClaimState::waits)` to report that they are dead.
class RunnerLease {
 public:
  /// Sets the state that the next request reports to the node. `leaves` offers the name to another
  /// machine. `waits` and `over` end the lease and confirm that the command's processes are all
  /// dead.
  void set_state(ClaimState state);
  /// Sets whether a service with a takeover delay might be running here, which is the case from its
  /// start until its stop is confirmed. During that time, a request without a lease blocks the name
  /// and confirms nothing (docs/protocol.md, rule N12).
  void set_unconfirmed_stop(bool has_unconfirmed_stop) {
    has_unconfirmed_stop_ = has_unconfirmed_stop;
  }
  [[nodiscard]] bool has_unconfirmed_stop() const { return has_unconfirmed_stop_; }

  /// The request that the caller must send to the node now.
  [[nodiscard]] RunnerRequest request(Instant now);
  /// Handles the node's response. If it grants the name, until() has a value afterwards.
  void on_response(const RunnerResponse& response);
  /// Postpones request_at(). Call it if the node has renewed the lease without a new request.
  void postpone_request(Instant now);

  /// When the lease expires. None: the runner does not hold the name.
  [[nodiscard]] std::optional<Instant> until() const { return until_; }
  /// When the last grant with Grant::delayed expires. None: this turn has had no such grant.
  [[nodiscard]] std::optional<Instant> delayed_until() const { return delayed_until_; }
  /// The token under which the runner holds or last held the name. None: it has never held it.
  [[nodiscard]] std::optional<Token> token() const { return token_; }
  /// True if the command must stop because the name is moving to another node.
  [[nodiscard]] bool must_end() const { return must_end_; }
  /// True if the previous holder timed out, and might still have the virtual IP (Grant::late).
  [[nodiscard]] bool is_late() const { return is_late_; }
  /// The cluster's promise, from the last response that had a token.
  [[nodiscard]] Duration promise() const { return promise_; }
  /// When to send the next request, unless a RunnerWakeup arrives first. None: wait for a wake-up.
  [[nodiscard]] std::optional<Instant> request_at() const { return request_at_; }

  /// All members that determine the future behaviour, provided that no response is in flight.
  [[nodiscard]] auto state() const {
    return std::tie(claim_state_, token_, until_, must_end_, is_late_, has_unconfirmed_stop_,
                    delayed_until_);
  }

 private:
  ClaimState claim_state_ = ClaimState::waits;
  std::optional<Token> token_;
  std::optional<ClusterId> cluster_;  ///< The cluster that issued `token_`.
  std::optional<Instant> until_;
  std::optional<Instant> delayed_until_;
  std::optional<Instant> request_at_;
  std::uint64_t last_number_ = 0;  ///< The number of the last request.
  Instant sent_at_;                ///< When the last request was sent.
  bool must_end_ = false;
  bool is_late_ = false;
  bool has_unconfirmed_stop_ = false;
  Duration promise_ = promise_default;
};

}  // namespace duckduckgoose::names
