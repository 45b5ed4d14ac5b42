#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/configuration.hpp"

/// Formats and parses the values in the text of a record. The encoding is canonical: each value has
/// exactly one text, and parse() accepts no other text for that value.
namespace duckduckgoose::store {

[[nodiscard]] std::string text_of(std::uint64_t number);
[[nodiscard]] std::string text_of(int number);
[[nodiscard]] std::string text_of(bool yes);
[[nodiscard]] std::string text_of(Duration microseconds);
[[nodiscard]] std::string text_of(Term term);
[[nodiscard]] std::string text_of(NodeId id);
[[nodiscard]] std::string text_of(ClusterId id);
[[nodiscard]] std::string text_of(const std::optional<NodeId>& id);
[[nodiscard]] std::string text_of(RemovedBy by);
[[nodiscard]] std::string text_of(const Nonce& nonce);

/// The numbers with blanks between them, or "none" if there are no numbers.
[[nodiscard]] std::string text_of(const std::vector<std::uint64_t>& numbers);

/// The text in quotes. Control characters, quotes, backslashes and bytes that are no readable UTF-8
/// become \xNN. So the text stays one line, and does a terminal no harm.
[[nodiscard]] std::string text_of(const std::string& text);

/// Parses `text` into `value`. Returns true if `text` is exactly what text_of(value) returns. After
/// false, `value` must not be used.
[[nodiscard]] bool parse(std::string_view text, std::uint64_t& value);
[[nodiscard]] bool parse(std::string_view text, int& value);
[[nodiscard]] bool parse(std::string_view text, bool& value);
[[nodiscard]] bool parse(std::string_view text, Duration& value);
[[nodiscard]] bool parse(std::string_view text, Term& value);
[[nodiscard]] bool parse(std::string_view text, NodeId& value);
[[nodiscard]] bool parse(std::string_view text, ClusterId& value);
[[nodiscard]] bool parse(std::string_view text, std::optional<NodeId>& value);
[[nodiscard]] bool parse(std::string_view text, RemovedBy& value);
/// Parses a nonce in hex. As an exception to the rule above, the older form is accepted too: a
/// decimal number of 64 bits, which becomes the first 8 bytes of the nonce.
[[nodiscard]] bool parse(std::string_view text, Nonce& value);
[[nodiscard]] bool parse(std::string_view text, std::vector<std::uint64_t>& value);
[[nodiscard]] bool parse(std::string_view text, std::string& value);

/// The words of a line, which are separated by blanks. A blank in quotes separates nothing.
[[nodiscard]] std::vector<std::string_view> split(std::string_view line);

/// Quotes `text` for an error message, and shortens it if it is long.
[[nodiscard]] std::string abridged(std::string_view text);

}  // namespace duckduckgoose::store
