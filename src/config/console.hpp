#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "config/environment.hpp"

namespace duckduckgoose::config {

[[nodiscard]] bool is_terminal(int file_descriptor);

/// True if `file_descriptor` is a colour terminal and NO_COLOR is unset (no-color.org).
[[nodiscard]] bool wants_colour(int file_descriptor, const Environment& environment);

/// The length in bytes of the colour code at the start of `text`, or 0 if there is none.
[[nodiscard]] std::size_t colour_code_length(std::string_view text);

/// Replaces each control character with `?`. `keeps_styles` preserves newlines and colour codes.
[[nodiscard]] std::string mask_control_chars(std::string_view text, bool keeps_styles);

/// Writes "duckduckgoose: MESSAGE" to standard error.
void print_error(std::string_view message);

}  // namespace duckduckgoose::config
