#include "cli/config/own_data.hpp"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "store/reading.hpp"
#include "store/system_files.hpp"

namespace duckduckgoose::cli {

std::unexpected<CliError> refused(const ProcessExit& failure) {
  return std::unexpected(CliError{.exit_code = failure.exit_code, .message = failure.message});
}

bool may_exist(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) || error;
}

std::vector<std::string> voters_in(const std::string& data) {
  std::vector<std::string> voters;
  store::SystemFiles files;
  const auto found = store::read_record(files, data);
  if (!found || !found->record) return voters;
  for (const Member& it : found->record->config.members) voters.push_back(it.address);
  return voters;
}

Expected<std::string> data_of_node(const ParsedCommand& call) {
  constexpr const char* of_service = "/var/lib/duckduckgoose";  // StateDirectory= of its unit
  const auto data = call.values.data_directory();
  const bool is_chosen = call.values.find(Opt::data) || call.values.find(Opt::port) ||
                         (data && data->source != "default");
  if (is_chosen || access(of_service, R_OK | W_OK | X_OK) != 0) {
    if (!data) return std::unexpected(data.error());
    const bool is_closed = !is_chosen && errno == EACCES;
    if (is_closed && !may_exist(data->text)) {
      return refuse(exit_code::disk, std::string{"the node of this machine has its data in "} +
                                         of_service + ", which only root can open: use sudo");
    }
    return data->text;
  }
  if (!data || !may_exist(data->text)) return of_service;
  return refuse(exit_code::usage, std::string{"this machine has the data of two nodes, in "} +
                                      of_service + " and " + data->text +
                                      ": choose one with --data");
}

std::unexpected<CliError> refused(const store::StoreError& error) {
  return refused(node::failure_of(error));
}

}  // namespace duckduckgoose::cli
