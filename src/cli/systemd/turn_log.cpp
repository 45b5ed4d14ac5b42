#include "cli/systemd/turn_log.hpp"

#include <fmt/format.h>

#include <fstream>
#include <sstream>

#include "cli/systemd/unit.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::cli {

TurnLog::TurnLog(const std::string& name) : path_{started_file_of(name)} {}

void TurnLog::add(std::string_view event, const std::string& detail) const {
  if (!has(event, detail)) std::ofstream{path_, std::ios::app} << event << ' ' << detail << '\n';
}

bool TurnLog::has(std::string_view event, const std::string& detail) const {
  return os::contents_of(path_).contains(fmt::format("{} {}\n", event, detail));
}

std::optional<std::string> TurnLog::first(std::string_view event) const {
  std::istringstream lines{os::contents_of(path_)};
  for (std::string word, detail; lines >> word >> detail;) {
    if (word == event) return detail;
  }
  return std::nullopt;
}

}  // namespace duckduckgoose::cli
