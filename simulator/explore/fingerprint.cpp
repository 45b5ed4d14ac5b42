#include "explore/fingerprint.hpp"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <variant>
#include <vector>

#include "core/names.hpp"

namespace duckduckgoose::sim {

namespace {

/// Hashes values member by member. Each structured binding lists every member of its struct, so
/// adding a member breaks the build until this file is updated.
class Fingerprint {
 public:
  Fingerprint(const Renaming& names, Instant now, ElectionTimers timers)
      : names_(names), now_(now), timers_(timers) {}

  template <class... Parts>
  std::uint64_t of(const Parts&... parts) {
    (see(parts), ...);
    return hash_;
  }

 private:
  void see(std::uint64_t number) { hash_ = stirred(hash_ ^ number); }
  void see(bool flag) { see(std::uint64_t{flag}); }
  template <class Enum>
    requires std::is_enum_v<Enum>
  void see(Enum value) {
    see(static_cast<std::uint64_t>(value));
  }
  template <class Tag>
  void see(StrongInt<Tag> number) {
    see(number.value);
  }
  void see(NodeId id) { see(id == NodeId{} ? names_.size() : std::uint64_t{names_[place_of(id)]}); }
  void see(Duration length) { see(static_cast<std::uint64_t>(length.count())); }
  /// A deadline. All deadlines in the past are equivalent.
  void see(Instant end) { see(std::max(end - now_, Duration{0})); }
  /// A past time that still matters, such as when a round was sent.
  void see_past(Instant stamp) { see(now_ - stamp); }
  /// A partly random deadline. Only the step in which it is reached matters.
  void see_wait(Instant end) {
    see(std::max(end - now_ + time_step - Duration{1}, Duration{0}) / time_step);
  }
  void see(Duration::rep steps) { see(static_cast<std::uint64_t>(steps)); }

  template <class Value>
  void see(const std::optional<Value>& value) {
    see(value.has_value());
    if (value) see(*value);
  }
  template <class... Values>
  void see(const std::variant<Values...>& value) {
    see(std::uint64_t{value.index()});
    std::visit([this](const auto& it) { this->see(it); }, value);
  }
  /// Hashes the items regardless of their order. `of_item` hashes one item.
  template <class Items, class OfItem>
  void see_all(const Items& items, OfItem of_item) {
    std::uint64_t sum = 0;
    for (const auto& item : items) sum += of_item(Fingerprint{names_, now_, timers_}, item);
    see(sum);
  }
  template <class Item>
  void see(const std::vector<Item>& items) {
    see_all(items, [](Fingerprint print, const Item& item) { return print.of(item); });
  }

  // Parts of records and messages.
  void see(const Incarnation& it) { of(it.id, it.starts); }
  void see(const ConfigVersion& it) { of(it.term, it.version); }
  void see(const Member& it) {
    const auto& [id, address, may_lead] = it;
    of(id, may_lead);
  }
  void see(const RemovedNode& it) {
    const auto& [id, by] = it;
    of(id, by);
  }
  void see(const Configuration& it) {
    const auto& [stamp, token_base, promise, limits, members, removed, disabled] = it;
    of(stamp, promise, members, removed, disabled.size());
  }
  void see(const SeenPeer& it) {
    const auto& [who, saves] = it;
    see(who);
  }
  void see(const Record& it) {
    const auto& [saves, node, starts, cluster, term, voted_for, promise_max, config, seen, slot,
                 addresses] = it;
    of(node.id, starts, term, voted_for, promise_max, config, seen);
  }
  void see(const Release& it) {
    const auto& [incarnation, term, reason, successor, proof] = it;
    of(incarnation, term, reason, successor);
  }

  // Message bodies.
  void see(const Heartbeat& it) {
    const auto& [round, promise, cause] = it;
    of(round, promise);
  }
  void see(const HeartbeatReply& it) {
    const auto& [round, refused, aside] = it;
    of(round, refused, aside);
  }
  void see(const VoteRequest& it) {
    const auto& [pre, asked, round, promise, release] = it;
    of(pre, asked, round, promise, release);
  }
  void see(const VoteReply& it) {
    const auto& [pre, asked, round, ballot] = it;
    of(pre, asked, round, ballot);
  }
  void see(const Notice& it) {
    const auto& [leader, cause] = it;
    see(leader);
  }
  void see(const Rejected& it) { see(it.refusal); }
  void see(const Message& it) {
    const auto& [cluster, from, to, saves, term, stamp, config, body] = it;
    of(from, to, term, stamp, config, body);
  }

