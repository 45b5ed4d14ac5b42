#include "node/peer_connector.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "net/address.hpp"
#include "node/context/preflight.hpp"
#include "wire/address.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::node {

namespace {

constexpr Duration goose_backoff_min = std::chrono::seconds{1};
constexpr Duration goose_backoff_max = std::chrono::minutes{10};
/// After losing the goose, the voters wait for one promise before electing a new one.
constexpr int promises_until_warning = 2;

/// How long an observer keeps dialling like a voter after its services have lost their leases.
constexpr Duration observer_urgency_time = std::chrono::seconds{30};

/// Ten connection attempts can be pending, so each lasts for twice the longest usable round trip.
Duration hurry_interval(Duration promise) {
  return std::clamp<Duration>(promise / 40, std::chrono::milliseconds{25},
                              Redialer::urgent_interval);
}

/// A node that has found its own name in --join redials that name at this interval. The name might
/// later resolve to another machine, or might have resolved to this one by mistake.
constexpr Duration name_dialled_every = std::chrono::seconds{30};
/// How long it keeps trying each time. An observer wakes up only every 1.5 promises, and could
/// sleep through a shorter time.
constexpr int promises_of_name_dials = 2;
Duration since_name_was_due(Instant now) { return now.time_since_epoch() % name_dialled_every; }

}  // namespace

PeerConnector::PeerConnector(const StatusInputs& inputs, Engine& engine, Peers& peers,
                             membership::AddressBook& address_book, Reporter& reporter,
                             std::function<void()> on_reconnect)
    : context_{inputs.context},
      engine_{engine},
      peers_{peers},
      address_book_{address_book},
      reporter_{reporter},
      agent_{inputs.local.agent()},
      warnings_{inputs},
      on_reconnect_{std::move(on_reconnect)} {}

void PeerConnector::reconnect() {
  if (engine_.record().is_fresh()) return;
  dial_others();
  prioritise_voters();
  engine_.arm_keeper();
  if (!silence_timer_.was_set()) ping_silent_voters();
}

void PeerConnector::reconnect_soon() {
  soon_timer_ = context_.loop.timer_at(net::Loop::now(), [this] {
    for (const NodeId id : std::exchange(newly_linked_, {})) introduce(id);
    reconnect();
    on_reconnect_();
  });
}

void PeerConnector::reconnect_after(Duration wait) {
  if (later_timer_.was_set()) return;
  later_timer_ = context_.loop.timer_at(net::Loop::now() + wait, [this] {
    later_timer_.cancel();
    reconnect();
  });
}

void PeerConnector::on_link_up(NodeId id) {
  newly_linked_.push_back(id);
  reconnect_soon();
}

/// Waits before redialling, because an election might be in progress and dialling would delay it.
void PeerConnector::on_link_down() {
  if (!is_stopping_) reconnect_after(Redialer::election_delay);
}

void PeerConnector::on_goose_change(const Leadership& leadership) {
  // The next goose is usually elected within milliseconds, and dialling would delay that.
  const bool was_urgent = net::Loop::now() < hurry_until_ + 2 * observer_urgency_time;
  if (engine_.raft().is_voter() || was_urgent) reconnect_after(Redialer::urgent_interval);
  if (leadership.leader) return goose_timer_.cancel();
  wait_for_goose();
  if (!engine_.raft().is_voter()) return;
  hurry();
  poll_links_after(Redialer::urgent_interval);
}

/// Dials faster for as long as a service might survive on its last grant.
void PeerConnector::hurry() {
  hurry_until_ = net::Loop::now() + names::grant_length(engine_.config().promise);
}

/// No event reports that a ping has gone unanswered, or that the hurry is over.
void PeerConnector::poll_links_after(Duration wait) {
  if (poll_timer_.was_set()) return;
  poll_timer_ = context_.loop.timer_at(net::Loop::now() + wait, [this] {
    poll_timer_.cancel();
    if (is_stopping_) return;
    dial_others();
    if (const auto interval = policy().hurry_interval) poll_links_after(*interval);
  });
}

