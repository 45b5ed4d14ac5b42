#include <fmt/format.h>

#include <algorithm>

#include "health/findings.hpp"
#include "os/platform.hpp"
#include "os/process/shell_advice.hpp"
#include "wire/address.hpp"

/// The rules about nodes that do not respond.
namespace duckduckgoose::health::rules {
namespace {

/// True if `by` is currently hearing from the other node. A connection to a machine that has just
/// died still looks healthy. However, the goose hears from its voters ten times per election
/// timeout, and voters probe any voter that goes quiet.
bool hears(const ProbedNode* by, NodeId other) {
  const wire::Status& status = *by->status;
  const wire::MemberStatus* const it = status.find(other);
  const wire::MemberStatus* const self = status.find(status.id);
  const bool is_linked = it != nullptr && it->connected && status.goose;
  if (!is_linked || self == nullptr) return false;
  constexpr std::uint64_t late_ms = 500;
  if (it->heard_ms) return *it->heard_ms < status.promise_ms.value_or(0) / 10 + late_ms;
  return it->voter && self->voter;
}

bool hears_here(const Evidence& evidence, NodeId other) {
  return std::ranges::any_of(evidence.members, [&](const ProbedNode* member) {
    return is_queried_locally(*member) && member->id != other && hears(member, other);
  });
}

/// True if no other machine responds. It is then more likely that this machine is partitioned than
/// that all the others are.
bool is_cut_off(const Evidence& evidence) {
  std::size_t others = 0;
  for (const ProbedNode& it : evidence.results.nodes) {
    if (hears_here(evidence, it.id)) return false;
    if (is_queried_locally(it)) continue;
    if (it.error_kind != QueryError::silent && it.error_kind != QueryError::unresolved)
      return false;
    ++others;
  }
  return others > 1;
}

struct Trouble {
  std::string what;
  Remedy remedy{};
};

/// Diagnoses a node that does not accept new connections, although it must be up because the local
/// node is hearing from it.
Trouble inbound_trouble(const Evidence& evidence, const ProbedNode& node,
                        const wire::Address& place) {
  if (node.error_kind == QueryError::stuck) {
    return {node.error +
                ", although the local node is connected to it: the network is slow or is dropping "
                "large packets",
            {"ping -s 1400 " + place.host}};
  }
  const auto is_elsewhere = [](const ProbedNode* member) { return !is_queried_locally(*member); };
  if (std::ranges::any_of(evidence.members, is_elsewhere)) {
    return {fmt::format("is not accepting new connections on TCP port {}, although the local node "
                        "is connected to it; check its firewall, DUCK_LISTEN and DUCK_PORT",
                        place.port),
            {"nft list ruleset; ss -ltn", true}};
  }
  return {
      fmt::format(
          "is connected to the local node, but this machine cannot open new connections to it (TCP "
          "port {}) or to any other node; check the local firewall first, then the remote ones",
          place.port),
      {"nft list ruleset"}};
}

/// True if the node was the goose and was replaced after being unresponsive for an election
/// timeout. A hung process cannot stop its command.
bool may_still_work(const Evidence& evidence, NodeId id) {
  const auto& tenures = evidence.results.tenures;
  return evidence.goose && evidence.goose->best_status->fingerprints && tenures.size() > 1 &&
         tenures[0].cause_code == "promise_ran_out" && tenures[1].goose.id == id;
}

/// The command that looks up `host` as this binary does. A container image might not have it.
Remedy lookup_of(const std::string& host) {
  if (!os::check_program("getent")) return {};
  return {(os::is_static_binary() ? "getent -s 'files dns' hosts " : "getent hosts ") + host};
}

Trouble trouble_of_stopped(const Evidence& evidence, const ProbedNode& node) {
  // A stopped node cannot say where its data is, so there is no command that is safe to paste.
  if (manual_node_port(evidence, node.address) && !node.has_default_data_dir) {
    return {node.error +
            "; if it has run before, restart it with the same --data option, or it might create "
            "a new cluster"};
  }
  return {node.error, on_its_machine(evidence, node.address, "DUCK_PORT={} duckduckgoose",
                                     "systemctl start duckduckgoose")};
}

/// The goose has a quorum, so its own network works. It cannot tell a hung node from a dead
/// machine.
Trouble trouble_seen_by_goose(const Evidence& evidence, const ProbedNode& node) {
  if (node.error_kind == QueryError::refused) return trouble_of_stopped(evidence, node);
  if (node.error_kind == QueryError::bad_response)
    return {node.error, log_of(evidence, node.address)};
  if (node.error_kind == QueryError::unresolved) {
    return {"is down, or " + node.error +
            "; if it is running, check the name server and /etc/hosts on the goose's machine"};
  }
  return {
      "is not responding: its machine or network is down, a firewall is blocking it, or its node "
      "has hung",
      {"duckduckgoose status --all"}};
}

Trouble trouble_of_silent(const Evidence& evidence, const ProbedNode& node, bool is_alone) {
  const auto place = wire::parse_address(node.address);
  if (node.error_kind == QueryError::bad_response)
    return {node.error, log_of(evidence, node.address)};
  if (place && node.has_slow_network) return {node.error, {"ping " + place->host}};
  const auto hears_it = [&](const ProbedNode* member) { return hears(member, node.id); };
  const bool is_heard = place && std::ranges::any_of(evidence.members, hears_it);
  if (place && node.error_kind == QueryError::unresolved) {
    // The name of a container, or of a machine that uses DHCP, might exist only while it runs.
    const std::string what =
        is_heard ? node.error + ";" : "is down, or " + node.error + "; if it is running,";
    const char* const exception =
        hears_here(evidence, node.id)
            ? ""
            : ", unless the node's machine is behind NAT and blocked by a firewall";
    return {fmt::format("{} check {}the name server and /etc/hosts on this machine{}", what,
                        is_alone ? "the network, " : "", exception),
            lookup_of(place->host)};
  }
  if (place && hears_here(evidence, node.id)) return inbound_trouble(evidence, node, *place);
  if (node.error_kind == QueryError::refused) return trouble_of_stopped(evidence, node);
  if (node.error_kind == QueryError::stuck) {
    const bool works = may_still_work(evidence, node.id);
    return {
        node.error + (works ? "; it was the goose, so its command might still be running" : ""),
        on_its_machine(evidence, node.address, kill_by_hand, "systemctl restart duckduckgoose")};
  }
  if (is_alone) {
    return {
        "is unreachable; this machine cannot reach any other node either, so check the local "
        "network first",
        {"ip -br address; ip route"}};
  }
  return {
      node.error + (is_heard ? "; other nodes can reach it, but this machine cannot"
                             : ": its machine or network is down, or a firewall is blocking it"),
      place ? Remedy{"ping " + place->host} : Remedy{}};
}

}  // namespace

void find_silent(const Evidence& evidence, Findings& found) {
  const bool is_from_goose = evidence.results.is_from_goose;
  const bool is_alone = !is_from_goose && is_cut_off(evidence);
  for (const ProbedNode& node : evidence.results.nodes) {
    if (!node.error_kind || node.error_kind == QueryError::secret_mismatch) continue;
    if (is_from_goose && found.is_blamed(node.id)) continue;  // It runs on an old copy of its data.
    const Trouble trouble = is_from_goose ? trouble_seen_by_goose(evidence, node)
                                          : trouble_of_silent(evidence, node, is_alone);
    found.blame(node, "unreachable", trouble.what, trouble.remedy);
  }
}

}  // namespace duckduckgoose::health::rules
