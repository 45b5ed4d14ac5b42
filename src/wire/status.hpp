#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/configuration.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"
#include "wire/frame.hpp"
#include "wire/runner_status.hpp"

namespace duckduckgoose::wire {

/// The role of a node in the words of its users. A candidate is a duck.
enum class Mode : std::uint8_t { goose, duck };

/// The role of a node in Raft's words.
enum class ShownRole : std::uint8_t {
  leader,
  follower,
  pre_candidate,
  candidate,
  observer,
  witness,
  waiting,  ///< The cluster is not founded yet.
  joining,
  /// The node may not vote yet, because it may have promised its vote before its restart
  /// (docs/protocol.md, rule 6).
  restarting,
  removed,
};

/// The place of a member's secret in the secret file of the node that answers. The file has several
/// secrets, one per line, while the secret is being rotated.
enum class KeyStanding : std::uint8_t {
  current,  ///< The secret is the first line of the file.
  old,      ///< The secret is another line of the file.
  none,     ///< The secret is not in the file, or the member has shown no certificate.
};

/// A cluster member as the node that answers sees it. An optional without a value means that this
/// node does not know the value.
struct MemberStatus {
  NodeId id{};
  std::string address{};
  bool voter = false;
  std::optional<Mode> mode{};
  bool connected = false;  ///< The node that answers has a working link to the member.
  std::optional<std::uint64_t> heard_ms{};  ///< How long ago the member was last heard.
  std::optional<std::string> version{};
  /// Whether the member uses the current secret or an old one. None if the node that answers has no
  /// secret.
  std::optional<KeyStanding> key{};
  /// Why the node that answers has no link to the member, as words for people.
  std::optional<std::string> trouble{};
  /// `trouble` as a code for programs: `other_secret_code`, which has_other_secret() reads, or
  /// `old_copy_code`. None: the trouble has no code.
  std::optional<std::string> trouble_code{};
  std::optional<bool> cordoned{};  ///< True: an operator does not want the member to be the goose.
  /// The work that this member would leave undone as the goose: commands, hooks and --vip addresses
  /// that other nodes are configured with, and this member is not. The items have the same form as
  /// in Status::job. None: the member lacks nothing, or its settings are unknown.
  std::optional<std::vector<std::string>> lacks{};
  bool operator==(const MemberStatus&) const = default;
};

inline constexpr std::string_view other_secret_code = "other_secret";
/// The node that answers rejects the member, because its data is an old copy or is in use twice.
inline constexpr std::string_view old_copy_code = "old_copy";

/// True if the node that answers has no link to the member because the two have different secrets.
/// An older node sends no `trouble_code`, so this function also searches the sentence in `trouble`.
/// No other code should do that.
[[nodiscard]] bool has_other_secret(const MemberStatus& member);

/// The goose as the node that answers knows it.
struct GooseStatus {
  NodeId id{};
  std::optional<std::string> address{};
  std::optional<WallTime> since{};
  std::optional<std::uint64_t> heard_ms{};
  bool operator==(const GooseStatus&) const = default;
};

/// A single point of failure: a host that has so many voters that the others are no majority
/// without it.
struct FatalHost {
  std::string host{};
  std::uint64_t votes = 0;
  /// A smaller number of voters with which the cluster would survive the failure of any one host.
  /// None: only more nodes on other hosts would help.
  std::optional<std::uint64_t> better_voters{};
  bool operator==(const FatalHost&) const = default;
};

/// Two counts of one kind of event, such as saves, since the node started: all events, and the slow
/// ones. An event is slow if it took more than a tenth of the failover time (Status::promise_ms).
struct Slowness {
  std::uint64_t all = 0;
  std::uint64_t slow = 0;
  bool operator==(const Slowness&) const = default;
};

/// How long a voter took to acknowledge the last heartbeat.
struct RoundTrip {
  NodeId id{};
  Duration took{};
  bool operator==(const RoundTrip&) const = default;
};

/// A warning about a risky setting of a machine. The setting does no harm until something else
/// fails.
struct Note {
  /// The service that the note is about. None: the note is about the settings of the node.
  std::optional<std::string> name{};
  std::string what{};  ///< One sentence, which says what to change.
  bool operator==(const Note&) const = default;
};

/// The diagnostic data of one node, in which `status --all` looks for problems of the node's
/// machine.
struct Figures {
  Slowness saves{};   ///< The saves of the node's record.
  Slowness timers{};  ///< The node's timers, which count as slow if they fired late.
  /// The round trip to each voter. Empty: the node is not the goose.
  std::vector<RoundTrip> round_trips{};
  /// The services for which a runner (a `run --name` process) runs on the node's machine.
  std::vector<std::string> names{};
  /// The services among `names` that this machine may not run now, for example because a health
  /// check fails.
  std::vector<std::string> ill_names{};
  std::vector<Note> notes{};
  std::vector<RunnerStatus> runners{};  ///< The state of each service on the node's machine.
  /// The services whose units run on the node's machine, but with another node or with a store.
  std::vector<std::string> foreign_names{};
  bool disk_full = false;  ///< The file system of the node's data directory has no room left.
  bool delays = false;     ///< The node knows takeover delays. One of an older release does not.
  std::vector<std::string> disabled{};  ///< The disabled services in the node's configuration.
  bool operator==(const Figures&) const = default;
};
/// Checks that all names in `figures` are valid (names::is_name()), because they become parts of
/// commands that people type. Returns the error, or none.
[[nodiscard]] std::optional<std::string> flaw_in(const Figures& figures);

/// Two excerpts of the sentence in Status::cause, for a client that shows the other details
/// separately.
struct CauseParts {
  std::string summary{};  ///< The cause without the list of the voters that are unreachable.
  /// The part of the cause that is about the node that answers. Empty: the cause has no such part.
  std::string own{};
  bool operator==(const CauseParts&) const = default;
};

/// The answer to GET /status (docs/api.md). The members have the names and the order of the JSON
/// keys. None means unknown: the key is left out, except `goose`, which is null then.
struct Status {
  Mode mode = Mode::duck;
  std::vector<std::string> peers{};  ///< The addresses of all `members` but this node.
  NodeId id{};
  std::string cluster = "default";
  std::optional<ClusterId> cluster_id{};
  std::string address{};
  std::optional<ShownRole> role{};
  std::optional<Term> term{};
  std::optional<Token> token{};
  std::optional<std::uint64_t> lease_ms{};
  /// The lease's safety margin: the shortest time that was left of the lease at any renewal within
  /// the last hour.
  std::optional<std::uint64_t> lease_slack_ms{};
  std::optional<GooseStatus> goose{};
  std::vector<MemberStatus> members{};
  std::optional<std::uint64_t> voters{};
  std::optional<std::uint64_t> voters_connected{};
  /// The number of voters that may fail at the same time without the loss of the majority.
  std::optional<std::uint64_t> tolerates{};
  /// The number of hosts that may fail at the same time without the loss of the majority.
  std::optional<std::uint64_t> tolerates_hosts{};
  /// A host whose failure alone leaves the cluster without a goose. None: there is no such host.
  std::optional<FatalHost> fatal_host{};
  std::optional<std::uint64_t> observers{};
  std::optional<ConfigVersion> config{};
  std::string cause{};
  std::string cause_code{};
  /// Two excerpts of the sentence in `cause`. None: this node is healthy and knows a goose, or runs
  /// an older version. Read the member with cause_parts_of(), which also handles older versions.
  std::optional<CauseParts> cause_parts{};
  std::optional<WallTime> since{};
  std::optional<std::uint64_t> since_ms{};
  /// How long ago this node stopped being the goose. None: it was not the goose since its start.
  std::optional<std::uint64_t> was_goose_ms{};
  std::uint64_t sequence = 0;
  bool healthy = true;
  /// How the on-duck hook has failed here: "exit code 2". None: its last run has succeeded, or the
  /// node has no such hook.
  std::optional<std::string> on_duck_failure{};
  bool draining = false;
  bool guarded = false;
  std::optional<std::string> containment{};
  /// The work that this node is configured to do while it is the goose, sorted: "command=3f2a",
  /// "vip=10.0.0.5". "3f2a" is a short hash of the command line, so that two nodes can be compared.
  /// None: the node has no such work, or its program is older.
  std::optional<std::vector<std::string>> job{};
  /// True: this host has the addresses of --vip now. None: the node has no --vip.
  std::optional<bool> has_vip{};
  /// True: if this machine falls silent, it stops answering at the addresses of --vip when its
  /// lease ends. None: the node has no --vip.
  std::optional<bool> frees_vip{};
  /// Why clients may not reach the goose at an address of --vip, and what to do. None: this node
  /// knows of no such reason.
  std::optional<std::string> vip_trouble{};
  /// The work that nobody does: other nodes are configured to do it as the goose, but the present
  /// goose cannot. The items have the same form as in `job`. None: the goose can do all work.
  std::optional<std::vector<std::string>> undone{};
  bool insecure = false;
  /// True: the node has a secret. None: the node runs a version without secrets.
  std::optional<bool> secure{};
  std::optional<std::uint64_t> promise_ms{};
  ProtocolRange protocol = protocol_spoken();
  std::string version{};
  std::optional<WallTime> started{};
  std::uint64_t starts = 0;
  /// The node's diagnostic data for `status --all`. Set only if the request asked for them.
  std::optional<Figures> figures{};
  /// The length of the hold: the time in which no other node may become the goose. Set only if the
  /// request asked for a `hold`.
  std::optional<std::uint64_t> held_for_ms{};
  /// A majority has just confirmed the goose. Set only if the request asked for `confirm`.
  std::optional<bool> confirmed{};
  bool operator==(const Status&) const = default;

