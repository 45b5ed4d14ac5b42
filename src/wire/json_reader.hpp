#pragma once

#include <algorithm>
#include <array>
#include <boost/json/value.hpp>
#include <concepts>
#include <cstdint>
#include <expected>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "wire/describe.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"
#include "wire/limits.hpp"
#include "wire/rules.hpp"

/// A small, strict JSON layer. It parses text into a tree, and maps the tree onto structs using
/// Boost.Describe.
namespace duckduckgoose::wire::json {

/// Parses a JSON document (RFC 8259), with extra restrictions: at most `bytes_max` bytes, at most
/// `depth_max` levels, and no duplicate keys. A number with a fraction or an exponent becomes a
/// double, which no field accepts.
[[nodiscard]] std::expected<boost::json::value, WireError> parse(std::string_view text,
                                                                 std::size_t bytes_max);

/// The value of `key` in `object`. Null: the key is missing.
[[nodiscard]] const boost::json::value* find_member(const boost::json::object& object,
                                                    const Key& key);

/// The enumerator with the JSON string `text`. Null: there is none.
[[nodiscard]] const EnumEntry* find_enumerator(std::span<const EnumEntry> entries,
                                               std::string_view text);

/// Sets `to` to the enumerator with the name `word`. False: there is none.
template <DescribedEnum E>
[[nodiscard]] bool parse_enum(std::string_view word, E& to) {
  const EnumEntry* const found = find_enumerator(enum_table<E>, word);
  if (found != nullptr) to = static_cast<E>(found->value);
  return found != nullptr;
}

/// Reads a tree into structs. Unknown keys are ignored, a missing optional member is left empty,
/// and an integer must be in range for its type. Each struct is then validated by rules.hpp.
/// Reading stops at the first error.
class Reader {
 public:
  /// `is_handwritten` is true for JSON written by a person or a script. Integers can then be given
  /// as strings, because templating tools such as Ansible turn every value into one. In JSON from
  /// another node, a quoted integer is an error.
  explicit Reader(bool is_handwritten = false) : is_handwritten_{is_handwritten} {}

  template <class T>
  [[nodiscard]] bool read(const boost::json::value& from, T& to);

  template <class T>
  [[nodiscard]] bool read_member(const boost::json::object& from, const Key& key, T& to);

  /// Records `rule` as the error, prefixed with the current path. Returns false.
  bool fail(std::string rule);
  [[nodiscard]] WireError error() const { return WireError{reason_}; }

 private:
  /// One element of a JSON path: an object key or, if `key` is empty, an array index.
  struct Step {
    Key key{""};
    std::size_t index = 0;
  };

  [[nodiscard]] bool read_integer(const boost::json::value& from, std::uint64_t max,
                                  std::uint64_t& to);
  [[nodiscard]] bool read_id(const boost::json::value& from, std::uint64_t& to);
  [[nodiscard]] bool read_bytes(const boost::json::value& from, std::span<std::uint8_t> to);

  // One overload per kind of value. read() wraps them with the common logic.
  [[nodiscard]] bool read_as(const boost::json::value& from, bool& to);
  [[nodiscard]] bool read_as(const boost::json::value& from, std::string& to);
  [[nodiscard]] bool read_as(const boost::json::value& from, WallTime& to);
  [[nodiscard]] bool read_as(const boost::json::value& from, Duration& to);
  [[nodiscard]] bool read_as(const boost::json::value& from, NodeId& to) {
    return read_id(from, to.value);
  }
  [[nodiscard]] bool read_as(const boost::json::value& from, ClusterId& to) {
    return read_id(from, to.value);
  }
  template <std::size_t N>
  [[nodiscard]] bool read_as(const boost::json::value& from, std::array<std::uint8_t, N>& to) {
    return read_bytes(from, to);
  }
  template <class Tag>
  [[nodiscard]] bool read_as(const boost::json::value& from, StrongInt<Tag>& to) {
    return read_integer(from, integer_max, to.value);
  }
  template <std::integral T>
  [[nodiscard]] bool read_as(const boost::json::value& from, T& to);
  template <DescribedEnum E>
  [[nodiscard]] bool read_as(const boost::json::value& from, E& to);
  template <class T>
  [[nodiscard]] bool read_as(const boost::json::value& from, std::optional<T>& to);
  template <class T>
  [[nodiscard]] bool read_as(const boost::json::value& from, std::vector<T>& to);
  template <class T, std::size_t N>
  [[nodiscard]] bool read_as(const boost::json::value& from, std::array<T, N>& to);
  template <Described T>
  [[nodiscard]] bool read_as(const boost::json::value& from, T& to);
  template <JsonMapped T>
  [[nodiscard]] bool read_as(const boost::json::value& from, T& to);

