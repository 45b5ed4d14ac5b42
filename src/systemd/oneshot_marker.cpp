#include "systemd/oneshot_marker.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {

OneshotMarker::OneshotMarker(const std::string& name, const std::string& id)
    : directory_{name},
      started_file_{fmt::format("{}/{}.started", os::RunDirectory::oneshots, id)},
      stopped_file_{fmt::format("{}/{}.stopped", os::RunDirectory::oneshots, id)},
      doubt_file_{fmt::format("{}/{}.starting", os::RunDirectory::oneshots, id)} {}

std::optional<OneshotMarker> OneshotMarker::for_own_unit(const std::string& name) {
  for (const std::filesystem::path file : os::RunDirectory{name}.list(os::RunDirectory::oneshots)) {
    if (const std::string id = file.stem(); is_own_unit(id)) return OneshotMarker{name, id};
  }
  return std::nullopt;
}

os::RunDirectory::Result OneshotMarker::create() const {
  return exists() ? os::RunDirectory::Result{} : directory_.write(stopped_file_, "");
}

bool OneshotMarker::exists() const {
  return directory_.has(started_file_) || directory_.has(stopped_file_);
}

os::RunDirectory::Result OneshotMarker::remove() const {
  for (const std::string& it : {started_file_, stopped_file_}) {
    if (auto removed = directory_.remove(it); !removed) return removed;
  }
  return directory_.remove(doubt_file_);
}

OneshotState OneshotMarker::read() const {
  if (!directory_.has(started_file_)) return OneshotState::stopped;
  return directory_.has(doubt_file_) ? OneshotState::in_doubt : OneshotState::started;
}

bool OneshotMarker::write(OneshotState record) const {
  return print_if_failed(record == OneshotState::stopped
                             ? directory_.rename(started_file_, stopped_file_)
                             : directory_.rename(stopped_file_, started_file_)) &&
         print_if_failed(record == OneshotState::in_doubt ? directory_.write(doubt_file_, "")
                                                          : directory_.remove(doubt_file_));
}

}  // namespace duckduckgoose::systemd
