#pragma once

#include <expected>
#include <string>

#include "os/exit_code.hpp"

/// The program `duckduckgoose`: it parses the command line, runs the command and prints the result.
namespace duckduckgoose::cli {

/// Why a command failed: the exit code, and one sentence that names what failed, with which value,
/// and what to do. Empty: the sentence was printed already.
struct CliError {
  int exit_code = 1;
  std::string message;
  /// The option or variable whose value is refused: "DUCK_VIP". Empty: the error is about none.
  std::string setting{};
  /// If a node gave no answer: the beginning of `message`, without the advice. Otherwise empty.
  std::string no_answer{};
  bool operator==(const CliError&) const = default;
};

template <class T>
using Expected = std::expected<T, CliError>;

[[nodiscard]] inline std::unexpected<CliError> refuse(int exit_code, std::string message) {
  return std::unexpected(CliError{.exit_code = exit_code, .message = std::move(message)});
}

/// Puts the value into `to`, or returns the error.
template <class T, class To>
[[nodiscard]] Expected<void> put(Expected<T> read, To& to) {
  if (!read) return std::unexpected(read.error());
  to = *std::move(read);
  return {};
}

}  // namespace duckduckgoose::cli
