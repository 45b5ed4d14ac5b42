#pragma once

#include <fmt/format.h>

#include <expected>
#include <string>
#include <utility>

#include "os/exit_code.hpp"

/// Reads and validates the settings from options, environment variables and files.
namespace duckduckgoose::config {

/// Why a command failed. main() prints the message and returns the exit code.
struct CommandError {
  int exit_code = 1;
  /// One sentence saying what failed, with which value, and what to do. Empty: the reason has
  /// already been printed or logged.
  std::string message;
  /// The option or variable whose value was rejected, such as "DUCK_VIP". Callers use it to name
  /// the file that the value came from. Empty: the error is not about a setting.
  std::string setting{};
  /// Why a node did not respond, without the advice that `message` adds. Empty: the error has
  /// another cause.
  std::string network_error{};
  bool operator==(const CommandError&) const = default;
};

/// The result of one step of a command, or the error that aborts the command.
template <class T>
using Expected = std::expected<T, CommandError>;

[[nodiscard]] inline std::unexpected<CommandError> refuse(int exit_code, std::string message) {
  return std::unexpected(CommandError{.exit_code = exit_code, .message = std::move(message)});
}

template <class... Args>
  requires(sizeof...(Args) > 0)
[[nodiscard]] std::unexpected<CommandError> refuse(int exit_code, fmt::format_string<Args...> text,
                                                   Args&&... values) {
  return refuse(exit_code, fmt::format(text, std::forward<Args>(values)...));
}

/// Assigns the value of `read` to `to`, or returns the error of `read`.
template <class T, class To>
[[nodiscard]] Expected<void> try_assign(Expected<T> read, To& to) {
  if (!read) return std::unexpected(read.error());
  to = *std::move(read);
  return {};
}

}  // namespace duckduckgoose::config
