#include "wire/json_reader.hpp"

#include <charconv>

#include "wire/ids.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::wire::json {

bool Reader::fail(std::string rule) {
  std::string place;
  for (const Step& step : path_) {
    if (step.key.empty()) {
      place += "[" + std::to_string(step.index) + "]";
    } else {
      place += (place.empty() ? "" : ".") + step.key;
    }
  }
  reason_ = place.empty() ? std::move(rule) : place + ": " + rule;
  return false;
}

bool Reader::read_integer(const boost::json::value& from, std::uint64_t max, std::uint64_t& to) {
  if (is_of_people_ && from.is_string()) {
    const std::string text = normalize(std::string_view{from.get_string()});
    const char* const end = text.data() + text.size();
    std::uint64_t number = 0;
    const auto [rest, failure] = std::from_chars(text.data(), end, number);
    if (failure != std::errc{} || rest != end)
      return fail(wire::quoted(text) + " is no whole number");
    return read_integer(boost::json::value(number), max, to);
  }
  if (from.is_double()) return fail("must be a whole number below 2^53, without exponent");
  if (!from.is_number()) return fail("must be a whole number");
  if (from.is_int64() && from.get_int64() < 0) {
    return fail(std::to_string(from.get_int64()) + " must not be negative");
  }
  to = from.is_int64() ? static_cast<std::uint64_t>(from.get_int64()) : from.get_uint64();
  if (to > max) return fail(std::to_string(to) + " is above " + std::to_string(max));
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
