#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "core/violation.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::sim {

/// Checks the answers of whole nodes. It knows the promises of the README and of docs/api.md, and
/// nothing of the code of the nodes.
class ClusterChecker {
 public:
  /// Checks the answers of all nodes at one instant.
  void look(const std::vector<wire::Status>& all, Instant now);

  /// Checks an answer that arrives now. Its request was sent at `asked`.
  void hear(const wire::Status& answer, Instant asked, Instant now);

  void violate(std::string promise, std::string what, Instant now);
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  /// The number of tenures so far.
  [[nodiscard]] std::size_t tenures() const { return tenures_.size(); }

 private:
  struct Tenure {
    ClusterId cluster;
    NodeId goose;
    Token token;
    Instant began;
  };
  /// A hold: no other node than `goose` may be the goose before `until`.
  struct Hold {
    ClusterId cluster;
    NodeId goose;
    Instant until;
  };
  void add(const Tenure& tenure);
  [[nodiscard]] bool was_goose(const wire::Status& node, NodeId goose, Instant from,
                               Instant to) const;

  std::vector<Tenure> tenures_;
  std::vector<Hold> holds_;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
