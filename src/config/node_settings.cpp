#include "config/node_settings.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <set>
#include <sstream>
#include <string>
#include <utility>

#include "base/password.hpp"
#include "config/console.hpp"
#include "config/ignored_settings.hpp"
#include "config/node_files.hpp"
#include "net/address.hpp"
#include "os/text_file.hpp"
#include "trust/secret.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"
#include "wire/ids.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::config {
namespace {

std::string name_of(Opt opt) { return std::string{spec_of(opt).flag.substr(2)}; }

/// The first node whose host matches the predicate.
template <class Predicate>
std::optional<std::string> first_at(const std::vector<std::string>& nodes, Predicate is_so) {
  const auto is_it = [&](const std::string& node) {
    const auto address = wire::parse_address(node);
    return address && is_so(address->host);
  };
  const auto found = std::ranges::find_if(nodes, is_it);
  return found == nodes.end() ? std::nullopt : std::optional{*found};
}

/// Chooses the listen address if --listen is not set. If the cluster has nodes on other machines,
/// this node must be reachable from them. If a voter were known as localhost:4001, each of those
/// machines would connect to itself. Even a sole voter must listen on the address that others know
/// it by.
void choose_listen(const Values& values, node::Settings& settings) {
  if (values.find(Opt::listen)) return;
  settings.remote_join_entry = first_at(settings.join, net::is_remote_host);
  if (!settings.remote_join_entry) {  // a restarted node needs no --join
    settings.remote_join_entry =
        first_at(saved_voters(settings.data), std::not_fn(net::is_loopback));
  }
  if (settings.remote_join_entry) settings.listen = "::";
}

bool needs_name_server(const std::string& host) {
  std::istringstream file{os::read_or_empty("/etc/hosts", os::settings_bytes_max)};
  const std::set<std::string> known{std::istream_iterator<std::string>{file}, {}};
  return net::is_host_name(host) && !known.contains(host);
}

/// The host of --listen, without the brackets of an IPv6 address and without a port.
Expected<std::string> listen_host(const Values& values) {
  const auto given = values.find(Opt::listen);
  if (!given) return std::string{spec_of(Opt::listen).default_text};
  std::string host = wire::to_lower(given->text);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (net::is_ip_literal(host)) return host;
  if (host.contains(':') && !host.contains("://")) {
    return quoted_value_error(*given, "expected a host without a port; use --port to set the port");
  }
  if (!wire::parse_address(host + ":1")) {
    return quoted_value_error(*given,
                              "expected an IP address, a host name, or :: for all addresses");
  }
  return host;
}

/// The hosts in --allowed-hosts. Also accepts a URL pasted from the browser, such as
/// "https://duck.example:8443/".
Expected<std::vector<std::string>> allowed_hosts(const Values& values) {
  auto hosts = values.list(Opt::allowed_hosts);
  if (!hosts) return hosts;
  for (std::string& it : *hosts) {
    const std::size_t scheme = it.find("://");
    if (scheme != std::string::npos) it.erase(0, scheme + 3);
    it = it.substr(0, it.find('/'));
    if (const auto address = wire::parse_address(it)) it = address->host;
  }
  return hosts;
}

Expected<std::vector<std::string>> join_addresses(const Values& values) {
  std::vector<std::string> join;
  const auto given = values.find(Opt::join);
  if (!given) return join;
  const auto addresses = wire::parse_addresses(given->text);
  if (!addresses) return invalid_value_error(*given, addresses.error().reason);
  for (const wire::Address& address : *addresses) join.push_back(wire::to_text(address));
  return join;
}

Expected<std::optional<std::size_t>> expected_nodes(const Values& values) {
  const auto given = values.find(Opt::expect);
  if (!given) return std::nullopt;
  const auto number = parse_integer(given->text, 1, Configuration::founders_max);
  if (number && *number % 2 == 1) return static_cast<std::size_t>(*number);
  return quoted_value_error(
      *given,
      "expected 1, 3 or 5; bootstrap the cluster with an odd number of nodes, and "
      "join any others afterwards");
}

/// DUCK_ALONE=yes is ignored if the user tried to set DUCK_JOIN but the setting was lost. People
/// set DUCK_ALONE just to get the unit to start, and each of three machines would then elect its
/// own goose. An empty DUCK_ALONE means no, because it would otherwise cancel the `no` set by the
/// unit.
Expected<bool> may_be_alone(const Values& values) {
  const Environment& environment = values.environment();
  if (!values.find(Opt::alone)) return !environment.has(spec_of(Opt::alone).variable);
  const auto is_on = values.is_on(Opt::alone);
  return is_on && *is_on ? !why_join_is_missing(environment) : is_on;
}

Expected<std::optional<std::string>> cluster_name(const Values& values) {
  const auto given = values.find(Opt::cluster);
  if (!given) return std::nullopt;
  auto name = wire::parse_cluster_name(given->text);
  if (!name) return invalid_value_error(*given, name.error().reason);
  return *std::move(name);
}

Expected<std::optional<Duration>> promise(const Values& values) {
  const auto given = values.find(Opt::promise);
  const auto promise = values.duration(Opt::promise);
  if (!given || !promise || (**promise >= promise_min && **promise <= promise_max)) return promise;
  return quoted_value_error(*given, "the election timeout must be between " +
                                        wire::to_text(promise_min) + " and " +
                                        wire::to_text(promise_max));
}

/// Lower-cases the name, because nodes compare it and Rack1 must match rack1.
Expected<std::optional<std::string>> host_name(const Values& values) {
  const auto given = values.find(Opt::host);
  if (!given) return std::nullopt;
  std::string name = wire::to_lower(given->text);
  const bool is_plain = std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; });
  if (is_plain && !name.empty() && name.size() <= membership::host_bytes_max) return name;
  return quoted_value_error(*given,
                            "expected 1 to " + std::to_string(membership::host_bytes_max) +
                                " ASCII characters without spaces; use a short name for the "
                                "machine, rack or site, such as rack1");
}

