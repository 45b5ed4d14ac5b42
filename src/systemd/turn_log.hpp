#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "os/run_directory.hpp"

namespace duckduckgoose::systemd {

/// The log in RunDirectory::started_file, which the guard, `unit follow` and `unit end` use to tell
/// each other what has happened since a service's units last started. Each line is "EVENT DETAIL".
/// A failed write is only reported, because a full /run must not stop the service.
class TurnLog {
 public:
  explicit TurnLog(const std::string& name) : directory_{name} {}

  /// Starts an empty log.
  void begin() const;
  /// Removes the log, once the units have completely stopped.
  void end() const;
  /// Appends the line, unless it is already there.
  void add(std::string_view event, const std::string& detail) const;
  [[nodiscard]] bool has(std::string_view event, const std::string& detail) const;
  /// The detail of the first line with this event. None: there is no such line.
  [[nodiscard]] std::optional<std::string> first_detail(std::string_view event) const;

  /// The guard allowed the unit with this ID to start.
  static constexpr std::string_view start_permitted = "permitted";
  /// `unit end` asked systemd to rerun ExecStopPost= for the unit with this name.
  static constexpr std::string_view cleanup_repeated = "repeated";
  /// The service began leaving this machine. The detail is os::now() in microseconds.
  static constexpr std::string_view stop_began = "stopping";

 private:
  os::RunDirectory directory_;
};

}  // namespace duckduckgoose::systemd
