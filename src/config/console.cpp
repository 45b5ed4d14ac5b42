#include "config/console.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

namespace duckduckgoose::config {
namespace {

/// The length in bytes of the control character at the start of `text`, or 0 if there is none.
std::size_t control_bytes(std::string_view text) {
  const auto c = static_cast<unsigned char>(text.front());
  if (c < 0x20 || c == 0x7f) return 1;
  // UTF-8 encodes the C1 control characters as C2 80 to C2 9F.
  const bool is_c1 =
      c == 0xc2 && text.size() > 1 && (static_cast<unsigned char>(text[1]) & 0xe0U) == 0x80;
  return is_c1 ? 2 : 0;
}

}  // namespace

bool is_terminal(int file_descriptor) { return isatty(file_descriptor) == 1; }

bool wants_colour(int file_descriptor, const Environment& environment) {
  return is_terminal(file_descriptor) && !environment.find("NO_COLOR") &&
         environment.find("TERM") != "dumb";
}

std::size_t colour_code_length(std::string_view text) {
  constexpr std::string_view begin = "\x1b[";
  if (!text.starts_with(begin)) return 0;
  const std::size_t end = text.find_first_not_of("0123456789;", begin.size());
  return end != std::string_view::npos && text[end] == 'm' ? end + 1 : 0;
}

std::string mask_control_chars(std::string_view text, bool keeps_styles) {
  std::string kept;
  while (!text.empty()) {
    const std::size_t colour = keeps_styles ? colour_code_length(text) : 0;
    const bool is_kept_line_end = keeps_styles && text.front() == '\n';
    const std::size_t control = colour > 0 || is_kept_line_end ? 0 : control_bytes(text);
    const std::size_t taken = std::max({colour, control, std::size_t{1}});
    kept += control > 0 ? "?" : text.substr(0, taken);
    text.remove_prefix(taken);
  }
  return kept;
}

void print_error(std::string_view message) {
  const std::string line = "duckduckgoose: " + mask_control_chars(message, true) + "\n";
  std::fwrite(line.data(), 1, line.size(), stderr);
}

}  // namespace duckduckgoose::config
