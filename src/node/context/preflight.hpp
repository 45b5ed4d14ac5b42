#pragma once

#include <expected>
#include <optional>
#include <string>

#include "base/process_exit.hpp"
#include "datadir/directory.hpp"
#include "membership/bootstrap.hpp"
#include "net/server.hpp"
#include "node/context/settings.hpp"
#include "os/exit_code.hpp"
#include "trust/secret.hpp"

/// The checks and preparations before a node starts.
namespace duckduckgoose::node {

/// Maps an error to the process's exit code and message.
[[nodiscard]] ProcessExit to_process_exit(const datadir::Error& error);
[[nodiscard]] ProcessExit to_process_exit(const net::ListenError& error);
[[nodiscard]] ProcessExit to_process_exit(const membership::StartError& refuse);

/// Refuses to run without a secret if other machines can reach the node, because any process on
/// them could join the cluster.
[[nodiscard]] std::expected<void, ProcessExit> check_security(const Settings& settings);

/// Reads the secret file. None: no secret file is configured.
[[nodiscard]] std::expected<std::optional<trust::SecretFile>, ProcessExit> read_secret(
    const Settings& settings);

/// True if the settings specify the address at which others can reach this node.
[[nodiscard]] bool has_explicit_address(const Settings& settings);
/// Refuses to create a cluster unless the settings specify this node's address. A joining node
/// learns its address from its first link, but the first node has no links yet.
[[nodiscard]] std::expected<void, ProcessExit> check_founder(const Settings& settings);

/// True if --join lists this address. The comparison ignores case.
[[nodiscard]] bool is_in_join(const Settings& settings, const std::string& address);

/// The --join entry that pointed to this node in an earlier run, as saved in the record. None:
/// --join does not currently contain such an entry.
[[nodiscard]] std::optional<std::string> saved_join_entry(const Record& record,
                                                          const Settings& settings);

/// True if this node should be listed in --join (it runs with --expect), but its current `address`
/// is not. That happens if the node joined before its host name resolved to its machine.
[[nodiscard]] bool is_missing_slot(const Settings& settings, const std::string& address);

/// A hint for the operator if the other nodes know this node by a host name that is no longer in
/// --join, as happens when the machine is renamed and --join is updated. The other nodes then
/// cannot find this node on their own. None: no hint is needed.
[[nodiscard]] std::optional<std::string> stale_name_hint(const Settings& settings,
                                                         const std::string& address);

/// The address to advertise for this node, which is listening on `port`. If neither the settings
/// nor the record has one, returns the listening address, which the node uses until its first link
/// reveals the real one.
[[nodiscard]] std::string advertised_address(const Settings& settings, std::uint16_t port,
                                             const Record& record);

/// Loads the record from the data directory, or creates one for a new node. Does not save it.
[[nodiscard]] std::expected<Record, ProcessExit> load_or_create(datadir::Directory& directory,
                                                                const Settings& settings);

/// Refuses a --grace that is too long for the promise, because the goose's command must be dead
/// before its lease expires. This applies only to a node that creates a cluster alone, because no
/// other node chooses the promise itself. All other nodes shorten the grace period instead.
[[nodiscard]] std::expected<void, ProcessExit> check_grace(const Settings& settings,
                                                           const Record& record);

/// A warning if --grace is too long for the promise.
[[nodiscard]] std::optional<std::string> grace_warning(const Settings& settings, Duration promise);

/// Collects the inputs for membership::decide_start().
[[nodiscard]] membership::StartSettings start_inputs(const Settings& settings, const Record& record,
                                                     bool init);

/// A warning if this node has created a single-node cluster although it should belong to a larger
/// one, in which case each machine has its own goose.
[[nodiscard]] std::optional<std::string> single_node_warning(const Settings& settings,
                                                             const Record& record);

/// An error if the new node `self` would be the only member of `config`, although its settings
/// should list other nodes. None: the node can create that cluster.
[[nodiscard]] std::optional<ProcessExit> single_node_error(const Settings& settings,
                                                           const Configuration& config,
                                                           NodeId self);

/// Decides how the node starts, or why it cannot. If it is going to create a cluster alone, sets
/// `record.born` to the current time. `init` is true for `duckduckgoose init`.
[[nodiscard]] std::expected<membership::StartDecision, ProcessExit> plan_start(
    Record& record, const Settings& settings, bool init);

}  // namespace duckduckgoose::node
