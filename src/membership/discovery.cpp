#include "membership/discovery.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "raft/text.hpp"

namespace duckduckgoose::membership {

namespace {

/// A cluster that has never had a leader can still be abandoned by its founders, so a node joins it
/// only if it is listed in the configuration.
bool is_joinable(const Record::Node& me, const Configuration& config) {
  return config.stamp.term > Term{} || config.has(me.id);
}

/// True if this cluster can never have a leader again, because other nodes have taken all its
/// voters' addresses. If this node already found that out while it was a member, it does not need
/// to poll those addresses again. A voter that responds at another voter's address is not gone:
/// the host names might have been mixed up when the cluster was created.
bool is_abandoned(const TargetResponse& of, ClusterId left_cluster,
                  const std::vector<PollResult>& heard) {
  if (of.cluster.id == left_cluster) return !of.knows_leader;
  const bool is_listed = std::ranges::count(of.config.members, of.target, &Member::address) > 0;
  if (is_listed && of.config.has(of.node.id)) return false;
  const auto is_gone_from = [&](const Member& voter, const PollResult& it) {
    const auto* answer = std::get_if<TargetResponse>(&it);
    return answer != nullptr && answer->target == voter.address &&
           is_gone(voter.id, of.cluster.id, answer->node.id, answer->cluster.id);
  };
  return std::ranges::all_of(of.config.members, [&](const Member& voter) {
    return std::ranges::any_of(heard,
                               [&](const PollResult& it) { return is_gone_from(voter, it); });
  });
}

/// The targets' responses, classified by what they mean for a fresh node.
struct Sorted {
  std::vector<const TargetResponse*> of_our_name;
  std::vector<std::string> foreign;  ///< "localhost:4001 is in cluster prod"
  std::vector<std::string> strange;  ///< "localhost:4001: no common protocol version: ..."
  std::vector<std::string> waits;    ///< Targets whose response might change later.
  bool has_fresh = false;            ///< Another node is not in a cluster yet either.
};

std::string with_reason(const std::string& target, const std::string& why) {
  return target + " (" + why + ")";
}

Sorted sort(const Record::Node& me, const PollTargets& poll, const std::vector<PollResult>& heard) {
  Sorted sorted;
  for (const PollResult& it : heard) {
    if (const auto* silent = std::get_if<TargetFailure>(&it)) {
      if (silent->is_other_protocol) {
        sorted.strange.push_back(silent->target + ": " + silent->why);
      } else {
        sorted.waits.push_back(with_reason(silent->target, silent->why));
      }
      continue;
    }
    const auto& answer = std::get<TargetResponse>(it);
    if (answer.node.id == me.id) {
      sorted.waits.push_back(with_reason(answer.target, "this node itself"));
    } else if (answer.cluster.name != poll.cluster) {
      sorted.foreign.push_back(answer.target + " is in cluster " + answer.cluster.name);
    } else if (answer.cluster.id == ClusterId{}) {
      sorted.waits.push_back(with_reason(answer.target, "not in a cluster yet"));
      sorted.has_fresh = true;
    } else if (!is_joinable(me, answer.config)) {
      sorted.waits.push_back(with_reason(answer.target, "its cluster has not elected a goose yet"));
    } else if (is_abandoned(answer, poll.left_cluster, heard)) {
      sorted.waits.push_back(with_reason(answer.target, "its cluster has no voters left"));
    } else {
      sorted.of_our_name.push_back(&answer);
    }
  }
  return sorted;
}

JoinDecision join(const TargetResponse& answer) {
  std::string message = "joining cluster " + answer.cluster.name + " through " + answer.target;
  if (!answer.knows_leader) {
    message += ", which currently sees no goose; electing one requires a majority of the " +
               std::to_string(answer.config.members.size()) + " voters";
  }
  return {.enrolled = {answer.cluster, answer.config}, .message = std::move(message)};
}

/// Chooses among the clusters with the right name. A cluster that has had a leader is preferred,
/// and its newest configuration is used. If two clusters have had a leader, this node joins
/// neither, because only an operator knows which one is intended. If no cluster has had a leader,
/// this node picks the most recently created one. The node is free to choose because it has not
/// voted yet, but all nodes must make the same choice, or every cluster might fall short of a
/// quorum.
PollDecision choose(const std::string& cluster, std::vector<const TargetResponse*> answers) {
  const auto was_led = [](const TargetResponse* it) { return it->config.stamp.term > Term{}; };
  const auto rank = [&](const TargetResponse* it) {
    return was_led(it) ? std::tuple{it->config.stamp, std::uint64_t{0}, ClusterId{}}
                       : std::tuple{ConfigVersion{}, it->config.token_base, it->cluster.id};
  };
  const TargetResponse& best = **std::ranges::max_element(answers, {}, rank);
  const auto other = std::ranges::find_if(answers, [&](const TargetResponse* it) {
    return was_led(it) && it->cluster.id != best.cluster.id;
  });
  if (other == answers.end()) return join(best);
  return PollAgain{"cannot choose a cluster: " + best.target + " and " + (*other)->target +
                   " are in different clusters that are both named " + cluster +
                   "; stop the unwanted cluster or remove its nodes from --join"};
}

const std::string& target_of(const PollResult& heard) {
  return std::visit([](const auto& it) -> const std::string& { return it.target; }, heard);
}

/// Why the responding node cannot bootstrap a cluster with `me`. None: it can.
std::optional<std::string> why_not(const BootstrapConfig& ours, const Record::Node& me,
                                   const TargetResponse& answer) {
  if (answer.node.id == me.id) return std::nullopt;
  if (answer.cluster.id != ClusterId{}) {
    return answer.config.stamp.term == Term{} ? "already in a cluster that has never had a goose"
                                              : "already in a cluster that has no voters left";
  }
  const std::optional<BootstrapConfig>& theirs = answer.bootstrap;
  if (!theirs) return "started without --expect " + std::to_string(ours.slots.size());
  if (theirs->slots != ours.slots) return "different --join: " + joined(theirs->slots);
  if (theirs->promise != ours.promise) return "different --promise";
  if (*theirs != ours) return "different cluster settings";
  return std::nullopt;
}

}  // namespace

Discovery::Discovery(Record::Node me, PollTargets poll, std::optional<std::string> advertise)
    : me_{me}, poll_{std::move(poll)}, own_slot_{std::move(advertise)} {}

bool Discovery::add_target(const std::string& target) {
  std::vector<std::string>& targets = poll_.targets;
  const bool is_new = std::ranges::find(targets, target) == targets.end();
  if (!is_new || targets.size() == targets_max) return false;
  targets.push_back(target);
  has_new_target_ = true;
  return true;
}

bool Discovery::add_inbound_target(const std::string& target) {
  if (!add_target(target)) return false;
  inbound_targets_.push_back(target);
  return true;
}

/// A fresh node that dials this one is ignored. Its hello might be older than the current round,
/// so two such hellos would not prove that all founders were fresh at the same time.
bool Discovery::on_inbound(TargetResponse answer) {
  const bool is_target = std::ranges::find(poll_.targets, answer.target) != poll_.targets.end();
  const bool is_member = answer.cluster.name == poll_.cluster && answer.cluster.id != ClusterId{};
  if (!is_target || !is_member) return false;
  std::erase_if(inbound_, [&](const TargetResponse& it) { return it.target == answer.target; });
  inbound_.push_back(std::move(answer));
  return true;
}

void Discovery::fill_in_silent_targets() {
  for (PollResult& it : results_) {
    const auto inbound = std::ranges::find(inbound_, target_of(it), &TargetResponse::target);
    if (std::holds_alternative<TargetFailure>(it) && inbound != inbound_.end()) it = *inbound;
  }
}

/// A cluster lists a fresh node only at the slot where a founder reached it. The node might be
/// unable to reach itself there, if its provider translates its public address. It might also reach
/// itself at another node's slot, if two private networks use the same range.
void Discovery::adopt_slot_in(const Configuration& config) {
  const Member* const listed = config.find(me_.id);
  if (listed != nullptr && is_slot(listed->address)) own_slot_ = listed->address;
}

bool Discovery::is_other_cluster(const PollResult& heard) const {
  const auto* const answer = std::get_if<TargetResponse>(&heard);
  const bool is_seeker =
      std::ranges::find(inbound_targets_, target_of(heard)) != inbound_targets_.end();
  if (answer == nullptr || !is_seeker) return false;
  const auto is_there = [this](const Member& it) { return is_slot(it.address); };
  const auto slots = std::ranges::count_if(answer->config.members, is_there);
  return !answer->knows_leader ||
         static_cast<std::size_t>(slots) < majority_of(poll_.bootstrap->slots.size());
}

void Discovery::begin_round() {
  polled_count_ = poll_.targets.size();
  has_new_target_ = false;
  results_.clear();
}

void Discovery::on_result(PollResult heard) {
  const std::string& target = target_of(heard);
  const auto is_same = [&](const PollResult& it) { return target_of(it) == target; };
  if (std::ranges::any_of(results_, is_same)) return;
  const auto* answer = std::get_if<TargetResponse>(&heard);
  if (answer != nullptr && answer->node.id == me_.id && is_slot(target)) own_slot_ = target;
  results_.push_back(std::move(heard));
}

/// True if `target` is one founder's address. Any other target might be a name shared by all nodes,
/// at which any of them could respond.
bool Discovery::is_slot(const std::string& target) const {
  if (!poll_.bootstrap) return false;
  const std::vector<std::string>& slots = poll_.bootstrap->slots;
  return std::ranges::find(slots, target) != slots.end();
}

std::vector<std::string> Discovery::silent_slots() const {
  std::vector<std::string> silent;
  for (const PollResult& it : results_) {
    const auto* const slot = std::get_if<TargetFailure>(&it);
    if (slot == nullptr || slot->is_other_protocol || !is_slot(slot->target)) continue;
    silent.push_back(with_reason(slot->target, slot->why));
  }
  return silent;
}

/// Returns the founders if every slot has a fresh node with matching settings, or otherwise a
/// description of what is missing.
std::variant<std::vector<Founder>, std::string> Discovery::roster() const {
  const BootstrapConfig& bootstrap = *poll_.bootstrap;
  std::vector<Founder> founders;
  std::vector<std::string> missing;
  for (const PollResult& it : results_) {
    const std::string& target = target_of(it);
    if (!is_slot(target)) continue;
    const auto* answer = std::get_if<TargetResponse>(&it);
    // Some nodes cannot dial themselves. Such a node is still a founder if it knows its slot.
    if (answer == nullptr && target == own_slot_) {
      founders.push_back({target, me_});
      continue;
    }
    const auto why =
        answer != nullptr ? why_not(bootstrap, me_, *answer) : std::get<TargetFailure>(it).why;
    if (why) {
      missing.push_back(with_reason(target, *why));
    } else {
      founders.push_back({target, answer->node});
    }
  }
  if (!missing.empty()) {
    std::vector<std::string> seen;
    for (const Founder& it : founders) {
      if (it.node.id != me_.id) seen.push_back(it.slot);
    }
    const bool lacks_only_itself = !own_slot_ && missing.size() == 1;
    return "missing: " + joined(missing) + (seen.empty() ? "" : "; found: " + joined(seen)) +
           (lacks_only_itself ? "; if the missing address is this node's own, set --advertise "
                                "(DUCK_ADVERTISE) to it"
                              : "");
  }
  std::ranges::sort(founders, {}, &Founder::slot);
  for (std::size_t i = 0; i < founders.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      if (founders[i].node.id == founders[j].node.id)
        return founders[j].slot + " and " + founders[i].slot +
               " in --join point to the same node; list each node once";
    }
  }
  if (std::ranges::find(founders, me_.id, [](const Founder& it) { return it.node.id; }) ==
      founders.end())
    return "none of the addresses in --join (" + joined(bootstrap.slots) +
           ") points to this node; add its address to the list or set --advertise";
  if (std::ranges::none_of(founders, [](const Founder& it) { return it.node.may_lead; }))
    return std::string{"all the nodes in --join are witnesses, so none can become the goose"};
  return founders;
}

