#include <algorithm>

#include "core/names.hpp"
#include "core/world.hpp"

/// Simulated keepers. The real KeeperCore receives what a node would send it, and its effects are
/// applied as in production.
namespace duckduckgoose::sim {

void World::hire_keeper(PlaceIndex index) {
  Place& place = places_[index];
  place.keeper = keepers_.size();
  keepers_.push_back({.guard = {},
                      .place = index,
                      .life = place.life,
                      .who = place.process->self(),
                      .lives = true,
                      .works = place.works,
                      .promise = {},
                      .beat_at = {},
                      .wake_at = {},
                      .proof = {}});
}

void World::tell_keeper(PlaceIndex index, const keeper::Event& event) {
  if (const auto keeper = places_[index].keeper) give_keeper(*keeper, event);
}

/// Sends a Beat at the same rate as a real node, rather than after every step.
void World::send_beat(PlaceIndex index, bool at_once) {
  const Place& place = places_[index];
  if (!place.keeper || !place.process) return;
  Watcher& watcher = keepers_[*place.keeper];
  const Duration promise = place.process->record().config.promise;
  const Instant now = place.clock.at(now_);
  const bool is_due =
      watcher.promise != promise || now >= watcher.beat_at + keeper::beat_interval(promise);
  if (!at_once && !is_due) return;
  watcher.promise = promise;
  watcher.beat_at = now;
  tell_keeper(index, keeper::Beat{promise, place.process->lease_end()});
}

/// The keeper learns of the death, as if from waitid(). If the process had no keeper, it gets one
/// now, and that keeper first receives the events that it missed.
void World::see_death(PlaceIndex index) {
  Place& place = places_[index];
  const bool was_watched = place.keeper.has_value();
  if (!was_watched) hire_keeper(index);
  Watcher& watcher = keepers_[*place.keeper];
  for (const Member& member : place.disk->config.members) {
    if (member.id == watcher.who.id) continue;
    watcher.proof.push_back({.cluster = the_cluster,
                             .from = watcher.who,
                             .to = member.id,
                             .saves = place.disk->saves,
                             .term = place.disk->term,
                             .stamp = place.disk->config.stamp,
                             .config = {},
                             .body = Release{watcher.who, {}, ReleaseReason::dead, std::nullopt}});
  }
  tell_keeper(index, keeper::VoterCount{watcher.proof.size()});
  if (!was_watched) {
    tell_keeper(index, keeper::HoldGranted{place.clock.at(place.held_until)});
    if (place.works) tell_keeper(index, keeper::WorkBegan{});
  }
  tell_keeper(index, keeper::NodeEnded{});
}

void World::give_keeper(KeeperIndex keeper, const keeper::Event& event) {
  Watcher& watcher = keepers_[keeper];
  if (!watcher.lives) return;
  const NodeClock& clock = places_[watcher.place].clock;
  const keeper::Effects orders = watcher.guard.step(clock.at(now_), event);
  const auto plan = [&](EntryKind what, TrueTime at) {
    queue_.push({.at = at,
                 .detail = keeper,
                 .what = what,
                 .place = static_cast<std::uint8_t>(watcher.place)});
  };
  if (orders.wake_at) {
    const TrueTime wake_at = std::max(now_, clock.when(*orders.wake_at));
    if (!watcher.wake_at || wake_at < *watcher.wake_at) {
      const bool is_late = keeper_speed.slow > 0 && prng_.below(1000) < keeper_speed.slow;
      watcher.wake_at = wake_at + (is_late ? prng_.up_to(keeper_speed.slow_max) : Duration{0});
      watcher.is_late = is_late;
      excuse(watcher);
      plan(EntryKind::keeper_wakes, *watcher.wake_at);
    }
  }
  if (orders.kill_work) {
    plan(EntryKind::kept_work_ends, now_);
  } else if (orders.end_work) {
    plan(EntryKind::kept_work_ends, now_ + prng_.up_to(work_ends_within.value_or(Duration{0})));
  }
  if (orders.send_release) plan(EntryKind::proof, now_ + prng_.up_to(proof_within));
  if (orders.exit) watcher.lives = false;
  if (orders.kill_node) plan(EntryKind::keeper_kills, now_ + prng_.up_to(proof_within));
}

/// While a node is stalled and its keeper is late, nothing can kill the command.
/// docs/internals/safety.md documents this limit, so the checker must not report it.
void World::excuse(const Watcher& watcher) {
  const Place& place = places_[watcher.place];
  const bool node_stands_still = place.life == watcher.life && (place.stopped || place.busy);
  if (watcher.is_late && node_stands_still) checker_.contained(watcher.who, false);
}

void World::keeper_kills(KeeperIndex keeper) {
  const Watcher& watcher = keepers_[keeper];
  if (places_[watcher.place].life != watcher.life) return;
  if (log_ != nullptr) note("the keeper of " + name_of(watcher.who.id) + " kills it");
  kill(watcher.place, Keeper::tells);
}

void World::wake_keeper(KeeperIndex keeper, TrueTime at) {
  Watcher& watcher = keepers_[keeper];
  if (watcher.wake_at != at) return;  // superseded by another wake-up
  excuse(watcher);
  watcher.wake_at.reset();
  watcher.is_late = false;
  // A node sends beats on its own timer, so only a stalled node misses them.
  const Place& place = places_[watcher.place];
  const bool beats = place.life == watcher.life && place.process && !place.stopped && !place.busy;
  if (beats) send_beat(watcher.place, true);
  give_keeper(keeper, keeper::Tick{sight_of(watcher)});
}

/// The node's state as its keeper sees it. A slow save or step does not count as a hang.
ProcessSample World::sight_of(const Watcher& watcher) const {
  using State = ProcessSample::State;
  const Place& place = places_[watcher.place];
  if (place.life == watcher.life && place.stopped) return {.state = State::stopped};
  const bool is_busy = place.life == watcher.life && place.busy;
  return {.state = is_busy ? State::blocked : State::sleeping};
}

void World::kept_work_ends(KeeperIndex keeper) {
  Watcher& watcher = keepers_[keeper];
  if (!watcher.works) return;
  if (places_[watcher.place].life == watcher.life) return end_work(watcher.place);
  watcher.works = false;
  checker_.contained(watcher.who, false);
  give_keeper(keeper, keeper::WorkEnded{});
}

void World::prove(KeeperIndex keeper) {
  const Watcher& watcher = keepers_[keeper];
  checker_.proven_dead(watcher.who, now_);
  if (std::ranges::find(told_, keeper) == told_.end()) told_.push_back(keeper);
  for (const Message& message : watcher.proof) {
    if (const auto to = receiver_of(message.to)) send_to(watcher.place, *to, Message{message});
  }
}

void World::repeat_release(std::size_t nth) {
  if (nth < told_.size()) prove(told_[nth]);
}

}  // namespace duckduckgoose::sim
