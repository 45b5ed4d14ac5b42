#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "raft/configuration.hpp"

namespace duckduckgoose::sim {

/// The history of the configurations as the disks tell it, and the invariants on it (I6).
class Configurations {
 public:
  /// `id` has saved `config`. Returns what is wrong with that, if anything.
  [[nodiscard]] std::optional<std::string> saved(NodeId id, const Configuration& config);

  /// The leader of `term` replaces `before` by `after`. Returns what is wrong with that, if
  /// anything.
  [[nodiscard]] std::optional<std::string> changes(Term term, const Configuration& before,
                                                   const Configuration& after);

  /// The disk of `id` is lost: it will never vote again.
  void lost(NodeId id);

  /// The newest configuration on any disk that is not lost, without the disk of `without`.
  [[nodiscard]] const Configuration* newest(std::optional<NodeId> without = {}) const;

  /// How many changes there were, without those of the stamp alone.
  [[nodiscard]] std::size_t changes() const { return changes_; }

  [[nodiscard]] bool is_lost(NodeId id) const;

 private:
  struct Holder {
    NodeId id;
    ConfigVersion stamp;
    bool lost = false;
  };

  [[nodiscard]] const Holder* find(NodeId id) const;
  [[nodiscard]] const Configuration* known(ConfigVersion stamp) const;
  [[nodiscard]] bool can_elect(const Configuration& config) const;
  [[nodiscard]] std::optional<std::string> disjoint(const Configuration& newer) const;

  std::vector<Configuration> all_;  ///< All configurations that were saved, ascending by stamp.
  std::vector<Holder> holders_;
  /// The configuration that the last change of a leader has replaced, for each term.
  std::vector<std::pair<Term, Configuration>> formers_;
  std::size_t changes_ = 0;
};

/// True if a majority of one configuration and a majority of the other may have no voter in common.
[[nodiscard]] bool majorities_may_miss(const Configuration& a, const Configuration& b);

}  // namespace duckduckgoose::sim
