#include "cli/systemd/oneshot_marker.hpp"

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "cli/systemd/systemd.hpp"
#include "os/runner_unit.hpp"

namespace duckduckgoose::cli {

OneshotMarker::OneshotMarker(const std::string& name, const std::string& id)
    : started_{folder_of(name) + "/" + id + ".started"},
      stopped_{folder_of(name) + "/" + id + ".stopped"},
      starting_{folder_of(name) + "/" + id + ".starting"} {}

std::optional<OneshotMarker> OneshotMarker::of_own_unit(const std::string& name) {
  std::error_code ignored;  // a service without such a unit has no folder
  for (const auto& it : std::filesystem::directory_iterator{folder_of(name), ignored}) {
    if (const std::string id = it.path().stem(); is_own_unit(id)) return OneshotMarker{name, id};
  }
  return std::nullopt;
}

std::string OneshotMarker::folder_of(const std::string& name) {
  return os::run_folder_of(name) + "/oneshot";
}

bool OneshotMarker::create() const {
  std::error_code ignored;  // then the file cannot be opened
  std::filesystem::create_directories(std::filesystem::path{stopped_}.parent_path(), ignored);
  return is_started() || std::ofstream{stopped_}.is_open();
}

void OneshotMarker::remove() const {
  unlink(started_.c_str());
  unlink(stopped_.c_str());
  unlink(starting_.c_str());
}

bool OneshotMarker::is_started() const { return access(started_.c_str(), F_OK) == 0; }

void OneshotMarker::set_started() const {
  static_cast<void>(std::rename(stopped_.c_str(), started_.c_str()));
}

void OneshotMarker::set_stopped() const {
  static_cast<void>(std::rename(started_.c_str(), stopped_.c_str()));
}

bool OneshotMarker::is_start_unfinished() const { return access(starting_.c_str(), F_OK) == 0; }

void OneshotMarker::set_start_unfinished(bool is_unfinished) const {
  if (is_unfinished) return std::ofstream{starting_}.close();
  unlink(starting_.c_str());
}

}  // namespace duckduckgoose::cli
