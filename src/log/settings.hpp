#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

namespace duckduckgoose {

/// How much is logged. The level `info` has only changes of state: as long as nothing happens,
/// nothing is logged.
enum class LogLevel : std::uint8_t { debug, info, warn, error, off };

/// How a line looks.
enum class LogFormat : std::uint8_t {
  logfmt,    ///< `ts=... level=info node=9f3c1a7b term=7 event=goose msg="..." key=val`
  terminal,  ///< `12:00:01.123 localhost:4001 is the goose ...`: for people.
  /// The logfmt line with a syslog priority such as `<6>` in front. The time is left out, because
  /// the journal adds it.
  systemd,
  json,  ///< The fields of logfmt as one JSON object a line.
};

/// The settings that say which entries are logged, in which format, and where they go.
struct LogSettings {
  LogLevel level = LogLevel::info;
  LogFormat format = LogFormat::logfmt;
  bool colour = false;  ///< The format `terminal` uses colours.
  /// The callback that receives each log line, with its newline. If it is empty, the lines go to
  /// standard error.
  std::function<void(std::string_view)> sink;
};

}  // namespace duckduckgoose
