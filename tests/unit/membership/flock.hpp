#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "membership/bootstrap.hpp"
#include "membership/reconcile.hpp"

namespace duckduckgoose::membership {

/// Real Raft cores on a network without delay or loss. The leader calls reconcile() after every
/// step.
class Flock {
 public:
  Flock() { found(); }

  /// Adds a new node and connects it to all live nodes.
  NodeId join() {
    const NodeId id{cores_.size() + 1};
    Record record = started(id);
    const Raft& founder = cores_.at(NodeId{1});
    cores_.emplace(
        id, Raft{record, {.nonce = {static_cast<std::uint8_t>(id.value)}, .seed = id.value}, now_});
    step(id, EnrolEvent{founder.record().cluster, founder.record().config});
    for (const auto& [other, core] : cores_) {
      if (other == id || is_dead(other)) continue;
      step(other, link_to(cores_.at(id)));
      step(id, link_to(core));
    }
    settle();
    return id;
  }

  void kill(NodeId id) {
    dead_.push_back(id);
    for (const auto& [other, core] : cores_) {
      if (!is_dead(other)) step(other, LinkDown{id});
    }
    settle();
  }

  /// Stops the node without closing its connections, so the others notice only that it no longer
  /// responds.
  void freeze(NodeId id) { dead_.push_back(id); }

  void remove(NodeId id) {
    removals_.push_back(id);
    settle();
  }

  void run(Duration length) {
    const Instant end = now_ + length;
    while (true) {
      std::optional<NodeId> next;
      for (const auto& [id, at] : wake_at_) {
        if (!is_dead(id) && (!next || at < wake_at_.at(*next))) next = id;
      }
      if (!next || wake_at_.at(*next) > end) break;
      now_ = std::max(now_, wake_at_.at(*next));
      step(*next, Tick{});
      settle();
    }
    now_ = end;
  }

  /// Kills the next voter that is added for the reason `when`, before that voter can acknowledge
  /// the change.
  void kill_on_change(ChangeReason when) { kill_on_ = when; }

  [[nodiscard]] const Raft* leader() const {
    for (const auto& [id, core] : cores_) {
      if (!is_dead(id) && core.leader() != nullptr) return &core;
    }
    return nullptr;
  }
  [[nodiscard]] std::vector<std::uint64_t> voters() const {
    std::vector<std::uint64_t> numbers;
    for (const Member& it : leader()->record().config.members) numbers.push_back(it.id.value);
    return numbers;
  }
  [[nodiscard]] const Raft& core(NodeId id) const { return cores_.at(id); }
  [[nodiscard]] Instant now() const { return now_; }
  std::vector<ChangeReason> reasons() { return std::exchange(reasons_, {}); }

 private:
  struct Delivery {
    NodeId to;
    Message message;
  };

  static std::string address_of(NodeId id) { return "n" + std::to_string(id.value); }

  static LinkUp link_to(const Raft& core) {
    const Record& record = core.record();
    return {core.self(), record.saves, address_of(core.self().id), record.node.may_lead};
  }

  static Record started(NodeId id) {
    Record record;
    record.node = {.id = id, .born = 1'000 + id.value, .may_lead = true};
    return count_start(record);
  }

  void found() {
    const Record record = started(NodeId{1});
    cores_.emplace(NodeId{1}, Raft{record, {.nonce = {1}, .seed = 1}, now_});
    step(NodeId{1}, bootstrap_alone(record, "pond", address_of(NodeId{1})));
    run(promise_default);
  }

  [[nodiscard]] bool is_dead(NodeId id) const {
    return std::ranges::find(dead_, id) != dead_.end();
  }

  void step(NodeId id, const Event& event) {
    const Effects effects = cores_.at(id).step(now_, event);
    for (const Message& it : effects.send) post_.push_back({it.to, it});
    for (const auto& [other, core] : cores_) {
      const bool gets_notice =
          effects.notice && other != id &&
          !std::ranges::binary_search(cores_.at(id).heartbeat_targets(), other);
      if (gets_notice) post_.push_back({other, *effects.notice});
    }
    if (effects.wake_at) wake_at_.insert_or_assign(id, *effects.wake_at);
  }

  /// Delivers messages until none is in flight, and lets the leader reconcile its voters along the
  /// way.
  void settle() {
    std::size_t deliveries = 0;
    do {
      while (!post_.empty()) {
        if (++deliveries > deliveries_max) {
          ADD_FAILURE() << "expected the voters to settle, but messages are still in flight after "
                        << deliveries_max << " deliveries";
          return post_.clear();
        }
        const Delivery delivery = std::move(post_.front());
        post_.pop_front();
        if (is_dead(delivery.to) || is_dead(delivery.message.from.id)) continue;
        step(delivery.to, Received{delivery.message});
        look_after_voters();
      }
      look_after_voters();
    } while (!post_.empty());
  }

  void look_after_voters() {
    const Raft* const core = leader();
    if (core == nullptr) return;
    const auto leader_view = leader_view_of(*core, now_, removals_);
    if (!leader_view) return;
    const NodeId self = core->self().id;
    const Configuration& config = core->record().config;
    if (const auto upkeep = reconcile(config, *leader_view)) {
      reasons_.push_back(upkeep->why);
      if (const auto* add = std::get_if<AddVoter>(&upkeep->edit); add && kill_on_ == upkeep->why) {
        kill_on_.reset();
        dead_.push_back(add->member.id);
      }
      step(self, ChangeRequest{upkeep->edit, Ticket{2}});
    } else if (const auto successor = handover_due(config, *leader_view)) {
      step(self, DrainRequest{ReleaseReason::removed, *successor, Ticket{1}});
    }
  }

  /// The maximum number of messages delivered per instant of simulated time. Without it, a wrong
  /// change that is repeatedly made and undone would hang the test.
  static constexpr std::size_t deliveries_max = 10'000;

  Instant now_ = Instant{} + std::chrono::hours{1};
  std::map<NodeId, Raft> cores_;
  std::map<NodeId, Instant> wake_at_;
  std::vector<NodeId> dead_;
  std::deque<Delivery> post_;
  std::vector<NodeId> removals_;
  std::vector<ChangeReason> reasons_;
  std::optional<ChangeReason> kill_on_;
};

}  // namespace duckduckgoose::membership
