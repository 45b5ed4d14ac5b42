#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/cli_error.hpp"
#include "cli/demo/console.hpp"
#include "cli/demo/demo_cluster.hpp"
#include "cli/demo/view.hpp"

namespace duckduckgoose::cli::demo {

/// Runs the demo: it obeys the keys and shows what happens to the nodes.
class DemoUi {
 public:
  DemoUi(DemoCluster cluster, Console& console);

  /// Starts `count` nodes, and obeys keys until `q` or a signal.
  [[nodiscard]] Expected<int> live(int count);

  /// Starts `count` nodes, kills the goose, and prints which node is the next goose and how long
  /// that took.
  [[nodiscard]] Expected<int> once(int count);

 private:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] Expected<void> start(int count);
  void obey(char key);
  void bring_back(const DemoNode& node);
  void poll();
  void tell(const std::string& event);
  void tell_of_ended();
  void tell_table();
  [[nodiscard]] Duration now() const;
  [[nodiscard]] std::string last_words_of(int number) const;

  /// Looks at the nodes again and again until `is_so`. Errors: 75 after `limit`, with `what` has
  /// not happened; 128 + n after signal n.
  template <class Predicate>
  [[nodiscard]] Expected<void> poll_until(Predicate is_so, Duration delay, Duration limit,
                                          std::string_view what);

  DemoCluster cluster_;
  Console& console_;
  ChangeNarrator narrator_;
  Clock::time_point begin_ = Clock::now();
  std::vector<std::string> events_;
  int chosen_ = 1;
  bool is_over_ = false;
  std::optional<int> died_;  ///< A node that ended by itself.
};

}  // namespace duckduckgoose::cli::demo
