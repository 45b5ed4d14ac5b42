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
    case Kind::name_unanswered:
    case Kind::unreachable:
    case Kind::no_answer:
      return exit_code::nobody;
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
    names.push_back(fmt::format("{} ({})", it.address, wire::short_text(it.id)));
  }
  return few_of(names, 8);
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
  const auto numbers_of = [&](const std::string& host) -> const std::vector<std::string>& {
    const auto [it, is_new] = known.try_emplace(host);
    const auto left = end - std::chrono::steady_clock::now();
    if (is_new && left > Duration{0}) {
      it->second = net::numbers_of(host, std::chrono::duration_cast<Duration>(left));
    }
    return it->second;
  };
  const std::vector<std::string>& meant = numbers_of(place->host);
  if (meant.empty()) return {};
  const auto members_with = [&](const auto& is_meant) {
    std::vector<NodeId> found;
    for (const wire::MemberStatus& it : members) {
      const auto at = wire::parse_address(it.address);
      if (!at || (whole && whole->port != at->port)) continue;
      if (std::ranges::any_of(numbers_of(at->host), is_meant)) found.push_back(it.id);
    }
    return found;
  };
  auto found = members_with(
      [&](const std::string& number) { return std::ranges::find(meant, number) != meant.end(); });
  // Debian resolves the local host name to 127.0.1.1, which other machines cannot reach.
  if (!found.empty() || !std::ranges::any_of(meant, net::is_loopback)) return found;
  return members_with([](const std::string& number) { return !net::is_elsewhere(number); });
}

Expected<MembersAnswer> ask_all_pages(const TargetNode& asked) {
  MembersAnswer all;
  std::string target = "/members";
  NodeId last{};
  for (int page_number = 0; page_number < pages_max; ++page_number) {
    auto response = ask_for(asked, target, wire::parse_members);
    if (!response) return std::unexpected(response.error());
    auto& [body, page] = *response;
    all.bodies.push_back(std::move(body));
    std::ranges::move(page.members, std::back_inserter(all.members));
    if (!page.next) return all;
    if (*page.next <= std::exchange(last, *page.next)) break;
    target = "/members?after=" + wire::to_text(*page.next);
  }
  return std::unexpected(
      not_understood(asked, "its member list has too many pages or repeats itself"));
}

