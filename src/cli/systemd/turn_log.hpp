#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace duckduckgoose::cli {

/// The lines in started_file_of(), through which the guard, `unit follow` and `unit end` tell each
/// other what has happened since the units of a service last started. Each line is "EVENT DETAIL".
/// Writing is best effort, because /run might be full.
class TurnLog {
 public:
  explicit TurnLog(const std::string& name);

  /// Appends the line, unless it is already there.
  void add(std::string_view event, const std::string& detail) const;
  [[nodiscard]] bool has(std::string_view event, const std::string& detail) const;
  /// The detail of the first line with this event. None: there is no such line.
  [[nodiscard]] std::optional<std::string> first(std::string_view event) const;

  /// The guard has let the unit with this id start.
  static constexpr std::string_view permitted = "permitted";
  /// `unit end` has asked systemd to repeat the ExecStopPost= of the unit with this name.
  static constexpr std::string_view repeated = "repeated";
  /// The service began to leave this machine, at this time of os::now() in microseconds.
  static constexpr std::string_view stopping = "stopping";

 private:
  std::string path_;
};

}  // namespace duckduckgoose::cli
