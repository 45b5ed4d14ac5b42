#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/args/cli_error.hpp"
#include "cli/args/values.hpp"
#include "net/exchange.hpp"
#include "trust/tls.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::cli {

/// For a question to the goose, which this machine may not reach, and for one that a node may have
/// to pass on to its goose.
inline constexpr Duration goose_question_max = std::chrono::seconds{2};

/// The node that a command asks, and how long it waits for each answer.
struct TargetNode {
  std::string address;
  Duration timeout;
  std::optional<trust::Credentials> credentials{};  ///< None: the node is asked without TLS.
};

/// People type an IPv6 address without its brackets. Any other word stays as it is.
[[nodiscard]] std::string in_brackets(const std::string& host);

/// The node at `address`. If it is on another machine and this user can read the secret, it is
/// asked inside TLS, because a plain answer can be forged on its way. With --insecure it is asked
/// without TLS.
[[nodiscard]] Expected<TargetNode> asked_at(const Values& values, std::string address,
                                            Duration timeout);

/// The node that `typed`, --node, DUCK_NODE or DUCK_PORT names, with --timeout. `typed` stands for
/// --node, and is empty if the user has not given it. A name without a port is looked for among the
/// nodes that the node of this machine knows, if there is one. Otherwise it is a host with the port
/// of DUCK_PORT.
[[nodiscard]] Expected<TargetNode> node_asked(const Values& values, Duration timeout_default,
                                              const std::string& typed = {});

/// Returns `asked` with credentials for TLS, if this user can read a secret. Without TLS any
/// process of this machine could answer on the port while the node is off.
[[nodiscard]] Expected<TargetNode> inside_tls(const Values& values, TargetNode asked);

/// Returns `asked` for a request that changes something. If the node has a secret and this user can
/// read it, the request shows an operator's certificate. Otherwise the node answers what is
/// missing.
[[nodiscard]] Expected<TargetNode> as_operator(const Values& values, TargetNode asked);

[[nodiscard]] bool is_on_this_machine(const TargetNode& asked);

/// Adds `node=` to the target, so that only the node that was meant carries the request out. If
/// somebody leads the request to another node, that one refuses it.
[[nodiscard]] std::string only_for(const TargetNode& asked, std::string target);

/// Sends one request. Errors: 69 no node answers, 75 no answer in time, 76 something else answers.
[[nodiscard]] Expected<net::ClientResponse> ask(const TargetNode& asked, std::string_view method,
                                                std::string_view target,
                                                std::string_view body = {});

/// The sentence and the exit code for an answer other than 200 and 202.
[[nodiscard]] CliError refusal_in(const TargetNode& asked, const net::ClientResponse& answer);

/// The refusal for an answer that is not that of a node.
[[nodiscard]] CliError not_understood(const TargetNode& asked, std::string_view why);

/// Sends a GET, and reads the answer with `parse`. Returns its body, as the node sent it, and what
/// was read. Errors are those of ask(), and 76 if the node is of a release without that path.
template <class Parse>
[[nodiscard]] auto ask_for(const TargetNode& asked, std::string target, const Parse& parse)
    -> Expected<std::pair<std::string, typename decltype(parse(std::string_view{}))::value_type>> {
  auto answer = ask(asked, "GET", only_for(asked, std::move(target)));
  if (!answer) return std::unexpected(answer.error());
  if (answer->status != 200) return std::unexpected(refusal_in(asked, *answer));
  auto read = parse(answer->body);
  if (!read) return std::unexpected(not_understood(asked, read.error().reason));
  return std::pair{std::move(answer->body), *std::move(read)};
}

/// The status of a name, or without one that of the node. Error 1: no machine has or wants the
/// name.
struct StatusAnswer {
  std::string body;  ///< As the node sent it.
  wire::NameStatus status;
};
[[nodiscard]] Expected<StatusAnswer> ask_status(const TargetNode& asked,
                                                const std::string& name = {});

/// The status of the goose, and how it was asked. If it cannot be asked from here: those of the
/// asked node, which may know fewer observers.
struct GooseAnswer {
  TargetNode asked;
  wire::NameStatus status;
};
[[nodiscard]] Expected<GooseAnswer> ask_goose(const Values& values, const TargetNode& asked,
                                              wire::NameStatus own);

/// All nodes of the cluster, and the bodies of the answers.
struct MembersAnswer {
  std::vector<std::string> bodies;
  std::vector<wire::MemberStatus> members;
  NodeId asked{};  ///< The asked node.
  /// Why some observers may be missing. Empty: the list is complete.
  std::string lack{};
};
/// A node without a vote has links only to the voters. So the goose is asked in its place.
[[nodiscard]] Expected<MembersAnswer> ask_members(const Values& values, const TargetNode& asked);

/// The node that `word` names: by the 16 digits of an id, by the first digits of one, by an
/// address, or by a name that leads to the address of one on this machine. A whole id is taken
/// without a look at `members`, because the node may be gone. `lack`: why other members may be
/// missing, if so. Errors: 1 no member fits; 75 perhaps one that is missing; 2 several fit.
[[nodiscard]] Expected<NodeId> node_meant(const std::string& word,
                                          const std::vector<wire::MemberStatus>& members,
                                          const std::string& lack = {});

}  // namespace duckduckgoose::cli
