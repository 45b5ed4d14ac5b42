#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Lenient reading of text as people, editors and templates write it. The caller validates the
/// results of these functions strictly afterwards.
namespace duckduckgoose::wire {

/// How the bytes of a text file stand for characters.
enum class Encoding : std::uint8_t {
  utf8,
  utf8_with_mark,  ///< A byte-order mark stands before the first line.
  utf16,           ///< UTF-16: "Unicode" of Notepad, or a file that `>` of PowerShell has written.
};
[[nodiscard]] Encoding encoding_of(std::string_view bytes);

/// The text of a file in any of these encodings, without a byte-order mark.
[[nodiscard]] std::string in_utf8(std::string_view bytes);

/// The length of the UTF-8 sequence at the start of `text`. 0: it is not valid (RFC 3629, section
/// 4).
[[nodiscard]] std::size_t utf8_sequence_at(std::string_view text);
[[nodiscard]] bool is_utf8(std::string_view text);

/// Cleans a value that a person has typed or pasted. Removes surrounding blanks and line ends, a
/// pair of quotes, and invisible characters. Replaces typographic quotes, dashes and blanks by
/// their ASCII forms.
[[nodiscard]] std::string normalize(std::string_view value);

/// The items of a list. They have commas, blanks or line ends between them, and may stand in
/// brackets, as in `['a:4001', 'b:4001']`.
[[nodiscard]] std::vector<std::string> items_in(std::string_view list);

/// Names a common mistake in a value that a rule has refused: "contains a comment; ...".
/// Empty: the value shows no such mistake.
[[nodiscard]] std::string common_mistake(std::string_view value);

/// Changes the case of ASCII letters only. Host names have no other letters (RFC 4343).
[[nodiscard]] std::string to_lower(std::string_view text);
[[nodiscard]] std::string to_upper(std::string_view text);

/// True if the two texts are equal but for upper and lower case.
[[nodiscard]] bool is_same_name(std::string_view one, std::string_view other);

}  // namespace duckduckgoose::wire
