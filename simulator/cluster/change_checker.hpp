#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "base/types.hpp"
#include "cluster/cluster_checker.hpp"

namespace duckduckgoose::sim {

/// Checks the answers to operators who change the promise or remove nodes. A change that is in
/// force stays so, until another request changes it, and a request that was refused has changed
/// nothing (docs/api.md, "Changes").
class ChangeChecker {
 public:
  explicit ChangeChecker(ClusterChecker& checker) : checker_{checker} {}

  /// Either a new promise or a removal.
  struct Change {
    std::optional<std::chrono::milliseconds> promise{};
    std::optional<NodeId> removed{};
  };
  using RequestId = std::size_t;

  /// The cluster is founded with one of these promises. It may replace another cluster, so nothing
  /// that was in force before has to be so now.
  void founded(const std::vector<Duration>& promises, Instant now);

  [[nodiscard]] RequestId asked(const Change& change, Instant now);
  /// If this is never called, the request may have been done or not.
  void answered(RequestId request, unsigned http_status, Instant now);

  /// The answers of the goose and of all nodes, at a time when no request is under way.
  void look(const wire::Status& goose, const std::vector<wire::Status>& all, Instant now);

 private:
  struct Request {
    Change change;
    Instant asked;
    std::optional<Instant> in_force{};
    bool is_refused = false;
    bool is_of_founder = false;
  };
  [[nodiscard]] bool may_be_in_force(const Request& request) const;
  [[nodiscard]] bool is_half_way(std::int64_t promise_ms, const Request& request) const;

  ClusterChecker& checker_;
  std::vector<Request> requests_;
};

}  // namespace duckduckgoose::sim
