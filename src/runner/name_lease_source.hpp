#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "names/runner_lease.hpp"
#include "net/loop.hpp"
#include "runner/local_node_connection.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::runner {

/// The lease source for a runner in a cluster: the runner has a lease while this machine holds its
/// name. It requests the name from the local node, and releases it only once all processes that ran
/// under the lease are dead (docs/protocol.md, rule N5).
class NameLeaseSource final : public RunnerLeaseSource {
 public:
  NameLeaseSource(net::Loop& loop, Log& log, const Settings& settings, Listener listener);

  /// How long a stopping runner waits for the node to confirm the release. Without a confirmation,
  /// the keeper resends it.
  static constexpr Duration response_timeout = std::chrono::milliseconds{250};
  /// The delay before retrying after the node has refused this runner.
  static constexpr Duration refusal_retry_delay = std::chrono::seconds{5};

  // RunnerLeaseSource
  void start(std::string_view last_run) override;
  [[nodiscard]] bool has_unconfirmed_stop() const override {
    return lease_state_.has_unconfirmed_stop();
  }
  void set_unconfirmed_stop(bool has_unconfirmed_stop) override;
  [[nodiscard]] bool lacks_default_delay() const override;
  [[nodiscard]] bool is_release_confirmed() const override {
    return has_response_ || !lease_state_.token();
  }
  [[nodiscard]] keeper::Proof death_proof() const override;
  [[nodiscard]] std::string trouble() const override;
  [[nodiscard]] std::string holder() const override;
  void report(const names::Report& report) override;
  void set_failures(bool is_failing, Instant failed_until) override;
  void dampen_until(Instant until) override { dampened_until_ = until; }
  void set_carrier(names::CarrierState carrier) override;
  [[nodiscard]] std::vector<std::string> variables() const override;
  void add_facts(StateFacts& facts) const override;

  // LeaseSource
  [[nodiscard]] Duration promise() const override { return lease_state_.promise(); }
  [[nodiscard]] std::string end_cause(ReleaseReason why) const override;

 private:
  void send(const Turn::Effects& effects) override;
  [[nodiscard]] Duration release_timeout() const override { return response_timeout; }

  void on_node_hello(const names::NodeHello& hello);
  void on_response(const names::RunnerResponse& response);
  void on_new_lease(const names::RunnerResponse& response, Duration promise_before);
  [[nodiscard]] bool is_routine_renewal(const names::RunnerResponse& response) const;
  [[nodiscard]] bool may_renew(Instant now) const;
  /// The value of names::RunnerRequest::failed.
  [[nodiscard]] bool has_failed(Instant now) const;
  void send_request();
  void request_or_decline();
  void arm_timer();

  names::RunnerHello hello_;  ///< The first message on each connection to the node.
  LocalNodeConnection node_;
  std::optional<names::NodeHello> node_hello_;  ///< The node's last hello, if any.
  std::string refusal_;         ///< Why the node refuses this runner. Empty: it does not.
  std::string holder_;          ///< The last RunnerResponse::goose. Empty: unknown.
  names::Report last_report_;   ///< The last report sent to the node.
  names::RunnerNotice notice_;  ///< The node's last notice.
  /// Builds the requests and computes the lease from the responses.
  names::RunnerLease lease_state_;
  std::uint64_t request_number_ = 0;  ///< The number of the last request to the node.
  std::optional<ClusterId> cluster_;  ///< The cluster that granted the last lease.
  bool has_response_ = false;         ///< The node has answered the last request.
  bool was_vip_refused_ = false;      ///< Standing::vip_refusal has been set at some time.
  Instant failed_until_;     ///< Until this time, requests without a lease have `failed` set.
  Instant dampened_until_;   ///< Until this time, requests without a lease have `dampened` set.
  Instant refreshed_at_;     ///< When a response last counted as a change.
  Instant first_lease_end_;  ///< When the first lease of the current turn expires.
  names::CarrierState carrier_ = names::CarrierState::up;
  bool is_last_resort_ = false;  ///< The last request had RunnerRequest::last_resort set.
  bool is_dampened_ = false;     ///< The last request had RunnerRequest::dampened set.
  bool is_after_lapse_ = false;  ///< See names::Grant::after_lapse.
  std::vector<Instant> lapses_;  ///< The times of the latest lapse and of those shortly before it.
  net::Timer timer_;             ///< Sends the next request.
};

}  // namespace duckduckgoose::runner