/// Finds the address of the node that the user calls `name`, which has no port.
Expected<std::string> address_called(const Values& values, const std::string& name) {
  const auto port = values.port();
  if (!port) return std::unexpected(port.error());
  const std::uint16_t usual = *port == 0 ? wire::port_default : *port;
  std::string address_there = name + ":" + std::to_string(usual);
  const auto own = target_at(values, "localhost:" + std::to_string(usual), local_query_timeout);
  const auto known = own ? ask_members(values, *own) : std::unexpected(own.error());
  if (known) {
    const auto meant = node_meant(name, known->members, known->incomplete);
    if (!meant && meant.error().exit_code == exit_code::usage) {
      return std::unexpected(meant.error());
    }
    if (!meant) {
      const auto service = no_node_but_name(*own, name, meant.error());
      // A name that is not a member's but does resolve might be a host in another cluster.
      const bool is_host = !net::numbers_of(name, dns_timeout).empty();
      if (!is_host || (service && !ask_status_at(values, address_there, local_query_timeout))) {
        return std::unexpected(service.value_or(meant.error()));
      }
    }
    const auto it = meant ? std::ranges::find(known->members, *meant, &wire::MemberStatus::id)
                          : known->members.end();
    if (it != known->members.end()) return it->address;
  }
  // Catches mistakes such as `wait 10s`.
  if (!known && wire::parse_duration(name) && net::numbers_of(name, dns_timeout).empty()) {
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

std::string in_brackets(const std::string& host) {
  const std::string with_them = "[" + host + "]";
  return wire::parse_address(with_them + ":1") ? with_them : host;
}

Expected<TargetNode> target_at(const Values& values, std::string address, Duration timeout) {
  const auto is_insecure = values.is_on(Opt::insecure);
  if (!is_insecure) return std::unexpected(is_insecure.error());
  TargetNode asked{.address = std::move(address), .timeout = timeout};
  if (*is_insecure || is_on_this_machine(asked)) return asked;
  return inside_tls(values, std::move(asked));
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
  if (named) named->text = in_brackets(named->text);
  const bool is_name =
      named && !wire::parse_address(named->text) && wire::parse_address(named->text + ":1");
  auto address = is_name ? address_called(values, named->text) : values.node_to_ask();
  if (!is_name && !word.empty()) {
    const auto read = wire::parse_address(word);
    if (!read) return config::bad_value(*named, read.error().reason);
    address = wire::to_text(*read);
  }
  if (!address && wire::parse_duration(word)) {
    return refuse(exit_code::usage, wire::quoted(word) +
                                        " looks like a duration, not a node; pass it with an "
                                        "option such as --timeout or --since");
  }
  if (!address) return std::unexpected(address.error());
  return target_at(values, *std::move(address), timeout->value_or(timeout_default));
}

Expected<TargetNode> inside_tls(const Values& values, TargetNode asked) {
  if (asked.credentials) return asked;
  const auto file = config::find_secret_file(values, false);
  const bool may_be_closed = file && file->source == "default";  // not explicitly configured
  if (!file || (may_be_closed && access(file->text.c_str(), R_OK) != 0)) return asked;
  const auto read = trust::read_secret_file(file->text);
  if (!read) return refuse(exit_code::configuration, read.error());
  asked.credentials = trust::Credentials::of_operator(read->secrets);
  return asked;
}

Expected<TargetNode> as_operator(const Values& values, TargetNode asked) {
  if (asked.credentials) return asked;
  const auto known = ask_status(asked);
  if (!known) return std::unexpected(known.error());
  if (!known->status.secure.value_or(false)) return asked;
  return inside_tls(values, std::move(asked));
}

bool is_on_this_machine(const TargetNode& asked) {
  const auto address = wire::parse_address(asked.address);
  return address && net::is_loopback(address->host);
}

std::string only_for(const TargetNode& asked, std::string target) {
  if (!asked.credentials || is_on_this_machine(asked)) return target;
  return target + (target.contains('?') ? "&node=" : "?node=") + asked.address;
}

Expected<net::ClientResponse> ask(const TargetNode& asked, std::string_view method,
                                  std::string_view target, std::string_view body) {
  auto answer = net::exchange({.address = asked.address,
                               .method = method,
                               .target = target,
                               .body = body,
                               .credentials = asked.credentials ? &*asked.credentials : nullptr},
                              asked.timeout);
  if (answer) return *std::move(answer);
  std::string message = answer.error().text();
  if (answer.error().has_other_secret) message += trust::advice_about_secret;
  const Kind kind = answer.error().kind;
  if (kind == Kind::not_resolved || kind == Kind::name_unanswered) {
    message += "; check the hostname, or use the IP address instead";
  } else if (exit_code_for(kind) == exit_code::nobody) {
    message += "; start that node, or query a different one with --node";
  }
  if (kind == Kind::not_a_peer && asked.credentials) {
    message +=
        "; this command used TLS because a shared secret is configured; to connect without TLS, "
        "use --insecure (on isolated test networks only)";
  }
  return std::unexpected(CommandError{.exit_code = exit_code_for(kind),
                                      .message = std::move(message),
                                      .no_answer = answer.error().text()});
}

CommandError not_understood(const TargetNode& asked, std::string_view why) {
  return {.exit_code = exit_code::protocol,
          .message = asked.address +
                     " sent a response that this version does not understand: " + std::string{why}};
}

CommandError error_in(const TargetNode& asked, const net::ClientResponse& answer) {
  const auto problem = wire::parse_problem(answer.body);
  if (!problem) {
    return not_understood(asked, "HTTP status " + std::to_string(answer.status) +
                                     " without a readable error message");
  }
  // This release serves every path that the commands request.
  if (problem->type == "not_found") {
    return {
        .exit_code = exit_code::protocol,
        .message = asked.address +
                   " runs an older version that does not support this request; try another node"};
  }
  // A retry would get the same response, so the exit code means "no" rather than "try again".
  constexpr auto final_types =
      std::to_array<std::string_view>({"last_leader", "no_successor", "other_cluster", "witness",
                                       "disabled", "enabled", "older_node", "too_many_disabled"});
  const bool is_final = std::ranges::find(final_types, problem->type) != final_types.end();
  const int exit_code = is_final ? exit_code::no : exit_code_for_status(answer.status);
  return {.exit_code = exit_code, .message = Colorizer{false}(Style::plain, problem->detail)};
}

Expected<StatusAnswer> ask_status(const TargetNode& asked, const std::string& name) {
  auto response = ask_for(asked, wire::target_of(name, "/status"),
                          [&](std::string_view body) { return wire::parse_status_of(name, body); });
  if (!response && !name.empty() && response.error().exit_code == exit_code::no) {
    return std::unexpected(with_other_spelling(asked, name, response.error()));
  }
  if (!response) return std::unexpected(response.error());
  return StatusAnswer{std::move(response->first), std::move(response->second)};
}

Expected<StatusAnswer> ask_status_at(const Values& values, const std::string& address,
                                     Duration timeout, const std::string& name) {
  const auto asked = target_at(values, address, timeout);
  return asked ? ask_status(*asked, name) : std::unexpected(asked.error());
}

Expected<GooseAnswer> ask_goose(const Values& values, const TargetNode& asked,
                                wire::NameStatus own) {
  const auto goose = own.goose;
  if (own.mode == wire::Mode::goose || !goose || !goose->address) return GooseAnswer{asked, own};
  auto there = target_at(values, *goose->address, std::min(asked.timeout, goose_query_timeout));
  if (!there) return std::unexpected(there.error());
  auto response = ask_status(*there);
  const bool is_goose = response && response->status.id == goose->id;
  if (!is_goose) return GooseAnswer{asked, std::move(own)};
  return GooseAnswer{*std::move(there), std::move(response->status)};
}

Expected<MembersAnswer> ask_members(const Values& values, const TargetNode& asked) {
  auto all = ask_all_pages(asked);
  if (!all) return all;
  auto own = ask_status(asked);
  if (!own) return std::unexpected(own.error());
  all->asked = own->status.id;
  if (own->status.role != wire::ShownRole::observer) return all;
  const std::string name = own->status.address;
  const auto goose = ask_goose(values, asked, std::move(own->status));
  if (goose && goose->status.mode == wire::Mode::goose) {
    auto known_to_goose = ask_all_pages(goose->asked);
    if (known_to_goose) {
      known_to_goose->asked = all->asked;
      return known_to_goose;
    }
  }
  all->incomplete = "the member list might be missing some observers: " + name +
                    " knows only the voters, and the goose is unreachable from this machine";
  return all;
}

Expected<NodeId> node_meant(const std::string& word, const std::vector<wire::MemberStatus>& members,
                            const std::string& incomplete) {
  if (const auto id = wire::parse_node_id(word)) return *id;
  std::vector<wire::NodeName> names;
  names.reserve(members.size());
  for (const wire::MemberStatus& it : members) names.push_back({it.id, it.address});
  std::vector<NodeId> meant = wire::nodes_meant(word, names);
  if (meant.empty()) meant = nodes_at(word, members);
  if (meant.size() == 1) return meant.front();
  if (meant.empty() && !incomplete.empty()) {
    return refuse(exit_code::try_again, "cannot find node {}; {}", wire::quoted(word), incomplete);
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

void ask_in_parallel(const std::vector<std::string>& addresses,
                     const std::function<void(std::size_t)>& ask_one) {
  os::allow_open_files(files_max);
  std::atomic<std::size_t> next{0};
  const auto work = [&](const std::stop_token&) {
    for (std::size_t i = next++; i < addresses.size(); i = next++) ask_one(i);
  };
  const bool have_names = std::ranges::any_of(addresses, membership::has_name);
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
