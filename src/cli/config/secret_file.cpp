#include "cli/config/secret_file.hpp"

#include "cli/config/own_data.hpp"

namespace duckduckgoose::cli {

std::optional<SettingValue> find_secret_file(const Values& values, bool is_loopback_only) {
  if (auto given = values.find(Opt::secret_file)) return given;
  if (const auto folder = values.environment().find("CREDENTIALS_DIRECTORY")) {
    const std::string path = *folder + "/secret";
    if (may_exist(path)) return SettingValue{.text = path, .source = "CREDENTIALS_DIRECTORY"};
  }
  if (is_loopback_only || !may_exist(file_of_machine)) return std::nullopt;
  return SettingValue{.text = file_of_machine, .source = "default"};
}

}  // namespace duckduckgoose::cli
