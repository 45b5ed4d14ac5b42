#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/cli_error.hpp"
#include "cli/args/environment.hpp"
#include "os/runner_unit.hpp"

namespace duckduckgoose::cli {

using os::names_folder;

/// The external store that the file of a name chooses with DUCK_ELECTOR.
struct NamedStore {
  /// The value of DUCK_ELECTOR, such as "script:/etc/duckduckgoose/etcd.sh". Empty: the file names
  /// no store.
  std::string place;
  std::string lease;  ///< The value of DUCK_LEASE. Empty: the file does not set it.
  /// All variables in the file that are no settings of this program, such as PGHOST. They may be
  /// passwords, so only the script of this store gets them.
  Environment::Variables variables;
};

/// The file of one name, such as /etc/duckduckgoose/names.d/mail:
///
///     CMD=/usr/local/bin/mailer --queue mail
///     DUCK_VIP=10.0.0.7@eth0
struct NameFile {
  std::string path;  ///< Where the file was read from, for messages.
  /// The shell command in CMD. If both this and `units` are empty, the file has HOLD=yes: the
  /// machine only holds the name, and runs no command.
  std::string command;
  /// The systemd services in UNIT, such as "nginx.service", in the order of their start.
  std::vector<std::string> units;
  Environment::Variables settings;  ///< The DUCK_* settings for this name, such as DUCK_VIP.
  NamedStore external_store;  ///< The store of DUCK_ELECTOR, with the variables for its script.
  std::vector<std::string> warnings;  ///< One sentence for each line that is ignored.
};

/// Parses the file of a name as people and their editors write it: with blanks around `=`, quotes,
/// `export`, comments, line ends of Windows, and in UTF-8 or UTF-16. An error has exit code 78, and
/// names `path` and the line.
[[nodiscard]] Expected<NameFile> parse_name_file(std::string_view text, const std::string& path);

/// Parses the value of UNIT or --unit: systemd services with blanks or commas between them. The
/// error is the end of a sentence about that value, and says what to write.
[[nodiscard]] std::expected<std::vector<std::string>, std::string> parse_units(
    std::string_view value);

/// The systemd services in the text of a name's file, even if other lines are wrong, or other words
/// of UNIT. Empty: the text has no UNIT with a valid service.
[[nodiscard]] std::vector<std::string> units_in_name_file(std::string_view text);

/// The value of one setting in the text of a name's file, even if other lines are wrong. Empty: the
/// text does not have the setting.
[[nodiscard]] std::string value_in_name_file(std::string_view text, std::string_view key);

/// The text of each file in names.d, by the name of its service. Of a file that is too long, the
/// first os::settings_bytes_max bytes are read. If such a file were refused, its units would be
/// unguarded, and could start on a machine that does not have the name.
[[nodiscard]] std::map<std::string, std::string> texts_of_service_files();

/// Reads the external store's settings from the file of `name`, even if other lines are wrong. The
/// file must belong to root or to the calling user, because a command such as `status` runs the
/// store's script with that user's rights. The error says why a file that may name a store cannot
/// be used.
[[nodiscard]] std::expected<NamedStore, std::string> read_trusted_store(
    const std::string& name, const std::string& folder = std::string{names_folder});

/// Reads and parses the service file at `path`. An error has exit code 78.
[[nodiscard]] Expected<NameFile> read_service_file(const std::string& path);

/// Reads and parses the file of `name`. An error has exit code 78, and says what to write there.
[[nodiscard]] Expected<NameFile> read_name_file(const std::string& name,
                                                const std::string& folder = std::string{
                                                    names_folder});

}  // namespace duckduckgoose::cli
