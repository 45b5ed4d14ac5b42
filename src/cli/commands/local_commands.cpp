#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "cli/base/terminal.hpp"
#include "cli/commands/commands.hpp"
#include "config/ignored_settings.hpp"
#include "config/node_files.hpp"
#include "config/node_settings.hpp"
#include "datadir/directory.hpp"
#include "datadir/format.hpp"
#include "datadir/reading.hpp"
#include "datadir/system_files.hpp"
#include "datadir/version.hpp"
#include "node/node.hpp"
#include "trust/own_names.hpp"
#include "trust/pem.hpp"
#include "trust/secret.hpp"
#include "wire/frame.hpp"
#include "wire/record_json.hpp"

namespace duckduckgoose::cli {
namespace {

Expected<int> make_file(const std::string& path) {
  const auto made = trust::make_secret_file(path);
  if (!made) return refuse(exit_code::disk, made.error());
  print_line("Generated a new secret in " + path +
             ", readable only by its owner. Copy the file to the other machines in the cluster.");
  return exit_code::success;
}

/// Warns if standard output is a file that other users can read. Unless the umask prevents it,
/// `secret --for operator >operator.pem` creates such a file.
void warn_if_others_can_read_output() {
  struct stat output{};
  if (fstat(STDOUT_FILENO, &output) != 0 || !S_ISREG(output.st_mode)) return;
  if ((output.st_mode & (S_IRGRP | S_IROTH)) == 0) return;
  print_error(
      "the output file contains a private key but is readable by other users; run `chmod go-r "
      "FILE`");
}

Expected<int> issue_pem(const ParsedCommand& call) {
  const auto choice = call.values.choice(Opt::role);
  if (!choice) return std::unexpected(choice.error());
  const auto file = config::find_secret_file(call.values, false);
  if (!file) {
    return refuse(exit_code::configuration,
                  "cannot issue a certificate: no shared secret found; run `duckduckgoose secret "
                  "{}` to generate one, or specify its file with --secret-file",
                  config::default_secret_file);
  }
  const auto read = trust::read_secret_file(file->text);
  if (!read) return refuse(exit_code::configuration, read.error());
  const bool is_node = *choice == "node";
  const std::string text =
      trust::issue_pem(read->secrets, is_node ? trust::Role::node : trust::Role::operator_,
                       is_node ? trust::own_names() : std::vector<std::string>{});
  std::fputs(text.c_str(), stdout);
  warn_if_others_can_read_output();
  return exit_code::success;
}

}  // namespace

Expected<int> run_init(const ParsedCommand& call) {
  config::warn_of_ignored_settings(call);
  const auto settings = config::node_settings(call.values);
  if (!settings) return std::unexpected(settings.error());
  // If the systemd unit uses different data and settings from this shell, the unit's node would
  // keep waiting for a cluster.
  const auto data = config::node_data_directory(call);
  if (data && *data != settings->data) {
    return refuse(
        exit_code::usage,
        "refusing to create a cluster in {1}: this machine's systemd unit uses a different data "
        "directory, {0}; to create the cluster with systemd, set DUCK_EXPECT=3 (for three "
        "machines) in /etc/default/duckduckgoose on every machine and restart the unit; to "
        "initialise a different node, use --data DIR",
        *data, settings->data);
  }
  const auto done = node::init(*settings);
  if (!done) return config::to_command_error(done.error());
  print_line(*done);
  return exit_code::success;
}

Expected<int> run_reset(const ParsedCommand& call) {
  const auto data = config::node_data_directory(call);
  if (!data) return std::unexpected(data.error());
  if (!config::may_exist(*data)) {
    print_line("nothing to reset: " + *data + " does not exist");
    return exit_code::success;
  }
  datadir::SystemFiles files;
  auto directory = datadir::Directory::open(files, *data);
  if (!directory) return config::to_command_error(directory.error());
  const auto kept = directory->reset();
  if (!kept) return config::to_command_error(kept.error());
  if (*kept) {
    print_line("reset " + directory->path() +
               ": the node will start as a new node; the old state file was saved as " + **kept +
               "; to undo the reset, rename that file to `record` before starting the node");
  } else {
    print_line("nothing to reset: there is no state file in " + directory->path() +
               ", so the node will start as a new node");
  }
  return exit_code::success;
}

Expected<int> run_record(const ParsedCommand& call) {
  const auto data = config::node_data_directory(call);
  if (!data) return std::unexpected(data.error());
  datadir::SystemFiles files;
  const auto found = datadir::read_record(files, *data);
  if (!found) return config::to_command_error(found.error());
  if (!found->record) {
    return refuse(exit_code::no,
                  "there is no state file in {}, so no node has run there; use --data to specify "
                  "another directory",
                  *data);
  }
  if (!call.values.has_flag(Opt::json)) {
    std::fputs(found->text.c_str(), stdout);
    return exit_code::success;
  }
  print_line(wire::to_json(*found->record));
  return exit_code::success;
}

/// The copy is renamed into place atomically, so a container never starts a partial binary and a
/// process started from an earlier copy keeps running.
Expected<int> run_copy_to(const ParsedCommand& call) {
  namespace fs = std::filesystem;
  const fs::path directory = call.arguments.front();
  const fs::path copy = directory / "duckduckgoose";
  const fs::path unfinished = directory / ".duckduckgoose.new";
  constexpr auto for_all_users = static_cast<fs::perms>(0755);
  std::error_code error;
  std::error_code ignored;
  fs::remove(unfinished, ignored);
  fs::copy_file("/proc/self/exe", unfinished, error);
  if (!error) fs::permissions(unfinished, for_all_users, error);
  if (!error) fs::rename(unfinished, copy, error);
  if (error) {
    fs::remove(unfinished, ignored);
    return refuse(exit_code::disk, "cannot copy the binary to directory {}: {}",
                  wire::quoted(directory.string()), error.message());
  }
  print_line("copied the binary to " + copy.string());
  return exit_code::success;
}

Expected<int> run_version(const ParsedCommand& /*call*/) {
  const wire::ProtocolRange spoken = wire::supported_protocol();
  print_line("duckduckgoose " + std::string{datadir::program_version} + " (protocol " +
             std::to_string(spoken.min) + " to " + std::to_string(spoken.max) + ", record format " +
             std::to_string(datadir::record_format) + ")");
  return exit_code::success;
}

Expected<int> run_secret(const ParsedCommand& call) {
  const std::string& path = call.arguments.front();
  const bool has_role = call.values.has_flag(Opt::role);
  if (path.empty() != has_role) {
    return refuse(exit_code::usage,
                  "`duckduckgoose secret` requires either a FILE (to generate a secret) or --for "
                  "operator|node (to issue a certificate)");
  }
  return has_role ? issue_pem(call) : make_file(path);
}

}  // namespace duckduckgoose::cli
