#include "wire/json_writer.hpp"

#include <boost/json/serialize.hpp>

#include <fmt/format.h>
#include <algorithm>
#include "wire/input.hpp"

namespace duckduckgoose::wire::json {

namespace {

std::string mended(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::size_t length = utf8_sequence_length(text);
    out += length == 0 ? "\xef\xbf\xbd" : text.substr(0, length);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}

bool is_plain(std::string_view text) {
  return std::ranges::none_of(text,
                              [](char c) { return c < 0x20 || c > 0x7e || c == '"' || c == '\\'; });
}

}  // namespace

void write_integer(std::string& out, std::uint64_t number) {
  const fmt::format_int digits{number};
  out.append(digits.data(), digits.size());
}

void write_string(std::string& out, std::string_view text) {
  if (is_plain(text)) {  // the usual case, kept fast for /status
    out += '"';
    out += text;
    out += '"';
  } else {
    out += boost::json::serialize(boost::json::string_view{mended(text)});
  }
}

void write_key(std::string& out, const Key& key) {
  out += out.back() == '{' ? "\"" : ",\"";
  out += key.name;
  out += key.unit;
  out += "\":";
}

std::string_view enum_text(std::span<const EnumEntry> entries, int value) {
  const auto found = std::ranges::find(entries, value, &EnumEntry::value);
  ensure(found != entries.end());
  return found->text;
}

}  // namespace duckduckgoose::wire::json
