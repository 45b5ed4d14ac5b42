#include "cli/client/client.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "cli/base/terminal.hpp"
#include "cli/client/name_status.hpp"
#include "config/node_files.hpp"
#include "membership/profile.hpp"
#include "net/address.hpp"
#include "os/open_files.hpp"
#include "os/thread.hpp"
#include "trust/tls.hpp"
#include "wire/address.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"
#include "wire/ids.hpp"
#include "wire/input.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::cli {
namespace {

/// The maximum number of /members pages to read. A node has at most a few thousand connections.
constexpr int pages_max = 100;

/// The timeout for a request to the local node, which might be hung.
constexpr Duration local_query_timeout = std::chrono::seconds{1};
/// The total time limit for all DNS lookups, in case a name server is down.
constexpr Duration dns_timeout = std::chrono::seconds{2};

using Kind = net::DialError::Kind;

int exit_code_for(Kind kind) {
  switch (kind) {
    case Kind::bad_address:
      return exit_code::usage;
    case Kind::refused:
    case Kind::not_resolved:
    case Kind::lookup_timed_out:
    case Kind::unreachable:
    case Kind::connect_timeout:
      return exit_code::no_node;
    case Kind::timeout:
    case Kind::cut_off:
      return exit_code::try_again;
    case Kind::not_a_peer:
      return exit_code::protocol;
  }
  std::unreachable();
}

int exit_code_for_status(unsigned status) {
  constexpr unsigned server_errors = 500;
  if (status == 400) return exit_code::usage;
  if (status == 401 || status == 403) return exit_code::unauthorised;
  if (status == 404) return exit_code::no;
  if (status == 421) return exit_code::configuration;
  const bool may_pass = status == 408 || status == 409 || status >= server_errors;
  return may_pass ? exit_code::try_again : exit_code::protocol;
}

std::string names_of(const std::vector<wire::MemberStatus>& members) {
  std::vector<std::string> names;
  names.reserve(members.size());
  for (const wire::MemberStatus& it : members) {
    names.push_back(fmt::format("{} ({})", it.address, wire::short_id(it.id)));
  }
  return abbreviate_list(names, 8);
}

/// The members whose address matches what `word` resolves to on this machine. The cluster might
/// list a host by IP address while users refer to it by name, or vice versa.
std::vector<NodeId> nodes_at(const std::string& word,
                             const std::vector<wire::MemberStatus>& members) {
  const auto whole = wire::parse_address(word);
  const auto place = whole ? whole : wire::parse_address(word + ":1");
  if (!place) return {};
  const auto end = std::chrono::steady_clock::now() + dns_timeout;
  std::map<std::string, std::vector<std::string>> known;
  const auto resolve_host = [&](const std::string& host) -> const std::vector<std::string>& {
    const auto [it, is_new] = known.try_emplace(host);
    const auto left = end - std::chrono::steady_clock::now();
    if (is_new && left > Duration{0}) {
      it->second = net::resolve_host(host, std::chrono::duration_cast<Duration>(left));
    }
    return it->second;
  };
  const std::vector<std::string>& meant = resolve_host(place->host);
  if (meant.empty()) return {};
  const auto members_with = [&](const auto& is_meant) {
    std::vector<NodeId> found;
    for (const wire::MemberStatus& it : members) {
      const auto at = wire::parse_address(it.address);
      if (!at || (whole && whole->port != at->port)) continue;
      if (std::ranges::any_of(resolve_host(at->host), is_meant)) found.push_back(it.id);
    }
    return found;
  };
  auto found = members_with(
      [&](const std::string& number) { return std::ranges::find(meant, number) != meant.end(); });
  // Debian resolves the local host name to 127.0.1.1, which other machines cannot reach.
  if (!found.empty() || !std::ranges::any_of(meant, net::is_loopback)) return found;
  return members_with([](const std::string& number) { return !net::is_remote_host(number); });
}

Expected<MembersResponse> ask_all_pages(const TargetNode& node) {
  MembersResponse all;
  std::string target = "/members";
  NodeId last{};
  for (int page_number = 0; page_number < pages_max; ++page_number) {
    auto response = fetch(node, target, wire::parse_members);
    if (!response) return std::unexpected(response.error());
    auto& [body, page] = *response;
    all.bodies.push_back(std::move(body));
    std::ranges::move(page.members, std::back_inserter(all.members));
    if (!page.next) return all;
    if (*page.next <= std::exchange(last, *page.next)) break;
    target = "/members?after=" + wire::to_text(*page.next);
  }
  return std::unexpected(
      malformed_response(node, "its member list has too many pages or repeats itself"));
}

/// Finds the address of the node that the user calls `name`, which has no port.
Expected<std::string> address_called(const Values& values, const std::string& name) {
  const auto port = values.port();
  if (!port) return std::unexpected(port.error());
  const std::uint16_t usual = *port == 0 ? wire::port_default : *port;
  std::string address_there = name + ":" + std::to_string(usual);
  const auto own = make_target(values, "localhost:" + std::to_string(usual), local_query_timeout);
  const auto known = own ? fetch_members(values, *own) : std::unexpected(own.error());
  if (known) {
    const auto meant = resolve_node(name, known->members, known->incomplete_reason);
    if (!meant && meant.error().exit_code == exit_code::usage) {
      return std::unexpected(meant.error());
    }
    if (!meant) {
      const auto service = suggest_name_option(*own, name, meant.error());
      // A name that is not a member's but does resolve might be a host in another cluster.
      const bool is_host = !net::resolve_host(name, dns_timeout).empty();
      if (!is_host || (service && !fetch_status_at(values, address_there, local_query_timeout))) {
        return std::unexpected(service.value_or(meant.error()));
      }
    }
    const auto it = meant ? std::ranges::find(known->members, *meant, &wire::MemberStatus::id)
                          : known->members.end();
    if (it != known->members.end()) return it->address;
  }
  // Catches mistakes such as `wait 10s`.
  if (!known && wire::parse_duration(name) && net::resolve_host(name, dns_timeout).empty()) {
    return std::unexpected(known.error());
  }
  // A bare port number is not a host, even though it parses as an IPv4 address.
  if (wire::parse_port(name)) return "localhost:" + name;
  return address_there;
}

/// How many nodes are queried concurrently. Each needs a thread and a few file descriptors.
constexpr std::size_t parallel_nodes_max = 256;
constexpr std::size_t files_max = 16 * parallel_nodes_max;
/// src/net allows no more concurrent name lookups than this.
constexpr std::size_t named_nodes_max = wire::addresses_max;

}  // namespace

