#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "explore/fingerprint.hpp"
#include "explore/holder_machine.hpp"
#include "names/grant_history.hpp"
#include "names/name_agent.hpp"
#include "names/name_allocator.hpp"
#include "names/runner_lease.hpp"

namespace duckduckgoose::sim {

/// The members of each struct that Hasher supports.
inline auto parts(const Incarnation& it) { return std::tie(it.id, it.starts); }
inline auto parts(const Tenure& it) { return std::tie(it.term, it.token); }
inline auto parts(const names::Echo& it) { return std::tie(it.confirms, it.own_delay); }
inline auto parts(const names::DelayLister::Listed& it) { return std::tie(it.since, it.until); }
inline auto parts(const names::DelayEchoes::Heard& it) {
  return std::tie(it.is_saved, it.unlisted_at);
}
inline auto parts(const names::DelayLister& it) { return it.state(); }
inline auto parts(const names::VipOwners& it) { return it.state(); }
inline auto parts(const names::DelayEchoes& it) { return it.state(); }
inline auto parts(const HolderList& it) {
  return std::tie(it.term, it.list.version, it.list.names);
}
inline auto parts(const names::Claim& it) {
  return std::tie(it.name, it.is, it.token, it.priority, it.delay, it.stopped, it.blocks, it.link,
                  it.last_resort, it.keeps_vip, it.lapsed, it.default_delay, it.echo, it.vips);
}
inline auto parts(const names::RenewRequest& it) {
  return std::tie(it.number, it.term, it.as, it.list);
}
inline auto parts(const names::Grant& it) {
  return std::tie(it.name, it.token, it.late, it.delayed);
}
inline auto parts(const names::OtherTurn& it) { return std::tie(it.name, it.token); }
inline auto parts(const names::RenewResponse& it) {
  return std::tie(it.number, it.lasts, it.yours, it.end, it.promise, it.elsewhere);
}
inline auto parts(const names::NameAllocator::Entry& it) {
  return std::tie(it.holder, it.token, it.until, it.late, it.given_up_by, it.must_move, it.stopping,
                  it.delay, it.is_granted, it.full_grant_length, it.vips, it.had_unlisted_vips);
}
inline auto parts(const names::NameAllocator::LastTurn& it) {
  return std::tie(it.token, it.must_move, it.before_election, it.successor, it.expired_on,
                  it.holders.ids);
}
inline auto parts(const names::NameAllocator::Block& it) { return std::tie(it.until, it.turn); }
inline auto parts(const names::NameAllocator::Node& it) {
  return std::tie(it.who, it.number, it.list_number, it.list, it.last_request_at, it.transport,
                  it.has_request, it.is_urgent, it.blocks, it.has_restarted);
}
inline auto parts(const names::NameAgent::Entry::AttachedRunner& it) {
  return std::tie(it.id, it.priority, it.attached_at, it.vips);
}
inline auto parts(const names::NameAgent::Entry& it) {
  return std::tie(it.runners, it.is, it.last_request_at, it.turn, it.token, it.until,
                  it.first_granted_at, it.late, it.must_end, it.is_over, it.ended_at, it.held_until,
                  it.is_end_deferred, it.delay, it.blocks, it.is_stopped, it.is_inherited, it.link,
                  it.last_resort, it.keeps_vip_after, it.is_superseded, it.repeats_left,
                  it.default_delay, it.is_delayed, it.vips, it.vips_after);
}
inline auto parts(const names::NameAgent::SentRequest& it) { return std::tie(it.number, it.at); }
inline auto parts(const HolderMail& it) { return std::tie(it.node, it.step, it.content); }
inline auto parts(const names::NameAgent& it) { return it.state(); }
inline auto parts(const names::NameAllocator& it) { return it.state(); }
inline auto parts(const names::GrantLimit& it) { return it.state(); }
inline auto parts(const names::GrantHistory& it) { return it.state(); }
inline auto parts(const names::RunnerLease& it) { return it.state(); }

/// Hashes many values into one number. Collisions are negligibly unlikely.
class Hasher {
 public:
  template <class... T>
  void add(const T&... values) {
    (add_one(values), ...);
  }
  [[nodiscard]] std::uint64_t value() const { return sum_; }

 private:
  void mix(std::uint64_t number) { sum_ = stirred(sum_ ^ number); }

  template <class T>
    requires(std::integral<T> || std::is_enum_v<T>)
  void add_one(T value) {
    mix(static_cast<std::uint64_t>(value));
  }
  template <class Tag>
  void add_one(StrongInt<Tag> value) {
    mix(value.value);
  }
  void add_one(Duration value) { mix(static_cast<std::uint64_t>(value.count())); }
  void add_one(Instant value) { add_one(value.time_since_epoch()); }
  void add_one(const std::string& value) { mix(std::hash<std::string>{}(value)); }
  template <class T>
  void add_one(const std::optional<T>& value) {
    mix(value ? 1 : 0);
    if (value) add_one(*value);
  }
  template <class... T>
  void add_one(const std::variant<T...>& value) {
    mix(value.index());
    std::visit([this](const auto& it) { this->add_one(it); }, value);
  }
  template <class A, class B>
  void add_one(const std::pair<A, B>& value) {
    add(value.first, value.second);
  }
  template <class List>
    requires requires(const List& it) {
      it.begin();
      it.size();
    }
  void add_one(const List& list) {
    mix(list.size());
    for (const auto& it : list) add_one(it);
  }
  template <class T>
    requires requires(const T& it) { parts(it); }
  void add_one(const T& value) {
    std::apply([this](const auto&... members) { this->add(members...); }, parts(value));
  }

  std::uint64_t sum_ = 0;
};

template <class... T>
[[nodiscard]] std::uint64_t print_of(const T&... values) {
  Hasher print;
  print.add(values...);
  return print.value();
}

}  // namespace duckduckgoose::sim
