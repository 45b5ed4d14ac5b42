#include "supervise/supervisor/check.hpp"

#include <utility>

#include "os/process/check_command.hpp"
#include "os/process/program.hpp"
#include "wire/check_url.hpp"
#include "wire/duration.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::supervise {

/// Once the server has sent a status code, that code determines the verdict, even if reading the
/// body times out.
std::string check_verdict(std::string_view check, std::optional<int> exit_code,
                          std::string_view output, Duration timeout) {
  using enum wire::ProbeFailure;
  if (os::is_url_check(check)) {
    const auto status = wire::find_probe_status(output);
    if (status && !exit_code) exit_code = wire::exit_code_for_status(*status);
    if (exit_code == std::to_underlying(bad_status)) return "HTTP error status";
    if (exit_code == std::to_underlying(no_connection)) return "connection failed";
    if (exit_code == std::to_underlying(no_response)) return "no valid HTTP response";
  }
  if (exit_code) return *exit_code == 0 ? "" : os::describe_exit(*exit_code);
  return "it timed out and was killed after " + wire::format_duration(timeout) +
         " (DUCK_HEALTH_TIMEOUT)";
}

bool was_redirected(std::string_view check, std::string_view output) {
  return os::is_url_check(check) && wire::find_probe_status(output).value_or(0) / 100 == 3;
}

std::string last_line_of(std::string_view output) {
  constexpr std::size_t bytes_max = 200;
  output = output.substr(0, output.find_last_not_of(" \t\r\n") + 1);  // npos + 1 is 0
  output.remove_prefix(output.find_last_of("\r\n") + 1);
  output.remove_prefix(std::min(output.find_first_not_of(" \t"), output.size()));
  std::string line;
  while (!output.empty() && line.size() < bytes_max) {
    const std::size_t bytes = wire::utf8_sequence_length(output);
    const auto first = static_cast<unsigned char>(output.front());
    const bool is_printable = bytes > 0 && first >= ' ' && first != 0x7f;
    line += is_printable ? output.substr(0, bytes) : first == '\t' ? " " : "?";
    output.remove_prefix(std::max<std::size_t>(bytes, 1));
  }
  return output.empty() ? line : line + "...";
}

std::string output_suffix(const std::string& line) {
  return line.empty() ? "" : "; last line of output: " + line;
}

std::string output_hint(const std::string& line) {
  return line.empty() ? "" : " (its output is in that machine's log)";
}

}  // namespace duckduckgoose::supervise
