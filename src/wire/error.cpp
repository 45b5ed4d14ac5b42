#include "wire/error.hpp"

#include <algorithm>

namespace duckduckgoose::wire {

std::string quoted(std::string_view value) {
  constexpr std::size_t shown_max = 80;
  constexpr std::string_view after_scheme = "://";
  std::size_t shown = shown_max;
  const std::size_t url = value.find(after_scheme);
  if (value.find_first_of("@?;", url) != std::string_view::npos)
    shown = std::min(shown, url + after_scheme.size());
  constexpr std::string_view password_key = "password=";  // as in a libpq connection string
  if (const std::size_t key = value.find(password_key); key != std::string_view::npos)
    shown = std::min(shown, key + password_key.size());
  std::string out{"\""};
  for (const char c : value.substr(0, shown)) {
    const auto byte = static_cast<unsigned char>(c);
    out += byte < 0x20 || byte == 0x7f ? '?' : c;
  }
  out += value.size() > shown ? "...\"" : "\"";
  return out;
}

}  // namespace duckduckgoose::wire
