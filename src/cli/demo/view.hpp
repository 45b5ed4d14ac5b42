#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/base/terminal.hpp"
#include "cli/demo/demo_cluster.hpp"

/// Renders the demo's screen as lines of text. These functions depend only on the nodes' responses,
/// not on a terminal or a clock.
namespace duckduckgoose::cli::demo {

/// Replaces each relay address in `text` with the node's name in the demo, "node N".
[[nodiscard]] std::string with_node_names(std::string text, std::span<const DemoNode> nodes);

/// The node that claims to be the goose, or null. Responses arrive at different times, so if
/// several nodes claim it, the one with the highest term wins.
[[nodiscard]] const DemoNode* find_goose(std::span<const DemoNode> nodes);

/// One row per node: its name, its state, and the nodes that it can reach.
[[nodiscard]] std::vector<std::string> node_lines(std::span<const DemoNode> nodes, int chosen,
                                                  const Colorizer& paint);

inline constexpr std::string_view key_help_text =
    "pick 1-9/[g]oose: [k]ill [s]uspend [t]erminate [c]ut [b]ring back [a]dd [q]uit";

/// The size of the screen, in characters.
struct ScreenSize {
  std::size_t columns = 80;
  std::size_t rows = 24;
};

/// The whole screen: the heading, the nodes, the last `events` and the keys. No line is wider than
/// the screen.
[[nodiscard]] std::vector<std::string> render_screen(std::span<const DemoNode> nodes, int chosen,
                                                     std::span<const std::string> events,
                                                     ScreenSize size, const Colorizer& paint);

/// Describes what has changed between two polls of the nodes, for the demo's list of events.
class ChangeNarrator {
 public:
  /// Returns one sentence per change since the last call. `now` can use any fixed epoch.
  [[nodiscard]] std::vector<std::string> narrate(std::span<const DemoNode> nodes, Duration now);

  /// How long the cluster had no goose before the current one was elected. None: no poll saw a gap
  /// after the previous goose.
  [[nodiscard]] std::optional<Duration> leaderless_time() const { return leaderless_time_; }
  [[nodiscard]] bool has_goose() const { return goose_ != 0; }

 private:
  [[nodiscard]] std::string describe_election(const DemoNode& goose,
                                              std::span<const DemoNode> nodes) const;

  int goose_ = 0;  ///< The number of the goose. 0: there is none.
  Term term_;      ///< The term of the last goose that was reported.
  /// When a poll first found the goose gone. None: there is a goose, or there never was one.
  std::optional<Duration> lost_at_;
  std::optional<Duration> leaderless_time_;
  std::string last_voters_message_;  ///< The last message about the voters, to avoid repeating it.
  /// True once narrate() has explained the current lack of a goose.
  bool has_reported_no_goose_ = false;
};

}  // namespace duckduckgoose::cli::demo
