#include "membership/bootstrap.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/prng.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::membership {

namespace {

StartError refuse(StartErrorKind reason, std::string message) {
  return {reason, std::move(message)};
}

/// An upper bound on the number of elections that a recovered node might have missed in its old
/// cluster. The new cluster's tokens must be higher than the tokens from all of those elections.
constexpr std::uint64_t unheard_terms = std::uint64_t{1} << 20U;

/// Derives a new cluster's id by hashing what its founders all know, so that they all compute the
/// same id.
class Mixed {
 public:
  Mixed& with(std::uint64_t value) {
    state_ = Prng{state_ ^ Prng{value}.next()}.next();
    return *this;
  }
  Mixed& with(std::string_view text) {
    for (const char it : text) with(static_cast<unsigned char>(it));
    return with(text.size());
  }
  Mixed& with(Duration duration) { return with(static_cast<std::uint64_t>(duration.count())); }

  [[nodiscard]] ClusterId id() const {
    Prng next{state_};
    ClusterId id{next.next()};
    while (id == ClusterId{}) id = {next.next()};
    return id;
  }

 private:
  std::uint64_t state_ = 0;
};

/// The id of a cluster that this node creates on its own. The id depends on both the node's id and
/// its `born`.
ClusterId cluster_id_of(const Record::Node& node) {
  return Mixed{}.with(node.id.value).with(node.born).id();
}

ClusterId cluster_id_of(const BootstrapConfig& bootstrap, const std::vector<Founder>& founders) {
  Mixed mixed;
  mixed.with(bootstrap.cluster).with(bootstrap.promise);
  const Limits& limits = bootstrap.limits;
  mixed.with(static_cast<std::uint64_t>(limits.voters));
  mixed.with(limits.replace_after).with(limits.shrink_after);
  for (const Founder& it : founders) {
    mixed.with(it.slot).with(it.node.id.value).with(it.node.born).with(it.node.may_lead ? 1U : 0U);
  }
  return mixed.id();
}

/// Suppose that n1 was once started on its own and created a single-node cluster, and is now told
/// to join nodes on other hosts. If it resumed its own cluster, it would never contact them, and
/// each host could end up with its own leader.
bool would_stay_alone(const Record& record, const StartSettings& start) {
  const bool is_alone = record.config.members.size() == 1 && record.config.has(record.node.id);
  return is_alone && start.is_saved_on_loopback && start.joins_other_host;
}

StartDecision decide_resume(const Record& record, const StartSettings& start) {
  const std::string& name = record.cluster.name;
  if (start.init) {
    return refuse(StartErrorKind::settings,
                  "init: this node is already in cluster " + name +
                      "; start it without init, or start over with `duckduckgoose reset`");
  }
  if (start.cluster && *start.cluster != name) {
    return refuse(
        StartErrorKind::settings,
        "--cluster " + *start.cluster + ": the data directory belongs to cluster " + name +
            "; use that name or another data directory, or start over with `duckduckgoose reset`");
  }
  if (would_stay_alone(record, start)) {
    return refuse(StartErrorKind::settings,
                  "--join " + joined(start.join) + ": data directory " + start.data +
                      " belongs to a single-node cluster at " +
                      record.config.members.front().address + "; run `duckduckgoose reset --data " +
                      start.data +
                      "` to let this node join the others, or start it without --join to keep that "
                      "cluster");
  }
  return ResumeDecision{};
}

/// Handles --expect N, for which --join must list exactly N distinct founders.
StartDecision decide_founding(const std::string& name, const StartSettings& start,
                              std::size_t expect) {
  constexpr std::size_t most = Configuration::founders_max;
  if (expect % 2 == 0 || expect > most) {
    return refuse(StartErrorKind::options,
                  "--expect " + std::to_string(expect) +
                      ": a cluster must be created with an odd number of nodes, at most " +
                      std::to_string(most) + "; more nodes can join later");
  }
  std::vector<std::string> slots = start.join;
  std::ranges::sort(slots);
  const auto doubled = std::ranges::adjacent_find(slots);
  if (doubled != slots.end()) {
    return refuse(StartErrorKind::options,
                  "--expect " + std::to_string(expect) + ": --join lists " + *doubled + " twice");
  }
  if (slots.size() != expect) {
    std::string listed =
        slots.empty() ? "none" : std::to_string(slots.size()) + ": " + joined(slots);
    if (slots.size() < expect) {
      listed +=
          "; list each node under its own name, and do not lower the number, because the nodes "
          "might then create separate clusters";
    }
    return refuse(StartErrorKind::options,
                  "--expect " + std::to_string(expect) + " requires --join to list all " +
                      std::to_string(expect) + " nodes, but it lists " + listed);
  }
  return PollTargets{name, start.join, BootstrapConfig{name, std::move(slots), start.promise, {}}};
}

}  // namespace

