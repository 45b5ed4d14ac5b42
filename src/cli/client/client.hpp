#pragma once

#include <chrono>
#include <functional>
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

/// The timeout for requests that depend on the goose, which may be unreachable. It applies to
/// requests sent to the goose, and to requests that a node may have to forward to the goose.
inline constexpr Duration goose_query_timeout = std::chrono::seconds{2};

/// The node that a command asks, and how long it waits for each answer.
struct TargetNode {
  std::string address;  ///< HOST:PORT of the node.
  Duration timeout;     ///< The time limit for each single request.
  /// An operator's certificate, made from the secret. None: the node is asked without TLS.
  std::optional<trust::Credentials> credentials{};
};

/// Puts a bare IPv6 address into brackets, which users often leave out. Any other word stays as it
/// is.
[[nodiscard]] std::string in_brackets(const std::string& host);

/// Prepares requests to the node at `address`. If the node is on another machine and this user can
/// read the secret, the requests use TLS, because a plain answer can be forged on its way.
/// --insecure turns TLS off.
[[nodiscard]] Expected<TargetNode> target_at(const Values& values, std::string address,
                                             Duration timeout);

/// Finds the node that the user wants to ask, by `typed`, --node, DUCK_NODE or DUCK_PORT. `typed`
/// is the NODE argument, or empty. A host name without a port is first looked up among the members
/// that this machine's node knows. If no member has that name, the port is that of DUCK_PORT. The
/// timeout is --timeout, or else `timeout_default`.
[[nodiscard]] Expected<TargetNode> target_node(const Values& values, Duration timeout_default,
                                               const std::string& typed = {});

/// Returns `asked` with credentials for TLS, if this user can read a secret. Without TLS any
/// process of this machine could answer on the port while the node is off.
[[nodiscard]] Expected<TargetNode> inside_tls(const Values& values, TargetNode asked);

/// Prepares `asked` for a request that changes something. If the node has a secret and this user
/// can read it, the result has an operator's certificate. Otherwise the request goes without one,
/// and the node's response says what is missing.
[[nodiscard]] Expected<TargetNode> as_operator(const Values& values, TargetNode asked);

[[nodiscard]] bool is_on_this_machine(const TargetNode& asked);

/// Adds the query parameter `node=ADDRESS` to `target`, the path and query of a request, if the
/// request goes to another machine over TLS. If an attacker redirects the request to another node,
/// that node sees a foreign address and refuses the request.
[[nodiscard]] std::string only_for(const TargetNode& asked, std::string target);

/// Sends one HTTP request. An error has exit code 69 if no node answers, 75 if the request times
/// out, and 76 if the response comes from another program.
[[nodiscard]] Expected<net::ClientResponse> ask(const TargetNode& asked, std::string_view method,
                                                std::string_view target,
                                                std::string_view body = {});

/// The error for a response whose HTTP status is neither 200 nor 202.
[[nodiscard]] CliError error_in(const TargetNode& asked, const net::ClientResponse& answer);

/// The error for a response that does not look like one from a node. `why` says what is wrong.
[[nodiscard]] CliError not_understood(const TargetNode& asked, std::string_view why);

/// Sends a GET, and parses the response with `parse`. Returns the raw body and the parsed value.
/// The errors are those of ask(), and exit code 76 if the node's version does not know the path in
/// `target`.
template <class Parse>
[[nodiscard]] auto ask_for(const TargetNode& asked, std::string target, const Parse& parse)
    -> Expected<std::pair<std::string, typename decltype(parse(std::string_view{}))::value_type>> {
  auto answer = ask(asked, "GET", only_for(asked, std::move(target)));
  if (!answer) return std::unexpected(answer.error());
  if (answer->status != 200) return std::unexpected(error_in(asked, *answer));
  auto read = parse(answer->body);
  if (!read) return std::unexpected(not_understood(asked, read.error().reason));
  return std::pair{std::move(answer->body), *std::move(read)};
}

/// A node's answer to a request for its own status, or for the status of a name.
struct StatusAnswer {
  std::string body;  ///< The JSON exactly as the node sent it, for --json.
  wire::NameStatus status;
};
/// Asks for the status of `name`, or of the node itself if `name` is empty. The error has exit code
/// 1 if no machine has the name or waits for it.
[[nodiscard]] Expected<StatusAnswer> ask_status(const TargetNode& asked,
                                                const std::string& name = {});

/// Asks the node at `address` for the status of `name`, or for its own status if `name` is empty.
/// This combines target_at() and ask_status().
[[nodiscard]] Expected<StatusAnswer> ask_status_at(const Values& values, const std::string& address,
                                                   Duration timeout, const std::string& name = {});

/// The result of ask_goose(): the status of the goose, and the node that sent it. If this machine
/// cannot reach the goose, both fields describe the node that was asked first. That node may know
/// fewer observers than the goose.
struct GooseAnswer {
  TargetNode asked;
  wire::NameStatus status;
};
/// Asks the goose for its status. `own` is the status that the node `asked` has sent, and says
/// which node is the goose.
[[nodiscard]] Expected<GooseAnswer> ask_goose(const Values& values, const TargetNode& asked,
                                              wire::NameStatus own);

/// All nodes of the cluster, as GET /members lists them.
struct MembersAnswer {
  std::vector<std::string> bodies;  ///< The JSON of each page of the list, for --json.
  std::vector<wire::MemberStatus> members;
  NodeId asked{};  ///< The id of the node that the user asked. The table marks it with `*`.
  /// A sentence that says why observers may be missing from `members`. Empty: the list is complete.
  std::string incomplete{};
};
/// Lists the members. An observer has links only to the voters, so if `asked` is an observer, the
/// goose is asked in its place.
[[nodiscard]] Expected<MembersAnswer> ask_members(const Values& values, const TargetNode& asked);

/// Calls `ask_one` with the index of each address, in many threads at once, because each dead
/// machine costs a whole timeout. Returns when all calls have returned.
void ask_in_parallel(const std::vector<std::string>& addresses,
                     const std::function<void(std::size_t)>& ask_one);

/// Finds the member that `word` names: by the 16 digits of an id, by the first digits of an id, by
/// an address, or by a host name that resolves to a member's address. A whole id need not be in
/// `members`, because that node may be gone. `incomplete` is MembersAnswer::incomplete. An error
/// has exit code 1 if no member matches, 75 if none matches but the list is incomplete, and 2 if
/// several match.
[[nodiscard]] Expected<NodeId> node_meant(const std::string& word,
                                          const std::vector<wire::MemberStatus>& members,
                                          const std::string& incomplete = {});

}  // namespace duckduckgoose::cli
