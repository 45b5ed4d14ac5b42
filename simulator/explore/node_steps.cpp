#include "explore/node_steps.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "core/names.hpp"
#include "core/world.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::sim {

namespace {

constexpr Instant begin{std::chrono::seconds{10}};
constexpr Ticket some_ticket{1};

void violate_rule(NodeSteps::Step& step, std::string invariant, std::string what, Instant now) {
  if (step.violation) return;
  step.violation = Violation{std::move(invariant), std::move(what), TrueTime{now - begin}};
}

/// Disables the short random waits, because the search decides when a node acts.
Raft new_process(const Record& record, Instant now) {
  return {count_start(record), {.short_delay_max = Duration{0}, .election_stretch_max = 1}, now};
}

/// The real save count serves only to detect stale copies of the data, which a search never has.
/// Using one value per start makes more states equivalent.
std::uint64_t saves_of(Incarnation who) { return who.starts; }

}  // namespace

NodeSteps::NodeSteps(const SmallWorld& world, Inboxes& inboxes, std::vector<Renaming> renamings)
    : world_(world), inboxes_(inboxes), renamings_(std::move(renamings)) {
  steps_.emplace_back();  // in step_of_, index 0 means that the move changes nothing
}

NodeSteps::NodeIndex NodeSteps::start(std::size_t place) {
  Configuration config;
  config.stamp = {Term{}, 1};
  for (std::size_t voter = 0; voter < world_.voters; ++voter) config.add({id_of(voter, 0), {}});
  Record record;
  record.node.id = id_of(place, 0);
  Node node{.core = new_process(record, begin), .now = begin};
  Step unused;
  give(node, EnrolEvent{{.id = the_cluster}, config}, unused);
  for (std::size_t other = 0; other < world_.nodes; ++other) {
    const Incarnation who{id_of(other, 0), 1};
    if (other != place)
      give(node, LinkUp{.who = who, .saves = saves_of(who), .address = {}}, unused);
  }
  return keep(std::move(node));
}

const NodeSteps::Step* NodeSteps::step(NodeIndex node, Move move) {
  constexpr unsigned detail_bits = 28;
  ensure(move.detail >> detail_bits == 0);
  const std::uint64_t what =
      std::uint64_t{std::to_underlying(move.kind)} << detail_bits | move.detail;
  const std::uint64_t key = std::uint64_t{node} << 32U | what;
  auto known = step_of_.find(key);
  if (!known) {
    Step made = computed(node, move);
    const bool changes = made.next != node || !made.sent.empty() || made.violation;
    known = changes ? static_cast<std::uint32_t>(steps_.size()) : 0;
    if (changes) steps_.push_back(std::move(made));
    step_of_.add(key, *known);
  }
  return *known == 0 ? nullptr : &steps_[*known];
}

NodeSteps::Step NodeSteps::computed(NodeIndex index, Move move) {
  Node node = nodes_[index];
  const bool led = node.core.leader() != nullptr;
  Step step;
  switch (move.kind) {
    case Move::Kind::deliver:
      give(node, Received{inboxes_.message(move.detail)}, step);
      break;
    case Move::Kind::tick:
      give(node, StandAside{node.now}, step);  // ends random waits, but not promises
      give(node, Tick{}, step);
      step.campaigns = !led && !std::holds_alternative<Follower>(node.core.role());
      break;
    case Move::Kind::time:
      node.now += time_step;
      give(node, LinkDown{}, step);  // a no-op that lets the core notice an expired lease
      break;
    case Move::Kind::restart:
      restart(node, step);
      break;
    case Move::Kind::hand_over:
      give(node, DrainRequest{ReleaseReason::handover, id_of(move.detail, 0), some_ticket}, step);
      break;
    case Move::Kind::hold:
      give(node, Hold{node.core.record().config.promise}, step);
      break;
    case Move::Kind::edit:
      // A leader that has yet to claim the configuration does so with its next round.
      if (!node.core.has_claimed_configuration()) break;
      give(node, ChangeRequest{world_.edits[move.detail], some_ticket}, step);
      break;
  }
  step.next = keep(std::move(node));
  return step;
}

/// The core's record is what is on disk, since give() checks that every change is saved.
void NodeSteps::restart(Node& node, Step& step) {
  const Record record = node.core.record();
  const Incarnation former = node.core.self();
  if (world_.keepers_tell && node.held_until <= node.now) {
    for (const Member& member : record.config.members) {
      if (member.id == former.id) continue;
      const Message proof{.cluster = the_cluster,
                          .from = former,
                          .to = member.id,
                          .term = record.term,
                          .stamp = record.config.stamp,
                          .body = Release{.incarnation = former, .reason = ReleaseReason::dead}};
      send(node, proof, place_of(member.id), step);
    }
  }
  node.core = new_process(record, node.now);
  for (const SeenPeer& peer : record.seen) {
    give(node, LinkUp{.who = peer.who, .saves = peer.saves, .address = {}}, step);
  }
}

