#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <system_error>

namespace duckduckgoose::datadir {

/// Determines the exit code, shown in parentheses below.
enum class ErrorKind {
  in_use,          ///< Another process is using the data directory (73).
  disk,            ///< A system call failed (74).
  full,            ///< There was no space for a new file (74).
  damaged,         ///< The record is corrupt (78).
  unknown_format,  ///< The record has a format that this version cannot read (78).
  vanished,        ///< The record existed but is now missing (78).
  must_stop,       ///< An earlier save failed, so this process must not continue (74).
};

/// `message` gives the path, the system call, its error, and how to fix it.
struct Error {
  ErrorKind kind = ErrorKind::disk;
  std::string message;
  bool operator==(const Error&) const = default;
};

template <class T>
using Expected = std::expected<T, Error>;

/// Builds the error for a failed system call: "cannot WHAT: CALL of PATH failed: ERROR; ADVICE".
[[nodiscard]] std::unexpected<Error> syscall_error(std::string_view what, const std::string& path,
                                                   std::string_view call, std::error_code error);

}  // namespace duckduckgoose::datadir
