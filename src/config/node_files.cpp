#include "config/node_files.hpp"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "datadir/reading.hpp"
#include "datadir/system_files.hpp"
#include "node/context/preflight.hpp"

namespace duckduckgoose::config {

std::unexpected<CommandError> to_command_error(const ProcessExit& failure) {
  return refuse(failure.exit_code, failure.message);
}

bool may_exist(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) || error;
}

std::vector<std::string> saved_voters(const std::string& data) {
  std::vector<std::string> voters;
  datadir::SystemFiles files;
  const auto found = datadir::read_record(files, data);
  if (!found || !found->record) return voters;
  for (const Member& it : found->record->config.members) voters.push_back(it.address);
  return voters;
}

Expected<std::string> node_data_directory(const ParsedCommand& call) {
  constexpr const char* of_service = "/var/lib/duckduckgoose";  // the unit's StateDirectory=
  const auto data = call.values.data_directory();
  const bool is_chosen = call.values.find(Opt::data) || call.values.find(Opt::port) ||
                         (data && data->source != "default");
  if (is_chosen || access(of_service, R_OK | W_OK | X_OK) != 0) {
    if (!data) return std::unexpected(data.error());
    const bool is_closed = !is_chosen && errno == EACCES;
    if (is_closed && !may_exist(data->text)) {
      return refuse(
          exit_code::disk,
          "cannot open the local node's data directory {}: only root has access; use sudo",
          of_service);
    }
    return data->text;
  }
  if (!data || !may_exist(data->text)) return of_service;
  return refuse(exit_code::usage,
                "found data directories for two nodes, {} and {}; choose one with --data",
                of_service, data->text);
}

std::unexpected<CommandError> to_command_error(const datadir::Error& error) {
  return to_command_error(node::to_process_exit(error));
}

std::optional<SettingValue> find_secret_file(const Values& values, bool is_loopback_only) {
  if (auto given = values.find(Opt::secret_file)) return given;
  if (const auto directory = values.environment().find("CREDENTIALS_DIRECTORY")) {
    const std::string path = *directory + "/secret";
    if (may_exist(path)) return SettingValue{.text = path, .source = "CREDENTIALS_DIRECTORY"};
  }
  if (is_loopback_only || !may_exist(default_secret_file)) return std::nullopt;
  return SettingValue{.text = default_secret_file, .source = "default"};
}

}  // namespace duckduckgoose::config
