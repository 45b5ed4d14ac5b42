#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "os/run_directory.hpp"
#include "wire/runner_status.hpp"

namespace duckduckgoose::wire {

/// Reads the UnitRecord of the service `name`. None: the file is missing or invalid.
[[nodiscard]] inline std::optional<UnitRecord> read_unit_record(std::string_view name) {
  auto record = parse_unit_record(os::RunDirectory{name}.read(os::RunDirectory::unit_record));
  return record ? std::optional{*std::move(record)} : std::nullopt;
}

}  // namespace duckduckgoose::wire
