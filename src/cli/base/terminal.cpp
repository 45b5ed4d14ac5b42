#include "cli/base/terminal.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <iostream>
#include <utility>

#include "os/descriptor.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::cli {
namespace {

/// Indexed by Style.
constexpr std::array<std::string_view, 7> colours{"",         "\x1b[1m",  "\x1b[2m", "\x1b[1;32m",
                                                  "\x1b[33m", "\x1b[31m", "\x1b[7m"};

/// True for every byte of a UTF-8 character except the first.
bool is_continuation(char c) { return (static_cast<unsigned char>(c) & 0xc0U) == 0x80; }

/// Waits for input. A user at a terminal can take as long as they like. Otherwise this gives up
/// after 5 s, because a script might hold the input open and never write to it.
bool has_something_to_read() {
  constexpr int script_time_ms = 5000;
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return config::is_terminal(STDIN_FILENO) || poll(&input, 1, script_time_ms) > 0;
}

}  // namespace

Colorizer Colorizer::for_output(int file_descriptor, const Environment& environment) {
  return Colorizer{config::wants_colour(file_descriptor, environment)};
}

std::string Colorizer::operator()(Style style, std::string_view text) const {
  std::string words = config::mask_control_chars(text, false);
  if (!uses_colour_ || style == Style::plain) return words;
  return std::string{colours.at(std::to_underlying(style))} + words + "\x1b[0m";
}

bool has_terminal() {
  return Descriptor{open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC)}.is_open();
}

std::size_t terminal_width(int file_descriptor) {
  constexpr std::size_t usual = 80;
  constexpr std::size_t least = 40;
  winsize window{};
  if (ioctl(file_descriptor, TIOCGWINSZ, &window) != 0 || window.ws_col == 0) return usual;
  return std::max<std::size_t>(window.ws_col, least);
}

std::size_t display_width(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) {
    const std::size_t colour = config::colour_code_length(text);
    if (colour == 0 && !is_continuation(text.front())) ++width;
    text.remove_prefix(std::max(colour, std::size_t{1}));
  }
  return width;
}

std::vector<std::string> wrap_line(std::string_view line, std::size_t columns, std::size_t indent) {
  std::vector<std::string> parts;
  std::string rest{line};
  while (display_width(rest) > columns) {
    const std::size_t begin = rest.find_first_not_of(' ');
    std::size_t cut = std::string::npos;
    for (std::size_t at = rest.find(' ', begin); at != std::string::npos;
         at = rest.find(' ', at + 1)) {
      const bool fits = display_width(std::string_view{rest}.substr(0, at)) <= columns;
      if (fits || cut == std::string::npos) cut = at;
      if (!fits) break;
    }
    const std::size_t next = rest.find_first_not_of(' ', cut);
    if (cut == std::string::npos || next == std::string::npos) break;
    parts.push_back(rest.substr(0, rest.find_last_not_of(' ', cut) + 1));
    rest = std::string(indent, ' ') + rest.substr(next);
  }
  parts.push_back(std::move(rest));
  return parts;
}

Table::Table(const std::vector<std::string>& titles) {
  Row row;
  row.reserve(titles.size());
  for (const std::string& it : titles) row.push_back({.text = it, .style = Style::dim});
  if (!row.empty()) add(std::move(row));
}

std::vector<std::string> Table::lines(const Colorizer& paint, std::size_t columns) const {
  constexpr std::size_t gap = 2;
  constexpr std::size_t last_column_min = 30;  // anything narrower is hard to read
  constexpr std::size_t indent = 4;
  std::vector<std::size_t> widths;
  for (const Row& row : rows_) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      widths[i] = std::max(widths[i], display_width(row[i].text));
    }
  }
  std::vector<std::string> lines;
  for (const Row& row : rows_) {
    std::string line;
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      line += paint(row[i].style, row[i].text);
      line.append(widths[i] - display_width(row[i].text) + gap, ' ');
    }
    const std::size_t begin = display_width(line);
    const std::string last = row.empty() ? "" : paint(row.back().style, row.back().text);
    const bool is_beside = display_width(last) <= columns - std::min(begin, columns) ||
                           begin + last_column_min <= columns;
    if (!is_beside) {
      lines.push_back(line.substr(0, line.find_last_not_of(' ') + 1));
      line = std::string(indent, ' ');
    }
    std::ranges::move(wrap_line(line + last, columns, is_beside ? begin : indent),
                      std::back_inserter(lines));
  }
  return lines;
}

void print_line(std::string_view line) {
  const std::string text = config::mask_control_chars(line, true);
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fputc('\n', stdout);
  std::fflush(stdout);
}

void print_lines(const std::vector<std::string>& lines) {
  const std::size_t columns =
      config::is_terminal(STDOUT_FILENO) ? terminal_width(STDOUT_FILENO) : no_wrap;
  for (const std::string& line : lines) {
    for (const std::string& part : wrap_line(line, columns, 4)) print_line(part);
  }
}

void print_body(std::string_view body) {
  while (body.ends_with('\n')) body.remove_suffix(1);
  print_line(body);
}

Expected<void> confirm_cluster_name(const Values& values, const std::string& cluster,
                                    std::string_view error_prefix) {
  std::string typed;
  const bool may_ask = !values.has_flag(Opt::quiet) && !values.has_flag(Opt::json);
  if (const auto given = values.find(Opt::confirm)) {
    typed = given->text;
  } else if (may_ask) {
    std::cout << "Type the cluster's name to continue: " << std::flush;
    if (has_something_to_read()) std::getline(std::cin, typed);
    if (!config::is_terminal(STDIN_FILENO)) std::cout << "\n" << std::flush;
  }
  if (typed == cluster) return {};
  const std::string why = typed.empty()
                              ? "confirmation is required"
                              : wire::quoted(typed) + " does not match the cluster's name";
  return refuse(exit_code::usage, "{0}: {2}; enter \"{1}\" at the prompt, or add --confirm {1}",
                error_prefix, cluster, why);
}

}  // namespace duckduckgoose::cli
