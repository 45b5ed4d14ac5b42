#include "core/chaos.hpp"

#include <algorithm>

#include "core/names.hpp"

namespace duckduckgoose::sim {

namespace {

/// A clock with a random offset, running at the slowest or fastest allowed rate or somewhere in
/// between.
NodeClock any_clock(Prng& prng) {
  std::int64_t rate = NodeClock::slowest;
  switch (prng.below(5)) {
    case 0:
    case 1:
      break;
    case 2:
    case 3:
      rate = NodeClock::fastest;
      break;
    default:
      rate += static_cast<std::int64_t>(prng.below(NodeClock::fastest - NodeClock::slowest + 1));
  }
  constexpr Duration longest_up = std::chrono::hours{24 * 365};
  return {rate, Instant{prng.below(4) == 0 ? Duration{0} : prng.up_to(longest_up)}};
}

/// The last place is reserved for clones, so it is always willing to vote.
membership::Profile any_profile(Prng& prng, const std::string& address, std::size_t hosts,
                                bool wants_vote) {
  membership::Profile profile{.address = address};
  profile.host = std::string(1, static_cast<char>('a' + prng.below(hosts)));
  if (prng.below(3) != 0) profile.work = {"command"};
  if (prng.below(3) == 0) profile.priority += static_cast<int>(prng.below(3)) - 1;
  profile.observer_only = !wants_vote && prng.below(4) == 0;
  return profile;
}

/// A run fails if there is still no goose this many promises after the faults stop. The stricter
/// limits in docs/internals/testing.md (3 promises at the median, 6 at the 99.9th percentile) apply
/// across many runs.
constexpr int goose_due_within = 20;

/// Within this many promises after the faults, every change must take effect or be reported lost.
constexpr int answered_within = 3;

/// There must be a stable goose after this many promises.
constexpr int settled_within = 6;

}  // namespace

Chaos::Chaos(std::uint64_t seed, bool with_names)
    : prng_(seed * 0x9e3779b97f4a7c15U + 1), plan_(make_plan(prng_)), world_(prng_.next()) {
  std::vector<PlaceIndex> voters;
  for (std::size_t i = 0; i < plan_.voters + plan_.spares; ++i) {
    const bool is_witness = plan_.has_witness && i == 1;
    const PlaceIndex place =
        world_.add_place("n" + std::to_string(i + 1), any_clock(prng_), !is_witness);
    world_.place(place).sluggish = plan_.sluggish;
    world_.place(place).sluggish_max = plan_.promise / 4;
    if (i < plan_.voters) voters.push_back(place);
    const bool wants_vote = i < plan_.voters || i + 1 == plan_.voters + plan_.spares;
    if (plan_.hosts > 0) {
      world_.place(place).profile =
          any_profile(prng_, world_.places()[place].address, plan_.hosts, wants_vote);
    }
    world_.place(place).profile.is_witness = is_witness;
  }
  world_.profiles = plan_.hosts > 0;
  clones_place_ = plan_.voters + plan_.spares - 1;
  Limits limits;
  limits.voters = prng_.below(2) == 0 ? 3 : 5;
  limits.replace_after = plan_.promise * 4;
  limits.shrink_after = plan_.promise * 12;
  world_.found(voters, plan_.promise, limits);
  world_.upkeep = plan_.upkeep;
  world_.faults = plan_.faults;
  world_.disk_speed = plan_.disk_speed;
  world_.work_ends_within = plan_.work_ends_within;
  world_.proof_within = plan_.promise / 10;
  world_.keepers = plan_.keepers && plan_.keepers_watch;
  world_.keeper_speed = plan_.keeper_speed;
  if (with_names) world_.use_names(seed);
}

ChaosResult Chaos::run() {
  ChaosResult result;
  many_faults();
  if (!world_.violation()) clear_sky(result);
  result.violation = world_.violation();
  result.counts = world_.counts();
  result.simulated = world_.now().time_since_epoch();
  result.elections = world_.checker().tenures();
  result.changes = world_.checker().configurations().changes();
  result.digest = world_.digest();
  return result;
}

void Chaos::many_faults() {
  for (PlaceIndex place = 0; place < clones_place_; ++place) world_.start(place);
  const TrueTime end = world_.now() + plan_.promise * 400;
  while (world_.counts().events < plan_.events && world_.now() < end && !world_.violation()) {
    run_until(world_.now() + prng_.up_to(plan_.gap_max));
    if (!world_.violation()) act();
  }
}

/// Runs until `end`, performing deferred actions as they fall due.
void Chaos::run_until(TrueTime end) {
  while (!world_.violation()) {
    const auto next = std::ranges::min_element(later_, {}, &Later::at);
    if (next == later_.end() || next->at > end) break;
    const Later due = *next;
    later_.erase(next);
    world_.run_until(due.at);
    switch (due.what) {
      case Later::What::resume:
        world_.resume(due.a);
        break;
      case Later::What::start:
        world_.start(due.a);
        break;
      case Later::What::heal:
        world_.heal(due.a, due.b);
        world_.heal(due.b, due.a);
        break;
    }
  }
  world_.run_until(end);
}

void Chaos::later(Later::What what, PlaceIndex a, PlaceIndex b, Duration delay) {
  later_.push_back({world_.now() + delay, what, a, b});
}

/// True if a goose is required: a majority of the newest configuration on any disk is alive,
/// including a voter that is allowed to lead.
bool Chaos::goose_is_due() const {
  const Configuration* const newest = world_.checker().configurations().newest();
  if (newest == nullptr) return false;
  std::size_t living = 0;
  bool may_lead = false;
  for (PlaceIndex place = 0; place < world_.places().size(); ++place) {
    if (!world_.lives(place) || !newest->has(world_.id(place))) continue;
    ++living;
    may_lead |= newest->may_lead(world_.id(place));
  }
  return may_lead && living >= majority_of(newest->members.size());
}

/// A restarted node waits out the longest promise that it might have made (rule 6).
Duration Chaos::longest_promise() const {
  Duration longest = plan_.promise;
  for (const Place& place : world_.places()) {
    if (!place.disk) continue;
    longest = std::max({longest, place.disk->promise_max, place.disk->config.promise});
  }
  return longest;
}

void Chaos::clear_sky(ChaosResult& result) {
  later_.clear();
  if (world_.has_names()) world_.calm_names();
  world_.heal_all();
  world_.faults = {};
  world_.disk_speed = {};
  for (PlaceIndex place = 0; place < world_.places().size(); ++place) {
    world_.place(place).sluggish = 0;
    world_.place(place).doom.reset();
    world_.resume(place);
    world_.end_work(place);
    if (place != clones_place_) world_.start(place);
  }
  // A slow save counts as a fault, so wait for the last one to finish.
  while (std::ranges::any_of(world_.places(), &Place::busy) && !world_.violation()) {
    world_.run_for(plan_.promise / 10);
  }
  // Let the keepers kill any nodes that are still hung, then restart those nodes as a service
  // manager would.
  world_.run_for(plan_.promise / 2);
  for (PlaceIndex place = 0; place < clones_place_; ++place) world_.start(place);
  world_.dial_all();
  const TrueTime began = world_.now();
  const Duration promise = longest_promise();
  result.was_due = goose_is_due();
  if (!result.was_due) {
    if (plan_.upkeep && !plan_.goes_behind_upkeep()) {
      world_.checker().violate("majority", "is lost, and upkeep alone has changed the voters",
                               world_.now());
    }
    world_.run_for(promise);
    return;
  }
  result.is_clean = prng_.below(2) == 0;
  if (result.is_clean) world_.lose_messages();
  result.had_goose = world_.goose().has_value();
  world_.run_for(promise * settled_within);
  while (!world_.goose() && !world_.violation()) {
    world_.run_for(promise / 10);
    if (world_.now() - began > promise * goose_due_within) {
      world_.checker().violate("liveness",
                               "no goose within " + std::to_string(goose_due_within) +
                                   " promises after the faults had stopped",
                               world_.now());
    }
  }
  const Duration waited = std::max(Duration{0}, world_.checker().last_tenure_began() - began);
  result.goose_after = static_cast<double>(waited.count()) / static_cast<double>(promise.count());
  const std::size_t tenures = world_.checker().tenures();
  // A goose that cannot do the work hands over as soon as a capable node becomes a voter.
  const bool may_stay = goose_can_work();
  if (world_.goose()) {
    world_.confirm(*world_.goose());
    world_.change(*world_.goose(), ChangeSettings{.promise = plan_.promise, .limits = {}});
  }
  world_.run_for(promise * 4);
  if (prng_.below(50) == 0) long_calm(promise);
  result.stayed = (world_.checker().tenures() == tenures || !may_stay) && world_.goose();
  const auto waits = world_.checker().unanswered_since();
  if (waits && world_.now() - *waits > promise * answered_within) {
    world_.checker().violate(
        "liveness", "a question of " + in_ms(waits->time_since_epoch()) + " is not answered yet",
        world_.now());
  }
  if (world_.has_names() && result.stayed) expect_holders(promise);
  if (plan_.upkeep && result.is_clean && result.stayed) expect_right_voters(promise);
}

/// Checks that every name gets a holder and keeps it while the goose is stable.
void Chaos::expect_holders(Duration promise) {
  const std::size_t tenures = world_.checker().tenures();
  world_.run_for(promise * 4);
  const std::vector<Token> held = world_.held_tokens();
  world_.run_for(promise * 3);
  if (world_.checker().tenures() != tenures || !world_.goose()) return;
  if (held.size() != Holders::names) {
    world_.checker().violate("vacant", "a name has no holder although all is well", world_.now());
  } else if (world_.held_tokens() != held) {
    world_.checker().violate("vacant", "a holder has lost its name although all is well",
                             world_.now());
  }
}

/// Waits for the goose to finish all delayed changes, such as replacing dead voters. After that,
/// the configuration must stay the same.
void Chaos::long_calm(Duration promise) {
  world_.run_for(promise * 6);
  const auto& history = world_.checker().configurations();
  const std::size_t changes = history.changes();
  const std::optional<PlaceIndex> goose = world_.goose();
  const auto lives = [&](const Member& it) {
    return world_.lives(place_of(it.id)) && world_.id(place_of(it.id)) == it.id;
  };
  const bool all_live = goose && std::ranges::all_of(history.newest()->members, lives);
  world_.run_for(promise * 90);
  if (plan_.upkeep && all_live && world_.goose() == goose && history.changes() != changes) {
    world_.checker().violate("upkeep", "the voters were changed although all of them live",
                             world_.now());
  }
}

void Chaos::expect_right_voters(Duration promise) {
  const auto is_due = [&] { return world_.goose() && world_.due_change(*world_.goose()); };
  if (is_due()) world_.run_for(promise);  // it might only just have become due
  const Configuration* const newest = world_.checker().configurations().newest();
  if (newest->members.size() % 2 == 0 || is_due()) {
    world_.checker().violate("upkeep", "not the right voters at rest: " + names_of(*newest),
                             world_.now());
  }
  if (plan_.hosts > 0 && newest->members.size() >= 3) expect_spread(*newest);
  // A goose waits two promises before handing leadership back to its predecessor.
  if (work_is_elsewhere()) world_.run_for(promise * 4);
  if (work_is_elsewhere()) {
    world_.checker().violate("work", "the goose cannot do the work, and another voter can",
                             world_.now());
  }
}

bool Chaos::goose_can_work() const {
  if (!world_.goose() || plan_.hosts == 0) return true;
  const Place& goose = world_.places()[*world_.goose()];
  return membership::can_do(goose.profile, membership::all_work(goose.known));
}

/// True if the goose cannot do the work but another voter can, and that voter is allowed to lead
/// and is not standing aside.
bool Chaos::work_is_elsewhere() const {
  if (goose_can_work()) return false;
  const Place& goose = world_.places()[*world_.goose()];
  const std::vector<std::string> work = membership::all_work(goose.known);
  const Leader* const leader = goose.process->leader();
  const auto could_lead = [&](const Member& it) {
    const auto* seen = leader->find(it.id);
    const Place& place = world_.places()[place_of(it.id)];
    const bool stands = it.may_lead && !place.profile.observer_only && seen != nullptr &&
                        seen->aside_until <= goose.clock.at(world_.now());
    return stands && membership::can_do(place.profile, work);
  };
  return std::ranges::any_of(goose.process->record().config.members, could_lead);
}

/// Checks that no host has at least two votes more than the host of an eligible non-voter. This
/// ensures that no host holds a majority when that is avoidable.
void Chaos::expect_spread(const Configuration& config) {
  const auto profile_of = [&](const Member& it) -> const membership::Profile& {
    return world_.places()[place_of(it.id)].profile;
  };
  const auto votes_on = [&](const std::string& host) {
    return std::ranges::count_if(config.members,
                                 [&](const Member& it) { return profile_of(it).host == host; });
  };
  const Leader* const leader = world_.places()[*world_.goose()].process->leader();
  for (PlaceIndex place = 0; place < clones_place_; ++place) {
    const Place& observer = world_.places()[place];
    const NodeId id = world_.id(place);
    const membership::Profile& profile = observer.profile;
    const bool could_vote = leader->find(id) != nullptr && observer.may_lead &&
                            !profile.is_cordoned && !profile.observer_only && !config.has(id) &&
                            !config.removed_by(id);
    if (!could_vote) continue;
    for (const Member& voter : config.members) {
      if (voter.id == world_.id(*world_.goose())) continue;
      if (votes_on(profile_of(voter).host) > votes_on(profile.host) + 1) {
        world_.checker().violate("spread",
                                 name_of(voter.id) + " votes, and " + name_of(id) +
                                     " is on a host with fewer votes: " + names_of(config),
                                 world_.now());
      }
    }
  }
}

}  // namespace duckduckgoose::sim
