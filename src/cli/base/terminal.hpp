#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "cli/base/vocabulary.hpp"

namespace duckduckgoose::cli {

/// The colour or weight of a piece of text on a terminal. Output to a pipe is always plain.
enum class Style : std::uint8_t { plain, bold, dim, green, yellow, red, inverse };

/// Applies a Style to text, or leaves it plain. It also replaces control characters with `?`,
/// because the text might come from a malicious node, which could otherwise forge a line of output.
class Colorizer {
 public:
  explicit Colorizer(bool uses_colour) : uses_colour_{uses_colour} {}

  /// Enables colour if config::wants_colour() says so.
  [[nodiscard]] static Colorizer for_output(int file_descriptor, const Environment& environment);

  [[nodiscard]] std::string operator()(Style style, std::string_view text) const;
  [[nodiscard]] bool uses_colour() const { return uses_colour_; }

 private:
  bool uses_colour_;
};

/// True if this process has a controlling terminal, and so gets SIGHUP when the session ends.
/// Services, cron jobs and programs started by setsid(1) have none.
[[nodiscard]] bool has_terminal();

/// Pass this as `columns` to turn off line wrapping.
inline constexpr std::size_t no_wrap = std::numeric_limits<std::size_t>::max();

/// The terminal's width in columns, at least 40. Returns 80 for a file or a pipe.
[[nodiscard]] std::size_t terminal_width(int file_descriptor);

/// The display width of `text`. Each character takes one column, and colour codes take none.
[[nodiscard]] std::size_t display_width(std::string_view text);

/// Wraps a line at word boundaries to fit in `columns`. Continuation lines are indented by `indent`
/// spaces. A word that is too long for a line is not split.
[[nodiscard]] std::vector<std::string> wrap_line(std::string_view line, std::size_t columns,
                                                 std::size_t indent);

/// Aligns cells in columns, two spaces apart. The last cell of a row is not padded and can be wider
/// than its column.
class Table {
 public:
  struct Cell {
    std::string text;
    Style style = Style::plain;
  };
  using Row = std::vector<Cell>;

  /// `titles` become the header row, in Style::dim. Without titles there is no header row.
  explicit Table(const std::vector<std::string>& titles = {});

  void add(Row row) { rows_.push_back(std::move(row)); }

  /// Renders the rows, without newlines. If a row is wider than `columns`, its last cell wraps.
  [[nodiscard]] std::vector<std::string> lines(const Colorizer& paint,
                                               std::size_t columns = no_wrap) const;

 private:
  std::vector<Row> rows_;
};

/// Writes a line to standard output and flushes it.
void print_line(std::string_view line);

/// Writes lines to standard output. Long lines are word-wrapped on a terminal, but not in a pipe or
/// a file.
void print_lines(const std::vector<std::string>& lines);

/// Writes an HTTP response body as one line, with exactly one trailing newline.
void print_body(std::string_view body);

/// Prompts for the cluster's name before an irreversible action. --confirm supplies the name
/// instead, or a script can write it to standard input within 5 s. There is no prompt with --quiet
/// or --json. A wrong name fails with exit code 2 and a message that starts with `error_prefix`,
/// such as "recovery cancelled".
[[nodiscard]] Expected<void> confirm_cluster_name(const Values& values, const std::string& cluster,
                                                  std::string_view error_prefix);

}  // namespace duckduckgoose::cli
