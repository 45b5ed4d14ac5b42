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
/// Refuses to found a cluster if the settings do not say at which address others reach this node.
/// Other nodes learn their address from their first link, but a founder has no link yet.
[[nodiscard]] std::expected<void, ProcessExit> check_founder(const Settings& settings);

/// True if --join has this address, in small or capital letters.
[[nodiscard]] bool is_in_join(const Settings& settings, const std::string& address);

/// The address in --join at which this node met itself at an earlier start. None if --join has
/// other addresses now.
[[nodiscard]] std::optional<std::string> slot_of(const Record& record, const Settings& settings);

/// True if one of the addresses in --join is that of this node, and `address`, which it has now, is
/// none of them. Such a node has joined before its host name led to its machine.
[[nodiscard]] bool misses_slot(const Settings& settings, const std::string& address);

/// The hint that the other nodes know this one by a name that is not in --join any more, or none.
/// After its machine got another name, no node finds this one by itself. The operator has changed
/// --join then.
[[nodiscard]] std::optional<std::string> why_name_is_old(const Settings& settings,
                                                         const std::string& address);

/// The address at which others are to reach this node, which listens at `port`. If neither the
/// settings nor the record have it, this is only where the node listens, until its first link shows
/// the address.
[[nodiscard]] std::string own_address(const Settings& settings, std::uint16_t port,
                                      const Record& record);

/// The record of the directory, or that of a new node. Nothing is saved.
[[nodiscard]] std::expected<Record, ProcessExit> load_or_make(store::Directory& directory,
                                                              const Settings& settings);

/// Refuses a --grace that is too long for the promise, because the goose's command must be dead
/// before its lease ends. Only a node that founds a cluster alone chooses the promise. For all
/// others a --grace that is too long is cut.
[[nodiscard]] std::expected<void, ProcessExit> check_grace(const Settings& settings,
                                                           const Record& record);

/// The warning about a --grace that is too long for the promise, or none.
[[nodiscard]] std::optional<std::string> why_grace_is_cut(const Settings& settings,
                                                          Duration promise);

/// Collects the settings by which membership::decide_start() decides how the node starts.
[[nodiscard]] membership::Start start_of(const Settings& settings, const Record& record, bool init);

/// The warning that this node founded a cluster alone, although it belongs to another one, or none.
/// Then each machine has a goose of its own.
[[nodiscard]] std::optional<std::string> why_alone(const Settings& settings, const Record& record);

/// Why the fresh node `self` must not found the cluster `config`: it would be alone there, and its
/// settings should name others. None: it may.
[[nodiscard]] std::optional<ProcessExit> why_not_alone(const Settings& settings,
                                                       const Configuration& config, NodeId self);

/// Decides how the node starts, or why it does not. If it is to found a cluster alone, its `born`
/// becomes the present time. `init`: the user has typed `duckduckgoose init`.
[[nodiscard]] std::expected<membership::Decision, ProcessExit> decide(Record& record,
                                                                      const Settings& settings,
                                                                      bool init);

}  // namespace duckduckgoose::node
