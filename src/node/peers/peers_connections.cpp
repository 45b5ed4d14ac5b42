#include <algorithm>

#include "node/peers/peers.hpp"
#include "raft/text.hpp"
#include "trust/tls.hpp"

/// Decides which of two links to a node is used, and finds out whether the node still answers.
namespace duckduckgoose::node {

LinkOrigin Peers::origin_of(const Connection& connection) {
  return {.mine = connection.serial,
          .theirs = connection.link->theirs()->link,
          .dialled = connection.link->dialled()};
}

/// Adds a second link to a node. True if the new link is used from now on.
bool Peers::add(LinkedNode& known, Connection& connection) {
  Connection* const used = known.links.back();
  const bool is_successor =
      is_preferred(origin_of(connection), origin_of(*used), me_.id() < *connection.bound);
  known.links.insert(is_successor ? known.links.end() : known.links.begin(), &connection);
  end_after(is_successor ? *used : connection, retire_time, Close::replaced,
            "duplicate connection");
  return is_successor;
}

void Peers::limit_acknowledgements(Duration time) {
  // an observer leaves the time limit to the system
  if (need_.acknowledgement_time == Duration{0}) return;
  for (const DialTarget& goal : goals_) {
    const auto known = goal.id ? peers_.find(*goal.id) : peers_.end();
    if (known == peers_.end()) continue;
    for (Connection* const connection : known->second.links)
      connection->link->limit_acknowledgement(time);
  }
}

void Peers::ask_silent_voters(Duration silence) {
  const Instant now = net::Loop::now();
  // An observer without a goose may not have heard who votes now.
  const bool asks_all = need_.dead_after > Duration{0};
  for (auto& [id, it] : peers_) {
    if ((!asks_all && !is_voter(id)) || now - it.heard() < silence) continue;
    if (!it.unanswered_ping()) it.asked = now;
    it.current().link->ping();
  }
}

bool Peers::seems_dead(NodeId id) const {
  const auto asked = peers_.at(id).unanswered_ping();
  const bool is_in_doubt = need_.dead_after > Duration{0};
  return is_in_doubt && asked && net::Loop::now() - *asked >= need_.dead_after;
}

bool Peers::reaches(NodeId id) const { return has(id) && !seems_dead(id); }

std::optional<Instant> Peers::voters_heard() const {
  std::optional<Instant> heard;
  for (const DialTarget& goal : goals_) {
    const auto known = goal.id ? peers_.find(*goal.id) : peers_.end();
    if (known != peers_.end()) heard = std::max(heard, std::optional{known->second.heard()});
  }
  return heard;
}

std::optional<Peers::Peer> Peers::find(NodeId id) const {
  const auto known = peers_.find(id);
  if (known == peers_.end()) return std::nullopt;
  const LinkedNode& it = known->second;
  return Peer{.hello = it.hello,
              .heard = it.heard(),
              .since = it.since,
              .asked = it.unanswered_ping(),
              .caller = it.current().link->caller()};
}

Instant Peers::LinkedNode::heard() const {
  Instant latest{};
  for (const Connection* const connection : links)
    latest = std::max(latest, connection->link->heard());
  return latest;
}

std::optional<Instant> Peers::LinkedNode::unanswered_ping() const {
  return asked > heard() ? asked : std::nullopt;
}

/// One of the two nodes has refused a link, or the link has ended with an error. That may happen
/// again and again. `who` is an address.
void Peers::warn(const std::string& who, const std::string& what, LogLevel level) {
  log_.repeat(level, "trouble", "trouble " + who, who + ": " + what);
}

bool Peers::is_trusted(const trust::Caller& caller) const {
  return keyring_.may(caller, false, trust::Action::peer);
}

/// If the secret file has lost a line that the goose still uses, this costs the goose its lease.
void Peers::secrets_changed(const Names& names) {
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
    connection->link->close(Close::refused, certificate_is_void);
  }
  if (!closing_) routes_.dial_anew();
}

/// Of two voters the one that has dialled their link replaces it. An observer replaces all its
/// links to voters, because no voter dials an observer.
void Peers::renew_a_link() {
  if (closing_) return;
  for (const auto& [id, known] : peers_) {
    const Connection& connection = known.current();
    if ((!connection.goal && !need_.is_of_observer()) || !is_outdated(connection)) continue;
    const auto goal = std::ranges::find(goals_, std::optional{id}, &DialTarget::id);
    if (goal != goals_.end() && routes_.renew(*goal)) return;
  }
}

void Peers::greet_anew() {
  ++hello_version_;
  renew_greetings();
}

/// A hello is said only once on each link.
void Peers::renew_greetings() {
  if (closing_) return;
  for (const DialTarget& goal : goals_) {
    const auto known = goal.id ? peers_.find(*goal.id) : peers_.end();
    const bool is_old =
        known != peers_.end() && known->second.current().hello_version != hello_version_;
    if (is_old) static_cast<void>(routes_.renew(goal));
  }
}

/// True if a link should be dialled again, because one of its certificates was made from an old
/// secret. A link keeps the certificates with which it began.
bool Peers::is_outdated(const Connection& connection) const {
  if (connection.shown != keyring_.shown()) return true;
  // The other node may get the new secret file an hour later. Until then each new link would be
  // outdated as well, so there is a wait between them. It is longer for observers, because there
  // may be a thousand.
  const Duration wait = need_.is_of_observer() ? std::chrono::minutes{1} : renew_after;
  const auto theirs = keyring_.standing_of(connection.link->caller());
  return theirs == wire::KeyStanding::old && net::Loop::now() - connection.since > wait;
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
  return peers_.size() < linked_max_ || has(id) || is_voter(id);
}

bool Peers::is_voter(NodeId id) const {
  return std::ranges::any_of(goals_, [id](const DialTarget& goal) { return goal.id == id; });
}

}  // namespace duckduckgoose::node