void PeerConnector::wait_for_goose() {
  goose_backoff_ = std::max(promises_until_warning * engine_.config().promise, goose_backoff_min);
  goose_timer_ =
      context_.loop.timer_at(net::Loop::now() + goose_backoff_, [this] { on_goose_missing(); });
}

void PeerConnector::on_goose_missing() {
  const bool is_removed = engine_.config().removed_by(engine_.id()).has_value();
  if (is_stopping_ || is_removed || engine_.leadership().leader) return;
  const Instant now = net::Loop::now();
  reporter_.warn_of_no_goose(now);
  reconnect();  // other nodes might have reported the goose's address
  goose_backoff_ = std::min(2 * goose_backoff_, goose_backoff_max);
  goose_timer_ = context_.loop.timer_at(now + goose_backoff_, [this] { on_goose_missing(); });
}

void PeerConnector::dial_others() {
  membership::AddressBook::DialInputs now{
      .is_leaderless = !engine_.raft().is_voter() && !engine_.leadership().leader,
      // If n1 was recovered while n2 and n3 kept running, there are two clusters with the same
      // name, and they must detect each other.
      .must_dial_join = is_lone_voter() || is_missing_slot(context_.settings, context_.address)};
  const DialPolicy dial_policy = policy();
  for (const Member& voter : engine_.config().members) {
    if (!peers_.has(voter.id) || peers_.is_stalled(voter.id, dial_policy)) continue;
    now.linked.push_back(voter.id);
    if (peers_.reaches(voter.id)) now.reached.push_back(voter.id);
  }
  std::vector<membership::DialTarget> dial_targets = address_book_.dial_targets(now);
  const bool is_due =
      since_name_was_due(net::Loop::now()) < promises_of_name_dials * engine_.config().promise;
  if (is_due && context_.slot == context_.address)
    dial_targets.push_back({.address = context_.address});
  peers_.set_targets(std::move(dial_targets), dial_policy);
}

bool PeerConnector::is_lone_voter() const {
  return engine_.config().has_single_voter() && engine_.raft().is_voter();
}

/// Tells the server to accept connections from voters first. A thousand observers can reconnect
/// simultaneously, at a millisecond or two per handshake, and there is no goose until the voters
/// are connected.
void PeerConnector::prioritise_voters() {
  std::vector<std::string> hosts;
  const auto favour = [&hosts](const std::string& text) {
    const auto address = wire::parse_address(text);
    if (address && net::is_ip_literal(address->host)) hosts.push_back(address->host);
  };
  for (const Member& voter : engine_.config().members) {
    favour(voter.address);
    favour(address_book_.endpoint_of(voter.id));
  }
  // After a restart, only the record has the IP addresses of voters that are known by host name.
  for (const std::string& address : address_book_.addresses_to_save()) favour(address);
  context_.server.set_voter_addresses(hosts);
}

DialPolicy PeerConnector::policy() const {
  const Configuration& config = engine_.config();
  const bool has_goose = engine_.leadership().leader.has_value();
  if (is_lone_voter()) return {.backoff_min = ForeignPeer::ttl / 2};
  const Instant now = net::Loop::now();
  const bool needs_goose = !has_goose || agent_.is_renewal_overdue(now);
  const auto interval = needs_goose && now < hurry_until_
                            ? std::optional{hurry_interval(config.promise)}
                            : std::nullopt;
  const Duration ack_timeout = std::clamp(config.promise, ack_timeout_min, ack_timeout_max);
  const Duration dead_after = has_goose ? Duration{0} : config.promise / 2;
  if (!engine_.raft().is_voter()) {
    const bool is_urgent = needs_goose && now < hurry_until_ + observer_urgency_time;
    // A thousand observers can lose their goose simultaneously. They wait before dialling so that
    // the voters can elect the next goose first. The wait is shorter than two promises, after which
    // the observers would conclude that there is no goose.
    return {.timeout = std::min(observer_wait_max, config.promise / 2),
            .dead_after = dead_after,
            .is_urgent = is_urgent,
            .hurry_interval = interval,
            .ack_timeout = is_urgent ? ack_timeout : Duration{0}};
  }
  const auto is_there = [this](const Member& it) {
    return it.id == engine_.id() || peers_.has(it.id);
  };
  const auto there = static_cast<std::size_t>(std::ranges::count_if(config.members, is_there));
  const bool has_majority = there >= majority_of(config.members.size());
  return {.dead_after = dead_after,
          .is_urgent = !has_majority || needs_goose,
          .hurry_interval = interval,
          .ack_timeout = ack_timeout};
}

