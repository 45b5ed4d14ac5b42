#pragma once

/// All exit codes of the program. Users read them in `duckduckgoose --help`. Those from 64 to 78
/// are from sysexits.h. Those from 126 on are the codes of a shell, for a program that it could not
/// start or that a signal has killed.
namespace duckduckgoose::exit_code {

inline constexpr int success = 0;
inline constexpr int no = 1;     ///< The answer is no: `status --quiet` on a duck, or no such node.
inline constexpr int usage = 2;  ///< The command line is invalid.
inline constexpr int nobody = 69;  ///< No node answers.
inline constexpr int system = 71;  ///< The kernel refuses a process, a timer or a socket.
inline constexpr int in_use = 73;  ///< Another process has the data directory or the port.
inline constexpr int disk = 74;    ///< A disk operation has failed.
/// A temporary failure: there is no goose, a request has timed out, or file descriptors have run
/// out.
inline constexpr int try_again = 75;
/// The other side speaks another protocol, or another version of the protocol.
inline constexpr int protocol = 76;
inline constexpr int unauthorised = 77;  ///< The secret is missing or wrong.
/// The settings are invalid, or the node's record on the disk is damaged or lost. A retry does not
/// help.
inline constexpr int configuration = 78;
inline constexpr int not_executable = 126;
inline constexpr int not_found = 127;
/// The base for a program that a signal has killed: its exit code is 128 plus the signal number.
inline constexpr int signalled = 128;

}  // namespace duckduckgoose::exit_code
