#include <algorithm>
#include <map>

#include "cluster/cluster_chaos.hpp"
#include "core/names.hpp"

/// Drills: a single fault happens to a cluster in which all nodes follow one goose. The nodes have
/// less time for it than after many faults.
namespace duckduckgoose::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration outage_max = seconds{20};

constexpr Duration removal_time = seconds{10};

/// By then other nodes vote in place of all that were removed, and of the one that was cut off.
constexpr Duration exchange_time = seconds{60};
/// An operator may ask a node that cannot reach the goose.
constexpr Duration asked_again_after = seconds{2};
/// Until an operator recovers a cluster.
constexpr Duration time_without_majority_max = seconds{5};
/// By then both machines with the same data were refused.
constexpr Duration time_to_notice_clones = seconds{5};
/// A node notices that its cluster has no voter left, or was recovered, and joins the others.
constexpr Duration joining_time = seconds{15};
/// A name server may keep its answers for so long.
constexpr Duration names_kept_max = seconds{30};
/// By then a node that has come back without its data is ready, if it knows its own name and can
/// find the other founders. If it cannot, it has to wait for the name server. And if it does not
/// know its name, the goose may replace the old node only after `replace_after`.
constexpr Duration ready_time = seconds{10};
constexpr Duration ready_time_without_names = seconds{60};
constexpr Duration leaving_time = seconds{10};
/// SimCluster::run_until() looks so often.
constexpr Duration poll_interval = milliseconds{50};

}  // namespace

void ClusterChaos::drill() {
  const auto goose = cluster_.goose();
  if (!goose || plan_.has_programs) return;  // a hook may take longer
  const wire::Status status = cluster_.status(*goose);
  if (status.voters != status.voters_connected) return;
  if (names_ && names_->are_everywhere() && prng_.below(2) == 0) {
    return lose_holder(*goose, milliseconds{status.promise_ms.value_or(0)});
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

/// A dead switch loses every packet, although all cables stay up. Or packets are lost between some
/// machines, perhaps only in one direction. Nobody is told when the network works again.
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

/// An operator removes two thirds of the nodes at once, and the goose is one of them. Each of them
/// may become the goose once, but they must not hand over to each other again and again.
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

/// While one voter is cut off, an operator removes all others. When it is back, it knows only
/// voters that have left for good. But if too few of the other nodes want their votes, the voters
/// stay until it is back.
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

/// The disks of a majority are lost for good. An operator recovers the cluster on the data of a
/// voter that is left, before or after new nodes have come in place of the lost ones.
void ClusterChaos::lose_majority() {
  std::vector<std::size_t> others = voters();
  const std::size_t left = others.front();
  const std::size_t lost = others.size() - majority_of(others.size()) + 1;
  // --join must lead the other nodes to the recovered one.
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

/// Two machines start with copies of one data directory. No node can tell which one is the voter,
/// so the goose must count neither of them as connected.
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

/// A machine with a name loses its power. After two promises another machine has the name. If the
/// goose was on that machine, there is an election first. All other names stay where they are.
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
  // If the first election fails, the grants of all names may end.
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

/// A rolling update of pods that have no volumes. Each founder stops, and comes back at another
/// address and without its data. The next one stops as soon as this one says that it is ready. For
/// a while the name server still answers with the old addresses.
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
  const bool is_quick = is_known_at_home && finds_others && knew_its_name;
  const Duration limit = is_quick ? ready_time : ready_time_without_names;
  if (cluster_.run_until(is_ready, limit)) return;
  checker_.violate("ready nodes",
                   name_of_place(place) + " is not ready " + in_ms(limit) +
                       " after it was replaced: " +
                       (cluster_[place].lives() ? cluster_.status(place).cause : "it has ended"),
                   cluster_.world.now());
}

/// Lets time pass until the node has answered. None: it does not answer.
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
