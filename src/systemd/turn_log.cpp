#include "systemd/turn_log.hpp"

#include <fmt/format.h>

#include <sstream>

#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {

void TurnLog::begin() const { print_if_failed(directory_.write(os::RunDirectory::started, "")); }

void TurnLog::end() const { print_if_failed(directory_.remove(os::RunDirectory::started)); }

void TurnLog::add(std::string_view event, const std::string& detail) const {
  if (has(event, detail)) return;
  print_if_failed(
      directory_.append(os::RunDirectory::started, fmt::format("{} {}", event, detail)));
}

bool TurnLog::has(std::string_view event, const std::string& detail) const {
  return directory_.read(os::RunDirectory::started).contains(fmt::format("{} {}\n", event, detail));
}

std::optional<std::string> TurnLog::first(std::string_view event) const {
  std::istringstream lines{directory_.read(os::RunDirectory::started)};
  for (std::string word, detail; lines >> word >> detail;) {
    if (word == event) return detail;
  }
  return std::nullopt;
}

}  // namespace duckduckgoose::systemd
