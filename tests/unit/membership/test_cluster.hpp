#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ensure.hpp"
#include "membership/reconcile.hpp"

/// A one-line notation for clusters in the tests of reconcile(): "1 2 3~31s".
namespace duckduckgoose::membership {

/// Shows each node as its number.
class Numbers : public NodeNamer {
 public:
  [[nodiscard]] std::string name_of(NodeId id) const override { return std::to_string(id.value); }
};

inline Duration duration_in(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  ensure(error == std::errc{});
  const std::string_view unit = text.substr(static_cast<std::size_t>(end - text.data()));
  if (unit == "ms") return std::chrono::milliseconds{value};
  if (unit == "s") return std::chrono::seconds{value};
  ensure(unit == "min");
  return std::chrono::minutes{value};
}

/// Parses a node, which is its number followed by any of these marks:
/// `w`    it is a witness
/// `o`    its last acknowledgement was for an older configuration
/// `!`    another id has been seen at its address
/// `?`    it has acknowledged nothing in this term
/// `u`    it is disconnected
/// `@x`   it connected with the address x instead of its own (n3 for node 3)
/// `/x`   it is on the host x instead of a host of its own
/// `-`    it cannot run the workload
/// `v`    it is observer-only
/// `a`    it stands aside
/// `g`    it has just handed over to the leader
/// `k`    nothing is known about it, because it has never connected
/// `~31s` the time since its last response (default 50 ms); must come last
inline PeerView node_in(std::string_view text) {
  PeerView view{.member = {},
                .is_voter = false,
                .is_linked = true,
                .has_acked = true,
                .has_current_config = true,
                .silent_for = std::chrono::milliseconds{50}};
  const std::size_t tilde = text.find('~');
  if (tilde != std::string_view::npos) view.silent_for = duration_in(text.substr(tilde + 1));
  std::string_view marks = text.substr(0, tilde);
  const auto [end, error] =
      std::from_chars(marks.data(), marks.data() + marks.size(), view.member.id.value);
  ensure(error == std::errc{});
  view.member.address = "n" + std::to_string(view.member.id.value);
  marks.remove_prefix(static_cast<std::size_t>(end - marks.data()));
  for (; !marks.empty(); marks.remove_prefix(1)) {
    const char mark = marks.front();
    if (mark == 'w') view.member.may_lead = false;
    if (mark == 'o') view.has_current_config = false;
    if (mark == '?') view.has_acked = view.has_current_config = false;
    if (mark == 'u') view.is_linked = false;
    if (mark == '!') view.is_displaced = true;
    if (mark == '-') view.can_do_work = false;
    if (mark == 'v') view.observer_only = true;
    if (mark == 'a') view.declines_to_lead = true;
    if (mark == 'g') view.has_handed_over = true;
    if (mark == 'k') view.has_profile = false;
    if (mark == '/') {
      view.host = marks.substr(1, 1);
      marks.remove_prefix(1);
    }
    if (mark == '@') view.member.address = std::exchange(marks, marks.substr(0, 1)).substr(1);
  }
  return view;
}

inline std::vector<PeerView> nodes_in(std::string_view text) {
  std::vector<PeerView> views;
  std::istringstream words{std::string{text}};
  for (std::string word; words >> word;) views.push_back(node_in(word));
  return views;
}

inline std::vector<NodeId> ids(const std::vector<std::uint64_t>& numbers) {
  std::vector<NodeId> made;
  made.reserve(numbers.size());
  for (const std::uint64_t number : numbers) made.push_back(NodeId{number});
  return made;
}

struct TestCluster {
  Configuration config;
  LeaderView leader_view;
};

/// `config` after `edit`. An Undo restores the members `former_voters`.
inline Configuration edited(Configuration config, const Edit& edit,
                            const std::vector<Member>& former_voters = {}) {
  if (const auto* add = std::get_if<AddVoter>(&edit)) {
    config.add(add->member);
  } else if (const auto* drop = std::get_if<DropVoter>(&edit)) {
    config.drop(drop->id);
    if (drop->removed) config.mark_removed(drop->id, *drop->removed);
  } else if (const auto* bar = std::get_if<BarNode>(&edit)) {
    config.mark_removed(bar->id, bar->by);
  } else if (const auto* moved = std::get_if<SetAddress>(&edit)) {
    std::ranges::find(config.members, moved->id, &Member::id)->address = moved->address;
  } else {
    ensure(std::holds_alternative<Undo>(edit));
    config.members = former_voters;
  }
  return config;
}

/// Node 1 is the leader, the promise is 1 s, and the limits have their defaults. The leader is
/// listed among the peers only if it is marked with a host, `-` or `v`.
inline TestCluster cluster(std::string_view voters, std::string_view observers) {
  TestCluster made;
  made.config.stamp = {Term{3}, 7};
  made.leader_view.leader = NodeId{1};
  for (PeerView view : nodes_in(voters)) {
    Member member = view.member;
    member.address = "n" + std::to_string(member.id.value);
    made.config.add(member);
    view.is_voter = true;
    const bool is_plain = view.host.empty() && view.can_do_work && !view.observer_only;
    if (member.id != made.leader_view.leader || !is_plain) made.leader_view.peers.push_back(view);
  }
  for (const PeerView& view : nodes_in(observers)) made.leader_view.peers.push_back(view);
  std::ranges::sort(made.leader_view.peers, {}, [](const PeerView& at) { return at.member.id; });
  return made;
}

}  // namespace duckduckgoose::membership
