#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/base/vocabulary.hpp"
#include "net/exchange.hpp"
#include "trust/tls.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::cli {

/// The timeout for requests that depend on the goose, which might be unreachable: those sent to the
/// goose, and those that a node might have to forward to it.
inline constexpr Duration goose_query_timeout = std::chrono::seconds{2};

/// The node that a command contacts, and how to contact it.
struct TargetNode {
  std::string address;  ///< HOST:PORT
  Duration timeout;     ///< The time limit per request.
  /// An operator certificate derived from the secret. None: requests do not use TLS.
  std::optional<trust::Credentials> credentials{};
};

/// Adds brackets to a bare IPv6 address, because users often omit them. Returns anything else
/// unchanged.
[[nodiscard]] std::string bracket_ipv6(const std::string& host);

/// Prepares requests to the node at `address`. If the node is remote and this user can read the
/// secret, they use TLS, because a plaintext response can be forged in transit. --insecure turns
/// TLS off.
[[nodiscard]] Expected<TargetNode> make_target(const Values& values, std::string address,
                                               Duration timeout);

/// Determines which node to contact from `typed` (the NODE argument, or empty), --node, DUCK_NODE
/// or DUCK_PORT. A host name without a port is first looked up among the members known to the local
/// node. If none matches, the port comes from DUCK_PORT. The timeout is --timeout, or else
/// `timeout_default`.
[[nodiscard]] Expected<TargetNode> target_node(const Values& values, Duration timeout_default,
                                               const std::string& typed = {});

/// Adds TLS credentials to `node` if this user can read a secret. Without TLS, any local process
/// could respond on the port while the node is down.
[[nodiscard]] Expected<TargetNode> with_tls(const Values& values, TargetNode node);

/// Prepares `node` for a request that makes a change. If the node has a secret and this user can
/// read it, the result carries an operator certificate. Otherwise the request is sent without one,
/// and the node's response explains what is missing.
[[nodiscard]] Expected<TargetNode> with_operator_cert(const Values& values, TargetNode node);

[[nodiscard]] bool is_on_this_machine(const TargetNode& node);

/// Appends `node=ADDRESS` to the query of `target` if the request goes to another machine over TLS.
/// If an attacker redirects the request to a different node, that node sees that the address is not
/// its own and rejects it.
[[nodiscard]] std::string with_node_check(const TargetNode& node, std::string target);

/// Sends one HTTP request. Fails with exit code 69 if no node responds, 75 if the request times
/// out, and 76 if the response comes from some other program.
[[nodiscard]] Expected<net::ClientResponse> send_request(const TargetNode& node,
                                                         std::string_view method,
                                                         std::string_view target,
                                                         std::string_view body = {});

/// The error for a response whose HTTP status is neither 200 nor 202.
[[nodiscard]] CommandError response_error(const TargetNode& node,
                                          const net::ClientResponse& response);

/// The error for a response that does not look like a node's. `why` says what is wrong with it.
[[nodiscard]] CommandError malformed_response(const TargetNode& node, std::string_view why);

/// Sends a GET and parses the response with `parse`. Returns the raw body and the parsed value.
/// Fails like send_request(), or with exit code 76 if the node's version does not support the path.
template <class Parse>
[[nodiscard]] auto fetch(const TargetNode& node, std::string target, const Parse& parse)
    -> Expected<std::pair<std::string, typename decltype(parse(std::string_view{}))::value_type>> {
  auto response = send_request(node, "GET", with_node_check(node, std::move(target)));
  if (!response) return std::unexpected(response.error());
  if (response->status != 200) return std::unexpected(response_error(node, *response));
  auto read = parse(response->body);
  if (!read) return std::unexpected(malformed_response(node, read.error().reason));
  return std::pair{std::move(response->body), *std::move(read)};
}

/// A node's response with its own status or that of a service.
struct StatusResponse {
  std::string body;  ///< The JSON exactly as the node sent it, for --json.
  wire::NameStatus status;
};
/// Requests the status of service `name`, or of the node itself if `name` is empty. Fails with exit
/// code 1 if no machine holds the service and none is waiting for it.
[[nodiscard]] Expected<StatusResponse> fetch_status(const TargetNode& node,
                                                    const std::string& name = {});

/// Combines make_target() and fetch_status().
[[nodiscard]] Expected<StatusResponse> fetch_status_at(const Values& values,
                                                       const std::string& address, Duration timeout,
                                                       const std::string& name = {});

/// The goose's status, and the node that sent it. If the goose is unreachable from this machine,
/// both fields describe the node that was contacted first, which might know fewer observers.
struct GooseResponse {
  TargetNode node;
  wire::NameStatus status;
};
/// Requests the goose's status. `own` is the status that `node` sent, which identifies the goose.
[[nodiscard]] Expected<GooseResponse> fetch_goose_status(const Values& values,
                                                         const TargetNode& node,
                                                         wire::NameStatus own);

/// All nodes in the cluster, as listed by GET /members.
struct MembersResponse {
  std::vector<std::string> bodies;  ///< The JSON of each page, for --json.
  std::vector<wire::MemberStatus> members;
  NodeId responder{};  ///< The ID of the contacted node, which the table marks with `*`.
  /// Explains why observers might be missing from `members`. Empty: the list is complete.
  std::string incomplete_reason{};
};
/// Lists the members. If `node` is an observer, this queries the goose instead, because an
/// observer is connected only to the voters.
[[nodiscard]] Expected<MembersResponse> fetch_members(const Values& values, const TargetNode& node);

/// Calls `query_one` with the index of each address, and waits for all calls to return. The calls
/// run concurrently, because each dead machine costs a full timeout.
void query_in_parallel(const std::vector<std::string>& addresses,
                       const std::function<void(std::size_t)>& query_one);

/// Finds the member that `word` refers to: a 16-digit ID, an ID prefix, an address, or a host name
/// that resolves to a member's address. A full ID need not be in `members`, because that node might
/// be gone. `incomplete_reason` is from MembersResponse. Fails with exit code 1 if no member
/// matches, 75 if none matches but the list is incomplete, and 2 if several match.
[[nodiscard]] Expected<NodeId> resolve_node(const std::string& word,
                                            const std::vector<wire::MemberStatus>& members,
                                            const std::string& incomplete_reason = {});

}  // namespace duckduckgoose::cli