/// Runs one step of the core with all its effects. A real process can also be killed in the middle
/// of perform(), but that is equivalent to a kill before the step, or after it with messages lost.
void NodeSteps::give(Node& node, const Event& event, Step& step) {
  const CriticalFields before = critical_fields_of(node.core.record());
  const Effects effects = node.core.step(node.now, event);
  const CriticalFields after = critical_fields_of(node.core.record());
  if (after != before && (!effects.persist || critical_fields_of(*effects.persist) != after)) {
    violate_rule(step, "I2", name_of(node.core.self().id) + " keeps what it has not saved",
                 node.now);
  }
  if (effects.held_until && *effects.held_until > node.now) {
    node.held_until = std::max(node.held_until, *effects.held_until);
    node.held_in_start = node.core.self().starts;
  }
  for (const Message& message : effects.send) send(node, message, place_of(message.to), step);
  if (!effects.notice) return;
  const std::vector<NodeId> reached = node.core.heartbeat_targets();
  for (const LinkedPeer& link : node.core.links()) {
    if (std::ranges::binary_search(reached, link.who.id)) continue;
    send(node, *effects.notice, place_of(link.who.id), step);
  }
}

void NodeSteps::send(Node& node, Message message, std::size_t to, Step& step) {
  if (std::holds_alternative<Rejected>(message.body)) return;  // it affects no decision
  check_vote(node, message, step);
  message.saves = saves_of(message.from);
  step.sent.push_back({static_cast<std::uint8_t>(to), inboxes_.keep(std::move(message))});
}

/// Checks that a node votes at most once per term, even across restarts.
void NodeSteps::check_vote(Node& node, const Message& message, Step& step) {
  const auto* request = std::get_if<VoteRequest>(&message.body);
  const auto* reply = std::get_if<VoteReply>(&message.body);
  const bool for_itself = request != nullptr && !request->pre;
  const bool grants = reply != nullptr && !reply->pre && reply->ballot == Ballot::granted;
  if (!for_itself && !grants) return;
  const Term term = for_itself ? request->asked : reply->asked;
  ensure(term.value < terms_max);
  const NodeId candidate = for_itself ? message.from.id : message.to;
  const auto vote = static_cast<std::uint8_t>(place_of(candidate) + 1);
  const std::uint8_t earlier = std::exchange(node.votes.at(term.value), vote);
  if (earlier == 0 || earlier == vote) return;
  violate_rule(step, "I2",
               name_of(message.from.id) + " votes twice in term " + std::to_string(term.value) +
                   ": for n" + std::to_string(earlier) + " and " + name_of(candidate),
               node.now);
}

NodeSteps::NodeIndex NodeSteps::keep(Node node) {
  const auto next = static_cast<NodeIndex>(nodes_.size());
  const std::uint64_t own = print_of(node, renamings_.front());
  if (!node_of_.add(own, next)) return *node_of_.find(own);
  prints_.push_back(own);
  for (std::size_t i = 1; i < renamings_.size(); ++i) {
    prints_.push_back(print_of(node, renamings_[i]));
  }
  const Leader* const leader = node.core.leader();
  const bool leads = leader != nullptr && *node.core.lease_end() > node.now;
  const bool holds = node.held_until > node.now;
  views_.push_back({.leads_in = static_cast<std::uint8_t>(leads ? leader->tenure.term.value : 0),
                    .holds = holds,
                    .held_before_restart = holds && node.held_in_start != node.core.self().starts});
  nodes_.push_back(std::move(node));
  return next;
}

std::uint64_t NodeSteps::print_of(const Node& node, const Renaming& names) const {
  const auto timers = world_.takes_shortcuts ? ElectionTimers::omitted : ElectionTimers::included;
  std::uint64_t print = fingerprint(node.core, node.now, names, timers);
  const auto add = [&print](std::uint64_t number) { print = stirred(print ^ number); };
  add(static_cast<std::uint64_t>(node.now.time_since_epoch().count()));
  if (node.held_until > node.now) {
    add(static_cast<std::uint64_t>((node.held_until - node.now).count()));
    add(node.held_in_start);
  }
  for (const std::uint8_t vote : node.votes) add(vote == 0 ? 0 : names.at(vote - 1U) + 1U);
  return print;
}

std::string NodeSteps::text_of(Move move) const {
  const PlaceNames names;
  switch (move.kind) {
    case Move::Kind::deliver:
      return to_text(Received{inboxes_.message(move.detail)}, names);
    case Move::Kind::tick:
      return "acts of its own accord";
    case Move::Kind::time:
      return to_text(time_step) + " pass";
    case Move::Kind::restart:
      return "is killed, and starts again";
    case Move::Kind::hand_over:
      return "is asked to hand over to " + name_of(id_of(move.detail, 0));
    case Move::Kind::hold:
      return "is asked for a hold";
    case Move::Kind::edit:
      return "is asked to " + to_text(world_.edits[move.detail], names);
  }
  std::unreachable();
}

}  // namespace duckduckgoose::sim
