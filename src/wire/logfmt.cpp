#include "wire/logfmt.hpp"

#include <algorithm>

#include "wire/json_writer.hpp"

namespace duckduckgoose::wire {

namespace {

bool is_plain(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte > 0x20 && byte < 0x7f && c != '"' && c != '=' && c != '\\';
}

}  // namespace

void append_field(std::string& line, std::string_view key, std::string_view value) {
  if (!line.empty()) line += ' ';
  line += key;
  line += '=';
  if (!value.empty() && std::ranges::all_of(value, is_plain)) {
    line += value;
    return;
  }
  line += '"';
  for (const char c : value) {
    if (c == '\n') {
      line += "\\n";
    } else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
      line += '?';
    } else {
      if (c == '"' || c == '\\') line += '\\';
      line += c;
    }
  }
  line += '"';
}

void append_json_field(std::string& line, std::string_view key, std::string_view value) {
  if (!line.empty()) line += ',';
  json::write_string(line, key);
  line += ':';
  json::write_string(line, value);
}

}  // namespace duckduckgoose::wire