/// True if the output goes to the journal. Only then can log lines carry a priority prefix
/// (systemd.exec(5), JOURNAL_STREAM).
bool is_journal(int file_descriptor, const Environment& environment) {
  const auto stream = environment.find("JOURNAL_STREAM");
  struct stat here{};
  return stream && fstat(file_descriptor, &here) == 0 &&
         *stream == std::to_string(here.st_dev) + ":" + std::to_string(here.st_ino);
}

LogFormat log_format(std::string_view word, const Environment& environment) {
  if (word == "logfmt") return LogFormat::logfmt;
  if (word == "terminal") return LogFormat::terminal;
  if (word == "systemd") return LogFormat::systemd;
  if (word == "json") return LogFormat::json;
  if (is_journal(STDERR_FILENO, environment)) return LogFormat::systemd;
  return is_terminal(STDERR_FILENO) ? LogFormat::terminal : LogFormat::logfmt;
}

LogLevel log_level(std::string_view word) {
  if (word == "debug") return LogLevel::debug;
  if (word == "warn") return LogLevel::warn;
  if (word == "error") return LogLevel::error;
  if (word == "off") return LogLevel::off;
  return LogLevel::info;
}

/// The value as shown in the log. A hook is truncated because it might contain a password, and more
/// people can read the log than the settings.
std::string shown(Opt opt, const std::string& text) {
  const auto end = text.find_first_of(" =");
  const bool is_cut = spec_of(opt).setting.syntax == Syntax::shell && end != std::string::npos;
  const std::string safe = opt == Opt::vip ? text : without_password(text);
  return is_cut && safe.starts_with(text.substr(0, end + 1)) ? text.substr(0, end) + " ..." : safe;
}

std::vector<node::SettingSource> sources_of(const Values& values, const SettingValue& data,
                                            const std::optional<SettingValue>& secret_file) {
  std::vector<node::SettingSource> sources;
  const auto note = [&sources](Opt opt, const SettingValue& given) {
    const bool is_switched_on = given.text.empty();
    sources.push_back({.name = name_of(opt),
                       .value = is_switched_on ? "yes" : shown(opt, given.text),
                       .source = given.source});
  };
  for (const Opt opt : node_options()) {
    const OptionSpec& spec = spec_of(opt);
    if (opt == Opt::secret_file) {
      note(opt, secret_file.value_or(SettingValue{.text = "none", .source = "default"}));
      continue;
    }
    auto given = opt == Opt::data ? std::optional{data} : values.find(opt);
    if (!given && !spec.has_value()) given = {.text = "no", .source = "default"};
    if (!given && !spec.default_text.empty()) {
      given = {.text = std::string{spec.default_text}, .source = "default"};
    }
    if (given) note(opt, *given);
  }
  for (const Opt opt : settings_in_scopes({Scope::workload, Scope::run})) {
    if (const auto given = values.find(opt)) note(opt, *given);
  }
  return sources;
}

}  // namespace

