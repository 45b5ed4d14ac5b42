#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/demo/demo_cluster.hpp"

/// The screen of the demo as lines of text. These functions use only the nodes' answers, and
/// neither a terminal nor a clock.
namespace duckduckgoose::cli::demo {

/// Replaces each address of the relay in `text` by the demo's name for that node, "node N".
[[nodiscard]] std::string with_names(std::string text, std::span<const DemoNode> nodes);

/// The node that says that it is the goose, or null. The answers may be from different moments, so
/// of several such nodes the one with the highest term counts.
[[nodiscard]] const DemoNode* goose_among(std::span<const DemoNode> nodes);

/// One row for each node: its name, its state, and the nodes that it hears.
[[nodiscard]] std::vector<std::string> node_lines(std::span<const DemoNode> nodes, int chosen,
                                                  const Colorizer& paint);

/// The line that explains the keys.
inline constexpr std::string_view keys_text =
    "pick 1-9/[g]oose: [k]ill [s]uspend [t]erminate [c]ut [b]ring back [a]dd [q]uit";

/// The size of the screen, in characters.
struct Size {
  std::size_t columns = 80;
  std::size_t rows = 24;
};

/// The whole screen: the heading, the nodes, the last `events` and the keys. No line is wider than
/// the screen.
[[nodiscard]] std::vector<std::string> picture(std::span<const DemoNode> nodes, int chosen,
                                               std::span<const std::string> events, Size size,
                                               const Colorizer& paint);

/// Describes what has changed between two polls of the nodes, for the demo's list of events.
class ChangeNarrator {
 public:
  /// Returns one sentence for each change since the last call. `now` is the present time, measured
  /// from any fixed moment.
  [[nodiscard]] std::vector<std::string> narrate(std::span<const DemoNode> nodes, Duration now);

  /// How long the cluster had no goose before the present goose was elected. None: no poll has
  /// found the cluster without a goose after it had one.
  [[nodiscard]] std::optional<Duration> gap() const { return gap_; }
  [[nodiscard]] bool has_goose() const { return goose_ != 0; }

 private:
  [[nodiscard]] std::string arrival(const DemoNode& goose, std::span<const DemoNode> nodes) const;

  int goose_ = 0;  ///< The number of the goose. 0: there is none.
  Term term_;      ///< The term of the last goose that was reported.
  /// When a poll first found the goose gone. None: there is a goose, or there never was one.
  std::optional<Duration> lost_at_;
  std::optional<Duration> gap_;
  std::string votes_;  ///< The last sentence about the voters, so that it is not repeated.
  /// True once narrate() has reported why there is no goose at present.
  bool has_reported_gap_ = false;
};

}  // namespace duckduckgoose::cli::demo
