#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Lenient parsing of text from people, editors and templates. Callers must validate the results
/// strictly.
namespace duckduckgoose::wire {

/// The character encoding of a text file.
enum class Encoding : std::uint8_t {
  utf8,
  utf8_with_bom,  ///< UTF-8 with a leading byte order mark.
  utf16,          ///< Notepad's "Unicode", or the output of PowerShell's `>`.
};
[[nodiscard]] Encoding encoding_of(std::string_view bytes);

/// UTF-8 text without its byte order mark, if it has one.
[[nodiscard]] std::string_view without_bom(std::string_view bytes);

/// The error for a file in UTF-16, with the command that converts it.
[[nodiscard]] std::string utf16_error(const std::string& path);

/// The length of the UTF-8 sequence at the start of `text`. 0: it is invalid (RFC 3629, section 4).
[[nodiscard]] std::size_t utf8_sequence_length(std::string_view text);
[[nodiscard]] bool is_utf8(std::string_view text);
/// The longest start of `text` that has at most `bytes_max` bytes and splits no UTF-8 sequence.
[[nodiscard]] std::string truncated(std::string_view text, std::size_t bytes_max);

/// Cleans up a typed or pasted value. Removes surrounding whitespace and quotes, and invisible
/// characters. Replaces typographic quotes, dashes and spaces with their ASCII equivalents.
[[nodiscard]] std::string normalize(std::string_view value);

/// Splits a list on commas and whitespace. The list can be enclosed in brackets, as in `['a:4001',
/// 'b:4001']`.
[[nodiscard]] std::vector<std::string> split_list(std::string_view list);

/// Describes a common mistake in a rejected value: "contains a comment; ...". Empty: none found.
[[nodiscard]] std::string describe_mistake(std::string_view value);

/// Changes the case of ASCII letters only. Host names have no other letters (RFC 4343).
[[nodiscard]] std::string to_lower(std::string_view text);
[[nodiscard]] std::string to_upper(std::string_view text);

/// Compares two strings case-insensitively.
[[nodiscard]] bool iequals(std::string_view one, std::string_view other);

}  // namespace duckduckgoose::wire
