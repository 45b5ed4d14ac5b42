#include <algorithm>
#include <map>

#include "cluster/cluster_chaos.hpp"
#include "core/names.hpp"

/// Drills inject a single fault into a settled cluster. The nodes get less time to recover than
/// after many faults.
namespace duckduckgoose::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration outage_max = seconds{20};

constexpr Duration removal_time = seconds{10};

/// The time allowed for other nodes to replace all removed voters and the isolated voter.
constexpr Duration exchange_time = seconds{60};
/// Requests are retried, because an operator might ask a node that cannot reach the goose.
constexpr Duration asked_again_after = seconds{2};
/// The longest delay before an operator recovers the cluster.
constexpr Duration time_without_majority_max = seconds{5};
/// The time allowed for the cluster to reject both machines that have the same data.
constexpr Duration time_to_notice_clones = seconds{5};
/// Time for a node to notice that its cluster has no voters left or was recovered, and to rejoin.
constexpr Duration joining_time = seconds{15};
/// The longest that a name server caches a response.
constexpr Duration names_kept_max = seconds{30};
/// The time allowed for a node that came back without its data to become ready, provided that it
/// knows its own name and can find the other founders. If it cannot find them, it has to wait for
/// the name server. If it does not know its name, the goose can replace the old node only after
/// `replace_after`. The same wait applies if an earlier new node was promoted before its
/// predecessor was removed.
constexpr Duration ready_time = seconds{10};
constexpr Duration ready_time_without_names = seconds{60};
constexpr Duration leaving_time = seconds{10};
/// The polling interval of SimCluster::run_until().
constexpr Duration poll_interval = milliseconds{50};

}  // namespace

void ClusterChaos::drill() {
  const auto goose = cluster_.goose();
  if (!goose || plan_.has_programs) return;  // a hook could take longer
  const wire::Status status = cluster_.status(*goose);
  if (status.voters != status.voters_connected) return;
  const bool has_plain_names = names_ && names_->are_everywhere() && !names_->has_defaults();
  if (has_plain_names && prng_.below(2) == 0) {
    return lose_holder(*goose, milliseconds{status.promise_ms.value_or(0)});
  }
  if (has_plain_names && prng_.below(2) == 0) {
    return pause_holder(*goose, milliseconds{status.promise_ms.value_or(0)});
  }
  if (plan_.is_rolled) return roll();
  switch (prng_.below(5)) {
    case 0:
      return lose_network(milliseconds{status.promise_ms.value_or(0)});
    case 1:
      return remove_many(*goose);
    case 2:
      return exchange_voters(*goose);
    case 3:
      return lose_majority();
    default:
      return clone_voter(*goose);
  }
}

/// Either a dead switch drops every packet while all links stay up, or packets are lost between
/// some machines, possibly in only one direction. No node is notified when the network recovers.
void ClusterChaos::lose_network(Duration promise) {
  cluster_.tell("the network fails");
  const bool is_partial = prng_.below(2) == 0;
  for (const SimCluster::Duck& from : cluster_.ducks()) {
    for (const SimCluster::Duck& to : cluster_.ducks()) {
      const bool is_cut = !is_partial || prng_.below(2) == 0;
      if (is_cut && from.machine != to.machine) cluster_.world.cut(from.machine, to.machine);
    }
  }
  cluster_.run_for(prng_.up_to(outage_max));
  cluster_.tell("the network works again");
  cluster_.world.heal_all();
  const Duration limit = reunion_time + promises_to_elect * promise;
  if (!cluster_.run_until([this] { return cluster_.goose().has_value(); }, limit)) {
    checker_.violate("a goose after an outage", "there is none after " + in_ms(limit),
                     cluster_.world.now());
  }
}

/// An operator removes two thirds of the nodes at the same time, including the goose. Each of them
/// can become the goose once, but they must not keep handing over to each other.
void ClusterChaos::remove_many(std::size_t goose) {
  const std::size_t tenures = checker_.tenures();
  const std::size_t all = cluster_.ducks().size();
  const std::size_t count = 2 * all / 3;
  cluster_.tell("remove " + std::to_string(count) + " nodes");
  for (std::size_t i = 0; i < count; ++i) remove((goose + i) % all);
  cluster_.run_for(removal_time);
  const std::size_t more = checker_.tenures() - tenures;
  if (more > count) {
    checker_.violate("peace",
                     "the goose has changed " + std::to_string(more) + " times while " +
                         std::to_string(count) + " nodes left",
                     cluster_.world.now());
  }
}

