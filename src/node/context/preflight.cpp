#include "node/context/preflight.hpp"

#include <algorithm>
#include <utility>

#include "datadir/fresh.hpp"
#include "net/address.hpp"
#include "node/context/context.hpp"
#include "supervise/keeper_core/keeper_core.hpp"
#include "wire/address.hpp"
#include "wire/duration.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::node {

ProcessExit to_process_exit(const datadir::Error& error) {
  using Kind = datadir::ErrorKind;
  switch (error.kind) {
    case Kind::in_use:
      return {exit_code::in_use, error.message};
    case Kind::damaged:
    case Kind::unknown_format:
    case Kind::vanished:
      return {exit_code::configuration, error.message};
    case Kind::disk:
    case Kind::full:
    case Kind::must_stop:
      return {exit_code::disk, error.message};
  }
  std::unreachable();
}

ProcessExit to_process_exit(const net::ListenError& error) {
  return {error.exit_code(), error.text};
}

ProcessExit to_process_exit(const membership::StartError& refuse) {
  using Reason = membership::StartErrorKind;
  switch (refuse.reason) {
    case Reason::options:
      return {exit_code::usage, refuse.message};
    case Reason::protocol:
      return {exit_code::protocol, refuse.message};
    case Reason::settings:
      return {exit_code::configuration, refuse.message};
  }
  std::unreachable();
}

std::expected<void, ProcessExit> check_security(const Settings& settings) {
  if (net::is_loopback(settings.listen) || settings.insecure || settings.secret_file) return {};
  const std::string why =
      settings.remote_join_entry
          ? "this node must listen on all addresses to communicate with " +
                *settings.remote_join_entry
          : "--listen " + settings.listen + " makes this node reachable from other machines";
  const std::string or_else = settings.remote_join_entry
                                  ? "; if all nodes are on this machine, add --listen localhost"
                                  : "";
  return std::unexpected{ProcessExit{
      exit_code::configuration,
      "a shared secret is required because " + why +
          "; copy /etc/duckduckgoose/secret from another machine in the cluster, or, for a new "
          "cluster, generate it with `duckduckgoose secret /etc/duckduckgoose/secret`; on an "
          "isolated test network, you can add --insecure instead" +
          or_else}};
}

std::expected<std::optional<trust::SecretFile>, ProcessExit> read_secret(const Settings& settings) {
  if (!settings.secret_file) return std::nullopt;
  auto file = trust::read_secret_file(*settings.secret_file);
  if (!file) return std::unexpected{ProcessExit{exit_code::configuration, std::move(file.error())}};
  return std::optional{std::move(*file)};
}

bool has_explicit_address(const Settings& settings) {
  return settings.advertise || !net::is_wildcard(settings.listen);
}

std::expected<void, ProcessExit> check_founder(const Settings& settings) {
  if (has_explicit_address(settings)) return {};
  return std::unexpected{ProcessExit{
      exit_code::configuration,
      "other nodes need an address at which to reach this node; add --advertise HOST:PORT, for "
      "example --advertise duck1.example.org:" +
          std::to_string(settings.port)}};
}

bool is_in_join(const Settings& settings, const std::string& address) {
  return std::ranges::any_of(
      settings.join, [&address](const std::string& it) { return wire::iequals(it, address); });
}

std::optional<std::string> saved_join_entry(const Record& record, const Settings& settings) {
  const bool is_gone = record.slot && !settings.join.empty() && !is_in_join(settings, *record.slot);
  return is_gone ? std::nullopt : record.slot;
}

bool is_missing_slot(const Settings& settings, const std::string& address) {
  return settings.expect && !has_explicit_address(settings) && !is_in_join(settings, address);
}

std::optional<std::string> stale_name_hint(const Settings& settings, const std::string& address) {
  const auto mine = wire::parse_address(address);
  const bool is_host_name =
      !has_explicit_address(settings) && mine && net::is_host_name(mine->host);
  if (!is_host_name || settings.join.empty() || is_in_join(settings, address)) return std::nullopt;
  return "the other nodes know this node as " + address +
         ", which is not in --join; if they can no longer reach it at that address, add "
         "--advertise HOST:PORT";
}

std::string advertised_address(const Settings& settings, std::uint16_t port, const Record& record) {
  if (settings.advertise) return *settings.advertise;
  std::string listening = wire::to_text(wire::Address{settings.listen, port});
  if (has_explicit_address(settings)) return listening;
  const Member* const member = record.config.find(record.node.id);
  if (member != nullptr) {
    // The operator might have changed the port and updated --join to match.
    const auto known = wire::parse_address(member->address);
    const std::string now = known ? wire::to_text(wire::Address{known->host, port}) : "";
    const bool has_moved = !is_in_join(settings, member->address) && is_in_join(settings, now);
    return has_moved ? now : member->address;
  }
  return saved_join_entry(record, settings).value_or(listening);
}

