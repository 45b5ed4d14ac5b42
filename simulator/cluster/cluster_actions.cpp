#include <algorithm>
#include <numeric>

#include "cluster/cluster_chaos.hpp"
#include "fake/http.hpp"
#include "net/dialer.hpp"
#include "wire/ids.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::sim {

namespace {

constexpr std::uint16_t asked_port = 4001;
constexpr Duration asked_for = std::chrono::seconds{10};

std::string word_of(ClusterAction action) {
  constexpr std::array<std::string_view, cluster_actions> words{
      "start",       "kill",        "cut power", "stop",           "freeze",
      "isolate",     "cut one way", "heal",      "change weather", "wipe",
      "wipe voters", "back up",     "restore",   "move",           "ask",
      "confirm",     "hold",        "hand over", "remove",         "set promise",
      "set limits",  "kill keeper", "kill both", "freeze keeper",  "interrupt"};
  return std::string{words.at(std::to_underlying(action))};
}

}  // namespace

void ClusterChaos::act() {
  const std::uint32_t all = std::accumulate(plan_.weights.begin(), plan_.weights.end(), 0U);
  std::uint64_t chosen = prng_.below(all);
  std::size_t action = 0;
  while (chosen >= plan_.weights.at(action)) chosen -= plan_.weights.at(action++);
  take(static_cast<ClusterAction>(action));
  if (names_) names_->act(plan_.promise);
  if (jobs_) jobs_->act(plan_.promise);
  note_the_dead();
}

std::size_t ClusterChaos::goose_or_any() {
  return prng_.below(2) == 0 ? cluster_.goose().value_or(any_place()) : any_place();
}

void ClusterChaos::take(ClusterAction action) {
  const std::size_t place = goose_or_any();
  cluster_.tell(word_of(action) + " n" + std::to_string(place + 1));
  ++faults_;
  switch (action) {
    case ClusterAction::start:
      return start_all();
    case ClusterAction::kill:
      if (plan_.has_programs) cluster_.resume(place);  // otherwise nothing could kill the command
      return cluster_.kill(place);
    case ClusterAction::cut_power:
      return cluster_.cut_power(place);
    case ClusterAction::kill_keeper:
      programs_.excuse_hook(place);
      return cluster_.kill_keeper(place);
    case ClusterAction::kill_both:
      return kill_both(place);
    case ClusterAction::interrupt:
      programs_.excuse_hook(place);
      return cluster_.interrupt(place);
    case ClusterAction::stop:
      return cluster_.stop(place);
    case ClusterAction::freeze:
    case ClusterAction::freeze_keeper:
      return freeze(place, action);
    case ClusterAction::wipe:
      if (may_lose_disk(place)) cluster_.wipe(place);
      return;
    case ClusterAction::wipe_voters:
      return wipe_voters();
    case ClusterAction::back_up:
      promise_in_backup_[place] = cluster_[place].core->saved().promise_max;
      return cluster_.back_up(place);
    case ClusterAction::restore:
      return restore(place);
    case ClusterAction::move:
      old_address_until_ = cluster_.world.now() + net::DialOptions{}.connect_timeout;
      return cluster_.move(place);
    case ClusterAction::isolate:
    case ClusterAction::cut_one_way:
    case ClusterAction::heal:
    case ClusterAction::change_faults:
      return take_on_network(action);
    case ClusterAction::ask:
    case ClusterAction::confirm:
    case ClusterAction::hold:
      return ask(action);
    case ClusterAction::remove:
      return remove_some();
    case ClusterAction::hand_over:
    case ClusterAction::set_promise:
    case ClusterAction::set_limits:
      return change(action);
  }
}

/// Freezes either the node or its keeper, and never a node whose keeper might be late. If neither
/// of them can run, nothing can kill the command (docs/internals/safety.md).
void ClusterChaos::freeze(std::size_t place, ClusterAction action) {
  cluster_.resume(place);
  if (action == ClusterAction::freeze && plan_.has_programs && plan_.late_keepers > 0) return;
  if (action == ClusterAction::freeze) {
    cluster_.freeze(place);
  } else {
    programs_.excuse_hook(place);
    frozen_keepers_.insert(place);
    cluster_.freeze_keeper(place);
  }
  cluster_.world.call_at(cluster_.world.now() + prng_.up_to(3 * plan_.promise), 0,
                         [this, place] { cluster_.resume(place); });
}

void ClusterChaos::take_on_network(ClusterAction action) {
  fake::World& world = cluster_.world;
  const std::size_t a = goose_or_any();
  const std::size_t b = any_place();
  if (action == ClusterAction::heal) {
    world.heal_all();
  } else if (action == ClusterAction::change_faults) {
    set_faults(make_cluster_faults(prng_, plan_.promise));
    if (plan_.has_bad_names) spoil_name(b);
  } else if (action == ClusterAction::cut_one_way) {
    world.cut(cluster_[a].machine, cluster_[b].machine);
  } else {
    isolate(a);
  }
}

