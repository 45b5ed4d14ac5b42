#include "wire/json_reader.hpp"

#include <charconv>

#include <fmt/format.h>
#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/parser.hpp>
#include <set>
#include "wire/ids.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::wire::json {

namespace {

/// Calls `visit` for each character of valid JSON outside a string, and also passes the most recent
/// string, with its quotes. When the character is ':', that string is the member's key.
void visit_structure(std::string_view json, auto visit) {
  std::string_view last;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] != '"') {
      visit(json[at], last);
      continue;
    }
    const std::size_t begin = at++;
    while (json[at] != '"') at += json[at] == '\\' ? 2U : 1U;
    last = json.substr(begin, at + 1 - begin);
  }
}

std::size_t keys_in_text(std::string_view json) {
  std::size_t keys = 0;
  visit_structure(json, [&](char mark, std::string_view) { keys += mark == ':' ? 1U : 0U; });
  return keys;
}

std::size_t keys_in(const boost::json::value& tree) {
  std::size_t keys = 0;
  if (const auto* const object = tree.if_object()) {
    keys = object->size();
    for (const auto& member : *object) keys += keys_in(member.value());
  } else if (const auto* const array = tree.if_array()) {
    for (const boost::json::value& entry : *array) keys += keys_in(entry);
  }
  return keys;
}

/// Finds the first duplicate key in an object. This is slow, so it runs only once a duplicate is
/// known to exist.
std::string key_twice_in(std::string_view json) {
  std::vector<std::set<std::string>> open;  // the keys of each enclosing object
  std::optional<std::string> twice;
  visit_structure(json, [&](char mark, std::string_view last) {
    if (mark == '{') open.emplace_back();
    if (mark == '}') open.pop_back();
    if (mark != ':' || twice) return;
    const std::string key{std::string_view{boost::json::parse(last).get_string()}};
    if (!open.back().insert(key).second) twice = key;
  });
  return twice.value_or("");
}

std::string text_of(const Key& key) { return std::string{key.name}.append(key.unit); }

}  // namespace

const boost::json::value* find_member(const boost::json::object& object, const Key& key) {
  return key.unit.empty() ? object.if_contains(key.name) : object.if_contains(text_of(key));
}

const EnumEntry* find_enumerator(std::span<const EnumEntry> entries, std::string_view text) {
  const auto found = std::ranges::find(entries, text, &EnumEntry::text);
  return found == entries.end() ? nullptr : &*found;
}

std::expected<boost::json::value, WireError> parse(std::string_view text, std::size_t bytes_max) {
  if (text.size() > bytes_max) {
    return invalid(fmt::format("JSON is too large: {} bytes (limit {})", text.size(), bytes_max));
  }
  boost::json::parse_options options;
  options.max_depth = depth_max;
  boost::json::parser parser{{}, options};
  // A frame has dozens of values, so build the tree in an arena to save allocations.
  parser.reset(boost::json::make_shared_resource<boost::json::monotonic_resource>());
  boost::system::error_code failure;
  const std::size_t read = parser.write_some(text.data(), text.size(), failure);
  if (failure == boost::json::error::too_deep) {
    return invalid(fmt::format("JSON is nested deeper than {} levels", depth_max));
  }
  if (!failure && read < text.size()) failure = boost::json::error::extra_data;
  if (failure) return invalid(fmt::format("invalid JSON at byte {}: {}", read, failure.message()));
  boost::json::value tree = parser.release();
  // For a duplicate key, Boost keeps the last value, whereas another parser might keep the first.
  // Duplicates leave the tree with fewer keys than the text.
  if (keys_in(tree) == keys_in_text(text)) return tree;
  return invalid("duplicate key " + wire::quoted(key_twice_in(text)) + " in a JSON object");
}

bool Reader::fail(std::string rule) {
  std::string place;
  for (const Step& step : path_) {
    if (step.key.name.empty()) {
      place += "[" + std::to_string(step.index) + "]";
    } else {
      place += (place.empty() ? "" : ".") + text_of(step.key);
    }
  }
  reason_ = place.empty() ? std::move(rule) : place + ": " + rule;
  return false;
}

bool Reader::read_integer(const boost::json::value& from, std::uint64_t max, std::uint64_t& to) {
  if (is_handwritten_ && from.is_string()) {
    const std::string text = normalize(std::string_view{from.get_string()});
    const char* const end = text.data() + text.size();
    std::uint64_t number = 0;
    const auto [rest, failure] = std::from_chars(text.data(), end, number);
    if (failure != std::errc{} || rest != end)
      return fail(wire::quoted(text) + " is not a whole number");
    return read_integer(boost::json::value(number), max, to);
  }
  if (from.is_double()) return fail("must be a whole number below 2^53, without an exponent");
  if (!from.is_number()) return fail("must be a whole number");
  if (from.is_int64() && from.get_int64() < 0) {
    return fail("must not be negative (got " + std::to_string(from.get_int64()) + ")");
  }
  to = from.is_int64() ? static_cast<std::uint64_t>(from.get_int64()) : from.get_uint64();
  if (to > max) return fail(fmt::format("must be at most {} (got {})", max, to));
  return true;
}

bool Reader::read_as(const boost::json::value& from, bool& to) {
  if (!from.is_bool()) return fail("must be true or false");
  to = from.get_bool();
  return true;
}

bool Reader::read_as(const boost::json::value& from, std::string& to) {
  if (!from.is_string()) return fail("must be a string");
  to.assign(from.get_string().data(), from.get_string().size());
  return true;
}

bool Reader::read_id(const boost::json::value& from, std::uint64_t& to) {
  std::string text;
  if (!read_as(from, text)) return false;
  const auto id = parse_node_id(text);
  if (!id) return fail(id.error().reason);
  to = id->value;
  return true;
}

bool Reader::read_bytes(const boost::json::value& from, std::span<std::uint8_t> to) {
  std::string text;
  if (!read_as(from, text)) return false;
  const auto read = parse_hex(text, to);
  return read || fail(read.error().reason);
}

bool Reader::read_as(const boost::json::value& from, WallTime& to) {
  std::string text;
  if (!read_as(from, text)) return false;
  const auto time = parse_time(text);
  if (!time) return fail(time.error().reason);
  to = *time;
  return true;
}

bool Reader::read_as(const boost::json::value& from, Duration& to) {
  std::uint64_t number = 0;
  if (!read_integer(from, integer_max, number)) return false;
  to = Duration{static_cast<Duration::rep>(number)};
  return true;
}

}  // namespace duckduckgoose::wire::json
