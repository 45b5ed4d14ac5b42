#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "raft/message.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// Time has passed. The host sends it when Effects::wake_at is reached.
struct Tick {};

/// A message has arrived. The core itself decides whether its sender may speak (rules 0, 1 and 9).
struct Received {
  Message message;
};

/// A fresh node founds or joins a cluster: it takes over the cluster's name, id and configuration.
/// Only fresh nodes may.
struct Enrolled {
  Record::Cluster cluster;
  Configuration config;
};

/// A link to a peer is ready, because the peer's hello was read. `saves` is the number in the hello
/// (rule 9).
struct LinkUp {
  Incarnation who{};
  std::uint64_t saves = 0;
  std::string address;
  bool may_lead = true;
};
/// The link to a peer has ended. That ends no promise: the peer may be alive and lead.
struct LinkDown {
  NodeId who{};
};

/// Adds a voter. Like each Edit, it adds or drops at most one voter, and only one edit is in flight
/// at a time (rule 7).
struct AddVoter {
  Member member;
  bool operator==(const AddVoter&) const = default;
};
/// Drops a voter, but never the leader itself.
struct DropVoter {
  NodeId id{};
  /// The party that removes the node. None: the node is only demoted to an observer, and may be
  /// promoted again.
  std::optional<RemovedBy> removed{};
  bool operator==(const DropVoter&) const = default;
};
/// Bars a node that does not vote from ever becoming a voter.
struct BarNode {
  NodeId id{};
  RemovedBy by = RemovedBy::operator_;
  bool operator==(const BarNode&) const = default;
};
/// Changes the address at which a voter is dialled.
struct Readdress {
  NodeId id{};
  std::string address;
  bool operator==(const Readdress&) const = default;
};
/// Says whether a voter may lead. A voter that may not lead keeps its vote, like a witness. The
/// leader itself has to hand over before this can be forbidden to it.
struct LetLead {
  NodeId id{};
  bool may_lead = true;
  bool operator==(const LetLead&) const = default;
};
/// Changes settings of the cluster. A setting without a value stays as it is.
struct ChangeSettings {
  std::optional<Duration> promise{};
  std::optional<Limits> limits{};
  bool operator==(const ChangeSettings&) const = default;
};
/// Takes back the last change while no majority has acknowledged it. The former members are voters
/// again, under the next version.
struct Undo {
  bool operator==(const Undo&) const = default;
};
/// Changes nothing but the version of the configuration. The tokens of names contain the version,
/// so a new one gives the leader more tokens (rule N7).
struct RenewVersion {
  bool operator==(const RenewVersion&) const = default;
};
using Edit = std::variant<AddVoter, DropVoter, BarNode, Readdress, LetLead, ChangeSettings, Undo,
                          RenewVersion>;

/// Asks the leader for a change. The Answer has the same ticket.
struct ChangeRequest {
  Edit edit;
  Ticket ticket{};
};

/// Asks the leader to prove that it still leads: a majority must acknowledge a new round
/// (thesis 6.4, a read through a quorum).
struct Confirm {
  Ticket ticket{};
};

/// Asks for a hold: a time span in which this incarnation sends no Release, so that no other node
/// can lead. Effects::held says when the hold ends.
struct Hold {
  Duration wanted;
};

/// The leader's command runs. No Release of this incarnation leaves before WorkEnded. Only one
/// command runs at a time.
struct WorkBegan {};
/// The command has ended, and all processes that it started are dead.
struct WorkEnded {
  /// False if the command left something undone, for example an address that this machine still
  /// has. Then no Release leaves before the lease would have ended.
  bool ok = true;
};

/// Asks the leader to hand over. It gives no new hold from then on. As long as a hold or a command
/// lasts it still renews its lease; then it withdraws, and sends a Release. Refused if the named
/// successor is not fit. Also refused if no other node could lead, unless this node stands aside.
struct Drain {
  ReleaseReason reason = ReleaseReason::handover;
  std::optional<NodeId> successor{};  ///< None: the leader chooses.
  Ticket ticket{};
};

/// Tells the core that something is wrong on this node that may be fine on others, such as a
/// failing health check. The node does not campaign before `until`, and a candidate gives up at
/// once. The newest event counts, so an event with an earlier `until` ends the wait.
struct StandAside {
  Instant until{};
};

/// The nodes that the host prefers, the best first. The core knows no reason to prefer one. These
/// nodes come first where the core has a choice: when the leader needs a successor, when it has
/// more observers than get heartbeats, and when the voters campaign one after the other. All other
/// nodes follow by id. The newest event counts.
struct Prefer {
  std::vector<NodeId> nodes;
};

using Event = std::variant<Tick, Received, Enrolled, LinkUp, LinkDown, ChangeRequest, Confirm, Hold,
                           WorkBegan, WorkEnded, Drain, StandAside, Prefer>;

}  // namespace duckduckgoose
