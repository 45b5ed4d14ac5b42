#pragma once

/// The exit codes, as listed in `duckduckgoose --help`. Codes 64 to 78 come from sysexits.h. Codes
/// from 126 up follow the shell's convention for a program that could not be started or was killed
/// by a signal.
namespace duckduckgoose::exit_code {

inline constexpr int success = 0;
inline constexpr int no = 1;     ///< The answer is no: `status --quiet` on a duck, or no such node.
inline constexpr int usage = 2;  ///< The command line is invalid.
inline constexpr int no_node = 69;  ///< No node is responding.
inline constexpr int system = 71;   ///< The kernel could not create a process, timer or socket.
inline constexpr int in_use = 73;   ///< Another process is using the data directory or the port.
inline constexpr int disk = 74;     ///< A disk operation failed.
/// A temporary failure: there is no goose, a request timed out, or file descriptors ran out.
inline constexpr int try_again = 75;
/// The peer uses a different protocol or protocol version.
inline constexpr int protocol = 76;
inline constexpr int unauthorised = 77;  ///< The secret is missing or wrong.
/// The configuration is invalid, or the state file is corrupt or missing. Retrying will not help.
inline constexpr int configuration = 78;
inline constexpr int not_executable = 126;
inline constexpr int not_found = 127;
/// A program killed by a signal reports this plus the signal number.
inline constexpr int signalled = 128;

}  // namespace duckduckgoose::exit_code
