#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/process_exit.hpp"
#include "cli/args/command.hpp"
#include "cli/args/values.hpp"
#include "store/error.hpp"

/// Finds and reads the files of this machine's node: its data directory and its secret file.
namespace duckduckgoose::cli {

/// Converts a StoreError or a ProcessExit into a CliError with the matching exit code.
[[nodiscard]] std::unexpected<CliError> refused(const store::StoreError& error);
[[nodiscard]] std::unexpected<CliError> refused(const ProcessExit& failure);

/// False only if the path surely does not exist. A command that only reads a record must check this
/// first, because opening a data directory creates it.
[[nodiscard]] bool may_exist(const std::string& path);

/// The addresses of the voters in the record of the data directory `data`. Empty: the directory has
/// no readable record.
[[nodiscard]] std::vector<std::string> voters_in(const std::string& data);

/// The data directory of the node on this machine. Without --data and --port there are two
/// candidates: the directory of the installed node, if this user may change it, and the default one
/// of a node that was started by hand. If both exist, that is an error with exit code 2.
[[nodiscard]] Expected<std::string> data_of_node(const ParsedCommand& call);

/// The secret file that is used if the user names none.
inline constexpr const char* default_secret_file = "/etc/duckduckgoose/secret";

/// The secret file to use. First comes --secret-file, then `secret` among the credentials that
/// systemd gives to a service (systemd.exec(5), LoadCredential=), then `default_secret_file`. None:
/// --secret-file is not given, and neither of the other files exists. With `is_loopback_only` the
/// default file is skipped, because a node that only this machine can reach needs no secret.
[[nodiscard]] std::optional<SettingValue> find_secret_file(const Values& values,
                                                           bool is_loopback_only);

}  // namespace duckduckgoose::cli