/// While one voter is isolated, an operator removes all the others. When the isolated voter
/// returns, every other voter that it knows has left permanently. However, if too few of the
/// remaining nodes are willing to vote, the old voters stay until the isolated one returns.
void ClusterChaos::exchange_voters(std::size_t goose) {
  std::vector<std::size_t> others = voters();
  const std::size_t away = others.front() == goose ? others.back() : others.front();
  if (others.size() < 3 || !removed_.empty()) return;
  const auto wants_vote = [](const SimCluster::Duck& it) { return !it.settings.observer; };
  const auto willing = std::ranges::count_if(cluster_.ducks(), wants_vote);
  const bool are_enough = willing >= std::ssize(others) + 2;
  cluster_.tell("exchange all voters but " + name_of_place(away) + ", which is cut off");
  isolate(away);
  std::erase(others, away);
  const std::size_t tenures = checker_.tenures();
  const Instant end = cluster_.world.now() + exchange_time;
  while (cluster_.world.now() < end) {
    for (const std::size_t place : voters()) {
      if (std::ranges::find(others, place) != others.end()) remove(place);
    }
    cluster_.run_for(asked_again_after);
  }
  const std::size_t more = checker_.tenures() - tenures;
  if (more > others.size()) {
    checker_.violate("peace",
                     "the goose has changed " + std::to_string(more) + " times while " +
                         std::to_string(others.size()) + " nodes were to leave",
                     cluster_.world.now());
  }
  if (are_enough) {
    for (const std::size_t place : others) cluster_.kill_both(place);
  }
  cluster_.world.heal_all();
  const auto follows = [&] {
    return cluster_[away].lives() && (are_enough ? cluster_.agree() : is_settled());
  };
  if (cluster_.run_until(follows, joining_time)) return;
  checker_.violate("one cluster with a goose",
                   name_of_place(away) + " does not follow it: " +
                       (cluster_[away].lives() ? cluster_.status(away).cause : "it has ended"),
                   cluster_.world.now());
}

/// A majority of the voters permanently lose their disks. An operator recovers the cluster from a
/// surviving voter's data, before or after new nodes replace the lost ones.
void ClusterChaos::lose_majority() {
  std::vector<std::size_t> others = voters();
  const std::size_t left = others.front();
  const std::size_t lost = others.size() - majority_of(others.size()) + 1;
  // The other nodes must be able to find the recovered one through --join.
  if (left >= plan_.founders || others.size() == 1 || !removed_.empty()) return;
  cluster_.tell("lose the disks of " + std::to_string(lost) + " voters");
  for (std::size_t i = 1; i <= lost; ++i) cluster_.wipe(others[i]);
  if (prng_.below(2) == 0) start_all();
  cluster_.run_for(prng_.up_to(time_without_majority_max));
  cluster_.tell("recover " + name_of_place(left));
  if (!cluster_.recover(left))
    checker_.violate("recover", "refused on a voter", cluster_.world.now());
  if (is_over() || settles_until(cluster_.world.now() + joining_time)) return;
  checker_.violate("recover", who_is_not_settled(), cluster_.world.now());
}

/// Two machines start from copies of one data directory. No node can tell which is the real voter,
/// so the goose must count neither as connected.
void ClusterChaos::clone_voter(std::size_t goose) {
  const std::vector<std::size_t> all = voters();
  if (all.size() < 3) return;
  const std::size_t original = all.front() == goose ? all.back() : all.front();
  const NodeId id = cluster_[original].node->id();
  cluster_.tell("clone " + name_of_place(original));
  const std::size_t copy = cluster_.clone(original);
  for (const std::size_t place : {original, copy}) {
    restored_.insert(place);
    static_cast<void>(cluster_.start(place));
  }
  cluster_.run_for(time_to_notice_clones);
  const auto counts = [this, id] {
    const auto now = cluster_.goose();
    if (!now) return false;
    const auto members = cluster_.status(*now).members;
    return std::ranges::any_of(members,
                               [id](const auto& it) { return it.id == id && it.connected; });
  };
  if (!cluster_.run_until(counts, longest_promise_)) return;
  checker_.violate("true answers", "a node counts as connected, and two machines have its data",
                   cluster_.world.now());
}

/// A machine that holds a name loses power. Another machine must hold the name within two promises,
/// plus an election if the goose was on that machine. All other names must stay where they are.
void ClusterChaos::lose_holder(std::size_t goose, Duration promise) {
  const std::string& name = NameChecker::all().at(prng_.below(NameChecker::all().size()));
  const auto holder = names_->holder_of(name);
  if (!holder || voters().size() < 3 || !removed_.empty()) return;
  const bool was_goose = *holder == goose;
  std::map<std::string, Token> others = names_->tokens();
  std::erase_if(others, [&](const auto& it) { return names_->holder_of(it.first) == holder; });
  cluster_.tell("cut the power of " + name_of_place(*holder) + ", which has " + name);
  const Instant began = cluster_.world.now();
  cluster_.cut_power(*holder);
  static_cast<void>(
      cluster_.run_until([this] { return cluster_.goose().has_value(); }, 10 * promise));
  const Duration election = cluster_.world.now() - began;
  const Duration limit =
      election + 2 * promise + promise / 10 + poll_interval + NameChecker::delay_of(name);
  const auto has_moved = [&] { return names_->holder_of(name).has_value(); };
  if (!cluster_.run_until(has_moved, began + limit - cluster_.world.now())) {
    checker_.violate("a machine for each name", "no other has " + name + " after " + in_ms(limit),
                     cluster_.world.now());
  }
  // If the first election fails, the grants for all names can expire.
  const bool was_quick = !was_goose || election < promise * 5 / 4;
  const std::map<std::string, Token> now = names_->tokens();
  for (const auto& [other, token] : others) {
    const auto its = now.find(other);
    if (!was_quick || (its != now.end() && its->second == token)) continue;
    checker_.violate("names stay",
                     other + " has moved because " + name_of_place(*holder) + " has died",
                     cluster_.world.now());
  }
}

