#include "explore/record_world.hpp"

#include <algorithm>

#include "explore/holder_machine.hpp"
#include "explore/holder_prints.hpp"

namespace duckduckgoose::sim {

namespace {

/// True if a read can return a lower token than an earlier read did. Only then does the highest
/// token matter.
bool may_go_back(const RecordState& state) {
  return state.backup || state.left.backups + state.left.deletions > 0 || !state.store.record;
}

/// Renumbers a state's tokens and nonces, so that states that differ only in those are equivalent.
class Numbers {
 public:
  explicit Numbers(const RecordState& state) {
    tokens_.push_back(state.token);
    for (const elector::ReadResult* it :
         {&state.store, &state.before, state.backup ? &*state.backup : nullptr}) {
      if (it == nullptr) continue;
      if (it->record) tokens_.push_back(it->record->token);
      nonces_.push_back(it->record ? it->record->nonce : 0);
    }
    for (const RecordWrite& it : state.writes) tokens_.push_back(it.swap.record.token);
    for (const RecordMachine& it : state.machines) {
      if (it.claim && it.claim->until()) tokens_.push_back(it.claim->token());
      if (it.claim && may_go_back(state)) tokens_.push_back(std::get<top>(it.claim->state()));
    }
    std::ranges::sort(tokens_);
    tokens_.erase(std::ranges::unique(tokens_).begin(), tokens_.end());
    // Writes are unordered, so sort them by content.
    std::vector<std::pair<std::uint64_t, std::uint64_t>> writes;
    for (const RecordWrite& it : state.writes) {
      const std::uint64_t replaces = it.swap.version.empty() ? 0 : std::stoull(it.swap.version);
      writes.emplace_back(print(it.swap.record) ^ of(replaces), it.swap.record.nonce);
    }
    std::ranges::sort(writes);
    for (const auto& [print, nonce] : writes) {
      writes_.push_back(print);
      nonces_.push_back(nonce);
    }
  }

  [[nodiscard]] std::size_t of(Token token) const {
    return static_cast<std::size_t>(std::ranges::lower_bound(tokens_, token) - tokens_.begin());
  }
  [[nodiscard]] std::size_t of(std::uint64_t nonce) const {
    return static_cast<std::size_t>(std::ranges::find(nonces_, nonce) - nonces_.begin());
  }
  /// True if no read can return this nonce again.
  [[nodiscard]] bool is_gone(std::uint64_t nonce) const { return of(nonce) == nonces_.size(); }
  [[nodiscard]] std::uint64_t print(const elector::LeaseRecord& it) const {
    return print_of(it.holder, of(it.token), it.ttl, it.handover_to, it.successor);
  }
  [[nodiscard]] const std::vector<std::uint64_t>& writes() const { return writes_; }

