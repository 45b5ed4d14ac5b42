#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "raft/effects.hpp"

/// Formats messages, events, effects and reasons as single lines, for the log and the simulator's
/// traces.
namespace duckduckgoose {

/// 64 bits as 16 lower-case hex digits.
[[nodiscard]] std::string hex_text(std::uint64_t bits);
/// Two lower-case hex digits for each byte.
[[nodiscard]] std::string hex_text(std::span<const std::uint8_t> bytes);

[[nodiscard]] std::string to_text(NodeId id);            ///< 16 hex digits.
[[nodiscard]] std::string to_text(ConfigVersion stamp);  ///< "7.4": term 7, version 4.
[[nodiscard]] std::string to_text(Duration duration);    ///< "2s", "250ms", "1500us": exact.

[[nodiscard]] std::string_view to_text(Ballot ballot);
[[nodiscard]] std::string_view to_text(HeartbeatRefusal refusal);
[[nodiscard]] std::string_view to_text(Refusal refusal);
[[nodiscard]] std::string_view to_text(ReleaseReason reason);
[[nodiscard]] std::string_view to_text(CauseCode code);
[[nodiscard]] std::string_view to_text(Outcome outcome);
[[nodiscard]] std::string_view to_text(TraceKind kind);

/// Joins the items' texts with commas.
template <class Items, class Text = std::identity>
[[nodiscard]] std::string joined(const Items& items, const Text& text = {}) {
  std::string all;
  for (const auto& item : items) {
    if (!all.empty()) all += ", ";
    all += text(item);
  }
  return all;
}

/// Maps a node id to a display name, by default the id in hex. Subclasses return an address, or a
/// name such as "n1".
class NodeNamer {
 public:
  virtual ~NodeNamer() = default;
  [[nodiscard]] virtual std::string name_of(NodeId id) const { return to_text(id); }
  [[nodiscard]] std::string names_of(const std::vector<NodeId>& ids) const {
    return joined(ids, [this](NodeId id) { return name_of(id); });
  }
};

[[nodiscard]] std::string to_text(const Release& release, const NodeNamer& names = {});
[[nodiscard]] std::string to_text(const Cause& cause, const NodeNamer& names = {});
[[nodiscard]] std::string to_text(const Message& message, const NodeNamer& names = {});
[[nodiscard]] std::string to_text(const Edit& edit, const NodeNamer& names = {});
[[nodiscard]] std::string to_text(const Event& event, const NodeNamer& names = {});
[[nodiscard]] std::string to_text(const Trace& trace, const NodeNamer& names = {});

}  // namespace duckduckgoose