/// Makes this machine's name resolve to another machine, fail to resolve, or resolve slowly.
void ClusterChaos::spoil_name(std::size_t place) {
  constexpr Duration longest = std::chrono::seconds{10};
  fake::NameRecord& name = cluster_.world.names[name_of_place(place)];
  switch (prng_.below(3)) {
    case 0:
      name.address = cluster_.world.machine(cluster_[any_place()].machine).address;
      break;
    case 1:
      name.address.clear();
      break;
    default:
      name.after = prng_.up_to(longest);
      break;
  }
}

void ClusterChaos::isolate(std::size_t place) {
  for (std::size_t other = 0; other < cluster_.ducks().size(); ++other) {
    if (other == place) continue;
    cluster_.world.cut(cluster_[place].machine, cluster_[other].machine);
    cluster_.world.cut(cluster_[other].machine, cluster_[place].machine);
  }
}

/// True if there has been no goose and no node has requested votes yet. If all disks are lost at
/// that stage, the nodes simply bootstrap a new cluster.
bool ClusterChaos::is_before_first_election() {
  if (was_led_) return false;
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) {
    if (cluster_[place].lives() && cluster_.status(place).term.value_or(Term{}) > Term{})
      return false;
  }
  return true;
}

/// The README guarantees nothing if a majority of the disks, or the only disk, is lost.
bool ClusterChaos::may_lose_disk(std::size_t place) {
  if (is_before_first_election()) return true;
  if (plan_.founders == 1 && place == 0) return false;
  const auto goose = cluster_.goose();
  if (!goose || *goose == place) return false;
  const wire::Status status = cluster_.status(*goose);
  // The goose might not have noticed yet that another disk was lost. It might also be about to
  // replace a long-silent voter that has just come back, or to undo a change that is in flight.
  const auto stamp_of = [this](std::size_t it) { return cluster_[it].core->saved().config.stamp; };
  std::vector<std::size_t> others = voters();
  std::erase_if(others, [&](std::size_t it) {
    return it == place || !cluster_.status(it).goose || stamp_of(it) != stamp_of(*goose);
  });
  return status.tolerates.value_or(0) > 0 && others.size() > status.voters.value_or(0) / 2;
}

/// True if a restored node could help to elect a second goose in the current term, because too few
/// of the other voters know of that term. Both geese would have the same token
/// (docs/internals/safety.md).
bool ClusterChaos::could_vote_twice(std::size_t place) {
  const auto goose = cluster_.goose();
  if (!goose) return false;
  const wire::Status status = cluster_.status(*goose);
  std::vector<std::size_t> others = voters();
  std::erase_if(others, [&](std::size_t it) {
    return it == place || cluster_.status(it).token != status.token;
  });
  return others.size() <= status.voters.value_or(0) / 2;
}

/// A copy waits out only a promise of the length that it has saved. If the node has given a longer
/// one since, the copy could break it (docs/internals/safety.md), so it starts that much later.
void ClusterChaos::restore(std::size_t place) {
  if (!may_lose_disk(place) || !cluster_[place].backup || could_vote_twice(place)) return;
  restored_.insert(place);
  if (jobs_) jobs_->excuse_repeats();
  programs_.lose(place);
  const Duration forgotten = cluster_[place].core->saved().promise_max - promise_in_backup_[place];
  if (forgotten > Duration{0}) {
    cluster_.kill_both(place);
    cluster_.run_for(forgotten);
  }
  cluster_.restore(place);
}

/// Queries a random node from a random machine.
void ClusterChaos::ask(ClusterAction action) {
  const std::size_t place = goose_or_any();
  fake::Question question{
      .from = cluster_[any_place()].machine, .to = cluster_[place].machine, .port = asked_port};
  if (action == ClusterAction::confirm) question.target = "/status?confirm=quorum";
  if (action == ClusterAction::hold) {
    question.target = "/status?hold=" + std::to_string(prng_.below(2000));
  }
  const Instant asked = cluster_.world.now();
  fake::ask(question, asked_for, [this, asked](const std::optional<net::Response>& answer) {
    if (!answer || answer->status != 200) return;
    const Instant now = cluster_.world.now();
    const auto status = wire::parse_status(answer->body);
    if (!status) return checker_.violate("api", status.error().reason, now);
    checker_.hear(*status, asked, now);
  });
}

/// The places of all running nodes that the goose considers voters, in ascending order.
std::vector<std::size_t> ClusterChaos::voters() {
  std::vector<std::size_t> places;
  const auto goose = cluster_.goose();
  if (!goose) return places;
  const auto members = cluster_.status(*goose).members;
  for (std::size_t place = 0; place < cluster_.ducks().size(); ++place) {
    if (!cluster_[place].lives()) continue;
    const NodeId id = cluster_[place].node->id();
    const auto is_it = [id](const wire::MemberStatus& it) { return it.voter && it.id == id; };
    if (std::ranges::any_of(members, is_it)) places.push_back(place);
  }
  return places;
}

