#include "wire/request.hpp"

#include <concepts>
#include <optional>

#include "wire/described_core.hpp"
#include "wire/input.hpp"
#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(InviteRequest, (), (address))
BOOST_DESCRIBE_STRUCT(HandoverRequest, (), (to, because))
BOOST_DESCRIBE_STRUCT(CordonRequest, (), (node))
BOOST_DESCRIBE_STRUCT(DisableRequest, (), (because, config))
BOOST_DESCRIBE_STRUCT(EnableRequest, (), (config))
BOOST_DESCRIBE_STRUCT(HoldRequest, (), (ms))
BOOST_DESCRIBE_STRUCT(DeathRequest, (), (id, starts, proof))
BOOST_DESCRIBE_STRUCT(SettingsRequest, (), (promise_ms, voters, replace_after_ms, shrink_after_ms))

namespace {

/// The optional key that selects a node in a request. Empty: the request has no such optional key.
template <class Request>
constexpr std::string_view node_key{};
template <>
constexpr std::string_view node_key<HandoverRequest> = "to";
template <>
constexpr std::string_view node_key<CordonRequest> = "node";

/// True if the key appears at any depth.
bool has_key(std::string_view json, std::string_view key) {
  const std::string word = '"' + std::string{key} + '"';
  for (auto at = json.find(word); at != std::string_view::npos; at = json.find(word, at + 1)) {
    const auto next = json.find_first_not_of(" \t\r\n", at + word.size());
    if (next != std::string_view::npos && json[next] == ':') return true;
  }
  return false;
}

/// Rejects a likely misspelling such as {"node":"n2"} or {"To":"n2"} if the correct key is missing.
/// Ignoring it like other unknown keys would apply the request to a different node.
std::optional<WireError> misspelt_node(std::string_view json, std::string_view key) {
  if (has_key(json, key)) return std::nullopt;
  const std::string typed = to_lower(json);
  if (!has_key(typed, "to") && !has_key(typed, "node")) return std::nullopt;
  return WireError{"the node must be specified with the key " + wire::quoted(key)};
}

}  // namespace

std::string to_json(const InviteRequest& request) { return json::stringify(request); }
std::string to_json(const HandoverRequest& request) { return json::stringify(request); }
std::string to_json(const CordonRequest& request) { return json::stringify(request); }
std::string to_json(const DisableRequest& request) { return json::stringify(request); }
std::string to_json(const EnableRequest& request) { return json::stringify(request); }
std::string to_json(const SettingsRequest& request) { return json::stringify(request); }
std::string to_json(const HoldRequest& request) { return json::stringify(request); }
std::string to_json(const DeathRequest& request) { return json::stringify(request); }

template <class Request>
std::expected<Request, WireError> parse_request(std::string_view json) {
  constexpr std::string_view key = node_key<Request>;
  constexpr bool may_be_empty =
      !key.empty() || std::same_as<Request, DisableRequest> || std::same_as<Request, EnableRequest>;
  if (may_be_empty && json.empty()) return Request{};
  auto read = json::parse_as<Request>(json, body_bytes_max, json::Reader{true});
  if (key.empty() || !read) return read;
  if (auto why = misspelt_node(json, key)) return std::unexpected(*std::move(why));
  return read;
}
template std::expected<InviteRequest, WireError> parse_request(std::string_view json);
template std::expected<HandoverRequest, WireError> parse_request(std::string_view json);
template std::expected<CordonRequest, WireError> parse_request(std::string_view json);
template std::expected<DisableRequest, WireError> parse_request(std::string_view json);
template std::expected<EnableRequest, WireError> parse_request(std::string_view json);
template std::expected<SettingsRequest, WireError> parse_request(std::string_view json);
template std::expected<HoldRequest, WireError> parse_request(std::string_view json);
template std::expected<DeathRequest, WireError> parse_request(std::string_view json);

}  // namespace duckduckgoose::wire
