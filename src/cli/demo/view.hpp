#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/demo/demo_cluster.hpp"

namespace duckduckgoose::cli::demo {

/// The picture of the demo. It is computed from the nodes' answers alone, without a terminal or a
/// clock.

/// `text` with "node N", the demo's name, in place of each address of the relay.
[[nodiscard]] std::string with_names(std::string text, std::span<const DemoNode> nodes);

/// The node that says that it is the goose. The answers may be from different moments, so of
/// several the one with the highest term counts.
[[nodiscard]] const DemoNode* goose_among(std::span<const DemoNode> nodes);

/// One row for each node: its name, its state, and the nodes that it hears.
[[nodiscard]] std::vector<std::string> node_lines(std::span<const DemoNode> nodes, int chosen,
                                                  const Colorizer& paint);

inline constexpr std::string_view keys_text =
    "choose 1-9 g(oose); k(ill -9) s(top) c(ut off) b(ring back) t(erm) a(dd) q(uit)";

/// The size of the screen.
struct Size {
  std::size_t columns = 80;
  std::size_t rows = 24;
};

/// The whole screen: the heading, the nodes, the last `events` and the keys. No line is wider than
/// the screen.
[[nodiscard]] std::vector<std::string> picture(std::span<const DemoNode> nodes, int chosen,
                                               std::span<const std::string> events, Size size,
                                               const Colorizer& paint);

/// Finds what has changed between two looks at the nodes.
class ChangeNarrator {
 public:
  /// One sentence for each change. `now` may count from any beginning.
  [[nodiscard]] std::vector<std::string> narrate(std::span<const DemoNode> nodes, Duration now);

  /// How long there was no goose before the present one.
  [[nodiscard]] std::optional<Duration> gap() const { return gap_; }
  [[nodiscard]] bool has_goose() const { return goose_ != 0; }

 private:
  [[nodiscard]] std::string arrival(const DemoNode& goose, std::span<const DemoNode> nodes) const;

  int goose_ = 0;  ///< The number of the goose. 0: there is none.
  Term term_;
  std::optional<Duration> lost_at_;
  std::optional<Duration> gap_;
  std::string votes_;
  bool said_why_none_ = false;
};

}  // namespace duckduckgoose::cli::demo