/// Pings the voters that have been silent for half a promise. An idle link looks healthy even if
/// the network is down.
void PeerConnector::ping_silent_voters() {
  const Duration promise = engine_.config().promise;
  const Instant now = net::Loop::now();
  if (silence_timer_.was_set() && now - silence_due_at_ >= logged_stall_min) {
    context_.log.repeat(LogLevel::warn, "stood_still", "stood still",
                        "this node stalled for " + wire::format_duration(now - silence_due_at_) +
                            ": the process or the machine was paused, or the node was waiting for "
                            "the disk or the CPU",
                        now);
  }
  warnings_.check(now);
  // These calls first start the dials of this node's own name, and then end them.
  if (context_.slot && since_name_was_due(now) < 2 * promises_of_name_dials * promise)
    reconnect_soon();
  Instant next = now + promise / 2;
  // An observer hears only from the goose, once per promise. Because there can be a thousand
  // observers, they ping only if the goose is silent too, or if they have neither a goose nor a
  // link to a voter. An observer that runs a service cannot wait that long.
  const bool has_goose = engine_.leadership().leader.has_value();
  const Instant heard = peers_.last_voter_contact().value_or(has_goose ? now : now - 2 * promise);
  const Instant wait_deadline = heard + promise + promise / 2;
  const bool is_overdue = agent_.is_renewal_overdue(now);
  if (is_overdue) {
    hurry();
    poll_links_after(hurry_interval(promise));
  }
  if (engine_.raft().is_voter() || is_overdue || now >= wait_deadline) {
    peers_.ping_silent_voters(promise / 2);
    if (!engine_.raft().is_voter() || !has_goose) reconnect_soon();  // a link might be dead
  } else if (!agent_.has_names()) {
    next = wait_deadline;
  }
  silence_due_at_ = next;
  silence_timer_ = context_.loop.timer_at(next, [this] { ping_silent_voters(); });
}

void PeerConnector::introduce(NodeId id) {
  const auto peer = peers_.find(id);
  if (!peer) return;
  // Only voters are introduced to the other nodes, of which there can be thousands.
  const auto others = engine_.config().has(id) ? peers_.ids() : std::vector<NodeId>{};
  for (const auto& [to, address] : address_book_.introductions(id, peer->hello.address, others)) {
    peers_.introduce(to, address);
  }
}

/// Suppose that n2 and n3 have moved but their names still resolve to their old addresses. They can
/// reach the goose n1 but not each other, so neither could win an election if n1 stopped. n1 knows
/// both addresses, and shares them as soon as both nodes are voters.
void PeerConnector::on_voters_change(const Configuration& before) {
  if (engine_.raft().leader() == nullptr) return;
  const std::vector<Member>& voters = engine_.config().members;
  for (const Member& voter : voters) {
    if (before.has(voter.id) || !peers_.has(voter.id)) continue;
    on_link_up(voter.id);
    const std::string place = address_book_.endpoint_of(voter);
    if (place.empty()) continue;
    for (const Member& other : voters) {
      if (other.id != voter.id) peers_.introduce(other.id, place);
    }
  }
}

}  // namespace duckduckgoose::node