PollDecision Discovery::decide() {
  fill_in_silent_targets();
  std::vector<TargetResponse> inbound = std::exchange(inbound_, {});
  std::vector<PollResult> heard = results_;
  std::erase_if(heard, [this](const PollResult& it) { return is_other_cluster(it); });
  const Sorted sorted = sort(me_, poll_, heard);
  const auto before = std::exchange(previous_founders_, std::nullopt);
  if (!sorted.of_our_name.empty()) {
    for (const TargetResponse* const it : sorted.of_our_name) adopt_slot_in(it->config);
    const std::vector<std::string> silent = silent_slots();
    const bool may_find_slot = needs_own_slot_ && !own_slot_ && !silent.empty();
    if (!may_find_slot || rounds_without_slot_++ >= rounds_without_slot_max) {
      return choose(poll_.cluster, sorted.of_our_name);
    }
    inbound_ = std::move(inbound);  // a member sends its welcome only once per connection
    return PollAgain{
        "has not joined cluster " + poll_.cluster +
        " yet because it is checking which --join address is its own, and cannot reach " +
        joined(silent) + "; to skip this check, add --advertise HOST:PORT"};
  }
  if (sorted.waits.empty() && !sorted.strange.empty()) {
    return StartError{StartErrorKind::protocol, joined(sorted.strange)};
  }
  if (sorted.waits.empty() && !sorted.foreign.empty()) {
    return StartError{StartErrorKind::settings,
                      joined(sorted.foreign) + ", but this node is configured to join cluster " +
                          poll_.cluster + "; change --cluster or --join"};
  }
  std::string also = sorted.foreign.empty() ? "" : "; " + joined(sorted.foreign);
  if (!sorted.strange.empty()) also += "; " + joined(sorted.strange);
  if (!poll_.bootstrap && sorted.has_fresh) {
    also +=
        "; to create a cluster, start all N nodes with --expect N (DUCK_EXPECT) and a --join that "
        "lists each of them separately, or run `duckduckgoose init` without --join on one of them";
  }
  if (!poll_.bootstrap || !sorted.foreign.empty()) {
    return PollAgain{"is waiting to join cluster " + poll_.cluster + ": " + joined(sorted.waits) +
                     also};
  }
  const std::string number = std::to_string(poll_.bootstrap->slots.size());
  auto found = roster();
  if (const auto* why = std::get_if<std::string>(&found)) {
    return PollAgain{"is waiting for all " + number + " nodes to create cluster " + poll_.cluster +
                     " (it found no existing cluster to join); " + *why};
  }
  auto& founders = std::get<std::vector<Founder>>(found);
  if (founders == before && !has_new_target_) {
    return JoinDecision{
        .enrolled = bootstrap_together(*poll_.bootstrap, founders),
        .message = "creating cluster " + poll_.cluster + " with " + joined(poll_.bootstrap->slots)};
  }
  previous_founders_ = std::move(founders);
  return PollAgain{"has found all " + number + " nodes of cluster " + poll_.cluster +
                       " and is checking them once more before creating it",
                   true};
}

Duration poll_backoff(unsigned rounds) {
  constexpr Duration shortest = std::chrono::milliseconds{100};
  constexpr Duration longest = std::chrono::seconds{5};
  // Six doublings of 100 ms give 6.4 s, which already exceeds `longest`.
  constexpr unsigned doublings_max = 6;
  return std::min(shortest * (1U << std::min(rounds, doublings_max)), longest);
}

}  // namespace duckduckgoose::membership
