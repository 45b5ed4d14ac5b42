#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <system_error>

namespace duckduckgoose::store {

/// The kind of a StoreError. The kind decides the exit code, which is in parentheses below.
enum class StoreErrorKind {
  in_use,          ///< Another process has the data directory (exit code 73).
  disk,            ///< A system call failed (74).
  full,            ///< There was no space for a new file (74).
  damaged,         ///< The record is not what was written (78).
  unknown_format,  ///< The record has a format that this version cannot read (78).
  vanished,        ///< There was a record, and it is gone (78).
  must_stop,       ///< An earlier save failed in this process: it must not go on (74).
};

/// Why a call has failed. `message` names the path, the system call and its error, and says what
/// to do.
struct StoreError {
  StoreErrorKind kind = StoreErrorKind::disk;
  std::string message;
  bool operator==(const StoreError&) const = default;
};

template <class T>
using Expected = std::expected<T, StoreError>;

/// Makes the error for a failed system call. Its message has the form "cannot WHAT: CALL of PATH
/// failed: ERROR; ADVICE".
[[nodiscard]] std::unexpected<StoreError> call_failed(std::string_view what,
                                                      const std::string& path,
                                                      std::string_view call, std::error_code error);

}  // namespace duckduckgoose::store
