#include "explore/supervisor/search.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::sim {

void SupervisorSearch::run(std::size_t states_max) {
  for (; !waiting_.empty() && states_ < states_max * world_.states_factor; waiting_.pop_front()) {
    const std::vector<Branch>& branches = waiting_.front();
    SupervisorRun played{world_, branches};
    played.play();
    states_ += played.points() - (branches.empty() ? 0 : branches.back().point + 1U);
    depth_ = std::max(depth_, played.points());
    violation_ = played.violation();
    if (violation_) break;
    for (const Branch& next : played.further()) waiting_.emplace_back(branches).push_back(next);
  }
  if (violation_) SupervisorRun{world_, waiting_.front(), &story_}.play();
}

}  // namespace duckduckgoose::sim
