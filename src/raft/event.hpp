#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "raft/message.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// The timer event. The code that drives the core passes a Tick when the time Effects::wake_at is
/// reached.
struct Tick {};

/// A message has arrived. The core itself checks the sender, and may refuse the message
/// (docs/protocol.md, rules 0, 1 and 9).
struct Received {
  Message message;
};

/// This node founds or joins a cluster, and adopts the cluster's name, id and configuration. The
/// event is allowed only while the node is in no cluster yet.
struct Enrolled {
  Record::Cluster cluster;
  Configuration config;
};

/// A connection (link) to a peer is ready, and the peer's first frame was read. The members come
/// from that frame. `saves` is the number of times that the peer has saved its durable state. The
/// core detects by that number that the peer runs on a restored backup (docs/protocol.md, rule 9).
struct LinkUp {
  Incarnation who{};
  std::uint64_t saves = 0;
  std::string address;
  bool may_lead = true;
};
/// The link to a peer has closed. Promises to that peer stay valid, because the peer may still be
/// alive and lead.
struct LinkDown {
  NodeId who{};
};

/// Adds a voter. Like each Edit, it adds or drops at most one voter, and only one edit is in flight
/// at a time (docs/protocol.md, rule 7).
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
/// Allows or forbids a voter to lead. A voter that may not lead keeps its vote, like a witness. The
/// leader cannot forbid itself to lead: it has to hand over first.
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
/// Raises the version of the configuration, and changes nothing else. The fencing tokens of
/// services (`run --name`) are computed from this version, and one version gives only 999 tokens.
/// The leader asks for this edit when they are used up (docs/protocol.md, rule N7).
struct RenewVersion {
  bool operator==(const RenewVersion&) const = default;
};
/// Replaces the list of disabled services.
struct SetDisabled {
  std::vector<DisabledName> names;
  bool operator==(const SetDisabled&) const = default;
};
using Edit = std::variant<AddVoter, DropVoter, BarNode, Readdress, LetLead, ChangeSettings, Undo,
                          RenewVersion, SetDisabled>;

/// Asks the leader for a change. The Answer has the same ticket.
struct ChangeRequest {
  Edit edit;
  Ticket ticket{};
};

/// Asks the leader to prove that it still leads: a majority must acknowledge a new round (Ongaro's
/// thesis, 6.4, a read through a quorum).
struct Confirm {
  Ticket ticket{};
};

/// Asks the leader for a hold: a time span in which the leader sends no Release, so that no other
/// node can lead. Effects::held says when the hold ends.
struct Hold {
  Duration wanted;
};

/// The user's command has started on the leader. This node sends no Release until WorkEnded,
/// because the next leader would start the command a second time. Only one command runs at a time.
struct WorkBegan {};
/// The command has ended, and all processes that it started are dead.
struct WorkEnded {
  /// False if the cleanup has failed, for example if this machine still has the virtual IP address.
  /// This node then sends no Release before its lease would have ended.
  bool ok = true;
};

/// Asks the leader to hand over. The leader then grants no new Hold. It keeps renewing its lease
/// while a hold lasts or its command runs. After that it stops leading, and sends a Release.
///
/// The leader refuses if the named successor is not fit to lead. The leader also refuses if no
/// other node could lead. The exception is a leader that has got a StandAside event: that leader
/// steps down even without a successor.
struct Drain {
  ReleaseReason reason = ReleaseReason::handover;
  std::optional<NodeId> successor{};  ///< None: the leader chooses.
  Ticket ticket{};
};

/// Tells the core that this node should not lead for now, because of a local problem such as a
/// failing health check. The node does not campaign before `until`, and a candidate gives up at
/// once. Each event replaces the previous one, so an earlier `until` shortens the wait.
struct StandAside {
  Instant until{};
};

/// Gives the core a ranking of nodes, the best first. The core has no ranking of its own. It uses
/// this one to choose a successor, to choose which observers get heartbeats, and to order the
/// voters' campaigns. Unlisted nodes follow by id. Each event replaces the previous ranking.
struct Prefer {
  std::vector<NodeId> nodes;
};

using Event = std::variant<Tick, Received, Enrolled, LinkUp, LinkDown, ChangeRequest, Confirm, Hold,
                           WorkBegan, WorkEnded, Drain, StandAside, Prefer>;

}  // namespace duckduckgoose
