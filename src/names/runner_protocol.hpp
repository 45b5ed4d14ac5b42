#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "names/messages.hpp"

/// The line between a runner and the node of its machine: one JSON object a line, over a local
/// socket. wire/runner_protocol.hpp reads and writes it. A runner outlives many upgrades of its
/// node, so both sides say first which versions they speak.
///
///     runner: {"type":"runner", ...}   RunnerHello      node: {"type":"node", ...}    NodeHello
///     runner: {"type":"ask", ...}      RunnerRequest              node: {"type":"answer", ...}
///     RunnerResponse runner: {"type":"report", ...}   Report           node: {"type":"call"}
///     RunnerWakeup
///
/// A runner first reads the node's hello. Then it asks when its state changes, when it is called,
/// and while it has the name as often as RunnerLease says. A runner that only waits says nothing.
namespace duckduckgoose::names {

/// The name of the process of a runner. Its parent is its keeper.
inline constexpr std::string_view runner_process = "ddg-runner";

/// The lowest and the highest version of this line that a program speaks.
struct RunnerProtocolRange {
  std::uint32_t min = 1;
  std::uint32_t max = 1;
  bool operator==(const RunnerProtocolRange&) const = default;
};

/// The first line of a runner.
struct RunnerHello {
  RunnerProtocolRange versions{};
  std::string version{};               ///< Of the program; only shown to people.
  std::array<std::uint8_t, 16> run{};  ///< The mark of this run, which its processes carry.
  std::string name{};
  std::uint8_t priority = priority_default;
  bool hook = false;   ///< An on-duck hook has to undo the work, also if this runner dies.
  bool alone = false;  ///< All its work ends with its process.
  bool operator==(const RunnerHello&) const = default;
};

/// The first line of a node. Without a common version the runner ends its command and itself.
struct NodeHello {
  RunnerProtocolRange versions{};
  std::string version{};
  std::string cluster = "default";  ///< Its name. With `id` for the environment of the command.
  NodeId id{};                      ///< This node.
  /// Why this runner gets no name here. None: it may have one.
  std::optional<std::string> refused{};
  bool operator==(const NodeHello&) const = default;
};

/// The runner's question: is the name mine, and until when?
struct RunnerRequest {
  std::uint64_t number = 0;  ///< Grows with each question on this line.
  ClaimState is = ClaimState::waits;
  std::optional<Token>
      token{};  ///< As in a Claim: of this turn, or of the last one, which is over.
  /// The cluster that gave the token. Another one does not hear of it.
  std::optional<ClusterId> cluster_id{};
  Duration left{0};  ///< With `runs` and `leaves`: so long the name is still the runner's own.
  bool frees_vip = false;  ///< As in a Claim.
  Duration stop{0};        ///< The same.
  bool operator==(const RunnerRequest&) const = default;
};

/// News for people about the work on this machine. No decision depends on it.
struct Report {
  std::string trouble{};  ///< Why the work may not be done here, as a sentence. Empty: it may.
  /// How the on-duck hook has failed: "exit code 2". None: it has succeeded last.
  std::optional<std::string> on_duck_failure{};
  std::vector<std::string> notes{};  ///< The risks in the runner's settings, each as a sentence.
  bool operator==(const Report&) const = default;
};

/// The node's answer.
struct RunnerResponse {
  std::uint64_t number = 0;  ///< That of the question.
  /// The name is the runner's own under this token, for `lasts` from its question on (N2). None: it
  /// is not, or a turn that it had may not go on any longer than it was told before.
  std::optional<Token> token{};
  Duration lasts{0};
  /// That of the cluster. The keeper of a runner needs it to know how long it may be silent. Only
  /// with a token.
  Duration promise{0};
  std::optional<ClusterId> cluster_id{};  ///< The cluster that gives the name. Only with a token.
  bool late = false;                      ///< As in a Grant.
  bool end = false;                       ///< Hand the name over.
  /// Where the name is, and why it is not here: only for people and for programs that wait. Both
  /// come in an answer of their own, because the node may have to ask the goose first.
  std::string goose{};
  std::string why{};
  bool operator==(const RunnerResponse&) const = default;
};

/// Something has changed, so the runner asks again at once.
struct RunnerWakeup {
  bool operator==(const RunnerWakeup&) const = default;
};

}  // namespace duckduckgoose::names
