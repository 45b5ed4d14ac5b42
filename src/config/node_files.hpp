#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/process_exit.hpp"
#include "config/command.hpp"
#include "config/values.hpp"
#include "datadir/error.hpp"

/// Finds and reads the local node's files: its data directory and its secret file.
namespace duckduckgoose::config {

/// Converts a datadir::Error or a ProcessExit into a CommandError with the matching exit code.
[[nodiscard]] std::unexpected<CommandError> to_command_error(const datadir::Error& error);
[[nodiscard]] std::unexpected<CommandError> to_command_error(const ProcessExit& failure);

/// False only if the path definitely does not exist. A command that only reads the state file must
/// check this first, because opening a data directory creates it.
[[nodiscard]] bool may_exist(const std::string& path);

/// The voter addresses in the state file in `data`. Empty: there is no readable state file.
[[nodiscard]] std::vector<std::string> saved_voters(const std::string& data);

/// The local node's data directory. Without --data or --port there are two candidates: the
/// installed node's directory, if this user can write to it, and the default directory of a
/// manually started node. Fails with exit code 2 if both exist.
[[nodiscard]] Expected<std::string> node_data_directory(const ParsedCommand& call);

inline constexpr const char* default_secret_file = "/etc/duckduckgoose/secret";

/// The secret file to use, in order of precedence: --secret-file, the systemd credential `secret`
/// (systemd.exec(5), LoadCredential=), then `default_secret_file`. None: --secret-file is not set
/// and neither of the other files exists. `is_loopback_only` skips the default file, because a node
/// that is reachable only from this machine needs no secret.
[[nodiscard]] std::optional<SettingValue> find_secret_file(const Values& values,
                                                           bool is_loopback_only);

}  // namespace duckduckgoose::config
