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
/// nothing (docs/api.md, "Administrative requests").
class ChangeChecker {
 public:
  explicit ChangeChecker(ClusterChecker& checker) : checker_{checker} {}

  /// The change that an operator asks for: either a new promise or a removal.
  struct Change {
    std::optional<std::chrono::milliseconds> promise{};
    std::optional<NodeId> removed{};
  };
  using RequestId = std::size_t;

  /// Notes that the cluster is founded with one of these promises. It may replace another cluster,
  /// so no earlier change has to be in force now.
  void founded(const std::vector<Duration>& promises, Instant now);

  [[nodiscard]] RequestId asked(const Change& change, Instant now);
  /// Notes the answer to a request. A request without an answer may have been done or not.
  void answered(RequestId request, unsigned http_status, Instant now);

  /// Checks the answers of the goose and of all nodes, at a time when no request is under way.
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
