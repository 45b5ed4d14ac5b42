#include "systemd/turn_log.hpp"

#include <fmt/format.h>

#include <sstream>

#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {

void TurnLog::begin() const {
  print_if_failed(directory_.write(os::RunDirectory::started_file, ""));
}

void TurnLog::end() const { print_if_failed(directory_.remove(os::RunDirectory::started_file)); }

void TurnLog::add(std::string_view event, const std::string& detail) const {
  if (has(event, detail)) return;
  print_if_failed(
      directory_.append(os::RunDirectory::started_file, fmt::format("{} {}", event, detail)));
}

bool TurnLog::has(std::string_view event, const std::string& detail) const {
  return directory_.read(os::RunDirectory::started_file)
      .contains(fmt::format("{} {}\n", event, detail));
}

std::optional<std::string> TurnLog::first_detail(std::string_view event) const {
  std::istringstream lines{directory_.read(os::RunDirectory::started_file)};
  for (std::string word, detail; lines >> word >> detail;) {
    if (word == event) return detail;
  }
  return std::nullopt;
}

}  // namespace duckduckgoose::systemd