/// A hypervisor pauses a duck until its names have moved. Its clock stops too, so an overlap is
/// inevitable, but it must end as soon as the duck is back in contact with the goose (N16).
void ClusterChaos::pause_holder(std::size_t goose, Duration promise) {
  const std::string& name = NameChecker::all().at(prng_.below(NameChecker::all().size()));
  const auto holder = names_->holder_of(name);
  if (!holder || *holder == goose || voters().size() < 3 || !removed_.empty()) return;
  cluster_.tell("pause " + name_of_place(*holder) + ", which has " + name);
  names_->excuse(*holder);
  cluster_.pause(*holder, 3 * promise + seconds{1} + prng_.up_to(outage_max));
  cluster_.tell(name_of_place(*holder) + " resumes");
  // The goose keeps its stalled link to an observer, which redials only when a renewal is overdue.
  // A voter can have become an observer during its pause.
  const bool is_voter = std::ranges::count(voters(), *holder) > 0;
  const Duration limit = reunion_time + promise / 2 + (is_voter ? Duration{0} : promise);
  if (cluster_.run_until([this] { return names_->running_twice().empty(); }, limit)) return;
  checker_.violate("one holder",
                   names_->running_twice() + " still runs twice " + in_ms(limit) + " after a pause",
                   cluster_.world.now());
}

/// A rolling update of pods without volumes. Each founder stops and comes back at a new address
/// without its data. The next one stops as soon as the previous one reports that it is ready. The
/// name server keeps returning the old addresses for a while.
void ClusterChaos::roll() {
  const auto goose = cluster_.goose();
  if (!goose || !removed_.empty() || voters().size() < plan_.founders) return;
  const auto cluster = cluster_.status(*goose).cluster_id;
  const bool leaves = prng_.below(2) == 0;
  cluster_.tell(leaves ? "a rolling update of nodes that leave" : "a rolling update");
  for (std::size_t place = plan_.founders; place > 0 && !is_over(); --place) {
    replace(place - 1, leaves);
  }
  if (is_over()) return;
  if (!settles_until(cluster_.world.now() + joining_time)) {
    return checker_.violate("one cluster with a goose", who_is_not_settled(), cluster_.world.now());
  }
  if (cluster_.status(*cluster_.goose()).cluster_id == cluster) return;
  checker_.violate("one cluster with a goose", "the rolling update has founded another cluster",
                   cluster_.world.now());
}

void ClusterChaos::replace(std::size_t place, bool leaves) {
  cluster_.tell("replace " + name_of_place(place));
  const bool knew_its_name = cluster_.status(place).address == name_of_place(place) + ":4001";
  const auto goose = cluster_.goose();
  const bool has_old_voter = goose && cluster_.status(*goose).voters != voters().size();
  if (leaves) static_cast<void>(answer_of(place, net::Method::post, "/leave"));
  cluster_.stop(place);
  static_cast<void>(cluster_.run_until([&] { return !cluster_[place].lives(); }, leaving_time));
  cluster_.wipe(place);
  cluster_.move(place, prng_.up_to(names_kept_max));
  const bool is_known_at_home = prng_.below(2) == 0;
  cluster_.world.names[name_of_place(place)].is_known_at_home = is_known_at_home;
  cluster_.run_for(prng_.up_to(seconds{1}));
  static_cast<void>(cluster_.start(place));
  const auto is_ready = [&] {
    const auto answer = answer_of(place, net::Method::get, "/readyz");
    return answer && answer->status == 200;
  };
  bool finds_others = true;
  for (std::size_t other = 0; other < plan_.founders; ++other) {
    const fake::NameRecord& name = cluster_.world.names[name_of_place(other)];
    finds_others = finds_others && (other == place || name.kept_until <= cluster_.world.now());
  }
  const bool is_quick = is_known_at_home && finds_others && knew_its_name && !has_old_voter;
  const Duration limit = is_quick ? ready_time : ready_time_without_names;
  if (cluster_.run_until(is_ready, limit)) return;
  checker_.violate("ready nodes",
                   name_of_place(place) + " is not ready " + in_ms(limit) +
                       " after it was replaced: " +
                       (cluster_[place].lives() ? cluster_.status(place).cause : "it has ended"),
                   cluster_.world.now());
}

/// Advances time until the node responds. None: it did not respond.
std::optional<net::Response> ClusterChaos::answer_of(std::size_t place, net::Method method,
                                                     const std::string& target) {
  std::optional<net::Response> answer;
  bool is_over = false;
  const fake::MachineIndex machine = cluster_[place].machine;
  fake::ask({.from = machine, .to = machine, .port = 4001, .method = method, .target = target},
            leaving_time, [&](std::optional<net::Response> got) {
              answer = std::move(got);
              is_over = true;
            });
  while (!is_over) cluster_.world.run_once();
  return answer;
}

}  // namespace duckduckgoose::sim
