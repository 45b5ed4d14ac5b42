#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/configuration.hpp"

/// Formats and parses the values in a record. The encoding is canonical: each value has exactly one
/// representation, and parse() accepts no other.
namespace duckduckgoose::datadir {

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

/// The numbers separated by spaces, or "none" for an empty list.
[[nodiscard]] std::string text_of(const std::vector<std::uint64_t>& numbers);

/// Quotes the text. Control characters, quotes, backslashes and invalid UTF-8 are escaped as \xNN,
/// so the result is a single line and is safe to print to a terminal.
[[nodiscard]] std::string text_of(const std::string& text);

/// Parses `text` into `value`. Returns true if `text` is exactly what text_of(value) returns. On
/// failure, `value` must not be used.
[[nodiscard]] bool parse(std::string_view text, std::uint64_t& value);
[[nodiscard]] bool parse(std::string_view text, int& value);
[[nodiscard]] bool parse(std::string_view text, bool& value);
[[nodiscard]] bool parse(std::string_view text, Duration& value);
[[nodiscard]] bool parse(std::string_view text, Term& value);
[[nodiscard]] bool parse(std::string_view text, NodeId& value);
[[nodiscard]] bool parse(std::string_view text, ClusterId& value);
[[nodiscard]] bool parse(std::string_view text, std::optional<NodeId>& value);
[[nodiscard]] bool parse(std::string_view text, RemovedBy& value);
/// Parses a hex nonce. Unlike the other overloads, this one also accepts a non-canonical legacy
/// form: a 64-bit decimal number, which becomes the first 8 bytes of the nonce.
[[nodiscard]] bool parse(std::string_view text, Nonce& value);
[[nodiscard]] bool parse(std::string_view text, std::vector<std::uint64_t>& value);
[[nodiscard]] bool parse(std::string_view text, std::string& value);

/// Splits a line at spaces, except inside quotes.
[[nodiscard]] std::vector<std::string_view> split(std::string_view line);

/// Quotes `text` for an error message, and shortens it if it is long.
[[nodiscard]] std::string abridged(std::string_view text);

}  // namespace duckduckgoose::datadir
