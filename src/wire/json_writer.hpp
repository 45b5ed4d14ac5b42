#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>

#include "base/ensure.hpp"
#include "base/types.hpp"
#include "wire/describe.hpp"
#include "wire/duration.hpp"
#include "wire/ids.hpp"

/// Serialises structs to JSON using Boost.Describe. Keys appear in the described order, and clients
/// can rely on that.
namespace duckduckgoose::wire::json {

void write_integer(std::string& out, std::uint64_t number);
/// Writes a JSON string. Bytes that are not UTF-8 become U+FFFD, because a WebSocket peer closes
/// the connection on invalid UTF-8.
void write_string(std::string& out, std::string_view text);
/// Appends `"key":`, preceded by a comma unless it is the first key of its object.
void write_key(std::string& out, const Key& key);

inline void write(std::string& out, bool value) { out += value ? "true" : "false"; }
inline void write(std::string& out, const std::string& text) { write_string(out, text); }
inline void write(std::string& out, NodeId id) { write_string(out, to_text(id)); }
inline void write(std::string& out, ClusterId id) { write_string(out, to_text(id)); }
inline void write(std::string& out, WallTime time) { write_string(out, to_text(time)); }

/// Bytes are written as hex digits.
template <std::size_t N>
void write(std::string& out, const std::array<std::uint8_t, N>& bytes) {
  write_string(out, hex_text(bytes));
}

template <class Tag>
void write(std::string& out, StrongInt<Tag> number) {
  write_integer(out, number.value);
}

template <std::integral T>
  requires(!std::same_as<T, bool>)
void write(std::string& out, T number) {
  write_integer(out, static_cast<std::uint64_t>(number));
}

inline void write(std::string& out, Duration duration) {
  ensure(duration >= Duration{0});
  write_integer(out, static_cast<std::uint64_t>(duration.count()));
}

[[nodiscard]] std::string_view enum_text(std::span<const EnumEntry> entries, int value);

template <DescribedEnum E>
[[nodiscard]] std::string_view enum_text(E value) {
  return enum_text(enum_table<E>, static_cast<int>(value));
}

template <DescribedEnum E>
void write(std::string& out, E value) {
  write_string(out, enum_text(value));
}

template <JsonMapped T>
void write(std::string& out, const T& value);
template <Described T>
void write(std::string& out, const T& object);

template <std::ranges::range Items>
void write(std::string& out, const Items& items) {
  out += '[';
  bool first = true;
  for (const auto& item : items) {
    if (!first) out += ',';
    first = false;
    write(out, item);
  }
  out += ']';
}

template <JsonMapped T>
void write(std::string& out, const T& value) {
  write(out, JsonMapping<T>::to_shape(value));
}

template <class T>
void write_member(std::string& out, const Key& key, const T& value) {
  write_key(out, key);
  write(out, value);
}

template <class T>
void write_member(std::string& out, const Key& key, const std::optional<T>& value) {
  if (value) {
    write_member(out, key, *value);
  } else if (null_if_none<T>) {
    write_key(out, key);
    out += "null";
  }
}

/// Writes the members of `object` without the braces around them, so that the caller can put the
/// key "type" first.
template <Described T>
void write_members(std::string& out, const T& object) {
  static_assert(fully_described<T>);
  boost::mp11::mp_for_each<MembersOf<T>>([&](auto d) {
    using Member = std::remove_cvref_t<decltype(object.*d.pointer)>;
    if constexpr (omit_if_default<decltype(d)::pointer>) {
      if (object.*d.pointer == T{}.*d.pointer) return;
    }
    const Key& key = member_key<Member, decltype(d)>;
    if constexpr (is_range<decltype(d)::pointer>) {
      write_member(out, key, std::array{(object.*d.pointer).min, (object.*d.pointer).max});
    } else {
      write_member(out, key, object.*d.pointer);
    }
  });
}

template <JsonMapped T>
void write_members(std::string& out, const T& value) {
  write_members(out, JsonMapping<T>::to_shape(value));
}

template <Described T>
void write(std::string& out, const T& object) {
  out += '{';
  write_members(out, object);
  out += '}';
}

template <class T>
[[nodiscard]] std::string stringify(const T& value) {
  std::string out;
  write(out, value);
  return out;
}

}  // namespace duckduckgoose::wire::json
