#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "runner/local_node_connection.hpp"
#include "runner/runner_lease_source.hpp"

namespace duckduckgoose::runner {

/// Ties a job to the machine where a service is running (rule J12). The job competes for its lease
/// only there. While it has the lease, it holds the service just as `only --name` does, and its
/// command must stop before the hold expires.
class ServiceHold {
 public:
  /// `lease` is the job's own lease. The references must outlive this object.
  ServiceHold(net::Loop& loop, LocalNodeConnection& node, RunnerLeaseSource& lease,
              std::string service);

  /// Sends a request now, and ignores the responses to earlier ones.
  void send_request();
  void on_response(const names::HoldResponse& response);
  /// Must be called when the job's lease might have changed.
  void follow_lease();

  /// True if the service has been held under the job's current lease, so an attempt can start.
  [[nodiscard]] bool has_begun() const { return service_token_.has_value(); }
  /// True if the last response said that the service is running here, in the same turn as before.
  [[nodiscard]] bool is_running() const { return is_running_; }
  /// True if the service has been running in every response since the hold began.
  [[nodiscard]] bool has_kept_running() const { return has_begun() && !was_down_; }
  /// True if the service has stopped or left during the latest hold.
  [[nodiscard]] bool was_down() const { return was_down_; }
  [[nodiscard]] bool has_response_since(Instant time) const { return last_confirmed_at_ >= time; }

 private:
  void expire_at(Instant until);

  net::Loop& loop_;
  LocalNodeConnection& node_;
  RunnerLeaseSource& lease_;
  names::HoldRequest request_;
  Instant sent_at_;                           ///< When `request_` was sent.
  std::optional<Instant> last_confirmed_at_;  ///< When the last answered request was sent.
  std::optional<Token> job_token_;            ///< None: the job has no lease.
  std::optional<Token> service_token_;        ///< The turn that is held. None: no hold has begun.
  Instant expires_at_;                        ///< When the hold expires.
  bool is_running_ = false;
  bool was_down_ = false;
  net::Timer request_timer_;
  net::Timer expiry_timer_;
};

}  // namespace duckduckgoose::runner