  /// The path from the root to the value being read.
  std::vector<Step> path_;
  std::string reason_;
  /// True inside a type for which is_lenient<T> holds. An unknown enumerator in an optional member
  /// then leaves the member empty instead of causing an error.
  bool is_lenient_ = false;
  bool is_handwritten_;
};

template <class T>
bool Reader::read(const boost::json::value& from, T& to) {
  const bool lenient_before = is_lenient_;
  is_lenient_ = is_lenient_ || is_lenient<T>;
  bool good = read_as(from, to);
  is_lenient_ = lenient_before;
  if constexpr (requires { validate(to); }) {
    if (good) {
      if (auto flaw = validate(to)) good = fail(std::move(*flaw));
    }
  }
  return good;
}

template <class T>
bool Reader::read_member(const boost::json::object& from, const Key& key, T& to) {
  const boost::json::value* found = find_member(from, key);
  path_.push_back({.key = key});
  bool good = true;
  if (found != nullptr) {
    good = read(*found, to);
  } else if constexpr (is_optional<T>) {
    to.reset();
  } else {
    good = fail("missing required key");
  }
  if (good) path_.pop_back();
  return good;
}

template <std::integral T>
bool Reader::read_as(const boost::json::value& from, T& to) {
  constexpr std::uint64_t max =
      std::min(integer_max, static_cast<std::uint64_t>(std::numeric_limits<T>::max()));
  std::uint64_t number = 0;
  if (!read_integer(from, max, number)) return false;
  to = static_cast<T>(number);
  return true;
}

template <class T>
bool Reader::read_as(const boost::json::value& from, std::optional<T>& to) {
  to.reset();
  if (from.is_null()) return true;
  if constexpr (DescribedEnum<T>) {
    if (is_lenient_ && from.is_string()) {
      T known{};
      if (parse_enum(std::string_view{from.get_string()}, known)) to = known;
      return true;
    }
  }
  return read(from, to.emplace());
}

template <DescribedEnum E>
bool Reader::read_as(const boost::json::value& from, E& to) {
  if (!from.is_string()) return fail("must be a string");
  const std::string_view word{from.get_string()};
  if (parse_enum(word, to)) return true;
  if (!enum_fallback<E>) return fail("unknown value " + wire::quoted(word));
  to = *enum_fallback<E>;
  return true;
}

template <class T>
bool Reader::read_as(const boost::json::value& from, std::vector<T>& to) {
  if (!from.is_array()) return fail("must be an array");
  const auto& items = from.get_array();
  to.clear();
  path_.push_back({});
  for (const auto& item : items) {
    path_.back().index = to.size();
    if (!read(item, to.emplace_back())) return false;
  }
  path_.pop_back();
  return true;
}

template <class T, std::size_t N>
bool Reader::read_as(const boost::json::value& from, std::array<T, N>& to) {
  if (!from.is_array() || from.get_array().size() != N) {
    return fail("must be an array of length " + std::to_string(N));
  }
  path_.push_back({});
  for (std::size_t i = 0; i < N; ++i) {
    path_.back().index = i;
    if (!read(from.get_array()[i], to[i])) return false;
  }
  path_.pop_back();
  return true;
}

template <Described T>
bool Reader::read_as(const boost::json::value& from, T& to) {
  static_assert(fully_described<T>);
  if (!from.is_object()) return fail("must be an object");
  bool good = true;
  boost::mp11::mp_for_each<MembersOf<T>>([&](auto d) {
    using Member = std::remove_cvref_t<decltype(to.*d.pointer)>;
    const Key& key = member_key<Member, decltype(d)>;
    if constexpr (omit_if_default<decltype(d)::pointer>) {
      // `to` is freshly constructed, so an omitted member keeps its default.
      const auto* const found = find_member(from.get_object(), key);
      if (found == nullptr || found->is_null()) return;
    }
    if constexpr (is_range<decltype(d)::pointer>) {
      std::array<std::uint32_t, 2> range{};
      good = good && read_member(from.get_object(), key, range);
      to.*d.pointer = {range[0], range[1]};
    } else {
      good = good && read_member(from.get_object(), key, to.*d.pointer);
    }
  });
  return good;
}

template <JsonMapped T>
bool Reader::read_as(const boost::json::value& from, T& to) {
  typename JsonMapping<T>::Shape shape;
  if (!read(from, shape)) return false;
  to = JsonMapping<T>::from_shape(std::move(shape));
  return true;
}

/// Parses a JSON document into a T.
template <class T>
[[nodiscard]] std::expected<T, WireError> parse_as(std::string_view text, std::size_t bytes_max,
                                                   Reader reader = Reader{}) {
  auto tree = parse(text, bytes_max);
  if (!tree) return std::unexpected(tree.error());
  T to{};
  if (!reader.read(*tree, to)) return std::unexpected(reader.error());
  return to;
}

}  // namespace duckduckgoose::wire::json