std::string bracket_ipv6(const std::string& host) {
  const std::string with_them = "[" + host + "]";
  return wire::parse_address(with_them + ":1") ? with_them : host;
}

Expected<TargetNode> make_target(const Values& values, std::string address, Duration timeout) {
  const auto is_insecure = values.is_on(Opt::insecure);
  if (!is_insecure) return std::unexpected(is_insecure.error());
  TargetNode node{.address = std::move(address), .timeout = timeout};
  if (*is_insecure || is_on_this_machine(node)) return node;
  return with_tls(values, std::move(node));
}

Expected<TargetNode> target_node(const Values& values, Duration timeout_default,
                                 const std::string& typed) {
  const std::string word = wire::normalize(typed);
  if (!word.empty() && values.has_flag(Opt::node)) {
    return refuse(exit_code::usage, "specify either NODE or --node, not both");
  }
  const auto timeout = values.duration(Opt::timeout);
  if (!timeout) return std::unexpected(timeout.error());
  auto named = word.empty() ? values.find(Opt::node) : config::SettingValue{word, "NODE"};
  if (named) named->text = bracket_ipv6(named->text);
  const bool is_valid_name =
      named && !wire::parse_address(named->text) && wire::parse_address(named->text + ":1");
  auto address = is_valid_name ? address_called(values, named->text) : values.node_address();
  if (!is_valid_name && !word.empty()) {
    const auto read = wire::parse_address(word);
    if (!read) return config::invalid_value_error(*named, read.error().reason);
    address = wire::to_text(*read);
  }
  if (!address && wire::parse_duration(word)) {
    return refuse(exit_code::usage, wire::quoted(word) +
                                        " looks like a duration, not a node; pass it with an "
                                        "option such as --timeout or --since");
  }
  if (!address) return std::unexpected(address.error());
  return make_target(values, *std::move(address), timeout->value_or(timeout_default));
}

