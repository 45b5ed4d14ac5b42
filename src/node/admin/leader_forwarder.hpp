#pragma once

#include "node/admin/admin_handler.hpp"

namespace duckduckgoose::node {

/// Routes administrative requests to the goose. They are handled locally if this node is the goose,
/// and forwarded otherwise. If the goose changes before the response arrives, the request is resent
/// to the new goose, for up to `change_timeout`.
class LeaderForwarder {
 public:
  LeaderForwarder(const StatusInputs& inputs, Peers& peers, AdminHandler& admin)
      : inputs_{inputs}, peers_{peers}, admin_{admin} {}
  LeaderForwarder(const LeaderForwarder&) = delete;
  LeaderForwarder& operator=(const LeaderForwarder&) = delete;

  /// `on_result` is called once, with the goose's response or the reason why there is none.
  void run(AdminRequest request, OnResult on_result);

  /// Answers all pending requests. Call this when the node stops or takes a new ID.
  void fail_all();

  /// Retries all requests that are waiting for a reachable goose. Call this when the goose changes
  /// or a link comes up.
  void retry_waiting();

 private:
  /// Requests beyond this limit are refused with 503.
  static constexpr std::size_t requests_max = 256;
  /// The delay before retrying after a node has responded that it is not the goose.
  static constexpr Duration retry_delay = std::chrono::milliseconds{50};
  /// How long to wait beyond `change_timeout`. The goose responds within `change_timeout`, but its
  /// response still has to cross the network.
  static constexpr Duration network_margin = std::chrono::milliseconds{500};

  using Id = std::uint64_t;
  struct Pending {
    AdminRequest request;
    OnResult on_result;
    Instant until;  ///< The deadline for responding to the caller.
    /// The goose at the first attempt. None: there has been no attempt yet.
    std::optional<NodeId> first_goose{};
    std::uint64_t attempt = 0;  ///< The latest attempt's number. Older responses are ignored.
    bool is_in_flight = false;  ///< A goose has the request and has not responded yet.
    /// True if a goose was lost after receiving the request, so the change might have been applied.
    bool may_be_applied = false;
    std::optional<Peers::CallId> call{};  ///< The outstanding call, if the goose is remote.
    net::Timer timer{};                   ///< Calls on_timeout().
    net::Timer retry{};                   ///< Starts the next attempt.
  };

  void send(Id id);
  void on_response(Id id, std::uint64_t attempt, Result result);
  [[nodiscard]] static Result soften_refusal(const Pending& pending, Result result);
  void finish(Id id, Result result);
  void on_timeout(Id id);
  [[nodiscard]] std::string why_no_goose() const;

  const StatusInputs& inputs_;
  Peers& peers_;
  AdminHandler& admin_;
  std::map<Id, Pending> pending_;
  Id last_id_ = 0;
};

}  // namespace duckduckgoose::node
