#include "supervise/keeper_core/messages.hpp"

#include <cstring>
#include <type_traits>
#include <utility>

#include "base/ensure.hpp"

namespace duckduckgoose::keeper {

namespace {

// The node is a fork of the keeper, so values can be sent in their in-memory representation.

template <class T>
concept Plain = std::is_trivially_copyable_v<T>;

template <Plain T>
void append_value(std::string& to, const T& value) {
  to.append(reinterpret_cast<const char*>(&value), sizeof value);
}

void append_value(std::string& to, std::string_view text) {
  append_value(to, text.size());
  to += text;
}

void append_value(std::string& to, const Proof& proof) {
  append_value(to, std::string_view{proof.request});
  append_value(to, std::string_view{proof.response});
  for (const std::vector<std::string>& addresses : proof.voters) {
    append_value(to, addresses.size());
    for (const std::string& place : addresses) append_value(to, std::string_view{place});
  }
}

void append_value(std::string& to, const StartWarmCommand& standby) {
  for (const std::string& entry : standby.environment) append_value(to, std::string_view{entry});
}

void append_value(std::string& to, const BeginWork& begin) {
  append_value(to, begin.work);
  append_value(to, std::string_view{begin.end_cause});
  append_value(to, StartWarmCommand{begin.environment});
}

void append_value(std::string& to, const StopWork& end) {
  append_value(to, end.work);
  append_value(to, std::string_view{end.why});
}

void append_value(std::string& to, const StatusText& status) {
  append_value(to, std::string_view{status.message});
}

void append_value(std::string& to, const LeftoversEnded& ended) {
  append_value(to, std::string_view{ended.killed});
}

void append_value(std::string& to, const GuardRefused& refusal) {
  append_value(to, std::string_view{refusal.message});
}

template <Plain T>
bool get(std::string_view& from, T& value) {
  if (from.size() < sizeof value) return false;
  std::memcpy(&value, from.data(), sizeof value);
  from.remove_prefix(sizeof value);
  return true;
}

bool get(std::string_view& from, std::string& text) {
  std::size_t bytes = 0;
  if (!get(from, bytes) || from.size() < bytes) return false;
  text = from.substr(0, bytes);
  from.remove_prefix(bytes);
  return true;
}

bool get(std::string_view& from, Proof& proof) {
  if (!get(from, proof.request) || !get(from, proof.response)) return false;
  while (!from.empty()) {
    std::vector<std::string>& addresses = proof.voters.emplace_back();
    std::size_t count = 0;
    if (!get(from, count)) return false;
    while (addresses.size() < count) {
      if (!get(from, addresses.emplace_back())) return false;
    }
  }
  return true;
}

bool get(std::string_view& from, StartWarmCommand& standby) {
  while (!from.empty()) {
    if (!get(from, standby.environment.emplace_back())) return false;
  }
  return true;
}

bool get(std::string_view& from, BeginWork& begin) {
  StartWarmCommand rest;
  const bool ok = get(from, begin.work) && get(from, begin.end_cause) && get(from, rest);
  begin.environment = std::move(rest.environment);
  return ok;
}

bool get(std::string_view& from, StopWork& end) {
  return get(from, end.work) && get(from, end.why);
}

bool get(std::string_view& from, StatusText& status) { return get(from, status.message); }

bool get(std::string_view& from, LeftoversEnded& ended) { return get(from, ended.killed); }

bool get(std::string_view& from, GuardRefused& refusal) { return get(from, refusal.message); }

/// Encodes the index of the alternative, followed by its value.
template <class Variant>
std::string encoded(const Variant& value) {
  std::string bytes(1, static_cast<char>(value.index()));
  std::visit([&](const auto& it) { append_value(bytes, it); }, value);
  ensure(bytes.size() <= message_bytes_max);
  return bytes;
}

template <class Variant, std::size_t Index = 0>
std::optional<Variant> decoded(std::size_t index, std::string_view bytes) {
  if constexpr (Index == std::variant_size_v<Variant>) {
    return std::nullopt;
  } else {
    if (index != Index) return decoded<Variant, Index + 1>(index, bytes);
    std::variant_alternative_t<Index, Variant> value{};
    if (!get(bytes, value) || !bytes.empty()) return std::nullopt;
    return Variant{std::move(value)};
  }
}

template <class Variant>
std::optional<Variant> decoded(std::string_view bytes) {
  if (bytes.empty()) return std::nullopt;
  return decoded<Variant>(static_cast<unsigned char>(bytes.front()), bytes.substr(1));
}

}  // namespace

std::string encode(const FromNode& message) { return encoded(message); }
std::string encode(const FromKeeper& message) { return encoded(message); }

std::optional<FromNode> decode_from_node(std::string_view bytes) {
  return decoded<FromNode>(bytes);
}
std::optional<FromKeeper> decode_from_keeper(std::string_view bytes) {
  return decoded<FromKeeper>(bytes);
}

}  // namespace duckduckgoose::keeper
