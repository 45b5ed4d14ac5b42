#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "kubernetes/api_client.hpp"
#include "supervise/driver/endpoint_publisher.hpp"
#include "wire/kubernetes.hpp"

namespace duckduckgoose::kubernetes {

/// A selectorless Service that should route to the pod that is running the command.
struct ServiceSettings {
  ApiAccess access;
  ObjectName service;  ///< The name of the Service, and of its EndpointSlice.
  std::vector<wire::SlicePort> ports;
  std::string node;  ///< This pod's Kubernetes node. Empty: unknown.
  std::string pod;   ///< This pod's name. Empty: unknown.
};

/// Publishes this pod's address in a Service's EndpointSlice while the command is running here.
///
/// Each write carries the fencing token, replaces only the version that was last read, and never
/// overwrites a higher token, so a late request from the previous pod has no effect. The publisher
/// keeps polling, because someone might delete or edit the EndpointSlice.
///
/// withdraw() empties the endpoints, because Kubernetes can give the IP address of this pod to an
/// unrelated pod. The EndpointSlice and its token stay, so that late writes are still fenced off.
class SlicePublisher final : public supervise::EndpointPublisher {
 public:
  SlicePublisher(net::Loop& loop, Log& log, ServiceSettings settings,
                 std::function<void()> on_change);

  void follow(const std::optional<Turn>& turn) override;
  void withdraw(std::function<void()> done) override;
  [[nodiscard]] std::string trouble() const override { return problem_; }

 private:
  void read();
  void on_read(const net::ClientResponse& response);
  void create(const std::string& local_address);
  void write(const net::ClientRequest& request, std::string_view verb);
  void read_to_withdraw();
  void remove_endpoints(const std::string& version);
  void retry_withdrawal(const ApiError& error);
  void end_withdrawal(const std::string& failure);
  void fail(const std::string& why);
  void set_problem(std::string trouble);
  void read_after(Duration pause);
  [[nodiscard]] ApiError slice_error(const net::ClientResponse& response,
                                     std::string_view verb) const;

  net::Loop& loop_;
  Log& log_;
  ServiceSettings settings_;
  std::function<void()> on_change_;
  std::string path_;  ///< The URL path of the EndpointSlice.
  ApiClient api_;
  /// The current turn. Once set, `is_up` stays true, because no other pod could serve the clients
  /// while the command is restarting or failing a check.
  std::optional<Turn> turn_;
  bool is_busy_ = false;       ///< A request is in flight.
  bool is_published_ = false;  ///< The last read in this turn showed what this pod wrote.
  int unconfirmed_writes_ =
      0;                   ///< The number of writes since a read last showed the desired content.
  Token written_token_{};  ///< The token of the last write, which might have failed. 0: none.
  Token stored_token_{};   ///< This pod's last token that a read has confirmed. 0: none.
  bool is_withdrawing_ = false;         ///< withdraw() was called.
  std::function<void()> on_withdrawn_;  ///< Set from withdraw() until the withdrawal is over.
  Instant remove_at_;  ///< Until this time, a withdrawal waits for the next pod to write.
  std::string problem_;
  net::Timer timer_;             ///< Starts the next read.
  net::Timer change_timer_;      ///< Calls `on_change_`.
  net::Timer withdrawal_timer_;  ///< Abandons the withdrawal.
};

}  // namespace duckduckgoose::kubernetes