std::expected<Record, ProcessExit> load_or_create(datadir::Directory& directory,
                                                  const Settings& settings) {
  auto loaded = directory.load();
  if (!loaded) return std::unexpected{to_process_exit(loaded.error())};
  if (*loaded) return std::move(**loaded);
  auto made = datadir::fresh_record(
      settings.cluster.value_or(std::string{membership::cluster_name_default}), !settings.witness,
      net::Loop::unix_ms());
  if (!made) return std::unexpected{to_process_exit(made.error())};
  return std::move(*made);
}

std::expected<void, ProcessExit> check_grace(const Settings& settings, const Record& record) {
  if (!settings.workload || !settings.workload->grace) return {};
  const bool founds = record.is_fresh() && settings.join.empty();
  if (!founds) return {};
  const Duration grace = *settings.workload->grace;
  const Duration promise = settings.promise.value_or(promise_default);
  if (grace <= keeper::grace_max(promise)) return {};
  return std::unexpected{ProcessExit{
      exit_code::configuration,
      "--grace " + wire::to_text(grace) + " requires an election timeout (promise) of at least " +
          wire::to_text(2 * grace) + ", but this cluster's is " + wire::to_text(promise) +
          "; lower --grace or raise --promise, so that the goose can stop its processes before its "
          "lease expires"}};
}

std::optional<std::string> grace_warning(const Settings& settings, Duration promise) {
  const auto grace = settings.workload ? settings.workload->grace : std::nullopt;
  if (!grace || *grace <= keeper::grace_max(promise)) return std::nullopt;
  return "--grace " + wire::to_text(*grace) +
         " is more than half the election timeout (promise) of " + wire::to_text(promise) +
         "; using " + wire::to_text(keeper::grace_max(promise)) +
         " instead, because the goose must stop its processes before its lease expires";
}

membership::StartSettings start_inputs(const Settings& settings, const Record& record, bool init) {
  const auto is_elsewhere = [](const std::string& node) {
    const auto address = wire::parse_address(node);
    return address && net::is_remote_host(address->host);
  };
  const Member* const member = record.config.find(record.node.id);
  return {.cluster = settings.cluster,
          .join = settings.join,
          .expect = settings.expect,
          .needs_cluster = settings.needs_cluster,
          .promise = settings.promise.value_or(promise_default),
          .loopback_only = net::is_loopback(settings.listen),
          .init = init,
          .data = settings.data,
          .joins_other_host = std::ranges::any_of(settings.join, is_elsewhere),
          .is_saved_on_loopback = member != nullptr && is_loopback_address(member->address)};
}

std::optional<std::string> single_node_warning(const Settings& settings, const Record& record) {
  const Configuration& config = record.config;
  const bool is_alone = config.has_single_voter() && config.has(record.node.id);
  if (!settings.needs_cluster || !is_alone) return std::nullopt;
  if (!settings.join.empty()) {
    return "this node is the only member of its cluster, and --join lists no other node; " +
           *settings.needs_cluster;
  }
  if (!is_loopback_address(config.members.front().address)) return std::nullopt;
  return "--join is not set, and other machines cannot join this node's single-node cluster "
         "because the node has a loopback address; " +
         *settings.needs_cluster;
}

std::optional<ProcessExit> single_node_error(const Settings& settings, const Configuration& config,
                                             NodeId self) {
  if (!settings.needs_cluster || !config.has_single_voter() || !config.has(self))
    return std::nullopt;
  return ProcessExit{exit_code::configuration,
                     "--join lists only this node, which would create a single-node cluster; " +
                         *settings.needs_cluster};
}

/// A cluster's tokens start at the `born` time of the node that creates it. The stored time might
/// be too old, because another cluster might have existed since that node first started.
std::expected<membership::StartDecision, ProcessExit> plan_start(Record& record,
                                                                 const Settings& settings,
                                                                 bool init) {
  membership::StartDecision decision =
      membership::decide_start(record, start_inputs(settings, record, init));
  if (const auto* refuse = std::get_if<membership::StartError>(&decision)) {
    return std::unexpected{to_process_exit(*refuse)};
  }
  if (std::holds_alternative<membership::BootstrapAlone>(decision)) {
    record.node.born = std::max(record.node.born, net::Loop::unix_ms());
  }
  return decision;
}

}  // namespace duckduckgoose::node
