#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::os {

/// The report of a SideProcess about a program that it runs.
struct ProgramReport {
  std::string number;  ///< The number of the request that started the program.
  /// The exit code as text. Empty: the program still runs, and has printed something. "late": the
  /// program took too long, and was killed.
  std::string exit_code;
  std::string error;  ///< The end of the program's standard error, or why it could not be started.
  /// The program's standard output: at most `output_bytes_max` bytes, and one more if there was
  /// more.
  std::string output;

  static constexpr std::size_t output_bytes_max = 1000;
};

/// A process that runs one program for each request, so that its starter need not wait for them.
/// When a program has ended, all that it has left behind is killed.
struct SideProcess {
  std::string name;    ///< The name of the process in `ps`.
  std::string run_id;  ///< Marks the processes of all programs: see Containment::choose().
  std::span<char* const> main_words{};  ///< The arguments of main(), for show_as().
  /// The timeout: a program that takes longer is killed. None: a program may run for ever, and each
  /// of its outputs is reported.
  std::optional<Duration> limit{};
  /// Makes the program to run from the words of a request.
  std::function<Program(const std::vector<std::string>& request)> program;
  /// Gets the reports, inside the side process. If it is not set, the reports come back over the
  /// socket, with the output of the programs.
  std::function<void(const ProgramReport& report)> on_report{};
};

/// Starts the process, and returns the socket for its requests. When all copies of the socket are
/// closed, the process kills its program and ends. `other`: a descriptor that the process must not
/// keep open.
///
/// Call this before any thread is started, and before the Containment for the goose's command is
/// chosen. That Containment then does not kill this process, so a program that survives SIGKILL
/// does not delay a release.
[[nodiscard]] std::expected<Descriptor, std::string> start(const SideProcess& side, int other = -1);

/// Encodes a request for the socket. If several requests come while a program runs, only the last
/// one counts.
[[nodiscard]] std::string request_of(std::string number, const std::vector<std::string>& words);
[[nodiscard]] ProgramReport parse_report(std::string_view packet);

}  // namespace duckduckgoose::os
