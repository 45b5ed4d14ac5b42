#pragma once

#include "node/admin/admin_handler.hpp"

namespace duckduckgoose::node {

/// Brings operators' requests to the goose. If this node is the goose, it carries a request out
/// itself. Otherwise it forwards the request over its link to the goose. If another node becomes
/// the goose before the answer has come, the request is sent to the new goose, until the timeout
/// `change_time` is over.
class LeaderForwarder {
 public:
  LeaderForwarder(const StatusInputs& facts, Peers& peers, AdminHandler& admin)
      : facts_{facts}, peers_{peers}, admin_{admin} {}
  LeaderForwarder(const LeaderForwarder&) = delete;
  LeaderForwarder& operator=(const LeaderForwarder&) = delete;

  /// `on_result` is called once: with the answer of the goose, or with the reason why there is
  /// none.
  void run(AdminRequest request, OnResult on_result);

  /// Answers all requests that still wait. To be called when the node stops, or takes a new id.
  void end();

  /// Retries all requests that wait for a reachable goose. To be called when there is another
  /// goose, or a new link.
  void retry_waiting();

 private:
  /// The most pending requests. Further requests are refused with 503.
  static constexpr std::size_t requests_max = 256;
  /// The wait before the next attempt, after a node has answered that it is not the goose.
  static constexpr Duration retry_time = std::chrono::milliseconds{50};
  /// The extra time that this node waits for an answer beyond `change_time`. The goose answers
  /// within `change_time`, but its answer still has to cross the network.
  static constexpr Duration travel_time = std::chrono::milliseconds{500};

  using Id = std::uint64_t;
  /// A request whose caller has no answer yet.
  struct Pending {
    AdminRequest request;
    OnResult on_result;
    Instant until;  ///< The caller is answered at this time at the latest.
    /// The goose at the first attempt. None: there has been no attempt yet.
    std::optional<NodeId> first_goose{};
    std::uint64_t attempt = 0;   ///< The number of the newest attempt. Older answers are ignored.
    bool is_with_goose = false;  ///< A goose has the request now, and its answer is awaited.
    /// True if a goose was lost after it had got the request, so the change may be in force.
    bool may_be_done = false;
    std::optional<Peers::CallId> call{};  ///< The open call, if the goose is another node.
    net::Timer timer{};                   ///< Calls on_timeout().
    net::Timer retry{};                   ///< Begins the next attempt.
  };

  void send(Id id);
  void on_answer(Id id, std::uint64_t attempt, Result result);
  [[nodiscard]] static Result in_doubt(const Pending& pending, Result result);
  void finish(Id id, Result result);
  void on_timeout(Id id);
  [[nodiscard]] std::string why_no_goose() const;

  const StatusInputs& facts_;
  Peers& peers_;
  AdminHandler& admin_;
  std::map<Id, Pending> pending_;
  Id last_id_ = 0;
};

}  // namespace duckduckgoose::node