 private:
  static constexpr std::size_t top =
      9;  ///< The index of the highest token in LeaseElector::state().
  std::vector<Token> tokens_;
  std::vector<std::uint64_t> nonces_;
  std::vector<std::uint64_t> writes_;
};

void add_claim(Hasher& print, const elector::LeaseElector& claim, const RecordState& state,
               Instant now, const Numbers& number) {
  const auto& [own_name, previous_name, wants_lease, sought_successor, asked, must_free, why, seen,
               since, top, write, until, turn, is_late, held_until, volunteers, granted_until,
               has_failed] = claim.state();
  const auto left = [now](Instant at) { return std::max(at - now, Duration{0}); };
  print.add(previous_name, wants_lease, sought_successor, number.of(asked), must_free,
            until.has_value());
  print.add(left(held_until), volunteers, left(granted_until), has_failed);
  if (until) print.add(left(*until), number.of(turn.token));
  if (may_go_back(state)) print.add(number.of(top));
  // The record that a machine has read matters only while the machine can still overwrite it.
  const bool may_write = seen && state.may_have(seen->version);
  print.add(may_write);
  if (may_write) {
    const Duration ttl = seen->record ? seen->record->ttl : Duration{0};
    print.add(number.of(seen->record ? seen->record->nonce : 0), left(since + ttl));
  }
  const bool gives = write && write->effect != elector::LeaseElector::Write::Effect::nothing;
  const bool may_give = gives && !number.is_gone(write->record.nonce);
  print.add(may_give ? left(write->sent_at + minus_clock_drift(write->record.ttl)) : Duration{0});
  print.add(may_write && write && write->sent_at == now);  // no rewrite until time passes
}

}  // namespace

const std::vector<RecordWorld>& record_worlds() {
  static const std::vector<RecordWorld> worlds{
      {.name = "record", .limits = {.crashes = 1, .handovers = 1}},
      {.name = "record_late", .writes_max = 3, .limits = {.stops = 1}, .shows_old = true},
      {.name = "record_unlike", .waits = {1, 2}, .limits = {.handovers = 1}},
      {.name = "record_requests", .limits = {.handovers = 1, .requests = 2}},
      {.name = "record_unfailed", .limits = {.handovers = 2, .requests = 1, .failures = 1}},
      {.name = "record_crashes", .limits = {.crashes = 3}},
      {.name = "record_deleted", .limits = {.crashes = 1, .deletions = 2}},
      {.name = "record_restored", .limits = {.backups = 1}, .repeats = true},
      {.name = "record_edited", .waits = {1, 2}, .limits = {.edits = 2}},
      {.name = "record_holds",
       .limits = {.handovers = 1, .holds = 2, .dampenings = 2},
       .has_sidecars = true},
      {.name = "record_holds_crashes",
       .writes_max = 1,
       .limits = {.crashes = 2, .stops = 1, .holds = 1},
       .has_sidecars = true},
      {.name = "record_library",
       .waits = {2, 2},
       .writes_max = 1,
       .limits = {.handovers = 1, .misses = 1},
       .programs = 2},
      {.name = "record_library_faults",
       .waits = {2, 2},
       .writes_max = 1,
       .limits = {.crashes = 1, .deletions = 1},
       .shows_old = true,
       .programs = 2},
      {.name = "record_library_aside",
       .waits = {2, 2},
       .writes_max = 1,
       .programs = 2,
       .stands_aside = true},
      {.name = "record_three", .waits = {1, 1, 1}, .limits = {.crashes = 1, .handovers = 1}},
      {.name = "record_three_deleted", .waits = {1, 1, 1}, .limits = {.deletions = 1}},
  };
  return worlds;
}

Instant RecordState::now(std::size_t place) const {
  return clock_at(machines[place].is_fast, step);
}

bool RecordState::runs(std::size_t place) const {
  const RecordMachine& it = machines[place];
  const Instant until = it.claim ? it.claim->until().value_or(Instant{}) : Instant{};
  return now(place) < std::max(until, it.orphan_until);
}

bool RecordState::may_have(const std::string& version) const {
  const bool comes_again = std::ranges::any_of(writes, [&version](const RecordWrite& it) {
    return version == std::to_string(it.swap.record.nonce);
  });
  return version == store.version || comes_again || (backup && version == backup->version) ||
         (version.empty() && left.deletions > 0);
}

std::uint64_t print_of(const RecordState& state) {
  const Numbers number{state};
  const RecordTally& left = state.left;
  Hasher print;
  print.add(left.crashes, left.handovers, left.requests, left.stops, left.deletions, left.backups,
            left.edits, number.of(state.token), number.writes(), state.backup.has_value());
  print.add(left.holds, left.dampenings, left.misses, left.failures);
  for (const elector::ReadResult* it :
       {&state.store, &state.before, state.backup ? &*state.backup : nullptr}) {
    print.add(it != nullptr && it->record ? number.print(*it->record) : 0);
  }
  for (std::size_t place = 0; place < state.machines.size(); ++place) {
    const RecordMachine& it = state.machines[place];
    const Instant now = state.now(place);
    print.add(it.is_fast, it.starts, std::max(it.orphan_until - now, Duration{0}),
              it.claim.has_value());
    print.add(it.has_inherited_hold, std::max(it.held_until - now, Duration{0}));
    for (const auto& [runner, until] : it.keeper_holds) {
      if (now < until) print.add(runner, until - now);
    }
    print.add(it.programs.print(now));
    if (it.claim) add_claim(print, *it.claim, state, now, number);
  }
  return print.value();
}

}  // namespace duckduckgoose::sim
