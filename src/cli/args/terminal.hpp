#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/cli_error.hpp"
#include "cli/args/environment.hpp"
#include "cli/args/values.hpp"

namespace duckduckgoose::cli {

/// The colour or weight of a piece of text on a terminal. Output to a pipe is always plain.
enum class Style : std::uint8_t { plain, bold, dim, green, yellow, red, inverse };

/// Gives text a Style, or leaves it plain. It also replaces each control character by `?`, because
/// the text may come from a malicious node, which could otherwise forge a line of the output.
class Colorizer {
 public:
  explicit Colorizer(bool in_colour) : in_colour_{in_colour} {}

  /// Makes a Colorizer that uses colours if `file_descriptor` is a terminal with colours and
  /// NO_COLOR is not set (no-color.org).
  [[nodiscard]] static Colorizer for_output(int file_descriptor, const Environment& environment);

  [[nodiscard]] std::string operator()(Style style, std::string_view text) const;
  [[nodiscard]] bool in_colour() const { return in_colour_; }

 private:
  bool in_colour_;
};

[[nodiscard]] bool is_terminal(int file_descriptor);

/// True if this process has a controlling terminal, and so gets SIGHUP when the session ends.
/// Services, cron jobs and programs started by setsid(1) have none.
[[nodiscard]] bool has_terminal();

/// The value for a `columns` parameter that turns line wrapping off.
inline constexpr std::size_t no_columns = std::numeric_limits<std::size_t>::max();

/// The width of the terminal in columns, at least 40. A file or a pipe counts as 80.
[[nodiscard]] std::size_t columns_of(int file_descriptor);

/// How many columns the text needs. Colour codes need none, and each character counts as one.
[[nodiscard]] std::size_t width_of(std::string_view text);

/// Wraps a line between its words, so that no part is wider than `columns`. All parts but the first
/// begin with `indent` blanks. A word that does not fit on a line is not split.
[[nodiscard]] std::vector<std::string> folded(std::string_view line, std::size_t columns,
                                              std::size_t indent);

/// Aligns cells in columns, with two blanks between them. The last cell of a row is not padded, and
/// may be wider than its column.
class Table {
 public:
  struct Cell {
    std::string text;
    Style style = Style::plain;
  };
  using Row = std::vector<Cell>;

  /// Makes a table whose header row has the column `titles`, in Style::dim. With no titles the
  /// table has no header row.
  explicit Table(const std::vector<std::string>& titles = {});

  void add(Row row) { rows_.push_back(std::move(row)); }

  /// The rows without line ends. If a row needs more than `columns`, its last cell continues on
  /// further lines.
  [[nodiscard]] std::vector<std::string> lines(const Colorizer& paint,
                                               std::size_t columns = no_columns) const;

 private:
  std::vector<Row> rows_;
};

/// Lists at most `shown_max` of the names: "a:4001, b:4001, c:4001 and 2 more".
[[nodiscard]] std::string few_of(const std::vector<std::string>& names, std::size_t shown_max = 3);

/// A number with a noun that takes an s in the plural: "1 voter", "3 voters".
[[nodiscard]] std::string count_text(std::uint64_t count, std::string_view noun);

/// True if `text` is not empty, and has only ASCII letters, digits and characters of `signs`.
[[nodiscard]] bool is_made_of(std::string_view text, std::string_view signs);

/// Quotes `text` as one word for a shell, if that is needed. The shell then passes the text on
/// unchanged, and runs nothing in it.
[[nodiscard]] std::string shell_word(std::string_view text);

/// Writes a line to standard output at once.
void print_line(std::string_view line);

/// Writes lines to standard output. On a terminal long lines are wrapped between words. A pipe or a
/// file gets them whole.
void print_lines(const std::vector<std::string>& lines);

/// Writes the body of an HTTP response as one line, with exactly one line end.
void print_body(std::string_view body);

/// Writes "duckduckgoose: MESSAGE" to standard error.
void print_error(std::string_view message);

/// Asks the user to type the cluster's name before an action that cannot be undone. --confirm gives
/// the name without the question. A script may also write the name to standard input within 5 s.
/// With --quiet or --json there is no question. A wrong name is an error with exit code 2, whose
/// message begins with `not_done`, such as "recovery cancelled".
[[nodiscard]] Expected<void> confirm(const Values& values, const std::string& cluster,
                                     std::string_view not_done);

}  // namespace duckduckgoose::cli