Expected<TargetNode> with_tls(const Values& values, TargetNode node) {
  if (node.credentials) return node;
  const auto file = config::find_secret_file(values, false);
  const bool may_be_closed = file && file->source == "default";  // not explicitly configured
  if (!file || (may_be_closed && access(file->text.c_str(), R_OK) != 0)) return node;
  const auto read = trust::read_secret_file(file->text);
  if (!read) return refuse(exit_code::configuration, read.error());
  node.credentials = trust::Credentials::for_operator(read->secrets);
  return node;
}

Expected<TargetNode> with_operator_cert(const Values& values, TargetNode node) {
  if (node.credentials) return node;
  const auto known = fetch_status(node);
  if (!known) return std::unexpected(known.error());
  if (!known->status.secure.value_or(false)) return node;
  return with_tls(values, std::move(node));
}

bool is_on_this_machine(const TargetNode& node) {
  const auto address = wire::parse_address(node.address);
  return address && net::is_loopback(address->host);
}

std::string with_node_check(const TargetNode& node, std::string target) {
  if (!node.credentials || is_on_this_machine(node)) return target;
  return target + (target.contains('?') ? "&node=" : "?node=") + node.address;
}

Expected<net::ClientResponse> send_request(const TargetNode& node, std::string_view method,
                                           std::string_view target, std::string_view body) {
  auto response = net::exchange({.address = node.address,
                                 .method = method,
                                 .target = target,
                                 .body = body,
                                 .credentials = node.credentials ? &*node.credentials : nullptr},
                                node.timeout);
  if (response) return *std::move(response);
  std::string message = response.error().text();
  if (response.error().has_other_secret) message += trust::secret_advice;
  const Kind kind = response.error().kind;
  if (kind == Kind::not_resolved || kind == Kind::lookup_timed_out) {
    message += "; check the hostname, or use the IP address instead";
  } else if (exit_code_for(kind) == exit_code::no_node) {
    message += "; start that node, or query a different one with --node";
  }
  if (kind == Kind::not_a_peer && node.credentials) {
    message +=
        "; this command used TLS because a shared secret is configured; to connect without TLS, "
        "use --insecure (on isolated test networks only)";
  }
  return std::unexpected(CommandError{.exit_code = exit_code_for(kind),
                                      .message = std::move(message),
                                      .network_error = response.error().text()});
}

CommandError malformed_response(const TargetNode& node, std::string_view why) {
  return {.exit_code = exit_code::protocol,
          .message = node.address +
                     " sent a response that this version does not understand: " + std::string{why}};
}

CommandError response_error(const TargetNode& node, const net::ClientResponse& response) {
  const auto problem = wire::parse_problem(response.body);
  if (!problem) {
    return malformed_response(node, "HTTP status " + std::to_string(response.status) +
                                        " without a readable error message");
  }
  // This release serves every path that the commands request.
  if (problem->type == "not_found") {
    return {
        .exit_code = exit_code::protocol,
        .message = node.address +
                   " runs an older version that does not support this request; try another node"};
  }
  // A retry would get the same response, so the exit code means "no" rather than "try again".
  constexpr auto final_types =
      std::to_array<std::string_view>({"last_leader", "no_successor", "other_cluster", "witness",
                                       "disabled", "enabled", "older_node", "too_many_disabled"});
  const bool is_final = std::ranges::find(final_types, problem->type) != final_types.end();
  const int exit_code = is_final ? exit_code::no : exit_code_for_status(response.status);
  return {.exit_code = exit_code, .message = Colorizer{false}(Style::plain, problem->detail)};
}

