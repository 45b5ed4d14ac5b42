#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/environment.hpp"

namespace duckduckgoose::cli {

/// How a word looks. In a pipe all words are plain.
enum class Style : std::uint8_t { plain, bold, dim, green, yellow, red, inverse };

/// Adds colours to words, or leaves them plain. The words may come from a node that lies, so a `?`
/// takes the place of each control character: such a node cannot write a line of its own.
class Colorizer {
 public:
  explicit Colorizer(bool in_colour) : in_colour_{in_colour} {}

  /// In colour if `file_descriptor` is a terminal with colours and NO_COLOR is not set
  /// (no-color.org).
  [[nodiscard]] static Colorizer for_output(int file_descriptor, const Environment& environment);

  [[nodiscard]] std::string operator()(Style look, std::string_view text) const;
  [[nodiscard]] bool in_colour() const { return in_colour_; }

 private:
  bool in_colour_;
};

[[nodiscard]] bool is_terminal(int file_descriptor);

/// True if this process belongs to the session of a terminal. The end of such a session is a
/// SIGHUP. Services, programs of cron and those of setsid(1) have none.
[[nodiscard]] bool has_terminal();

/// For text that is not to be folded.
inline constexpr std::size_t no_columns = std::numeric_limits<std::size_t>::max();

/// How many columns the terminal has. A file has 80.
[[nodiscard]] std::size_t columns_of(int file_descriptor);

/// How many columns the text needs. Colours need none, and no character is taken for a wide one.
[[nodiscard]] std::size_t width_of(std::string_view text);

/// Breaks a line between its words, so that no part is wider than `columns`. All parts but the
/// first begin with `indent` blanks. A word that is wider than that stays whole.
[[nodiscard]] std::vector<std::string> folded(std::string_view line, std::size_t columns,
                                              std::size_t indent);

/// Aligns cells in columns, with two blanks between them. The last cell of a row is not padded, and
/// may be wider than its column.
class Table {
 public:
  struct Cell {
    std::string text;
    Style look = Style::plain;
  };
  using Row = std::vector<Cell>;

  /// The titles stand above the columns, dim. Empty: there are none.
  explicit Table(const std::vector<std::string>& titles = {});

  void add(Row row) { rows_.push_back(std::move(row)); }

  /// The rows without line ends. The last cell of a row that needs more than `columns` goes on in
  /// further lines.
  [[nodiscard]] std::vector<std::string> lines(const Colorizer& paint,
                                               std::size_t columns = no_columns) const;

 private:
  std::vector<Row> rows_;
};

/// A word of a user in a command that is printed to be copied. The shell gives it to the program as
/// it is, and runs nothing in it.
[[nodiscard]] std::string shell_word(std::string_view text);

/// Writes a line to standard output at once.
void print_line(std::string_view line);

/// Writes lines. A terminal would break long ones in the middle of a word, so they are folded for
/// it. Programs get them whole.
void print_lines(const std::vector<std::string>& lines);

/// Writes the body of an answer as one line. It may end with a line end already, and a second one
/// would print an empty line.
void print_body(std::string_view body);

/// Writes "duckduckgoose: SENTENCE" to standard error.
void print_error(std::string_view message);

}  // namespace duckduckgoose::cli