  // Core state.
  void see(const Promise& it) {
    const auto& [to, term, until] = it;
    if (until > now_) of(to, term, until);
  }
  void see(const Promises& it) { see(it.state()); }
  void see(const Releases& it) {
    const auto& [entries, last] = it.state();
    see_all(entries,
            [](Fingerprint print, const auto& entry) { return print.of(entry.who, entry.term); });
    see(last);
  }
  void see(const IncarnationTable& it) {
    see_all(it.state(), [](Fingerprint print, const auto& known) {
      const auto& [seen, is_cloned] = known;
      return print.of(seen, is_cloned);
    });
  }
  void see(const LinkedPeer& it) {
    const auto& [who, member] = it;
    of(who, member);
  }
  void see(const SentRound& it) {
    const auto& [id, stamp, promise] = it;
    of(id, promise);
    see_past(stamp);
  }
  void see(const Lease& it) {
    const auto& [rounds, counted] = it.state();
    see_all(rounds, [](Fingerprint print, const SentRound& round) { return print.of(round); });
    see_all(counted, [this](Fingerprint print, const auto& known) {
      const auto& [voter, deadline, promise, heard] = known;
      return print.of(voter, deadline, promise, now_ - heard);
    });
  }

  void see(const Rival& it) {
    const auto& [id, asked, since, heard_at, was_granted] = it;
    of(id, asked, was_granted);
    if (timers_ == ElectionTimers::omitted) return;
    see_past(since);
    see_past(heard_at);
  }

  // Roles.
  void see(const Follower& it) {
    const auto& [leader, heard, campaign_at, cause] = it;
    see(leader);
    // Without a leader, a search tick ends this wait.
    if (leader || timers_ == ElectionTimers::included) see_wait(campaign_at);
  }
  void see(const PreCandidate& it) {
    const auto& [round, asked, retry_at, stale_at, hurries, cause, granted] = it;
    of(round, asked, stale_at, granted);
    if (timers_ == ElectionTimers::omitted) return;
    see_wait(retry_at);
    see(hurries);
  }
  void see(const Candidate& it) {
    const auto& [round, retry_at, give_up_at, cause, granted, refused] = it;
    of(round, granted, refused);
    see_wait(give_up_at);
    if (timers_ == ElectionTimers::included) see_wait(retry_at);
  }
  void see(const Leader::Progress& it) {
    const auto& [id, heard, acknowledged, aside_until] = it;
    of(id, acknowledged, aside_until);
    see_past(heard);
  }
  void see(const Leader::Change& it) {
    const auto& [ticket, before] = it;
    see(before);
  }
  void see(const Leader::PendingConfirm& it) { see_past(it.requested_at); }
  void see(const DrainRequest& it) {
    const auto& [reason, successor, ticket] = it;
    of(reason, successor);
  }
  void see(const Leader& it) {
    const auto& [tenure, cause, lease, since, last_round_at, heartbeat_at, notice_at, progress,
                 change, inherited_stamp, confirms, drain] = it;
    of(tenure.term, lease, heartbeat_at, notice_at, progress, change, inherited_stamp, confirms,
       drain);
    see_past(last_round_at);
  }

  const Renaming& names_;
  Instant now_;
  ElectionTimers timers_;
  std::uint64_t hash_ = 0;
};

}  // namespace

std::uint64_t fingerprint(const Raft& core, Instant now, const Renaming& names,
                          ElectionTimers timers) {
  return std::apply(
      [&](const auto&... parts) { return Fingerprint{names, now, timers}.of(parts...); },
      core.state());
}

std::uint64_t fingerprint(const Message& message, const Renaming& names) {
  return Fingerprint{names, Instant{}, ElectionTimers::omitted}.of(message);
}

}  // namespace duckduckgoose::sim
