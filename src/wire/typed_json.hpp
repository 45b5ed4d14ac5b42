#pragma once

#include <algorithm>
#include <array>
#include <boost/mp11/algorithm.hpp>
#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"

/// Frames between nodes and runner messages are JSON objects whose first key is their type:
/// {"type":"hello", ...}. In the templates below, `V` is a variant of all messages in one protocol,
/// and `types` lists the type string of each alternative, in order. The last alternative represents
/// all unknown types.
namespace duckduckgoose::wire::json {

/// A parsed JSON object, and the value of its key "type".
struct TypedObject {
  boost::json::value tree;
  std::string type;
};

/// Parses a JSON object and reads its type. `what` describes the expected input in error messages,
/// such as "a frame".
[[nodiscard]] inline std::expected<TypedObject, WireError> parse_typed(std::string_view text,
                                                                       std::size_t bytes_max,
                                                                       std::string_view what) {
  auto tree = parse(text, bytes_max);
  if (!tree) return std::unexpected(tree.error());
  if (!tree->is_object()) {
    return invalid(std::string{what} + " must be an object");
  }
  Reader reader;
  TypedObject typed{std::move(*tree), {}};
  if (reader.read_member(typed.tree.get_object(), "type", typed.type)) return typed;
  return std::unexpected(reader.error());
}

template <class V, std::size_t N>
[[nodiscard]] std::expected<V, WireError> read_one_of(const std::array<std::string_view, N>& types,
                                                      const TypedObject& typed) {
  const auto place = static_cast<std::size_t>(std::ranges::find(types, typed.type) - types.begin());
  if (place == N) return std::variant_alternative_t<std::variant_size_v<V> - 1, V>{typed.type};
  return boost::mp11::mp_with_index<N>(place, [&](auto i) -> std::expected<V, WireError> {
    Reader reader;
    std::variant_alternative_t<i, V> value;
    if (!reader.read(typed.tree, value)) return std::unexpected(reader.error());
    return value;
  });
}

/// Returns the start of a JSON object: `{"type":"..."`. The caller appends the other members and
/// the closing brace.
[[nodiscard]] inline std::string begin_typed(std::string_view type) {
  std::string out{"{"};
  write_member(out, "type", std::string{type});
  return out;
}

template <class V, std::size_t N, class T>
[[nodiscard]] std::string write_one_of(const std::array<std::string_view, N>& types,
                                       const T& value) {
  std::string out = begin_typed(types.at(boost::mp11::mp_find<V, T>::value));
  write_members(out, value);
  return out + '}';
}

}  // namespace duckduckgoose::wire::json
