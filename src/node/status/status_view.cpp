#include "node/status/status_view.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <string_view>
#include <utility>

#include "membership/profile.hpp"
#include "membership/spread.hpp"
#include "net/address.hpp"
#include "wire/address.hpp"
#include "wire/frame.hpp"

namespace duckduckgoose::node {

namespace {

/// Only voters are pinged, but an observer acknowledges the heartbeat rounds that it receives. An
/// observer is considered disconnected if it has acknowledged none for this many promises.
constexpr int promises_of_silence = 2;

/// The goose that this node currently sees. The node itself counts only while its lease is valid.
std::optional<Incarnation> goose_of(const StatusInputs& facts, Instant now) {
  const Raft& raft = facts.engine.raft();
  if (raft.leader() != nullptr) {
    return facts.engine.leads(now) ? std::optional{raft.self()} : std::nullopt;
  }
  return raft.leadership().leader;
}

/// How long a peer that should be sending regularly has been silent. This applies to the goose or,
/// on the goose, to each node that receives its heartbeat rounds. None for any other peer.
std::optional<Duration> silence_of(const StatusInputs& facts, const Peers::Peer& peer,
                                   Instant now) {
  const Raft& raft = facts.engine.raft();
  const NodeId id = peer.hello.incarnation.id;
  const bool leads = raft.leader() != nullptr;
  const auto leader = raft.leadership().leader;
  if (!leads && !(leader && leader->id == id)) return std::nullopt;
  if (leads && !std::ranges::binary_search(raft.rounds_to(), id)) return std::nullopt;
  // A node started with --observer does not acknowledge rounds unless it is a voter.
  const membership::Profile* const profile = facts.engine.profile_of(id);
  if (profile != nullptr && profile->only_watches && !facts.engine.config().has(id))
    return std::nullopt;
  return now - peer.heard;
}

wire::MemberStatus myself(const StatusInputs& facts, bool is_voter, bool is_goose) {
  return {.id = facts.engine.id(),
          .address = shown_address(facts),
          .voter = is_voter,
          .mode = is_goose ? wire::Mode::goose : wire::Mode::duck,
          .connected = true,
          .heard_ms = 0,
          .version = std::string{program_version},
          .key = facts.context.keyring.has_secret() ? std::optional{wire::KeyStanding::current}
                                                    : std::nullopt};
}

wire::MemberStatus other(const StatusInputs& facts, NodeId id, const std::string& address,
                         bool is_voter, std::optional<Incarnation> goose, Instant now) {
  wire::MemberStatus it{.id = id, .address = address, .voter = is_voter};
  const bool is_goose = goose && goose->id == id;
  if (is_goose) it.mode = wire::Mode::goose;
  const auto peer = facts.peers.find(id);
  if (!peer) {
    const auto heard = facts.observed.heard.find(id);
    if (heard != facts.observed.heard.end()) it.heard_ms = ms_of(now - heard->second);
    if (std::string why = facts.peers.why_not(id); !why.empty()) it.trouble = std::move(why);
    if (it.trouble && facts.peers.has_other_secret(id)) it.trouble_code = wire::other_secret_code;
    if (it.trouble && !it.trouble_code && facts.observed.old_copies.contains(id))
      it.trouble_code = wire::old_copy_code;
    return it;
  }
  const auto silence = silence_of(facts, *peer, now);
  // A link can look healthy even though the peer is frozen or the network is dropping all packets.
  const Duration promise = facts.engine.config().promise;
  it.connected =
      peer->answers(promise, now) && !(silence && *silence >= promises_of_silence * promise);
  if (!is_goose) it.mode = wire::Mode::duck;
  if (!peer->hello.address.empty()) it.address = peer->hello.address;
  if (silence || !it.connected) it.heard_ms = ms_of(silence.value_or(now - peer->heard));
  if (!peer->hello.version.empty()) it.version = peer->hello.version;
  it.key = facts.context.keyring.standing_of(peer->caller);
  return it;
}

wire::GooseStatus shown_goose(const StatusInputs& facts, Incarnation goose, Instant now) {
  wire::GooseStatus shown{.id = goose.id, .address = shown_address_of(facts, goose.id)};
  shown.since = facts.observed.since_at;
  if (goose.id == facts.engine.id()) {
    shown.heard_ms = 0;
  } else if (const auto* follower = std::get_if<Follower>(&facts.engine.raft().role())) {
    shown.heard_ms = ms_of(now - follower->heard);
  }
  return shown;
}

/// The known non-voters, sorted. There can be thousands, so only their IDs are read here.
std::vector<NodeId> observers_of(const StatusInputs& facts) {
  const Configuration& config = facts.engine.config();
  const auto is_observer = [&](NodeId id) { return !config.has(id) && !config.removed_by(id); };
  std::vector<NodeId> observers = facts.peers.ids();
  std::erase_if(observers, [&](NodeId id) { return !is_observer(id); });
  const NodeId me = facts.engine.id();
  if (is_observer(me)) observers.insert(std::ranges::lower_bound(observers, me), me);
  return observers;
}

/// The part of `work` that the node would not do if it were the goose.
std::optional<std::vector<std::string>> undone_of(const membership::Profiles& profiles, NodeId node,
                                                  const std::vector<std::string>& work) {
  const auto known = profiles.find(node);
  if (known == profiles.end()) return std::nullopt;
  std::vector<std::string> undone = work;
  std::erase_if(undone,
                [&](const std::string& it) { return membership::can_do(known->second, {it}); });
  return undone.empty() ? std::nullopt : std::optional{std::move(undone)};
}

/// `work` is everything that any node in the cluster would do as the goose.
wire::MemberStatus member_of(const StatusInputs& facts, NodeId id, std::optional<Incarnation> goose,
                             const std::vector<std::string>& work, Instant now) {
  const Member* const voter = facts.engine.config().find(id);
  const std::string address = voter != nullptr ? voter->address : std::string{};
  wire::MemberStatus it = id == facts.engine.id()
                              ? myself(facts, voter != nullptr, goose && goose->id == id)
                              : other(facts, id, address, voter != nullptr, goose, now);
  const membership::Profiles& profiles = facts.engine.profiles();
  const auto known = profiles.find(id);
  if (known == profiles.end()) return it;
  const bool is_cordoned =
      id == facts.engine.id() ? facts.context.directory.is_cordoned() : known->second.is_cordoned;
  if (is_cordoned) it.cordoned = true;
  it.lacks = undone_of(profiles, id, work);
  return it;
}

/// True if the voter cannot receive the list of disabled services. Such a voter never acknowledges
/// the configuration, so a new goose that needs it for a quorum cannot grant any service (rule
/// N13).
bool is_too_old(const StatusInputs& facts, NodeId voter) {
  const membership::Profile* const profile = facts.engine.profile_of(voter);
  return !facts.engine.config().disabled.empty() && profile != nullptr && profile->protocol != 0 &&
         profile->protocol < wire::disabled_since;
}

bool can_rely_on(const StatusInputs& facts, const wire::MemberStatus& voter) {
  return voter.connected && !is_too_old(facts, voter.id);
}

std::string too_old_text(const StatusInputs& facts) {
  std::vector<NodeId> too_old;
  for (const Member& voter : facts.engine.config().members) {
    if (is_too_old(facts, voter.id)) too_old.push_back(voter.id);
  }
  if (too_old.empty()) return {};
  return "; upgrade " + facts.names.names_of(too_old) +
         ", because voters on an older version add no fault tolerance while a service is disabled";
}

/// Reports how the cluster would cope with the failure of entire hosts.
void show_hosts(const StatusInputs& facts, wire::Status& status) {
  const membership::Profiles& profiles = facts.engine.profiles();
  const Configuration& config = facts.engine.config();
  std::vector<membership::Vote> votes;
  for (const Member& voter : config.members) {
    const auto known = profiles.find(voter.id);
    votes.push_back({.host = known == profiles.end() ? membership::host_of(voter.address)
                                                     : std::string_view{known->second.host},
                     .answers = can_rely_on(facts, *status.find(voter.id))});
  }
  const bool others_watch = std::ranges::any_of(profiles, [&](const auto& it) {
    return std::ranges::find(votes, it.second.host, &membership::Vote::host) == votes.end();
  });
  status.tolerates_hosts = membership::tolerated_hosts(votes);
  if (auto fatal = membership::fatal_host(votes, others_watch)) {
    status.fatal_host = wire::FatalHost{.host = std::move(fatal->host), .votes = fatal->votes};
    if (fatal->better != 0) status.fatal_host->better_voters = fatal->better;
  }
}

/// The --vip addresses that a node holds while it is the goose, as "vip=10.0.0.5". Empty for a node
/// that never becomes the goose.
std::vector<std::string> addresses_of(const membership::Profile& profile) {
  if (profile.is_witness || profile.only_watches) return {};
  std::vector<std::string> addresses = profile.work;
  std::erase_if(addresses, [](const std::string& it) { return !it.starts_with("vip="); });
  return addresses;
}

/// Returns a warning if two nodes have different --vip addresses, perhaps because one still has old
/// settings. Clients would lose one of the addresses when the goose changes. Empty: all nodes with
/// --vip agree.
std::string different_addresses(const StatusInputs& facts) {
  const auto text_of = [](const membership::Profile& profile) {
    std::string text = profile.address + " has --vip ";
    for (const std::string& it : addresses_of(profile)) {
      text += (text.ends_with(' ') ? "" : ",") + it.substr(it.find('=') + 1);
    }
    return text;
  };
  const membership::Profile* first = nullptr;
  for (const auto& [id, profile] : facts.engine.profiles()) {
    if (addresses_of(profile).empty()) continue;
    if (first == nullptr) first = &profile;
    if (addresses_of(profile) == addresses_of(*first)) continue;
    return text_of(*first) + ", but " + text_of(profile) +
           "; set the same DUCK_VIP on all nodes and restart them";
  }
  return {};
}

/// Everything that this node does while it is the goose.
std::optional<std::vector<std::string>> workload_of(const Settings& settings) {
  if (!settings.job) return std::nullopt;
  const os::Workload& job = settings.job->programs;
  std::vector<std::string> marks;
  if (!job.command.empty()) marks.push_back(wire::mark_of("command", job.command));
  const auto hook = [&](std::string_view name, const std::string& command) {
    if (!command.empty()) marks.push_back(wire::mark_of(name, {command}));
  };
  hook("health", job.health);
  hook("on_duck", job.on_duck);
  hook("on_goose", job.on_goose);
  for (const os::VirtualAddress& it : job.addresses) marks.push_back("vip=" + it.text);
  std::ranges::sort(marks);
  return marks;
}

/// Lists the voters, then as many observers as fit. Each group is sorted by ID.
void show_members(const StatusInputs& facts, wire::Status& status, Instant now) {
  const auto goose = goose_of(facts, now);
  const std::vector<std::string> work = membership::work_of_all(facts.engine.profiles());
  const auto show = [&](NodeId id) {
    wire::MemberStatus it = member_of(facts, id, goose, work, now);
    if (id != status.id) status.peers.push_back(it.address);
    status.members.push_back(std::move(it));
  };
  for (const Member& voter : facts.engine.config().members) show(voter.id);
  const auto connected = static_cast<std::uint64_t>(
      std::ranges::count(status.members, true, &wire::MemberStatus::connected));
  const auto reliable = static_cast<std::uint64_t>(std::ranges::count_if(
      status.members, [&](const wire::MemberStatus& it) { return can_rely_on(facts, it); }));
  const std::uint64_t voters = status.members.size();
  const std::vector<NodeId> observers = observers_of(facts);
  for (const NodeId id : observers | std::views::take(wire::Status::observers_shown_max)) show(id);
  std::ranges::sort(status.peers);
  const std::size_t majority = majority_of(voters);
  status.voters = voters;
  status.voters_connected = connected;
  status.tolerates = reliable > majority ? reliable - majority : 0;
  status.observers = observers.size();
}

/// Describes when the cluster will regain its fault tolerance. If two of five voters are silent,
/// for example after `kubectl scale`, the other three are all needed. If no other node can become a
/// voter, the goose drops the two once they have been silent for `shrink_after`. The cluster can
/// then survive one failure again.
std::string scarcity_text(const wire::Status& status, Duration shrink_after) {
  std::vector<std::uint64_t> silences;
  for (const wire::MemberStatus& it : status.members) {
    const std::uint64_t tenure = status.since_ms.value_or(0);
    if (!it.connected) silences.push_back(std::min(it.heard_ms.value_or(tenure), tenure));
  }
  const bool is_scarce = status.goose && status.tolerates == 0U && status.observers == 0U;
  if (!is_scarce || silences.size() < 2) return {};
  std::ranges::sort(silences, std::greater{});
  const Duration left = shrink_after - std::chrono::milliseconds{silences[1]};
  if (left <= Duration{0}) return {};
  return "; in " + wire::format_duration(left) +
         " the goose will drop the unreachable voters, so that the cluster can survive a failure "
         "again";
}

}  // namespace

std::string shown_address(const StatusInputs& facts) {
  const auto address = wire::parse_address(facts.context.address);
  if (!address || !net::is_everywhere(address->host)) return facts.context.address;
  return wire::to_text(wire::Address{"localhost", address->port});
}

std::optional<std::string> shown_address_of(const StatusInputs& facts, NodeId id) {
  if (id == facts.engine.id()) return shown_address(facts);
  std::string address = facts.names.address_of(id);
  return address.empty() ? std::nullopt : std::optional{std::move(address)};
}

std::optional<std::vector<std::string>> undone_by(const membership::Profiles& profiles,
                                                  NodeId node) {
  return undone_of(profiles, node, membership::work_of_all(profiles));
}

std::optional<Instant> claim_ends(const Engine& engine, Instant now) {
  return engine.leads(now) ? engine.raft().lease_end() : std::nullopt;
}

wire::ShownRole role_of(const StatusInputs& facts, Instant now) {
  using wire::ShownRole;
  const Raft& raft = facts.engine.raft();
  const Record& record = raft.record();
  if (record.is_fresh()) return ShownRole::waiting;
  if (const auto by = record.config.removed_by(record.node.id)) {
    // The goose has replaced this node, which is about to rejoin with a new ID.
    return *by == RemovedBy::upkeep ? ShownRole::joining : ShownRole::removed;
  }
  if (!raft.is_voter()) {
    return facts.observed.knew_goose || record.starts > 1 ? ShownRole::observer
                                                          : ShownRole::joining;
  }
  if (facts.engine.leads(now)) return ShownRole::leader;
  if (now < raft.may_vote_at()) return ShownRole::restarting;
  if (!record.node.may_lead) return ShownRole::witness;
  if (std::holds_alternative<PreCandidate>(raft.role())) return ShownRole::pre_candidate;
  if (std::holds_alternative<Candidate>(raft.role())) return ShownRole::candidate;
  return ShownRole::follower;
}

wire::MembersPage members_of(const StatusInputs& facts, NodeId after, std::size_t limit,
                             Instant now) {
  wire::MembersPage page;
  const Record& record = facts.engine.record();
  if (record.is_fresh()) return page;
  std::vector<NodeId> ids = observers_of(facts);
  for (const Member& voter : record.config.members) ids.push_back(voter.id);
  std::ranges::sort(ids);
  const auto goose = goose_of(facts, now);
  const std::vector<std::string> work = membership::work_of_all(facts.engine.profiles());
  for (auto id = std::ranges::upper_bound(ids, after); id != ids.end(); ++id) {
    if (page.members.size() == limit) {
      page.next = page.members.back().id;
      break;
    }
    page.members.push_back(member_of(facts, *id, goose, work, now));
  }
  return page;
}

wire::Status about_this_node(const StatusInputs& facts) {
  const Record& record = facts.engine.record();
  return {.id = record.node.id,
          .cluster = record.cluster.name,
          .address = shown_address(facts),
          .insecure = facts.context.settings.insecure,
          .secure = facts.context.keyring.has_secret(),
          .version = std::string{program_version}};
}

wire::Status status_of(const StatusInputs& facts, Instant now) {
  const Raft& raft = facts.engine.raft();
  const Record& record = raft.record();
  const auto goose = goose_of(facts, now);
  wire::Status status = about_this_node(facts);
  status.role = role_of(facts, now);
  if (!record.is_fresh()) {
    const Term term = goose ? raft.leadership().term : record.term;
    status.cluster_id = record.cluster.id;
    status.term = term;
    status.config = record.config.stamp;
    status.promise_ms = ms_of(record.config.promise);
    if (goose) status.token = record.config.token(term);
    show_members(facts, status, now);
    show_hosts(facts, status);
  }
  if (goose && goose->id == status.id) {
    status.mode = wire::Mode::goose;
    status.lease_ms = ms_of(*raft.lease_end() - now);
  }
  if (const auto slack = facts.metrics.least_slack.get(now)) status.lease_slack_ms = ms_of(*slack);
  if (goose) {
    status.goose = shown_goose(facts, *goose, now);
    status.undone = undone_by(facts.engine.profiles(), goose->id);
  }
  Why why = why_of(facts, now);
  status.cause = std::move(why.message);
  status.cause_code = std::move(why.code);
  status.since = facts.observed.since_at;
  status.since_ms = ms_of(now - facts.observed.since);
  status.cause += scarcity_text(status, record.config.limits.shrink_after) + too_old_text(facts);
  const auto was_goose = facts.observed.was_goose_until;
  if (was_goose && status.mode == wire::Mode::duck) status.was_goose_ms = ms_of(now - *was_goose);
  status.draining = facts.is_draining();
  status.healthy = facts.work.is_healthy();
  if (!status.healthy || !status.goose) status.cause_parts = std::move(why.parts);
  status.on_duck_failure = facts.work.supervisor().last_hook().failure();
  const auto& job = facts.context.settings.job;
  status.containment = job ? os::to_text(job->programs.containment.level()) : "none";
  status.job = workload_of(facts.context.settings);
  status.has_vip = facts.work.has_addresses();
  if (status.has_vip) status.frees_vip = os::frees_addresses(job->programs);
  std::string trouble = facts.work.address_trouble();
  if (trouble.empty()) trouble = different_addresses(facts);
  if (!trouble.empty()) status.vip_trouble = std::move(trouble);
  status.guarded = facts.context.keeper.guards();
  status.started = facts.context.began_at;
  status.starts = record.starts;
  status.sequence = facts.sequence.number_of(status);
  return status;
}

std::vector<std::string> environment_of_work(const StatusInputs& facts) {
  const wire::Status status = status_of(facts, net::Loop::now());
  std::vector<std::string> variables = wire::variables_of(status);
  variables.push_back("DUCK_CAUSE=" + status.cause);
  return variables;
}

std::uint64_t StatusSequence::number_of(wire::Status state) {
  state.lease_ms.reset();
  state.lease_slack_ms.reset();
  state.since_ms.reset();
  state.was_goose_ms.reset();
  state.cause.clear();
  state.cause_parts.reset();
  if (state.goose) state.goose->heard_ms.reset();
  for (wire::MemberStatus& it : state.members) {
    it.heard_ms.reset();
    it.trouble.reset();
  }
  if (state != last_) ++number_;
  last_ = std::move(state);
  return number_;
}

}  // namespace duckduckgoose::node