  /// The most observers in `members`, which also has all voters.
  static constexpr std::size_t observers_shown_max = 64;

  /// The entry of a member. Null: the node is not among `members`.
  [[nodiscard]] const MemberStatus* find(NodeId member) const;
};

/// The status as one line of JSON. The order of the keys never changes.
[[nodiscard]] std::string to_json(const Status& status);
/// Reads what to_json() writes, also the status of a newer program with more keys and words. The
/// error names what is missing or wrong.
[[nodiscard]] std::expected<Status, WireError> parse_status(std::string_view json);

/// Formats items of work, such as those in Status::undone, as the options that configure them: "a
/// command, --vip 10.0.0.5".
[[nodiscard]] std::string options_text(const std::vector<std::string>& work);

/// The environment variables for a program that runs on the goose, each as "NAME=value"
/// (docs/services.md).
[[nodiscard]] std::vector<std::string> variables_of(const Status& status);

/// The CauseParts of the status of a node that is unhealthy or knows no goose. An older node sends
/// no `cause_parts`, so this function then splits the sentence in `cause`. No other code should do
/// that.
[[nodiscard]] CauseParts cause_parts_of(const Status& status);

/// The response to GET /members: one page of members, ascending by id. The request gives the id
/// after which the page begins, and the most members that it may have.
struct MembersPage {
  std::vector<MemberStatus> members{};
  /// The id after which the next page begins. None: this is the last page.
  std::optional<NodeId> next{};
  bool operator==(const MembersPage&) const = default;
};
[[nodiscard]] std::string to_json(const MembersPage& page);
[[nodiscard]] std::expected<MembersPage, WireError> parse_members(std::string_view json);

/// The answer to a request for a change: 200 if it is in force, 202 if it is accepted but not in
/// force yet.
struct Done {
  bool in_force = true;
  std::string detail{};  ///< One sentence that says what was done.
  bool operator==(const Done&) const = default;
};
[[nodiscard]] std::string to_json(const Done& done);
[[nodiscard]] std::expected<Done, WireError> parse_done(std::string_view json);

/// An error over HTTP, application/problem+json (RFC 9457).
struct Problem {
  std::string type{};   ///< The kind of the problem, as one word: "no_quorum".
  std::string title{};  ///< A short text that all problems of one type share.
  std::uint32_t status = 0;
  std::string detail{};  ///< One sentence that states the error, with names and numbers.
  bool operator==(const Problem&) const = default;
};
[[nodiscard]] std::string to_json(const Problem& problem);
[[nodiscard]] std::expected<Problem, WireError> parse_problem(std::string_view json);

[[nodiscard]] std::string_view word_of(Mode mode);
[[nodiscard]] std::string_view word_of(ShownRole role);
[[nodiscard]] std::string_view word_of(KeyStanding key);

}  // namespace duckduckgoose::wire