Expected<LogSettings> read_log_settings(const Values& values) {
  const auto level = values.choice(Opt::log_level);
  if (!level) return std::unexpected(level.error());
  const auto format = values.choice(Opt::log_format);
  if (!format) return std::unexpected(format.error());
  LogSettings log;
  log.level = log_level(level->value_or("info"));
  log.format = log_format(format->value_or("auto"), values.environment());
  log.colour = wants_colour(STDERR_FILENO, values.environment());
  return log;
}

Expected<int> read_priority(const Values& values) {
  return values.number(Opt::priority, membership::priority_min, membership::priority_max,
                       membership::priority_default, "expected a number from 1 to 255");
}

Expected<node::Settings> node_settings(const Values& values) {
  node::Settings settings;
  std::optional<wire::Address> advertise;
  SettingValue data;
  bool is_alone_allowed = true;
  for (const auto& done :
       {try_assign(listen_host(values), settings.listen), try_assign(values.port(), settings.port),
        try_assign(join_addresses(values), settings.join),
        try_assign(expected_nodes(values), settings.expect),
        try_assign(may_be_alone(values), is_alone_allowed),
        try_assign(cluster_name(values), settings.cluster),
        try_assign(values.address(Opt::advertise), advertise),
        try_assign(values.data_directory(), data), try_assign(promise(values), settings.promise),
        try_assign(values.is_on(Opt::witness), settings.witness),
        try_assign(host_name(values), settings.host),
        try_assign(read_priority(values), settings.priority),
        try_assign(values.is_on(Opt::observer), settings.observer),
        try_assign(allowed_hosts(values), settings.allowed_hosts),
        try_assign(values.is_on(Opt::leave_on_stop), settings.leave_on_stop),
        try_assign(values.is_on(Opt::insecure), settings.insecure),
        try_assign(read_log_settings(values), settings.log)}) {
    if (!done) return std::unexpected(done.error());
  }
  // 0.0.0.0 means all local addresses, so let the node detect which one to advertise.
  if (advertise && net::is_wildcard(advertise->host)) advertise.reset();
  if (advertise) settings.advertise = wire::to_text(wire::to_lower(*advertise));
  settings.joins_pods = values.environment().has("KUBERNETES_SERVICE_HOST") &&
                        first_at(settings.join, needs_name_server);
  settings.data = data.text;
  // With --expect 1, --join might list only this node, and so identify no cluster.
  const bool may_name_itself = settings.expect == 1;
  if (!is_alone_allowed && (settings.join.empty() || may_name_itself)) {
    settings.needs_cluster = join_advice(values.environment());
  }
  if (settings.observer && settings.join.empty()) {
    settings.needs_cluster =
        "--observer requires an existing cluster; add --join HOST:PORT with the address of one of "
        "its nodes";
  }
  choose_listen(values, settings);
  const auto secret_file = find_secret_file(values, net::is_loopback(settings.listen));
  if (secret_file) {
    const std::string problem = validate_path(secret_file->text);
    std::error_code error;
    // If the secret itself was given instead of a path, read_secret_file() rejects it without
    // printing it.
    const bool is_secret = trust::is_literal_secret(secret_file->text);
    if (!problem.empty() && !is_secret && !std::filesystem::exists(secret_file->text, error)) {
      return refuse(exit_code::configuration, "{}: {} {}", secret_file->source,
                    wire::quoted(secret_file->text), problem);
    }
    settings.secret_file = secret_file->text;
  }
  settings.sources = sources_of(values, data, secret_file);
  if (settings.remote_join_entry) {
    const auto listen = std::ranges::find(settings.sources, "listen", &node::SettingSource::name);
    listen->value = settings.listen;
    listen->source += ", because " + *settings.remote_join_entry + " is not localhost";
  }
  return settings;
}

}  // namespace duckduckgoose::config
