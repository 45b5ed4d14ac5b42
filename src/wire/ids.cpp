#include "wire/ids.hpp"

#include <algorithm>
#include <array>

#include "wire/address.hpp"
#include "wire/input.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

namespace {

bool is_hex_digit(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); }

/// "a" and "a.example" match "a.example:4002", but "10" does not match "10.0.0.1:4001".
bool names_host_of(std::string_view word, std::string_view address) {
  const std::string_view host = address.substr(0, address.rfind(':'));
  if (host == word) return true;
  const bool is_number = word.find_first_not_of("0123456789.") == std::string_view::npos;
  return !is_number && host.starts_with(word) && host.substr(word.size()).starts_with('.');
}

}  // namespace

std::expected<void, WireError> parse_hex(std::string_view text, std::span<std::uint8_t> bytes) {
  if (text.size() != 2 * bytes.size() || !std::ranges::all_of(text, is_hex_digit)) {
    return invalid("invalid value " + wire::quoted(text) + ": expected " +
                   std::to_string(2 * bytes.size()) + " lowercase hex digits");
  }
  const auto value = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    bytes[at] = static_cast<std::uint8_t>(value(text[2 * at]) << 4U | value(text[2 * at + 1]));
  }
  return {};
}

std::expected<std::uint64_t, WireError> parse_hex(std::string_view text) {
  std::array<std::uint8_t, sizeof(std::uint64_t)> bytes{};
  if (const auto read = parse_hex(text, bytes); !read) return std::unexpected(read.error());
  std::uint64_t bits = 0;
  for (const std::uint8_t byte : bytes) bits = bits << 8U | byte;
  return bits;
}

std::string to_text(ClusterId id) { return hex_text(id.value); }

std::string short_id(NodeId id) {
  constexpr std::size_t shown = 8;
  return hex_text(id.value).substr(0, shown);
}

std::expected<NodeId, WireError> parse_node_id(std::string_view text) {
  const auto bits = parse_hex(text);
  if (!bits) return std::unexpected(bits.error());
  if (*bits == 0) return invalid("an id must not be all zeros");
  return NodeId{*bits};
}

std::vector<NodeId> match_nodes(std::string_view word, const std::vector<NodeAddress>& nodes) {
  std::vector<NodeId> meant;
  const auto add = [&meant](NodeId id) {
    if (std::ranges::find(meant, id) == meant.end()) meant.push_back(id);
  };
  const std::string with_port = std::string{word} + ":" + std::to_string(port_default);
  for (const NodeAddress& it : nodes) {
    if (iequals(it.address, word) || iequals(it.address, with_port)) add(it.id);
  }
  if (!meant.empty() || word.empty()) return meant;
  for (const NodeAddress& it : nodes) {
    if (names_host_of(word, it.address)) add(it.id);
  }
  if (!meant.empty() || word.size() < id_digits_min) return meant;
  for (const NodeAddress& it : nodes) {
    if (iequals(to_text(it.id).substr(0, word.size()), word)) add(it.id);
  }
  return meant;
}

std::expected<std::string, WireError> parse_cluster_name(std::string_view text) {
  if (text.empty() || text.size() > cluster_name_bytes_max ||
      !std::ranges::all_of(text, is_host_char)) {
    return invalid("invalid cluster name " + wire::quoted(text) + ": expected 1 to " +
                   std::to_string(cluster_name_bytes_max) + " letters, digits, '.', '_' or '-'");
  }
  return std::string{text};
}

}  // namespace duckduckgoose::wire
