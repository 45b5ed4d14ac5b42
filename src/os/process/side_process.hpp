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
  std::string number;     ///< That of the request.
  std::string exit_code;  ///< Empty: it has printed something. `late`: it took too long.
  std::string error;      ///< The end of its standard error, or why it could not be started.
  std::string output;     ///< At most `output_bytes_max`, and one more byte if there was more.

  static constexpr std::size_t output_bytes_max = 1000;
};

/// A process that runs one program for each request, so that its starter need not wait for them.
/// When a program has ended, all that it has left behind is killed.
struct SideProcess {
  std::string name;    ///< For `ps`.
  std::string run_id;  ///< Marks the processes of all programs: see Containment::choose().
  std::span<char* const> main_words{};  ///< The words as main() got them.
  /// A program that takes longer is killed. None: it may go on, and each output is reported.
  std::optional<Duration> limit{};
  std::function<Program(const std::vector<std::string>& request)> program;
  /// Gets the reports, in that process. None: they come on the line, with what the programs write.
  std::function<void(const ProgramReport& report)> on_report{};
};

/// Starts the process, and returns the line for ask(). When all copies of the line are closed, the
/// process kills its program and ends. `other`: a line that it must not keep open.
///
/// Call this before any thread is started, and before the Containment for the goose's command is
/// chosen. That Containment then does not kill this process, so a program that survives SIGKILL
/// does not delay a release.
[[nodiscard]] std::expected<Descriptor, std::string> start(const SideProcess& side, int other = -1);

/// A request, as it goes over the line. If several ones come while a program runs, only the last
/// one counts.
[[nodiscard]] std::string request_of(std::string number, const std::vector<std::string>& words);
[[nodiscard]] ProgramReport parse_report(std::string_view packet);

}  // namespace duckduckgoose::os
