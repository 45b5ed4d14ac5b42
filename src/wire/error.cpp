#include "wire/error.hpp"

#include "base/password.hpp"

namespace duckduckgoose::wire {

std::string quoted(std::string_view value) {
  constexpr std::size_t shown_max = 80;
  const std::string shown = without_password(value);
  std::string out{"\""};
  for (const char c : shown.substr(0, shown_max)) {
    const auto byte = static_cast<unsigned char>(c);
    out += byte < 0x20 || byte == 0x7f ? '?' : c;
  }
  out += shown.size() > shown_max ? "...\"" : "\"";
  return out;
}

}  // namespace duckduckgoose::wire
