#pragma once

#include <expected>
#include <optional>
#include <string>

#include "base/process_exit.hpp"
#include "membership/bootstrap.hpp"
#include "net/server.hpp"
#include "node/context/settings.hpp"
#include "os/exit_code.hpp"
#include "store/directory.hpp"
#include "trust/secret.hpp"

/// The checks and preparations before a node begins.
namespace duckduckgoose::node {

/// The exit code and the message with which the process ends after this error.
[[nodiscard]] ProcessExit failure_of(const store::StoreError& error);
[[nodiscard]] ProcessExit failure_of(const net::ListenError& error);
[[nodiscard]] ProcessExit failure_of(const membership::Refuse& refuse);

/// Refuses a node that other machines can reach without a secret: every process there could take
/// part in the cluster.
[[nodiscard]] std::expected<void, ProcessExit> check(const Settings& settings);

/// Reads the secret file. None: the settings name no secret file.
[[nodiscard]] std::expected<std::optional<trust::SecretFile>, ProcessExit> read_secret(
    const Settings& settings);

/// True if the settings say at which address others reach this node.
[[nodiscard]] bool is_reachable_at(const Settings& settings);
/// Refuses to create a cluster if the settings do not say at which address others reach this node.
/// A node that joins learns its own address from its first link, but the first node has no link
/// yet.
[[nodiscard]] std::expected<void, ProcessExit> check_founder(const Settings& settings);

/// True if --join lists this address. The comparison ignores case.
[[nodiscard]] bool is_in_join(const Settings& settings, const std::string& address);

/// The entry of --join that led to this node itself at an earlier start, as saved in the record.
/// None: --join does not have such an entry now.
[[nodiscard]] std::optional<std::string> slot_of(const Record& record, const Settings& settings);

/// True if this node should be one of the entries of --join (it runs with --expect), but its
/// present `address` is none of them. That happens if the node joined before its host name resolved
/// to its machine.
[[nodiscard]] bool misses_slot(const Settings& settings, const std::string& address);

/// A hint for the operator if the other nodes know this node by a host name that is not in --join
/// any more. That happens when the machine was renamed and --join was updated. The other nodes then
/// cannot find this node by themselves. None: no hint is needed.
[[nodiscard]] std::optional<std::string> why_name_is_old(const Settings& settings,
                                                         const std::string& address);

/// The address at which others are to reach this node, which listens at `port`. If neither the
/// settings nor the record have an address, returns the listening address. The node uses that until
/// its first link shows the real address.
[[nodiscard]] std::string own_address(const Settings& settings, std::uint16_t port,
                                      const Record& record);

/// Loads the record from the data directory, or makes the record of a new node. Saves nothing.
[[nodiscard]] std::expected<Record, ProcessExit> load_or_make(store::Directory& directory,
                                                              const Settings& settings);

/// Refuses a --grace that is too long for the promise, because the goose's command must be dead
/// before its lease ends. The check applies only to a node that founds a cluster alone, because
/// only such a node chooses the promise. All other nodes shorten the grace time instead.
[[nodiscard]] std::expected<void, ProcessExit> check_grace(const Settings& settings,
                                                           const Record& record);

/// The warning about a --grace that is too long for the promise, or none.
[[nodiscard]] std::optional<std::string> why_grace_is_cut(const Settings& settings,
                                                          Duration promise);

/// Collects the settings by which membership::decide_start() decides how the node starts.
[[nodiscard]] membership::Start start_of(const Settings& settings, const Record& record, bool init);

/// The warning that this node has founded a cluster alone although it should belong to another
/// cluster. In that state each machine has a goose of its own. None: there is nothing to warn of.
[[nodiscard]] std::optional<std::string> why_alone(const Settings& settings, const Record& record);

/// The error if the new node `self` would be the only member of the cluster `config`, although its
/// settings should name other nodes. None: the node may found that cluster.
[[nodiscard]] std::optional<ProcessExit> why_not_alone(const Settings& settings,
                                                       const Configuration& config, NodeId self);

/// Decides how the node starts, or why it does not. If the node is to found a cluster alone, sets
/// `record.born` to the present time. `init` is true for the command `duckduckgoose init`.
[[nodiscard]] std::expected<membership::Decision, ProcessExit> decide(Record& record,
                                                                      const Settings& settings,
                                                                      bool init);

}  // namespace duckduckgoose::node
