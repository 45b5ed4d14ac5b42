#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/cli_error.hpp"
#include "cli/args/environment.hpp"

namespace duckduckgoose::cli {

/// Has one file for each name that this machine may have.
inline constexpr std::string_view names_folder = "/etc/duckduckgoose/names.d";

/// The store that the file of a name has in DUCK_ELECTOR.
struct NamedStore {
  std::string place;  ///< "script:/etc/duckduckgoose/etcd.sh". Empty: the file names no store.
  std::string lease;  ///< DUCK_LEASE, or empty.
  /// "PGHOST" and its value: all variables that are not ours. They may be passwords, so only the
  /// script of this store gets them.
  Environment::Variables variables;
};

/// The file of one name, such as /etc/duckduckgoose/names.d/mail:
///
///     CMD=/usr/local/bin/mailer --queue mail
///     DUCK_VIP=10.0.0.7@eth0
struct NameFile {
  std::string command;              ///< For a shell. Without it and a unit: only the name.
  std::string unit;                 ///< A service of systemd: "nginx.service".
  Environment::Variables settings;  ///< "DUCK_VIP" and its value.
  NamedStore store;
  std::vector<std::string> warnings;  ///< One sentence for each setting that means nothing here.
};

/// Reads the text of such a file as people and their editors write it: with blanks around `=`,
/// quotes, `export`, comments, line ends of Windows, and in UTF-8 or UTF-16. `path` is for the
/// errors, which name the line. Error: 78.
[[nodiscard]] Expected<NameFile> parse_name_file(std::string_view text, const std::string& path);

/// The service of systemd in such a file, also if the rest of it is wrong. Empty: there is none.
[[nodiscard]] std::string unit_in_name_file(std::string_view text);

/// The same for the file at `path`. A file that is too long counts up to os::settings_bytes_max, so
/// that its unit still does not start without the name.
[[nodiscard]] std::string unit_in_name_file_at(const std::string& path);

/// The store in the file of a name, for a command such as `status`, also if the rest of the file is
/// wrong. That command runs the script with the rights of its caller. So the file must belong to
/// root or to the caller. Error: a sentence about a file that may name a store, and is not used.
[[nodiscard]] std::expected<NamedStore, std::string> read_trusted_store(
    const std::string& name, const std::string& folder = std::string{names_folder});

/// Error: 78 with the path, and what to write there.
[[nodiscard]] Expected<NameFile> read_name_file(const std::string& name,
                                                const std::string& folder = std::string{
                                                    names_folder});

}  // namespace duckduckgoose::cli
