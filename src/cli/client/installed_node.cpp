#include "cli/client/installed_node.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <system_error>
#include <vector>

#include "cli/client/client.hpp"
#include "config/ignored_settings.hpp"
#include "net/address.hpp"
#include "os/text_file.hpp"
#include "wire/address.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::cli {
namespace {

constexpr Duration localhost_timeout = std::chrono::seconds{1};

/// The value that a systemd unit gets for `variable` from a file of `VARIABLE=value` lines.
std::optional<std::string> setting_in(const std::filesystem::path& path,
                                      std::string_view variable) {
  const std::string text = os::read_or_empty(path, os::settings_bytes_max);
  std::optional<std::string> value;
  for (const std::string_view line : config::split_lines(text)) {
    const auto parts = config::split_key_value(line);
    if (parts && wire::normalize(parts->first) == variable) value = wire::normalize(parts->second);
  }
  return value;
}

std::optional<std::uint16_t> port_in(const std::filesystem::path& path) {
  const auto port = wire::parse_port(setting_in(path, "DUCK_PORT").value_or(""));
  return port ? std::optional{*port} : std::nullopt;
}

std::vector<std::filesystem::path> files_in(const char* directory) {
  std::vector<std::filesystem::path> files;
  std::error_code error;
  const std::filesystem::directory_iterator end;
  for (std::filesystem::directory_iterator it{directory, error}; !error && it != end;
       it.increment(error)) {
    files.push_back(it->path());
  }
  return files;
}

/// True if the command contacts the local node and the user has not specified its address or port.
bool needs_port(const ParsedCommand& call) {
  const bool asks = call.command.takes(Opt::node) ||
                    (call.command.takes_program && call.values.has_flag(Opt::name));
  return asks && !call.values.find(Opt::node) && !call.values.find(Opt::port);
}

bool is_read_only(const Command& command) {
  constexpr std::array<std::string_view, 4> read_only{"status", "wait", "members", "history"};
  return command.takes_program || std::ranges::find(read_only, command.name) != read_only.end();
}

std::string local(std::uint16_t port) { return "localhost:" + std::to_string(port); }

/// Gives the command the installed node's port, if that is not the default.
void find_port(ParsedCommand& call) {
  if (!needs_port(call)) return;
  const std::uint16_t port = installed_port();
  if (port == wire::port_default) return;
  // If the installed node is down, a job must not run just because another cluster's node responds.
  const bool is_job = call.command.takes_program;
  const TargetNode usual{.address = local(wire::port_default), .timeout = localhost_timeout};
  if (!is_job && fetch_status(usual)) return;
  Environment::Variables settings{{"DUCK_PORT", std::to_string(port)}};
  if (!is_job) {
    // `status --all` and `history` use these variables to find other nodes if the local one is
    // down.
    settings.emplace("STATE_DIRECTORY", "/var/lib/duckduckgoose");
    settings.emplace("DUCK_JOIN", installed_setting("DUCK_JOIN").value_or(""));
  }
  call.values = call.values.with_environment(call.values.environment().with_changes({}, settings));
  if (is_read_only(call.command) || call.values.has_flag(Opt::quiet)) return;
  print_error("using " + local(port) + " because " + std::string{config::settings_file} +
              " sets DUCK_PORT=" + std::to_string(port));
}

/// Gives the command the installed node's address, because a node with DUCK_LISTEN=10.0.0.1 is not
/// reachable at localhost. A node that does respond at localhost takes precedence, because it might
/// belong to another cluster.
void find_host(ParsedCommand& call) {
  const auto port = call.values.port();
  if (!call.command.takes(Opt::node) || call.values.find(Opt::node) || !port) return;
  auto host = call.values.environment().find("DUCK_LISTEN");
  if (!host && *port == installed_port()) host = installed_setting("DUCK_LISTEN");
  const std::string address =
      bracket_ipv6(wire::normalize(host.value_or(""))) + ":" + std::to_string(*port);
  const auto place = wire::parse_address(address);
  if (!place || place->host == "localhost" || net::is_wildcard(place->host)) return;
  if (fetch_status({.address = local(*port), .timeout = localhost_timeout})) return;
  // If the node is down, `status --all` and `history` look for other nodes, but only if DUCK_NODE
  // is not set.
  const bool may_search = call.command.name == "status" || call.command.name == "history";
  if (may_search && !fetch_status_at(call.values, address, localhost_timeout)) return;
  call.values = call.values.with_environment(
      call.values.environment().with_changes({}, {{"DUCK_NODE", address}}));
}

}  // namespace

std::optional<std::string> installed_setting(std::string_view variable) {
  return setting_in(config::settings_file, variable);
}

std::uint16_t installed_port() {
  return port_in(config::settings_file).value_or(wire::port_default);
}

bool has_second_cluster() {
  return std::ranges::any_of(files_in("/etc/default"), [usual = installed_port()](const auto& it) {
    return port_in(it).value_or(usual) != usual;
  });
}

std::string node_unit_name(std::uint16_t port) {
  if (port == wire::port_default) return "duckduckgoose";
  constexpr std::size_t bytes_max = 65536;  // larger files are skipped
  const std::string wanted = "DUCK_PORT=" + std::to_string(port);
  for (const auto& it : files_in("/etc/default")) {
    std::error_code error;
    if (!std::filesystem::exists("/var/lib" / it.filename(), error)) continue;
    auto file = os::read_text_file(it, bytes_max);
    if (!file || file->is_truncated) continue;
    std::erase_if(file->text, [](char c) { return std::string_view{" \t\r\"'"}.contains(c); });
    if (std::ranges::count(config::split_lines(file->text), wanted) > 0) return it.filename();
  }
  return "duckduckgoose";
}

void find_installed_node(ParsedCommand& call) {
  find_port(call);
  find_host(call);
}

std::string other_ports_hint(const ParsedCommand& call) {
  if (!needs_port(call) || (!call.arguments.empty() && !call.arguments.front().empty())) return {};
  std::set<std::uint16_t> ports;
  // The node of a second cluster has its own file in /etc/default (docs/operating.md).
  for (const auto& it : files_in("/etc/default")) {
    if (const auto port = port_in(it)) ports.insert(*port);
  }
  ports.erase(wire::port_default);
  std::error_code error;
  const bool is_closed = std::filesystem::exists(config::settings_file, error) &&
                         !std::ifstream{std::string{config::settings_file}}.is_open();
  if (ports.empty() && is_closed) {
    return "; " + std::string{config::settings_file} +
           " might set a different DUCK_PORT, but you do not have permission to read it";
  }
  // A node has a socket in /run/duckduckgoose even if its port is set in a unit or on the command
  // line. There might be many sockets, because a killed node leaves its socket behind.
  constexpr std::size_t shown_max = 3;
  for (const auto& it : files_in("/run/duckduckgoose")) {
    const auto port = wire::parse_port(it.stem().string());
    if (port && *port != wire::port_default && ports.size() < shown_max) ports.insert(*port);
  }
  std::string text;
  for (const std::uint16_t it : ports) {
    text +=
        (text.empty() ? "; to reach another node on this machine, try --node " : " or --node ") +
        local(it);
  }
  return text;
}

}  // namespace duckduckgoose::cli
