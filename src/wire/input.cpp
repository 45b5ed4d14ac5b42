#include "wire/input.hpp"

#include <algorithm>
#include <iterator>

namespace duckduckgoose::wire {

namespace {

constexpr std::string_view mark_of_utf8 = "\xef\xbb\xbf";
constexpr std::string_view blanks = " \t\r\n";
constexpr std::string_view quotes = "\"'`";

char lower_case(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

unsigned byte_at(std::string_view text, std::size_t at) {
  return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U;
}

struct Character {
  char32_t code = 0;
  std::size_t bytes = 1;
};

/// Decodes the first character of `text` if it has two or three bytes, as every lookalike does.
/// Otherwise returns a single byte, with the code 0.
Character first_of(std::string_view text) {
  const auto rest = [&](std::size_t at) { return byte_at(text, at) & 0x3fU; };
  const unsigned first = byte_at(text, 0);
  const std::size_t length = utf8_sequence_length(text);
  if (length == 2) return {(first & 0x1fU) << 6U | rest(1), 2};
  if (length == 3) return {(first & 0x0fU) << 12U | rest(1) << 6U | rest(2), 3};
  return {};
}

struct Lookalike {
  char32_t first;
  char32_t last;
  std::string_view typed;  ///< The ASCII equivalent. Empty: the character is invisible.
};
constexpr Lookalike lookalikes[] = {  // NOLINT(*-avoid-c-arrays): the compiler counts them
    {0xa0, 0xa0, " "},      {0xab, 0xab, "\""},     {0xad, 0xad, ""},      {0xbb, 0xbb, "\""},
    {0x2000, 0x200a, " "},  {0x200b, 0x200f, ""},   {0x2010, 0x2013, "-"}, {0x2018, 0x201b, "'"},
    {0x201c, 0x201f, "\""}, {0x2028, 0x2029, "\n"}, {0x202a, 0x202e, ""},  {0x202f, 0x202f, " "},
    {0x205f, 0x205f, " "},  {0x2060, 0x2069, ""},   {0x2212, 0x2212, "-"}, {0x3000, 0x3000, " "},
    {0x3001, 0x3001, ","},  {0xfeff, 0xfeff, ""}};

/// The fullwidth forms of ! to ~, which East Asian keyboards produce.
constexpr char32_t first_wide = 0xff01;
constexpr char32_t last_wide = 0xff5e;

std::string as_typed(std::string_view text) {
  std::string typed;
  while (!text.empty()) {
    const Character character = first_of(text);
    const auto* const found = std::ranges::find_if(lookalikes, [&](const Lookalike& it) {
      return character.code >= it.first && character.code <= it.last;
    });
    if (character.code >= first_wide && character.code <= last_wide) {
      typed += static_cast<char>(character.code - first_wide + '!');
    } else {
      typed += found == std::end(lookalikes) ? text.substr(0, character.bytes) : found->typed;
    }
    text.remove_prefix(character.bytes);
  }
  return typed;
}

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

/// True if one pair of quotes encloses the whole text, even an empty one (""). False for 'a','b',
/// where the quotes belong to the items.
bool is_in_quotes(std::string_view text) {
  return text.size() >= 2 && quotes.contains(text.front()) &&
         text.find(text.front(), 1) == text.size() - 1;
}

/// True if one pair of brackets encloses the whole text. False for [::1]:4001,[::2], where the
/// first bracket is closed before the end.
bool is_in_brackets(std::string_view text) {
  if (!text.starts_with('[') || !text.ends_with(']')) return false;
  int depth = 0;
  const auto closes = [&depth](char c) {
    depth += c == '[' ? 1 : 0;
    depth -= c == ']' ? 1 : 0;
    return depth == 0;
  };
  return std::ranges::find_if(text, closes) == std::prev(text.end());
}

}  // namespace

Encoding encoding_of(std::string_view bytes) {
  // Without a byte order mark, one of the two bytes of an ASCII character is zero.
  const bool is_utf16 = bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff") ||
                        (bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0'));
  if (is_utf16) return Encoding::utf16;
  return bytes.starts_with(mark_of_utf8) ? Encoding::utf8_with_bom : Encoding::utf8;
}

std::string_view without_bom(std::string_view bytes) {
  return bytes.substr(bytes.starts_with(mark_of_utf8) ? mark_of_utf8.size() : 0);
}

std::string utf16_error(const std::string& path) {
  return path + " is encoded in UTF-16; convert it with `iconv -f UTF-16 -t UTF-8 -o FILE FILE`";
}

std::size_t utf8_sequence_length(std::string_view text) {
  const auto byte = [&](std::size_t i) { return byte_at(text, i); };
  const auto continues = [&](std::size_t i) { return (byte(i) & 0xc0U) == 0x80U; };
  const unsigned first = byte(0);
  if (first < 0x80U) return 1;
  if (first >= 0xc2U && first <= 0xdfU) return continues(1) ? 2 : 0;
  if (first >= 0xe0U && first <= 0xefU) {
    const bool overlong = first == 0xe0U && byte(1) < 0xa0U;
    const bool surrogate = first == 0xedU && byte(1) > 0x9fU;
    return continues(1) && continues(2) && !overlong && !surrogate ? 3 : 0;
  }
  if (first >= 0xf0U && first <= 0xf4U) {
    const bool overlong = first == 0xf0U && byte(1) < 0x90U;
    const bool too_high = first == 0xf4U && byte(1) > 0x8fU;
    const bool whole = continues(1) && continues(2) && continues(3);
    return whole && !overlong && !too_high ? 4 : 0;
  }
  return 0;
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = utf8_sequence_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string truncated(std::string_view text, std::size_t bytes_max) {
  std::size_t end = 0;
  while (end < text.size()) {
    const std::size_t next = end + std::max<std::size_t>(utf8_sequence_length(text.substr(end)), 1);
    if (next > bytes_max) break;
    end = next;
  }
  return std::string{text.substr(0, end)};
}

std::string normalize(std::string_view value) {
  const std::string typed = as_typed(value);
  std::string_view text = without_blanks(typed);
  while (is_in_quotes(text)) text = without_blanks(text.substr(1, text.size() - 2));
  return std::string{text};
}

std::vector<std::string> split_list(std::string_view list) {
  const std::string typed = normalize(list);
  std::string_view text = typed;
  if (is_in_brackets(text)) text = text.substr(1, text.size() - 2);
  std::vector<std::string> items;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(", \t\r\n"), text.size());
    if (std::string item = normalize(text.substr(0, end)); !item.empty()) {
      items.push_back(std::move(item));
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return items;
}

std::string describe_mistake(std::string_view value) {
  const bool has_comment = value.starts_with('#') || value.contains(" #") || value.contains("\t#");
  if (has_comment) return "contains a comment; move the comment to its own line";
  if (value.contains("$") || value.contains("{{") || value.contains('<') ||
      value.starts_with("REPLACE")) {
    return "contains an unexpanded placeholder; replace it with the actual value";
  }
  if (value.contains(';')) return "contains a semicolon; separate items with commas";
  if (value.find_first_of(quotes) != std::string_view::npos) {
    return "contains a quotation mark; remove the quotes";
  }
  if (value.contains('\r'))
    return "contains a Windows line ending; save the file with Unix line endings";
  return {};
}

std::string to_lower(std::string_view text) {
  std::string small{text};
  std::ranges::transform(small, small.begin(), lower_case);
  return small;
}

std::string to_upper(std::string_view text) {
  std::string capital{text};
  std::ranges::transform(capital, capital.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  return capital;
}

bool iequals(std::string_view one, std::string_view other) {
  return std::ranges::equal(one, other, {}, lower_case, lower_case);
}

}  // namespace duckduckgoose::wire
