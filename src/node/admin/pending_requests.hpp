#pragma once

#include <functional>
#include <map>
#include <optional>

#include "net/loop.hpp"
#include "node/admin/result.hpp"

namespace duckduckgoose::node {

/// The administrative requests that the goose cannot answer yet. Each is waiting either for its
/// change to take effect or for its next attempt.
class PendingRequests {
 public:
  explicit PendingRequests(net::Loop& loop) : loop_{loop} {}

  /// A request whose change is in progress.
  struct Change {
    /// Returns the response, or none if the change has not taken effect yet.
    std::function<std::optional<Result>()> outcome;
    /// Builds the response if there is no outcome after `timeout`. If it returns 202 (accepted, but
    /// not yet in effect), the request keeps waiting until `change_timeout` has elapsed, and this
    /// function is called again.
    std::function<Result()> on_timeout;
    OnResult on_result;
    Duration timeout = change_timeout;
    /// True if the request is waiting for this node to be cordoned. See refuse_own_cordons().
    bool is_own_cordon = false;
    net::Timer timer{};
  };
  /// Responds immediately if the change already has an outcome, and queues the request otherwise.
  void wait(Change change);
  /// Schedules `attempt`. Until it runs, the request counts towards size().
  void run_at(Instant at, std::move_only_function<void()> attempt);

  /// Responds to each request whose change has succeeded or failed.
  void complete_finished();
  /// Responds with `why` to all requests that are waiting for this node to be cordoned.
  void refuse_own_cordons(const Result& why);

  [[nodiscard]] std::size_t size() const { return changes_.size() + attempts_.size(); }

 private:
  void complete_each(const std::function<std::optional<Result>(const Change&)>& result_of);

  net::Loop& loop_;
  std::map<std::uint64_t, Change> changes_;
  std::map<std::uint64_t, net::Timer> attempts_;
  std::uint64_t last_id_ = 0;  ///< The last key used in `changes_` or `attempts_`.
};

}  // namespace duckduckgoose::node
