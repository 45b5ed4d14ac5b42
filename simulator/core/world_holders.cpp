#include <utility>

#include "core/world.hpp"

/// Names that nodes grant to the commands on their machines. As on a real node, a process that is
/// stopped or saving neither sends nor reads, and later resumes as if no time had passed.
namespace duckduckgoose::sim {

namespace {

constexpr Duration shortest_beat = std::chrono::milliseconds{1};

names::RunnerId line_of(std::uint32_t life, std::size_t name) {
  return {std::uint64_t{life} * Holders::names + name + 1};
}

}  // namespace

void World::use_names(std::uint64_t seed) {
  holders_.emplace(seed);
  for (PlaceIndex place = 0; place < places_.size(); ++place) beat_names_after(place, Duration{1});
}

void World::beat_names_after(PlaceIndex place, Duration delay) {
  queue_.push({.at = now_ + delay,
               .what = EntryKind::names_beat,
               .place = static_cast<std::uint8_t>(place)});
}

/// A node sends requests several times per tenth of a promise, with heartbeats or separately.
void World::beat_names(PlaceIndex index) {
  const Place& place = places_[index];
  const Duration promise = place.disk ? place.disk->config.promise : promise_min;
  constexpr int beats = 16;
  const Duration delay = std::max<Duration>(shortest_beat, promise / beats);
  beat_names_after(index, delay / 2 + holders_->prng.up_to(delay));
  Holders::Machine& machine = holders_->machines.at(index);
  for (std::size_t name = 0; name < Holders::names; ++name) {
    names::RunnerLease& runner = machine.runners.at(name);
    const bool is_over = runner.until() && place.clock.at(now_) >= *runner.until();
    constexpr std::uint64_t rarely = 300;
    const bool ends = !holders_->is_calm && holders_->prng.below(rarely) == 0;
    // All processes of the command are dead now.
    if (runner.until() && (is_over || ends)) runner.set_state(names::ClaimState::waits);
  }
  if (!attends_names(index)) return;
  const Leadership leadership = place.process->leadership();
  if (!leadership.leader) return;
  const Instant now = place.clock.at(now_);
  const bool hurries = machine.agent->effects(now, leadership.term).must_send;
  const names::Transport way = hurries ? names::Transport::own_frame : names::Transport::heartbeat;
  if (auto request = machine.agent->request(now, leadership.term, way)) {
    send_names(index, {place.process->self(), leadership.leader->id, std::move(*request), way});
  }
  if (!machine.allocator) return;
  for (const Place& to : places_) {
    if (!to.process) continue;
    const Incarnation who = to.process->self();
    const auto authority = names::authority_of(*place.process);
    if (auto response = machine.allocator->response(now, authority, who)) {
      send_names(index, {place.process->self(), who.id, std::move(*response)});
    }
  }
  obey_allocator(index);
}

/// Updates this process's agent and allocator, and lets its runners talk to it. False: no process
/// at this place can currently handle names.
bool World::attends_names(PlaceIndex index) {
  const Place& place = places_[index];
  Holders::Machine& machine = holders_->machines.at(index);
  const bool is_awake = place.process && !place.stopped && !place.busy;
  if (!is_awake || place.data != Checker::Data::own) return false;
  const Instant now = place.clock.at(now_);
  const Raft& core = *place.process;
  if (machine.life != place.life) {
    machine.life = place.life;
    machine.are_linked = {};
    machine.allocator.reset();
    machine.agent.emplace(names::NameAgent::Options{.starts = core.self().starts,
                                                    .cluster = the_cluster,
                                                    .promise = core.record().config.promise},
                          now);
  }
  const auto mine = core.leadership().own_tenure;
  if (!mine) machine.allocator.reset();
  if (mine && (!machine.allocator || machine.led != mine->term)) {
    const Configuration& config = core.record().config;
    machine.allocator.emplace(*mine, config.promise, now,
                              names::EarlierGrants{.version = config.stamp.version});
    machine.led = mine->term;
  }
  for (std::size_t name = 0; name < Holders::names; ++name) talk_about_name(index, name);
  return true;
}

void World::talk_about_name(PlaceIndex index, std::size_t name) {
  const Place& place = places_[index];
  Holders::Machine& machine = holders_->machines.at(index);
  const Instant now = place.clock.at(now_);
  bool& is_linked = machine.are_linked.at(name);
  if (!is_linked) {  // the runner is trying to reconnect to its restarted node
    constexpr std::uint64_t some = 4;
    if (holders_->prng.below(some) != 0) return;
    is_linked = machine.agent->attach(now, line_of(place.life, name), Holders::name(name),
                                      names::priority_default);
  }
  names::RunnerLease& runner = machine.runners.at(name);
  if (runner.until() && now >= *runner.until()) runner.set_state(names::ClaimState::waits);
  const auto before = runner.until() ? runner.token() : std::nullopt;
  runner.on_response(
      machine.agent->on_request(now, line_of(place.life, name), runner.request(now)));
  if (runner.must_end()) {
    runner.set_state(names::ClaimState::waits);
    runner.on_response(
        machine.agent->on_request(now, line_of(place.life, name), runner.request(now)));
  }
  if (runner.until() && runner.token() != before) check_turn(index, name);
  constexpr std::uint64_t rarely = 100;
  if (runner.until() && holders_->prng.below(rarely) == 0) {
    const auto held =
        machine.agent->hold(now, Holders::name(name), holders_->prng.up_to(2 * promise_max));
    if (held) machine.held_until.at(name) = place.clock.when(*held);
  }
}

/// Called when a command starts. Checks that no other command is running under this name, and that
/// the new token is the highest so far.
void World::check_turn(PlaceIndex index, std::size_t name) {
  const Token token = *holders_->machines.at(index).runners.at(name).token();
  const std::string what = places_[index].address + " gets the name " + Holders::name(name);
  if (log_ != nullptr) note(what + " with token " + std::to_string(token.value));
  ++holders_->turns;
  mix(token.value);
  for (PlaceIndex other = 0; other < places_.size(); ++other) {
    const Holders::Machine& machine = holders_->machines.at(other);
    if (other != index && has_name(other, name)) {
      checker_.violate("one holder", what + ", and " + places_[other].address + " still has it",
                       now_);
    }
    if (machine.held_until.at(name) > now_ && other != index) {
      checker_.violate("hold", what + " inside a hold of " + places_[other].address, now_);
    }
  }
  Token& highest = holders_->tokens.at(name);
  if (token <= highest) {
    checker_.violate("token", what + " with a token that is not higher than the last", now_);
  }
  highest = std::max(highest, token);
}

bool World::has_name(PlaceIndex place, std::size_t name) const {
  const auto until = holders_->machines.at(place).runners.at(name).until();
  return until && places_[place].clock.at(now_) < *until;
}

void World::obey_allocator(PlaceIndex index) {
  const Place& place = places_[index];
  names::NameAllocator& allocator = *holders_->machines.at(index).allocator;
  const Instant now = place.clock.at(now_);
  constexpr std::uint64_t rarely = 500;
  if (!holders_->is_calm && holders_->prng.below(rarely) == 0) {
    const std::string name = Holders::name(holders_->prng.below(Holders::names));
    static_cast<void>(allocator.move(now, name, {}));
  }
  names::NameAllocator::Effects orders =
      allocator.effects(now, names::authority_of(*place.process));
  for (auto& [to, response] : orders.responses) {
    send_names(index, {place.process->self(), to.id, std::move(response)});
  }
  if (orders.renew_version) change(index, RenewVersion{});
}

void World::send_names(PlaceIndex from, const Holders::Mail& mail) {
  Prng& prng = holders_->prng;
  const auto to = receiver_of(mail.to);
  if (!to || cuts_.is_cut(from, *to) || (faults.lost > 0 && prng.below(1000) < faults.lost)) return;
  const std::size_t copies = faults.doubled > 0 && prng.below(1000) < faults.doubled ? 2 : 1;
  for (std::size_t i = 0; i < copies; ++i) {
    queue_.push({.at = now_ + faults.delay(prng),
                 .detail = holders_->mails.size(),
                 .what = EntryKind::names_mail,
                 .place = static_cast<std::uint8_t>(*to)});
    holders_->mails.push_back(mail);
  }
}

/// A message waits in the socket until the process reads it. Unlike on a real connection, the
/// message can even outlive the process, but it never reaches a node with a different id.
void World::read_names(PlaceIndex index, std::size_t which) {
  const Place& place = places_[index];
  if (!place.process || holders_->mails[which].to != id(index)) return;
  if (!attends_names(index)) {
    if (place.data != Checker::Data::own) return;
    queue_.push({.at = now_ + shortest_beat + holders_->prng.up_to(10 * shortest_beat),
                 .detail = which,
                 .what = EntryKind::names_mail,
                 .place = static_cast<std::uint8_t>(index)});
    return;
  }
  Holders::Machine& machine = holders_->machines.at(index);
  const Holders::Mail mail = std::exchange(holders_->mails[which], {});
  const Instant now = place.clock.at(now_);
  if (const auto* response = std::get_if<names::RenewResponse>(&mail.content)) {
    machine.agent->on_response(now, *response);
    static_cast<void>(attends_names(index));  // the notified runners ask immediately
  } else if (machine.allocator) {
    machine.allocator->on_request(now, mail.from, std::get<names::RenewRequest>(mail.content),
                                  mail.way);
    obey_allocator(index);
  }
}

/// A machine that loses its disk also loses its commands.
void World::lose_names(PlaceIndex place) {
  if (holders_) holders_->machines.at(place).runners = {};
}

/// The promise is shortened only when the outstanding grants allow it.
Edit World::allowed_by_names(PlaceIndex index, Edit edit) {
  auto* const settings = std::get_if<ChangeSettings>(&edit);
  if (!holders_ || settings == nullptr || !settings->promise) return edit;
  const Place& place = places_[index];
  const Duration present = place.process->record().config.promise;
  const bool can_ask = attends_names(index) && holders_->machines.at(index).allocator;
  const auto next = can_ask ? holders_->machines.at(index).allocator->next_promise(
                                  place.clock.at(now_), *settings->promise)
                            : std::nullopt;
  settings->promise = next.value_or(std::max(present, *settings->promise));
  return edit;
}

std::vector<Token> World::held_tokens() const {
  std::vector<Token> tokens;
  for (std::size_t name = 0; name < Holders::names; ++name) {
    for (PlaceIndex place = 0; place < places_.size(); ++place) {
      if (has_name(place, name))
        tokens.push_back(*holders_->machines.at(place).runners.at(name).token());
    }
  }
  return tokens;
}

}  // namespace duckduckgoose::sim
