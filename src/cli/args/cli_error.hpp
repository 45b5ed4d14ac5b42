#pragma once

#include <fmt/format.h>

#include <expected>
#include <string>
#include <utility>

#include "os/exit_code.hpp"

/// The program `duckduckgoose`: it parses the command line, runs the command and prints the result.
namespace duckduckgoose::cli {

/// Why a command failed. main() prints the message and returns the exit code.
struct CliError {
  int exit_code = 1;
  /// One sentence that says what failed, with which value, and what to do. Empty: the reason was
  /// printed or logged already.
  std::string message;
  /// The option or variable whose value is refused, such as "DUCK_VIP". A caller uses it to name
  /// the file that the value came from. Empty: the error is not about a setting.
  std::string setting{};
  /// Why a node gave no answer, without the advice that `message` adds. Empty: the error is not
  /// about a missing answer.
  std::string no_answer{};
  bool operator==(const CliError&) const = default;
};

/// The result of a step of a command, or the error with which the command ends.
template <class T>
using Expected = std::expected<T, CliError>;

[[nodiscard]] inline std::unexpected<CliError> refuse(int exit_code, std::string message) {
  return std::unexpected(CliError{.exit_code = exit_code, .message = std::move(message)});
}

/// Like refuse(), with a message that is formatted from `text` and `values`.
template <class... Args>
  requires(sizeof...(Args) > 0)
[[nodiscard]] std::unexpected<CliError> refuse(int exit_code, fmt::format_string<Args...> text,
                                               Args&&... values) {
  return refuse(exit_code, fmt::format(text, std::forward<Args>(values)...));
}

/// Assigns the value of `read` to `to`, or returns the error of `read`.
template <class T, class To>
[[nodiscard]] Expected<void> put(Expected<T> read, To& to) {
  if (!read) return std::unexpected(read.error());
  to = *std::move(read);
  return {};
}

}  // namespace duckduckgoose::cli
