#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

/// Many names in one cluster. Each name (`mail`, `web`) has one machine at a time, and the goose
/// says which one. The comments refer to the rules N1 to N9 of docs/protocol.md.
///
/// - Ledger: the goose's side. It knows which node has which name, and gives free names away.
/// - Desk: the node's side. It speaks to the goose for all runners of its machine.
/// - Runner: the runner's side. A runner is one `duckduckgoose run --name mail -- CMD`.
///
/// All three are values. They are told the time and what has happened, and return what to say.
///
/// How a node uses them:
///
///     // The node has one NameAgent from its start to its end. Each line of a runner is one call.
///     Desk desk{{.starts = record.starts, .cluster = record.cluster.id, .promise = promise}, now};
///     desk.come(now, runner, hello.name, hello.priority);
///     const RunnerResponse told = desk.ask(now, runner, ask);  // goes back at once
///     desk.leave(now, runner);
///
///     // The goose also has a NameAllocator, from its announcement until it withdraws.
///     std::optional<NameAllocator> ledger{std::in_place, tenure, config.promise, now};
///
///     // 1. Before a node acknowledges a heartbeat. If there is a question, the frame gets the
///     //    key `names`. So a cluster without names writes what it always wrote.
///     const std::optional<RenewRequest> question = desk.question(now, term, Transport::heartbeat);
///     // 2. At the goose, when it comes in. `from` is the incarnation at the end of the link.
///     allocator->on_request(now, from, *question, Transport::heartbeat);
///     // 3. Just before the goose writes the next heartbeat to that node.
///     const std::optional<RenewResponse> answer = ledger->answer(now, authority_of(raft), from);
///     // 4. At the node, when it comes in.
///     desk.read(now, *answer);
///
///     // After each of these calls, and when `wake_at` is reached:
///     const NameAgent::Effects mine = desk.effects(now, term);
///     //   call: write a RunnerWakeup to these runners. They ask again at once.
///     //   ask:  send desk.question(now, term, Transport::own_frame) to the goose. If this node is
///     //         the goose itself, its own NameAllocator takes the question.
///     const NameAllocator::Effects orders = ledger->effects(now, authority_of(raft));
///     //   answers:       send each of them now, in a frame of its own.
///     //   renew_version: give the core a ChangeRequest with RenewVersion.
///
/// Operators: a shorter promise gets into the configuration as NameAllocator::next_promise()
/// allows. A name moves by NameAllocator::move(). Holds and cordons are up to the NameAgent.
///
/// A goose of an older release answers the frames with Unsupported. Then only the keys of
/// heartbeats are sent on this link, which it ignores.
///
/// A handover of the goose, a lost lease and a restart need nothing else: the NameAllocator is
/// dropped, and all nodes claim their names from the next one.
namespace duckduckgoose::names {

/// A name has 1 to 64 letters, digits, '.', '_' and '-', and begins with a letter or a digit. So it
/// can be a file, a part of a URL and an instance of a systemd unit without any escaping, and is
/// never taken for an option or a hidden file.
inline constexpr std::size_t name_bytes_max = 64;
[[nodiscard]] bool is_name(std::string_view text);

/// The most names that one node speaks for.
inline constexpr std::size_t names_max = 256;

/// A free name goes to the runner with the highest priority, from 1 to 255.
inline constexpr std::uint8_t priority_default = 100;

/// With an answer all names of a node are its own for so long, from the time of its question (N1).
[[nodiscard]] constexpr Duration grant_of(Duration promise) { return 2 * promise; }

/// With a longer promise there are no names (N8). So no grant is longer than 10 s, and `recover`
/// waits for so long.
inline constexpr Duration promise_max_with_names = std::chrono::seconds{5};

/// How a question and its answer travel: with a heartbeat and its acknowledgement, or in frames of
/// their own.
enum class Transport { heartbeat, own_frame };

/// The state of a name on one node.
enum class ClaimState {
  runs,    ///< This node has the name.
  leaves,  ///< It has the name, and another node may have it.
  waits,   ///< It wants the name.
  over     ///< It had the name, and does not want it again.
};

/// One name in a question.
struct Claim {
  std::string name{};
  ClaimState is = ClaimState::waits;
  /// With `runs` and `leaves` the token of the name. With `waits` and `over` the last token that
  /// this start of the node had: all processes of that turn are dead (N5).
  std::optional<Token> token{};
  std::uint8_t priority = priority_default;
  /// With `runs` and `leaves`: the machine has addresses, and does not answer there any more when
  /// the time of the name is over, even if no process is left.
  bool frees_vip = false;
  /// With `runs` and `leaves`: the command may need so long to end. 0: nobody knows.
  Duration stop{0};
  bool operator==(const Claim&) const = default;
};

/// What a node tells the goose, and asks at the same time: which names are mine, and until when?
struct RenewRequest {
  /// Grows with each question. Two starts of a node never use the same one, so the answer to an
  /// earlier start fits no question (N6).
  std::uint64_t number = 0;
  Term term{};  ///< That of the goose that is asked. No other goose reads it (N6).
  /// The claims are those of the question with this number, which this goose has answered.
  std::optional<std::uint64_t> as{};
  std::vector<Claim> list{};  ///< Ascending by name. Empty if there is `as`.
  bool operator==(const RenewRequest&) const = default;
};

/// A name that belongs to the node that has asked.
struct Grant {
  std::string name{};
  Token token{};
  /// The last holder fell silent, and did not say `frees_vip`. So its machine may still have an
  /// address of the name.
  bool late = false;
  bool operator==(const Grant&) const = default;
};

/// The answer of the goose.
struct RenewResponse {
  std::uint64_t number = 0;  ///< That of the question.
  Duration lasts{0};         ///< So long the names are the node's own, from its question on (N2).
  std::vector<Grant> yours{};
  std::vector<std::string> end{};  ///< Hand these over. They are among `yours`.
  bool operator==(const RenewResponse&) const = default;
};

}  // namespace duckduckgoose::names
