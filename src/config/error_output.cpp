#include "config/error_output.hpp"
#include "config/console.hpp"

#include <algorithm>

namespace duckduckgoose::config {

void print_problem(const Command* command, const Values& values, LogLevel level,
                   const std::string& message) {
  const bool has_log = command != nullptr && command->takes(Opt::log_format);
  const auto format = values.choice(Opt::log_format);
  if (!has_log || !format || *format != "json") return print_error(message);
  LogSettings log;
  log.level = level;
  log.format = LogFormat::json;
  Log{log}.write(level, level == LogLevel::error ? "end" : "setting", message);
}

Log make_exit_log(LogSettings settings) {
  settings.level = std::min(settings.level, LogLevel::error);
  return Log{settings};
}

int log_exit(const LogSettings& settings, const ProcessExit& end) {
  const std::string code = std::to_string(end.exit_code);
  if (!end.message.empty())
    make_exit_log(settings).error("end", end.message, {{"exit_code", code}});
  return end.exit_code;
}

}  // namespace duckduckgoose::config