Expected<StatusResponse> fetch_status(const TargetNode& node, const std::string& name) {
  auto response = fetch(node, wire::service_path(name, "/status"),
                        [&](std::string_view body) { return wire::parse_name_status(name, body); });
  if (!response && !name.empty() && response.error().exit_code == exit_code::no) {
    return std::unexpected(with_spelling_hint(node, name, response.error()));
  }
  if (!response) return std::unexpected(response.error());
  return StatusResponse{std::move(response->first), std::move(response->second)};
}

Expected<StatusResponse> fetch_status_at(const Values& values, const std::string& address,
                                         Duration timeout, const std::string& name) {
  const auto node = make_target(values, address, timeout);
  return node ? fetch_status(*node, name) : std::unexpected(node.error());
}

Expected<GooseResponse> fetch_goose_status(const Values& values, const TargetNode& node,
                                           wire::NameStatus own) {
  const auto goose = own.goose;
  if (own.mode == wire::Mode::goose || !goose || !goose->address) return GooseResponse{node, own};
  auto there = make_target(values, *goose->address, std::min(node.timeout, goose_query_timeout));
  if (!there) return std::unexpected(there.error());
  auto response = fetch_status(*there);
  const bool is_goose = response && response->status.id == goose->id;
  if (!is_goose) return GooseResponse{node, std::move(own)};
  return GooseResponse{*std::move(there), std::move(response->status)};
}

Expected<MembersResponse> fetch_members(const Values& values, const TargetNode& node) {
  auto all = ask_all_pages(node);
  if (!all) return all;
  auto own = fetch_status(node);
  if (!own) return std::unexpected(own.error());
  all->responder = own->status.id;
  if (own->status.role != wire::NodeRole::observer) return all;
  const std::string name = own->status.address;
  const auto goose = fetch_goose_status(values, node, std::move(own->status));
  if (goose && goose->status.mode == wire::Mode::goose) {
    auto known_to_goose = ask_all_pages(goose->node);
    if (known_to_goose) {
      known_to_goose->responder = all->responder;
      return known_to_goose;
    }
  }
  all->incomplete_reason = "the member list might be missing some observers: " + name +
                           " knows only the voters, and the goose is unreachable from this machine";
  return all;
}

Expected<NodeId> resolve_node(const std::string& word,
                              const std::vector<wire::MemberStatus>& members,
                              const std::string& incomplete_reason) {
  if (const auto id = wire::parse_node_id(word)) return *id;
  std::vector<wire::NodeAddress> names;
  names.reserve(members.size());
  for (const wire::MemberStatus& it : members) names.push_back({it.id, it.address});
  std::vector<NodeId> meant = wire::match_nodes(word, names);
  if (meant.empty()) meant = nodes_at(word, members);
  if (meant.size() == 1) return meant.front();
  if (meant.empty() && !incomplete_reason.empty()) {
    return refuse(exit_code::try_again, "cannot find node {}; {}", wire::quoted(word),
                  incomplete_reason);
  }
  if (meant.empty()) {
    return refuse(exit_code::no, "the cluster has no node {}; its nodes are {}", wire::quoted(word),
                  names_of(members));
  }
  std::vector<wire::MemberStatus> several;
  std::ranges::copy_if(members, std::back_inserter(several), [&](const wire::MemberStatus& it) {
    return std::ranges::find(meant, it.id) != meant.end();
  });
  return refuse(exit_code::usage, "{} matches several nodes: {}; specify one by its address or ID",
                wire::quoted(word), names_of(several));
}

void query_in_parallel(const std::vector<std::string>& addresses,
                       const std::function<void(std::size_t)>& query_one) {
  os::raise_open_files_max(files_max);
  std::atomic<std::size_t> next{0};
  const auto work = [&](const std::stop_token&) {
    for (std::size_t i = next++; i < addresses.size(); i = next++) query_one(i);
  };
  const bool have_names = std::ranges::any_of(addresses, membership::has_host_name);
  const auto most = std::min(addresses.size(), have_names ? named_nodes_max : parallel_nodes_max);
  std::vector<std::jthread> threads;
  while (threads.size() + 1 < most) {
    auto thread = os::make_thread(work);
    if (!thread) break;  // The existing threads query all nodes.
    threads.push_back(*std::move(thread));
  }
  work({});
}

}  // namespace duckduckgoose::cli
