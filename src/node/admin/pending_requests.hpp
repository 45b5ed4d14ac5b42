#pragma once

#include <functional>
#include <map>
#include <optional>

#include "net/loop.hpp"
#include "node/admin/result.hpp"

namespace duckduckgoose::node {

/// The operators' requests that the goose cannot answer yet. Each request waits either until its
/// change is in force, or for the time of its next attempt.
class PendingRequests {
 public:
  explicit PendingRequests(net::Loop& loop) : loop_{loop} {}

  /// A request whose change has begun.
  struct Change {
    /// Returns the answer, or none while the change is not in force yet.
    std::function<std::optional<Result>()> outcome;
    /// Makes the answer if there is no outcome after `timeout`. If that answer is 202 (accepted,
    /// but not in force yet), the request goes on waiting until `change_time` is over, and this
    /// function is called once more.
    std::function<Result()> on_timeout;
    OnResult on_result;
    Duration timeout = change_time;
    /// True if the request waits for a cordon of this node itself. refuse_own_cordons() ends such
    /// requests.
    bool is_own_cordon = false;
    net::Timer timer{};
  };
  /// Answers at once if the change has an outcome already, else keeps the request.
  void wait(Change change);
  /// Calls `attempt` at the time `at`. Until then the request counts in size().
  void run_at(Instant at, std::move_only_function<void()> attempt);

  /// Answers the requests whose changes have an outcome now.
  void answer_finished();
  /// Gives the answer `why` to all requests that wait for the cordon of this node.
  void refuse_own_cordons(const Result& why);

  [[nodiscard]] std::size_t size() const { return changes_.size() + attempts_.size(); }

 private:
  void answer_each(const std::function<std::optional<Result>(const Change&)>& result_of);

  net::Loop& loop_;
  std::map<std::uint64_t, Change> changes_;
  std::map<std::uint64_t, net::Timer> attempts_;
  std::uint64_t last_id_ = 0;  ///< The newest key of `changes_` or `attempts_`.
};

}  // namespace duckduckgoose::node
