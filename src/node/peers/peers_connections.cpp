#include <algorithm>

#include "node/peers/peers.hpp"
#include "raft/text.hpp"
#include "trust/tls.hpp"

/// Chooses between duplicate links to a peer, and checks whether the peer is still responding.
namespace duckduckgoose::node {

LinkSerials Peers::serials_of(const Connection& connection) {
  return {.mine = connection.serial,
          .theirs = connection.link->theirs()->link,
          .dialled = connection.link->dialled()};
}

/// Adds a second link to a peer. Returns true if the new link becomes the active one.
bool Peers::add(LinkedNode& known, Connection& connection) {
  Connection* const used = known.links.back();
  known.has_stalled = false;
  const bool is_successor =
      is_preferred(serials_of(connection), serials_of(*used), me_.id() < *connection.bound);
  known.links.insert(is_successor ? known.links.end() : known.links.begin(), &connection);
  close_after(is_successor ? *used : connection, retire_time, CloseCode::replaced,
              "duplicate connection");
  return is_successor;
}

void Peers::set_ack_timeouts(Duration time) {
  // Observers normally use the system's default timeout.
  if (policy_.ack_timeout == Duration{0}) return;
  for (const DialTarget& target : targets_) {
    const auto known = target.id ? peers_.find(*target.id) : peers_.end();
    if (known == peers_.end()) continue;
    for (Connection* const connection : known->second.links)
      connection->link->set_ack_timeout(time);
  }
}

void Peers::ping_silent_voters(Duration silence) {
  const Instant now = net::Loop::now();
  // An observer without a goose might not know who the current voters are.
  const bool asks_all = policy_.dead_after > Duration{0};
  for (auto& [id, it] : peers_) {
    if ((!asks_all && !is_voter(id)) || now - it.last_heard() < silence) continue;
    if (!it.unanswered_ping()) it.pinged_at = now;
    it.current().link->ping();
  }
}

bool Peers::seems_dead(NodeId id) const {
  const auto pinged_at = peers_.at(id).unanswered_ping();
  const bool is_in_doubt = policy_.dead_after > Duration{0};
  return is_in_doubt && pinged_at && net::Loop::now() - *pinged_at >= policy_.dead_after;
}

bool Peers::reaches(NodeId id) const { return has(id) && !seems_dead(id); }

/// Hearing from the peer again is not enough, because TCP backs off separately in each direction.
bool Peers::is_stalled(NodeId id, const DialPolicy& policy) {
  if (!policy.hurry_interval) return false;
  LinkedNode& known = peers_.at(id);
  const auto pinged_at = known.unanswered_ping();
  if (pinged_at && net::Loop::now() - *pinged_at >= *policy.hurry_interval)
    known.has_stalled = true;
  return known.has_stalled;
}

std::optional<Instant> Peers::last_voter_contact() const {
  std::optional<Instant> last_heard;
  for (const DialTarget& target : targets_) {
    const auto known = target.id ? peers_.find(*target.id) : peers_.end();
    if (known != peers_.end())
      last_heard = std::max(last_heard, std::optional{known->second.last_heard()});
  }
  return last_heard;
}

std::optional<Peers::Peer> Peers::find(NodeId id) const {
  const auto known = peers_.find(id);
  if (known == peers_.end()) return std::nullopt;
  const LinkedNode& it = known->second;
  return Peer{.hello = it.hello,
              .last_heard = it.last_heard(),
              .since = it.since,
              .pinged_at = it.unanswered_ping(),
              .caller = it.current().link->caller()};
}

Instant Peers::LinkedNode::last_heard() const {
  Instant latest{};
  for (const Connection* const connection : links)
    latest = std::max(latest, connection->link->last_heard_at());
  return latest;
}

std::optional<Instant> Peers::LinkedNode::unanswered_ping() const {
  return pinged_at > last_heard() ? pinged_at : std::nullopt;
}

/// The address that identifies the peer in the log.
std::string Peers::describe_peer(const Connection& connection) {
  if (const auto& theirs = connection.link->theirs(); theirs && !theirs->address.empty()) {
    const bool is_remote = !is_loopback_address(connection.link->remote());
    if (!is_remote || !is_loopback_address(theirs->address)) return theirs->address;
  }
  return connection.dial ? connection.dial->address : connection.link->remote();
}

/// Logs a rejected or failed link. This can recur, so the line is throttled. `who` is an address.
void Peers::warn(const std::string& who, const std::string& what, LogLevel level) {
  log_.repeat(level, "trouble", "trouble " + who, who + ": " + what);
}

bool Peers::is_trusted(const trust::Caller& caller) const {
  return keyring_.allows(caller, false, trust::Action::peer);
}

/// If a secret that the goose still uses was removed from the file, closing the affected links
/// makes the goose lose its lease.
void Peers::on_secrets_change(const NodeNamer& names) {
  std::vector<std::string> cut;
  for (const auto& [id, known] : peers_) {
    if (is_voter(id) && !is_trusted(known.current().link->caller())) {
      cut.push_back(names.name_of(id));
    }
  }
  if (!cut.empty()) {
    log_.warn("secret", "rejecting connections from " + duckduckgoose::joined(cut) +
                            ": their secret has been removed from this node's secret file; "
                            "put the old secret back until every machine has the new one");
  }
  for (const auto& [serial, connection] : connections_) {
    if (is_trusted(connection->link->caller())) continue;
    connection->link->close(CloseCode::refused, untrusted_reason);
  }
  if (!is_closing_) redialer_.restart_dials();
}

/// Between two voters, the one that dialled the link renews it. An observer renews all its links to
/// voters, because voters never dial observers.
void Peers::renew_one_link() {
  if (is_closing_) return;
  for (const auto& [id, known] : peers_) {
    const Connection& connection = known.current();
    if ((!connection.dial && !policy_.for_observer()) || !is_outdated(connection)) continue;
    const auto target = std::ranges::find(targets_, std::optional{id}, &DialTarget::id);
    if (target != targets_.end() && redialer_.renew(*target)) return;
  }
}

void Peers::resend_hello() {
  ++hello_version_;
  renew_hellos();
}

/// A hello is sent only once per link, so updating it requires a new link.
void Peers::renew_hellos() {
  if (is_closing_) return;
  for (const DialTarget& target : targets_) {
    const auto known = target.id ? peers_.find(*target.id) : peers_.end();
    const bool is_old =
        known != peers_.end() && known->second.current().hello_version != hello_version_;
    if (is_old) static_cast<void>(redialer_.renew(target));
  }
}

/// True if the link should be redialled because one of its certificates is derived from an old
/// secret. A link keeps the certificates that it was established with.
bool Peers::is_outdated(const Connection& connection) const {
  if (connection.presented_key != keyring_.presented_key()) return true;
  // The peer might not get the new secret file for another hour. Until then every new link would be
  // outdated too, so wait between attempts. Observers wait longer, because there can be a thousand
  // of them.
  const Duration wait = policy_.for_observer() ? std::chrono::minutes{1} : renew_after;
  const auto theirs = keyring_.key_status(connection.link->caller());
  return theirs == wire::KeyStatus::old && net::Loop::now() - connection.since > wait;
}

std::vector<NodeId> Peers::ids() const {
  std::vector<NodeId> found;
  found.reserve(peers_.size());
  for (const auto& [id, known] : peers_) found.push_back(id);
  return found;
}

std::size_t Peers::unbound_count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(connections_, [](const auto& it) { return !it.second->bound; }));
}

bool Peers::has_room_for(NodeId id) const {
  return peers_.size() < peers_max_ || has(id) || is_voter(id);
}

bool Peers::is_voter(NodeId id) const {
  return std::ranges::any_of(targets_, [id](const DialTarget& target) { return target.id == id; });
}

}  // namespace duckduckgoose::node