/// If all founders lose their disks, they bootstrap a new cluster. The other nodes must notice that
/// the old cluster is gone and join the new one. Sometimes the last disk is lost later, by which
/// time the other founders might have rejoined the old cluster.
void ClusterChaos::wipe_voters() {
  const auto goose = cluster_.goose();
  if (!goose || !removed_.empty() || plan_.founders == 1) return;
  const wire::Status status = cluster_.status(*goose);
  if (status.voters != plan_.founders) return;
  // A service might still be running under the old promise, which is unknown to the next cluster.
  if ((names_ || jobs_) && std::chrono::milliseconds{status.promise_ms.value_or(0)} > plan_.promise)
    return;

  const std::vector<std::size_t> places = voters();
  if (places.size() != plan_.founders || places.back() != plan_.founders - 1) return;
  lost_clusters_.insert(*status.cluster_id);
  const std::size_t last = prng_.below(plan_.founders);
  for (std::size_t place = 0; place < plan_.founders; ++place) {
    if (place != last) cluster_.wipe(place);
  }
  // A founder that knows of no election would bootstrap the next cluster with the others. The wipes
  // below could then destroy a majority of that cluster. A wipe can take time, so the last founder
  // might have exited by now.
  const bool keeps_cluster =
      cluster_[last].lives() && cluster_.status(last).term.value_or(Term{}) > Term{};
  if (prng_.below(2) == 0 && keeps_cluster) {
    start_all();
    cluster_.run_for(prng_.up_to(10 * plan_.promise));
  }
  cluster_.wipe(last);
  // A former voter might not have learned that it was demoted. In that case an operator has to
  // reset it, as its log advises.
  for (std::size_t place = plan_.founders; place < cluster_.ducks().size(); ++place) {
    const bool may_vote =
        !cluster_[place].lives() || cluster_.status(place).role != wire::NodeRole::observer;
    if (may_vote) cluster_.wipe(place);
  }
  // The next cluster cannot know when the last goose's virtual IP disappears from its machine.
  for (const std::size_t place : places) {
    cluster_.world.addresses.remove_all(cluster_[place].machine);
  }
  // An operator would have to reset a node that comes back with a copy of the old cluster.
  for (SimCluster::Duck& duck : cluster_.ducks()) duck.backup.reset();
  changes_.founded({plan_.promise}, cluster_.world.now());
}

void ClusterChaos::send(const fake::Question& question, const ChangeChecker::Change& change) {
  const auto request = changes_.asked(change, cluster_.world.now());
  fake::ask(question, asked_for, [this, request](const std::optional<net::Response>& answer) {
    if (!answer) return;
    cluster_.tell("answer " + std::to_string(answer->status) + " " + answer->body);
    changes_.answered(request, answer->status, cluster_.world.now());
  });
}

void ClusterChaos::change(ClusterAction action) {
  fake::Question question{.from = cluster_[any_place()].machine,
                          .to = cluster_[any_place()].machine,
                          .port = asked_port,
                          .method = net::Method::post,
                          .target = "/handover",
                          .body = "{}"};
  ChangeChecker::Change change;
  if (action == ClusterAction::set_promise) {
    const auto wanted = std::chrono::milliseconds{50 + prng_.below(1000)};
    longest_promise_ = std::max<Duration>(longest_promise_, wanted);
    shortest_promise_ = std::min<Duration>(shortest_promise_, wanted);
    change.promise = wanted;
    question.target = "/settings";
    question.body = "{\"promise_ms\":" + std::to_string(wanted.count()) + "}";
  } else if (action == ClusterAction::set_limits) {
    question.target = "/settings";
    question.body = "{\"replace_after_ms\":1000,\"shrink_after_ms\":3000}";
  }
  send(question, change);
}

/// Removes one node, or nearly half of the nodes at the same time.
void ClusterChaos::remove_some() {
  const std::size_t most = (cluster_.ducks().size() - 1) / 2;
  std::size_t count = prng_.below(2) == 0 ? 1 : most;
  for (std::size_t place = goose_or_any(); count > 0 && removed_.size() < most; --count) {
    remove(place);
    place = (place + 1) % cluster_.ducks().size();
  }
}

void ClusterChaos::remove(std::size_t place) {
  if (!cluster_[place].lives()) return;
  removed_.push_back(cluster_[place].node->id());
  // A node must not be left with only removed machines in --join (docs/operating.md).
  const std::string other = name_of_place((place + 1) % cluster_.ducks().size()) + ":4001";
  for (std::size_t at = plan_.founders; at < cluster_.ducks().size(); ++at) {
    std::vector<std::string>& join = cluster_[at].settings.join;
    if (std::ranges::find(join, other) == join.end()) join.push_back(other);
  }
  send({.from = cluster_[any_place()].machine,
        .to = cluster_[any_place()].machine,
        .port = asked_port,
        .method = net::Method::delete_,
        .target = "/members/" + wire::to_text(removed_.back())},
       {.removed = removed_.back()});
}

}  // namespace duckduckgoose::sim
