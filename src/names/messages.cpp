#include "names/messages.hpp"

#include <algorithm>

namespace duckduckgoose::names {

namespace {

/// Unlike std::isalnum(), this does not depend on the locale.
bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

}  // namespace

bool is_valid_name(std::string_view text) {
  return !text.empty() && text.size() <= name_bytes_max && is_letter_or_digit(text.front()) &&
         std::ranges::all_of(text, [](char c) {
           return is_letter_or_digit(c) || c == '.' || c == '_' || c == '-';
         });
}

}  // namespace duckduckgoose::names
