#include "wire/events.hpp"

#include "wire/described_goose.hpp"
#include "wire/json_writer.hpp"

namespace duckduckgoose::wire {

// This type is outside the anonymous namespace, because fully_described<GooseEvent> fails if its
// members' types are local to this file.
struct FormerGoose {
  NodeId id{};
  Token token{};
};

BOOST_DESCRIBE_STRUCT(FormerGoose, (), (id, token))

namespace {

/// The payload of the `goose` and `no_goose` events. A `no_goose` event has no token, previous
/// goose or gap.
struct GooseEvent {
  std::string mode{};
  std::optional<Term> term{};
  std::optional<Token> token{};
  std::optional<GooseIdentity> goose{};
  std::optional<FormerGoose> previous{};
  std::optional<std::uint64_t> gap_ms{};
  std::string cause{};
  std::string cause_code{};
  std::optional<WallTime> at{};
  std::uint64_t sequence = 0;
};

struct MembersEvent {
  std::vector<NodeId> added{};
  std::vector<NodeId> removed{};
  std::vector<NodeId> promoted{};
  std::vector<NodeId> demoted{};
};

struct LinkEvent {
  NodeId id{};
  bool connected = false;
};

struct HealthEvent {
  bool healthy = false;
};

BOOST_DESCRIBE_STRUCT(GooseEvent, (),
                      (mode, term, token, goose, previous, gap_ms, cause, cause_code, at, sequence))
BOOST_DESCRIBE_STRUCT(MembersEvent, (), (added, removed, promoted, demoted))
BOOST_DESCRIBE_STRUCT(LinkEvent, (), (id, connected))
BOOST_DESCRIBE_STRUCT(HealthEvent, (), (healthy))

/// Formats a server-sent event. `data` is JSON on a single line. A node's events have an id, but a
/// service's events do not.
std::string event(std::string_view name, const NameStatus& status, std::string_view data) {
  std::string text{"event: "};
  text.append(name);
  if (status.name.empty()) {
    text += "\nid: " + std::to_string(status.starts) + "-" + std::to_string(status.sequence);
  }
  return text.append("\ndata: ").append(data).append("\n\n");
}

GooseEvent goose_event(const Status& status, const History& history) {
  GooseEvent event{.mode = std::string{enum_name(status.mode)},
                   .term = status.term,
                   .token = status.token,
                   .cause = status.cause,
                   .cause_code = status.cause_code,
                   .at = status.since,
                   .sequence = status.sequence};
  if (status.goose) event.goose = GooseIdentity{status.goose->id, status.goose->address};
  const auto& tenures = history.tenures;
  if (tenures.empty() || tenures.front().token != status.token) return event;
  if (!tenures.front().is_estimate("gap_ms")) event.gap_ms = tenures.front().gap_ms;
  if (tenures.size() > 1) event.previous = FormerGoose{tenures[1].goose.id, tenures[1].token};
  return event;
}

}  // namespace

std::string state_event(const NameStatus& status) {
  return event("state", status, to_json(status));
}

std::string events_between(const NameStatus& before, const NameStatus& after,
                           const History& history) {
  std::string events;
  const auto add = [&](std::string_view name, const auto& data) {
    events += event(name, after, json::stringify(data));
  };
  const bool is_new = after.goose && (!before.goose || before.token != after.token);
  const std::string_view move = is_new ? "goose" : before.goose && !after.goose ? "no_goose" : "";
  if (!after.name.empty()) return move.empty() ? events : event(move, after, to_json(after));
  if (!move.empty()) add(move, goose_event(after, is_new ? history : History{}));
  MembersEvent members;
  std::vector<LinkEvent> links;
  for (const MemberStatus& it : after.members) {
    const MemberStatus* const was = before.find(it.id);
    if (was == nullptr) {
      members.added.push_back(it.id);
      continue;
    }
    if (it.voter != was->voter) (it.voter ? members.promoted : members.demoted).push_back(it.id);
    if (it.connected != was->connected) links.push_back({it.id, it.connected});
  }
  for (const MemberStatus& it : before.members) {
    if (after.find(it.id) == nullptr) members.removed.push_back(it.id);
  }
  const std::size_t changes = members.added.size() + members.removed.size() +
                              members.promoted.size() + members.demoted.size();
  if (changes > 0) add("members", members);
  for (const LinkEvent& it : links) add("link", it);
  // Use the node's health, Status::healthy, which NameStatus::healthy shadows.
  const bool is_healthy = after.Status::healthy;
  if (before.Status::healthy != is_healthy) add("health", HealthEvent{is_healthy});
  return events;
}

}  // namespace duckduckgoose::wire
