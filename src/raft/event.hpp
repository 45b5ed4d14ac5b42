#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "raft/message.hpp"
#include "raft/record.hpp"

namespace duckduckgoose {

/// The timer event, which the host delivers at Effects::wake_at.
struct Tick {};

/// An incoming message. The core validates the sender itself and can refuse the message
/// (docs/protocol.md, rules 0, 1 and 9).
struct Received {
  Message message;
};

/// This node creates or joins a cluster, adopting its name, id and configuration. Valid only if the
/// node is not in a cluster yet.
struct EnrolEvent {
  Record::Cluster cluster;
  Configuration config;
};

/// A connection (link) to a peer is up. The members come from the peer's first frame. `saves` is
/// how many times the peer has saved its durable state, which lets the core detect a peer that was
/// restored from a backup (docs/protocol.md, rule 9).
struct LinkUp {
  Incarnation who{};
  std::uint64_t saves = 0;
  std::string address;
  bool may_lead = true;
};
/// The connection to a peer has closed. Promises to that peer remain in force, because it might
/// still be alive and leading.
struct LinkDown {
  NodeId who{};
};

/// Adds a voter. Every Edit adds or drops at most one voter, and only one edit is in flight at a
/// time (docs/protocol.md, rule 7).
struct AddVoter {
  Member member;
  bool operator==(const AddVoter&) const = default;
};
/// Drops a voter, but never the leader itself.
struct DropVoter {
  NodeId id{};
  /// Who is removing the node. None: the node is only demoted to observer and can be promoted
  /// again.
  std::optional<RemovedBy> removed{};
  bool operator==(const DropVoter&) const = default;
};
/// Bars a non-voter from ever becoming a voter.
struct BarNode {
  NodeId id{};
  RemovedBy by = RemovedBy::operator_;
  bool operator==(const BarNode&) const = default;
};
/// Changes the address at which a voter is dialled.
struct SetAddress {
  NodeId id{};
  std::string address;
  bool operator==(const SetAddress&) const = default;
};
/// Sets whether a voter is allowed to lead. If not, it keeps its vote, like a witness. The leader
/// cannot cordon itself: it has to hand over first.
struct SetMayLead {
  NodeId id{};
  bool may_lead = true;
  bool operator==(const SetMayLead&) const = default;
};
/// Changes the cluster's settings. Unset members are left unchanged.
struct ChangeSettings {
  std::optional<Duration> promise{};
  std::optional<Limits> limits{};
  bool operator==(const ChangeSettings&) const = default;
};
/// Reverts the last change, provided that a majority has not yet acknowledged it. The previous
/// voters are restored under the next version.
struct Undo {
  bool operator==(const Undo&) const = default;
};
/// Increments the configuration's version without changing anything else. The fencing tokens of
/// services (`run --name`) are derived from this version, and each version yields only 999 tokens.
/// The leader requests this edit when it runs out of tokens (docs/protocol.md, rule N7).
struct RenewVersion {
  bool operator==(const RenewVersion&) const = default;
};
/// Replaces the list of disabled services.
struct SetDisabled {
  std::vector<DisabledName> names;
  bool operator==(const SetDisabled&) const = default;
};
using Edit = std::variant<AddVoter, DropVoter, BarNode, SetAddress, SetMayLead, ChangeSettings,
                          Undo, RenewVersion, SetDisabled>;

/// Asks the leader to change the configuration. The Answer carries the same ticket.
struct ChangeRequest {
  Edit edit;
  Ticket ticket{};
};

/// Asks the leader to prove that it is still the leader by having a majority acknowledge a new
/// round (a quorum read; Ongaro's thesis, 6.4).
struct ConfirmRequest {
  Ticket ticket{};
};

/// Asks the leader for a hold: a period during which it sends no Release, so that no other node can
/// become the leader. Effects::held says when the hold expires.
struct Hold {
  Duration wanted;
};

/// The user's command has started on the leader. This node sends no Release until WorkEnded,
/// because the next leader would start a second instance. Only one command runs at a time.
struct WorkBegan {};
/// The command has exited, and all processes that it started are dead.
struct WorkEnded {
  /// False if the cleanup failed, for example if this machine still has the virtual IP. This node
  /// then withholds its Release until its lease would have expired.
  bool ok = true;
};

/// Asks the leader to hand over. The leader grants no new holds, but keeps renewing its lease until
/// the last hold has expired and its command has exited. It then steps down and sends a Release.
///
/// The leader refuses if the named successor is not fit to lead. It also refuses if no other node
/// could take over, unless it is standing aside (StandAside), in which case it steps down without a
/// successor.
struct DrainRequest {
  ReleaseReason reason = ReleaseReason::handover;
  std::optional<NodeId> successor{};  ///< None: the leader chooses.
  Ticket ticket{};
};

/// Tells the core that this node is temporarily unfit to lead because of a local problem, such as a
/// failing health check. The node does not campaign before `until`, and abandons any current
/// campaign. Each event replaces the previous one, so an earlier `until` shortens the wait.
struct StandAside {
  Instant until{};
};

/// Gives the core a ranking of nodes, best first. The core does not rank nodes itself. The ranking
/// determines the successor, which observers receive heartbeats, and the order in which voters
/// campaign. Unlisted nodes come last, ordered by id. Each event replaces the previous ranking.
struct Preference {
  std::vector<NodeId> nodes;
};

using Event =
    std::variant<Tick, Received, EnrolEvent, LinkUp, LinkDown, ChangeRequest, ConfirmRequest, Hold,
                 WorkBegan, WorkEnded, DrainRequest, StandAside, Preference>;

}  // namespace duckduckgoose