StartDecision decide_start(const Record& record, const StartSettings& start) {
  if (!record.is_fresh()) return decide_resume(record, start);
  const std::string name = start.cluster.value_or(std::string{cluster_name_default});
  if (start.init && !start.join.empty()) {
    return refuse(StartErrorKind::options, "init creates a new cluster, but --join " +
                                               joined(start.join) +
                                               " joins an existing one; use one or the other");
  }
  if (start.expect && start.init) {
    return refuse(StartErrorKind::options,
                  "init creates a single-node cluster, but --expect " +
                      std::to_string(*start.expect) +
                      " creates one from the nodes in --join; use one or the other");
  }
  if (start.needs_cluster && start.join.empty() && !start.init) {
    return refuse(StartErrorKind::settings,
                  "no cluster is configured for this node; " + *start.needs_cluster);
  }
  if (start.expect) return decide_founding(name, start, *start.expect);
  if (!start.join.empty()) return PollTargets{name, start.join, {}};
  if (!record.node.may_lead) {
    return refuse(StartErrorKind::settings,
                  "a witness cannot create a cluster because it never becomes the goose; add "
                  "--join HOST:PORT with the address of a node in the cluster");
  }
  if (!start.init && !start.loopback_only) {
    return refuse(
        StartErrorKind::settings,
        "this node is not in a cluster yet, and it listens on a non-loopback address, so it "
        "will not create one automatically; either run `duckduckgoose init` once on the first node "
        "and start the others with --join HOST:PORT pointing to it, or start every node with the "
        "same --join A,B,C and --expect 3");
  }
  return BootstrapAlone{name};
}

EnrolEvent bootstrap_alone(const Record& record, std::string cluster, std::string address,
                           Duration promise, Limits limits) {
  const Member founder{record.node.id, std::move(address), record.node.may_lead};
  return {.cluster = {.name = std::move(cluster), .id = cluster_id_of(record.node)},
          .config = {.stamp = {.term = Term{}, .version = 1},
                     .token_base = record.node.born,
                     .promise = promise,
                     .limits = limits,
                     .members = {founder},
                     .removed = {}}};
}

EnrolEvent bootstrap_together(const BootstrapConfig& bootstrap,
                              const std::vector<Founder>& founders) {
  EnrolEvent founded{
      .cluster = {.name = bootstrap.cluster, .id = cluster_id_of(bootstrap, founders)},
      .config = {.stamp = {.term = Term{}, .version = 1},
                 .token_base = 0,
                 .promise = bootstrap.promise,
                 .limits = bootstrap.limits,
                 .members = {},
                 .removed = {}}};
  Configuration& config = founded.config;
  for (const Founder& it : founders) {
    config.token_base = std::max(config.token_base, it.node.born);
    config.add({it.node.id, it.slot, it.node.may_lead});
  }
  return founded;
}

Record recovered_record(Record record, std::uint64_t now) {
  Configuration& config = record.config;
  // may_be_recovered() needs a token base far above `born`, even if this node joined late.
  const std::uint64_t highest = std::max(config.token(record.term).value, record.node.born);
  // An operator might recover two voters by mistake. There would then be two leaders, and a
  // resource can fence one of them off only if their tokens differ.
  constexpr std::uint64_t apart = std::uint64_t{1} << 16U;
  config.token_base = std::max(now, highest + unheard_terms) + record.node.id.value % apart;
  config.stamp = {.term = Term{}, .version = 1};
  std::erase_if(config.members, [&](const Member& it) { return it.id != record.node.id; });
  for (Member& it : config.members) it.may_lead = true;  // uncordoning would need a leader
  config.removed.clear();
  for (DisabledName& it : config.disabled) it.after = {};  // The stamps are reset.
  record.cluster.id =
      Mixed{}.with(record.cluster.id.value).with(record.node.id.value).with(config.token_base).id();
  record.term = Term{};
  record.voted_for.reset();
  record.seen.clear();
  record.addresses.clear();
  ++record.saves;
  return record;
}

/// A node that creates a cluster on its own uses its `born` as the token base. recovered_record()
/// picks a higher number, so any other base means that the node was recovered.
bool was_just_recovered(const Record& record) {
  const Configuration& config = record.config;
  return config.has_single_voter() && config.has(record.node.id) && config.stamp.term == Term{} &&
         config.token_base != record.node.born;
}

/// A cluster's token base is its newest founder's `born`, and never changes. The base is far above
/// this node's `born` only if the node was recovered or waited a long time for the other founders.
bool may_be_recovered(const Record& record) {
  return record.config.token_base > record.node.born + unheard_terms / 2;
}

bool is_gone(NodeId voter, ClusterId ours, NodeId responder, ClusterId theirs) {
  return responder != voter || (theirs != ClusterId{} && theirs != ours);
}

bool is_lost_to_outsider(NodeId voter, ClusterId ours, NodeId responder, ClusterId theirs) {
  return theirs != ours && is_gone(voter, ours, responder, theirs);
}

bool can_never_have_leader(const Record& record, const std::vector<NodeId>& lost) {
  const std::vector<Member>& voters = record.config.members;
  const auto is_lost = [&](const Member& it) {
    return std::ranges::find(lost, it.id) != lost.end();
  };
  const auto left =
      voters.size() - static_cast<std::size_t>(std::ranges::count_if(voters, is_lost));
  const bool was_removed = record.config.removed_by(record.node.id) == RemovedBy::operator_;
  if (record.is_fresh() || voters.empty() || was_removed) return false;
  const bool votes = record.config.has(record.node.id);
  if (!votes) return left == 0;
  return record.config.stamp.term == Term{} && left < majority_of(voters.size());
}

}  // namespace duckduckgoose::membership
