#pragma once

#include <array>
#include <boost/describe.hpp>
#include <boost/mp11/algorithm.hpp>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/types.hpp"

/// Type traits for the JSON reader and writer.
namespace duckduckgoose::wire::json {

template <class T>
concept Described = boost::describe::has_describe_members<T>::value && !std::is_enum_v<T>;

template <class E>
concept DescribedEnum = boost::describe::has_describe_enumerators<E>::value;

template <Described T>
using MembersOf = boost::describe::describe_members<T, boost::describe::mod_public>;

template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

/// A placeholder that converts to any type. arity() counts the members of an aggregate by
/// initialising the aggregate with more and more placeholders. There is no conversion to
/// std::optional<T>, because that would be ambiguous with the conversion to T.
struct AnyValue {
  template <class T>
    requires(!is_optional<T>)
  operator T() const;  // NOLINT(google-explicit-constructor)
};

template <class T, std::size_t... I>
constexpr bool accepts_args(std::index_sequence<I...>) {
  return requires { T{(static_cast<void>(I), AnyValue{})...}; };
}

/// The number of members in an aggregate.
template <class T, std::size_t N = 0>
constexpr std::size_t arity() {
  if constexpr (accepts_args<T>(std::make_index_sequence<N + 1>{})) {
    return arity<T, N + 1>();
  } else {
    return N;
  }
}

/// True if BOOST_DESCRIBE_STRUCT lists all members of T. Without this check, a member that was
/// added to the struct but not to the list would silently be missing from the JSON.
template <class T>
inline constexpr bool fully_described = arity<T>() == boost::mp11::mp_size<MembersOf<T>>::value;

/// An enumerator's JSON string: its name, minus any trailing '_' that avoids a C++ keyword.
[[nodiscard]] constexpr std::string_view json_name(std::string_view name) {
  return name.ends_with('_') ? name.substr(0, name.size() - 1) : name;
}

/// An enumerator and its JSON string.
struct EnumEntry {
  std::string_view text;
  int value = 0;
};

template <template <class...> class List, class... Enumerator>
constexpr auto make_enum_table(List<Enumerator...> /*enumerators*/) {
  return std::array{EnumEntry{json_name(Enumerator::name), static_cast<int>(Enumerator::value)}...};
}

/// The enumerators that BOOST_DESCRIBE_ENUM lists for E.
template <DescribedEnum E>
inline constexpr auto enum_table = make_enum_table(boost::describe::describe_enumerators<E>{});

/// The JSON key of a member, if it differs from the member's name. Empty: the key is the name.
template <auto Member>
inline constexpr std::string_view json_key{};

/// A JSON key, which consists of `name` followed by `unit`. Keys are constants that never need
/// escaping.
struct Key {
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr Key(const char* text) : name{text} {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr Key(std::string_view text, std::string_view suffix = {}) : name{text}, unit{suffix} {}

  std::string_view name;
  std::string_view unit;
};

/// The JSON key of a described member of type T. The key of a Duration ends with its unit, "_us".
template <class T, class Member>
inline constexpr Key member_key{
    json_key<Member::pointer>.empty() ? Member::name : json_key<Member::pointer>,
    std::same_as<T, Duration> ? "_us" : ""};

/// Converts T to and from a helper struct, for types whose JSON is shaped differently from the C++
/// struct. Each specialisation provides `Shape`, a struct in the shape of the JSON, and the
/// conversions `to_shape` (to Shape) and `from_shape` (back to T).
template <class T>
struct JsonMapping;

/// The types that have a JsonMapping.
template <class T>
concept JsonMapped = requires { typename JsonMapping<T>::Shape; };

/// True for a purely informational type, which is parsed leniently. If a newer version sends an
/// unknown enumerator in an optional member of such a type, the member is treated as missing.
template <class T>
inline constexpr bool is_lenient = false;

/// The fallback for an unknown enumerator of E, which a newer version might send. None: an unknown
/// enumerator is an error.
template <DescribedEnum E>
inline constexpr std::optional<E> enum_fallback{};

/// True for a member that is omitted from the JSON when it has its default value.
template <auto Member>
inline constexpr bool omit_if_default = false;

/// True for a member that has a `min` and a `max`, and is written as [min, max].
template <auto Member>
inline constexpr bool is_range = false;

/// True if an empty optional<T> is written as null. Other empty optionals are omitted.
template <class T>
inline constexpr bool null_if_none = false;

}  // namespace duckduckgoose::wire::json
