#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/types.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::cli {

/// Judges the result of a planned move from successive reports of the goose, as described in
/// docs/operating.md. Its only I/O is the Probe, which can block.
class MovedService {
 public:
  /// How long the service must have run on its new machine.
  static constexpr Duration proven_uptime = std::chrono::seconds{1};
  /// How long a program whose turns are all shorter than that must have taken them elsewhere.
  static constexpr Duration short_turns_time = std::chrono::seconds{5};
  /// How long the runners' reports can lag behind the grants. Until then, a service that has just
  /// failed can seem to have ended, and a new goose can know nothing about its state.
  static constexpr Duration report_lag = std::chrono::milliseconds{500};

  /// `before` is the service's status before it was asked to leave the machine `from`.
  MovedService(const wire::ServiceStatus& before, NodeId from);

  /// Asks whether a machine's node is still responding.
  using Probe = std::function<bool(const wire::GooseStatus&)>;
  /// Handles a report. If the goose no longer lists the service, pass an empty status.
  void update(Instant now, const wire::ServiceStatus& status, const Probe& responds);

  [[nodiscard]] const std::string& name() const { return name_; }
  /// True once further reports can no longer change the result.
  [[nodiscard]] bool is_settled() const { return is_settled_; }
  /// True if the last report placed the service on the machine that it was to leave.
  [[nodiscard]] bool is_back() const { return is_back_; }
  /// True if the service has neither run nor failed on another machine yet.
  [[nodiscard]] bool is_starting() const { return !is_settled_ && !is_back_ && failure().empty(); }
  /// True if the service has failed, but its latest attempt was alive in the last report.
  [[nodiscard]] bool might_recover() const { return is_attempt_alive_ && !failure_.empty(); }
  /// What has gone wrong, with the machine and the cause. Empty: nothing, or it has been overcome.
  [[nodiscard]] const std::string& failure() const {
    return vip_failure_.empty() ? failure_ : vip_failure_;
  }

 private:
  void note_failures(const wire::ServiceStatus& status);
  [[nodiscard]] bool keeps_taking_turns(Instant now, const wire::ServiceStatus& status);
  void note_silence(const wire::GooseStatus& machine);
  void succeed();

  std::string name_;
  NodeId from_;
  std::optional<Token> old_token_;  ///< The turn that the move should end, if any.
  /// The machines whose failure has been noted already, or had nothing to do with this move.
  std::set<NodeId> known_failures_;
  std::optional<wire::GooseStatus> successor_;  ///< The last other machine that held the service.
  std::set<Token> turns_;  ///< The turns that have been seen on other machines.
  Instant first_turn_at_;
  std::string failure_;
  std::string vip_failure_;  ///< Unlike `failure_`, this is forgotten once the VIPs are usable.
  /// Since when the service has been back, gone or in an unknown state.
  std::optional<Instant> out_of_sight_since_;
  bool is_back_ = false;
  bool is_attempt_alive_ = false;  ///< Another machine is starting or running the service.
  bool is_settled_ = false;
};

}  // namespace duckduckgoose::cli
